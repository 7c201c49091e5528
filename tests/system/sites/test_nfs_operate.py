# SPDX-License-Identifier: GPL-3.0-or-later
"""What health, check, setup and the commands that move addresses make of NFS servers and event scripts"""
import contextlib
import json
import re

import pytest

import nfs_cluster
import setting_up
from fix_claims import tries
from harness import build
from nfs_cluster import EXPORTS, FIRST, SECOND, holder, wait_served
from operating import cotdb
from setting_up import wait_problems

SERVERS = "p_ip1_nfs", "p_ip2_nfs"
PAUSE = "all instances pause new opens and locks"
LOCKER = f"""import fcntl, signal
file = open("/clusterfs/.cotdb/nfs-{FIRST}/lock", "a")
fcntl.lockf(file, fcntl.LOCK_EX)
signal.pause()
"""
SCRIPT = """#!/bin/sh
echo "$1${3:+ $3}" >>/var/log/events
[ ! -e "/run/fail-$1" ] || { echo "the service is down"; exit 1; }
"""


@pytest.fixture
def disk(tmp_path):
    build.packages("nfs")
    with nfs_cluster.disk(tmp_path) as place:
        yield place


@pytest.fixture
def c(disk, cluster):
    c = cluster(2, *setting_up.OPTIONS, "--fs", disk)
    nfs_cluster.serve(c)
    return c


def scripts_add(c):
    with open("/etc/ctdb/functions") as f:
        c.shared_file("functions").write_text(f.read())
    for k in 1, 2:
        c.sh(k, "mkdir -p /etc/ctdb/events/legacy && cp /clusterfs/functions /etc/ctdb")
        setting_up.write(c, SCRIPT, "/etc/ctdb/events/legacy/70.site.script", k)
        c.sh(k, "chmod +x /etc/ctdb/events/legacy/70.site.script")
    c.sh(1, "sed 's/192.0.2.1/10.77.0.20/; s/interval=15s/interval=2s/' /usr/share/doc/cotdb/examples/events.crm | "
            "crm configure load update - && crm_resource --wait", 200)


def are_served(c):
    return all(holder(c, f"p_ip{i}_nfs") == holder(c, f"p_ip{i}") != 0 for i in (1, 2))


def repair(c):
    """By the fix that health prints"""
    problems = [one for one in cotdb(c, 1, "health", 1)["problems"] if one["name"] == "nfs-down"]
    setting_up.write(c, nfs_cluster.exports_of_page(), EXPORTS)
    for problem in problems:
        c.sh(1, problem["command"])
    wait_served(c)
    assert "nfs-down" not in setting_up.health_problems(c, 1)


@contextlib.contextmanager
def no_server_starts(c):
    """Those that run go on"""
    setting_up.write(c, nfs_cluster.exports_of_page().replace("/clusterfs/projects", "/clusterfs/typo"), EXPORTS)
    yield
    repair(c)


def failure(c, arguments):
    report = cotdb(c, 1, arguments, 1)
    assert re.search(r"p_ip\d_nfs has failed on \S+ \(.+\); see cotdb health", report["error"]["text"]), report
    return report


def check_restart(c):
    assert PAUSE in c.sh(1, "cotdb rolling-restart --yes", 400)
    assert are_served(c)
    assert PAUSE in c.sh(1, "cotdb addresses balance --yes", 400)
    assert are_served(c) and holder(c, "p_ip1") != holder(c, "p_ip2")


def check_failed_restart(c):
    with no_server_starts(c):
        nodes = failure(c, "rolling-restart --yes")["nodes"]
        assert [node["result"] for node in nodes] == ["restarted", "planned"]
        (down,) = (server for server in SERVERS if not holder(c, server))
        problem = setting_up.health_problems(c, 2)["nfs-down"]
        assert problem["detail"].startswith(f"{down} has failed: ") and problem["nodes"] == [nodes[1]["name"]]
        said = c.sh(1, f"cotdb rolling-restart --yes {nodes[0]['name']}", 400)
        assert f"Note: {down} has failed" in said and "serves users" in said, "it does not hold up the work on SMB"
        c.sh(1, "cotdb wait-serving && cotdb setup --yes", 400)


def check_failed_moves(c):
    """Both addresses begin on one node"""
    with no_server_starts(c):
        assert len(failure(c, "addresses balance --yes")["moves"]) == 1
    with no_server_starts(c):
        assert len(failure(c, f"addresses empty {c.name(2)} --yes")["moves"]) == 1
    setting_up.user_add(c)
    with no_server_starts(c):
        done = c.run(1, "cotdb verify --json --failover --yes -A /run/login", 400)
        (finding,) = (one for one in json.loads(done.stdout)["findings"] if one["severity"] == "failed")
        assert done.returncode == 1 and "_nfs has failed on" in finding["text"] and PAUSE in done.stderr, done


def check_failed_emptying(c):
    """With kept connections the addresses leave first, so no node is restarted"""
    c.sh(1, "cotdb setup --keep-connections --yes && cotdb addresses balance --yes", 400)
    with no_server_starts(c):
        report = failure(c, "rolling-restart --yes")
        assert report["error"]["text"].startswith("cannot empty")
        assert [node["result"] for node in report["nodes"]] == ["planned"] * 2
    assert "cotdb-temporary" not in c.sh(1, "cibadmin --query --scope constraints")


def check_waiting_server(c):
    """Its start succeeds while a former server seems to hold the lock on its records"""
    source = holder(c, "p_ip1")
    setting_up.write(c, LOCKER, "/run/locker", source)
    pid = c.sh(source, "setsid python3 /run/locker </dev/null >/dev/null 2>&1 & echo $!")
    c.wait("it waits for the lock", lambda: "->" in c.sh(source, f"grep -w {pid.strip()} /proc/locks || true"), 30, 0.2)
    text = cotdb(c, 1, f"addresses empty {c.name(source)} --yes", 1)["error"]["text"]
    assert "p_ip1_nfs is degraded" in text and "former instance's locks" in text
    assert setting_up.health_problems(c, 1)["nfs-down"]["detail"].startswith("p_ip1_nfs is degraded: ")
    c.sh(source, f"kill {pid}")
    wait_problems(c, 1, seconds=120)


def check_stopped_server(c):
    c.stop_resource("p_ip1_nfs", wait=True)
    assert cotdb(c, 1, "health")["notes"] == []
    c.change(*(f"crm_resource --ban -r p_ip1_nfs --node {c.name(k)}" for k in (1, 2)))
    c.start_resource("p_ip1_nfs", wait=True)
    problem = wait_problems(c, 1, "nfs-down", seconds=120)["nfs-down"]
    assert problem["detail"] == "p_ip1_nfs should run, but does not"
    assert "cli-ban-p_ip1_nfs" in c.sh(1, problem["command"])
    c.change("crm_resource --clear -r p_ip1_nfs")
    wait_served(c)
    wait_problems(c, 1)


@pytest.mark.long
@pytest.mark.seconds(1500)
@tries("health/nfs-down", "crm_resource --cleanup", "crm_resource --constraints")
def test_planned_work(c):
    for server in SERVERS:      # so that health is asked about a steady state
        c.set_meta(server, "failure-timeout", "1h")
    check_restart(c)
    check_failed_restart(c)
    check_failed_moves(c)
    check_waiting_server(c)
    check_stopped_server(c)
    check_failed_emptying(c)
    assert c.fencings() == []


def findings(c):
    return [one for one in json.loads(c.run(1, "cotdb check --json").stdout)["findings"] if one["severity"] != "info"]


def constraints(c):
    return set(re.findall(r'<rsc_\w+ [^>]*\bid="(.*?)"', c.sh(1, "cibadmin --query --scope constraints")))


def check_rules(c):
    """The first server is repaired with crmsh, and the second with pcs"""
    c.set_property("maintenance-mode", "true")
    for i in 1, 2:
        c.delete(f"l_ip{i}_nfs", f"o_ip{i}_nfs")
        c.change(*(f"crm_resource -r p_ip{i}_nfs --meta --delete-parameter {name}"
                   for name in ("critical", "failure-timeout")))
    found = [one for one in findings(c) if "_nfs" in one["text"]]
    rules = ["failure-spreads", "not-ordered", "not-placed", "start-retry"]
    assert sorted(one["rule"] for one in found) == sorted(2 * rules)
    for one in found:
        c.sh(1, one["cure"].split("; with pcs: ")[-1 if "p_ip2_nfs" in one["text"] else 0])
    c.sh(1, f"mkdir /clusterfs/other && cp {EXPORTS} /clusterfs/other")
    c.set_parameter("p_ip2_nfs", "exports", "/clusterfs/other/exports.conf")
    assert [one["rule"] for one in findings(c)] == ["nfs-directories"]
    c.set_parameter("p_ip2_nfs", "exports", EXPORTS)
    c.set_parameter("p_ip2_nfs", "ip", FIRST)
    assert "p_ip1_nfs and p_ip2_nfs have the same ip" in str(findings(c))
    c.set_parameter("p_ip2_nfs", "ip", SECOND)
    exports = c.sh(1, f"cat {EXPORTS}")
    setting_up.write(c, exports.replace("/clusterfs/projects", "/usr/.."), EXPORTS)
    assert "on each node's own root filesystem" in str(findings(c))
    setting_up.write(c, exports, EXPORTS)
    c.set_property("maintenance-mode", "false", wait=True)
    assert findings(c) == []
    wait_served(c)


def check_other_rules(c):
    """An address that serves only NFS, and the clone of the scripts. Neither is started."""
    c.configure("primitive p_own ocf:heartbeat:IPaddr2 params ip=10.77.0.209 meta target-role=Stopped",
                f"primitive p_own_nfs ocf:cotdb:nfs params ip=10.77.0.209 exports={EXPORTS} "
                "meta critical=false failure-timeout=30s target-role=Stopped",
                "colocation l_own inf: p_own p_own_nfs",
                "primitive p_events ocf:cotdb:events meta failure-timeout=30s",
                "clone c_events p_events meta target-role=Stopped interleave=true")
    assert "p_own depends on p_own_nfs" in str([one for one in findings(c) if one["rule"] == "failure-spreads"])
    c.delete("l_own")
    for has_pcs in False, True:
        before = constraints(c)
        found = [one for one in findings(c) if re.search("p_own_nfs|c_events", one["text"])]
        assert sorted(one["text"].rpartition(": ")[2] for one in found) == [
            "c_events must run with c_cotdb", "c_events must start after c_cotdb", "p_own_nfs must run with p_own",
            "p_own_nfs must start after p_own", "p_own_nfs must stop before c_cotdb"]
        for one in found:
            c.sh(1, one["cure"].split("; with pcs: ")[has_pcs])
        assert not re.search("p_own_nfs|c_events", str(findings(c)))
        c.delete(*constraints(c) - before)
    c.delete("c_events", "p_own_nfs", "p_own")


def check_crashed_server(c):
    """The warning outlasts the restart, and ends by itself"""
    c.sh(holder(c, "p_ip1"), f"kill -KILL $(cat {nfs_cluster.run_directory(FIRST)}/ganesha.pid)")
    c.wait("health says so", lambda: setting_up.health_problems(c, 1).get("nfs-down", {}).get("detail", "").startswith(
        "p_ip1_nfs was restarted after a failure: "), 60, 1)
    wait_problems(c, 1, seconds=90)


@pytest.mark.long
@pytest.mark.seconds(600)
@tries("check/failure-spreads", "check/nfs-directories")
def test_findings(c):
    check_rules(c)
    check_other_rules(c)
    assert PAUSE in c.sh(1, f"cotdb setup --dry-run --voter {c.name(holder(c, 'p_ip1'))} 2>&1", 200)
    check_crashed_server(c)


def check_failing_monitor(c):
    """On all nodes, so that no address moves"""
    for k in 1, 2:
        c.sh(k, "touch /run/fail-monitor")
    c.wait("health names both nodes", lambda: [
        (one["detail"], len(one["nodes"])) for one in setting_up.health_problems(c, 1).values()] == [
        ("p_events is degraded: 70.site failed in monitor: the service is down", 2)], 60, 1)
    for k in 1, 2:
        c.sh(k, "rm /run/fail-monitor")
    wait_problems(c, 1)


def events(c, k):
    """Since the last call, without those that recur. A run of one event counts once."""
    return c.sh(k, "mv /var/log/events /var/log/read && touch /var/log/events && "
                   "sed '/^monitor/d; /^ipreallocated/d' /var/log/read | uniq").splitlines()


def restart_with(c, fault):
    """Restarts the scripts on the first node, which has to keep both addresses. Returns health's problem."""
    c.stop_resource("c_events", wait=True)
    c.change(*(f"crm_resource --ban -r p_ip{i} --node {c.name(2)}" for i in (1, 2)), wait=True)
    c.sh(1, f"touch /run/fail-{fault}; : >/var/log/events")
    c.start_resource("c_events", wait=True)
    return c.wait("health says why", lambda: (one := setting_up.health_problems(c, 1).get("scripts-failing")) and
                  f"70.site failed in {fault}" in one["detail"] and one, 30, 1)


def check_failed_startup(c):
    """ctdbd repeats only startup, takes no address meanwhile, and has shutdown for a real stop"""
    restart_with(c, "startup")
    c.wait("startup is repeated", lambda: c.sh(1, "cat /var/log/events").split().count("startup") > 2, 30, 0.5)
    assert set(c.sh(1, "cat /var/log/events").split()) == {"init", "setup", "startup"}
    c.stop_resource("c_events", wait=True)
    assert events(c, 1) == ["init", "setup", "startup", "shutdown"]
    assert "scripts-failing" not in setting_up.health_problems(c, 1), "the admin has stopped it"
    restart_with(c, "startup")
    c.sh(1, "rm /run/fail-startup")
    c.wait("the scripts recover", lambda: "scripts-failing" not in setting_up.health_problems(c, 1), 30, 1)
    assert events(c, 1) == ["init", "setup", "startup", f"takeip {FIRST}", f"takeip {SECOND}"]


def check_failed_takeip(c):
    restart_with(c, "takeip")
    c.stop_resource("c_events", wait=True)
    c.sh(1, "rm /run/fail-takeip")
    heard = events(c, 1)
    assert heard == ["init", "setup", "startup", *[f"takeip {FIRST}", f"releaseip {FIRST}"] * (len(heard) // 2 - 2),
                     "shutdown"] and len(heard) > 4


def check_failed_setup(c):
    """ctdbd exits without any further event"""
    c.set_meta("p_events", "failure-timeout", "1h")
    problem = restart_with(c, "setup")
    assert events(c, 1) == ["init", "setup"]
    c.change("rm /run/fail-setup", problem["command"], "crm_resource --clear -r p_ip1", "crm_resource --clear -r p_ip2",
             wait=True)
    wait_problems(c, 1, seconds=90)


def check_restart_with_failing_scripts(c):
    c.sh(2, "touch /run/fail-startup")
    text = cotdb(c, 1, f"rolling-restart --yes {c.name(2)}", 1)["error"]["text"]
    assert f"p_events is degraded on {c.name(2)} (70.site failed in startup" in text
    c.sh(2, "rm /run/fail-startup")
    wait_problems(c, 1, seconds=90)


def check_new_address(c):
    for k in 1, 2:
        c.sh(k, "touch /run/fail-takeip")
    done = c.run(1, "cotdb addresses add 10.77.0.203/24 --yes", 400)
    assert "10.77.0.203 gets no NFS instance" in done.stdout
    assert done.returncode == 1 and "p_ip3_events has failed" in done.stderr, done
    for k in 1, 2:
        c.sh(k, "rm /run/fail-takeip")
    c.sh(1, "cotdb addresses remove 10.77.0.203 --yes", 400)


def check_undo(c):
    """Some are removed with pcs, and the rest with crmsh"""
    def commands():
        done = c.run(1, "cotdb setup --undo --yes", 200)
        assert done.returncode == 1 and "delete that constraint" not in done.stderr, done
        return re.search(r"first remove them: (.*); with pcs: (.*done)", done.stderr).groups()

    c.sh(1, commands()[1].replace(" p_ip2_nfs", "").replace(" p_ip2_events", ""), 300)
    scripts_add(c)
    c.sh(1, commands()[0], 300)
    setting_up.undo(c)
    c.settle()
    assert not re.search("nfs|events|p_ip", c.sh(1, "cibadmin --query --scope configuration"))
    assert c.failures(1) == [] and [c.run(k, "pidof ganesha.nfsd").returncode for k in (1, 2)] == [1, 1]


@pytest.mark.long
@pytest.mark.seconds(900)
@tries("health/scripts-failing", "crm_resource --cleanup")
def test_scripts(c):
    scripts_add(c)
    wait_problems(c, 1, seconds=90)
    check_failing_monitor(c)
    check_failed_startup(c)
    check_failed_takeip(c)
    check_failed_setup(c)
    check_restart_with_failing_scripts(c)
    check_new_address(c)
    check_undo(c)
