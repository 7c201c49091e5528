# SPDX-License-Identifier: GPL-3.0-or-later
"""smbd's cache of byte-range locks stays valid (doc/design/clients.md). SeqnumInterval is an hour here. Persistent
handles are on if Samba has them."""
import time

from harness import cotdb_status
from test_questions import start

HOLD_S = 2
FILE_ID_BYTES = 24
RECORD_IS_PERSISTENT, RECORD_IS_COPY = 0x1, 0x2000000
OPEN = "import sys, tdb; db = tdb.Tdb(sys.argv[1], 0, 0x1CC1)"      # the flags of brlock.tdb


def brlock(c, k):
    return next(db for db in cotdb_status(c, k)["databases"] if db["name"] == "brlock.tdb")


def with_file(c, k, program):
    """The command that runs a program with node k's file as `db`"""
    return f"exec /usr/bin/python3 -uc '{OPEN}; {program}' {brlock(c, k)['path']}"


def check_without_locks(c, holder, writer):
    """The record stops moving, and is vacuumed although it was lent. A lock still takes effect at once."""
    from smb2 import LOCK_CONFLICT, OK

    def write_in_turns(times):
        for _ in range(times):
            assert holder.write(b"h") == writer.write(b"w") == OK

    def count_calls():
        before = brlock(c, 2)["calls"]
        write_in_turns(100)
        return brlock(c, 2)["calls"] - before

    assert holder.open("log") == writer.open("log") == OK
    c.wait("most writes do not fetch the record", lambda: count_calls() < 50, 20)
    # The id of the share's root ends with a number for the node. Only that node uses it, so it stays cached.
    program = f"print(sum(len(key) == {FILE_ID_BYTES} and not any(key[-8:]) for key in db.keys()))"
    counts = {k: with_file(c, k, program) for k in (1, 2)}
    c.wait("it is deleted", lambda: all(int(c.sh(k, count)) == 0 for k, count in counts.items()), 30, 1)
    write_in_turns(20)
    assert holder.lock(0, 1) == OK
    assert writer.write(b"w") == LOCK_CONFLICT


def check_interrupted_writer(c, holder, writer):
    """smbd is stopped between its read and its look at the sequence number. It used to keep "no lock" afterwards."""
    from answers import begin
    from smb2 import LOCK_CONFLICT, OK

    port = writer.smb.socket.getsockname()[1]
    pid = int(c.sh(2, f"ss -Htnp dport = :{port}").split("pid=")[1].split(",")[0])
    seqnum = with_file(c, 2, "print(db.seqnum)")
    assert writer.open("table") == holder.open("table") == holder.lock(9, 1) == OK
    with c.start(1, with_file(c, 1, "db.lock_all(); print(); sys.stdin.read(); db.unlock_all()")) as blocker:
        assert blocker.stdout.readline()
        before = brlock(c, 2)["calls"]
        write = begin(writer.write, b"w")
        c.wait("the writer asks for the record", lambda: brlock(c, 2)["calls"] > before, 30)
        c.sh(2, f"kill -STOP {pid}")
        number = int(c.sh(2, seqnum))
        began = time.monotonic()
    c.wait("the record has arrived", lambda: int(c.sh(2, seqnum)) > number, 30)
    assert holder.lock(0, 1) == OK
    assert time.monotonic() - began > HOLD_S - 0.01, "the lock did not wait for the reader"
    raised = c.wait_rest("the sequence number rests", lambda: int(c.sh(2, seqnum)), 30, rest=1.5)
    assert raised > number + 3, "the number was not raised again after the record had left"
    c.sh(2, f"kill -CONT {pid}")
    assert write.result(60) == OK       # it began before the lock
    c.wait("the writer meets the lock", lambda: writer.write(b"w") == LOCK_CONFLICT, 30)


def check_persistent_lock(c, writer):
    """A node that asks for a copy gets the record itself once that is pushed: smbd could misread a copy."""
    from handle import PERSISTENT, Holder, smb3, smbd
    from smb2 import LOCK_CONFLICT, OK, socket_outside

    flags = with_file(c, 2, "print(*(int.from_bytes(db[key][16:20], sys.byteorder) for key in db.keys()))")
    holders = [Holder(lambda: smb3.Connection(c.address(1), socket_outside(c)), smbd.CREDENTIALS, smbd.SHARE)
               for _ in range(3)]       # after a slow lock, no copy is asked for
    for i, holder in enumerate(holders):
        assert holder.open(f"pushed{i}", smb3.SHARE_ALL, PERSISTENT) and writer.open(f"pushed{i}") == OK
        for _ in range(12):
            holder.write(0, b"h")
            assert writer.write(b"w") == OK
        assert holder.lock(0)
        assert writer.write(b"w") == LOCK_CONFLICT
    pushed = [f for f in map(int, c.sh(2, flags).split()) if f & RECORD_IS_PERSISTENT]
    assert len(pushed) >= len(holders) and not any(f & RECORD_IS_COPY for f in pushed)


def test_cached_locks(cluster):
    from smb import Samba, smbd     # not while tests are collected: these need Samba
    from smb2 import Connection

    is_persistent = smbd.has_persistent_handles()
    c = start(cluster, 2, 3, *["--persistent-handles"] * is_persistent)
    clients = [Connection(Samba(c.n), k) for k in (1, 2)]
    check_without_locks(c, *clients)
    check_interrupted_writer(c, *clients)
    if is_persistent:
        check_persistent_lock(Samba(c.n), clients[1])
