# SPDX-License-Identifier: GPL-3.0-or-later
"""Each field of `ctdb statistics` and `ctdb dbstatistics` is made to be other than 0, except for those that
doc/ctdb-commands.md lists as always 0."""
import mmap
import os
import re

import pytest

from harness import cotdb_status
import peer

PAGE = os.path.dirname(os.path.realpath(__file__)) + "/../../../doc/ctdb-commands.md"
METRICS = """database_calls_total database_records_received_total database_records_given_total database_commits_total
call_duration_seconds_count commit_duration_seconds_count lock_wait_duration_seconds_count""".split()


def fields(text):
    """{name: whether it is not 0}; a field below a heading is heading.name"""
    found, heading = {}, ""
    for indent, name, rest in re.findall(r"^( +)(\w+|Num Hot Keys):?( .*|)$", text, re.M):
        if not rest:
            heading = name
        elif name != "Count":
            found[f"{heading}.{name}" if len(indent) > 1 else name] = bool(re.search("[1-9]", rest))
    return found


class Seen:
    def __init__(self, c):
        self.c, self.all, self.set = c, set(), set()

    def collect(self, *nodes):
        for k in nodes:
            for command in "statistics", "dbstatistics a.tdb":
                for name, is_set in fields(self.c.sh(k, f"ctdb {command}")).items():
                    self.all.add((command, name))
                    self.set |= {(command, name)} if is_set else set()
        return {name for _, name in self.set}

    def wait(self, k, *names):
        self.c.wait(" and ".join(names), lambda: set(names) <= self.collect(k), 10)


def connect(c, k):
    return peer.Peer(c.host_run(k) + "/ctdb/ctdbd.socket")


def id_of(c, name):
    return int(c.sh(1, f"ctdb getdbstatus {name}").split()[1], 16)


def call(one, db_id, key):
    one.send(peer.packet(peer.REQ_CALL, peer.call(db_id, key)))
    return one.receive()[0]


def traffic(c):
    for k in 1, 2, 3:
        c.sh(k, "ctdb attach a.tdb && ctdb attach p.tdb persistent")
    for _ in range(2):
        for k in 1, 2, 3:
            c.sh(k, "for key in a b c d e f; do ctdb writekey a.tdb $key value; done")
    peers, db_id = [connect(c, 1), connect(c, 2)], id_of(c, "a.tdb")
    for one in peers * 50:
        assert call(one, db_id, b"hot") == peer.REPLY_CALL
    peers[0].send(peer.packet(peer.REQ_TUNNEL, bytes(16)) + peer.packet(peer.REQ_MESSAGE, bytes(16), dest=1))
    assert f"Key:{b'hot'.hex()}\n" in c.sh(1, "ctdb dbstatistics a.tdb")
    c.sh(1, "ctdb pstore p.tdb key value && ctdb getpid -n 1 && ctdb setdbreadonly a.tdb")
    c.wait("a copy is lent", lambda: c.sh(2, "ctdb readkey a.tdb a readonly") and
           cotdb_status(c, 2)["records"]["copies_in"], 5)
    c.writekey(3, "a.tdb", "a", "revoked")


def refusal(c):
    """An owner cannot hand over a record whose rsn is the highest"""
    c.writekey(2, "a.tdb", "at its end", "value")
    with open(c.host_run(2) + "/cotdb/volatile/a.tdb.1", "r+b") as f, mmap.mmap(f.fileno(), 0) as tdb:
        at = -1
        while (at := tdb.find(b"at its end", at + 1)) >= 0:
            tdb[at + 10:at + 18] = b"\xff" * 8
    assert call(connect(c, 1), id_of(c, "a.tdb"), b"at its end") == peer.REPLY_ERROR


def lock_waits(c, seen):
    """Two chain locks are held, and there is one worker to wait for them"""
    c.copy_program("tests/system/cluster/hold-lock", 2, "/hold-lock")
    # Below a shell, since nsenter stops when its child does
    holders = [c.start(2, f"sh -c 'echo $$; exec /hold-lock a.tdb held{i} value'; exit $?") for i in range(2)]
    pids = [holder.stdout.readline().strip() for holder in holders]
    assert [holder.stdout.readline() for holder in holders] == ["locked\n"] * 2
    readers = [c.start(1, f"ctdb readkey a.tdb held{i}") for i in range(2)]
    seen.wait(2, "locks.num_current", "locks.num_pending")
    seen.wait(1, "pending_calls")
    c.wait("cotdb top names the holder", lambda: f"process {pids[0]} (hold-lock)" in c.sh(3, "cotdb top"), 10)
    c.sh(1, "ctdb setvar TraverseTimeout 1; ctdb catdb a.tdb; true")
    c.sh(2, f"kill -9 $(pgrep -P {cotdb_status(c, 2)['node']['pid']} cotdb-tdb-work)")
    seen.wait(2, "locks.num_failed")
    c.sh(2, "kill -CONT " + " ".join(pids))
    assert [one.wait(60) for one in holders + readers] == [0] * 4


def hung_node(c, seen):
    engine = cotdb_status(c, 3)["node"]["pid"]
    c.sh(1, "ctdb setvar ControlTimeout 1")
    c.sh(3, f"kill -STOP {engine}")
    c.run(1, "ctdb getpid -n 2")
    one, db_id = connect(c, 1), id_of(c, "p.tdb")
    one.send(peer.packet(peer.REQ_CONTROL, peer.control(peer.TRANS3_COMMIT, peer.transaction(db_id, 2, {b"k": b"v"}))))
    seen.wait(1, "pending_childwrite_calls")
    c.sh(3, f"kill -CONT {engine}")


@pytest.mark.long
def test_no_field_is_always_zero(cluster):
    c = cluster(3, "--no-pacemaker", "--token", "3000", "--param", "workers=1")
    c.wait_active(1, 2, 3)
    seen = Seen(c)
    traffic(c)
    refusal(c)
    lock_waits(c, seen)
    hung_node(c, seen)
    seen.collect(1, 2, 3)
    metrics = c.sh(1, "cotdb metrics") + c.sh(2, "cotdb metrics")
    for name in METRICS:
        assert re.search(rf"^cotdb_{name}\S* [1-9]", metrics, re.M), name

    c.sh(2, "ctdb statisticsreset")
    assert not any(fields(c.sh(2, "ctdb dbstatistics a.tdb")).values())
    assert not fields(c.sh(2, "ctdb statistics"))["locks_latency"]
    c.power_loss(2, 3)
    seen.wait(1, "frozen", "recovering")

    with open(PAGE) as f:
        rows = f.read().partition("These fields are always 0")[2]
    listed = {name for cell in re.findall(r"^\| (.*?) \|", rows, re.M) for name in re.findall("`(.*?)`", cell)}
    assert {name for _, name in seen.all - seen.set} == listed
    assert not listed & {name for _, name in seen.set}
