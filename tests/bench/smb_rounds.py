# SPDX-License-Identifier: GPL-3.0-or-later
"""smb_rounds.py: one round of smb-plain. A virtual machine's speed drifts by a tenth from one second to the next, so
the clients of all servers take turns several times in a second."""
import contextlib
import json
import os
import re
import signal
import subprocess
import time
from collections.abc import Iterator

import smbd
from base import SOURCE, until
from loads import DESKTOPS, LOADS, Counts, Load, Traffic
from smb_servers import TOOL, Server

# A test of smbtorture, and what it prints of a number per second
TORTURE = {
    "bench-oplock": ("raw.bench-oplock", r"([\d.]+) ops/second"),
    "contention": ("smb2.bench.path-contention-shared", r"open\[num/s=(\d+)"),
    "lock": ("raw.bench-lock", r"^\[\d\] (\d+) ops"),
}
# With so many clients in all. They have servers of their own: the other loads run without the option
PERSISTENT = {f"persistent-{n}{disk}": Load("--kind persistent --own", n) for disk in ("", "-slow") for n in (1, 12)}
DURABLE = {"durable": Load("--kind durable --own", clients=4)}
TODAY = ["cotdb", "cotdb-local", "cotdb-nolock"]
CYCLE_S = 0.25          # in which each server has one turn
DESKTOPS_TURN_S = 0.5
PATIENCE_S = 60


class Round:
    """What the clients of one server do in one round"""

    def __init__(self, server: Server) -> None:
        self.server = server
        self.turns: list[tuple[float, float]] = []      # when each began and ended
        self.costs: list[Counts | Traffic] = []         # of one operation

    def result(self) -> tuple[float, float]:
        """How many operations, in how many seconds of their own turns"""
        raise NotImplementedError

    def working_times(self) -> list[tuple[float, float]]:
        """Their turns, up to the end of their work if that is known"""
        return self.turns

    def rate(self) -> float:
        operations, seconds = self.result()
        return operations / seconds


class DesktopRound(Round):
    """An open can take a good part of a turn here, so a turn lasts until all that it has begun are answered."""

    operations = 0

    def take_turn(self) -> None:
        begin = time.monotonic()
        self.operations += self.server.desktops.ask("visit", DESKTOPS_TURN_S, None)
        self.turns.append((begin, time.monotonic()))

    def result(self) -> tuple[float, float]:
        return self.operations, sum(end - begin for begin, end in self.turns)


class Clients(Round):
    """In a process group that is stopped between their turns"""

    has_fixed_work = False      # otherwise they end by the clock

    def __init__(self, server: Server, load: str, seconds: int, servers: int) -> None:
        super().__init__(server)
        self.load, self.seconds, self.servers = load, seconds, servers
        self.path = server.directory + "/output"
        command = self.command([f"//{address}/{smbd.SHARE}" for address in server.addresses])
        with open(self.path, "w") as out:
            self.proc = subprocess.Popen([TOOL, "client", *command], env=server.env, stdin=-1, stdout=out, stderr=out,
                                         bufsize=0, process_group=0)

    def command(self, uncs: list[str]) -> list[str]:
        """It waits for a line of input before it begins."""
        raise NotImplementedError

    def signal(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.proc.pid, number)

    def output(self) -> str:
        with open(self.path, errors="replace") as f:
            return f.read()

    def get_ready(self) -> None:
        """Afterwards they begin with their first turn."""
        until(lambda: "running\n" in self.output() or self.proc.poll() is not None, PATIENCE_S, "running clients")
        if self.proc.poll() is not None:
            self.server.fail(self.output())
        self.signal(signal.SIGSTOP)
        self.proc.stdin.write(b"\n")

    def take_turn(self, end: float) -> None:
        begin = time.monotonic()
        self.signal(signal.SIGCONT)
        time.sleep(max(0, end - time.monotonic()))
        self.signal(signal.SIGSTOP)
        self.turns.append((begin, time.monotonic()))

    def clean_up(self) -> None:
        """Lets them remove their files, and end."""
        self.proc.stdin.close()
        self.signal(signal.SIGCONT)

    def kill(self) -> None:
        self.signal(signal.SIGKILL)
        self.proc.wait()


class LoadClients(Clients):
    def command(self, uncs: list[str]) -> list[str]:
        load = {**LOADS, **DURABLE, **PERSISTENT}[self.load]
        self.has_fixed_work = load.laps > 0
        amount = f"--laps={load.laps * self.seconds}" if load.laps else f"--seconds={self.seconds * self.servers}"
        return [SOURCE + "/tests/system/samba/load.py", "--conf", self.server.conf, "--user", smbd.CREDENTIALS,
                "--pause", amount, *load.options.split(),
                *(uncs * load.clients)[:load.clients if self.load in PERSISTENT else None]]

    def is_done(self) -> bool:
        return self.proc.poll() is not None or self.output().endswith("}\n")

    def rows(self) -> list[dict]:
        with contextlib.suppress(ValueError, IndexError):
            rows = json.loads(self.output().split("\n")[1])["clients"]
            if not any(row["errors"] for row in rows):
                return rows
        self.server.fail(self.output())

    def working_times(self) -> list[tuple[float, float]]:
        last = max(row["ended"] for row in self.rows())
        return [(begin, min(end, last)) for begin, end in self.turns if begin < last]

    def result(self) -> tuple[float, float]:
        """The clients do not end together, and the sum of their own rates would be too high."""
        return sum(row["count"] for row in self.rows()), sum(end - begin for begin, end in self.working_times())


class TortureClients(Clients):
    def command(self, uncs: list[str]) -> list[str]:
        unclist = self.server.directory + "/unclist"
        with open(unclist, "w") as f:
            f.writelines(u + "\n" for u in uncs)
        return ["sh", "-c", 'echo running && read -r _ && exec "$@"', "sh", "smbtorture", "-s", self.server.conf,
                "-U", smbd.CREDENTIALS, f"--option=torture:timelimit={self.seconds * self.servers}", "--num-progs=2",
                f"--unclist={unclist}", f"--basedir={self.server.directory}", uncs[0], TORTURE[self.load][0]]

    def numbers(self) -> list[str]:
        return re.findall(TORTURE[self.load][1], self.output(), re.M)

    def is_done(self) -> bool:
        """raw.bench-lock often waits in the end for an answer that never comes."""
        return self.proc.poll() is not None or (self.load == "lock" and len(self.numbers()) == 2)

    def clean_up(self) -> None:
        self.kill()

    def result(self) -> tuple[float, float]:
        with contextlib.suppress(ValueError, IndexError):
            if self.load == "lock":         # one line for each client, and no rate
                first, second = self.numbers()
                return int(first) + int(second), self.seconds
            return float(self.numbers()[-1]) * self.seconds * self.servers, self.seconds
        self.server.fail(self.output())


def take_turns(clients: list[LoadClients | TortureClients], seconds: int) -> None:
    end = time.monotonic()
    deadline = end + PATIENCE_S * seconds * len(clients)
    while busy := [c for c in clients if not c.is_done()]:
        if end > deadline:
            busy[0].server.fail("the clients do not end: " + busy[0].output())
        for c in busy if clients[0].has_fixed_work else clients:
            end += CYCLE_S / len(clients)
            c.take_turn(end)


@contextlib.contextmanager
def counting(rounds: list[Round]) -> Iterator[None]:
    """Gives them their costs. Reading the traffic asks the daemon, so the questions are read in between."""
    traffic = {r: r.server.traffic() for r in rounds if len(r.server.nodes) > 1}
    counts = {r: r.server.counts() for r in rounds if r.server.name in TODAY}
    yield
    for r, before in counts.items():
        r.costs.append(r.server.counts().per_operation(before, r.result()[0], len(r.server.nodes)))
    for r, before in traffic.items():
        r.costs.append(r.server.traffic().per_operation(before, r.result()[0]))


def measure_desktops(servers: list[Server], seconds: int, is_counted: bool) -> list[Round]:
    rounds = [DesktopRound(server) for server in servers]
    with counting(rounds if is_counted else []):
        for r in rounds * round(seconds / DESKTOPS_TURN_S):
            r.take_turn()
    return rounds


def measure(servers: list[Server], load: str, seconds: int, is_counted: bool = False) -> list[Round]:
    """One round; the results are valid until the next."""
    if load in DESKTOPS:
        return measure_desktops(servers, seconds, is_counted)
    clients = []
    try:
        for server in servers:
            clients.append((TortureClients if load in TORTURE else LoadClients)(server, load, seconds, len(servers)))
        for c in clients:
            c.get_ready()
        with counting(clients if is_counted else []):
            take_turns(clients, seconds)
        for c in clients:
            c.clean_up()
        for c in clients:
            c.proc.wait(PATIENCE_S * seconds)
    finally:
        for c in clients:
            c.kill()
    return clients
