# SPDX-License-Identifier: GPL-3.0-or-later
"""Active and passive nodes that `cotdb setup` has made, on a filesystem that Pacemaker mounted before"""
import pytest

from setting_up import SETUP, begin, prepare_by_hand, smbclient, user_add
import smbd

pytestmark = pytest.mark.long

SETTLE = "crm_resource --wait"


def mounted(c):
    return [k for k in (1, 2) if c.run(k, "mountpoint /clusterfs").returncode == 0]


def serves(c, k):
    return smbd.where(smbd.ADDRESSES[0]) == c.name(k) and smbclient(c, smbd.ADDRESSES[0], "ls").returncode == 0


@pytest.mark.seconds(900)
def test_the_other_node_takes_over_when_cotdb_cannot_start(cluster):
    c = begin(cluster, 2, is_cloned=False)
    c.sh(1, "crm_attribute --type rsc_defaults --name resource-stickiness --update 100")
    active, = mounted(c)
    prepare_by_hand(c, k=active)
    c.sh(active, SETUP + " --yes", 280)
    user_add(c)
    assert serves(c, active)

    c.stop_resource("c_cotdb", wait=True)
    assert mounted(c) == [active]
    c.start_resource("c_cotdb", wait=True)
    c.wait("the same node serves again", lambda: serves(c, active), 90, 1)

    c.sh(active, f"crm_resource --ban -r c_cotdb -N {c.name(active)} && {SETTLE} && cd /var/lib/cotdb && "
                 "mv persistent away && touch persistent && crm_resource --clear -r c_cotdb", 200)
    c.wait("cotdb has failed to start",
           lambda: "INFINITY" in c.sh(1, f"crm_failcount --query -r p_cotdb -N {c.name(active)}"), 90, 0.5)
    c.wait("the other node serves", lambda: serves(c, 3 - active), 90, 1)

    c.sh(active, "cd /var/lib/cotdb && rm persistent && mv away persistent && crm_resource --cleanup")
    c.sh(active, f"cotdb wait-serving && {SETTLE}", 280)
    assert mounted(c) == [3 - active] and serves(c, 3 - active)
