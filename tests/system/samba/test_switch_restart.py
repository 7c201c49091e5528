# SPDX-License-Identifier: GPL-3.0-or-later
"""The clients' switch restarts, and IPaddr2 fails without a link, as it does from resource-agents 4.17 on. With an
older one, a wrapper adds that behaviour; `tests/run --release unstable` meets the real one."""
import json
import shlex

import pytest

from fix_claims import tries
from link import Watch, plug, where
from setting_up import answer, begin, prepare_by_hand, wait_problems

pytestmark = pytest.mark.long

AGENT = "/usr/lib/ocf/resource.d/heartbeat/IPaddr2"
WRAPPER = """#!/bin/sh
new='<parameter name="check_link_status"><longdesc lang="en"/><shortdesc lang="en"/>'
new=$new'<content type="string" default="true"/>'
[ "$1" != meta-data ] || { /run/agent/IPaddr2 meta-data | sed "s|</parameters>|$new</parameter>&|"; exit; }
/run/agent/IPaddr2 "$@" || exit
[ "$OCF_RESKEY_check_link_status" = false ] || [ "$(cat /sys/class/net/lan/carrier)" = 1 ] ||
    case $1 in monitor) exit 5 ;; start) exit 1 ;; esac
"""
ADDRESSES = {f"p_ip{i}": f"10.88.0.21{i}" for i in (1, 2, 3, 4)}
NEW, OLD = ("p_ip1", "p_ip4"), ("p_ip2", "p_ip3")       # by setup and by `addresses add`; as release 0.6 made them
SETUP = "cotdb setup --name files --share projects=/clusterfs/projects --address 10.88.0.211-213/24"
NODES = 1, 2


def findings(c, rule):
    return [f for f in json.loads(c.run(1, "cotdb check --json").stdout)["findings"] if f["rule"] == rule]


def named(c, rule):
    return [(f["text"].rpartition(": ")[2], f["severity"]) for f in findings(c, rule)]


def failed(c):
    return {row["op_key"].partition("_monitor")[0].partition("_start")[0] for row in c.failures(1)}


def switch_restart(c, victims):
    """The links stay away until these addresses have failed. Their monitors run no more often than the others."""
    for k in NODES:
        c.sh(k, "ip link set lan-cable down")
    c.wait("the addresses that check the link fail", lambda: failed(c) >= set(victims), 30, 0.5)
    c.settle()
    assert f"has {ADDRESSES[NEW[0]]}, but no link" in c.output(1, "cotdb health", (2,))
    for k in NODES:
        c.sh(k, "ip link set lan-cable up")


def changes(watches, resources):
    return [event for watch in watches for one in resources for event in watch.events(ADDRESSES[one])]


def forget(watches):
    for watch in watches:
        watch.forget()


@tries("check/address-retry", "check/address-link-check")
def test_switch_restart(cluster):
    c = begin(cluster, 2)
    for k in NODES:
        c.sh(k, f"{plug('lan')} && ip address add 10.88.0.{k}/24 dev lan")
        c.sh(k, f"""set -e; grep -q check_link_status {AGENT} && exit; mkdir /run/agent; cp {AGENT} /run/agent
            printf %s {shlex.quote(WRAPPER)} >/run/agent/new; chmod +x /run/agent/new
            mount --bind /run/agent/new {AGENT}""")
    prepare_by_hand(c, SETUP)
    answer(c, 1, SETUP + " --yes")
    c.sh(2, "cotdb addresses add 10.88.0.214", 200)
    assert findings(c, "address-retry") == findings(c, "address-link-check") == []
    # As when the example is loaded again, for its new settings
    untied = c.sh(1, "cibadmin --query | sed '/<resource_ref id=.p_ip4./d' >/tmp/cib && cotdb check --cib /tmp/cib")
    assert [line.split(":")[0] for line in untied.splitlines() if "p_ip4 must run with" in line] == ["warning"]
    migrated = c.sh(1, "set -e; mkdir /tmp/old; cd /tmp/old; cp /etc/ctdb/nodes .; : >ctdb.conf; "
                       "echo 10.88.0.220/24 lan >public_addresses; cotdb migrate --config=/tmp/old")
    address = migrated[migrated.index("primitive p_ip1"):].partition(" op ")[0]
    assert "check_link_status=false" in address and "failure-timeout=30s" in address

    for one in OLD:
        c.change(f"crm_resource -r {one} -d check_link_status", f"crm_resource -r {one} --meta -d failure-timeout")
    for one in ADDRESSES:
        c.set_monitor(one, "interval", "3s" if one in OLD else "1s")
    c.settle()
    assert named(c, "address-retry") == [("p_ip2", "warning"), ("p_ip3", "warning")]
    wait_problems(c, 2, "config-warning")

    watches = [Watch(c, k) for k in NODES]
    c.sh(1, findings(c, "address-retry")[0]["cure"])
    assert answer(c, 1, SETUP + " --yes")["plan"] == ["Pacemaker: set the meta attribute failure-timeout on p_ip3"]
    c.settle()
    assert changes(watches, ADDRESSES) == [] and findings(c, "address-retry") == []
    assert not answer(c, 1, SETUP + " --yes")["changed"]

    # Without a failure-timeout, the second restart would ban an address from its last node
    for _ in NODES:
        switch_restart(c, OLD)
        c.wait("they run again, and no failure is left",
               lambda: not failed(c) and all(where(c, ADDRESSES[one]) for one in OLD), 60, 1)
    assert changes(watches, NEW) == [] and changes(watches, OLD) != []

    for one, text in ("p_ip2", "p_ip2 and 1 more; fix this one, then check again"), ("p_ip3", "p_ip3"):
        assert named(c, "address-link-check") == [(text, "info")]
        forget(watches)
        warning, _, commands = findings(c, "address-link-check")[0]["cure"].partition(": ")
        assert "resets its clients" in warning
        c.change(commands, wait=True)
        assert [other for other in ADDRESSES if changes(watches, [other])] == [one]
    assert findings(c, "address-link-check") == []
    wait_problems(c, 2)
