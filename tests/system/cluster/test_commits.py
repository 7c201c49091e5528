# SPDX-License-Identifier: GPL-3.0-or-later
"""What can be read on one node survives that node's loss, and a small commit costs a member few system calls."""
import json
import os
import re
import signal

import pytest

from harness import base, build, cotdb_status

DB = "cut.tdb"
MOST_CALLS = {"handles_persistent.tdb": 25, "other.tdb": 40}       # the first is written in place, the second by libtdb


def pids(c, k, program):
    """On the host"""
    found = []
    for pid in base.read(c.node(k)["cgroup"] + "/cgroup.procs").split():
        try:
            found += [int(pid)] * base.read(f"/proc/{pid}/comm").startswith(program)
        except OSError:
            continue
    return found


def signal_workers(c, k, number):
    for pid in pids(c, k, "cotdb-tdb-work"):
        os.kill(pid, number)


def commit_awaits(c, k):
    return [wait["nodes"] for wait in cotdb_status(c, k)["waiting"].get("list", ()) if wait["kind"] == "commit"]


def file_has(c, k, value):
    """As Samba reads it: without asking the daemon"""
    return value in c.sh(k, f"ctdb cattdb {DB}")


def start_held_commit(c, nodes):
    """All others hold it, and node1 has yet to check it."""
    c.sh(1, f"ctdb attach {DB} persistent && ctdb pstore {DB} user enabled")
    signal_workers(c, 1, signal.SIGSTOP)
    command = c.start(1, f"ctdb pstore {DB} user disabled")
    c.wait("only node1 is awaited", lambda: commit_awaits(c, 1) == [[c.name(1)]], 20, 0.2)
    assert not any(file_has(c, k, "disabled") for k in range(1, nodes + 1))
    return command


@pytest.mark.parametrize("nodes", [2, 3])
def test_survivors_keep_what_could_be_read(cluster, nodes):
    c = cluster(nodes, "--token", "5000", "--param", "hang_timeout=60s", "--param", "peer_timeout=20s")
    survivors = range(2, nodes + 1)
    command = start_held_commit(c, nodes)
    c.sandbox("cut", "node1")
    signal_workers(c, 1, signal.SIGCONT)
    c.wait("node1 shows the change", lambda: file_has(c, 1, "disabled"), 4)
    assert command.poll() is None
    c.kill(1, hold=True)
    command.wait(30)
    assert not any(file_has(c, k, "disabled") for k in survivors)
    for k in survivors:
        c.wait(f"node{k} has the change", lambda k=k: file_has(c, k, "disabled"), 90, 0.2)
    c.sh(2, f"ctdb pstore {DB} other value")
    assert c.sh(nodes, f"ctdb pfetch {DB} user").strip() == "disabled"


def test_an_aborted_commit_is_not_finished(cluster):
    c = cluster(2, "--param", "hang_timeout=60s", "--param", "peer_timeout=20s")
    command = start_held_commit(c, 2)
    c.sh(1, "pkill -KILL -x ctdb")
    command.wait(30)
    c.wait("node2 has the lock and reads", lambda: c.run(2, f"timeout 5 ctdb pfetch {DB} user").returncode == 0, 30)
    generation = c.generation(2)
    c.kill(1, hold=True)
    c.wait("node2 goes on", lambda: c.active(2) and c.generation(2) != generation, 90, 0.2)
    assert c.sh(2, f"ctdb pfetch {DB} user").strip() == "enabled"


def calls_of_a_commit(c, db):
    """Of node2, by their names. Checkpoints and the daemon's idle work are included."""
    c.sh(1, f"cotdb-bench commit --db={db} --seconds=1")
    traced = c.sh(2, "pidof cotdb-engine cotdb-tdb-worker").split()
    tracer = c.start(2, "exec strace -q -c -U calls,name -o /run/calls" + "".join(f" -p {pid}" for pid in traced))
    for pid in traced:
        c.wait("it is traced", lambda pid=pid: c.sh(2, f"grep TracerPid /proc/{pid}/status").split()[1] != "0", 30)
    commits = 0
    while commits < 2000:
        commits += json.loads(c.sh(1, f"cotdb-bench commit --db={db} --json --seconds=2"))["operations"]
    c.sh(2, "pkill -INT -x strace")
    tracer.wait(30)
    table = c.sh(2, "cat /run/calls")
    calls = {name: int(n) / commits for n, name in re.findall(r"^ *(\d+) (\w+)$", table, re.M)}
    print(", ".join(f"{name} {n:.2f}" for name, n in calls.items()))
    return calls


def test_system_calls_of_a_member(cluster):
    build.packages("strace")
    c = cluster(3, "--no-pacemaker")
    c.wait_active(1, 2, 3)
    for db, most in MOST_CALLS.items():
        calls = calls_of_a_commit(c, db)
        assert 1 <= calls["fdatasync"] < 1.1
        assert calls["total"] <= most
