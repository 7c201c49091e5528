# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of Debian's ctdbd with 13.per_ip_routing and a script of its own is migrated as doc/migration.md says. What
the script has got from ctdbd is the measure for ocf:cotdb:events."""
import os
import re

import pytest

from migration import Manual, Old, base, smbd
from operating import places

ADDRESSES = "10.77.0.201", "10.77.0.202"
RECORDER = """#!/bin/sh
echo "$*" >>/var/log/events
{ pwd; readlink /proc/$$/fd/0; env | grep -E '^(CTDB|OCF|HA|PCMK)_' | sort; } >/var/log/environment
[ "$1" != monitor ] || [ ! -e /run/fail ] || { echo "the disk is on fire"; exit 1; }
[ ! -e "/run/hang-$1" ] || sleep 1000
"""
FILES = {
    "public_addresses": "".join(f"{address}/24 eth0\n" for address in ADDRESSES),
    "policy_routing": "".join(f"10.77.0.20{k} 10.77.0.0/24\n" for k in (1, 2, 3)),
    "script.options": "CTDB_PER_IP_ROUTING_CONF=/etc/ctdb/policy_routing\nCTDB_PER_IP_ROUTING_RULE_PREF=100\n"
                      "CTDB_PER_IP_ROUTING_TABLE_ID_LOW=1000\nCTDB_PER_IP_ROUTING_TABLE_ID_HIGH=9000\n",
    "events/legacy/55.site.script": RECORDER,
    "events/notification/site.script": '#!/bin/sh\necho "$1" >>/tmp/notified\n'}
# ctdbd's own recovery has no counterpart, and the others repeat
UNCOMPARED = "startrecovery", "recovered", "monitor", "startipreallocate", "ipreallocated"


class Site(Old):
    CONF = Old.CONF.replace("disabled = true", "disabled = false")
    TUNABLES = Old.TUNABLES + "MonitorInterval = 2\nEventScriptTimeout = 8\n"

    def start_daemons(self):
        for k in self.nodes():
            etc = f"{base.SANDBOX}/nodes/node{k}/root/etc/ctdb"
            for name, text in FILES.items():
                os.makedirs(os.path.dirname(f"{etc}/{name}"), exist_ok=True)
                base.write(f"{etc}/{name}", text, 0o755)
            self.sh(k, "ln -sft /etc/ctdb/events/legacy $(printf '/usr/share/ctdb/events/legacy/%s.script ' "
                       "00.ctdb 10.interface 13.per_ip_routing); install -m 666 /dev/null /tmp/notified")
        super().start_daemons()

    def events(self, k):
        return self.sh(k, "cat /var/log/events").splitlines()

    def routed(self, k):
        """The addresses that have their rule and their route there"""
        rules = re.findall(r"^100:\s+from (\S+) lookup (\S+)", self.sh(k, "ip rule"), re.M)
        return {address for address, table in rules
                if "10.77.0.0/24" in self.run(k, f"ip route show table {table}").stdout}

    def wait_routes(self, what, count=2):
        def follow():
            where = places(self)
            return len(where) == count and all(
                self.routed(k) == held(self.events(k)) == {one for one in where if where[one] == self.name(k)}
                for k in self.nodes())
        self.wait(f"{what}: routes and script follow the addresses", follow, 60, 0.5)


def life(events):
    """What a script has heard: its start, the forms of the calls for addresses, and its stop"""
    events = [line for line in events if line not in UNCOMPARED]
    return events[:3], {re.sub(r"\.20\d ", ".N ", line) for line in events[3:-1]}, events[-1]


def held(events):
    """The addresses that a script has got and not given up. It never gets one twice."""
    addresses = set()
    for name, _, address, _ in (line.split() for line in events if " " in line):
        assert (address in addresses) == (name == "releaseip"), events
        addresses ^= {address}
    return addresses


def migrate(c):
    manual = Manual(c, "Where systemd runs ctdbd")
    manual.next("systemctl disable --now")      # there is no systemd here
    for k in c.nodes():
        c.stop_samba(k)
        c.stop_ctdbd(k)
    before = [(c.events(k), c.sh(k, "cat /var/log/environment")) for k in c.nodes()]
    for k in c.nodes():     # 60.nfs would fail here, and 10.interface would drop the addresses
        c.sh(k, "rm /var/log/events /var/log/environment; "
                "ln -s /usr/share/ctdb/events/legacy/60.nfs.script /etc/ctdb/events/legacy")
        base.write(f"{base.SANDBOX}/nodes/node{k}/root/etc/ctdb/notify.sh", base.read("/etc/ctdb/notify.sh"), 0o755)
    manual.run("mkdir", "cp -a", "cotdb migrate --config", "sh ", "crm_resource --wait")
    c.wait_active()
    manual.run("cotdb migrate --databases", "crm resource start")
    assert "0 errors" in manual.run("cotdb check")
    assert "ocf:cotdb:nfs" in c.sh(1, "cat /etc/ctdbd/pacemaker.sh")
    return before


def notified(c, k):
    return c.sh(k, "uniq /tmp/notified").split()


def check_health(c):
    c.sh(1, "cotdb addresses balance --yes", 200)
    c.sh(1, "touch /run/fail")
    c.wait("the addresses leave a node whose monitor fails", lambda: set(places(c).values()) == {c.name(2)}, 30, 0.5)
    c.wait_routes("after that")
    c.wait("crm_mon says why", lambda: any(
        "55.site failed in monitor: the disk is on fire" in one["exitreason"] for one in c.failures(1)), 10, 0.5)
    c.sh(2, "touch /run/fail")
    c.wait("both are unhealthy", lambda: all(notified(c, k)[-1] == "unhealthy" for k in c.nodes()), 30, 0.5)
    c.settle()
    assert list(places(c).values()) == [c.name(2)] * 2, "no move would help"
    c.sh(1, "rm /run/fail")
    c.sh(2, "touch /run/hang-releaseip")
    c.wait("they go to the node that has recovered, past a script that hangs",
           lambda: list(places(c).values()) == [c.name(1)] * 2, 60, 0.5)
    c.sh(2, "rm /run/fail /run/hang-releaseip; ! pgrep -xf 'sleep 1000'")
    c.wait_routes("after the recovery")
    c.wait("the notifications are ctdbd's", lambda: notified(c, 1) == [
        "init", "setup", "startup", "healthy", "unhealthy", "healthy"], 10, 0.5)


def check_cancelled_monitor(c):
    """Only a cancellation can end the script while ctdbd's limit is off"""
    c.sh(1, "sed -i 's/^8 /100 /' /run/resource-agents/cotdb-events/started; touch /run/hang-monitor")
    pid = c.wait("the monitor hangs", lambda: c.run(1, "pgrep -xf 'sleep 1000'").stdout.strip(), 10, 0.2)
    c.sh(1, f"rm /run/hang-monitor; crm_resource --move -r p_ip1 --node {c.name(2)}")
    c.wait("an address leaves past it", lambda: places(c).get(ADDRESSES[0]) == c.name(2), 20, 0.5)
    c.sh(1, f"! kill -0 {pid} && crm_resource --clear -r p_ip1")
    c.wait_routes("after that")


def check_new_address(c):
    c.sh(1, "cotdb addresses add 10.77.0.203/24 --yes", 200)
    c.wait_routes("with a new address", 3)
    c.sh(1, "cotdb addresses remove 10.77.0.203 --yes", 200)
    c.wait_routes("without it")
    assert "p_ip3" not in c.sh(1, "cibadmin --query --scope configuration")


@pytest.mark.long
@pytest.mark.seconds(900)
def test_migration():
    with Site(2) as c:
        c.wait_routes("under ctdbd")
        for k in c.nodes():
            c.wait("each node has an address", lambda: len(set(places(c).values())) == 2, 60, 0.5)
            c.sh(k, "ctdb disable && ctdb enable")
        before = migrate(c)
        c.wait_routes("under Pacemaker")
        assert all(c.log_in(f"//{address}/{smbd.SHARE}", smbd.USER, smbd.PASSWORD) for address in ADDRESSES)
        check_health(c)
        check_cancelled_monitor(c)
        check_new_address(c)
        c.stop_resource("c_cotdb", wait=True)
        for k, (events, environment) in zip(c.nodes(), before):
            assert life(c.events(k)) == life(events)
            assert {"monitor", "ipreallocated"} <= set(c.events(k)) & set(events)
            assert c.sh(k, "cat /var/log/environment") == environment.replace("file:/var/log/ctdb.log", "syslog")
            assert c.routed(k) == held(c.events(k)) == set()
        assert c.fencings() == []
        c.sh(1, "tail -n 1 /etc/ctdbd/pacemaker.sh | tr -d '#' | sh", 120)
        assert not re.search("events|a_notify", c.sh(1, "cibadmin --query --scope configuration"))
