# SPDX-License-Identifier: GPL-3.0-or-later
"""cotdb health names each fault that faults.py can make, and cotdb metrics has it too; a healthy cluster is OK."""
import contextlib
import json
import re
import subprocess

import pytest

import faults
import schedule
from harness import SOURCE, TOOL, say
import smbd        # of the sandbox, which harness.py knows the way to

PATIENT = "--token", "3000", "--timeout", "150"
# After these the node has to be fenced
FATAL = "power", "pause", "cut", "cut-in", "cut-out", "corosync", "supervisor", "engine-and-supervisor"


def health(c, k):
    done = c.run(k, "cotdb health --json")
    report = json.loads(done.stdout)
    assert done.returncode == report["code"] == ["ok", "warning", "critical", "unknown"].index(report["status"])
    return report


def states(c, k):
    return [node["state"] for node in health(c, k)["nodes"]]


def named(c, k, name, about=None, detail="", seconds=15):
    """Waits until node k reports that problem, about that node, and its metrics count it; returns the problem"""
    def find():
        return next((p for p in health(c, k)["problems"] if p["name"] == name and detail in (p["detail"] or "")
                     and (about is None or c.name(about) in p["nodes"])), None)

    try:
        problem = c.wait(f"node{k} reports {name} {detail}", find, seconds, 0.3)
        series = rf'^cotdb_problem{{problem="{name}",severity="{problem["severity"]}"}} [1-9]'
        c.wait("and its metrics do", lambda: re.search(series, c.sh(k, "cotdb metrics"), re.M), 5, 0.3)
    except SystemExit:
        print(c.run(k, "cotdb health").stdout)
        raise
    return problem


def wait_ok(c, k=1):
    try:
        c.wait(f"node{k} reports OK", lambda: (r := health(c, k))["code"] == 0 and not r["unknown"], 30, 0.3)
    except SystemExit:
        print(c.run(k, "cotdb health").stdout)
        raise


def make(c, kind, k=None):
    """Returns what undoes it"""
    return getattr(faults.Faults(c, {}, say), "do_" + kind.replace("-", "_"))(schedule.Fault(0, kind, k, 0, 0))


def test_its_commands_fix_the_problems(cluster):
    c = cluster(3, *PATIENT)
    wait_ok(c)
    c.sh(1, "ctdb attach a.tdb && ctdb writekey a.tdb here 1 && ctdb writekey a.tdb there 1")
    c.sh(2, "ctdb attach a.tdb && ctdb writekey a.tdb there 2 && ctdb attach b.tdb persistent && ctdb pstore b.tdb k v")
    c.wait("records are counted", lambda: {db["name"]: db["records"] for db in health(c, 1)["databases"]}.items()
           >= {"a.tdb": 1, "b.tdb": 1}.items(), 5)

    copy = "b.tdb.0.replaced-20201218T174000Z"
    c.sh(1, f"cd /var/lib/cotdb/persistent && cp b.tdb.0 {copy}")
    assert named(c, 2, "database-copy", 1)["command"] == "cotdb db diff " + copy
    assert c.run(1, "cotdb check").stdout.count("[database-copy]") == 1
    c.sh(1, "cotdb db keep " + copy)

    before_ms = json.loads(c.sh(1, "cotdb status --json"))["active_ms"]
    make(c, "restart", 3)
    command = named(c, 1, "node-standby", 3)["command"]
    named(c, 3, "node-standby", 3)
    status = json.loads(c.sh(1, "cotdb status --json"))
    assert status["active_ms"] > before_ms + status["recovery"]["since_ms"], "node1 has served all the time"
    c.sh(1, command)
    wait_ok(c)

    make(c, "no-fencing")
    c.kill(3, hold=True)
    command = named(c, 1, "fencing-failed", 3)["command"]
    assert states(c, 1) == ["online", "online", "lost"]
    c.sh(1, command)
    named(c, 1, "node-down", 3)


@pytest.mark.long
def test_healthy_under_load(cluster, tmp_path):
    c = cluster(3, "--samba", *PATIENT)
    wait_ok(c)
    shares = [f"//10.77.0.{k}/{smbd.SHARE}" for k in (1, 2, 3, 1, 2, 3)]
    with subprocess.Popen([TOOL, "client", SOURCE + "/tests/system/samba/load.py", "--seconds", "40", "--conf",
                           smbd.write_client(str(tmp_path)), "--user", smbd.CREDENTIALS, *shares],
                          stdout=subprocess.PIPE, text=True) as load:
        assert load.stdout.readline() == "running\n"
        reports = []
        while load.poll() is None:
            reports.append(health(c, 1 + len(reports) % 3))
    assert load.returncode == 0
    say(f"{len(reports)} reports, {sum(bool(r['unknown']) for r in reports)} of them incomplete")
    assert [r["problems"] for r in reports if r["code"] != 0] == []
    assert [2, 2, 2] in [[node["smb_connections"] for node in r["nodes"]] for r in reports]
    wait_ok(c)
    nodes = health(c, 1)["nodes"]
    version = c.sh(1, "smbd -V").split()[1]
    assert {(node["smbd"], node["winbindd"], node["samba_version"]) for node in nodes} == {("up", "up", version)}
    assert sorted(address for node in nodes for address in node["addresses"]) == smbd.ADDRESSES


@pytest.mark.long
def test_samba(cluster):
    c = cluster(2, "--samba", *PATIENT)
    c.sh(1, "crm configure location l_nowhere p_ip1 rule -inf: defined '#uname'")
    named(c, 1, "address-down", detail=smbd.ADDRESSES[0])
    c.sh(1, "crm configure delete l_nowhere && crm resource stop c_smbd")
    c.sh(1, named(c, 2, "smbd-disabled")["command"])
    wait_ok(c)

    c.sh(1, "crm resource stop c_cotdb && crm_resource --wait", 120)
    named(c, 1, "cluster-down")
    for k in 1, 2:
        c.sh(k, f"dd if=/dev/zero of=/var/lib/cotdb/persistent/passdb.tdb.{k - 1} bs=4096 count=3 conv=notrunc")
    c.sh(1, "crm resource start c_cotdb")
    named(c, 1, "database-lost", detail="passdb.tdb", seconds=30)
    c.wait("and since when", lambda: named(c, 1, "database-lost", detail="passdb.tdb")["since"], 5, 0.3)
    assert re.search(r'^cotdb_database_served{database="passdb.tdb".* 0$', c.sh(2, "cotdb metrics"), re.M)


@pytest.mark.long
def test_stopped_resources(cluster):
    c = cluster(2, "--samba", *PATIENT)
    c.sh(1, "crm resource stop p_ip1")
    named(c, 2, "address-disabled")
    c.sh(1, "crm resource stop p_ip2")
    for resource in "p_ip1", "p_ip2":
        command = named(c, 2, "address-down" if resource == "p_ip1" else "address-disabled", detail=resource)["command"]
        c.sh(1, command)
    wait_ok(c)
    c.sh(1, "crm resource stop c_cotdb && crm_resource --wait", 120)
    c.sh(1, named(c, 1, "cluster-down")["command"])
    wait_ok(c)
    assert connects(c, smbd.ADDRESSES[0])


def connects(c, server, share=smbd.SHARE):
    return c.run(1, f"smbclient -U {smbd.CREDENTIALS} //{server}/{share} -c ls").returncode == 0


def all_name(c, name, about=None, detail=""):
    """Each node reports it, in the same words"""
    one, other = (named(c, k, name, about, detail, 30) for k in (1, 2))
    assert one["detail"] == other["detail"]


def test_shares(cluster):
    c = cluster(2, "--samba", *PATIENT)
    wait_ok(c)
    c.sh(1, "mv /clusterfs/share2 /clusterfs/moved")
    assert not connects(c, smbd.ADDRESSES[0], "share2")
    all_name(c, "share-unusable", detail="share share2: /clusterfs/share2 does not exist")
    c.sh(1, "mv /clusterfs/moved /clusterfs/share2")
    wait_ok(c)
    assert connects(c, smbd.ADDRESSES[0], "share2")


@pytest.mark.long
def test_nodes_differ(cluster):
    c = cluster(2, "--samba", *PATIENT)
    c.sh(2, "cp /etc/samba/smb.conf /tmp/conf && cp /etc/passwd /tmp/passwd")
    for change, name, about, detail in (
            ("sed -i '1a vfs objects = fileid' /etc/samba/smb.conf", "files-differ", 2, "file ids"),
            ("sed -i 's,/clusterfs/share3,/tmp,' /etc/samba/smb.conf", "settings-differ", 2, "share3"),
            ("sed -i 's/.share4.$/[other]/' /etc/samba/smb.conf", "share-unusable", 2, "share4: not configured"),
            ("sed -i 's/1000000-/1500000-/' /etc/samba/smb.conf", "settings-differ", 2, "1500000"),
            (f"sed -i 's/:{smbd.UID}:/:5001:/' /etc/passwd", "settings-differ", 2, "uid of 1 user"),
            ("sed -i '/^.share2.$/a valid users = nobody' /etc/samba/smb.conf", "settings-differ", 2, "share2: the"),
            ("sed -i '1a hosts deny = 192.0.2.99' /etc/samba/smb.conf", "settings-differ", 2, "hosts deny"),
            ("sed -i '1a locking = no' /etc/samba/smb.conf", "config-warning", 2, "[no-locking]")):
        wait_ok(c)
        c.sh(2, change)
        all_name(c, name, about, detail)
        c.sh(2, "cp /tmp/conf /etc/samba/smb.conf && cp /tmp/passwd /etc/passwd")
    wait_ok(c)


@pytest.mark.long
def test_processes(cluster):
    c = cluster(3, *PATIENT, *(word for param in ("hang_timeout=2min", "state_timeout=3min", "restart_window=20s")
                               for word in ("--param", param)))
    for kind, program in (("stop-supervisor", "cotdbd"), ("hang-lock", "cotdb-reclock"), ("stop-worker", "tdb-worker"),
                          ("hang-floors", "cotdb-floors")):
        undo = make(c, kind, 3)
        c.sh(3, named(c, 1, "process-suspended", 3, program)["command"])
        wait_ok(c)
        undo()      # for the supervisor's children
    for kind, program in (("worker", "tdb-worker"), ("lock-helper", "reclock"), ("pacemaker-helper", "pacemaker"),
                          ("floors-helper", "floors")):
        make(c, kind, 3)
        named(c, 1, "helper-restarted", 3, program)
        assert f"{program} exited on {c.name(3)}" in c.sh(1, "cotdb events")

    undo = make(c, "stop-engine", 3)        # and stop-briefly
    for k in 1, 3:
        named(c, k, "node-unresponsive", 3)
    undo()
    make(c, "engine", 3)
    named(c, 1, "engine-restarted", 3)
    c.wait_active(seconds=15)
    make(c, "every-engine")
    named(c, 1, "engine-restarted", 1)
    wait_ok(c)

    tool = faults.Faults(c, {}, say)
    undo = tool.stop(*tool.processes(1, "pacemaker-based"))
    report = health(c, 1)
    assert report["code"] != 0 and any("Pacemaker" in what for what in report["unknown"])
    undo()
    c.sh(1, "crm node maintenance " + c.name(2))
    named(c, 1, "maintenance", 2)


@pytest.mark.long
def test_clients(cluster):
    """stop-locked; and kill-locked, client and stop-client, which keep nobody waiting"""
    c = cluster(2, *PATIENT)
    c.copy_program("tests/system/cluster/hold-lock", 2, "/tmp/hold-lock")
    holder = c.start(2, "/tmp/hold-lock held.tdb key late & wait $!")
    assert holder.stdout.readline() == "locked\n"
    wait_ok(c)
    waiter = c.start(1, "ctdb attach held.tdb && ctdb -t 100 readkey held.tdb key")
    c.sh(2, named(c, 1, "lock-held", 2, "held.tdb")["command"])
    assert waiter.wait(30) == 0
    holder.wait(30)
    wait_ok(c)


@pytest.mark.long
@pytest.mark.parametrize("kind", FATAL)
def test_lost_node(cluster, kind):
    c = cluster(3, *PATIENT, "--boot-delay", "200", "--param", "fence_grace=5s")
    make(c, "no-fencing")
    make(c, kind, 3)
    named(c, 1, "fencing-failed", 3, seconds=30)
    assert states(c, 2) == ["online", "online", "lost"]
    if kind == "cut":
        named(c, 3, "no-quorum", 3)


@pytest.mark.long
def test_fencing(cluster):
    c = cluster(3, *PATIENT)
    c.sandbox("fencing", 15)        # slow-fencing
    c.kill(3, hold=True)
    named(c, 1, "fencing-pending", 3)
    c.sandbox("fencing", 0)
    named(c, 1, "node-down", 3, "fenced")
    c.sandbox("start", "node3")
    wait_ok(c)
    c.sandbox("stop", "node3")
    named(c, 1, "node-down", 3, "offline")
    make(c, "remove", 3)
    c.wait("all that is left is the missing two_node", lambda: not (r := health(c, 1))["unknown"] and
           [p["name"] for p in r["problems"]] == ["failover-quorum"], 30, 0.3)
    assert states(c, 1) == ["online", "online"]


@pytest.mark.long
def test_links(cluster):
    c = cluster(3, *PATIENT, "--param", "peer_timeout=24s", "--param", "restart_window=5s")
    for kind in "cut-data", "cut-data-in":      # between node3 and node1
        undo = make(c, kind, 3)
        named(c, 2, "link-stalled", detail=c.name(3))
        undo()
        wait_ok(c, 2)

    for k in 1, 2, 3:
        c.sh(k, "iptables -A INPUT -p udp -m length --length 1401:65535 -j DROP")
    c.run(1, "timeout 3 crm_attribute --name note --update $(head -c 3000 /dev/urandom | base64 -w 0)")
    named(c, 2, "corosync-stalled")
    assert "corosync delivers no messages" in c.run(2, "cotdb status").stdout


@pytest.mark.long
def test_recovery_lock(cluster):
    c = cluster(2, *PATIENT)
    tool = faults.Faults(c, {}, say)
    undo = tool.do_hold_lock(None)

    def is_taken():
        with open("/proc/locks") as f:
            line = next((line for line in f if f" WRITE {tool.held.pid} " in line), None)
        if line and "->" in line:       # it waits; the lock is free for a moment when the leader loses it
            for k in 1, 2:
                with contextlib.suppress(faults.NotNow):
                    make(c, "lock-helper", k)
        return line and "->" not in line

    try:
        c.wait("a process outside the cluster has the lock", is_taken, 10, 1)
        named(c, 1, "recovery-lock")
    finally:
        undo()


@pytest.mark.long
def test_disks(cluster):
    c = cluster(3, *PATIENT, "--disk", "200", "--param", "restart_window=5s")
    for kind, folder in ("full-disk", "/var/lib/cotdb"), ("full", "/run"):
        undo = make(c, kind, 3)
        named(c, 3, "low-space", 3, folder)
        c.wait("node1 names node3", lambda: any(c.name(3) in p["nodes"] for p in health(c, 1)["problems"]), 10, 0.3)
        undo()
    make(c, "reinstall", 3)
    named(c, 1, "node-down", 3)
    make(c, "new-disks")        # and every-power; node1 keeps its disk, and stays off
    c.wait("node2 is up", lambda: c.run(2, "test -e /run/sandbox/ctl && crm_mon -1").returncode == 0, 20, 0.5)
    named(c, 2, "cluster-down", seconds=30)
