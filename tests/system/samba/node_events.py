# SPDX-License-Identifier: GPL-3.0-or-later
"""node_events.py: those events of doc/handles.md that are caused in the same way for every kind of client. The client
uses the address of p_ip1, which is on the node `own`."""
from harness import base
import smbd

WAIT = "crm_resource --wait --timeout 90s"


def holder(c, address):
    """The number of the node that has it"""
    return int(c.alias(smbd.where(address)).removeprefix("node"))


def switch_on(c):
    for node in base.request("status"):
        if node["state"] == "off":
            c.sandbox("start", node["name"])


def wait_served(c):
    """Until the CIB shows that all nodes run smbd. That is 5 s after attrd_updater does, and meanwhile Pacemaker takes
    an address away again from a node that has just started smbd."""
    query = """cibadmin --query --xpath '//nvpair[@name="smbd-p_smbd"]'"""
    c.wait("all nodes serve", lambda: c.run(1, query).stdout.count('value="1"') == c.n, 60, 0.5)


def move(c, resource, to):
    wait_served(c)
    c.sh(to, f"crm_resource --move -r {resource} -N {c.name(to)} && {WAIT} && crm_resource --clear -r {resource}", 120)


def lose_other(c, own, other):
    before = len(c.fencings())
    c.power_loss(other)
    c.wait("it is fenced", lambda: f"node{other}" in [whom for _, whom in c.fencings()[before:]], 30)


def lose_all(c, own, other):
    c.power_loss(*range(1, c.n + 1))
    switch_on(c)


def typed(command):
    return lambda c, own, other: c.sh(own, command.format(own=c.name(own)), 200)


def crash_cotdb(c, own, other):
    """smbd goes on with the records of its node until the supervisor has retired them"""
    engine = c.daemon(own)["engine_pid"]
    c.sh(own, f"kill -KILL {engine}")
    c.wait("there is a new engine", lambda: c.active_anew(own, engine), 30)


EVENTS = {
    "another node loses power": lose_other,
    "its address moves": lambda c, own, other: move(c, "p_ip1", other),
    "its node goes on standby": typed(f"crm_standby -N {{own}} -v on && {WAIT} && crm_standby -N {{own}} -v off"),
    "smbd restarts on its node": typed("crm_resource --restart -r c_smbd --node {own}"),
    "smbd restarts on all nodes": typed("crm_resource --restart -r c_smbd"),
    "cotdb crashes on its node": crash_cotdb,
    "its node loses power": lambda c, own, other: c.power_loss(own),
    "cotdb restarts on all nodes": typed("crm_resource --restart -r c_cotdb"),
    "all nodes lose power": lose_all,
}


def cause(c, event, own, other):
    next(act for text, act in EVENTS.items() if event.startswith(text))(c, own, other)
