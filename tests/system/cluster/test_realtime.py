# SPDX-License-Identifier: GPL-3.0-or-later
"""The engine's real-time priority: when it has it, and that it starves nobody."""
import os
import subprocess

import pytest

from harness import cotdb_status

LOOPING = os.path.dirname(os.path.realpath(__file__)) + "/looping.c"
NORMAL, REALTIME = ["TS", "-"], ["FF", "1"]


def priority(c, pid):
    return c.sh(1, f"ps -o cls=,rtprio= -p {pid}").split()


def limit(c, pid):
    return c.sh(1, f"prlimit --rttime --noheadings -o SOFT,HARD -p {pid}").split()


def wait_state(c, name):
    c.wait(f"realtime is {name}", lambda: cotdb_status(c, 1)["realtime"]["state"] == name, 20, 0.3)
    assert priority(c, c.daemon(1)["engine_pid"]) == (REALTIME if name == "on" else NORMAL)


@pytest.fixture
def library(tmp_path):
    path = str(tmp_path / "looping.so")
    subprocess.run(["cc", "-shared", "-fPIC", "-D_GNU_SOURCE", "-o", path, LOOPING], check=True)
    return path


def test_denied(cluster, library):
    """On any host: first corosync has no real-time priority, and then the kernel refuses it to the engine."""
    c = cluster(1, "--preload", library)
    engine = c.daemon(1)["engine_pid"]
    wait_state(c, "corosync")
    c.set_parameter("p_cotdb", "realtime", "false")
    wait_state(c, "off")
    c.sh(1, "touch /run/unprivileged")
    c.set_parameter("p_cotdb", "realtime", "true", wait=True)
    wait_state(c, "refused")
    assert limit(c, engine) == ["unlimited"] * 2
    c.expect_moves(1)
    assert c.daemon(1)["engine_pid"] == engine and not c.failures(1)


@pytest.mark.long       # quick, but some of CI's hosts cannot run it
def test_priority(cluster, library):
    c = cluster(1, "--realtime", "--preload", library)
    if c.fails(1, "chrt --rr 99 true"):
        pytest.skip("this host denies real-time priority, as many containers do")
    engine = c.daemon(1)["engine_pid"]
    wait_state(c, "on")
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
    wait_state(c, "on")

    for flag in "/run/loop", "/run/loop-dozing":
        c.sh(1, "touch " + flag)
        c.wait("the looping engine is demoted", lambda: priority(c, engine) == NORMAL, 5)
        c.sh(1, "rm " + flag)
        wait_state(c, "on")

    c.sh(1, "chrt --rr -p 1 $(pidof corosync)")
    wait_state(c, "corosync")
    c.sh(1, "chrt --rr -p 99 $(pidof corosync)")
    wait_state(c, "on")
    c.set_parameter("p_cotdb", "realtime", "false", wait=True)
    wait_state(c, "off")
    assert limit(c, engine) == ["unlimited"] * 2
    c.expect_moves(1)
    assert c.daemon(1)["engine_pid"] == engine and not c.failures(1)
