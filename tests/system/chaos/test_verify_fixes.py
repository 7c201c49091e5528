# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixes of `cotdb verify` are tried. Their commands show the cause, and after the repair verify passes.
filesystems/verify-updates has those for lost updates."""
import os
import sys

import pytest

from fix_cases import Cases, online, standby
from fix_reader import Checker
from harness import base

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../samba")
from directory import DOMAIN, PASSWORD, REALM, Directory                        # noqa: E402
from verifying import LOGIN, account_write, configure, smbd, verify             # noqa: E402

CASES = Cases("verify")
case = CASES.add
MOVE = f"share --failover --yes --address {smbd.ADDRESSES[0]}"
DCERPCD = base.libexec("samba/samba-dcerpcd")


class Verifier(Checker):
    def fixes(self, names, arguments="share", **how):
        """Of these findings"""
        found = {one["name"]: one["fix"] for one in verify(self.c, arguments, **how)["findings"]}
        self.seen.update(names.split())
        return "\n".join(found[name] for name in names.split())

    def expect_passed(self, arguments="share"):
        assert verify(self.c, arguments)["result"] == "ok"
        for name in list(self.seen):
            self.note_fixed(name)

    def expect_content(self):
        """verify has passed, as a client"""


def differs(names, fault, shows):
    @case("shares", names, "testparm -s")
    def _(r):
        r.c.sh(2, "install -d -o smbuser /run/local")
        configure(r.c, (2,), fault)
        r.do(r.fixes(names), "testparm -s", 2, shows)
        configure(r.c, (2,))
        r.expect_passed()


differs("share-missing", "[share]\npath = /nowhere", "/nowhere")
differs("open-not-refused lock-not-refused oplock-not-broken",
        "[share]\nvfs objects = fileid\nfileid:algorithm = hostname", "hostname")


@case("shares", "access-differs", "id")
def _(r):
    r.c.sh(2, f"sed -i '/^smbuser:/s/:{smbd.UID}:/:5999:/' /etc/passwd && net cache flush")
    r.do(r.fixes("access-differs"), "id USER", 2, "uid=5999", USER=smbd.USER)
    r.c.sh(2, f"sed -i '/^smbuser:/s/:5999:/:{smbd.UID}:/' /etc/passwd && net cache flush")
    r.expect_passed()


@case("shares", "not-shared access-denied")
def _(r):
    r.c.sh(2, "install -d -o smbuser /run/local")
    configure(r.c, (1,), "[share2]\nvalid users = root")
    configure(r.c, (2,), "[share]\npath = /run/local\n[share2]\nvalid users = root")
    fixes = r.fixes("not-shared access-denied", "share share2")
    assert "the same path" in fixes and "check valid users" in fixes
    configure(r.c, (1, 2))
    r.expect_passed("share share2")


@case("shares", "write-denied", "cotdb verify")
def _(r):
    r.c.sh(1, "chmod 755 /clusterfs")
    configure(r.c, (1, 2), "[top]\npath = /clusterfs\nread only = no")
    command = r.part(r.fixes("write-denied", "top"), "cotdb verify [^,]*")
    r.do(command.replace("-U USER", LOGIN), ".*", shows="users can work", SHARE="top", DIRECTORY="share")
    r.expect_passed("top/share")


@case("shares", "no-home", "getent")
def _(r):
    configure(r.c, (1, 2), "[homes]\nread only = no")
    r.do(r.fixes("no-home", "homes"), "getent passwd USER", shows=":/:", USER=smbd.USER)
    for k in 1, 2:
        r.c.sh(k, "install -d -o smbuser /clusterfs/home && sed -i '/^smbuser:/s,:/:,:/clusterfs/home:,' /etc/passwd")
    r.expect_passed("homes")
    configure(r.c, (1, 2))


@case("shares", "login-refused login-not-tried")
def _(r):
    account_write(r.c, password="wrong")
    assert "Check the password" in r.fixes("login-refused login-not-tried")
    account_write(r.c)
    r.expect_passed()


@case("shares", "request-failed")
def _(r):
    configure(r.c, (1, 2), "[share]\nveto files = /*.tmp/")
    assert "veto files" in r.fixes("request-failed")
    configure(r.c, (1, 2))
    r.expect_passed()


@case("shares", "unreachable", "cotdb health")
def _(r):
    rule = "INPUT -p tcp --dport 445 -j REJECT"
    r.c.sh(2, "iptables -I " + rule)
    fix = r.fixes("unreachable")
    r.do(fix, "cotdb health", shows="SMBD", may_fail=True)
    assert "port 445 is open" in fix
    r.c.sh(2, "iptables -D " + rule)
    r.expect_passed()


@case("shares", "no-answer given-up")
def _(r):
    many = "".join(f"[many{i}]\npath = /clusterfs/share\nread only = no\n" for i in range(16))
    configure(r.c, (1,), many)
    configure(r.c, (2,), many.replace("read only = no", "read only = no\npreexec = flock /run/gate true"))
    with r.c.start(2, "flock /run/gate sh -c 'echo held; cat'") as gate:
        assert gate.stdout.readline() == "held\n"
        assert "name only the other shares" in r.fixes("no-answer given-up", "--timeout 8s share 'many*'")
        r.expect_passed("share")
    configure(r.c, (1, 2))


@case("shares", "shares-unlisted")
def _(r):
    r.c.sh(2, f"mount --bind /bin/false {DCERPCD}; kill $(pidof samba-dcerpcd) || true")
    assert "name the shares" in r.fixes("shares-unlisted", "")
    r.expect_passed("share")
    r.c.sh(2, "umount --lazy " + DCERPCD)
    r.expect_passed("")


@case("shares", "node-inactive failover-not-tried")
def _(r):
    standby(r, 2)
    r.c.settle()
    fixes = r.fixes("node-inactive failover-not-tried", MOVE)
    assert "when it is online" in fixes and "Bring another node online" in fixes
    online(r, 2)
    r.c.settle()
    r.expect_passed(MOVE)


@case("shares", "", "cotdb addresses")
def _(r):
    r.do(r.c.run(1, f"cotdb verify {LOGIN} --failover --yes --address 192.0.2.1").stderr, "cotdb addresses",
         shows=smbd.ADDRESSES[0])


@case("shares", "failover-failed", "crm_mon -1rf")
def _(r):
    """The address does not start on the other node"""
    agent, other = "/usr/lib/ocf/resource.d/heartbeat/IPaddr2", 1 + (smbd.where(smbd.ADDRESSES[0]) == r.c.name(1))
    r.c.sh(other, f"sed '1a test $1 = start && exit 1' {agent} >/tmp/agent && chmod +x /tmp/agent && "
                  f"mount --bind /tmp/agent {agent}")
    r.do(r.fixes("failover-failed", MOVE), "crm_mon -1rf", shows="fail-count")
    r.c.sh(other, f"umount --lazy {agent} && crm_resource --cleanup")
    r.c.settle()
    r.expect_passed(MOVE)


@case("shares", "constraint-left", "cibadmin --delete-all")
def _(r):
    """The command is read from a narrow terminal, and has to be on one line there"""
    r.c.sh(1, """mkdir /tmp/bin
                 printf '#!/bin/sh\\n[ $1 != --delete-all ] && exec /usr/sbin/cibadmin "$@"' >/tmp/bin/cibadmin
                 chmod +x /tmp/bin/cibadmin""")
    r.seen.add("constraint-left")
    screen = r.enter(1, f"stty cols 60; PATH=/tmp/bin:$PATH cotdb verify {LOGIN} {MOVE} --timeout 10s",
                     "(constraint-left)", may_fail=True)
    r.do(screen, r"cibadmin --delete[^\r\n]*")
    assert "cotdb-temporary" not in r.c.sh(1, "cibadmin --query --scope constraints")
    r.c.settle()
    r.expect_passed(MOVE)


@case("domain", "login-refused", "wbinfo -t", "wbinfo --ping-dc")
def _(r):
    """The domain controller does not answer"""
    r.c.cut_controller()
    r.do(r.fixes("login-refused", "share --timeout 10s"), "wbinfo --ping-dc", shows="failed", may_fail=True)
    r.c.cut_controller(False)
    for k in r.everybody():
        r.c.wait("a user of the domain logs in", lambda: r.c.logs_in(r.address(k)), 60, 1)
    account_write(r.c, "Administrator", "wrong", f"domain = {DOMAIN}\\n")
    r.do(r.fixes("login-refused", "share --kerberos"), "wbinfo -t", shows="succeeded")
    account_write(r.c, "Administrator", PASSWORD, f"domain = {DOMAIN}\\n")
    r.expect_passed("share --kerberos")


@pytest.mark.long
@pytest.mark.seconds(900)
def test_shares(cluster):
    c = cluster(2, "--samba", "--device-ids", "--token", "3000", "--timeout", "150")
    account_write(c)
    CASES.run("shares", Verifier(c))


@pytest.mark.long
@pytest.mark.seconds(900)
def test_domain():
    with Directory(2, "--token", "3000") as c:
        c.join()
        c.start_samba()
        c.sh(1, f"net ads dns register cluster.{REALM} {' '.join(smbd.ADDRESSES)} --force -P")
        c.sh(1, "chmod 1777 /clusterfs/share")
        account_write(c, "Administrator", PASSWORD, f"domain = {DOMAIN}\\n")
        CASES.run("domain", Verifier(c))
