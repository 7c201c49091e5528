# SPDX-License-Identifier: GPL-3.0-or-later
"""Emptying a node cuts off no client that is at work, and force takes the best moment that is left."""
import concurrent.futures
import contextlib
import select
import socket
import threading

import pytest

from keeping import IPV4, IPV6, LIST, Holder, add_ipv6, begin, far_sockets, move, sources_filtered, wait_keeping
from operating import cotdb, engines
from smb import smbd
from smb2 import DELETE, DIRECTORY, OK
from test_empty import browser, left, opened, wait_ended
import smb3

NAMES = 1500
HOLD, END_IF_QUIET, HOLD_BUSY = 1, 3, 5     # lib/kept_change.h
# Sends COTDB_CONTROL_KEPT_CHANGE for the only kept connection, for each line but 0, and prints its state
CHANGE = """python3 -c '
import ctypes as c, json, struct, sys
lib, h = c.CDLL("libcotdb.so.1"), c.c_void_p()
class Control(c.Structure):
    _fields_ = [("pnn", c.c_uint32), ("opcode", c.c_uint32), ("srvid", c.c_uint64), ("data", c.c_char_p),
                ("len", c.c_size_t)]
class Reply(c.Structure):
    _fields_ = [("status", c.c_int32), ("data", c.c_char_p), ("rest", c.c_uint64 * 3)]
def ask(opcode, data=b""):
    r = Reply()
    assert lib.cotdb_control(h, c.byref(Control(0, opcode, 0, data, len(data))), c.byref(r)) == 0 and r.status == 0
    return r
assert lib.cotdb_connect(c.byref(h), None, 20000) == 0
for change in map(int, sys.stdin):
    one, = json.loads(ask(0x434F001E).data)["list"]
    if change:
        ask(0x434F001F, struct.pack("II", change, one["pid"]))
    print(one["state"], flush=True)' """


def lister(c, watches=False):
    """It has read the first names of a large directory"""
    c.sh(1, f"mkdir -p /clusterfs/share/scans; cd /clusterfs/share/scans; seq -f scan-%06g.pdf {NAMES} | xargs touch")
    client = Holder(c, IPV4, has_file=False)
    if watches:
        client.watch("scans")
    client.directory = opened(client, "scans", access=LIST, options=DIRECTORY)
    status, client.names = client.smb.entries(client.directory)
    assert status == OK and len(client.names) < NAMES
    return client


def listing_finish(client):
    while more := client.smb.entries(client.directory)[1]:
        client.names |= more
    assert client.smb.close(client.directory) == OK
    return len(client.names) - len([".", ".."])


@contextlib.contextmanager
def repeated(work, pause_s):
    """Yields a future, which is done early if the connection ends"""
    def repeat():
        with contextlib.suppress(OSError):
            while not is_over.wait(pause_s):
                work()

    is_over = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        future = pool.submit(repeat)
        try:
            yield future
        finally:
            is_over.set()
    future.result()


def locking_job(client, seconds):
    """Has a lock for that long in each round. client.file is set meanwhile."""
    def work():
        client.open()
        select.select([client.smb.socket], [], [], seconds)
        assert client.smb.close(client.file) == OK
        client.file = None

    client.file = None
    return repeated(work, 1)


def test_gentle_waits_and_force_chooses_its_moment(cluster):
    c = begin(2)
    listers, job, idle = [lister(c), lister(c, watches=True)], Holder(c, IPV4, has_file=False), browser(c)
    # It is idle, though it sends an echo now and then
    prompt = c.start_client("smbclient", "-s", "/dev/null", "-U", smbd.CREDENTIALS, f"//{IPV4}/{smbd.SHARE}")
    c.wait("all are connected", lambda: cotdb(c, 1, "addresses")["addresses"][0]["connections"] == 5, 20, 0.5)
    with prompt, locking_job(job, 0.1) as working:
        report = cotdb(c, 1, "addresses empty --gentle --grace 14s --yes", 1)
        assert [files for files, _, _ in left(report["emptied"]) if files == ["scans"]] == [["scans"]] * 2
        assert len(report["emptied"]["left"]) == 3 and not working.done() and idle.is_ended()
    assert [listing_finish(client) for client in listers] == [NAMES] * 2

    with locking_job(job, 2) as working:
        emptied = cotdb(c, 2, f"addresses empty {c.name(1)} --grace 1s --yes")["emptied"]
        assert emptied["forced"] == 0 and emptied["ended_busy"] > 0
        c.wait("it is disconnected", working.done, 20)
    assert job.file is None


@pytest.mark.long
@pytest.mark.seconds(600)
def test_rare_moments_and_doubts(cluster):
    c = begin(2)
    add_ipv6(c)
    wait_keeping(c, IPV6)
    move(c, IPV6, 1)
    watcher, over_ipv6 = browser(c), Holder(c, IPV6, far_sockets(c)[IPV6].pop(), has_file=False)
    notifyd = c.sh(1, "pgrep --parent $(cat /run/samba/smbd.pid) notifyd").strip()
    c.sh(1, f"kill -STOP {notifyd}")
    report = cotdb(c, 2, f"addresses empty {c.name(1)} --gentle --grace 6s --yes", 1)
    assert [sorted(files) for files, _, _ in left(report["emptied"])] == [[".", "watched"]]
    wait_ended(c, over_ipv6)
    c.sh(1, f"kill -CONT {notifyd}")
    cotdb(c, 2, f"addresses empty {c.name(1)} --gentle --grace 15s --yes")
    wait_ended(c, watcher)

    # Its next pause comes later than force waits for a client that has had none
    move(c, IPV4, 1)
    job = Holder(c, IPV4, has_file=False)
    with repeated(job.smb.echo, 0.5):
        command = c.start(1, "cotdb addresses empty --grace 8s --yes")
        assert "it is busy" in next(line for line in command.stdout if "(pid " in line)
    with locking_job(job, 30) as working:
        assert "reset by force: 0" in command.communicate(timeout=200)[0] and command.returncode == 0
        c.wait("it is disconnected", working.done, 20)
    assert job.file is None and c.shared_file(f"{smbd.SHARE}/{job.name}").exists()


@pytest.mark.long
def test_move_that_fails_to_keep_a_client(cluster):
    c = begin(2)
    before = engines(c)
    for command in "addresses empty", "rolling-restart":
        move(c, IPV4, 1)
        holder = Holder(c, IPV4)
        with sources_filtered(c, 1, IPV4):
            report = cotdb(c, 2, f"{command} {c.name(1)} --gentle --yes", 1)
        assert "no answer from the client" in report["error"]["text"] and engines(c) == before
        wait_ended(c, holder)
    assert cotdb(c, 1, "addresses empty --gentle --yes")["emptied"]["not_kept"] is None


@pytest.mark.long
def test_watch_of_a_renamed_directory(cluster):
    """notifyd keeps it under the old name, where it must not excuse a later handle."""
    c = begin(2)
    client = Holder(c, IPV4, has_file=False)
    watching = client.watch("out")
    renaming = opened(client, "out", access=DELETE, options=DIRECTORY)
    assert client.smb.rename(renaming, "out.old") == OK and client.smb.close(renaming) == OK
    client.smb.close(watching)      # one of two answers is the notify's
    client.smb.receive(int.from_bytes(client.smb.receive(4), "big"))
    opened(client, "out", access=LIST, options=DIRECTORY)
    assert "/clusterfs/share/out\\" in c.sh(1, "smbstatus --notify")
    assert left(cotdb(c, 1, "addresses empty --gentle --grace 8s --yes", 1)["emptied"]) == [(["out"], 0, True)]


@pytest.mark.long
def test_request_during_the_hold(cluster):
    def state(change=0):
        print(change, file=asker.stdin, flush=True)
        return asker.stdout.readline().strip()

    c = begin(2)
    asker = c.start(1, CHANGE)
    client = Holder(c, IPV4, has_file=False)
    move(c, IPV4, 2)
    for hold in HOLD, HOLD_BUSY:
        c.wait("it is held", lambda: state(hold if state() == "served" else 0) == "quiet", 20, 0.1)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            echo = pool.submit(client.smb.echo)
            c.wait("its request is dropped", lambda: client.smb.socket.getsockopt(
                socket.IPPROTO_TCP, socket.TCP_INFO, 3)[2], 2)     # tcpi_retransmits
            assert state(END_IF_QUIET) == "quiet"
            assert echo.result() == smb3.SUCCESS if hold == HOLD else isinstance(echo.exception(), OSError)
