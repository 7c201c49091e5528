# SPDX-License-Identifier: GPL-3.0-or-later
"""loads.py: the loads that tests/bench/smb-plain measures and test_questions.py counts, and what they cost cotdb."""
from collections.abc import Iterable
from typing import NamedTuple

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
