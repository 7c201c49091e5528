# SPDX-License-Identifier: GPL-3.0-or-later
"""setup turns keep_connections on, check says where it cannot work, and verify proves it on the network."""
import json

import pytest

from fix_claims import tries
from keeping import IPV4, Holder, begin, move, resets, sources_filtered, tables, wait_keeping
from operating import cotdb, engines
from test_kept_firewall import SAVE, page
from verifying import LOGIN, account_write, files, found, verify
import setting_up

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]

MOVE = f"share --failover --yes --address {IPV4}"


def obstacles(c):
    findings = json.loads(c.run(1, "cotdb check --json", 120).stdout)["findings"]
    return [(one["severity"], one["text"]) for one in findings if one["rule"] == "cannot-keep"]


def expect_obstacle(c, words, severity="warning"):
    c.wait(f"check says: {words}", lambda: any(words in text and kind == severity for kind, text in obstacles(c)),
           20, 1)


@tries("check/cannot-keep")
def test_setup_and_check(cluster):
    c = setting_up.begin(cluster, 2)
    assert "keep_connections=true" in c.sh(1, setting_up.SETUP + " --keep-connections --dry-run --output crm", 200)
    setting_up.prepare_by_hand(c)
    setting_up.answer(c, 1, setting_up.SETUP + " --yes")
    before = engines(c)
    change, saving, turning_off = setting_up.answer(c, 1, "cotdb setup --keep-connections --yes")["plan"]
    assert "keep_connections=true" in change and "first empty their nodes" in turning_off
    assert saving.endswith(SAVE.replace("/etc/nftables.conf", "FILE"))
    wait_keeping(c, IPV4)
    assert engines(c) == before
    for options in "", " --keep-connections":
        assert setting_up.answer(c, 1, "cotdb setup --yes" + options)["plan"] == []
    setting_up.expect_no_finding(c, 1)

    c.sh(1, "net conf setparm global 'server multi channel support' yes")
    expect_obstacle(c, "multichannel", "info")
    c.sh(1, "net conf setparm global 'server multi channel support' no")

    cotdb(c, 1, "addresses add 198.51.100.11/24 --interface eth0")
    expect_obstacle(c, "no fixed address in that subnet")
    assert "A move of 198.51.100.11 would reset its connections" in c.sh(1, "cotdb addresses")
    for k in 1, 2:
        c.sh(k, f"ip address add 198.51.100.{k}/24 dev eth0")
    c.wait("the finding goes", lambda: not obstacles(c), 20, 1)

    c.configure("primitive p_route ocf:heartbeat:Route params destination=203.0.113.0/24 device=eth0",
                "colocation l_route inf: p_route p_ip1", wait=True)
    expect_obstacle(c, "p_ip1: a route moves with the address")
    assert "because a route moves with the address" in c.sh(1, "cotdb rolling-restart --dry-run", 120)


@tries("verify/keeping-untested")
def test_verify_with_two_nodes(cluster):
    c = begin(2, addresses_on=2)
    account_write(c)
    assert found(verify(c, MOVE)) == {"keeping-untested": []}
    holder = Holder(c, IPV4)
    report = verify(c, "share --failover --yes")
    assert found(report) == {"transfer-untested": []} and report["result"] == "ok" and holder.works()
    assert (report["failover"]["kept_connections"], report["failover"]["transferred_bytes"]) == (1, None)

    # One of two clients is switched off
    gone, stays = Holder(c, IPV4), Holder(c, IPV4)
    c.sandbox("client", "iptables", "-A", "INPUT", "-p", "tcp", "--dport", str(gone.port), "-j", "DROP")
    assert found(verify(c, MOVE)) == {"partly-kept": [], "transfer-untested": []} and stays.works()


@tries("verify/not-kept")
def test_verify_with_three_nodes(cluster):
    c = begin(3, addresses_on=2)
    account_write(c)
    report = verify(c, MOVE)
    assert found(report) == {} and report["failover"]["to"] == c.name(3)
    assert (report["failover"]["kept_connections"], report["failover"]["transferred_bytes"]) == (2, 4 << 20)

    # The new node may not send from a client's address
    with sources_filtered(c, 2, c.address(1)):
        report = verify(c, MOVE)
    assert found(report) == {"not-kept": []} and "no answer from the client" in report["findings"][0]["text"]
    move(c, IPV4, 3)
    report = verify(c, MOVE)
    assert found(report) == {} and report["failover"]["to"] == c.name(2)


def large_packets_spoil(c, k, fault):
    """Those that node k sends or forwards to the service address"""
    c.sandbox("client", "nft", "add table bridge wall { chain in { type filter hook prerouting priority 0; "
              f"iifname v{k} ip daddr {IPV4} meta length > 1000 {fault}; }}; }}")


def test_verify_blames_no_move_for_an_old_fault(cluster):
    c = begin(3, addresses_on=2)
    account_write(c)
    large_packets_spoil(c, 1, "drop")
    report = verify(c, MOVE + " --timeout 10")
    assert found(report) == {"request-failed": ["share"]} and "while writing 4 MiB" in report["findings"][0]["text"]
    assert report["failover"]["transferred_bytes"] is None and files(c) == []


@pytest.mark.parametrize("fault, words", [("drop", "NT_STATUS_IO_TIMEOUT, while writing"),
                                          ("@th,4000,32 set 0", "Damaged data")], ids=["lost", "damaged"])
@tries("verify/transfer-failed")
def test_verify_sends_large_packets(cluster, fault, words):
    """Small packets pass, as with a card that merges those which it has to forward"""
    c = begin(3, addresses_on=2)
    account_write(c)
    large_packets_spoil(c, 3, fault)
    report = verify(c, MOVE + " --timeout 10")
    assert found(report) == {"transfer-failed": []} and words in report["findings"][0]["text"]
    assert (report["failover"]["kept_connections"], report["failover"]["transferred_bytes"]) == (2, None)
    c.wait("the test files are gone", lambda: not files(c), 10, 0.5)

    c.sandbox("client", "nft", "delete table bridge wall")
    move(c, IPV4, 2)
    assert "4 MiB have passed each way" in c.sh(1, f"cotdb verify {LOGIN} {MOVE}", 200)
    assert found(verify(c, MOVE)) == {}


def test_turning_it_off(cluster):
    """As service-addresses.md says: clients that are kept are reset, unless their node was emptied"""
    c = begin(2)
    idle = Holder(c, IPV4, has_file=False)
    move(c, IPV4, 2)
    assert f"{c.name(1)} keeps 1" in c.sh(1, "cotdb addresses")
    c.sh(1, f"cotdb addresses empty {c.name(1)} --gentle --yes", 300)
    c.wait("the idle client is let go", idle.is_ended, 20)
    assert " keeps " not in c.sh(1, "cotdb addresses")
    working = Holder(c, IPV4)
    c.set_parameter("p_cotdb", "keep_connections", "false", wait=True)
    c.wait("cotdb's tables are gone", lambda: not tables(c, 1) and not tables(c, 2), 30, 0.5)
    assert working.works() and working.has_lock(1)

    c.set_parameter("p_cotdb", "keep_connections", "true", wait=True)
    wait_keeping(c, IPV4)
    move(c, IPV4, 1)
    assert working.works() and working.server() == [2]
    c.set_parameter("p_cotdb", "keep_connections", "false", wait=True)
    c.wait("the kept client is reset", working.is_ended, 20)
    c.wait("an event says why", lambda: any("keep_connections is off" in text for text in resets(c, 2)), 20, 0.5)
    assert "`keep_connections`" not in [row[0] for row in page.table(page.read("doc/configure.md"), "parameters")]
