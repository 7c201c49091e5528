# SPDX-License-Identifier: GPL-3.0-or-later
"""Without the settings of doc/filesystems.md writes are lost, but the example's p_fs still outlasts the stalls."""
import pytest

import outages
import users
from harness import expect

pytestmark = [pytest.mark.long, pytest.mark.seconds(1200)]


@pytest.mark.parametrize("kind", ["glusterfs", "cephfs"])
def test_defaults(cluster, kind):
    c = cluster(3, "--samba", "--filesystem", kind, "--fs-defaults")
    lost = users.lost_increments(outages.hosts(c))
    expect(lost > 0, f"the page's settings are needed: {lost} of {c.n * users.ROUNDS} increments are lost")
    with users.Office() as office:
        outages.node_is_lost(c, office)
    if kind == "glusterfs":
        outages.bricks_start_late(c)
