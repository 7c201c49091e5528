# SPDX-License-Identifier: GPL-3.0-or-later
"""loads.py: the loads that tests/bench/smb-plain measures and the tests count, and what they cost the daemon."""
import json
import os
import re
import subprocess
from collections.abc import Callable, Iterable
from typing import NamedTuple

HERE = os.path.dirname(os.path.realpath(__file__))
STATUS_QUESTIONS = 2    # that `cotdb status` asks itself


class Load(NamedTuple):
    options: str        # of load.py
    clients: int = 1    # for each node
    laps: int = 0       # if it is measured by a fixed amount of work: so many laps stand for one second


LOADS = {
    "open": Load("--kind open"),
    "oplock": Load("--kind open --own --oplock"),
    "own": Load("--kind open --own", clients=4),
    "shared": Load("--kind open", clients=4),
    "create": Load("--kind create --own"),
    "rename": Load("--kind rename --own"),
    "write": Load("--kind write --own"),
    "many": Load("--kind open --files 500"),
    "office": Load("--kind office", laps=1),
    "tree": Load("--kind tree", laps=4),
    "logins": Load("--kind logins", laps=30),
}
DESKTOPS = {f"desktops-{n}": n for n in (100, 1000)}    # so many sessions of desktops.py in all


class Desktops:
    """Steers desktops.py, whose class Floor says what can be asked"""

    def __init__(self, prefix: list[str], login: str, share: str, addresses: list[str], env: dict | None = None):
        """prefix: what runs a command on the nodes' network"""
        self.proc = subprocess.Popen([*prefix, HERE + "/desktops.py", login, share, *addresses], env=env, stdin=-1,
                                     stdout=-1, text=True)

    def ask(self, method: str, *args):
        print(json.dumps([method, *args]), file=self.proc.stdin, flush=True)
        if not (line := self.proc.stdout.readline()):
            raise SystemExit(f"desktops.py has failed in {method}")
        return json.loads(line)

    def end(self) -> None:
        """Drops all connections at once."""
        self.proc.kill()
        self.proc.communicate()


class Counts(NamedTuple):
    questions: float    # requests to the daemon that want an answer
    notes: float        # those that want none: messages, and controls such as SCHEDULE_FOR_DELETION
    packets: float      # of cotdb's protocol between nodes, without acknowledgements and probes

    @classmethod
    def of(cls, statuses: Iterable[dict]) -> "Counts":
        """The sum over what `cotdb status` reports on each node"""
        rows = [(s["clients"]["questions"], s["clients"]["notes"],
                 s["records"]["packets_sent"] - s["records"]["upkeep_sent"]) for s in statuses]
        return cls(*map(sum, zip(*rows)))

    def per_operation(self, before: "Counts", operations: float, nodes: int) -> "Counts":
        """before: the previous reading"""
        before = before._replace(questions=before.questions + STATUS_QUESTIONS * nodes)
        return Counts(*((now - then) / operations for now, then in zip(self, before)))

    def __str__(self) -> str:
        return f"{self.questions:.2f} questions, {self.notes:.2f} notes, {self.packets:.2f} packets"


class Traffic(NamedTuple):
    """Between the nodes, of cotdb in any release or of ctdbd"""
    moves: float        # of records; with ctdbd, of those in locking.tdb
    bytes: float        # that the kernel has delivered on the daemons' TCP connections, without headers

    @classmethod
    def of(cls, on_all: Callable[[str], list[str]], is_ctdbd: bool = False) -> "Traffic":
        """on_all runs a shell command on each node, and returns the outputs."""
        if is_ctdbd:
            # ctdb_request_call() counts a call's hops before it gives the record away. It also counts those for new
            # records, of which each open makes one in another database: so only locking.tdb is read.
            moves = sum(int(n) for text in on_all("ctdb dbstatistics locking.tdb")
                        for n in re.search(r"hop_count_buckets:(.*)", text)[1].split())
        else:
            moves = sum(json.loads(text)["records"]["handoffs_in"] for text in on_all("cotdb status --output-as=json"))
        sockets = "".join(on_all("ss -Htin state established sport = 4379 or dport = 4379"))
        return cls(moves, sum(map(int, re.findall(r"\bbytes_received:(\d+)", sockets))))

    def per_operation(self, before: "Traffic", operations: float) -> "Traffic":
        if self.moves < before.moves or self.bytes < before.bytes:
            raise SystemExit("the traffic is unknown: a daemon has restarted, or lost a connection to another node")
        return Traffic(*((now - then) / operations for now, then in zip(self, before)))

    def __str__(self) -> str:
        return f"{self.moves:.2f} moves, {self.bytes:,.0f} bytes"
