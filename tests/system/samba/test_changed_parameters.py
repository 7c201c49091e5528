# SPDX-License-Identifier: GPL-3.0-or-later
"""The service addresses stay while a changed parameter restarts smbd on all nodes. Otherwise they stop before smbd."""
import xml.etree.ElementTree as ET

import pytest

from operating import OPTIONS, SERVED, places, smbd

NODES = 1, 2
ADDRESSES = "p_ip1", "p_ip2"


def calls(c, k, *resources):
    """{resource: (its last action on that node, the number of that call)}. A node numbers its calls in turn."""
    state = ET.fromstring(c.sh(1, f"cibadmin --query --xpath \"//node_state[@uname='{c.name(k)}']\""))
    ops = {name: state.find(f".//lrm_rsc_op[@id='{name}_last_0']") for name in resources}
    return {name: (op.get("operation"), int(op.get("call-id"))) for name, op in ops.items()}


def running(c, k):
    return [name for name, (action, _) in calls(c, k, *ADDRESSES).items() if action == "start"]


def is_served(c, k):
    return 'value="1"' in c.output(1, SERVED.format(c.name(k)), (0, 105))     # 105: no such object


def wait_serving(c):
    c.wait("all nodes serve", lambda: all(is_served(c, k) for k in NODES), 60, 0.5)
    c.settle()


def check_addresses_stay(c, resource, name, value):
    def others():
        return places(c), [calls(c, k, *ADDRESSES, "p_follower") for k in NODES]

    before, servers = others(), [calls(c, k, "p_smbd") for k in NODES]
    c.set_parameter(resource, name, value, wait=True)
    wait_serving(c)
    assert all(calls(c, k, "p_smbd") != was for k, was in zip(NODES, servers)), "smbd has restarted on all nodes"
    assert others() == before


def check_addresses_stop_first(c, nodes, stop):
    had = {k: running(c, k) for k in nodes}
    assert any(had.values())
    stop()
    for k in nodes:
        last = calls(c, k, "p_smbd", *had[k])
        assert {action for action, _ in last.values()} == {"stop"} and max(last, key=last.get) == "p_smbd", last
        c.wait("the attribute is deleted", lambda: not is_served(c, k), 10, 0.5)


def check_standby(c):
    k = next(k for k in NODES if running(c, k))
    check_addresses_stop_first(c, [k], lambda: c.standby(k, wait=True))
    c.online(k, wait=True)
    wait_serving(c)


def check_reload(c):
    """Both agents have a parameter named address, and only that of smbd is reloadable."""
    c.set_parameter("p_smbd", "address", "127.0.0.1")
    c.set_parameter("p_cotdb", "cache_time", "4min", wait=True)
    check_standby(c)


def check_refresh(c):
    """After a probe Pacemaker takes the changed parameter to be in effect, and restarts nothing."""
    c.set_property("maintenance-mode", "true", wait=True)
    c.set_parameter("p_smbd", "options", "--debuglevel=0")
    c.change("crm_resource --refresh -r p_smbd")
    c.wait("smbd is probed", lambda: c.sh(1, "cibadmin --query --scope status").count(
        'id="p_smbd_last_0" operation_key="p_smbd_monitor_0"') == len(NODES), 60, 0.5)
    c.settle()
    c.set_property("maintenance-mode", "false", wait=True)
    assert [calls(c, k, "p_smbd")["p_smbd"][0] for k in NODES] == ["monitor"] * len(NODES)
    check_addresses_stop_first(c, NODES, lambda: c.stop_resource("c_smbd", wait=True))


def check_probe_of_stopped(c):
    c.sh(1, "attrd_updater --name smbd-p_smbd --update 1")
    c.wait("the attribute is set", lambda: is_served(c, 1), 10, 0.5)
    c.change("crm_resource --refresh -r p_smbd")
    c.wait("the probe deletes it", lambda: not is_served(c, 1), 30, 0.5)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_addresses(cluster):
    c = cluster(2, *OPTIONS)
    c.configure("primitive p_follower ocf:pacemaker:Dummy", "colocation l_follower inf: p_follower p_ip1",
                "order o_follower Mandatory: p_ip1 p_follower", wait=True)
    if not all(running(c, k) for k in NODES):
        c.change("crm_resource --move -r p_ip2", "crm_resource --wait", "crm_resource --clear -r p_ip2", wait=True)
    assert len(set(places(c).values())) == len(smbd.ADDRESSES)
    check_addresses_stay(c, "p_smbd", "options", "--debuglevel=1")
    check_addresses_stay(c, "p_cotdb", "port", 4380)
    check_reload(c)
    check_refresh(c)
    check_probe_of_stopped(c)
