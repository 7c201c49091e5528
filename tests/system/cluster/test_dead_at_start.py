# SPDX-License-Identifier: GPL-3.0-or-later
"""After a power loss one node stays dead, and so does its fencing device. Health says what the others wait for, and the
manual's confirmations start them: two for a server, and one for a voter."""
import json

import pytest


def problems(c, *names):
    found = json.loads(c.run(1, "cotdb health --json").stdout)["problems"]
    return [problem for problem in found if problem["name"] in names]


def awaited(c):
    """The nodes whose fencing health is waiting for"""
    return [node for problem in problems(c, "fencing-pending", "fencing-failed") for node in problem["nodes"]]


def start_without_node3(c):
    """Up to the first confirmation, which is the fix that health prints"""
    c.power_loss(1, 2, 3)
    c.sandbox("fencing", "fails")
    for node in "node1", "node2":
        c.sandbox("start", node)
    c.wait("Pacemaker has failed to fence node3", lambda: "Failed Fencing" in c.run(1, "crm_mon -1").stdout, 60, 1)
    c.wait("health names it", lambda: awaited(c) == [c.name(3)], 10, 1)
    assert c.daemon(1) is None
    assert problems(c, "daemon-down") == []
    pending, = problems(c, "fencing-pending")
    c.sh(1, pending["command"])


@pytest.mark.long
def test_fencing_fails(cluster):
    c = cluster(3, "--token", "3000")
    start_without_node3(c)
    c.wait("cotdb has started, and waits for it too", lambda: c.daemon(1) and awaited(c) == [c.name(3)], 60, 1)
    assert not c.active(1, 2)
    c.sh(1, f"stonith_admin --confirm {c.name(3)}")
    c.wait_active(1, 2)
    c.expect_moves(1, 2)


@pytest.mark.long
def test_fencing_of_a_voter_fails(cluster):
    """on-fail rules out only the fencing for a failure of cotdb, and not that of a missing node"""
    c = cluster(3, "--token", "3000")
    c.set_monitor("p_cotdb", "on-fail", "block")
    c.make_voter(3, wait=True)
    c.wait_active(1, 2)
    start_without_node3(c)
    c.wait_active(1, 2)
    assert awaited(c) == []
    c.expect_moves(1, 2)
