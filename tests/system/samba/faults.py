# SPDX-License-Identifier: GPL-3.0-or-later
"""faults.py: a trial for each fault in doc/samba-faults.md, on two nodes. Each returns whether Samba still has it.
A failed assertion means that the trial could not be made, or that the manual's remedy does not work."""
import concurrent.futures
import contextlib
import os
import re
import select
import struct
import time
from collections.abc import Callable, Iterator

from answers import Answers, begin
from harness import PATIENCE, cotdb_status
from overtaking import overtake
from smb import smbd
from smb2 import DELETE, OK, Connection, socket_outside
import keeping
import node_events
import smb3
from holder import DURABLE, PERSISTENT, Holder, Lost

SHARE, STREAMS = "share2", "streams"    # smbd.SHARE is continuously available, if Samba can do that
CONF = f"[{STREAMS}]\npath = /clusterfs/share3\nread only = no\nvfs objects = streams_xattr fileid"
ANSWER_S = 30 * PATIENCE
ASLEEP_S = 5        # a process that watches another one asks twice a second whether that exists
EXCLUSIVE_WAITING, NAME_NOT_FOUND = 0x2, 0xC0000034
READ, READ_AND_HANDLE, MSG_DBWRAP_MODIFIED = 1, 3, 4003
OPEN_TDB = "import sys, tdb; db = tdb.Tdb(sys.argv[1], 0, 0x1CC1)"      # with the flags of a volatile database
# Of a record of locking.tdb (lib/samba_record.c): its owner, the number of its waiters, and the first of them
WAITERS = struct.Struct("=8xI12xI24s8s")

Loss = Callable[[Answers, smb3.Connection], None]


# ---- processes and records ----

def samba_version(c: Answers) -> str:
    return c.sh(1, "smbd -V").split()[1]


def pid_of(c: Answers, k: int, smb: smb3.Connection) -> int:
    return int(c.sh(k, f"ss -Htnp dport = :{smb.socket.getsockname()[1]}").split("pid=")[1].split(",")[0])


def wait_ended(c: Answers, k: int, pid: int) -> None:
    c.wait("its smbd has ended", lambda: c.fails(k, f"kill -0 {pid}"), 30, 0.2)


def kill_smbd(c: Answers, smb: smb3.Connection) -> None:
    """That of a client of node 2"""
    c.sh(2, f"kill -KILL {(pid := pid_of(c, 2, smb))}")
    wait_ended(c, 2, pid)


def lose_node(c: Answers, _smb: smb3.Connection) -> None:
    boots = c.boots(2)
    c.kill(2)
    c.sandbox("wait", "node2", "--boots", boots + 1, "--timeout", 300, timeout=330)
    c.wait_active()
    smbd.all_serve(90 * PATIENCE)


def database(c: Answers, k: int, name: str) -> dict:
    return next(db for db in cotdb_status(c, k)["databases"] if db["name"] == name)


def with_database(c: Answers, k: int, name: str, program: str) -> str:
    """The command that runs a program with node k's file as `db`"""
    return f"exec /usr/bin/python3 -uc '{OPEN_TDB}; {program}' {database(c, k, name)['path']}"


@contextlib.contextmanager
def holding(c: Answers, k: int, command: str) -> Iterator[None]:
    """The command prints a line when it has its lock, and keeps it until its input ends."""
    with c.start(k, command) as process:
        assert process.stdout.readline() == "held\n"
        yield


def all_records_locked(c: Answers, k: int, name: str) -> contextlib.AbstractContextManager:
    return holding(c, k, with_database(c, k, name, 'db.lock_all(); print("held"); sys.stdin.read(); db.unlock_all()'))


def waits(c: Answers, k: int, name: str) -> list[dict]:
    return [wait for wait in cotdb_status(c, k)["waiting"]["list"] if wait["database"] == name]


def stays_unanswered(request: concurrent.futures.Future) -> bool:
    return not concurrent.futures.wait([request], ASLEEP_S).done


def client(c: Answers, k: int, share: str) -> Holder:
    holder = Holder(lambda: smb3.Connection(c.address(k), socket_outside(c)), smbd.CREDENTIALS, share)
    holder.denied_s = 2
    return holder


def disconnect(c: Answers, k: int, holder: Holder) -> None:
    pid = pid_of(c, k, holder.smb)
    holder.disconnect()
    wait_ended(c, k, pid)


def reclaims(holder: Holder) -> bool:
    try:
        return bool(holder.reclaim())
    except Lost as lost:
        assert f"{NAME_NOT_FOUND:#x}" in str(lost), lost
        return False


def open_persistent(c: Answers, name: str, timeout_s: int) -> Holder:
    """On node 2, with sharing"""
    holder = client(c, 2, smbd.SHARE)
    holder.name, holder.sharing, holder.kind, holder.file_guid = name, smb3.SHARE_ALL, PERSISTENT, os.urandom(16)
    smb, terms = holder.connected(float("inf")), struct.pack("<II", timeout_s * 1000, smb3.PERSISTENT)
    status, holder.handle = holder.create(smb, b"DH2Q", terms + bytes(8) + holder.file_guid)
    assert status == OK and smb.granted(b"DH2Q") == terms
    return holder


# ---- passwords ----

def change_undoes_change(c: Answers) -> bool:
    overtake(c, lambda: c.sh(1, f"pdbedit -u {smbd.USER} --fullname Renamed"),
             lambda: c.sh(2, f"printf 'new\\nnew\\n' | smbpasswd -s {smbd.USER}"))
    is_undone = c.smbclient(2, "pwd").returncode == 0
    c.sh(2, f"printf '{smbd.PASSWORD}\\n{smbd.PASSWORD}\\n' | smbpasswd -s {smbd.USER}")
    return is_undone


# ---- programs that wait for a lock ----

def waiters_of(c: Answers, path: str) -> tuple[str, int, int, bytes, bytes]:
    """The key of the file's record in hex, and WAITERS of node 1's copy"""
    inode = struct.pack("=Q", c.shared_file(path).stat().st_ino).hex()
    program = f'print(*next((key.hex(), db[key].hex()) for key in db.keys() if key[8:16].hex() == "{inode}"))'
    key, record = c.sh(1, with_database(c, 1, "locking.tdb", program)).split()
    return key, *WAITERS.unpack_from(bytes.fromhex(record))


def begin_to_wait(c: Answers, waiter: Connection, path: str) -> concurrent.futures.Future:
    request = begin(waiter.smb.lock, waiter.file, 0, EXCLUSIVE_WAITING)
    c.wait("a client waits for the lock", lambda: waiters_of(c, path)[2] == 1, 30, 0.2)
    return request


def send_modified(c: Answers, path: str) -> None:
    """Sends the waiter the message with which Samba reports a change of the record. It then fetches that record."""
    key, own_pnn, _, server_id, instance = waiters_of(c, path)
    c.sh(2, f"ctdb readkey locking.tdb 0x{key} >/dev/null")
    assert waiters_of(c, path)[1] != own_pnn
    # Not a fragment; to, from and type (messaging_dgm_recv() and message_hdr_get() in source3/lib)
    message = bytes(8) + server_id + bytes(24) + struct.pack("<I", MSG_DBWRAP_MODIFIED) + instance
    place, = re.findall(rf"/\S+/msg\.sock/{int.from_bytes(server_id[:8], 'little')}\b", c.sh(1, "ss -Hxl"))
    c.sh(1, "/usr/bin/python3 -c 'from socket import *; "
            f"""socket(AF_UNIX, SOCK_DGRAM).sendto(bytes.fromhex("{message.hex()}"), "{place}")'""")
    c.wait("the waiter has taken the message", lambda: waiters_of(c, path)[1] == own_pnn, 30, 0.2)


def waiter_sleeps(c: Answers, lose: Loss) -> bool:
    name = f"job-{lose.__name__}"
    waiter, lost = Connection(c, 1, SHARE), Connection(c, 2, SHARE)
    assert lost.open(name) == lost.lock(0, 1) == waiter.open(name) == OK
    request = begin_to_wait(c, waiter, f"{SHARE}/{name}")
    lose(c, lost.smb)
    if is_asleep := stays_unanswered(request):
        if lose is kill_smbd:
            send_modified(c, f"{SHARE}/{name}")
            assert stays_unanswered(request), "a message now wakes the waiter, so cotdb could send it"
        admin = Connection(c, 2, SHARE)
        # In Samba 4.25 an open is not enough: g_lock_lock_cb_writev() keeps the data epoch (source3/lib/g_lock.c)
        assert admin.open(name) == admin.lock(9, 1) == admin.smb.lock(admin.file, 9, smb3.UNLOCK) == OK
    assert request.result(ANSWER_S) == OK
    return is_asleep


# ---- durable and persistent handles ----

def reclaim_is_refused(c: Answers) -> bool:
    holder = client(c, 1, SHARE)
    assert holder.open("reclaimed", smb3.SHARE_NONE, DURABLE)
    disconnect(c, 1, holder)
    status, _ = holder.connected(float("inf")).open(holder.name, holder.sharing, contexts={
        b"DH2C": struct.pack("<16s16sI", holder.handle, holder.file_guid, 0),
        b"RqLs": struct.pack("<16sI12x", holder.file_guid, smb3.ALL_LEASES), b"QFid": b""})
    assert status == OK or (status == NAME_NOT_FOUND and reclaims(holder)), "it works without the request for the id"
    return status != OK


def shared_lock_is_lost(c: Answers) -> bool:
    def is_kept(name: str, is_shared: bool, has_lock: bool) -> bool:
        other, holder = Connection(c, 2, SHARE), client(c, 1, SHARE)
        lease = {b"RqLs": struct.pack("<16sI12x", os.urandom(16), READ_AND_HANDLE)}     # which no open has to break
        assert not is_shared or other.smb.open(name, smb3.SHARE_ALL, contexts=lease)[0] == OK
        assert holder.open(name, smb3.SHARE_ALL, DURABLE) and (not has_lock or holder.lock(0))
        disconnect(c, 1, holder)
        return reclaims(holder) and (not has_lock or not holder.lock(0))

    assert is_kept("locked", False, True)
    # Samba 4.17 gives no handle of a shared file back (durable_reconnect_fn() in source3/smbd/durable.c)
    assert is_kept("shared", True, False) or samba_version(c).startswith("4.17.")
    return not is_kept("both", True, True)


def stream_is_not_durable(c: Answers) -> bool:
    holder = client(c, 1, STREAMS)
    assert holder.open("plain", smb3.SHARE_ALL, DURABLE)
    try:
        assert holder.open("other:stream", smb3.SHARE_ALL, DURABLE)
        return False
    except Lost:
        return True


def rival_takes_lock(c: Answers) -> bool:
    rival = Connection(c, 1)
    assert rival.open("counter") == OK
    holder = open_persistent(c, "counter", 300)
    assert holder.lock(0) and rival.lock(0, 1) == smb3.LOCK_NOT_GRANTED
    disconnect(c, 2, holder)
    is_taken = rival.lock(0, 1) == OK
    assert reclaims(holder)
    return is_taken


def handle_expires_early(c: Answers) -> bool:
    timeout_s = 30
    holder, first = open_persistent(c, "twice", timeout_s), time.monotonic()
    disconnect(c, 2, holder)
    assert reclaims(holder)
    time.sleep(max(0, first + timeout_s / 3 - time.monotonic()))     # the two timers have to be told apart
    second = time.monotonic()
    kill_smbd(c, holder.smb)
    assert time.monotonic() < first + timeout_s, "the second failure comes before the first timer"
    c.wait("the handle has expired", lambda: "twice" not in c.sh(1, "smbstatus --locks --fast"), 2 * timeout_s, 0.5)
    return time.monotonic() < second + timeout_s


def reclaim_waits_for_smbd(c: Answers) -> bool:
    holder = open_persistent(c, "unnoticed", 300)
    forgotten, holder.smb = holder.smb, None
    pid = pid_of(c, 2, forgotten)
    is_refused = not reclaims(holder)
    forgotten.socket.close()
    wait_ended(c, 2, pid)
    assert not is_refused or reclaims(holder)
    return is_refused


def lease_is_stale(c: Answers) -> bool:
    """Two readers lose their node. One of the files is written before they are back."""
    def is_broken(name: str) -> bool:
        assert writers[name].write(b"new") == OK
        return bool(select.select([readers[name].smb.socket], [], [], ASLEEP_S)[0])

    writers, readers = {name: Connection(c, 1) for name in ("quiet", "written")}, {}
    for name, writer in writers.items():
        assert writer.open(name) == OK
        readers[name] = open_persistent(c, name, 300)
    lose_node(c, readers["quiet"].smb)
    assert writers["written"].write(b"old") == OK
    for reader in readers.values():
        reader.disconnect()
        assert reclaims(reader)
    assert is_broken("quiet")
    is_stale = bool(readers["written"].smb.granted(b"RqLs")[16] & READ) and not is_broken("written")
    readers["written"].close()
    readers["written"] = open_persistent(c, "written", 300)
    assert is_broken("written"), "the lease of a new open is broken"
    return is_stale


# ---- smbd and smbstatus ----

def new_watch_misses_change(c: Answers) -> bool:
    """A round in which node 1 happens to report its watches just before the change proves nothing."""
    def is_reported(directory: str, k: int, name: str, seconds: float) -> bool:
        assert writers[k].open(f"{directory}\\{name}") == writers[k].close() == OK
        return bool(select.select([watcher.smb.socket], [], [], seconds)[0])

    writers = {k: Connection(c, k) for k in (1, 2)}
    watcher = keeping.Holder(c, c.address(1), has_file=False)
    watcher.watch("near")
    assert is_reported("near", 1, "early", ANSWER_S), "a change on the same node is reported"
    for directory in map("far{}".format, range(5)):
        watcher = keeping.Holder(c, c.address(1), has_file=False)
        watcher.watch(directory)
        if not is_reported(directory, 2, "early", ASLEEP_S):
            assert is_reported(directory, 2, "late", ANSWER_S), "a later change is reported"
            return True
    return False


def move_panics(c: Answers) -> bool:
    """An open waits for a record of leases.tdb when its address moves away."""
    own = node_events.holder(c, smbd.ADDRESSES[0])
    other, leaser = 3 - own, client(c, 3 - own, SHARE)
    opener = smb3.logged_in(lambda: smb3.Connection(smbd.ADDRESSES[0], socket_outside(c)), smbd.CREDENTIALS, SHARE)
    pid = pid_of(c, own, opener)
    assert leaser.open("leased", smb3.SHARE_ALL, DURABLE)
    with all_records_locked(c, other, "leases.tdb"):
        begin(opener.open, "leased", smb3.SHARE_ALL)
        c.wait("the open waits", lambda: waits(c, own, "leases.tdb"), 30, 0.5)
        node_events.move(c, "p_ip1", other)
    leaser.disconnect()
    wait_ended(c, own, pid)
    return not c.run(own, f"grep -r 'PANIC (pid {pid})' /var/log/samba").returncode


def smbstatus_blocks_client(c: Answers) -> bool:
    """It waits for a record of locking.tdb. An smbd that had that one and needed brlock.tdb would never let it go."""
    reader = Connection(c, 2, SHARE)
    assert reader.open("table") == reader.write(b"row") == reader.lock(9, 1) == OK
    with contextlib.ExitStack() as later:
        with all_records_locked(c, 2, "brlock.tdb"):        # until smbstatus has listed the open files
            assert "table" in c.sh(1, "smbstatus --locks"), "without -B it does not need brlock.tdb"
            smbstatus = c.start(1, "exec smbstatus --byterange")
            c.wait("smbstatus has come to the locks", lambda: waits(c, 1, "brlock.tdb"), 30, 0.5)
            later.enter_context(all_records_locked(c, 1, "locking.tdb"))
        c.wait("it asks for the file's name", lambda: waits(c, 1, "locking.tdb"), 30, 0.5)
        read = begin(reader.read, 3)
        c.wait("the read is answered, or waits for brlock.tdb",
               lambda: read.done() or any(wait["calls"] for wait in waits(c, 2, "brlock.tdb")), 30, 0.5)
        is_held_up = not read.done()
    assert read.result(ANSWER_S) == b"row" and "table" in smbstatus.communicate(timeout=ANSWER_S)[0]
    return is_held_up


def save_meets_last_close(c: Answers) -> bool:
    def connect() -> smb3.Connection:
        smb = smb3.Connection(c.address(1), socket_outside(c))
        assert smb.log_in(smbd.USER, smbd.PASSWORD, SHARE) == OK
        return smb

    viewer, user = connect(), connect()
    for number in range(1000):
        name = f"last-close{number}"
        viewed = viewer.open(name, smb3.SHARE_ALL)[1]
        assert user.close(user.open(name, smb3.SHARE_ALL, DELETE, smb3.DELETE_ON_CLOSE)[1]) == OK
        closing = begin(viewer.close, viewed)
        while (opened := user.open(name, smb3.SHARE_ALL))[0] == smb3.DELETE_PENDING:
            pass
        assert opened[0] == user.write(opened[1], 0, b"new") == user.close(opened[1]) == closing.result(ANSWER_S) == OK
        handle = user.open(name, smb3.SHARE_ALL)[1]
        if user.read(handle, 0, 3)[1] != b"new":
            return True
        user.close(handle)
    return False


# By the names in the page. smbstatus comes first, because it would stop at the locks that other trials leave.
TRIALS: dict[str, Callable[[Answers], bool]] = {
    "smbstatus": smbstatus_blocks_client,
    "password": change_undoes_change,
    "last-close": save_meets_last_close,
    "waiter": lambda c: waiter_sleeps(c, kill_smbd) & waiter_sleeps(c, lose_node),
    "panic": move_panics,
    "notify": new_watch_misses_change,
    "reclaim": reclaim_is_refused,
    "durable-lock": shared_lock_is_lost,
    "stream": stream_is_not_durable,
}
PERSISTENT_TRIALS: dict[str, Callable[[Answers], bool]] = {
    "persistent-lock": rival_takes_lock,
    "second-failure": handle_expires_early,
    "unnoticed-break": reclaim_waits_for_smbd,
    "stale-lease": lease_is_stale,
}
