# SPDX-License-Identifier: GPL-3.0-or-later
"""Release 0.4 and today's code obey each other's floors."""
import pytest

import release
from test_floors import expect_database_waits, expect_served, online, put, standby

pytestmark = [pytest.mark.long, pytest.mark.seconds(1500)]


def test_in_turn(cluster, monkeypatch):
    old, new = release.old_release("0.4"), release.new_release()
    monkeypatch.setenv("SANDBOX_INST", old)
    c = cluster(2)
    put(c, 1, "first")
    standby(c, 2)
    c.sandbox("install", "node2", new)
    for ahead, behind in (1, 2), (2, 1):
        put(c, ahead, f"of-node{ahead}")
        standby(c, ahead)
        online(c, behind)
        expect_database_waits(c, behind, holder=ahead)
        online(c, ahead)
        expect_served(c, f"of-node{ahead}", 1, 2)
        standby(c, behind, ahead)
        online(c, behind)
        expect_served(c, f"of-node{ahead}", behind)
