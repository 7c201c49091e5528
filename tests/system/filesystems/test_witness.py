# SPDX-License-Identifier: GPL-3.0-or-later
"""The witness on GlusterFS and CephFS."""
import re

import pytest

import sites
import witness

pytestmark = [pytest.mark.long, pytest.mark.seconds(1500)]


@pytest.mark.parametrize("kind", ["glusterfs", "cephfs"])
def test_witness(cluster, kind):
    witness.after_loss_of_one(sites.Sandbox(cluster, kind, "--install"))


def test_brick_that_missed_a_floor(cluster):
    """node2 reads from its own brick, and learns only by a lookup that this brick has missed a write."""
    site = sites.Sandbox(cluster, "glusterfs", "--install")
    c = site.nodes
    # The brick stays behind, and lookups are cached for longer than the default second. More than a minute needs the
    # clients' half of cache invalidation; the bricks' half stays off.
    for option in "self-heal-daemon off", "performance.cache-invalidation on", "md-cache-timeout 600":
        c.sh(3, "gluster volume set files " + option)
    witness.start(site)
    port = re.search(r"--brick-port (\d+)", c.sh(2, "pgrep -a glusterfsd"))[1]
    c.sh(2, f"iptables -A INPUT -s {sites.NET}.1 -p tcp --dport {port} -j REJECT --reject-with tcp-reset")
    witness.standby(site, 2)
    witness.store(site, 1, "missed")
    # Its brick stays up: clients look at all files anew when they lose one
    c.sh(1, "systemctl stop pacemaker && systemctl stop corosync")
    witness.online(site, 2)
    witness.expect_node2_waits(site)
