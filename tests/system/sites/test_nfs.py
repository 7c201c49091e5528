# SPDX-License-Identifier: GPL-3.0-or-later
"""ocf:cotdb:nfs with Debian's NFS-Ganesha, in a cluster that is made as doc/nfs.md says"""
import itertools
import json

import pytest

import nfs_cluster
import setting_up
from fix_claims import tries
from harness import build
from nfs_cluster import EXPORTS, FIRST, RECORDS, SECOND, STEPS_PROGRAM, holder, is_in_grace, move, wait_served
from nfs_locks import Clients, node_loss, planned_work

ABSENT = "10.77.0.99-(6:absent)"    # as Ganesha names a client's record


def findings(c):
    return {one["rule"]: one["text"] for one in json.loads(c.run(1, "cotdb check --json").stdout)["findings"]
            if one["severity"] != "info"}


@pytest.mark.long
@pytest.mark.seconds(2400)
def test_locks_on_one_directory(disk, cluster):
    def lose():
        """Here the kernel frees a node's locks at once, so the power goes only when corosync has noticed"""
        assert not is_in_grace(c, 2, SECOND)
        c.sandbox("pause", "node1")
        c.wait("the ring changes", lambda: "Nodes:            2" in c.sh(2, "corosync-quorumtool -s"), 30, 0.2)
        c.wait("the other server begins its grace period", lambda: is_in_grace(c, 2, SECOND), 2, 0.2)
        c.kill(1)

    c = cluster(3, *setting_up.OPTIONS, "--fs", disk)
    nfs_cluster.serve(c)
    clients = Clients(c)
    planned_work(c, clients)
    node_loss(c, clients, lose, 70)     # longer than the grace period and the interval at which Ganesha ends it


@pytest.mark.long
@pytest.mark.seconds(3000)
def test_locks_on_cephfs(cluster):
    """Ganesha asks the MDS to keep its session for 300 s, so the fencing takes longer than that"""
    build.packages("nfs")
    c = cluster(3, *setting_up.OPTIONS, "--filesystem", "cephfs")
    nfs_cluster.serve(c, is_ceph=True)
    clients = Clients(c)
    planned_work(c, clients)
    node_loss(c, clients, lambda: c.kill(1), 330)


def check_findings(c):
    c.sh(1, "net conf delparm projects oplocks && net conf setparm projects 'posix locking' no")
    setting_up.write(c, nfs_cluster.exports_of_page().replace("/projects;", ";", 1) + "%dir /x\n", EXPORTS)
    found = findings(c)
    assert set(found) == {"nfs-locks", "nfs-exposes", "nfs-exports", "nfs-unchecked"}
    assert "[projects] overlaps the export /clusterfs, and lacks 'oplocks = no' and 'posix" in found["nfs-locks"]
    c.sh(1, "net conf setparm projects oplocks no && net conf setparm projects 'posix locking' yes")
    setting_up.write(c, nfs_cluster.exports_of_page(), EXPORTS)
    assert findings(c) == {}


def check_failures(c):
    """A server that crashes and then cannot start stays with its address, and says why"""
    k, other = holder(c, "p_ip1"), holder(c, "p_ip2")
    c.wait("the grace period ends", lambda: not is_in_grace(c, other, SECOND), 70, 2)
    setting_up.write(c, nfs_cluster.exports_of_page().replace("/clusterfs/projects", "/clusterfs/typo"), EXPORTS)
    assert "/clusterfs/typo does not exist" in findings(c)["nfs-unchecked"]
    c.sh(k, f"mkdir '{RECORDS}/v4recov/{ABSENT}'")
    c.sh(k, "kill -KILL $(cat /run/cotdb-nfs/10-77-0-201/ganesha.pid)")
    c.wait("the other server begins its grace period", lambda: is_in_grace(c, other, SECOND), 2, 0.1)
    c.wait("its start fails", lambda: any("cannot serve export 1" in one["exitreason"] for one in c.failures(1)), 40, 1)
    c.settle()
    assert [c.run(k, f"{STEPS_PROGRAM} settled {servers}").returncode for servers in ("", 1, 2)] == [0, 1, 0]
    c.clean_up(wait=True)
    assert (holder(c, "p_ip1"), holder(c, "p_ip1_nfs"), c.run(k, "pidof ganesha.nfsd").stdout) == (k, 0, "")
    setting_up.write(c, nfs_cluster.exports_of_page().replace("VFS", "'GLUSTER'"), EXPORTS)
    c.clean_up(wait=True)
    assert any("GLUSTER is not supported" in one["exitreason"] for one in c.failures(1))
    setting_up.write(c, nfs_cluster.exports_of_page(), EXPORTS)
    c.clean_up(wait=True)
    wait_served(c)
    assert ABSENT in c.sh(k, f"ls {RECORDS}/v4old"), "a client that has been away for all these starts may reclaim"
    probe = f"/usr/libexec/cotdb/cotdb-nfs-keeper probe {FIRST} 1"
    assert c.run(k, probe).returncode == 0
    hung = c.run(k, f"pid=$(cat /run/cotdb-nfs/10-77-0-201/ganesha.pid); kill -STOP $pid; {probe}; kill -CONT $pid")
    assert "timed out" in hung.stdout


def check_corosync_restart(c):
    """As for an upgrade of corosync in maintenance-mode. The server goes on, and joins the others again."""
    def members():
        group = c.sh(1, "corosync-cpgtool -e").partition("cotdb-nfs\n")[2].splitlines()
        return len(list(itertools.takewhile(lambda line: line[:1].isspace(), group)))

    assert members() == 2
    c.set_property("maintenance-mode", "true", wait=True)
    c.sh(2, "systemctl stop corosync", 120)
    c.wait("its keeper has left", lambda: members() == 1, 20, 0.5)
    c.sh(2, "systemctl start pacemaker", 120)
    c.wait("and is back", lambda: members() == 2, 20, 0.5)
    c.sandbox("wait", "--no-daemon", timeout=200)
    c.set_property("maintenance-mode", "false", wait=True)
    c.wait_active()
    c.clean_up(wait=True)
    wait_served(c)


def check_addresses(c):
    move(c, "p_ip1", holder(c, "p_ip2"))
    wait_served(c)
    c.sh(1, "cotdb addresses balance --yes", 300)
    wait_served(c)
    assert holder(c, "p_ip1_nfs") != holder(c, "p_ip2_nfs")
    k = holder(c, "p_ip2")
    assert "This also deletes p_ip2_nfs." in c.sh(1, f"cotdb addresses remove {SECOND} --yes", 300)
    assert "p_ip2" not in c.sh(1, "cibadmin --query --scope configuration")
    assert (c.run(k, "pidof ganesha.nfsd").stdout, c.failures(1)) == ("", [])


@pytest.mark.long
@pytest.mark.seconds(900)
@tries("check/nfs-locks", "check/nfs-exposes", "check/nfs-unchecked")
def test_with_pcs(disk, cluster):
    c = cluster(2, *setting_up.OPTIONS, "--fs", disk)
    nfs_cluster.serve(c, has_pcs=True)
    check_findings(c)
    check_failures(c)
    check_corosync_restart(c)
    check_addresses(c)
