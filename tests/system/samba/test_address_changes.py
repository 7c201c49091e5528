# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb addresses add`, `remove` and `balance`"""
import json

import pytest

from operating import OPTIONS, SERVED, SETTLE, at_risk, client, configuration, cotdb, places, refusal, spread

pytestmark = pytest.mark.long

LONG = """
primitive p_ip1 IPaddr2 params ip=10.77.0.201 cidr_netmask=24 nic=eth0 op monitor interval=10s \\
    meta resource-stickiness=200
order o_first Optional: c_smbd p_ip1
colocation l_first inf: p_ip1 c_smbd
location l_first_link p_ip1 rule -inf: cotdb-link-p_ip1 eq down"""
GROUPS = "".join(f"""
primitive p_ip{k} IPaddr2 params ip=10.77.0.20{k} cidr_netmask=24 nic=eth0 meta resource-stickiness=200
primitive p_other{k} ocf:pacemaker:Dummy
group g_{k} p_ip{k} p_other{k}
colocation l_{k} inf: g_{k} c_smbd""" for k in (1, 2))
FOLLOWERS = "".join(f"""
primitive p_ip{k} IPaddr2 params ip=10.77.0.20{k} cidr_netmask=24 nic=eth0 meta resource-stickiness=200
primitive p_other{k} ocf:pacemaker:Dummy meta allow-migrate=MIGRATES
colocation l_other{k} inf: p_other{k} p_ip{k}
colocation l_{k} inf: p_ip{k} c_smbd""" for k in (1, 2))
RELEASE_0_4 = """
primitive p_ip1 IPaddr2 params ip=10.77.0.201 cidr_netmask=24 nic=eth0 op monitor interval=10s \\
    meta resource-stickiness=200
primitive p_ip2 IPaddr2 params ip=10.77.0.202 cidr_netmask=24 nic=eth0 op monitor interval=10s \\
    meta resource-stickiness=200
order o_ips Optional: c_smbd ( p_ip1 p_ip2 )
colocation l_ips inf: ( p_ip1 p_ip2 ) c_smbd
colocation l_ip_apart -77: p_ip2 p_ip1
location l_served_ips /^p_ip[0-9]+$/ rule 1000: smbd-p_smbd eq 1
location l_link_ips /^p_ip[0-9]+$/ rule -inf: cotdb-link-%0 eq down"""
OWN_RULES = "".join(f"""
location l_ip{k}_served p_ip{k} rule 1000: smbd-p_smbd eq 1
location l_ip{k}_link p_ip{k} rule -inf: cotdb-link-p_ip{k} eq down""" for k in (1, 2))


def constraints(c):
    return c.sh(1, "cibadmin --query --scope constraints")


def findings(c):
    return {finding["rule"] for finding in json.loads(c.run(1, "cotdb check --json").stdout)["findings"]}


def check_wrong_addresses(c):
    for k in 1, 2:
        c.sh(k, f"ip address add fd78::{k}/64 dev eth0 nodad")
    for arguments, words in (("10.77.0.2", "in use"), ("10.77.0.1", "this node has it"), ("fd78::2", "in use"),
                             ("10.77.0.203 10.77.0.2", "in use"), ("10.77.0.255", "broadcast"),
                             ("192.0.2.1/24", "outside every subnet"), ("10.77.0.203/16", "does not match"),
                             ("10.77.0.203 --interface none", "no interface")):
        assert words in refusal(c, 1, "addresses add " + arguments)
    assert "not a service address" in refusal(c, 1, "addresses remove --yes 10.77.0.201 10.77.0.1")
    assert "add --yes" in refusal(c, 1, "addresses remove 10.77.0.201")
    assert cotdb(c, 1, "addresses add --dry-run fd78::a")["addresses"][0]["prefix"] == 64


def check_add_and_remove(c):
    """In the form that the cluster has now. Returns its constraints with two more addresses."""
    were, found = places(c), findings(c)
    assert len(cotdb(c, 1, "addresses add --dry-run 10.77.0.203-204")["addresses"]) == 2 and places(c) == were
    added = cotdb(c, 2, "addresses add 10.77.0.203-204")["addresses"]
    assert places(c) == were | {one["address"]: one["node"] for one in added} and spread(c) == [2, 2]
    assert findings(c) <= found
    whole, with_four = configuration(c), constraints(c)
    assert cotdb(c, 1, "addresses add 10.77.0.204")["addresses"] == [] and configuration(c) == whole
    user = client("10.77.0.203", "file")
    cotdb(c, 1, "addresses remove --yes 10.77.0.203-204")
    assert places(c) == were and findings(c) <= found
    assert not [word for word in ("p_ip3", "p_ip4", "cotdb-temporary") if word in configuration(c)]
    c.wait("smbd has ended its connection", lambda: not json.loads(c.sh(1, "smbstatus -b --json"))["sessions"], 30)
    user.disconnect()
    return with_four


def addresses_drop(c):
    cotdb(c, 1, "addresses remove --yes 10.77.0.201-202")
    assert places(c) == {} and "p_ip" not in configuration(c)


def check_refused_late(c, arguments, words):
    before = configuration(c)
    assert words in cotdb(c, 1, "addresses add " + arguments, 1)["error"]["text"]
    assert configuration(c) == before
    c.wait("no node has the address", lambda: not c.sh(1, "ip -o address show to 10.78.0.0/24"), 30)


def check_missing_interface(c):
    """Only the first node has it. Of two addresses, each node would get one."""
    c.sh(1, "ip link add pub0 type veth peer name cable && ip link set pub0 up && ip link set cable up")
    for addresses in "10.78.0.1/24", "10.78.0.1-2/24":
        check_refused_late(c, addresses + " --interface pub0", f"{c.name(2)} has no interface pub0")


def check_failed_start(c):
    """The only node in service cannot have IPv6 addresses on that interface"""
    c.sh(2, "ip link add pub0 type veth peer name cable && ip link set pub0 up && ip link set cable up")
    c.sh(2, "echo 1 >/proc/sys/net/ipv6/conf/pub0/disable_ipv6")
    c.sh(1, f"crm_standby --update on && {SETTLE}", 120)
    check_refused_late(c, "fd79::1/64 --interface pub0", "does not start")


@pytest.mark.seconds(900)
def test_add_and_remove(cluster):
    c = cluster(2, *OPTIONS)
    check_wrong_addresses(c)
    check_missing_interface(c)
    assert 'id="l_ip4_smbd"' not in check_add_and_remove(c)
    addresses_drop(c)
    c.sh(1, f"echo '{LONG}' | crm configure load update - && {SETTLE}", 120)
    cotdb(c, 1, "addresses add 10.77.0.202")
    assert 'id="l_ip4_smbd"' in check_add_and_remove(c)
    addresses_drop(c)
    c.sh(1, f"echo '{RELEASE_0_4}' | crm configure load update - && {SETTLE}", 120)
    before = constraints(c)
    assert "run cotdb setup first" in refusal(c, 1, "addresses add 10.77.0.203") and constraints(c) == before
    c.delete("l_served_ips", "l_link_ips")
    c.sh(1, f"echo '{OWN_RULES}' | crm configure load update - && {SETTLE}", 120)
    assert 'score="-77"' in check_add_and_remove(c)
    check_failed_start(c)


def node_away(c, k):
    c.sh(1, f"crm_standby --update on --node {c.name(k)} && {SETTLE}", 120)
    c.wait("the CIB has lost smbd's attribute",
           lambda: c.run(1, SERVED.format(c.name(k))).returncode == 105, 60, 0.5)      # no such object
    c.sh(1, f"crm_standby --delete --node {c.name(k)} && {SETTLE}", 120)


@pytest.mark.seconds(900)
def test_balance(cluster):
    c = cluster(3, *OPTIONS)
    cotdb(c, 1, "addresses add 10.77.0.203-206")
    cotdb(c, 1, "addresses balance --yes")
    assert spread(c) == [2, 2, 2] and "unevenly" not in c.sh(1, "cotdb addresses")
    node_away(c, 3)
    cotdb(c, 3, "wait-serving")
    were = places(c)
    assert spread(c) == [3, 3, 0] and "cotdb addresses balance" in c.sh(1, "cotdb addresses")
    assert "add --yes" in refusal(c, 1, "addresses balance")

    # Of each node's three addresses the first has a client, and the admin has pinned the second
    on = [[address for address in sorted(were) if were[address] == c.name(k)] for k in (1, 2)]
    users = [client(addresses[0], addresses[0]) for addresses in on]
    for addresses in on:
        c.configure(f"location l_{addresses[1]} p_ip{addresses[1][-1]} inf: {were[addresses[1]]}")
    c.wait("the connections are counted",
           lambda: sum(row["connections"] for row in cotdb(c, 1, "addresses")["addresses"]) == 2, 30)
    before = configuration(c)
    plan = cotdb(c, 1, "addresses balance --dry-run")["moves"]
    assert places(c) == were and {move["address"] for move in plan} == {addresses[2] for addresses in on}
    assert cotdb(c, 3, "addresses balance --yes")["is_even"]
    c.sh(1, SETTLE, 120)
    assert places(c) == were | {addresses[2]: c.name(3) for addresses in on} and configuration(c) == before
    for user in users:
        user.write(0, b"data")
        assert user.reclaims == 0

    node_away(c, 3)
    assert cotdb(c, 1, "addresses balance --dry-run")["moves"], "it waits for a node whose smbd has just started"

    c.sh(1, f"crm configure location l_off '/^p_ip/' -inf: {c.name(3)}")
    report = cotdb(c, 1, "addresses balance --yes")
    assert (report["moves"], report["is_even"]) == ([], False)


def subnet_counts(c, subnet):
    return [len(c.sh(k, f"ip -o address show to {subnet}").splitlines()) for k in range(1, c.n + 1)]


@pytest.mark.seconds(900)
def test_each_subnet_is_balanced_and_nothing_moves_back(cluster):
    c, subnets = cluster(2, *OPTIONS), ("10.77.0.192/27", "fd77::200/120")
    for k in 1, 2:
        c.sh(k, f"ip address add fd77::{k}/64 dev eth0 nodad")
    cotdb(c, 1, "addresses add 10.77.0.203-206 fd77::201-206")
    assert [subnet_counts(c, subnet) for subnet in subnets] == [[3, 3], [3, 3]]
    node_away(c, 2)
    cotdb(c, 2, "wait-serving")
    c.sh(1, SETTLE, 120)
    assert [subnet_counts(c, subnet) for subnet in subnets] == [[6, 0], [6, 0]]

    # Only IPv4 has clients. Another service follows one of the idle addresses.
    users = [client(address, address) for address in places(c)]
    c.wait("the connections are counted",
           lambda: sum(row["connections"] for row in cotdb(c, 1, "addresses")["addresses"]) == len(users), 30)
    c.configure("primitive p_follower ocf:pacemaker:Dummy", "colocation l_follower inf: p_follower p_ip7", wait=True)
    report = cotdb(c, 1, "addresses balance --yes")
    assert report["is_even"] and len(report["moves"]) == 6
    assert at_risk(report) == (3, {move["address"]: 1 for move in report["moves"] if "." in move["address"]})
    assert [subnet_counts(c, subnet) for subnet in subnets] == [[3, 3], [3, 3]]
    assert c.sh(1, "crm_resource -QW -r p_follower").strip() == c.name(1)
    assert cotdb(c, 1, "addresses balance --yes")["moves"] == []


@pytest.mark.seconds(600)
@pytest.mark.parametrize("statements", [GROUPS, *(FOLLOWERS.replace("MIGRATES", x) for x in ("false", "true"))],
                         ids=["group", "colocation", "live-migration"])
def test_balance_names_what_moves_with_an_address(cluster, statements):
    c = cluster(2, *OPTIONS)
    addresses_drop(c)
    c.sh(1, f"crm_standby --update on --node {c.name(2)} && echo '{statements}' | crm configure load update - "
            f"&& {SETTLE} && crm_standby --delete --node {c.name(2)} && {SETTLE}", 200)
    cotdb(c, 2, "wait-serving")
    move, = cotdb(c, 1, "addresses balance --yes")["moves"]
    other, = move["also_moves"]
    assert c.sh(1, f"crm_resource -QW -r {other}").strip() == move["to"] == c.name(2)
