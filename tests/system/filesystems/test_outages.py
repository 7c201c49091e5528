# SPDX-License-Identifier: GPL-3.0-or-later
"""With the settings of doc/filesystems.md, users get through each outage, and lose nothing."""
import pytest

import outages
import users
from harness import expect_equal

pytestmark = [pytest.mark.long, pytest.mark.seconds(1500)]

# kind: nodes, and the outages between the loss of one node and that of all
PLANS = {
    "glusterfs": (3, [outages.mount_dies]),
    "vfs_glusterfs": (3, [outages.mount_dies]),
    "cephfs": (3, [outages.mds_fails_over, outages.monitor_is_silent, outages.mount_dies]),
    "vfs_ceph": (2, [outages.mds_fails_over]),
}


@pytest.mark.parametrize("kind", PLANS)
def test_outages(cluster, kind):
    nodes, plan = PLANS[kind]
    c = cluster(nodes, "--samba", "--filesystem", kind)
    users.expect_agreement(outages.hosts(c))
    with users.Office() as office:
        for outage in outages.node_is_lost, *plan, outages.all_lose_power:
            outage(c, office)
            expect_equal(office.losses, [], "no flushed write is lost")
            users.expect_agreement(outages.hosts(c))
