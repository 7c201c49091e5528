# SPDX-License-Identifier: GPL-3.0-or-later
"""load.py: clients on every node that go on while nodes are upgraded, and what has to be there afterwards.

On each node there are some of tests/system/chaos (crew.c), which use volatile records and commit to a persistent
database, and write down what they see. Beside them the ctdb command stores random bytes in another persistent
database (writer), and each acknowledged value is kept in a file."""
import os
import re

import check_bank
import check_records
import run
import tdb_file
from harness import SOURCE, base, expect, expect_equal, say
from history import read_folder

CLIENTS = 3
STORED = "/clusterfs/stored"


def dump(c, k, db):
    """{key: header and value}, as the file on this node's disk says"""
    (content,) = tdb_file.dump(c.node(k), f"/var/lib/cotdb/persistent/{db}.?").values()
    return content


def values_of(content):
    """What clients have stored: without headers, the record that counts the commits, and those that are deleted"""
    return {key: data[tdb_file.HEADER_SIZE:] for key, data in content.items()
            if len(data) > tdb_file.HEADER_SIZE and not key.startswith(b"__db_sequence_number__")}


def expect_values(found, should, text):
    """Byte for byte; names keys, and not their values"""
    wrong = sorted(key.decode() for key in found.keys() | should.keys() if found.get(key) != should.get(key))
    expect_equal(wrong, [], text)


class Load:
    """program: tests/system/chaos/crew, of any release"""

    def __init__(self, c, program):
        self.c, self.nodes = c, range(1, c.n + 1)
        self.directory = base.load_conf()["fs"] + "/" + os.path.basename(STORED)
        os.mkdir(self.directory)
        base.write(self.directory + "/go", "")
        self.crews = {k: run.Crew(c, k, CLIENTS, program) for k in self.nodes}
        self.writers = {}
        self.begin()

    def begin(self):
        """On each node where they do not run, because it has booted"""
        for k, crew in self.crews.items():
            crew.tick()
            name = f"node{k}.{self.c.boots(k)}"
            if name not in self.writers:
                command = f"{SOURCE}/tests/system/release/writer {STORED} {name} >{STORED}/errors.{name} 2>&1"
                self.writers[name] = self.c.start(k, "exec " + command)

    def replace(self, k, inst):
        """The release on one node, as an admin does it"""
        name = self.c.name(k)
        self.c.standby(k, at=k, wait=True)
        self.c.wait(f"cotdb is stopped on node{k}", lambda: self.c.daemon(k) is None, 20)
        say(self.c.sandbox("install", name, inst).strip())
        self.c.online(k, at=k)
        self.c.wait_active(seconds=40)
        self.restart(k)

    def restart(self, k):
        """The clients of tests/system/chaos on this node end, and others begin, with the libcotdb that is there now"""
        expect_equal(self.crews[k].end(), "", f"no client of node{k} waits")
        self.crews[k].tick()

    def stored(self):
        """{key: value} of which the ctdb command was told that it is stored"""
        names = [n for n in os.listdir(self.directory) if re.fullmatch(r"node\d+\.\d+\.\d+", n)]
        return {name.encode(): bytes.fromhex(base.read(f"{self.directory}/{name}")) for name in names}

    def expect_stored(self, *nodes):
        """On the disks of these nodes (default: all), byte for byte"""
        stored = self.stored()
        for k in nodes or self.nodes:
            found = values_of(dump(self.c, k, "stored.tdb"))
            lost = [key.decode() for key, value in stored.items() if found.get(key) != value]
            expect_equal(lost, [], f"node{k} has all {len(stored)} values that were stored")

    def end(self, may_lose=False):
        """Nothing was lost; may_lose: but what only nodes knew that have lost their power"""
        os.unlink(self.directory + "/go")
        for writer in self.writers.values():
            writer.communicate(timeout=60)
        for k, crew in self.crews.items():
            expect_equal(crew.end(), "", f"no client of node{k} waits")
        for what in "all", "look":
            for crew in self.crews.values():
                crew.once(what)
        self.expect_stored()
        for db in "stored.tdb", "chaos-bank.tdb":
            contents = [dump(self.c, k, db) for k in self.nodes]
            expect(all(content == contents[0] for content in contents), f"{db} is the same on all nodes")
        history = read_folder(f"{base.SANDBOX}/nodes")
        for found, numbers in check_records.check(history), check_bank.check(history, self.c.n):
            say(", ".join(f"{k} {v}" for k, v in numbers.items()))
            expect(not found, "\n".join(v.tell([]) for v in found[:3]) or "clients saw what they should")
            if not may_lose:
                expect_equal(numbers.get("lost_versions", 0), 0, "no volatile record was lost")
