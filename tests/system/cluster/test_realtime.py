# SPDX-License-Identifier: GPL-3.0-or-later
"""The engine's real-time priority: when it has it, and that it starves nobody."""
import os
import subprocess

from harness import cotdb_status

# reads: tests/system/cluster/looping.c
LOOPING = os.path.dirname(os.path.realpath(__file__)) + "/looping.c"
NORMAL, REALTIME = ["TS", "-"], ["FF", "1"]


def priority(c, pid):
    return c.sh(1, f"ps -o cls=,rtprio= -p {pid}").split()


def limit(c, pid):
    return c.sh(1, f"prlimit --rttime --noheadings -o SOFT,HARD -p {pid}").split()


def test_priority(cluster, tmp_path):
    library = str(tmp_path / "looping.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-D_GNU_SOURCE", "-o", library, LOOPING], check=True)
    c = cluster(1, "--realtime", "--preload", library)
    engine = c.daemon(1)["engine_pid"]

    def wait_state(name):
        c.wait(f"realtime is {name}", lambda: cotdb_status(c, 1)["realtime"]["state"] == name, 20, 0.3)
        assert priority(c, engine) == (REALTIME if name == "on" else NORMAL)

    if c.run(1, "chrt --rr 99 true").returncode != 0:   # as in many containers; corosync has none either
        wait_state("corosync")
        return
    wait_state("on")
    assert "real-time" in c.sh(1, "cotdb status")
    assert limit(c, engine) == ["50000", "unlimited"]

    def helpers():
        return set(c.run(1, f"pgrep -P {engine} -x cotdb-pacemaker").stdout.split())

    old, = helpers()
    c.sh(1, f"kill -9 {old}")
    c.wait("another helper", lambda: helpers() - {old}, 20)
    new, = helpers() - {old}
    assert (priority(c, new), limit(c, new)) == (NORMAL, ["unlimited"] * 2)
    assert c.sh(1, f"ps -o nice= -p {new}").split() == ["-15"]
    wait_state("on")

    for flag in "/run/loop", "/run/loop-dozing":
        c.sh(1, "touch " + flag)
        c.wait("the looping engine is demoted", lambda: priority(c, engine) == NORMAL, 5)
        c.sh(1, "rm " + flag)
        wait_state("on")

    c.sh(1, "chrt --rr -p 1 $(pidof corosync)")
    wait_state("corosync")
    c.set_parameter("p_cotdb", "realtime", "false")
    wait_state("off")
    c.sh(1, "chrt --rr -p 99 $(pidof corosync) && touch /run/unprivileged")
    c.set_parameter("p_cotdb", "realtime", "true", wait=True)
    wait_state("refused")
    assert limit(c, engine) == ["unlimited"] * 2
    c.expect_moves(1)
    assert c.daemon(1)["engine_pid"] == engine and not c.failures(1)
