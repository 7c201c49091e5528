# SPDX-License-Identifier: GPL-3.0-or-later
"""Where Pacemaker's configuration forbids a fencing, `cotdb health` prints how to continue. That is tried for each row
of lib/veto.def, and for the waits that have a fix of their own."""
import pytest

from admin import configure
from fix_cases import Cases, make
from fix_reader import Reader
import smbd       # of the sandbox, which harness.py knows the way to

CASES = Cases("veto")
case = CASES.add
COMMAND = r"(?<=to continue: )[^,]*"
MANAGED = "crm_resource -r {} --meta -p is-managed -v {}".format


def follow(r, veto, pattern=COMMAND, fenced=True):
    """Afterwards node2 comes back"""
    before = len(r.c.fencings())
    problem = r.read(1, "fencing-pending", "to continue", "advice")
    assert (problem["detail"], len(r.c.fencings())) == (veto, before)
    r.enter(1, r.part(problem["advice"], pattern).replace("RESOURCE", "c_cotdb"))
    r.expect_fixed(1, "fencing-pending", serving=(1,))
    assert (len(r.c.fencings()) > before) == fenced
    r.fixed.add(veto)


def recover(r, command="true"):
    r.c.sh(1, command)
    r.c.wait_active()
    r.c.sh(1, "crm_resource --cleanup")


def node_is_lost(r, veto, forbid):
    configure(r.c, 1, forbid)
    r.c.kill(2)
    follow(r, veto)


def daemon_dies(r, veto, forbid):
    configure(r.c, 1, forbid)
    make(r, "engine-and-supervisor", 2)
    follow(r, veto)


@case("vetoes", "fencing-disabled", "crm_attribute -D", "crm_attribute -n")
def _(r):
    node_is_lost(r, "fencing-disabled", "crm_attribute --name stonith-enabled -v false")
    recover(r)


@case("vetoes", "maintenance-mode", "crm_attribute -n")
def _(r):
    node_is_lost(r, "maintenance-mode", "crm_attribute --name maintenance-mode -v true")
    recover(r)


@case("vetoes", "node-maintenance", "crm_attribute -D")
def _(r):
    daemon_dies(r, "node-maintenance", f"crm_attribute --node {r.c.name(2)} --name maintenance -v on")
    recover(r)


@case("vetoes", "nothing-managed", "crm_resource --meta")
def _(r):
    default = "crm_attribute --type rsc_defaults --name is-managed"
    configure(r.c, 1, f"for ip in p_ip1 p_ip2; do crm_resource --ban -r $ip -N {r.c.name(2)}; done")
    node_is_lost(r, "nothing-managed", default + " -v false")
    recover(r, default + " --delete && crm_resource --clear -r p_ip1 && crm_resource --clear -r p_ip2")


@case("vetoes", "unmanaged", "crm_resource --meta")
def _(r):
    daemon_dies(r, "unmanaged", MANAGED("c_cotdb", "false"))
    recover(r)


@case("vetoes", "on-fail", "stonith_admin --reboot")
def _(r):
    r.c.set_monitor("p_cotdb", "on-fail", "block")
    daemon_dies(r, "on-fail", "true")
    r.c.set_monitor("p_cotdb", "on-fail", "fence")
    recover(r)


@case("vetoes", "rule", "stonith_admin --reboot")
def _(r):
    daemon_dies(r, "rule", """cibadmin --create --scope crm_config --xml-text '<cluster_property_set id="at" score="9">
        <rule id="at-rule" score="1"><date_expression id="at-date" operation="gt" start="2099-01-01"/></rule>
        <nvpair id="at-mode" name="maintenance-mode" value="true"/></cluster_property_set>'""")
    recover(r, """cibadmin --delete --xml-text '<cluster_property_set id="at"/>'""")


@case("vetoes", "daemon-stopped", "crm_standby -D")
def _(r):
    """The daemon dies while it is not managed, and a refresh then finds it stopped"""
    name = r.c.name(2)
    configure(r.c, 1, MANAGED("c_cotdb", "false"))
    make(r, "engine-and-supervisor", 2)
    configure(r.c, 1, f"crm_standby -N {name} -v on && crm_resource --refresh --resource c_cotdb --node {name}")
    configure(r.c, 1, MANAGED("c_cotdb", "true"))
    follow(r, "daemon-stopped", "crm_standby [^,]*", fenced=False)
    recover(r)


@case("vetoes", "stopped", "cotdb confirm-off")
def _(r):
    """Pacemaker would wait for ever to unmount the filesystem under an unmanaged daemon"""
    configure(r.c, 1, MANAGED("c_cotdb", "false") + " && " + MANAGED("c_fs", "false"))
    r.c.sh(2, "systemctl stop pacemaker", 200)
    r.c.kill(2, hold=True)
    follow(r, "stopped", "cotdb confirm-off .*", fenced=False)
    r.c.sandbox("start", "node2")
    r.c.sandbox("wait", "--no-daemon")
    recover(r, MANAGED("c_fs", "true") + " && " + MANAGED("c_cotdb", "true"))


@case("vetoes", "startup-fencing", "stonith_admin --reboot")
def _(r):
    """node1 starts alone after a power loss"""
    configure(r.c, 1, "crm_attribute --name startup-fencing -v false")
    r.c.power_loss(1, 2)
    r.c.sandbox("start", "node1")
    r.c.wait("Pacemaker runs", lambda: r.c.run(1, "cibadmin --query").returncode == 0, 30, 1)
    r.c.sh(1, "corosync-cmapctl -s quorum.cancel_wait_for_all u8 1")
    r.enter(1, r.part(r.read(1, "node-inactive", "startup-fencing is false", "detail")["detail"], COMMAND))
    r.expect_fixed(1, "node-inactive", serving=(1,))
    r.fixed.add("startup-fencing")
    r.c.sandbox("start", "node2")
    recover(r, "crm_attribute --name startup-fencing --delete")


@case("vetoes", "", "ctdb setvar")
def _(r):
    r.c.sh(1, "ctdb setvar AllowClientDBAttach 0")
    with r.c.start(1, "timeout 200 pdbedit --list") as waiter:
        r.enter(1, r.part(r.read(1, "long-wait", "ctdb setvar", "advice")["advice"], "ctdb setvar .*"))
        assert smbd.USER in waiter.stdout.read()
    r.expect_fixed(1, "long-wait")


@pytest.mark.long
@pytest.mark.seconds(1200)
def test_fixes(cluster):
    c = cluster(2, "--samba", "--token", "3000", "--timeout", "150")
    c.set_monitor("p_cotdb", "interval", "1h")        # Pacemaker is not to notice a daemon's end
    CASES.run("vetoes", Reader(c))
