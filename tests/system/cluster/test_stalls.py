# SPDX-License-Identifier: GPL-3.0-or-later
"""What the engine and the supervisor could wait for is stalled, one thing at a time (doc/design/blocking.md)."""
import contextlib
import re
import shlex
import subprocess
import time

import pytest

from harness import base, build, cotdb_status, daemon
from node_faults import python

HANG_S = 4
OPTIONS = "--no-pacemaker", "--param", f"hang_timeout={HANG_S}s", "--param", "log_level=info"
LOG = "cat /var/log/cotdb.log"
HANGS = "killing cotdb-engine: it does not answer"
# The engine logs each packet of an unknown type. It has read all when it closes the connection.
FLOOD = python("""
import socket, struct
s = socket.socket(socket.AF_UNIX)
s.connect("/run/ctdb/ctdbd.socket")
s.sendall(struct.pack("<8I", 32, 0x43544442, 1, 0, 99, 0, 0, 0) * 20000)
s.shutdown(socket.SHUT_WR)
s.recv(1)""")
FUSE_STALL = "kill -STOP $(cat /run/bindfs.pid)", "kill -CONT $(cat /run/bindfs.pid)"


def fuse_over(directory):
    """The command after which FUSE_STALL concerns that directory"""
    build.packages("bindfs")
    return (f"mkdir /run/below && mount --bind {directory} /run/below || exit; "
            f"bindfs -f -o nonempty /run/below {directory} </dev/null >/dev/null 2>&1 & echo $! >/run/bindfs.pid; "
            f"until grep -q ' {directory} fuse' /proc/mounts; do kill -0 $! || exit; sleep 0.05; done")


@contextlib.contextmanager
def stalled(c, k, begin, end):
    c.sh(k, begin)
    try:
        yield
    finally:
        c.sh(k, end)


def engines(c):
    return [c.daemon(k)["engine_pid"] for k in (1, 2)]


def expect_serves(c, seconds=HANG_S + 2):
    """For so long records move, the engine and the supervisor of node2 answer, and no engine is replaced"""
    before, end = engines(c), time.monotonic() + seconds
    while time.monotonic() < end:
        c.expect_moves(1, 2)
        assert cotdb_status(c, 2)["is_active"] and engines(c) == before


def engine_replace(c):
    pid = c.daemon(2)["engine_pid"]
    c.sh(2, f"kill -9 {pid}")
    c.wait("node2 has a new engine", lambda: c.active_anew(2, pid), 20)


def daemon_restart(c):
    c.sh(2, "cotdb supervisor stop")
    c.sandbox("daemon", "node2")
    c.wait_active()


@pytest.mark.parametrize("kind", ["frozen", pytest.param("silent", marks=pytest.mark.long)])
def test_log_file(cluster, kind):
    c = cluster(2, "--token", "3000", *OPTIONS)
    if kind == "frozen":
        c.sh(2, "truncate -s 64M /run/image && mkfs.ext4 -q /run/image && mount -o loop /run/image /var/log")
        stall = "fsfreeze --freeze /var/log", "fsfreeze --unfreeze /var/log"
    else:
        c.sh(2, fuse_over("/var/log"))
        stall = FUSE_STALL
    engine_replace(c)
    c.wait("the log is on the new filesystem", lambda: "generation is active" in c.run(2, LOG).stdout, 10)
    assert "log_file" in [one["option"] for one in cotdb_status(c, 2)["space"]]
    with stalled(c, 2, *stall):
        c.sh(2, FLOOD)
        expect_serves(c)
        engine_replace(c)
        dropped = int(re.search(r"(?m)^cotdb_log_lines_dropped_total\S* (\d+)", c.sh(2, "cotdb metrics"))[1])
        assert dropped > 10000
    c.wait("the log says how many lines it lacks", lambda: cotdb_status(c, 2)["node"]["dropped_log_lines"] == sum(
        map(int, re.findall(r"log lines were dropped.* lines=(\d+)", c.sh(2, LOG)))), 20, 0.3)
    with stalled(c, 2, *stall):
        daemon_restart(c)
        c.expect_moves(1, 2)
    c.wait("only the new cotdb-log is left", lambda: c.sh(2, "pgrep -cx cotdb-log") == "1\n", 20)


@pytest.mark.long
def test_children(cluster):
    c = cluster(2, "--token", "3000", *OPTIONS)
    engine, supervisor = c.daemon(2)["engine_pid"], c.daemon(2)["pid"]
    c.expect_moves(1, 2)
    children = c.sh(2, f"pgrep -P {engine},{supervisor} | grep -vx {engine} | xargs").strip()
    assert {"cotdb-log", "cotdb-persist", "cotdb-floors", "cotdb-watch", "cotdb-pacemaker", "cotdb-reclock"} <= set(
        c.sh(2, f"ps -o comm= -p '{children}'").split())
    with stalled(c, 2, f"kill -STOP {children}", f"kill -CONT {children}; true"):
        expect_serves(c)
    writer = c.sh(2, "pgrep -x cotdb-log").strip()
    c.sh(2, f"kill -9 {writer}")
    c.wait("a new cotdb-log writes", lambda: f"program=cotdb-log pid={writer}" in c.sh(2, LOG), 10)


@pytest.mark.long
def test_clients_that_do_not_read(cluster):
    c = cluster(2, "--token", "3000", *OPTIONS)
    with c.start(2, python("""
import contextlib, socket, struct, sys
ping = struct.pack("<8I", 64, 0x43544442, 1, 0, 7, 0xF0000001, 0, 1) + struct.pack("<IIQIIII", 3, 0, 0, 0, 0, 0, 0)
engine = socket.socket(socket.AF_UNIX)
engine.connect("/run/ctdb/ctdbd.socket")
engine.settimeout(2)
with contextlib.suppress(TimeoutError):
    while True:
        engine.sendall(ping * 100)
silent = [socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) for _ in range(4)]
for s in silent:
    s.connect("/run/cotdb/supervisor.socket")
silent[0].send(b"status")
print("stalled", flush=True)
sys.stdin.read()""")) as client:
        assert client.stdout.readline() == "stalled\n"
        assert ["output"] in [one["paused"] for one in cotdb_status(c, 2)["clients"]["list"]]
        expect_serves(c)


@pytest.mark.long
def test_corosync(cluster):
    """For less than its token timeout, after which the node would be lost"""
    c = cluster(2, "--token", "30000", *OPTIONS)
    c.expect_moves(1, 2)
    pid = c.sh(2, "pidof corosync").strip()
    with stalled(c, 2, f"kill -STOP {pid}", f"kill -CONT {pid}"):
        before, end = engines(c), time.monotonic() + HANG_S + 2
        while time.monotonic() < end:
            for k in 1, 2:
                c.writekey(k, "moves.tdb", "key", str(k))
            assert c.readkey(1, "moves.tdb", "key") == "2" and cotdb_status(c, 2)["is_active"]
    assert engines(c) == before
    c.sh(2, "cotdb supervisor stop")
    with stalled(c, 2, f"kill -STOP {pid}", f"kill -CONT {pid}"):
        start = c.start(2, shlex.join(daemon.command_line(base.load_conf())))
        with pytest.raises(subprocess.TimeoutExpired):
            start.wait(2)
    assert start.wait(30) == 0, "a start waits for corosync, and then goes on"
    c.wait_active()
    c.expect_moves(1, 2)


@pytest.mark.long
def test_name_services(cluster):
    """glibc asks nscd first for each host, user and group. This one never answers, and notes who has asked."""
    c = cluster(2, "--token", "3000", *OPTIONS)
    with c.start(2, "mkdir -p /run/nscd && " + python("""
import contextlib, select, socket, struct, sys
s, held = socket.socket(socket.AF_UNIX), []
s.bind("/run/nscd/socket")
s.listen(100)
print("listening", flush=True)
while sys.stdin not in select.select([s, sys.stdin], [], [])[0]:
    held.append(s.accept()[0])
    pid = struct.unpack("3i", held[-1].getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))[0]
    with contextlib.suppress(OSError):
        print(open(f"/proc/{pid}/comm").read(), end="", flush=True)
""")) as nscd:
        assert nscd.stdout.readline() == "listening\n"
        assert c.run(2, "timeout 2 getent ahosts localhost").returncode == 124
        daemon_restart(c)
        expect_serves(c, 1)
        askers = set(nscd.communicate()[0].split())
    assert "getent" in askers and not askers & {"cotdbd", "cotdb-engine"}


@pytest.mark.long
def test_nodelist_with_a_name(cluster):
    """The engine gets its address from corosync, also when the name no longer resolves"""
    c = cluster(1, "--token", "3000", *OPTIONS)
    c.sh(1, f"sed -i 's/ring0_addr: .*/ring0_addr: {c.name(1)}/' /etc/corosync/corosync.conf && sync")
    c.power_loss(1)
    c.sandbox("start", "node1")
    c.wait_active()
    assert c.sh(1, "corosync-cmapctl -g nodelist.node.0.ring0_addr").split()[-1] == c.name(1)
    c.sh(1, "cotdb supervisor stop && : >/etc/hosts")
    c.sandbox("daemon", "node1")
    c.wait_active()
    assert "10.77.0.1 " in c.sh(1, "ctdb status")


@pytest.mark.long
def test_frozen_disk(cluster):
    """As for a snapshot. A commit waits for the disk, and nothing else does."""
    c = cluster(2, "--token", "3000", "--disk", "300", *OPTIONS)
    c.sh(1, "ctdb attach kept.tdb persistent && ctdb pstore kept.tdb key old")
    c.expect_moves(1, 2)
    before = engines(c)
    with stalled(c, 2, "fsfreeze --freeze /var/lib/cotdb", "fsfreeze --unfreeze /var/lib/cotdb"):
        expect_serves(c, 11)        # the engine lists its files every 10 s
        assert c.sh(2, "ctdb pfetch kept.tdb key").strip() == "old"
        commit = c.start(1, "ctdb pstore kept.tdb key new")
        expect_serves(c)
        assert commit.poll() is None
    assert commit.wait(60) == 0 and c.sh(2, "ctdb pfetch kept.tdb key").strip() == "new"
    assert engines(c) == before


@pytest.mark.long
@pytest.mark.parametrize("directory", ["/run/cotdb/volatile", "/var/lib/cotdb", "/usr/libexec/cotdb"])
def test_silent_directory(cluster, directory):
    """The engine does wait for its own directories. It is replaced, and the node serves again once they answer."""
    c = cluster(2, "--token", "3000", *OPTIONS)
    c.sh(2, "cotdb supervisor stop")
    c.sh(2, fuse_over(directory))
    c.sandbox("daemon", "node2")
    c.wait_active()
    pid, helper = c.daemon(2)["engine_pid"], c.sh(2, "pgrep -x cotdb-floors").strip()
    with stalled(c, 2, *FUSE_STALL):
        c.sh(2, f"kill -9 {helper}")        # so that a program has to be started
        c.wait("the supervisor ends the engine", lambda: HANGS in c.sh(2, LOG), 20, 0.3)
    c.wait("node2 has a new engine", lambda: c.active_anew(2, pid), 30)
    c.expect_moves(1, 2)


@pytest.mark.long
def test_free_list(cluster):
    """A client stops while it adds a record, and so holds the locks of a chain and of the free list. Like a child of
    smbd, it has none of the file's other locks."""
    c = cluster(2, "--token", "3000", *OPTIONS)
    c.expect_moves(1, 2)
    c.writekey(1, "moves.tdb", "new", "value")
    pid = c.daemon(2)["engine_pid"]
    with c.start(2, "exec " + python("""
import ctypes, mmap, os, socket, sys
engine = socket.socket(socket.AF_UNIX)
engine.connect("/run/ctdb/ctdbd.socket")
MUTEX_BYTES = 40                    # on x86-64
FREE_LIST = 168 + MUTEX_BYTES + 8   # behind the header and the lock of all records; the chains follow
fd = os.open("/run/cotdb/volatile/moves.tdb.1", os.O_RDWR)
file = mmap.mmap(fd, 4096)
for at in FREE_LIST + MUTEX_BYTES, FREE_LIST:
    assert ctypes.CDLL(None).pthread_mutex_lock(ctypes.byref(ctypes.c_char.from_buffer(file, at))) == 0
print("locked", flush=True)
sys.stdin.read()""")) as holder:
        assert holder.stdout.readline() == "locked\n"
        c.run(2, "timeout 20 ctdb readkey moves.tdb new")
        c.wait("node2 has a new engine", lambda: c.active_anew(2, pid), 30)
        assert holder.wait(20) != 0 and HANGS in c.sh(2, LOG)
    assert c.readkey(2, "moves.tdb", "new") == "value"


@pytest.mark.long
def test_memory_of_a_client(cluster):
    """The engine reads which lock a client waits for. Here that page cannot be brought in, as from a stalled swap."""
    c = cluster(2, "--token", "3000", *OPTIONS)
    c.expect_moves(1, 2)
    c.sh(2, "mkdir /run/swap && truncate -s 4096 /run/swap/page")
    c.sh(2, fuse_over("/run/swap"))
    pid = c.daemon(2)["engine_pid"]
    with c.start(2, "exec " + python("""
import ctypes, fcntl, mmap, os, socket, sys
engine = socket.socket(socket.AF_UNIX)
engine.connect("/run/ctdb/ctdbd.socket")
fd = os.open("/run/cotdb/volatile/moves.tdb.1", os.O_RDWR)
page = mmap.mmap(os.open("/run/swap/page", os.O_RDWR), 4096)
print("mapped", flush=True)
sys.stdin.readline()
ctypes.CDLL(None).fcntl(fd, fcntl.F_SETLKW, ctypes.byref(ctypes.c_char.from_buffer(page)))""")) as client:
        assert client.stdout.readline() == "mapped\n"
        with stalled(c, 2, *FUSE_STALL):
            print(file=client.stdin, flush=True)
            c.wait("the supervisor ends the engine", lambda: HANGS in c.sh(2, LOG), 20, 0.3)
            c.wait("node2 has a new engine", lambda: c.active_anew(2, pid), 30)
            c.expect_moves(1, 2)


@pytest.mark.long
def test_unrelated_processes(cluster):
    """One hangs with its memory locked: it unmaps a dirty page, which FUSE first writes (fuse_vma_close() of Linux).
    Another hangs in execve(), which closes a file. On some kernels, that blocks its /proc/PID/stat."""
    c = cluster(2, "--token", "3000", *OPTIONS)
    c.sh(2, "mkdir /run/silent && truncate -s 4096 /run/silent/page")
    c.sh(2, fuse_over("/run/silent"))

    def process(stack, prepare, then):
        one = stack.enter_context(c.start(2, "exec " + python("\n".join([
            "import ctypes, mmap, os, sys", "libc = ctypes.CDLL(None)", prepare, "print(os.getpid(), flush=True)",
            "sys.stdin.readline()", then]))))
        return one, int(one.stdout.readline())

    def hang():
        return (all(c.run(2, f"timeout 0.5 cat /proc/{mapper_pid}/{name}").returncode == 124
                    for name in ("cmdline", "environ", "maps")) and starter.poll() is None)

    with contextlib.ExitStack() as stack:
        starter, _ = process(stack, "os.open('/run/silent/page', os.O_RDWR)", "os.execv('/bin/true', ['true'])")
        # The supervisor searches /proc only if a child of the engine outlasts it. A traced one cannot be collected.
        helper = int(c.sh(2, f"pgrep -g {engines(c)[1]} -x cotdb-floors"))
        process(stack, f"PTRACE_SEIZE = 0x4206; assert libc.ptrace(PTRACE_SEIZE, {helper}, None, None) == 0", "")
        # Last, because each open() of the file writes its dirty pages
        mapper, mapper_pid = process(
            stack, "page = mmap.mmap(os.open('/run/silent/page', os.O_RDWR), 4096); page[0] = 1",
            "MAP_FIXED = 0x10; libc.mmap(ctypes.byref(ctypes.c_char.from_buffer(page)), ctypes.c_size_t(4096), "
            "mmap.PROT_READ, MAP_FIXED | mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS, -1, ctypes.c_long(0))")
        with stalled(c, 2, *FUSE_STALL):
            for one in mapper, starter:
                print(file=one.stdin, flush=True)
            c.wait("both hang, and so does reading /proc", hang, 10)
            expect_serves(c)
            engine_replace(c)
            c.expect_moves(1, 2)
            daemon_restart(c)
            c.expect_moves(1, 2)
            assert hang()
        assert (mapper.wait(20), starter.wait(20)) == (0, 0)
    assert HANGS not in c.sh(2, LOG)
