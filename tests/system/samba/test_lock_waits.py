# SPDX-License-Identifier: GPL-3.0-or-later
"""The daemon reports a process that keeps others waiting for one of Samba's own locks, and no other wait."""
import json
import os
import subprocess
import sys

import pytest

from harness import TOOL, cotdb_status
from test_top import BYTE_RANGE
from top_terminal import hot_clients

HERE = os.path.dirname(os.path.realpath(__file__))
# Each line of input lets it take the next step
DELETER = """
import sys, threading, hot_clients
holder, *others = (hot_clients.connect(number) for number in (0, 0, 1, 2))
handle = holder.open("book", 7, 0x10000, 0x1000)[1]     # DELETE, DELETE_ON_CLOSE
print(holder.socket.getsockname()[1], flush=True)
sys.stdin.readline()
threading.Thread(target=holder.close, args=[handle], daemon=True).start()
sys.stdin.readline()
threads = [threading.Thread(target=other.open, args=["link", 7]) for other in others]
[thread.start() for thread in threads]
[thread.join() for thread in threads]
"""


def client(program):
    return subprocess.Popen([TOOL, "client", "env", "-C", HERE, sys.executable, "-Bc", program],
                            stdin=-1, stdout=-1, text=True, bufsize=1)


def waits(c, k):
    return [wait for wait in cotdb_status(c, k)["waiting"]["list"] if wait["kind"] == "samba-lock"]


def held(c, k):
    return [p for p in json.loads(c.run(k, "cotdb health --json").stdout)["problems"] if p["name"] == "lock-held"]


def check_file(c):
    """strace stops smbd where it deletes the file. The waiters of three nodes pass the record around."""
    with client(DELETER) as clients:
        port = int(clients.stdout.readline())
        c.sh(1, "ln /clusterfs/share/book /clusterfs/share/link")
        pid = int(c.sh(1, f"ss -Htnp dport = :{port}").split("pid=")[1].split(",")[0])
        tracer = c.start(1, f"strace -q -o /dev/null -p {pid} -e trace=unlinkat -e inject=unlinkat:signal=STOP")
        c.wait("it is traced", lambda: c.sh(1, f"grep TracerPid /proc/{pid}/status").split()[1] != "0", 30)
        print(file=clients.stdin)
        c.wait("it holds the lock", lambda: not c.shared_file("share/book").exists(), 30)
        print(file=clients.stdin)
        problem, = c.wait("health reports it", lambda: held(c, 2), 60, 1)
        assert problem["nodes"] == [c.name(1)] and f"process {pid} (smbd)" in problem["detail"]
        wait, = c.wait("a node has it", lambda: waits(c, 1) or waits(c, 2) or waits(c, 3), 30, 0.5)
        assert (wait["locked_file"], wait["processes"]) == ("/clusterfs/share/book", 1)
        assert "file: /clusterfs/share/book" in c.sh(3, "cotdb top --once")
        c.sh(1, problem["command"])
        assert clients.wait(60) == 0
    tracer.wait(30)


def check_transaction(c, k):
    """The holder is on node k. If that is the waiter's node too, no request reaches the daemon."""
    db_id = next(db["db_id"] for db in cotdb_status(c, 1)["databases"] if db["name"] == "passdb.tdb")
    with c.start(k, f"net g_lock do transaction_db_{db_id} 100000 'echo held; cat'") as holder:
        assert holder.stdout.readline() == "held\n"
        waiter = c.start(1, f"net g_lock do transaction_db_{db_id} 100000 true")
        wait, = c.wait("the waiter's node has it", lambda: waits(c, 1), 60, 0.5)
        assert "the transaction lock of passdb.tdb" in wait["sentence"]
        assert (wait["holder"]["node"], wait["holder"]["program"]) == (c.name(k), "net")
    assert waiter.wait(60) == 0
    c.wait("it is over", lambda: not waits(c, 1), 30, 0.5)


@pytest.mark.long
def test_lock_waits(cluster):
    c = cluster(3, "--no-pacemaker", "--samba", "--token", "3000")
    # These last longer than the waits that are found meanwhile
    with client(BYTE_RANGE), c.start(2, "net g_lock do mine 600000 'echo held; cat'") as holder:
        assert holder.stdout.readline() == "held\n"
        waiter = c.start(3, "net g_lock do mine 600000 true")
        with hot_clients(6, 6):
            check_transaction(c, 1)
        check_transaction(c, 2)
        for k in 1, 2, 3:
            assert c.output(k, "grep \"Samba's lock\\|a transaction lock\" /var/log/cotdb.log", (0, 1)) == ""
        check_file(c)
    assert waiter.wait(60) == 0
    c.wait("nothing waits", lambda: not any(waits(c, k) for k in (1, 2, 3)), 30, 0.5)
