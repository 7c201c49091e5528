# SPDX-License-Identifier: GPL-3.0-or-later
"""smb_delay.py: a longer round trip between the nodes of a server. Each node holds back all IP packets to the other
nodes for half of the time (delay-line.c). Packets to clients pass at once; ClientDelay holds theirs."""
import statistics
import subprocess
import sys

from smb_servers import TOOL, Server

# The other node's kernel refuses a connection to a closed port in one round trip
ROUND_TRIP = """
import socket, statistics, sys, time
times = []
for _ in range(200):
    with socket.socket() as s:
        begin = time.monotonic()
        s.connect_ex((sys.argv[1], 9))
        times.append(time.monotonic() - begin)
print(statistics.median(times) * 1e6)
"""


class Delay:
    """Its processes end with their input."""

    DIRECTIONS = 2      # in which packets are held

    def __init__(self, server: Server, program: str) -> None:
        self.server, self.is_on = server, False
        self.lines = [subprocess.Popen([TOOL, *sender, program], env=server.env, stdin=-1, stdout=-1, text=True)
                      for sender in self.senders()]

    def senders(self) -> list[list[str]]:
        """For each, the sandbox's arguments that run a command in its network"""
        return [["exec", "--net", node] for node in self.server.nodes]

    def set(self, round_trip_us: int) -> None:
        """With 0 the packets bypass the delay line."""
        for line in self.lines:
            print(round_trip_us // self.DIRECTIONS, file=line.stdin, flush=True)
            if line.stdout.readline() != "ok\n":
                self.server.fail("the delay line has ended")
        if self.is_on != (round_trip_us > 0):
            self.is_on = not self.is_on
            for sender in self.senders():
                self.server.sandbox(*sender, "iptables", "-A" if self.is_on else "-D", "OUTPUT", "!", "-o", "lo",
                                    "-d", ",".join(self.server.addresses), "-j", "NFQUEUE")

    def measure_us(self) -> float:
        """The median round trip from the first sender to the last node"""
        return float(self.server.sandbox(*self.senders()[0], sys.executable, "-ESc", ROUND_TRIP,
                                         self.server.addresses[-1]))


class ClientDelay(Delay):
    DIRECTIONS = 1

    def senders(self) -> list[list[str]]:
        return [["client"]]


def add_delay(delays: list[Delay], round_trip_us: int) -> None:
    """The delay lines' own wake-ups take time too, so all hold the packets that much shorter."""
    def measure_with(held_us: int) -> float:
        for delay in delays:
            delay.set(held_us)
        return statistics.median(delay.measure_us() for delay in delays)

    wanted_us = measure_with(0) + round_trip_us
    if round_trip_us:
        excess_us = round(measure_with(round_trip_us) - wanted_us)
        for delay in delays:
            delay.set(max(1, round_trip_us - excess_us))
