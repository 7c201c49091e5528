# SPDX-License-Identifier: GPL-3.0-or-later
"""A fault that leaves the connected users working does not cost them their connections at once, or at all
(doc/design/serving.md)."""
import os
import re
import subprocess
import time

import pytest

from crowd import Crowd
from directory import ADDRESS, ADMINISTRATOR, DOMAIN, REALM, SILENCE, Directory
from fix_claims import tries
from harness import TOOL, base, cotdb_status, say
from link import where
from smb import Samba, smbd
from smb2 import socket_outside
from test_admission import configure, expect_throughout, wait_problem, wait_state
from test_serving import facts

pytestmark = pytest.mark.long
SECOND = "10.77.0.253"
SECOND_RUN = f"""
mount -t tmpfs none /run && mount -t tmpfs none /var/log/samba && mount --bind "$0/resolv.conf" /etc/resolv.conf &&
hostname dc2 && export KRB5_CONFIG="$0/krb5.conf" &&
samba-tool domain join {REALM} DC -s /dev/null --targetdir="$0/dc2" --server=dc.{REALM} -U '{DOMAIN}/{ADMINISTRATOR}' \\
    --option='interfaces={SECOND}/24' --option='bind interfaces only=yes' \\
    --option='vfs objects=dfs_samba4 acl_xattr xattr_tdb' || exit
sed -i '/dns forwarder/d' "$0/dc2/etc/smb.conf"
exec samba -i -M single -s "$0/dc2/etc/smb.conf" --option='server services=-dnsupdate -drepl -kcc'
"""
# By these a member finds controllers (ads_dns_query_dcs() and its siblings)
SERVICES = [(f"_{service}._tcp.{site}dc", port) for service, port in (("ldap", 389), ("kerberos", 88))
            for site in ("", "Default-First-Site-Name._sites.")]
# Serves one client at the port of NFS, with a socket for both versions of IP
OTHER_SERVER = """
import socket
server = socket.create_server(("", 2049), family=socket.AF_INET6, dualstack_ipv6=True)
print("ready", flush=True)
server.accept()[0].recv(1)
"""


def gather_addresses(c, k):
    for resource in "p_ip1", "p_ip2":
        c.sh(1, f"crm_resource --ban -r {resource} -N {c.name(3 - k)} && crm_resource --wait && "
                f"crm_resource --clear -r {resource}", 120)
    assert places(c) == [[k], [k]]


def places(c):
    return [where(c, address) for address in smbd.ADDRESSES]


def failing(c, k):
    return [(test["name"], test["stops"]) for test in facts(c, k)["tests"] if test["result"] == "fails"]


@tries("smbcontrol smbd reload-config")
def test_a_full_node_keeps_its_clients():
    with Samba(2, "--token", "3000", "--param", "share_fault_delay=12s") as c:
        gather_addresses(c, 1)
        for k in 1, 2:
            configure(c, k, "max smbd processes = 8")
        server = c.start(1, f"exec python3 -c '{OTHER_SERVER}'")
        assert server.stdout.readline() == "ready\n"
        with socket_outside(c) as other, Crowd(c, smbd.ADDRESSES[0], 12) as crowd:
            other.connect((smbd.ADDRESSES[1], 2049))
            fix = wait_problem(c, "connect-failed", "max smbd processes = 8", 1)["command"]
            assert failing(c, 1) == [("connect", "some")] and 2 < len(crowd.clients) < 12
            expect_throughout(18, lambda: places(c) == [[1], [1]])
            other.close()
            server.communicate(timeout=30)
            c.wait("the idle address moves", lambda: places(c) == [[1], [2]], 30, 1)
            c.sh(1, "sed -i '/max smbd processes/d' /etc/samba/smb.conf")      # smbd does not notice that
            expect_throughout(20, lambda: places(c) == [[1], [2]] and failing(c, 1) == [("connect", "some")])
            c.sh(1, fix)
            c.wait("all clients get in", lambda: len(crowd.clients) == 12, 30, 0.5)
            assert crowd.lost == 0


def test_connected_users_get_the_delay():
    with Samba(2, "--token", "3000", "--param", "share_fault_delay=45s") as c:
        gather_addresses(c, 1)
        wait_state(c, "connect", "ok", 1, 2)
        with Crowd(c, smbd.ADDRESSES[0]) as crowd:
            start = time.monotonic()
            configure(c, 1, "vfs objects = absent")
            c.wait("the idle address moves", lambda: where(c, smbd.ADDRESSES[1]) == [2], 30, 1)
            assert where(c, smbd.ADDRESSES[0]) == [1] and crowd.lost == 0
            assert failing(c, 1) == [("connect", "logins")]
            c.wait("the other one follows", lambda: crowd.lost and crowd.clients, 60, 0.5)
            assert time.monotonic() - start > 45 and places(c) == [[2], [2]]
        assert c.fencings() == []


@pytest.fixture
def two_controllers():
    def answers():
        assert second.poll() is None, base.read(c.directory + "/out2")
        listening = c.client("ss", "-Htln").stdout
        return all(f"{SECOND}:{port} " in listening for port in (53, 88, 389, 445))

    with Directory(2, "--token", "3000") as c:
        c.join()
        for name, port in SERVICES:     # the second controller's own update has too short a timeout for a busy machine
            c.sandbox("client", "samba-tool", "dns", "add", ADDRESS, "_msdcs." + REALM, name, "SRV",
                      f"dc2.{REALM} {port} 0 100", "-s", c.conf, "--use-kerberos=off",
                      "-U", f"{DOMAIN}/{ADMINISTRATOR}")
        device = c.client("ip", "-o", "address", "show", "to", ADDRESS).stdout.split()[1]
        c.sandbox("client", "ip", "address", "add", SECOND + "/24", "dev", device)
        with open(c.directory + "/out2", "w") as out:
            second = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", TOOL, "client", "unshare", "--mount", "--pid", "--uts", "--fork",
                 "--kill-child", "--mount-proc", "sh", "-c", SECOND_RUN, c.directory],
                stdin=subprocess.DEVNULL, stdout=out, stderr=out, env={**os.environ, "TMPDIR": "/tmp"})
        try:
            c.wait("the second controller answers", answers, 400, 5)
            for k in c.nodes:
                c.write(k, "/etc/resolv.conf", f"nameserver {ADDRESS}\nnameserver {SECOND}\n")
                c.sh(k, "net cache flush")
            c.start_samba()
            yield c
        finally:
            second.kill()
            second.wait()


@pytest.mark.seconds(1200)
def test_the_second_controller_takes_over(two_controllers):
    def controller():
        return re.findall(r'connection to "(\w+)\S*" succeeded', c.run(victim, "wbinfo --ping-dc", 120).stdout)

    c = two_controllers
    wait_state(c, "domain", "ok", 1, 2)
    before = places(c)
    victim, = before[0]
    first, = controller()
    c.sh(1, "chmod 777 /clusterfs/" + smbd.SHARE)
    with Crowd(c, smbd.ADDRESSES[0], login=f"{DOMAIN}/{ADMINISTRATOR}") as crowd:
        assert crowd.clients
        for rule in SILENCE:
            c.sandbox("client", "iptables", "-A", *rule.replace(ADDRESS, SECOND if first == "dc2" else ADDRESS).split(),
                      "-s", c.address(victim))
        start = time.monotonic()
        c.wait("the node notices", lambda: failing(c, victim) == [("domain", "logins")], 30, 1)
        wait_state(c, "domain", "ok", victim, seconds=120)
        say(f"measured: the domain works again after {time.monotonic() - start:.0f} s")
        assert controller() not in ([], [first]) and c.logs_in(smbd.ADDRESSES[0], 60)
        expect_throughout(20, lambda: where(c, smbd.ADDRESSES[0]) == [victim])
        assert crowd.lost == 0
    c.wait("no node is held to be unfit", lambda: not cotdb_status(c, 1)["not_serving"], 60, 1)
