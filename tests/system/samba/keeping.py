# SPDX-License-Identifier: GPL-3.0-or-later
"""keeping.py: clusters with keep_connections, and clients that notice whether they have kept theirs."""
import contextlib
import json
import os
import select
import socket
import struct
import subprocess
import sys
from collections.abc import Iterator

from harness import cotdb_status
from link import where
from smb import Samba, smbd
from smb2 import DIRECTORY, OK, Connection, socket_outside
import smb3     # of the sandbox, which smb.py knows the way to

OPTIONS = "--token", "3000", "--param", "keep_connections=true"
FORWARDER = "/usr/libexec/cotdb/cotdb-forward"
IPV4, IPV6 = smbd.ADDRESSES[0], "fd77::201"
RESOURCES = {IPV4: "p_ip1", smbd.ADDRESSES[1]: "p_ip2", IPV6: "p_ip3"}
FAR_MTU, ARP, CHANGE_NOTIFY, LIST = 1280, 0x806, 15, 1
PROOF_S = 4     # after a move, the old node has tested its connections
ARP_SOCKET = f"""from socket import *
send_fds(socket(fileno=0), [b"."], [socket(AF_PACKET, SOCK_DGRAM, htons({ARP})).detach()])"""
# Makes a network namespace behind the clients' one, and passes four sockets of each family from there
FAR = """
import ctypes, os, socket
near = os.open("/proc/self/ns/net", os.O_RDONLY)
os.set_inheritable(near, True)
assert ctypes.CDLL(None).unshare(0x40000000) == 0
assert os.system(f'''set -e; ip link add far up type veth peer name near netns /proc/self/fd/{near}
ip address add 10.78.0.2/24 dev far; ip address add fd78::2/64 dev far nodad
ip route add default via 10.78.0.1 onlink dev far; ip route add default via fd78::1 onlink dev far''') == 0
made = [socket.socket(family).detach() for family in (socket.AF_INET, socket.AF_INET6) for _ in range(4)]
socket.send_fds(socket.socket(fileno=0), [b"."], made)
"""
ROUTER = f"""set -e; sysctl -q net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1; ip link set near up
ip address add 10.78.0.1/24 dev near; ip address add fd78::1/64 dev near nodad
ip route add 10.78.0.2 dev near mtu lock {FAR_MTU}; ip route add fd78::2 dev near mtu lock {FAR_MTU}"""


class Holder:
    """A client that holds a lock, and sends nothing by itself"""

    def __init__(self, c: Samba, address: str, unconnected: socket.socket | None = None, has_file: bool = True) -> None:
        self.c, self.name = c, "held-" + os.urandom(4).hex()
        self.smb = smb3.Connection(address, unconnected or socket_outside(c))
        self.smb.socket.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 0)
        self.smb.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 0)
        self.smb.socket.settimeout(60)
        self.port = self.smb.socket.getsockname()[1]
        assert self.smb.log_in(smbd.USER, smbd.PASSWORD, smbd.SHARE) == OK
        if has_file:
            self.open()

    def open(self) -> None:
        status, self.file = self.smb.open(self.name, smb3.SHARE_ALL)
        assert status == OK and self.smb.lock(self.file, 1 << 20) == OK

    def send(self, command: int, body: bytes) -> None:
        """A request that stays pending; this waits for its interim answer"""
        smb = self.smb
        message = smb3.HEADER.pack(b"\xfeSMB", smb3.HEADER.size, 1, 0, command, 1, 0, 0, smb.message_id, 0, smb.tree_id,
                                   smb.session_id) + body
        smb.message_id += 1
        smb.socket.sendall(len(message).to_bytes(4, "big") + message)
        assert smb3.HEADER.unpack_from(smb.receive(int.from_bytes(smb.receive(4), "big")))[3] == smb3.PENDING

    def open_pending(self, name: str) -> None:
        path = name.encode("utf-16le")
        self.send(smb3.CREATE, struct.pack("<HBBI16xIIIIIHHII", 57, 0, 0, smb3.IMPERSONATION, smb3.READ_AND_WRITE, 0,
                                           smb3.SHARE_ALL, smb3.OPEN_IF, 0, smb3.HEADER.size + 56, len(path), 0, 0)
                  + path)

    def watch(self, directory: str) -> bytes:
        status, handle = self.smb.open(directory, smb3.SHARE_ALL, access=LIST, options=DIRECTORY)
        assert status == OK
        self.send(CHANGE_NOTIFY, struct.pack("<HHI16sI4x", 32, 0, 4096, handle, 1))
        return handle

    def works(self) -> bool:
        """Large packets in both directions"""
        data = os.urandom(60000)
        with contextlib.suppress(OSError):
            return self.smb.write(self.file, 0, data) == OK and self.smb.read(self.file, 0, len(data)) == (OK, data)
        return False

    def is_ended(self) -> bool:
        """Without sending anything"""
        return bool(select.select([self.smb.socket], [], [], 0)[0])

    def has_lock(self, k: int) -> bool:
        """As a rival on that node sees it"""
        rival = Connection(self.c, k)
        assert rival.open(self.name) == OK
        status = rival.lock(1 << 20, 1)
        assert rival.close() == OK
        rival.disconnect()
        return status in smb3.CONFLICTS

    def server(self) -> list[int]:
        """The nodes whose kernel has the connection"""
        return [k for k in range(1, self.c.n + 1) if self.c.node(k)["state"] == "on" and
                self.c.sh(k, f"ss -Htn state established sport :445 dport :{self.port}")]


def add_ipv6_subnet(c: Samba) -> None:
    c.sandbox("client", "ip", "address", "add", "fd77::fe/64", "dev", "br0", "nodad")
    for k in range(1, c.n + 1):
        c.sh(k, f"ip address add fd77::{k}/64 dev eth0 nodad")


def add_ipv6(c: Samba) -> None:
    add_ipv6_subnet(c)
    c.sh(1, f"cotdb addresses add --yes {IPV6}/64", 300)


def arp_answers(s: socket.socket, address: str, seconds: float) -> list[int]:
    """The nodes that answer a question on that socket from arp_socket(). Its sender is no client's address."""
    ip, nodes = socket.inet_aton(address), set()
    while select.select([s], [], [], 0)[0]:
        s.recv(99)
    s.sendto(bytes.fromhex("00010800060400010277000000fe0a4d00fd000000000000") + ip, ("br0", ARP, 0, 0, b"\xff" * 6))
    while select.select([s], [], [], seconds)[0]:
        packet = s.recv(99)
        if packet[7] == 2 and packet[14:18] == ip and packet[27] == 0xfd:
            nodes.add(packet[13])
    return sorted(nodes)


def arp_socket(c: Samba) -> socket.socket:
    mine, theirs = socket.socketpair()
    with mine, theirs:
        subprocess.run(c.argv(sys.executable, "-ESc", ARP_SOCKET), stdin=theirs, check=True, timeout=60)
        return socket.socket(fileno=socket.recv_fds(mine, 1, 1)[1][0])


def far_sockets(c: Samba) -> dict[str, list[socket.socket]]:
    """By service address: sockets of a client behind a router, whose path has a smaller MTU than either end knows"""
    mine, theirs = socket.socketpair()
    with mine, theirs:
        subprocess.run(c.argv(sys.executable, "-ESc", FAR), stdin=theirs, check=True, timeout=60)
        made = [socket.socket(fileno=fd) for fd in socket.recv_fds(mine, 1, 8)[1]]
    c.sandbox("client", "sh", "-c", ROUTER)
    for k in range(1, c.n + 1):
        c.sh(k, "ip route add 10.78.0.0/24 via 10.77.0.254 && ip route add fd78::/64 via fd77::fe")
    return {IPV4: made[:4], IPV6: made[4:]}


@contextlib.contextmanager
def sources_filtered(c: Samba, k: int, address: str) -> Iterator[None]:
    """As a switch that does not let this node send from that address"""
    c.sandbox("client", "nft", "add table bridge wall { chain in { type filter hook prerouting priority 0; "
              f"iifname v{k} ip saddr {address} drop; }}; }}")
    yield
    c.sandbox("client", "nft", "delete table bridge wall")


def row(c: Samba, k: int, address: str) -> dict:
    return next((one for one in cotdb_status(c, k).get("addresses", []) if one["address"] == address), {})


def kept_on(c: Samba, k: int, address: str) -> dict[str, int]:
    """As node k sees it: {nodeK: connections}"""
    return {c.alias(one["name"]): one["connections"] for one in row(c, k, address)["kept_on"]}


def wait_keeping(c: Samba, *addresses: str) -> None:
    c.wait("a move would keep connections", lambda: all(
        row(c, k, address).get("move_keeps") for k in range(1, c.n + 1) for address in addresses), 60, 0.5)


def begin(n: int, *options: str, addresses_on: int = 1) -> Samba:
    """A test that calls this needs the fixture `cluster`, which ends the sandbox"""
    c = Samba(n, *OPTIONS, *options).__enter__()
    wait_keeping(c, *smbd.ADDRESSES)
    for address in smbd.ADDRESSES:
        move(c, address, addresses_on)
    return c


def move(c: Samba, address: str, k: int, at: int = 1) -> None:
    resource = RESOURCES[address]
    if where(c, address) != [k]:
        c.sh(at, f"crm_resource --move -r {resource} -N {c.name(k)} && crm_resource --wait && "
                 f"crm_resource --clear -r {resource}", 300)
    assert where(c, address) == [k]


def resets(c: Samba, k: int) -> list[str]:
    """The texts of the events that say why connections were reset"""
    events = json.loads(c.run(k, "cotdb events --output-as=json").stdout)["events"]
    return [one["text"] for one in events if one["event"] == "connections-reset"]


def tables(c: Samba, k: int) -> list[str]:
    return [line for line in c.sh(k, "nft list tables").splitlines() if "cotdb" in line]


def network(c: Samba, k: int) -> str:
    """What a node's kernel has, apart from the service addresses"""
    shown = c.sh(k, "ip rule; ip -6 rule; ip route show table all; nft list tables")
    return "\n".join(line for line in shown.splitlines() if not any(address in line for address in RESOURCES))
