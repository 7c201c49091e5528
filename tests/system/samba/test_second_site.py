# SPDX-License-Identifier: GPL-3.0-or-later
"""The newest data is on nodes that the cluster does not have: those of another site, or one that was removed."""
import contextlib
import os
import re
import subprocess
import sys

import pytest

from harness import SOURCE, cotdb_status
from samba_servers import samba_servers
from setting_up import SETUP, answer, begin, health_problems, smbclient, smbd, ssh_allow, user_add

sys.path.insert(0, SOURCE + "/tests/system/docs")
import page                                                                     # noqa: E402

pytestmark = pytest.mark.long
SECTION = page.sections("doc/backups.md")["Start at a second site"]
IN_SANDBOX = {"192.0.2.11-12/24": "10.77.0.201-202/24 --yes", "/var/backups": "/clusterfs",
              "-U alice": "-A /clusterfs/login"}
NAMES_A_NODE = re.compile(r"pnn \d|unknown\(|start (cotdb|the node|the missing)")


def procedure():
    return [re.sub("|".join(IN_SANDBOX), lambda m: IN_SANDBOX[m[0]], command) for _, command in page.commands(SECTION)]


def remedy(condition):
    """The commands in that row of the section's table"""
    return next(page.codes(then) for when, then in page.table(SECTION, "if") if condition in when)


def passdb_is_witnessed(c):
    """In a table of floors, 9 bytes lie between a database's name and its sequence number"""
    seqnum, = (db["seqnum"] for db in cotdb_status(c, 1)["databases"] if db["name"] == "passdb.tdb")
    with contextlib.suppress(OSError):      # the leader has just replaced the attribute
        return any(os.getxattr(path, name).partition(b"passdb.tdb")[2][9:17] == seqnum.to_bytes(8, sys.byteorder)
                   for path in c.shared_file("").rglob("*") for name in os.listxattr(path))


def first_site(cluster, n, copy, has_witness):
    """Returns the server's SID. The backup lacks a commit to passdb.tdb, and all of later.tdb."""
    c = begin(cluster, n)
    ssh_allow(c)
    answer(c, 1, SETUP + " --yes")
    user_add(c)
    c.sh(1, "cp /run/login /clusterfs")
    assert smbclient(c, "10.77.0.201", "mkdir from-first-site").returncode == 0
    c.sh(1, "ctdb attach ctdb.tdb persistent && ctdb pstore ctdb.tdb key value")    # a restore skips this one
    c.sh(1, "cotdb db backup /clusterfs/samba.tar")
    c.sh(1, "ctdb attach later.tdb persistent && ctdb pstore later.tdb key value")
    c.sh(1, f"pdbedit -u {smbd.USER} -f Renamed")
    c.wait("the witness knows of that commit", lambda: passdb_is_witnessed(c), 10, 0.5)
    sid = c.sh(1, "net getlocalsid")
    subprocess.run(["cp", "-a", *["--no-preserve=xattr"] * (not has_witness), c.shared_file(""), copy], check=True)
    c.sandbox("down")
    return sid


@pytest.mark.seconds(900)
@pytest.mark.parametrize("old_nodes, ids, has_witness", [(1, "11,12", True), (2, "1", True), (1, "1", False)],
                         ids=["more-nodes", "fewer-nodes", "no-witness"])
def test_procedure(cluster, tmp_path, old_nodes, ids, has_witness):
    sid = first_site(cluster, old_nodes, tmp_path / "copy", has_witness)
    c = begin(cluster, len(ids.split(",")), "--ids", ids, "--fs", str(tmp_path / "copy"))
    nodes = range(1, c.n + 1)
    ssh_allow(c)
    setup, restore, setup_again, verify = procedure()
    first = c.run(1, setup, 400)
    assert first.returncode == int(has_witness), first.stdout + first.stderr
    if has_witness:
        assert "cotdb db restore" in first.stderr and "smbd" not in samba_servers(c, 1)
        for command in "cotdb health", "cotdb accept-loss":
            said = c.run(1, command).stdout
            assert "secrets.tdb" in said and not NAMES_A_NODE.search(said), said
    restored = c.sh(c.n, restore)
    print(restored)
    waiting = re.findall(r"^  (cotdb accept-loss (.+))", restored, re.M)
    assert {name for _, name in waiting} == ({"ctdb.tdb", "later.tdb"} if has_witness else set())
    assert re.findall(r"(\S+): the file lacks (\d+)", restored) == [("passdb.tdb", "1")] * has_witness
    for command, _ in waiting:
        c.sh(1, command + " --yes")
    for command in [] if has_witness else remedy("first setup succeeds"):
        c.sh(1, command, 300)
    c.sh(1, setup_again, 400)
    c.sh(1, verify, 300)
    assert "from-first-site" in smbclient(c, "10.77.0.202", "ls").stdout
    assert {c.sh(k, "net getlocalsid") for k in nodes} == {sid}
    if has_witness:
        assert not NAMES_A_NODE.search(str(health_problems(c, 1)["loss-accepted"]))
        c.sh(1, remedy("loss-accepted")[0] + " --yes")
    c.wait("health is OK", lambda: not health_problems(c, 1), 30, 1)
    assert not c.fencings()


def remove_node2(c):
    """It has a commit that node1 and the backup lack. Leaves node1 on standby."""
    c.sh(1, "ctdb attach kept.tdb persistent && ctdb pstore kept.tdb key old && cotdb db backup /clusterfs/samba.tar")
    c.standby(1, wait=True)
    c.sh(2, "ctdb pstore kept.tdb key new")
    c.sandbox("stop", "node2")
    c.sh(1, "cp /etc/corosync/corosync.conf /etc/corosync/both")
    unlist_node2(c)


def unlist_node2(c):
    c.sh(1, r"sed -zi 's/node {[^}]*nodeid: 2\n[^}]*}//; s/two_node: 1/two_node: 0/' /etc/corosync/corosync.conf && "
            "corosync-cfgtool -R")


def test_removed_node(cluster):
    def holders():
        missing, = cotdb_status(c, 1)["floors"]["missing"]
        return missing["nodes"], missing["unlisted"]

    c = cluster(2, "--token", "3000")
    remove_node2(c)
    c.online(1)
    c.wait_active(1)
    assert holders() == ([], 1) and health_problems(c, 1)["database-lost"]["command"] == "cotdb db restore FILE"
    assert not NAMES_A_NODE.search(c.sh(1, "grep 'is not served' /var/log/cotdb.log"))
    c.sh(1, "cp /etc/corosync/both /etc/corosync/corosync.conf && corosync-cfgtool -R")
    c.wait("node2 counts again", lambda: holders() == ([c.name(2)], 0), 10, 0.5)
    assert "start cotdb on " + c.name(2) in c.sh(1, "! cotdb db restore /clusterfs/samba.tar 2>&1")
    unlist_node2(c)
    c.wait("node2 no longer counts", lambda: c.active(1) and holders() == ([], 1), 30, 0.5)
    assert "kept.tdb: the file lacks 1 later commit" in c.sh(1, "cotdb db restore /clusterfs/samba.tar")
    seqnum = c.sh(1, "ctdb getdbseqnum kept.tdb")
    assert "0 records added, 0 replaced" in c.sh(1, "cotdb db restore /clusterfs/samba.tar")
    assert c.sh(1, "ctdb getdbseqnum kept.tdb") != seqnum, "a repeated restore has to wait for the floor too"
    c.power_loss(1)         # the old floor must not come back
    c.sandbox("start", "node1")
    c.wait_active(1)
    assert c.sh(1, "ctdb pfetch kept.tdb key").strip() == "old"


def test_removed_node_without_a_witness(cluster):
    c = cluster(2, "--token", "3000", "--param", "recovery_lock=")
    remove_node2(c)
    c.online(1)
    for name, field in ("data-awaited", "awaited"), ("loss-accepted", "skipped"):
        problem = c.wait(name, lambda: health_problems(c, 1).get(name), 60, 1)
        assert "(not in the nodelist)" in problem["detail"] and not NAMES_A_NODE.search(problem["advice"])
        assert name != "data-awaited" or "(not in the nodelist)" in c.daemon(1)["text"]
        floors = cotdb_status(c, 1)["floors"]
        assert floors[field] == floors["unlisted_nodes"] and floors[field] in ([c.name(2)], ["pnn 1"])
        c.sh(1, problem["command"] + " --yes")
    assert c.sh(1, "ctdb pfetch kept.tdb key").strip() == "old" and "loss-accepted" not in health_problems(c, 1)
