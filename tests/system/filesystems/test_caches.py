# SPDX-License-Identifier: GPL-3.0-or-later
"""GlusterFS and ceph-fuse with caches that lose writes: a first setup refuses them, health and check report them, and
the printed commands end that."""
import json
import os
import re
import sys

import pytest

from fix_claims import tries

sys.path += [os.path.dirname(os.path.realpath(__file__)) + directory for directory in ("/../samba", "/../agent")]
from fixes import findings                                                      # noqa: E402
from setting_up import answer, begin, health_problems, ssh_allow, state, user_add, wait_problems    # noqa: E402
import outages                                                                  # noqa: E402
import smbd                                                                     # noqa: E402
import users                                                                    # noqa: E402

WHAT = "--share share=/clusterfs/share --address 10.77.0.201-202/24"
SETUP, LOCAL = f"cotdb setup --yes --name FILES {WHAT}", f"cotdb setup --local --yes {WHAT}"
RULE = "filesystem-caches"

pytestmark = pytest.mark.seconds(900)


def fixes_type(c, texts):
    """Each on the node that it names, or else on node1"""
    assert texts
    for text in texts:
        where, command = re.search(r"run this([^:]*): (.*)", text).groups()
        c.sh(next((k for k in outages.numbers(c) if where.endswith(" " + c.name(k))), 1), command, 300)


def refusals(c, k, command):
    before = state(c)
    found = answer(c, k, command, 1)["problems"]
    assert state(c) == before and all(text.startswith("the filesystem's caches lose writes: ") for text in found), found
    return found


def fixes_of_check(c, k, rule=RULE):
    return [one["cure"] for one in findings(c, k) if one["rule"] == rule]


def health(c):
    return json.loads(c.run(1, "cotdb health --json").stdout)


def expect_nothing_lost(c):
    assert users.lost_increments(outages.hosts(c)) == 0


def placement(c):
    return [smbd.where(address) for address in smbd.ADDRESSES], outages.daemons(c, *outages.numbers(c))


def test_first_setup_on_glusterfs(cluster):
    c = begin(cluster, 2, "--filesystem", "glusterfs", "--fs-defaults")
    found = refusals(c, 2, LOCAL)
    assert len(found) == 2 and refusals(c, 1, SETUP) == found
    fixes_type(c, found)
    answer(c, 2, LOCAL)
    report = answer(c, 1, SETUP)["health"]
    assert (report["code"], [text for text in report["not_tested"] if "writes" in text]) == (0, [])
    user_add(c)
    expect_nothing_lost(c)


@pytest.mark.long
def test_first_setup_on_ceph_fuse(cluster):
    c = begin(cluster, 2, "--filesystem", "cephfs", "--fs-defaults")
    ssh_allow(c)
    own, other = refusals(c, 1, SETUP)
    fixes_type(c, [own])
    assert refusals(c, 1, SETUP) == [other] and c.name(2) in other
    fixes_type(c, [other])
    c.sh(2, "umount /clusterfs && mount /clusterfs </dev/null >/dev/null 2>&1")     # the fix outlasts the mount
    assert answer(c, 1, SETUP)["health"]["code"] == 0
    user_add(c)
    expect_nothing_lost(c)


@pytest.mark.long
def test_one_node_is_not_refused(cluster):
    c = begin(cluster, 1, "--filesystem", "glusterfs", "--fs-defaults")
    done = answer(c, 1, SETUP)
    assert any(text.startswith("it is not tested") for text in done["notes"])
    assert any("loses writes: only" in text for text in done["health"]["not_tested"])


@pytest.mark.long
@tries("health/filesystem-caches", "check/filesystem-caches", "cotdb check", "gluster volume set")
def test_volume_changes_under_a_cluster(cluster):
    c = begin(cluster, 2, "--filesystem", "glusterfs")
    answer(c, 2, LOCAL)
    answer(c, 1, SETUP)
    user_add(c)
    before = placement(c)
    c.sh(1, "gluster volume set files performance.write-behind on performance.io-cache on")
    c.wait("both nodes report it", lambda: len(health_problems(c, 1).get(RULE, {}).get("nodes", [])) == 2, 60, 1)
    problem = wait_problems(c, 1, RULE)[RULE]
    assert (problem["severity"], problem["detail"]) == ("critical", "/clusterfs uses write-behind, io-cache")
    assert users.lost_increments(outages.hosts(c)) > 0
    done = answer(c, 1, "cotdb setup --dry-run")
    assert any("gluster volume set" in text for text in done["notes"])
    assert placement(c) == before

    c.standby(2, wait=True)
    c.online(2, wait=True)
    c.wait("the node serves again", lambda: smbd.answers(c.node(2)), 60, 1)
    wait_problems(c, 1, RULE, seconds=90)
    assert "faulty" not in [node["readiness"] for node in health(c)["nodes"]]

    assert f"[{RULE}]" in c.output(1, problem["command"], (1,), 120)
    fix, = fixes_of_check(c, 1)
    fixes_type(c, [fix])
    wait_problems(c, 1, seconds=60)
    assert not fixes_of_check(c, 1)
    expect_nothing_lost(c)


@pytest.mark.long
@tries("crm_resource --restart")
def test_mount_of_another_node(cluster):
    """It was made by hand, and Pacemaker has found it there"""
    c = cluster(2, "--samba", "--filesystem", "glusterfs")
    c.standby(2, wait=True)
    c.sh(2, "mount -t glusterfs localhost:/files /clusterfs </dev/null >/dev/null 2>&1")
    c.online(2, wait=True)
    problem = c.wait("health reports it", lambda: health_problems(c, 1).get(RULE), 60, 1)
    assert (problem["nodes"], problem["detail"]) == ([c.name(2)], "/clusterfs uses page-cache")
    fixes_type(c, fixes_of_check(c, 1))
    outages.settle(c)
    wait_problems(c, 1, seconds=60)
    expect_nothing_lost(c)


@pytest.mark.long
def test_module_glusterfs(cluster):
    """Samba turns write-behind off for itself, and has no page cache"""
    c = cluster(2, "--samba", "--filesystem", "vfs_glusterfs", "--fs-defaults")
    problem = c.wait("health reports it", lambda: health_problems(c, 1).get(RULE), 60, 1)
    assert problem["detail"] == "/clusterfs uses quick-read"
    fix, = fixes_of_check(c, 1)
    fixes_type(c, [fix])
    c.wait("health is content", lambda: RULE not in health_problems(c, 1), 60, 1)
    expect_nothing_lost(c)


@pytest.mark.long
@tries("check/filesystem-untested")
def test_mount_that_hangs(cluster):
    stop, go_on = (outages.CLIENT_CRASH.replace("-KILL", signal) for signal in ("-STOP", "-CONT"))
    c = begin(cluster, 2, "--filesystem", "glusterfs")
    c.sh(2, stop)
    note, = [text for text in answer(c, 2, LOCAL)["notes"] if text.startswith("it is not tested")]
    c.sh(2, go_on)
    answer(c, 1, SETUP)

    c.sh(2, stop)
    text, = [one["text"] for one in findings(c, 2) if one["rule"] == "filesystem-untested"]
    assert text.endswith("no answer in time") and text in note
    c.wait("health says so", lambda: f"mounts of {c.name(2)} lose writes" in str(health(c)["not_tested"]), 60, 1)
    c.sh(2, go_on)
    assert not fixes_of_check(c, 2, "filesystem-untested")
