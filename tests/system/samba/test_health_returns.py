# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb wait-serving && cotdb health` after each way in which a node can return. Health is asked once, at once."""
import json
import shlex

import pytest

from operating import OPTIONS

CHECK = "/usr/libexec/cotdb/cotdb-check"
HELD_CHECK = """#!/bin/sh
while [ "$1" = --findings ] && [ -e /run/hold ]; do sleep 0.1; done
exec /var/lib/real-check "$@"
"""


def expect_healthy(c, k, *lasting, waits_for=()):
    """lasting: the warnings that rightly outlast the event. waits_for: other nodes than k alone."""
    waits = [f"cotdb wait-serving {c.name(one)} >&2" for one in waits_for] or ["cotdb wait-serving >&2"]
    done = c.run_to_end(k, " && ".join([*waits, "cotdb --json health"]), 600)
    assert done.stdout, done.stderr
    report = json.loads(done.stdout)
    assert [problem["name"] for problem in report["problems"]] == [*lasting], report["problems"]
    assert (report["unknown"], done.returncode) == ([], 1 if lasting else 0)


def wait_booted(c, *nodes):
    for k in nodes:
        c.wait(f"node{k} has booted",
               lambda: c.run(k, "command -v cotdb && pgrep --exact pacemakerd").returncode == 0, 60)


def standby(c, k):
    c.standby(k, wait=True)
    c.online(k)
    expect_healthy(c, k)


def ban_and_clear(c, k):
    c.change(f"crm_resource --ban -r c_smbd --node {c.name(k)}", wait=True)
    c.change("crm_resource --clear -r c_smbd")
    expect_healthy(c, k)


def slow_check(c, k):
    """node1 goes on publishing a warning that was right, since its next check does not end"""
    c.sh(1, f"cp {CHECK} /var/lib/real-check && printf %s {shlex.quote(HELD_CHECK)} >/var/lib/held-check && "
         f"chmod +x /var/lib/held-check && mount --bind /var/lib/held-check {CHECK}")
    c.change(*(f"crm_resource --ban -r c_smbd --node {c.name(one)}" for one in range(2, c.n + 1)), wait=True)
    c.wait("the ban is reported", lambda: "[failover-blocked]" in c.run(k, "cotdb health").stdout, 60)
    c.sh(1, "touch /run/hold && crm_resource --clear -r c_smbd")
    c.settle()
    c.sh(k, "cotdb wait-serving --timeout=20s")
    command = c.start(k, "cotdb wait-serving")
    assert any(f"{c.name(1)} is checking" in line for line in command.stdout)
    c.sh(1, f"rm /run/hold && umount --lazy {CHECK}")
    assert "serves users" in command.communicate(timeout=120)[0]
    expect_healthy(c, k)


def stack_restart(c, k):
    c.sh(k, "systemctl stop pacemaker && systemctl start pacemaker", 300)
    expect_healthy(c, k)
    c.sh(k, "systemctl stop pacemaker && systemctl stop corosync && systemctl start corosync && "
         "systemctl start pacemaker", 300)
    expect_healthy(c, k)


def rolling_restart(c, k):
    """Beside an emptied node, which has to take the addresses if there is no third one"""
    c.sh(1, "cotdb addresses empty --until-reboot --yes", 200)
    c.sh(k, "cotdb rolling-restart --yes", 400)
    expect_healthy(c, k, "node-emptied")
    c.sh(1, "cotdb addresses allow")


def power_loss_of_one(c, k):
    fenced = len(c.fencings())
    c.power_loss(k)
    c.wait("it is fenced", lambda: len(c.fencings()) > fenced, 60)
    c.settle()
    c.sandbox("start", f"node{k}")
    wait_booted(c, k)
    expect_healthy(c, k)


def power_loss_of_all(c, k):
    nodes = range(1, c.n + 1)
    c.power_loss(*nodes)
    for one in nodes:
        c.sandbox("start", f"node{one}")
    wait_booted(c, *nodes)
    expect_healthy(c, k, waits_for=nodes)


def smbd_crash(c, k):
    c.sh(k, "kill -KILL $(pgrep --oldest --exact smbd)")
    c.wait("Pacemaker has noticed", lambda: c.failures(k), 60)
    expect_healthy(c, k)
    c.clean_up(wait=True)


def daemon_crash(c, k):
    """Pacemaker has the node fenced, and it boots again"""
    boots = c.boots(k)
    c.sh(k, "pkill -KILL --exact cotdbd")
    c.wait("it is fenced", lambda: c.boots(k) > boots, 60)
    wait_booted(c, k)
    expect_healthy(c, k)


def engine_crash(c, k):
    pid = c.daemon(k)["engine_pid"]
    c.sh(k, f"kill -KILL {pid}")
    c.wait("it has a new engine", lambda: c.active_anew(k, pid), 60)
    expect_healthy(c, k, "engine-restarted")


@pytest.mark.long
@pytest.mark.seconds(1200)
@pytest.mark.parametrize("n", [2, 3])
def test_returns(cluster, n):
    c = cluster(n, *OPTIONS)
    expect_healthy(c, 1, waits_for=range(1, n + 1))
    for event in (standby, ban_and_clear, slow_check, stack_restart, rolling_restart, power_loss_of_one,
                  power_loss_of_all, smbd_crash, daemon_crash, engine_crash):
        print("---", event.__name__, flush=True)
        event(c, n)
