# SPDX-License-Identifier: GPL-3.0-or-later
"""Health compares the nodes' clocks. In a domain, a node that is so far off that it refuses tickets gives up its
addresses, unless the others are no better."""
import os
import struct
from unittest import mock

import pytest

from directory import ADDRESS, KRB5_CONF, Directory
from domain_faults import clock_library, clock_options, register_name, shift_clock
from fix_claims import tries
from link import kept_off, where
from setting_up import wait_problems
from smb import Samba, smbd
from test_admission import expect_throughout, health, wait_problem, wait_state
from test_serving import facts

# Passes on the questions that reach port 3890, and changes the century of the answers' time
OTHER_CONTROLLER = f"""
import re, socket
near, far = socket.socket(type=socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
near.bind(("{ADDRESS}", 3890))
far.connect(("{ADDRESS}", 389))
print("ready", flush=True)
while True:
    question, node = near.recvfrom(4096)
    far.send(question)
    near.sendto(re.sub(rb"(?s)(currentTime....)20", rb"\\g<1>21", far.recv(4096)), node)
"""


class ShiftedDirectory(Directory):
    """The controller has a clock of its own, too"""

    def start_controller(self):
        """ldb's modules would bypass a preloaded library"""
        with mock.patch.dict(os.environ, LD_PRELOAD=clock_library(), CLOCK_OFFSET_FILE=self.tmp + "/offset",
                             LDB_MODULES_DISABLE_DEEPBIND="1"):
            super().start_controller()

    def shift_controller(self, seconds):
        with open(self.tmp + "/offset", "r+b") as offset:
            offset.write(struct.pack("q", seconds))


@pytest.mark.seconds(300)
@tries("health/clocks-differ")
def test_without_a_domain():
    with Samba(2, "--token", "3000", *clock_options()) as c:
        wait_problems(c, 1)
        for seconds, words in (60, "60 s ahead of"), (-3600, "60 min behind"):
            shift_clock(c, 2, seconds)
            for k in 1, 2:
                problem = wait_problems(c, k, "clocks-differ")["clocks-differ"]
                assert (problem["nodes"], problem["severity"]) == ([c.name(2)], "warning")
                assert problem["detail"] == f"its clock is {words} that of {c.name(1)}"
        shift_clock(c, 2, 0)
        wait_problems(c, 1)


@pytest.mark.long
@pytest.mark.seconds(1500)
def test_domain():
    def nothing_moves():
        return kept_off(c, 1) == kept_off(c, 2) == []

    def wait_recovery():
        wait_state(c, "domain", "ok", 1, 2, seconds=60)
        c.wait("both nodes take addresses", nothing_moves, 90, 1)
        assert c.logs_in_by_kerberos(1) and c.logs_in_by_kerberos(2)
        assert not {"clocks-differ", "domain-unusable"} & {one["name"] for one in health(c)["problems"]}

    with ShiftedDirectory(2, "--token", "3000", "--param", "share_fault_delay=12s", *clock_options()) as c:
        c.join()
        register_name(c)
        c.start_samba()
        wait_recovery()

        # Kerberos allows five minutes, or what krb5.conf says
        (victim,) = where(c, smbd.ADDRESSES[0])
        for seconds, setting in (240, ""), (600, "clockskew = 900\n"):
            c.write(victim, "/etc/krb5.conf", KRB5_CONF.replace("[realms]", setting + "[realms]"))
            shift_clock(c, victim, seconds)
            wait_problem(c, "clocks-differ", f"{seconds // 60} min ahead of that of the domain controller", victim)
            expect_throughout(4, lambda: facts(c, victim)["domain"]["state"] == "ok")
            assert c.logs_in_by_kerberos(victim)

        c.write(victim, "/etc/krb5.conf", KRB5_CONF)
        assert wait_problem(c, "domain-unusable", "10 min ahead", victim)["severity"] == "critical"
        assert not c.logs_in_by_kerberos(victim)
        c.wait("the addresses leave it", lambda: all(where(c, one) == [3 - victim] for one in smbd.ADDRESSES), 60, 1)
        assert c.logs_in_by_kerberos(3 - victim)
        assert "set the clock" in wait_problem(c, "node-unfit", "10 min ahead", victim)["advice"]
        shift_clock(c, victim, 0)
        wait_recovery()

        # Now the other one has all addresses
        victim = 3 - victim
        shift_clock(c, victim, -600)
        wait_problem(c, "domain-unusable", "10 min behind", victim)
        assert not c.logs_in_by_kerberos(victim)
        shift_clock(c, victim, 0)
        wait_recovery()

        for k in c.nodes:
            shift_clock(c, k, 600)
        wait_state(c, "domain", "clock", 1, 2)
        assert health(c)["status"] == "critical"
        expect_throughout(20, nothing_moves)
        for k in c.nodes:
            shift_clock(c, k, 0)
        wait_recovery()

        c.shift_controller(600)
        wait_state(c, "domain", "clock", 1, 2)
        assert health(c)["status"] == "critical"
        expect_throughout(20, nothing_moves)
        c.shift_controller(0)
        wait_recovery()

        # As if only one of two controllers were off
        (victim,) = where(c, smbd.ADDRESSES[0])
        other = c.start_client("setpriv", "--pdeathsig", "KILL", "python3", "-c", OTHER_CONTROLLER)
        try:
            assert other.stdout.readline() == "ready\n"
            c.sandbox("client", "iptables", "-t", "nat", "-A", "PREROUTING", "-s", c.address(victim), "-p", "udp",
                      "--dport", "389", "-j", "DNAT", "--to-destination", f"{ADDRESS}:3890")
            wait_problem(c, "clocks-differ", "behind that of the domain controller", victim)
            expect_throughout(10, lambda: facts(c, victim)["domain"]["state"] == "ok")
        finally:
            other.kill()
            other.wait()
        assert c.failures(1) == [] and c.fencings() == []

        # As after a boot with a wrong clock: winbindd cannot log in, but the machine account is not to blame
        c.sandbox("client", "iptables", "-t", "nat", "-F", "PREROUTING")
        c.stop_samba()
        shift_clock(c, 2, 600)
        c.sh(2, "net cache flush")
        c.start_samba()
        wait_state(c, "domain", "clock", 2)
