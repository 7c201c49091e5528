# SPDX-License-Identifier: GPL-3.0-or-later
"""cotdb events and cotdb report"""
import io
import json
import os
import re
import subprocess
import tarfile

import pytest
from backup import backup
from harness import LOCK_FILE, base

ADDRESS = "10.77.0.201"
HELPER = base.libexec("ctdb/ctdb_mutex_fcntl_helper")
LOCK = f"!/usr/bin/env LOGIN=plantedlock URL=https://me:planted-url@host {HELPER} {LOCK_FILE}"
RESOURCES = f"""<resources>
  <primitive id="p_ip" class="ocf" provider="heartbeat" type="IPaddr2">
    <instance_attributes id="ip"><nvpair id="ip-1" name="ip" value="{ADDRESS}"/>
      <nvpair id="ip-2" name="cidr_netmask" value="24"/></instance_attributes>
    <meta_attributes id="ip-meta"><nvpair id="ip-3" name="resource-stickiness" value="100"/></meta_attributes>
  </primitive>
  <primitive id="p_ipmi" class="stonith" type="fence_sandbox" description="log in with planted-description">
    <!-- planted-comment -->
    <instance_attributes id="ipmi"><nvpair id="ipmi-1" name="passwd" value="plantedfence"/>
      <nvpair id="ipmi-2" name="ssh_options" value="-v -o Proxy=planted-inside"/></instance_attributes>
    <meta_attributes id="ipmi-meta"><nvpair id="ipmi-3" name="target-role" value="Stopped"/></meta_attributes>
  </primitive>
</resources>"""
SMB_CONF = """[global]
idmap config * : ldap_password = plantedidmap
add user script = /bin/add -w plantedscript %u
passdb backend = ldapsam:ldap://me:plantedldap@host
[share]
path = /clusterfs
"""


def events(c, k, options=""):
    return json.loads(c.run(k, "cotdb events --json " + options).stdout)


def named(answer, name):
    return [e for e in answer["events"] if e["event"] == name]


def report(c, k, options=""):
    """{name: text}"""
    c.sh(k, f"rm -f /clusterfs/report; cotdb report /clusterfs/report {options}", timeout=150)
    with tarfile.open(fileobj=io.BytesIO(c.shared_file("report").read_bytes()), mode="r:gz") as tar:
        return {m.name.split("/", 1)[1]: tar.extractfile(m).read().decode() for m in tar}


def holder(c):
    return next((k for k in (1, 2, 3) if c.node(k)["state"] == "on" and ADDRESS in c.run(k, "ip -o addr").stdout), None)


def plant(c):
    c.shared_file("smb.conf").write_text(SMB_CONF)
    c.sh(1, "mkdir -p /etc/samba; cp /clusterfs/smb.conf /etc/samba/smb.conf")
    c.sh(1, r"sed -i 's/^totem {/&\n key: plantedkey\n # plantedremark/' /etc/corosync/corosync.conf")
    c.sh(1, "attrd_updater -n bmc -U planted-attribute")
    c.sh(1, """cibadmin -M -o status -X '<lrm_rsc_op id="p_ip_last_0" exit-reason="no login: planted-reason"/>'""")
    c.sh(2, "ctdb attach users.tdb persistent; ctdb pstore users.tdb plantedname plantedhash; ctdb attach locks.tdb")
    for k in 1, 2, 3, 1:
        c.writekey(k, "locks.tdb", "plantedpath", "plantedrecord")
    secrets = {"lock", "url", "description", "fence", "inside", "attribute"}
    if c.sh(1, "pacemakerd --version").startswith("Pacemaker 2."):
        secrets.add("reason")
    else:
        print("does not apply to Pacemaker 3: a secret in an exit reason, which it soon overwrites")
    c.wait("the CIB has all of its secrets",
           lambda: set(re.findall(r"planted-?([a-z]+)", c.sh(1, "cibadmin -Q"))) >= secrets, 10)
    assert "plantedlock" in c.sh(1, "cat /var/log/cotdb.log")
    assert c.sh(1, "testparm -s").count("planted") == 3


def check_report(c):
    plant(c)
    files = report(c, 1)
    key = open(f"{base.SANDBOX}/nodes/node1/etc/corosync/authkey", "rb").read()
    for name, text in files.items():
        assert not re.findall(f".*(?:planted|{b'planted'.hex()}|{key[:8].hex()}|digest=\"[0-9a-f]).*", text, re.I), name
    for k in 1, 2, 3:
        directory = f"nodes/{k - 1}-{c.name(k)}/"
        assert json.loads(files[directory + "status.json"])["node"]["name"] == c.name(k)
        assert "generation is active" in files[directory + "log.txt"]
        assert named(json.loads(files[directory + "events.json"]), "node-joined")
        assert json.loads(files[directory + "versions.json"])["kernel"] == os.uname().release
    for name, words in {"cib.xml": ADDRESS, "crm_mon.txt": "p_ipmi", "corosync.conf": "token: 3000",
                        "smb.conf": "path = /clusterfs", "log.txt": "cotdb-engine started",
                        "check.json": "findings", "versions.txt": "Pacemaker",
                        "events.txt": "recovered in", "index.txt": "top.json"}.items():
        assert words in files[name], name
    path = c.shared_file("report")
    assert path.stat().st_mode & 0o777 == 0o600
    assert "/index.txt" in subprocess.check_output(["tar", "-tzf", path], text=True)
    before = path.read_bytes()
    assert c.run(1, "cotdb report /clusterfs/report").returncode == 1 and path.read_bytes() == before


def test_report_and_failover(cluster):
    c = cluster(3, "--token", "3000", "--param", "service_addresses=" + ADDRESS, "--param", "recovery_lock=" + LOCK,
                "--param", "log_level=debug")
    c.shared_file("resources").write_text(RESOURCES)
    c.sh(1, "cibadmin -M -c -o resources -x /clusterfs/resources")
    lost = c.wait("a node has the address", lambda: holder(c), 20)
    check_report(c)

    c.sh(1, "cibadmin -D -X '<primitive id=\"p_ipmi\"/>'")
    others = [k for k in (1, 2, 3) if k != lost]
    survivors, name = sorted(map(c.name, others)), c.name(lost)
    c.kill(lost, hold=True)
    c.wait("both have seen the address move",
           lambda: any(len(e["seen_by"]) == 2 for e in named(events(c, others[0]), "address-moved")), 30, step=0.5)
    c.wait_active(*others)
    c.sh(others[0], "cotdb recovery --wait 30s")
    for k in others:
        answer = events(c, k)
        names = [e["event"] for e in answer["events"]]
        news = answer["events"][names.index("node-lost"):]
        assert sorted(e["event"] for e in news) == ["address-moved", "node-fenced", "node-lost", "recovered"]
        gone, fenced = news[:2]
        assert (gone["node"], sorted(gone["seen_by"])) == (name, survivors)
        assert (fenced["event"], fenced["node"]) == ("node-fenced", name) and fenced["by"] in survivors
        assert re.fullmatch(r"[a-z-]+ on \S+", fenced["requested_by"])
        moved, = named(answer, "address-moved")
        assert (moved["address"], moved["from"], moved["node"]) == (ADDRESS, name, c.name(holder(c)))
        assert named(answer, "recovered")[-1]["duration_ms"] > 0
        assert [m["node"] for m in answer["missing"]] == [name]
        assert 'cotdb_events_total{event="node-fenced"} 1\n' in c.sh(k, "cotdb metrics")
    print(c.sh(others[0], "cotdb events"))


@pytest.mark.long
def test_follow_through_restarts(cluster):
    c = cluster(3, "--token", "3000", "--no-pacemaker")
    c.wait_active()
    follow = c.start(1, "echo $$ >/tmp/pid; exec cotdb events --follow --json >/clusterfs/follow")

    def followed():
        path = c.shared_file("follow")
        return [json.loads(line) for line in path.read_text().split("\n")[:-1]] if path.exists() else []

    def wait_for(event, k, times=1):
        c.wait(f"{event} of node{k}",
               lambda: sum(e["event"] == event and e["node"] == c.name(k) for e in followed()) == times, 20)

    wait_for("node-joined", 3)
    for k in 1, 2:
        pid = c.daemon(k)["engine_pid"]
        c.sh(k, f"kill -9 {pid}")
        c.wait("it is active again", lambda: c.active_anew(k, pid), 30)
        wait_for("engine-failed", k)
        wait_for("engine-restarted", k)
        wait_for("node-joined", k, 2)
    c.sh(3, "cotdb --timeout=30 supervisor stop")
    wait_for("node-left", 3)

    # Without a daemon: this node's events, and a report
    alone = events(c, 3)
    assert alone["error"]["code"] == 7 and alone["events"][-1]["event"] == "node-left"
    files = report(c, 3)
    assert "left the cluster" in files["events.txt"] and "no node can be asked" in files["index.txt"]

    c.sandbox("daemon", "node3")
    wait_for("engine-started", 3, 2)
    wait_for("node-joined", 3, 2)
    c.wait("--follow has printed each event once",
           lambda: sorted(e["event"] for e in followed()) == sorted(e["event"] for e in events(c, 2)["events"]), 10)
    assert not named(events(c, 2), "node-lost")
    assert events(c, 1, "--since 2099-01-01")["events"] == []
    assert events(c, 1, "--since 1h")["events"] != []
    c.sh(1, "kill $(cat /tmp/pid)")
    follow.wait(10)

    pid = c.daemon(3)["engine_pid"]
    c.sh(3, f"kill -STOP {pid}")
    missing = events(c, 1, "--timeout 1")["missing"]
    c.sh(3, f"kill -CONT {pid}")
    assert missing == [{"node": c.name(3), "why": "it does not answer"}]

    c.sandbox("cut", "node3")
    c.wait("node3 has lost quorum", lambda: named(events(c, 3, "--timeout 1"), "quorum-lost"), 20, step=0.5)
    c.sandbox("heal")
    c.wait("node1 hears of that", lambda: named(events(c, 1, "--timeout 1"), "quorum-regained"), 40, step=0.5)
    c.wait_active()
    assert named(events(c, 1), "quorum-lost")[0]["seen_by"] == [c.name(3)]
    print(c.sh(1, "cotdb events"))


@pytest.mark.long
def test_lost_between_two_engines(cluster):
    c = cluster(3, "--token", "3000", "--no-pacemaker")
    c.wait_active()
    c.sh(3, f"iptables -A INPUT -p tcp -j DROP && kill -9 {c.daemon(3)['engine_pid']}")      # the next one cannot join
    c.wait("node1 records the failure", lambda: named(events(c, 1, "--timeout 1"), "engine-failed"), 20, step=0.5)
    c.kill(3, hold=True)
    lost = c.wait("and the loss", lambda: named(events(c, 1, "--timeout 1"), "node-lost"), 20, step=0.5)
    assert [e["node"] for e in lost] == [c.name(3)]


@pytest.mark.long
def test_databases(cluster):
    c = cluster(2, "--token", "3000", "--no-pacemaker")

    def damage(*nodes):
        for k in nodes:
            c.sh(k, "cotdb --timeout=30 supervisor stop")
        for k in nodes:
            c.sh(k, f"printf garbage | dd of=/var/lib/cotdb/persistent/users.tdb.{k - 1} conv=notrunc status=none")
        c.sandbox("daemon", *(f"node{k}" for k in nodes))
        c.wait_active()

    def expect_next(*names):
        expected.extend(names)
        c.wait(" ".join(names), lambda: sorted(expected) == sorted(
            e["event"][len("database-"):] for e in events(c, 1)["events"] if e.get("database") == "users.tdb"),
            10, step=0.3)

    expected = []
    c.wait_active()
    c.shared_file("backup").write_bytes(backup("users.tdb", 1, {b"name": b"alice"}))
    c.sh(1, "cotdb db restore /clusterfs/backup --database users.tdb")
    expect_next("restored")
    damage(2)
    expect_next("damaged", "replaced")
    damage(1, 2)
    expect_next("damaged", "damaged", "lost")
    c.sh(1, "cotdb db restore /clusterfs/backup")
    expect_next("replaced", "replaced", "restored", "served")
    print(c.sh(1, "cotdb events"))
