# SPDX-License-Identifier: GPL-3.0-or-later
"""With its default timeout, cotdb health is OK under load, and names a node that is silent, lost or down. The tests
named *fixes have all other problems."""
import subprocess

import pytest

from fix_cases import make
from fix_reader import Reader, health
from harness import SOURCE, TOOL, say
import smbd        # of the sandbox, which harness.py knows the way to

PATIENT = "--token", "3000", "--timeout", "150"
RARER_LOSSES = "pause", "cut-in", "cut-out", "corosync", "supervisor", "engine-and-supervisor"


@pytest.mark.long
def test_healthy_under_load(cluster, tmp_path):
    c = cluster(3, "--samba", *PATIENT)
    r = Reader(c)
    r.wait(1, "health is OK", r.is_content)
    shares = [f"//10.77.0.{k}/{smbd.SHARE}" for k in (1, 2, 3, 1, 2, 3)]
    with subprocess.Popen([TOOL, "client", SOURCE + "/tests/system/samba/load.py", "--seconds", "40", "--conf",
                           smbd.write_client(str(tmp_path)), "--user", smbd.CREDENTIALS, *shares],
                          stdout=subprocess.PIPE, text=True) as load:
        assert load.stdout.readline() == "running\n"
        reports = []
        while load.poll() is None:
            reports.append(health(c, 1 + len(reports) % 3, ""))
    assert load.returncode == 0
    say(f"{len(reports)} reports, {sum(bool(one['unknown']) for one in reports)} of them incomplete")
    assert [one["problems"] for one in reports if one["code"] != 0] == []
    assert [2, 2, 2] in [[node["smb_connections"] for node in one["nodes"]] for one in reports]
    r.wait(1, "health is OK", r.is_content)
    nodes = health(c, 1)["nodes"]
    version = c.sh(1, "smbd -V").split()[1]
    assert {(node["smbd"], node["winbindd"], node["samba_version"]) for node in nodes} == {("up", "up", version)}
    assert sorted(address for node in nodes for address in node["addresses"]) == smbd.ADDRESSES


@pytest.mark.parametrize("kind", ["cut", *(pytest.param(kind, marks=pytest.mark.long) for kind in RARER_LOSSES)])
def test_lost_node(cluster, kind):
    """corosync loses the node, or only its daemon"""
    c = cluster(3, *PATIENT, "--boot-delay", "200", "--param", "fence_grace=5s")
    r = Reader(c, "")
    r.wait(1, "health is OK", lambda: r.report(1)["code"] == 0)
    c.sh(1, "ctdb attach a.tdb && ctdb writekey a.tdb here 1 && ctdb writekey a.tdb there 1")
    c.sh(2, "ctdb attach a.tdb && ctdb writekey a.tdb there 2 && ctdb attach b.tdb persistent && ctdb pstore b.tdb k v")
    c.wait("records are counted", lambda: {db["name"]: db["records"] for db in health(c, 1)["databases"]}.items()
           >= {"a.tdb": 1, "b.tdb": 1}.items(), 5)
    make(r, "no-fencing")
    make(r, kind, 3)
    r.named(1, "fencing-failed", 3)
    assert r.states(2) == ["online", "online", "lost"]
    if kind == "cut":
        r.named(3, "no-quorum", 3)


@pytest.mark.long
def test_silent_fenced_and_removed(cluster):
    c = cluster(3, *PATIENT, "--param", "hang_timeout=2min", "--param", "state_timeout=3min")
    r = Reader(c, "")
    for kind, name in ("stop-supervisor", "process-suspended"), ("stop-engine", "node-unresponsive"):
        undo = make(r, kind, 3)
        r.named(1, name, 3)
        undo()
    c.kill(3, hold=True)
    r.named(1, "node-down", 3, "fenced")
    c.sandbox("start", "node3")
    r.wait(1, "health is OK", r.is_content)
    c.sandbox("stop", "node3")
    make(r, "remove", 3)
    r.wait(1, "all that is left is the missing two_node", lambda: r.is_content("failover-quorum"))
    assert r.states(1) == ["online", "online"]


@pytest.mark.long
def test_new_disks(cluster):
    c = cluster(3, *PATIENT, "--disk", "200")
    r = Reader(c, "")
    make(r, "reinstall", 3)
    r.named(1, "node-down", 3)
    make(r, "new-disks")        # node1 keeps its disk, and stays off
    c.wait("node2 is up", lambda: c.run(2, "test -e /run/sandbox/ctl && crm_mon -1").returncode == 0, 20, 0.5)
    r.named(2, "cluster-down")
