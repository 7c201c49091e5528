# SPDX-License-Identifier: GPL-3.0-or-later
"""A node stays empty also if it, and the node with the balancing timer, run release 0.6."""
import sys

import pytest

import release
from harness import cotdb_check

sys.path.insert(0, release.HERE + "/../samba")
from operating import OPTIONS, cotdb, spread                                    # noqa: E402


@pytest.mark.long
@pytest.mark.seconds(1500)
def test_old_commands_leave_it_empty(cluster):
    old = release.old_release("0.6")
    c = cluster(2, *OPTIONS)
    c.standby(2, wait=True)
    c.sandbox("install", "node2", old)
    c.online(2, wait=True)
    cotdb(c, 2, "addresses balance --yes")
    assert c.sh(2, "cotdb version") != c.sh(1, "cotdb version") and spread(c) == [1, 1]
    findings = cotdb_check(c, 2)
    cotdb(c, 1, f"addresses empty {c.name(2)} --until-reboot --yes")
    assert cotdb(c, 2, "addresses balance --yes")["moves"] == [] and spread(c) == [2, 0]
    assert cotdb_check(c, 2) == findings
    cotdb(c, 1, f"addresses allow {c.name(2)}")
    cotdb(c, 2, "addresses balance --yes")
    assert spread(c) == [1, 1]
