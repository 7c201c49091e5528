# SPDX-License-Identifier: GPL-3.0-or-later
"""lost_node.py: SMB clients on three nodes, of which the third is lost and cannot be fenced. test_doubt.py checks what
is served meanwhile, and tests/bench/doubt measures how soon."""
import itertools
import time

from answers import begin
from harness import PATIENCE, cotdb_status
from smb import Samba
from smb2 import DIRECTORY, OK, SHARE_ALL, SHARING_VIOLATION, Connection, sockets_outside

SURVIVORS, LOST = (1, 2), 3
HELD = 12       # files; the lost node is the lmaster of a third of them
LIST = 1        # access to a directory
KINDS = "logins", "new_files", "shared_files"
PACE_S = 0.05


class Worker:
    """A client of node k that repeats one of KINDS. laps: when each one ended"""

    def __init__(self, c: Samba, k: int, kind: str) -> None:
        self.c, self.k, self.kind, self.is_ending = c, k, kind, False
        self.laps: list[float] = []
        self.sockets = sockets_outside(c)
        self.client = Connection(c, k, sockets=self.sockets)
        self.shared = [self.open(f"shared{n}") for n in range(HELD) if kind == "shared_files"]
        self.result = begin(self.run)

    def open(self, name: str) -> bytes:
        assert self.client.open(name) == OK
        return self.client.file

    def logins(self, _lap: int) -> list[int]:
        Connection(self.c, self.k, sockets=self.sockets).disconnect()
        return []

    def new_files(self, lap: int) -> list[int]:
        return [self.client.open(f"new{self.k}.{lap}", 0), self.client.write(b"data"), self.client.close()]

    def shared_files(self, lap: int) -> list[int]:
        """Both survivors keep these open, so their records move"""
        return [self.client.open(f"shared{lap % HELD}"), self.client.lock(self.k, 1),
                self.client.smb.write(self.shared[lap % HELD], 10 + self.k, b"x"), self.client.close()]

    def run(self) -> None:
        for lap in itertools.takewhile(lambda _: not self.is_ending, itertools.count()):
            if any(statuses := getattr(self, self.kind)(lap)):
                raise OSError(f"{self.kind} on node{self.k}: {[hex(x) for x in statuses]}")
            self.laps.append(time.time())
            time.sleep(PACE_S)

    def laps_after(self, when: float) -> list[float]:
        if self.result.done():
            self.result.result()    # raises its failure
        return [at for at in self.laps if at > when]


class Loss:
    def __init__(self, c: Samba) -> None:
        sockets = sockets_outside(c)
        self.c, self.holder = c, Connection(c, LOST, sockets=sockets)
        self.rivals = [Connection(c, SURVIVORS[n % 2], sockets=sockets) for n in range(HELD)]
        self.workers = [Worker(c, k, kind) for k in SURVIVORS for kind in KINDS]
        self.wait_laps(3)
        assert self.holder.open("", SHARE_ALL, LIST, DIRECTORY) == OK
        for n in range(HELD):
            assert self.holder.open(f"held{n}", 0) == OK
        # One record visits a survivor. The last login is on the lost node, which so gets whatever all logins share.
        assert [x.open("held0") for x in (self.rivals[0], Connection(c, LOST))] == [SHARING_VIOLATION] * 2

    def wait_laps(self, laps: int) -> None:
        since = time.time()
        try:
            for w in self.workers:
                self.c.wait(f"node{w.k}: {laps} {w.kind}", lambda: len(w.laps_after(since)) >= laps, 20)
        except SystemExit:
            print(*(cotdb_status(self.c, k)["waiting"] for k in SURVIVORS), sep="\n")
            raise

    def kill(self) -> None:
        """Returns when the loss has been noticed. From then on the rivals want the lost node's files."""
        self.c.sandbox("fencing", "fails")
        self.c.kill(LOST, hold=True)
        self.c.wait("the others wait for its fencing",
                    lambda: all(self.c.daemon(k)["reason"].startswith("fencing-") for k in SURVIVORS), 20)
        self.opens = [begin(lambda n: (self.rivals[n].open(f"held{n}", 0), time.time()), n) for n in range(HELD)]

    def fence(self) -> list[float]:
        """When each rival has got its file"""
        assert not any(x.done() for x in self.opens), "the lost node's files wait"
        self.c.sandbox("fencing", 0)
        self.c.sh(1, f"stonith_admin --fence {self.c.name(LOST)}")     # Pacemaker may have given up
        statuses, times = zip(*(x.result(20 * PATIENCE) for x in self.opens))
        assert set(statuses) == {OK}
        return list(times)

    def end(self) -> None:
        for w in self.workers:
            w.is_ending = True
        for w in self.workers:
            w.result.result(20 * PATIENCE)
