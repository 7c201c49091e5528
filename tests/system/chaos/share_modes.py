# SPDX-License-Identifier: GPL-3.0-or-later
"""share_modes.py: SMB clients that open files without sharing them, and the check that no two had one at once.

A hold lasts from the answer to the open until the close is sent, or the node's power is cut. The server's own interval
includes that, so an overlap is never an error of measurement."""
import dataclasses
import itertools
import math
import random
import socket
import threading
import time
from collections.abc import Callable, Iterator

from answers import begin
from smb import Samba
from smb2 import OK, SHARING_VIOLATION, Connection

HOLD_S = 0.05
NAMES_PER_S = 10


@dataclasses.dataclass(order=True)
class Hold:
    name: str
    since: float
    node: int
    until: float = math.inf


def overlaps(holds: list[Hold]) -> list[tuple[Hold, Hold]]:
    """Not empty if any two overlap"""
    return [(a, b) for a, b in itertools.pairwise(sorted(holds)) if a.name == b.name and b.since < a.until]


def names_by_clock(prefix: str) -> Callable[[], str]:
    """Ever new names, which all clients want at the same time"""
    return lambda: f"{prefix}{int(time.monotonic() * NAMES_PER_S) - random.randrange(3)}"


class Client:
    """Of node k. It never reconnects, and adds its holds to the list."""

    def __init__(self, c: Samba, k: int, holds: list[Hold], sockets: Iterator[socket.socket]) -> None:
        self.k, self.holds, self.connection = k, holds, Connection(c, k, sockets=sockets)
        self.granted = self.refused = 0
        self.ending = threading.Event()

    def open(self, name: str) -> Hold | None:
        status = self.connection.open(name, sharing=0)
        if status == SHARING_VIOLATION:
            self.refused += 1
            return None
        if status != OK:
            raise OSError(f"node{self.k}: open of {name}: {status:#x}")
        self.holds.append(hold := Hold(name, time.monotonic(), self.k))
        self.granted += 1
        return hold

    def run(self, name: Callable[[], str]) -> None:
        while not self.ending.wait(random.uniform(0, HOLD_S)):
            if hold := self.open(name()):
                self.ending.wait(random.uniform(0, HOLD_S))
                hold.until = time.monotonic()
                if status := self.connection.close():
                    raise OSError(f"node{self.k}: close of {hold.name}: {status:#x}")

    def start(self, name: Callable[[], str]) -> None:
        self.result = begin(self.run, name)

    def answers(self) -> int:
        if self.result.done():
            self.result.result()    # raises its failure
        return self.granted + self.refused
