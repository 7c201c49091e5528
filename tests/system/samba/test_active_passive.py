# SPDX-License-Identifier: GPL-3.0-or-later
"""Two nodes without a cluster filesystem, as doc/filesystems.md has them: only one runs smbd."""
import json
import shlex

import pytest

import harness                                                                  # noqa: F401 (finds manual)
import manual
import operating
import setting_up
import smbd

pytestmark = pytest.mark.long
ADDRESS = "10.77.0.201"
CONF = "/etc/samba/files.conf"
MOUNT = """rsc_defaults resource-stickiness=100
primitive p_fs Filesystem params device=/run/clusterfs directory=/clusterfs fstype=none options=bind
"""
# The sandbox has no DRBD. This agent has its roles, and gives the promoted node a higher score as well.
REPLICATED = MOUNT + """primitive p_disk ocf:pacemaker:Stateful \\
    op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
clone c_disk p_disk meta promotable=true
order o_disk Mandatory: c_disk:promote p_fs:start
colocation l_disk inf: p_fs c_disk:Promoted
"""
AGENTS = "/usr/lib/ocf/resource.d/cotdb/"


def configure(c):
    text = manual.block("group g_files").replace("192.0.2.11", ADDRESS).replace(
        "device=/dev/vg/files directory=/srv/files fstype=xfs",
        "device=/run/clusterfs directory=/clusterfs fstype=none options=bind").replace(
        "ocf:cotdb:smbd", f"ocf:cotdb:smbd params config={CONF}")
    for k in 1, 2:
        c.sh(k, f"(sed '/^\\[share/,$d' /etc/samba/smb.conf; echo 'include = registry') >{CONF}")
    c.sh(1, f"printf %s {shlex.quote(text)} | crm configure load update -", 120)


def health(c, k):
    return json.loads(c.run(k, "cotdb health --json").stdout)


def problems(c, k):
    return {one["name"] for one in health(c, k)["problems"]}


def active_node(c):
    def runs():
        return [k for k in (1, 2) if c.run(k, f"ip -o address show to {ADDRESS} | grep -q .").returncode == 0]

    c.wait("one node has the address", lambda: len(runs()) == 1, 120, 1)
    return runs()[0]


def client(c, k, command):
    c.wait(f"a client can: {command}", lambda: c.run(
        k, f"timeout 10 smbclient -U smbuser%new //{ADDRESS}/projects -c '{command}'").returncode == 0, 120, 1)


def expect_no_warning(c):
    for k in 1, 2:
        try:
            c.wait(f"node{k} finds the cluster healthy", lambda: health(c, k).get("code") == 0, 60, 2)
        finally:
            print(c.run(k, "cotdb health; cotdb check").stdout)
        findings = json.loads(c.sh(k, "cotdb check --json"))["findings"]
        assert [one for one in findings if one["severity"] != "info"] == []
        assert not json.loads(c.sh(k, "cotdb status --json")).get("warnings")
        rows = [row for row in c.sh(k, "cotdb metrics").splitlines() if row.startswith("cotdb_problem{")]
        assert rows and [row for row in rows if not row.endswith(" 0")] == []


@pytest.mark.seconds(600)
def test_users_and_shares_fail_over(cluster):
    c = cluster(2, "--bare", "--install", "--samba", "--token", "3000")
    configure(c)
    first = active_node(c)
    second = 3 - first
    c.sh(second, r"printf 'new\nnew\n' | smbpasswd -s -a smbuser")
    c.sh(first, "net conf addshare projects /clusterfs/share writeable=y")
    client(c, second, "mkdir before")
    expect_no_warning(c)
    saved = json.loads(c.sh(second, "cotdb db backup /tmp/b.tar --json"))["configuration"]
    assert [one["path"] for one in saved] == [CONF]

    c.kill(first)
    client(c, second, "rmdir before")
    c.sandbox("wait", f"node{first}", "--boots", 2, "--timeout", 120, timeout=150)
    c.wait_active()
    assert active_node(c) == second
    expect_no_warning(c)
    assert c.failures(second) == []

    c.sh(second, "crm_resource --resource p_smbd --meta --set-parameter is-managed --parameter-value false")
    c.sh(second, "kill $(cat /run/samba/smbd.pid)")
    for k in 1, 2:
        c.wait(f"node{k} reports that smbd is gone", lambda: "no-smbd" in problems(c, k), 60, 1)


def pair_set_up(cluster, storage):
    c = cluster(2, *setting_up.OPTIONS)
    for k in 1, 2:
        c.sh(k, f"printf %s {shlex.quote(setting_up.DISTRIBUTION_CONF)} >/etc/samba/smb.conf")
    c.sh(1, f"printf %s {shlex.quote(storage)} | crm configure load update -", 120)
    active = c.wait("it is mounted", lambda: next(
        (k for k in (1, 2) if c.run(k, "mountpoint /clusterfs").returncode == 0), None), 120, 1)
    c.sh(1, operating.SETTLE, 120)
    command = setting_up.SETUP.replace("projects=/clusterfs/projects", f"{smbd.SHARE}=/clusterfs/{smbd.SHARE}")
    setting_up.prepare_by_hand(c, command, active)
    c.sh(active, command + " --yes", 280)
    setting_up.user_add(c)
    return c


def blocked(c):
    return [one for one in json.loads(c.run(1, "cotdb check --json --timeout 2min", 150).stdout)["findings"]
            if one["rule"].startswith("failover-")]


def expect_served_by(c, k):
    c.wait(f"node{k} has the addresses",
           lambda: operating.places(c) == dict.fromkeys(smbd.ADDRESSES, c.name(k)), 90, 1)
    setting_up.expect_serves(c, *smbd.ADDRESSES, share=smbd.SHARE)


def check_takes_over(c, agent):
    """The agent's daemon stops on the active node, and cannot start again there"""
    active, path, copy = active_node(c), AGENTS + agent, "/var/lib/broken-" + agent
    c.sh(active, f"""set -e; rm -f /run/starts; touch /run/starts
        sed '1a [ "$1" != start ] || {{ echo >>/run/starts; exit 1; }}' {path} >{copy}; chmod +x {copy}
        mount --bind {copy} {path}""")
    if agent == "smbd":
        c.sh(active, "kill $(cat /run/samba/smbd.pid)")
    else:       # a kill would get the node fenced
        c.sh(1, f"set -e; crm_resource -Q --ban -r c_cotdb -N {c.name(active)}; {operating.SETTLE}; "
                "crm_resource -Q --clear -r c_cotdb", 200)
    expect_served_by(c, 3 - active)
    history = "cibadmin --query --xpath \"//lrm_resource[@id='p_fs']/*[@interval='0']\""
    before = c.sh(1, history)
    starts = 1 if agent == "smbd" else 2        # only the clone is tried again, after its failure-timeout
    c.wait(f"{starts} starts have failed", lambda: c.sh(active, "cat /run/starts").count("\n") >= starts, 90, 1)
    c.sh(active, f"umount --lazy {path} && crm_resource --cleanup && {operating.SETTLE}", 200)
    for k in 1, 2:
        operating.cotdb(c, k, "wait-serving")
    expect_served_by(c, 3 - active)
    assert c.sh(1, history) == before, "the mount has not gone back meanwhile"


def check_rolling_restart(c, others):
    active, before = active_node(c), operating.configuration(c)
    assert "this also stops or moves p_" in c.sh(1, "cotdb rolling-restart --dry-run", 120)
    report = operating.copy_through(c, smbd.ADDRESSES, lambda: operating.cotdb(c, active, "rolling-restart --yes"))
    assert [(one["name"], one["result"], set(one["also_stops"])) for one in report["nodes"]] == [
        (c.name(3 - active), "restarted", set()), (c.name(active), "restarted", others)]
    assert operating.configuration(c) == before
    expect_served_by(c, 3 - active)


def check_fixes(c, shell, cause):
    """Without its colocation the pair is as release 0.4 has made it"""
    assert blocked(c) == []
    c.sh(1, "cibadmin --delete --xpath \"//rsc_colocation[@with-rsc='c_cotdb'][@rsc!='g_files']\"")
    [found] = blocked(c)
    assert f"without p_cotdb on {c.name(active_node(c))}; cause: {cause} is not colocated" in found["text"]
    assert "without an outage" in operating.refusal(c, 1, "rolling-restart --yes")
    advice, _, commands = found["cure"].partition(": ")
    assert "run cotdb setup again" in advice
    c.sh(1, commands.split("; with pcs: ")[shell == "pcs"], 120)
    assert blocked(c) == []

    c.sh(1, "crm_resource -r p_smbd --meta -p migration-threshold -v 0")
    [found] = blocked(c)
    assert "without p_smbd on" in found["text"]
    c.sh(1, found["cure"].partition(": ")[2])
    assert blocked(c) == []


@pytest.mark.seconds(1200)
@pytest.mark.parametrize("storage, others, cause", [
    pytest.param(MOUNT, {"p_fs"}, "p_fs", id="mount"),
    pytest.param(REPLICATED, {"p_fs", "p_disk"}, "the promoted role of c_disk", id="replicated")])
def test_pair_of_setup(cluster, storage, others, cause):
    c = pair_set_up(cluster, storage)
    check_takes_over(c, "cotdbd")
    check_takes_over(c, "smbd")
    check_rolling_restart(c, others)
    check_fixes(c, "crm", cause)
    check_fixes(c, "pcs", cause)
    check_takes_over(c, "cotdbd")
    assert c.fencings() == []
