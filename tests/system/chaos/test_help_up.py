# SPDX-License-Identifier: GPL-3.0-or-later
"""The chaos runs bring the cluster back when the end of a fault was cut short, or they would blame cotdb for it."""
import types

import pytest

from faults import Faults, NotNow
from harness import base, say

pytestmark = pytest.mark.long


def test_node_that_starts_with_a_list_that_lacks_it(cluster):
    def has_given_up():
        return "No valid name found for local host" in base.read(base.folder(2) + "/var/log/corosync/corosync.log")

    c = cluster(3)
    faults = Faults(c, {}, say)
    add = faults.do_remove(types.SimpleNamespace(node=2))
    base.request("pause", "node1")
    with pytest.raises(NotNow):
        add()
    faults.heal()
    c.wait("node2's corosync has exited", has_given_up, 30, 0.5)
    c.wait("node2 is active again", lambda: faults.help_up() or c.active(2), 90, 10)
