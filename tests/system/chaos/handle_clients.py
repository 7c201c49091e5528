# SPDX-License-Identifier: GPL-3.0-or-later
"""handle_clients.py HISTORY SEED USER%PASSWORD NODES ADDRESS...: SMB clients with persistent handles, and their rivals

It runs on the nodes' network until its input ends, and writes the history that check_handles.py reads. The first NODES
addresses are the nodes' own, the others move.

*Holders* make one file after the other, shared or for themselves, and connect to any address when they have to. A
holder locks and writes slot after slot, and after each it writes the count into the first slot again, so that a write
which comes late is seen, too. After a reclaim and before the close it reads all back, and asks for each lock once more,
which has to be refused. Some keep a file so briefly that faults meet opens and closes.

Each node has a *rival*, which opens the files that are held, and writes to the *bait*, a byte that the holder has
locked."""
from __future__ import annotations

import contextlib
import itertools
import os
import random
import sys
import threading
import time
from collections.abc import Callable

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../../../tools/sandbox.d")
import smb3                                                                     # noqa: E402
from holder import PERSISTENT, Holder, Lost                                     # noqa: E402

SHARE = "share"
# Well below holder.KEPT_S: a timer that Samba has set when a handle was away before removes the handle if it happens
# to be away again just then (smbXsrv_open_cleanup_fn(), 4.25.4)
LONG_S, BRIEF_S = (30, 90), (0, 1)
LONG_HOLDERS, BRIEF_HOLDERS = 4, 2
STEP_S, RIVAL_S = (0.1, 0.9), (0.1, 0.5)
SLOT, COUNT_SLOT, BAIT_SLOT, FIRST_SLOT = 16, 0, 1, 2
END_S = 60

ending = threading.Event()
held: dict[str, str] = {}       # each holder's file


class Client(threading.Thread):
    def __init__(self, history: int, name: str, seed: str, login: str) -> None:
        super().__init__(name=name, daemon=True)
        self.history, self.login, self.dice = history, login, random.Random(f"{seed} {name}")

    def note(self, begin: float, verb: str, file: str, *words: object) -> None:
        line = " ".join([f"{begin:.4f} {time.monotonic():.4f}", self.name, verb, file, *map(str, words)])
        os.write(self.history, line.encode() + b"\n")


class Keeper(Client):
    """A holder, with what it has put into its file"""

    def __init__(self, history: int, name: str, seed: str, login: str, addresses: tuple[str, ...],
                 life_s: tuple[float, float], is_shared: bool) -> None:
        super().__init__(history, name, seed, login)
        self.life_s, self.is_shared, self.file = life_s, is_shared, "-"
        self.holder = Holder(lambda: smb3.Connection(self.dice.choice(addresses)), login, SHARE, self.report)
        self.slots: list[bytes] = []

    def report(self, what: str) -> None:
        verb, *words = what.split()
        self.note(time.monotonic(), verb, self.file, *words)

    def step(self) -> None:
        begin, number = time.monotonic(), len(self.slots)
        self.holder.lock(number * SLOT)
        self.slots.append(self.dice.randbytes(SLOT))
        self.slots[COUNT_SLOT] = number.to_bytes(SLOT, "big")
        for slot in number, COUNT_SLOT:
            self.holder.write(slot * SLOT, self.slots[slot])
        self.note(begin, "wrote", self.file, number)

    def verify(self) -> None:
        begin, data = time.monotonic(), self.holder.read(0, (len(self.slots) + 1) * SLOT)
        found = [data[at:at + SLOT] for at in range(0, len(data), SLOT)]
        self.note(begin, "read", self.file, *(n for n, (a, b) in enumerate(itertools.zip_longest(self.slots, found))
                                              if a != b and n != BAIT_SLOT))
        self.note(time.monotonic(), "locks", self.file,
                  *[n for n in range(FIRST_SLOT, len(self.slots)) if self.holder.lock(n * SLOT)])

    def use(self) -> None:
        begin, until = time.monotonic(), time.monotonic() + self.dice.uniform(*self.life_s)
        if not self.holder.open(self.file, smb3.SHARE_ALL if self.is_shared else smb3.SHARE_NONE, PERSISTENT):
            time.sleep(STEP_S[1])
            return
        self.slots, verified = [bytes(SLOT)] * FIRST_SLOT, self.holder.reclaims
        self.holder.lock(BAIT_SLOT * SLOT)
        self.note(begin, "holds", self.file, "shared" if self.is_shared else "alone")
        held[self.name] = self.file
        while True:
            self.step()
            if ending.wait(self.dice.uniform(*STEP_S)) or time.monotonic() > until:
                break
            if verified != self.holder.reclaims:
                verified = self.holder.reclaims
                self.verify()
        self.verify()
        self.note(time.monotonic(), "closes", self.file)
        self.holder.close()

    def run(self) -> None:
        for number in itertools.takewhile(lambda _: not ending.is_set(), itertools.count()):
            self.file = f"{self.name}.{number}"
            try:
                self.use()
            except Lost as e:
                self.note(time.monotonic(), "lost", self.file, e)
                self.holder.disconnect()
                time.sleep(STEP_S[1])
        self.note(time.monotonic(), "ended", "-")


class Rival(Client):
    def __init__(self, history: int, name: str, seed: str, login: str, address: str) -> None:
        super().__init__(history, name, seed, login)
        self.address = address

    def ask(self, begin: float, verb: str, file: str, request: Callable[[], int]) -> bool:
        """Whether it was granted"""
        try:
            status = request()
        except OSError:
            self.note(begin, verb, file, "unanswered")
            raise
        is_refused = status in (*smb3.CONFLICTS, smb3.FILE_NOT_AVAILABLE)
        self.note(begin, verb, file, "refused" if is_refused else f"{status:#x}" if status else "granted")
        return not status

    def attempt(self, smb: smb3.Connection, file: str) -> None:
        begin, handle = time.monotonic(), b""

        def open_it() -> int:
            nonlocal handle
            status, handle = smb.open(file, smb3.SHARE_ALL)
            return status
        if self.ask(begin, "rival-open", file, open_it):
            self.ask(begin, "rival-write", file, lambda: smb.write(handle, BAIT_SLOT * SLOT, b"r"))
            smb.close(handle)

    def run(self) -> None:
        while not ending.wait(RIVAL_S[1]):
            if smb := smb3.logged_in(lambda: smb3.Connection(self.address), self.login, SHARE):
                with contextlib.suppress(OSError), smb.socket:
                    while not ending.wait(self.dice.uniform(*RIVAL_S)):
                        if files := list(held.values()):
                            self.attempt(smb, self.dice.choice(files))
        self.note(time.monotonic(), "ended", "-")


def main(path: str, seed: str, login: str, nodes: str, *addresses: str) -> None:
    history = os.open(path, os.O_WRONLY | os.O_APPEND)
    lives = [LONG_S] * LONG_HOLDERS + [BRIEF_S] * BRIEF_HOLDERS
    clients = [*(Keeper(history, f"holder{n}", seed, login, addresses, life, is_shared=n % 2 == 0)
                 for n, life in enumerate(lives, 1)),
               *(Rival(history, f"rival{k}", seed, login, a) for k, a in enumerate(addresses[:int(nodes)], 1))]
    for client in clients:
        client.note(time.monotonic(), "started", "-")
        client.start()
    sys.stdin.read()
    ending.set()
    until = time.monotonic() + END_S
    for client in clients:
        client.join(max(0.0, until - time.monotonic()))


main(*sys.argv[1:])
