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


def test_full_volume(cluster):
    """A brick at its reserve refuses every attribute. The cluster commits, restarts and takes over all the same."""
    site = sites.Sandbox(cluster, "glusterfs", "--install")
    c = site.nodes
    site.cotdb_add()
    c.wait_active()
    witness.expect_served(site, "", 1)
    c.sh(1, "gluster volume set files storage.reserve 99")
    c.wait("the volume is full", lambda: c.fails(1, "echo x >/clusterfs/probe$$"), 60, 1)
    c.sh(1, "crm_resource --restart --resource " + site.clone, 200)
    witness.expect_served(site, "", 1, 2, 3)
    c.sh(2, f"{witness.ctdb(20)} pstore {witness.DB} key full")
    c.wait("health says what is unprotected",
           lambda: "roll back " + witness.DB in c.run(3, "cotdb health --json").stdout, 20, 1)
    for k in 3, 2, 1:
        witness.standby(site, k)
    witness.online(site, 3)
    witness.expect_served(site, "full", 3)
    c.sh(1, "gluster volume set files storage.reserve 1")
    c.wait("the witness is current", lambda: witness.status(site, 3)["floors"]["has_witness"], 60, 1)
