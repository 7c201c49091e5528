# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb rolling-restart` keeps users served, stops at a node that does not come back, and leaves the CIB as it was."""
import collections

import pytest

import verifying
from fix_claims import tries
from operating import OPTIONS, OUTSIDE, SERVED, SETTLE, at_risk, client, configuration, copy_through, cotdb, engines, \
    moves_counted, places, refusal, smb2, smbd, spread
from other_version import expect_updated, pretend_build, pretend_version
from setting_up import health_problems

PLAN = "rolling-restart --dry-run"
HOLD = "cibadmin --query --scope constraints | grep -q cotdb-temporary"
AGENT, AGENT_COPY = "/usr/lib/ocf/resource.d/cotdb/smbd", "/var/lib/smbd-agent"
OLD_RULE = ('<rsc_location id="l_old" rsc-pattern="^p_ip[0-9]+$"><rule id="l_old-rule" score="1000">'
            '<expression id="l_old-is" attribute="smbd-p_smbd" operation="eq" value="1"/></rule></rsc_location>')
OPS = "op start timeout=60s op stop timeout=60s op monitor interval=10s timeout=30s"
ACTIVE_PASSIVE = f"""
primitive p_fs Filesystem params device=/run/clusterfs directory=/clusterfs fstype=none options=bind
primitive p_cotdb ocf:cotdb:cotdbd {OPS} on-fail=fence meta failure-timeout=30s
primitive p_smbd ocf:cotdb:smbd {OPS} meta failure-timeout=30s
primitive p_ip IPaddr2 params ip={smbd.ADDRESSES[0]} cidr_netmask=24 nic=eth0 meta resource-stickiness=200
clone c_cotdb p_cotdb meta interleave=true
group g p_fs p_smbd p_ip
location l_link p_ip rule -inf: cotdb-link-p_ip eq down
order o Mandatory: c_cotdb g
colocation l inf: g c_cotdb"""


def results(report):
    return {node["name"]: node["result"] for node in report["nodes"]}


def restart_all(c, addresses):
    before, were = configuration(c), engines(c)
    report = copy_through(c, addresses, lambda: cotdb(c, 1, "rolling-restart --yes"))
    assert results(report) == {c.name(k): "restarted" for k in range(1, c.n + 1)}
    assert all(now not in (None, was) for now, was in zip(engines(c), were))
    assert (configuration(c), c.fencings()) == (before, [])
    return report


def check_clients(c):
    """The plans count and name only the clients that they affect."""
    here, there = sorted(smbd.ADDRESSES, key=places(c).get)
    odd = "%s\u009b2J"     # Samba refuses only the control characters of ASCII
    holders = [client(here, odd, 2), client(there, "cached", 0)]
    direct, idle = smb2.Connection(OUTSIDE, 1), smb2.Connection(OUTSIDE, 1)
    for _ in range(31):     # a record of this length fits two of Samba's formats
        assert direct.open("plain") == smb2.OK
    assert at_risk(cotdb(c, 1, PLAN)) == (3, {odd: 2, "cached": 0})
    assert at_risk(cotdb(c, 2, f"addresses remove --dry-run {here}")) == (1, {odd: 2})
    said = c.sh(2, f"cotdb {PLAN} {c.name(1)}", 120)
    print(said)
    for words in "2 affected SMB clients", f"(user {smbd.USER}) at {here}", "/%s??2J\n", "1 client uses a node's own":
        assert words in said
    c.writekey(1, "brlock.tdb", "k" * 24, "unreadable")
    assert "It is unknown which SMB clients" in c.sh(2, f"cotdb addresses remove --dry-run {here}", 120)
    c.sh(1, "ctdb deletekey brlock.tdb " + "k" * 24)
    for one in *holders, direct, idle:
        one.disconnect()
    c.wait("disconnected handles do not count", lambda: at_risk(cotdb(c, 1, PLAN)) == (0, {}), 60)


@pytest.mark.seconds(600)
def test_copy(cluster):
    c = cluster(2, *OPTIONS)
    cotdb(c, 2, "wait-serving")
    assert 'value="1"' in c.sh(2, SERVED.format(c.name(2)))
    check_clients(c)
    assert f"those of {c.name(1)} twice, and {c.name(2)} ends up with none" in c.sh(1, "cotdb " + PLAN, 120)
    with moves_counted(c) as moves:
        report = restart_all(c, smbd.ADDRESSES)
    assert sorted(moves.values()) == [1, 2] and spread(c) == [2, 0] and not report["is_even"]


def restart_counted(c, k):
    """The addresses that have moved twice. All others must have moved once."""
    before = configuration(c)
    with moves_counted(c) as moves:
        report = cotdb(c, k, "rolling-restart --yes")
        c.settle()
    assert {one["address"]: one["node"] for one in report["addresses"]} == places(c) and configuration(c) == before
    assert moves == collections.Counter(move["address"] for move in report["moves"])
    assert set(moves) == set(places(c)) and max(moves.values()) <= 2
    return {address for address in moves if moves[address] == 2}


@pytest.mark.long
@pytest.mark.seconds(1200)
def test_moves(cluster):
    def addresses_of(name):
        return {address for address, node in places(c).items() if node == name}

    c = cluster(4, "--samba", "--token", "10000")
    cotdb(c, 1, "addresses add 10.77.0.203-208")
    cotdb(c, 1, "addresses balance --yes")
    assert spread(c) == [2, 2, 2, 2]

    # The admin keeps one address off the only node that is done when it has to leave. Another service follows a second.
    order = list(results(cotdb(c, 1, PLAN)))
    first, (limited, followed) = addresses_of(order[0]), sorted(addresses_of(order[1]))
    c.configure(f"location l_limited p_ip{limited[-1]} -inf: {order[0]}", "primitive p_follower ocf:pacemaker:Dummy",
                f"colocation l_follower inf: p_follower p_ip{followed[-1]}", wait=True)
    assert restart_counted(c, 1) == first | {limited}
    assert sorted(spread(c)) == [0, 2, 3, 3]

    # Three nodes, of which one is empty as after a rolling restart
    c.delete("l_limited")
    c.standby(3, 4, wait=True)
    c.online(3, wait=True)
    assert spread(c)[2:] == [0, 0]
    assert restart_counted(c, 2) == set()


def check_plan(c):
    were = engines(c)
    assert "add --yes" in refusal(c, 1, "rolling-restart")
    assert "no cluster node 'nobody'" in refusal(c, 1, "rolling-restart --yes nobody")
    assert set(results(cotdb(c, 1, "rolling-restart --dry-run")).values()) == {"planned"}
    assert engines(c) == were


def check_many_clients(c):
    """The text is cut, and a crashed process does not count."""
    holders = [client(smbd.ADDRESSES[0], f"many{i}") for i in range(22)]
    crashed = cotdb(c, 1, PLAN)["clients"]["list"][0]
    c.sh(int(c.alias(crashed["node"])[4:]), f"kill -KILL {crashed['pid']}")
    c.wait("it is left out", lambda: len(at_risk(cotdb(c, 1, PLAN))[1]) == 21, 60)
    said = c.sh(1, "cotdb " + PLAN, 120)
    assert said.count("1 lock on") == 20 and "and 1 more" in said
    for holder in holders:
        holder.close()
        holder.disconnect()


def check_admin_decides(c):
    were, second = engines(c), c.name(2)
    for do, undo, words in (
            ("crm_attribute -n maintenance-mode -v true", "crm_attribute -n maintenance-mode -D", "maintenance-mode"),
            ("crm_resource -r p_smbd --meta -p is-managed -v false", "crm_resource -r p_smbd --meta -d is-managed",
             "is-managed=false"),
            (f"crm_resource -r p_ip1 --ban --node {second}", "crm_resource -r p_ip1 --clear",
             f"no other node would serve {smbd.ADDRESSES[0]}")):
        c.sh(1, do)
        assert words in refusal(c, 1, "rolling-restart --yes")
        c.sh(1, undo)
    assert engines(c) == were
    c.sh(1, f"crm_standby --update on --node {second} && {SETTLE}", 120)
    assert "not active" in cotdb(c, 2, f"addresses remove --dry-run {smbd.ADDRESSES[0]}")["clients"]["unknown"]
    assert "on standby" in cotdb(c, 2, "wait-serving", 1)["error"]["text"]
    assert "no other node would serve" in refusal(c, 1, "rolling-restart --yes")
    assert results(cotdb(c, 1, "rolling-restart --yes --allow-outage")) == {c.name(1): "restarted", second: "skipped"}
    assert engines(c)[0] != were[0] and engines(c)[1] is None
    c.sh(1, f"crm_standby --delete --node {second}")
    assert cotdb(c, 1, f"wait-serving {second}")["is_serving"] and smbd.answers(c.node(2))


def check_unreadable_conf(c):
    """smbd goes on with its old settings, but would not start again. Exit code 1 is not that of a timeout."""
    were = engines(c)
    c.sh(2, "echo 'browseable = nope' >>/etc/samba/smb.conf")
    c.wait("the node has noticed", lambda: "cannot read" in c.run(2, "cotdb wait-serving --timeout 1ms").stderr, 60, 1)
    said = refusal(c, 1, "rolling-restart --yes")
    assert f"{c.name(2)} cannot read Samba's configuration" in said and "at 'browseable'" in said
    assert engines(c) == were
    c.sh(2, "sed -i '$d' /etc/samba/smb.conf")
    cotdb(c, 2, "wait-serving")


def check_share_on_one_node(c):
    """A restart needs --allow-outage, unless the share is optional"""
    for k in 1, 2:
        c.sh(k, r"cp /etc/samba/smb.conf /run/conf; printf '[archive]\npath = /archive\n' >>/etc/samba/smb.conf")
    c.sh(1, "mkdir /archive /run/archive && bindfs /run/archive /archive")
    c.wait("health names the setting", lambda: "cotdb:optional" in c.run(2, "cotdb health").stdout, 60, 1)
    plan = cotdb(c, 1, "rolling-restart --dry-run --allow-outage")
    assert plan["accepted_faults"] == {c.name(2): {"[archive]": "not-mounted"}}
    assert [node["name"] for node in plan["nodes"] if "share archive" in (node["outage"] or "")] == [c.name(1)]
    cotdb(c, 2, "wait-serving --timeout 1s", 4)
    for k in 1, 2:
        c.sh(k, "echo 'cotdb:optional = yes' >>/etc/samba/smb.conf")
    c.wait("health only warns", lambda: c.run(2, "cotdb health").stdout.startswith("WARNING: share-limited"), 60, 1)
    assert "share-limited" in health_problems(c, 2) and "/archive" in cotdb(c, 2, "wait-serving")["note"]
    smbd.add_user(c.node(1))
    verifying.account_write(c)
    assert verifying.found(verifying.verify(c, "archive"))["share-limited"] == ["archive"]
    c.wait("it is no outage", lambda: c.run(1, "cotdb rolling-restart --dry-run").returncode == 0, 60, 1)
    c.sh(2, "mkdir -p /archive /run/archive && bindfs /run/archive /archive")
    c.wait("health's fix has worked", lambda: cotdb(c, 2, "wait-serving")["note"] is None, 60, 1)
    assert "share-limited" not in c.output(2, "cotdb health", (0, 1, 2))
    assert "share-limited" not in health_problems(c, 2)
    assert "share-limited" not in verifying.found(verifying.verify(c, "archive"))
    for k in 1, 2:
        c.sh(k, "cp /run/conf /etc/samba/smb.conf && umount --lazy /archive")


def check_fault_of_all_nodes(c):
    """No node serves, so a restart needs --allow-outage, and then does not wait for the repair"""
    for k in 1, 2:
        c.sh(k, "cp /etc/samba/smb.conf /run/conf; sed -i 's,path = /clusterfs,&/gone,' /etc/samba/smb.conf")
    for k in 1, 2:
        c.wait("the node has noticed",
               lambda: "cannot serve clients" in c.run(k, "cotdb wait-serving --timeout 1ms").stderr, 60, 1)
    assert "--allow-outage" in refusal(c, 1, "rolling-restart --yes")
    report = cotdb(c, 1, f"rolling-restart --yes --allow-outage {c.name(2)}")
    assert results(report) == {c.name(2): "restarted"} and len(report["accepted_faults"]) == 2
    for k in 1, 2:
        c.sh(k, "cp /run/conf /etc/samba/smb.conf")
    for k in 1, 2:
        cotdb(c, k, "wait-serving")


def check_others_stay(c):
    c.configure("primitive p_other ocf:pacemaker:Dummy", f"location l_other p_other 100: {c.name(1)}", wait=True)
    history = "cibadmin --query --xpath \"//lrm_resource[@id='p_other' or @id='p_fs']/*[@interval='0']\""
    before = c.sh(1, history)
    assert results(cotdb(c, 1, f"rolling-restart --yes {c.name(1)}")) == {c.name(1): "restarted"}
    assert c.sh(1, history) == before


def check_interruptions(c):
    before = configuration(c)
    for name in "TERM", "KILL":
        c.sh(1, f"setsid cotdb rolling-restart --yes & until {HOLD}; do kill -0 $! || exit; done; "
                f"kill -{name} -$!; ! wait $!", 200)
        c.wait("the constraint is gone", lambda: configuration(c) == before, 30)
        c.sh(1, SETTLE, 120)
        for k in 1, 2:
            cotdb(c, k, "wait-serving")


def check_other_commands(c):
    """The constraint of one that is at work, and of one whose node has lost power"""
    before = configuration(c)
    for end_s in 4_000_000_000, 1:
        xml = f'<rsc_location id="cotdb-temporary-{end_s}-1-0" rsc="p_ip1" node="{c.name(1)}" score="0"/>'
        c.sh(1, f"cibadmin --create --scope constraints --xml-text '{xml}'")
        if end_s > 1:
            assert "another cotdb command" in refusal(c, 1, "rolling-restart --yes")
            c.sh(1, f"cibadmin --delete --xml-text '{xml}'")
    cotdb(c, 1, f"rolling-restart --yes {c.name(2)}")
    assert configuration(c) == before


@pytest.mark.long
@pytest.mark.seconds(1200)
@tries("health/share-limited", "verify/share-limited")
def test_guards(cluster):
    c = cluster(2, *OPTIONS)
    for check in (check_plan, check_many_clients, check_unreadable_conf, check_admin_decides, check_others_stay,
                  check_interruptions, check_other_commands, check_share_on_one_node, check_fault_of_all_nodes):
        check(c)
        assert c.fencings() == []


@pytest.mark.long
@pytest.mark.seconds(600)
def test_a_failed_fencing_is_named(cluster):
    c = cluster(3, *OPTIONS)
    lost = next(k for k, count in enumerate(spread(c), 1) if count)
    k = lost % 3 + 1
    c.sandbox("fencing", "fails")
    c.kill(lost, hold=True)
    c.wait("health knows", lambda: "fencing-failed" in health_problems(c, k), 60, 1)
    assert f"{c.name(lost)} is not fenced yet" in refusal(c, k, "rolling-restart --yes --timeout 10s", 4)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_other_services(cluster):
    """Release 0.4's rule for the service addresses also matches another service's. One that needs smbd has to move."""
    c = cluster(2, *OPTIONS)
    name = c.name(1)
    c.configure("primitive p_ip9 ocf:heartbeat:IPaddr2 params ip=10.77.0.160 cidr_netmask=24 "
                "meta resource-stickiness=100", "primitive p_needy ocf:pacemaker:Dummy meta resource-stickiness=100",
                "colocation l_needy inf: p_needy c_smbd")
    c.sh(1, f"""set -e; cibadmin --create --scope constraints --xml-text '{OLD_RULE}'
        for r in p_ip9 p_needy; do crm_resource -Q --ban -r $r -N {c.name(2)}; done; {SETTLE}
        for r in p_ip9 p_needy; do crm_resource -Q --clear -r $r; done; {SETTLE}""", 200)
    history = "cibadmin --query --xpath \"//lrm_resource[@id='p_ip9']/*[@interval='0']\""
    before = c.sh(1, history), configuration(c)
    assert "this also stops or moves p_needy\n" in c.sh(1, f"cotdb rolling-restart --dry-run {name}", 120)
    assert cotdb(c, 1, f"rolling-restart --yes {name}")["nodes"][0]["also_stops"] == ["p_needy"]
    c.sh(1, SETTLE, 120)
    assert (c.sh(1, history), configuration(c)) == before

    # While the question is open, something else comes to depend on smbd there
    done = c.run(1, f"""mkfifo /run/answer; script -qefc 'cotdb rolling-restart {name}' /run/said </run/answer &
        exec 3>/run/answer; until grep -q 'Clients reconnect' /run/said; do kill -0 $! || exit 2; sleep 0.2; done
        crm_resource -Q --move -r p_needy -N {name}; {SETTLE}; crm_resource -Q --clear -r p_needy
        echo yes >&3; wait $!""", 200)
    assert done.returncode == 1 and "would now also move p_needy, which the plan does not name" in done.stdout


@pytest.mark.long
@pytest.mark.seconds(600)
def test_stops_at_first(cluster):
    c = cluster(2, *OPTIONS)
    before, were = configuration(c), engines(c)
    first, second = (int(c.alias(name)[4:]) for name in results(cotdb(c, 1, "rolling-restart --dry-run")))
    c.sh(first, f"""sed '1a [ "$1" != start ] || exit 1' {AGENT} >{AGENT_COPY} && chmod +x {AGENT_COPY} &&
                    mount --bind {AGENT_COPY} {AGENT}""")
    report = cotdb(c, 1, "rolling-restart --yes", 1)
    assert list(results(report).values()) == ["unfinished", "planned"]
    assert "p_smbd has failed" in report["error"]["text"]
    assert configuration(c) == before and engines(c)[second - 1] == were[second - 1]
    assert set(places(c).values()) == {c.name(second)} and smbd.answers(c.node(second))
    assert "p_smbd has failed" in cotdb(c, first, "wait-serving", 1)["error"]["text"]
    assert f"{c.name(first)} does not serve users" in refusal(c, 1, f"rolling-restart --yes {c.name(second)}")


@pytest.mark.long
@pytest.mark.seconds(600)
def test_active_passive(cluster):
    c = cluster(2, "--bare", "--install", *OPTIONS)
    c.sh(1, f"echo '{ACTIVE_PASSIVE}' | crm configure load update -", 120)
    roles = [cotdb(c, k, "wait-serving")["is_passive"] for k in (1, 2)]
    assert sorted(roles) == [False, True]
    smbd.add_user(c.node(1))
    before, active = configuration(c), c.name(1 + roles.index(False))
    cotdb(c, 1, "addresses add 10.77.0.202-203")
    assert list(places(c).values()) == [active] * 3
    assert "unevenly" not in c.sh(1, "cotdb addresses") and cotdb(c, 1, "addresses balance")["moves"] == []
    for k in 1, 2:
        pretend_build(c, k)     # which needs no outage where only one smbd runs
    report = restart_all(c, smbd.ADDRESSES)
    assert report["nodes"][1]["name"] == active, "the passive node comes first, so clients move once"
    server = 1 + roles.index(True)
    expect_updated(c, server)
    cotdb(c, 1, "addresses remove --yes 10.77.0.202")
    cotdb(c, 1, "addresses remove --yes 10.77.0.203")
    assert (configuration(c), list(places(c))) == (before, smbd.ADDRESSES[:1])
    pretend_version(c, 3 - server)
    assert "install the same version" in refusal(c, 1, "rolling-restart --yes --allow-outage")
    pretend_version(c, server)
    assert cotdb(c, 1, "rolling-restart --yes --allow-outage")["samba"]["way"] == "new-release"
    expect_updated(c, 1 if c.name(1) in places(c).values() else 2)      # Pacemaker places the group anew
