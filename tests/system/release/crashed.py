# SPDX-License-Identifier: GPL-3.0-or-later
"""crashed.py: all nodes of an old release lose their power, and come back with today's code. It finds every commit in
their write-ahead logs, and restores their backup."""
import os
import pathlib

import release
from harness import Cluster, base, cotdb_status, expect, expect_equal, say
from load import dump, expect_values, values_of

NODES = 1, 2
DBS = "one.tdb", "two.tdb"
SIZES = 1, 100, 5000, 50000
BACKUP = "/clusterfs/backup"
Content = dict[str, dict[bytes, bytes]]     # by database and key


def commit(c: Cluster, before: Content, turn: str) -> Content:
    """Adds, changes and deletes records. Returns what the databases hold then."""
    after = {db: dict(before.get(db, {})) for db in DBS}
    for k, db in zip(NODES, DBS):
        for size in SIZES:
            for key in f"all.{size}", f"{turn}.{size}":
                value = after[db][key.encode()] = os.urandom(size)
                c.sh(k, f"ctdb pstore {db} {key} 0x{value.hex()}")
        c.sh(k, f"ctdb pdelete {db} {turn}.{SIZES[0]}")
        del after[db][f"{turn}.{SIZES[0]}".encode()]
    return after


def expect_content(c: Cluster, content: Content, what: str) -> None:
    for k in NODES:
        for db in DBS:
            c.sh(k, f"ctdb attach {db} persistent")
            expect_values(values_of(dump(c, k, db)), content.get(db, {}), f"{db} on node{k} has {what}")


def files_open_whole(version: str) -> None:
    old, new = release.old_release(version), release.new_release()
    os.environ["SANDBOX_INST"] = old
    with Cluster(len(NODES)) as c:
        expect_content(c, {}, "no records")
        backed_up = commit(c, {}, "first")
        c.sh(1, f"cotdb db backup {BACKUP}")
        # A sandbox keeps its page cache. So one database is put back, as if none of its pages had been written since.
        files = pathlib.Path(base.SANDBOX).glob(f"nodes/*/var/lib/cotdb/persistent/{DBS[0]}.?")
        unwritten = {file: file.read_bytes() for file in files}
        expect_equal(len(unwritten), len(NODES), "each node has a file")
        content = commit(c, backed_up, "second")
        for k in NODES:
            c.sandbox("pause", f"node{k}")
        for k in NODES:
            c.kill(k, hold=True)
            say(c.sandbox("install", f"node{k}", new).strip())
        for file, data in unwritten.items():
            expect(os.path.exists(f"{file}.wal"), f"the crash has left a log of {file.name}")
            file.write_bytes(data)
        for k in NODES:
            c.sandbox("start", f"node{k}")
        c.wait_active()
        expect_content(c, content, "every commit")
        expect_equal([cotdb_status(c, k)["copies"] for k in NODES], [[]] * len(NODES), "there is no saved file")

        expect_content(c, commit(c, content, "third"), "the commits of today's code")
        c.sh(2, f"cotdb db restore {BACKUP}")
        expect_content(c, backed_up, "the records of the backup")
