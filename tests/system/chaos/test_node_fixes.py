# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixes of `cotdb check` for corosync's nodes and votes, and for fencing, are tried on clusters with Samba."""
import json
import re
import subprocess
import tempfile

import pytest

from fix_cases import Cases
from fix_reader import Checker
from harness import TOOL, base, build

CASES = Cases("check")
case = CASES.add
CONF = "/etc/corosync/corosync.conf"
SERVER = "10.77.0.254"      # where programs outside the nodes are
DEVICE = f"device {{\nmodel: net\nvotes: 1\nnet {{\nhost: {SERVER}\nalgorithm: ffsplit\ntls: off\n}}\n}}"


def edit(r, pattern, text):
    """corosync.conf of all nodes, also of those that are off"""
    for k in r.everybody():
        node = r.c.node(k)
        path = (r.root(node) if node["state"] == "on" else base.folder(k)) + CONF
        changed, count = re.subn(pattern, text, base.read(path))
        assert count, pattern
        base.write(path, changed)


def reload(r, *nodes):
    """Each is asked, because a node that the others no longer list does not hear of it"""
    for k in nodes or (1,):
        r.c.sh(k, "corosync-cfgtool -R")


def restart_with(r, pattern, text):
    for service in "pacemaker", "corosync":
        for k in r.everybody():
            r.c.sh(k, "systemctl stop " + service, 200)
    edit(r, pattern, text)
    for k in r.everybody():
        r.c.sh(k, "systemctl start pacemaker")
    r.expect_work(1, *r.everybody())


def start(r, *nodes):
    for k in nodes:
        r.c.sandbox("start", f"node{k}")
    r.expect_work(1, *nodes)


def survives_loss(r, lost, left):
    r.c.kill(lost, hold=True)
    r.expect_work(left, left)


# ---- two nodes ------------------------------------------------------------------------------------------------

@case("votes", "crypto-off", "corosync-keygen", "corosync-cfgtool -R")
def _(r):
    """No cipher is named any more, but knet's counters still show that it has encrypted"""
    edit(r, r"(crypto_\w+): \w+", r"#\1")
    reload(r)
    r.c.sh(1, "rm /etc/corosync/authkey")
    fix = r.fix("crypto-off")
    r.do(fix, "corosync-keygen")
    r.c.sh(1, "cp /etc/corosync/authkey /clusterfs/key")
    r.c.sh(2, "mv /clusterfs/key /etc/corosync/authkey")
    for option in "crypto_cipher", "crypto_hash":
        edit(r, "#" + option, r.part(fix, option + r": \w+"))
    r.do(fix, "corosync-cfgtool -R")
    r.expect_mended("crypto-off")
    assert r.c.fencings() == []


@case("votes", "fencing-slow")
def _(r):
    r.c.sh(1, "crm_resource -r fencing -p pcmk_delay_max -v 40s")
    r.fix("fencing-slow", "47 s (corosync 7 s, fencing delays 40 s)", "shorter delays")
    r.c.sh(1, "crm_resource -r fencing -d pcmk_delay_max")
    r.expect_mended("fencing-slow")


@case("votes", "watchdog-unsafe watchdog-unchecked")
def _(r):
    """On a shadow of the CIB, because Pacemaker would not accept these properties without sbd"""
    def found(path, text):
        r.c.sh(1, f"mkdir -p /etc/sysconfig && printf '{text}' >{path}")
        report = json.loads(r.c.run(1, "CIB_shadow=x CIB_shadow_dir=/run cotdb check --json --timeout 60s", 120).stdout)
        r.c.sh(1, "rm " + path)
        return {(one["rule"], one["severity"]) for one in report["findings"]
                if one["rule"].startswith("watchdog-") and one["rule"] != "watchdog-two-node"}

    r.c.sh(1, """set -e; cibadmin -Q | sed 's/validate-with="[^"]*/validate-with="none/' >/run/shadow.x
        export CIB_file=/run/shadow.x; cibadmin --delete --xpath '//primitive[@class="stonith"]'
        crm_attribute -n have-watchdog -v true; crm_attribute -n stonith-watchdog-timeout -v 30s
        crm_attribute -n stonith-timeout -v 60s""")
    for path in "/etc/default/sbd", "/etc/sysconfig/sbd":
        assert found(path, "SBD_WATCHDOG_TIMEOUT = 30") == {("watchdog-timeout", "warning")}
        assert found(path, "SBD_DEVICE=/dev/shared/sbd") == {("watchdog-unsafe", "error")}
    assert found(path, "SBD_WATCHDOG_DEV=/dev/null") == {("watchdog-unsafe", "error")}
    assert found(path, r"SBD_WATCHDOG_TIMEOUT=15\0") == {("watchdog-unchecked", "warning")}
    assert found(path, "SBD_WATCHDOG_TIMEOUT=15") == set()
    r.fixed |= {"watchdog-unsafe", "watchdog-unchecked"}


@case("votes", "node-no-name", "crm_node --list")
def _(r):
    edit(r, r" name: .*", "")
    reload(r)
    for line in r.do(r.fix("node-no-name", "add 'name:'"), "crm_node --list").splitlines():
        if line.endswith(" member"):
            nodeid, name, _ = line.split()
            edit(r, f"nodeid: {nodeid}\n", rf"\g<0>name: {name}\n")
    reload(r)
    r.expect_mended("node-no-name")


@case("votes", "wait-for-all", "corosync-cmapctl -s")
def _(r):
    for k in 2, 1:
        r.c.sandbox("stop", f"node{k}")
    r.c.sandbox("start", "node1")
    r.c.wait("Pacemaker runs", lambda: r.c.run(1, "cibadmin --query").returncode == 0, 30, 1)
    r.do(r.fix("wait-for-all"), "corosync-cmapctl .*")
    r.expect_mended("wait-for-all", serving=(1,))
    r.c.sandbox("wait", "node2", "--timeout", "100")        # its fencing has switched it on


@case("votes", "failover-quorum")
def _(r):
    """The tie-breaker favours node1"""
    restart_with(r, "two_node: 1", "auto_tie_breaker: 1")
    fix = r.fix("failover-quorum", r.c.name(1), "stop the cluster, and replace auto_tie_breaker")
    restart_with(r, "auto_tie_breaker: 1", r.part(fix, "two_node: 1"))
    r.expect_mended("failover-quorum")
    survives_loss(r, 1, 2)
    r.c.sandbox("start", "node1")
    r.c.wait_active()


@case("votes", "failover-quorum", "corosync-qdevice-tool -s")
def _(r):
    """The quorum device's server ends with this case, so it comes last"""
    restart_with(r, "two_node: 1", DEVICE)
    fix = r.fix("failover-quorum", "start corosync-qdevice on all nodes")
    for k in r.everybody():
        r.c.sh(k, "mkdir -p /run/corosync-qdevice && corosync-qdevice")
    r.wait(1, "the device runs", lambda: r.c.run(1, "corosync-qdevice-tool -s").returncode == 0)
    assert "Connected" not in r.do(fix, "corosync-qdevice-tool -s", shows=SERVER)
    with tempfile.TemporaryDirectory() as directory, subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", TOOL, "client", "corosync-qnetd", "-f", "-s", "off", "-l", SERVER,
             "-S", f"lock_file={directory}/pid,local_socket_file={directory}/socket"]) as server:
        try:
            r.expect_mended("failover-quorum")
            r.do(fix, "corosync-qdevice-tool -s", shows="Connected")
            survives_loss(r, 2, 1)
        finally:
            server.kill()
    r.c.sandbox("start", "node2")
    r.c.sandbox("wait", "--no-daemon")
    restart_with(r, re.escape(DEVICE), "two_node: 1")


# ---- four nodes -----------------------------------------------------------------------------------------------

def mistype_node4(r, rule, right, wrong):
    """Its entry in the nodelist changes while it is stopped"""
    r.c.sh(4, "systemctl stop corosync", 200)
    edit(r, f" {right}\n", f" {wrong}\n")
    reload(r)
    fix = r.fix(rule, "that the CIB has")
    edit(r, f" {wrong}\n", f" {right}\n")
    r.do(fix, "corosync-cfgtool -R")
    r.expect_gone(rule)
    r.c.sh(4, "systemctl start pacemaker")
    r.expect_mended(rule)


@case("nodes", "node-name", "corosync-cfgtool -R")
def _(r):
    mistype_node4(r, "node-name", "name: " + r.c.name(4), "name: renamed")


@case("nodes", "node-missing")
def _(r):
    r.c.sh(4, "systemctl stop corosync", 200)
    r.c.sh(1, "crm_node --force --remove " + r.c.name(4))
    r.fix("node-missing", "start Pacemaker on that node")
    r.c.sh(4, "systemctl start pacemaker")
    r.expect_mended("node-missing")


@case("nodes", "no-quorum", "corosync-quorumtool -s", "corosync-quorumtool -e")
def _(r):
    r.c.power_loss(3, 4)
    fix = r.fix("no-quorum")
    votes = re.search(r"Total votes: +(\d+)", r.do(fix, "corosync-quorumtool -s", may_fail=True))[1]
    r.do(fix, r"corosync-quorumtool -e \w+", VOTES=votes)
    r.expect_mended("no-quorum", serving=(1, 2))
    start(r, 3, 4)
    r.c.sh(1, "crm_resource --cleanup")


@case("nodes", "node-id", "corosync-cfgtool -R")
def _(r):
    mistype_node4(r, "node-id", "nodeid: 4", "nodeid: 7")


@case("nodes", "no-quorum", "corosync-cfgtool -R")
def _(r):
    """node4 never returns, so this case comes last"""
    r.c.power_loss(3, 4)
    fix = r.fix("no-quorum", "remove it from corosync.conf")
    edit(r, rf"node \{{\s*ring0_addr: {r.address(4)}\n[^}}]*\}}", "")
    r.do(fix, "corosync-cfgtool -R")
    r.expect_mended("no-quorum", serving=(1, 2))
    start(r, 3)
    r.c.sh(1, f"crm_node --force --remove {r.c.name(4)} && crm_resource --cleanup")


@pytest.mark.long
@pytest.mark.seconds(1200)
@pytest.mark.parametrize("group, nodes", [("votes", 2), ("nodes", 4)])
def test_fixes(cluster, group, nodes):
    build.packages("qdevice")
    CASES.run(group, Checker(cluster(nodes, "--samba", "--token", "3000", "--timeout", "150")))
