# SPDX-License-Identifier: GPL-3.0-or-later
"""What release 0.4's `cotdb setup` has made is upgraded node by node, and gets today's layout, under a client."""
import os
import shlex
import sys

import pytest

import release

sys.path.insert(0, release.HERE + "/../samba")
from operating import client, engines, places                                   # noqa: E402
from setting_up import answer, begin, expect_verified, prepare_by_hand, smbd, state, user_add   # noqa: E402

pytestmark = pytest.mark.long
SETUP = f"cotdb setup --name FILES --share {smbd.SHARE}=/clusterfs/projects --address 10.77.0.201-204/24"
SETTLE = "crm_resource --wait"
OTHER = "crm configure primitive p_ip9 IPaddr2 params ip=10.77.0.160 cidr_netmask=24"


def made_by_0_4(cluster, monkeypatch, is_cloned):
    """Returns the cluster, and today's release"""
    new = release.new_release()
    monkeypatch.setitem(os.environ, "SANDBOX_INST", release.old_release("0.4"))
    c = begin(cluster, 2, is_cloned=is_cloned)
    c.sh(1, "crm_attribute --type rsc_defaults --name resource-stickiness --update 100")
    k = 1 if c.run(1, "mountpoint /clusterfs").returncode == 0 else 2
    prepare_by_hand(c, SETUP, k)
    answer(c, k, SETUP + " --yes")
    for line in smbd.SHARE_CONF.splitlines():       # for durable handles
        c.sh(1, shlex.join(["net", "conf", "setparm", "global", *line.split(" = ")]))
    user_add(c)
    return c, new


def upgrade(c, k, new, meanwhile=lambda: None):
    c.standby(k, at=k, wait=True)
    meanwhile()
    c.wait("its daemon has stopped", lambda: not c.daemon(k), 30)
    c.sandbox("install", f"node{k}", new)
    c.online(k, at=k, wait=True)
    c.sh(k, "cotdb wait-serving", 300)


def expect_converges_unnoticed(c, holder):
    before = engines(c), places(c), holder.reclaims, len(holder.events)
    done = answer(c, 1, "cotdb setup --yes")
    print(*done["plan"], sep="\n")
    assert done["changed"] and not done["kept"] and "as a result" not in str(done["plan"])
    c.sh(1, SETTLE)
    holder.write(0, b"after")
    assert (engines(c), places(c), holder.reclaims, len(holder.events)) == before
    assert "p_ip[0-9]" not in state(c)[0] and '"-100"' not in state(c)[0]
    assert not answer(c, 2, "cotdb setup")["changed"]
    assert c.sh(1, "cotdb check").endswith("0 errors, 0 warnings\n")
    expect_verified(c)


@pytest.mark.seconds(1500)
def test_cluster(cluster, monkeypatch):
    c, new = made_by_0_4(cluster, monkeypatch, True)
    c.sh(1, f"{OTHER}; {SETTLE}")
    holder = client(smbd.ADDRESSES[0], "file")
    for k in 1, 2:
        upgrade(c, k, new, lambda: holder.write(0, b"meanwhile"))
        assert "p_ip9" not in str(answer(c, k, "cotdb setup --undo --dry-run")["plan"])
    expect_converges_unnoticed(c, holder)
    assert not holder.lock(0), "it has kept its lock"
    assert "cotdb-managed" not in c.sh(1, "crm configure show p_ip9")
    holder.disconnect()


@pytest.mark.seconds(1500)
def test_pair(cluster, monkeypatch):
    c, new = made_by_0_4(cluster, monkeypatch, False)
    for k in 1, 2:
        upgrade(c, k, new)
    assert "failover-blocked" in c.run(1, "cotdb check").stdout
    holder = client(smbd.ADDRESSES[0], "file")
    expect_converges_unnoticed(c, holder)
    holder.disconnect()

    active = places(c)[smbd.ADDRESSES[0]]
    c.sh(1, f"crm_resource --ban -r c_cotdb -N {active}; {SETTLE}", 200)
    assert places(c)[smbd.ADDRESSES[0]] != active
    other = client(smbd.ADDRESSES[0], "other")
    other.write(0, b"moved")
    other.disconnect()
