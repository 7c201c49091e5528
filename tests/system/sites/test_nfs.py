# SPDX-License-Identifier: GPL-3.0-or-later
"""ocf:cotdb:nfs with Debian's NFS-Ganesha, in a cluster that is made as doc/nfs.md says"""
import json

import pytest

import nfs_cluster
import setting_up
from nfs_cluster import EXPORTS, FIRST, SECOND, Clients, holder, move, wait_served

FENCING_S = 70      # longer than the grace period and the interval at which Ganesha ends it


@pytest.fixture
def disk(tmp_path):
    with nfs_cluster.disk(tmp_path) as place:
        yield place


def is_in_grace(c, k, address):
    reply = c.sh(k, f"dbus-send --bus=unix:path=/run/cotdb-nfs/{address.replace('.', '-')}/bus --print-reply=literal "
                    "--dest=org.ganesha.nfsd /org/ganesha/nfsd/admin org.ganesha.nfsd.admin.get_grace")
    return {"true": True, "false": False}[reply.split()[1]]


def findings(c):
    return {one["rule"]: one["text"] for one in json.loads(c.run(1, "cotdb check --json").stdout)["findings"]
            if one["severity"] != "info"}


def planned_work(c, clients):
    """Each lock's holder and its rival are on different nodes"""
    clients.expect_smb_refused()
    spare = 6 - holder(c, "p_ip1") - holder(c, "p_ip2")
    move(c, "p_ip1", spare)
    assert holder(c, "p_ip1_nfs") == spare
    clients.expect_kept("after a move")
    c.sh(1, "cotdb rolling-restart --yes", 600)
    wait_served(c)
    clients.expect_kept("after a rolling restart")
    assert (c.failures(1), c.fencings()) == ([], [])


def node_loss(c, clients, lose):
    """It hits node1, which has GlusterFS's first brick"""
    for resource, k in ("p_ip2", 2), ("p_ip1", 1):
        if holder(c, resource) != k:
            move(c, resource, k)
    clients.expect_kept("before the loss")
    c.set_property("stonith-timeout", f"{2 * FENCING_S}s")
    c.sandbox("fencing", FENCING_S)
    lose()
    c.wait("node1 is fenced", c.fencings, 2 * FENCING_S, 1)
    c.wait("another node has its address", lambda: holder(c, "p_ip1_nfs", 2) > 1, 60, 1)
    clients.expect_kept("after the loss")
    clients.finish(at=2)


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

    c = nfs_cluster.begin(cluster, 3, "--fs", disk)
    clients = Clients(c)
    planned_work(c, clients)
    node_loss(c, clients, lose)


@pytest.mark.long
@pytest.mark.seconds(2400)
def test_locks_on_glusterfs(cluster):
    c = nfs_cluster.begin(cluster, 3, "--filesystem", "glusterfs")
    clients = Clients(c)
    planned_work(c, clients)
    node_loss(c, clients, lambda: c.kill(1))


def check_findings(c):
    c.sh(1, "net conf delparm projects oplocks && net conf setparm projects 'posix locking' no")
    setting_up.write(c, nfs_cluster.exports_of_page().replace("/clusterfs/projects", "/clusterfs") + "%dir /x\n", EXPORTS)
    found = findings(c)
    assert set(found) == {"nfs-locks", "nfs-exposes", "nfs-unchecked"}
    assert "[projects] overlaps the export /clusterfs, and lacks 'oplocks = no' and 'posix" in found["nfs-locks"]
    c.sh(1, "net conf setparm projects oplocks no && net conf setparm projects 'posix locking' yes")
    setting_up.write(c, nfs_cluster.exports_of_page(), EXPORTS)
    assert findings(c) == {}


def check_failures(c):
    """A server that crashes and then cannot start stays with its address, and says why"""
    k, other = holder(c, "p_ip1"), holder(c, "p_ip2")
    c.wait("the grace period ends", lambda: not is_in_grace(c, other, SECOND), 70, 2)
    setting_up.write(c, nfs_cluster.exports_of_page().replace("/clusterfs/projects", "/clusterfs/typo"), EXPORTS)
    c.sh(k, "kill -KILL $(cat /run/cotdb-nfs/10-77-0-201/ganesha.pid)")
    c.wait("the other server begins its grace period", lambda: is_in_grace(c, other, SECOND), 2, 0.1)
    c.wait("its start fails", lambda: any("cannot serve export 1" in one["exitreason"] for one in c.failures(1)), 40, 1)
    c.settle()
    assert (holder(c, "p_ip1"), holder(c, "p_ip1_nfs"), c.run(k, "pidof ganesha.nfsd").stdout) == (k, 0, "")
    setting_up.write(c, nfs_cluster.exports_of_page(), EXPORTS)
    c.clean_up(wait=True)
    wait_served(c)
    probe = f"/usr/libexec/cotdb/cotdb-nfs-keeper probe {FIRST} 1"
    assert c.run(k, probe).returncode == 0
    hung = c.run(k, f"pid=$(cat /run/cotdb-nfs/10-77-0-201/ganesha.pid); kill -STOP $pid; {probe}; kill -CONT $pid")
    assert "timed out" in hung.stdout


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
def test_with_pcs(disk, cluster):
    c = nfs_cluster.begin(cluster, 2, "--fs", disk, has_pcs=True)
    check_findings(c)
    check_failures(c)
    check_addresses(c)
