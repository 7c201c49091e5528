# SPDX-License-Identifier: GPL-3.0-or-later
"""slow_link.py: smbclient in a home office, behind a router whose link is slow and long, and loses packets."""
import contextlib
import fcntl
import json
import os
import re
import subprocess
from collections.abc import Iterator

from harness import TOOL, build
from keeping import IPV4, add_ipv6_subnet, far_sockets
from smb import Samba, smbd

SIOCGSKNS = 0x894C
CUBIC = "congctl cubic"     # the usual default; BBR would keep the queue short


class SlowLink:
    def __init__(self, c: Samba, rate: str, queue_ms: int = 100) -> None:
        add_ipv6_subnet(c)
        self.c, self.sockets = c, far_sockets(c)[IPV4]
        self.network = fcntl.ioctl(self.sockets[0], SIOCGSKNS)
        shaper = f"root tbf rate {rate} burst 4k latency {queue_ms}ms"
        c.sandbox("client", "sh", "-ec", f"for to in near br0; do tc qdisc add dev $to {shaper}; done")
        for k in range(1, c.n + 1):     # so that the router counts, delays and loses single packets
            c.sh(k, "ip link set eth0 gso_max_segs 1 && ip route change 10.78.0.0/24 via 10.77.0.254 " + CUBIC)
        subprocess.run(self.argv("sh", "-c", "ip link set far gso_max_segs 1 && "
                                 "ip route change default via 10.78.0.1 onlink dev far " + CUBIC), check=True)

    def queued_s(self) -> float:
        """How long a packet to the nodes waits now"""
        shaper, = json.loads(self.c.sandbox("client", "tc", "-s", "-j", "qdisc", "show", "dev", "br0"))
        return shaper["backlog"] / shaper["options"]["rate"]

    def carried(self) -> tuple[int, int]:
        """The bytes that the client's TCP has got across, up and down. Files grow only by whole requests of 8 MiB."""
        sockets = subprocess.run(self.argv("ss", "-Htni"), capture_output=True, text=True, check=True).stdout
        up, down = (sum(map(int, re.findall(rf" bytes_{way}:(\d+)", sockets))) for way in ("acked", "received"))
        return up, down

    def argv(self, *argv: str) -> list[str]:
        return ["nsenter", f"--net=/proc/{os.getpid()}/fd/{self.network}", *argv]

    @contextlib.contextmanager
    def long_and_lossy(self, round_trip_ms: int, loss: float) -> Iterator[None]:
        with subprocess.Popen([TOOL, "client", build.BUILD + "/tests/bench/delay-line"], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True) as line:
            print(round_trip_ms * 1000 // 2, file=line.stdin, flush=True)
            assert line.stdout.readline() == "ok\n"
            self.c.sandbox("client", "sh", "-ec", "for way in -i -o; do iptables -A FORWARD $way near -m statistic "
                           f"--mode random --probability {loss} -j DROP; "
                           "iptables -A FORWARD $way near -j NFQUEUE; done")
            yield

    @contextlib.contextmanager
    def transfer(self, verb: str, name: str, size: int) -> Iterator[subprocess.Popen]:
        """Yields smbclient once it has begun to put or get a file. The copy on this side is in TMPDIR."""
        local, remote = self.local(name), self.c.shared_file(f"{smbd.SHARE}/{name}")
        with open(local if verb == "put" else remote, "wb") as source:
            source.write(os.urandom(size))
        files = f"{local} {name}" if verb == "put" else f"{name} {local}"
        with subprocess.Popen(self.argv("smbclient", "-s", "/dev/null", "-t", "3000", "-U", smbd.CREDENTIALS,
                                        f"//{IPV4}/{smbd.SHARE}", "-c", f"{verb} {files}")) as client:
            try:
                self.c.wait("the transfer begins", lambda: os.path.exists(local) and remote.exists(), 60)
                yield client
            finally:
                client.kill()

    def local(self, name: str) -> str:
        return f"{os.environ['TMPDIR']}/{name}"

    def is_whole(self, name: str) -> bool:
        with open(self.local(name), "rb") as local:
            return local.read() == self.c.shared_file(f"{smbd.SHARE}/{name}").read_bytes()
