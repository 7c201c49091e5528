# SPDX-License-Identifier: GPL-3.0-or-later
"""setup turns keep_connections on, check says where it cannot work, and verify proves it on the network."""
import json

import pytest

from keeping import IPV4, Holder, begin, sources_filtered, wait_keeping
from operating import cotdb, engines
from verifying import account_write, found, verify
import setting_up

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]

MOVE = f"share --failover --yes --address {IPV4}"


def obstacles(c):
    findings = json.loads(c.run(1, "cotdb check --json", 120).stdout)["findings"]
    return [(one["severity"], one["text"]) for one in findings if one["rule"] == "cannot-keep"]


def expect_obstacle(c, words, severity="warning"):
    c.wait(f"check says: {words}", lambda: any(words in text and kind == severity for kind, text in obstacles(c)),
           20, 1)


def test_setup_and_check(cluster):
    c = setting_up.begin(cluster, 2)
    assert "keep_connections=true" in c.sh(1, setting_up.SETUP + " --keep-connections --dry-run --output crm", 200)
    setting_up.prepare_by_hand(c)
    setting_up.answer(c, 1, setting_up.SETUP + " --yes")
    before = engines(c)
    assert len(setting_up.answer(c, 1, "cotdb setup --keep-connections --yes")["plan"]) == 1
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


def test_verify_with_two_nodes(cluster):
    c = begin(2, addresses_on=2)
    account_write(c)
    assert found(verify(c, MOVE)) == {"keeping-untested": []}
    holder = Holder(c, IPV4)
    report = verify(c, "share --failover --yes")
    assert found(report) == {} and report["failover"]["kept_connections"] == 1 and holder.works()

    # One of two clients is switched off
    gone, stays = Holder(c, IPV4), Holder(c, IPV4)
    c.sandbox("client", "iptables", "-A", "INPUT", "-p", "tcp", "--dport", str(gone.port), "-j", "DROP")
    assert found(verify(c, MOVE)) == {"partly-kept": []} and stays.works()


def test_verify_with_three_nodes(cluster):
    c = begin(3, addresses_on=2)
    account_write(c)
    report = verify(c, MOVE)
    assert found(report) == {} and report["failover"]["to"] == c.name(3) and report["failover"]["kept_connections"] == 1

    # The new node may not send from a client's address
    with sources_filtered(c, 2, c.address(1)):
        report = verify(c, MOVE)
    assert found(report) == {"not-kept": []} and "no answer from the client" in report["findings"][0]["text"]
