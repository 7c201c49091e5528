# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb rolling-restart` orders the nodes by their connections, so that few clients are reset twice."""
import pytest

from keeping import IPV4, Holder, begin, kept_on, move, row
from operating import cotdb
from smb import smbd

SECOND = smbd.ADDRESSES[1]
pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]


def order(c):
    return [c.alias(node["name"]) for node in cotdb(c, 1, "rolling-restart --dry-run")["nodes"]]


def test_node_that_keeps_the_clients_goes_last(cluster):
    """It has no address after a gentle emptying that has stopped. When it went first, its clients reconnected to the
    other node, and were reset again there."""
    c = begin(2)
    holder = Holder(c, IPV4)
    cotdb(c, 1, "addresses empty --gentle --grace 1s --yes", 1)
    assert kept_on(c, 1, IPV4) == {"node1": 1}
    command = c.start(1, "cotdb rolling-restart --grace 1s --yes")
    next(line for line in command.stdout if ": serves users after" in line)
    assert holder.works(), "the first restart has spared it"
    c.wait("it is reset", holder.is_ended, 60)
    again = Holder(c, IPV4)
    said = command.communicate(timeout=300)[0]
    assert command.returncode == 0 and again.works(), said


def test_three_nodes(cluster):
    c = begin(3)
    kept = [Holder(c, IPV4)]
    move(c, IPV4, 2)
    move(c, SECOND, 3)
    own = [Holder(c, IPV4) for _ in range(2)] + [Holder(c, c.address(3)) for _ in range(4)]
    c.wait("they are counted", lambda: row(c, 1, IPV4)["connections"] == 3, 20)
    assert order(c) == ["node3", "node2", "node1"], "node1's client will reconnect to node2"
    own += [Holder(c, SECOND) for _ in range(3)]
    c.wait("they are counted", lambda: row(c, 1, SECOND)["connections"] == 3, 20)
    assert order(c)[0] == "node1"
    assert all(client.works() for client in kept + own)
