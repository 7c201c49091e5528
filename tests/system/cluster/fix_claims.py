# SPDX-License-Identifier: GPL-3.0-or-later
"""fix_claims.py: a test says which printed fixes it tries, and fails if it has not. chaos/fix-list relies on that.

    @tries("health/sid-changed", "net setlocalsid")     # on a test's function; a script uses `with tries(...):`

Each command that the test runs in a node passes through note_command(). A finding, KIND/NAME, is tried when a node has
reported it, and a later report of that node lacks it. A command is tried when it is typed while a node's latest report
prints it. The reports are the JSON of health, check and verify, and the text of check.
"""
import contextlib
import json
import re
import sys
from collections.abc import Iterator

REPORTER = re.compile(r"\bcotdb (?:--\S+ )*(check|health|verify)\b")
FIELDS = {"check": ("findings", "rule"), "health": ("problems", "name"), "verify": ("findings", "name")}

Report = list[tuple[str, str]]      # each finding's name, and all that is printed about it


class Trial:
    def __init__(self, claims: tuple[str, ...]) -> None:
        self.claims = claims
        self.latest: dict[tuple[str, int], Report] = {}     # by kind and node
        self.met: set[str] = set()
        self.tried: set[str] = set()

    def note_typed(self, command: str) -> None:
        printed = [text for report in list(self.latest.values()) for _, text in report]
        self.tried |= {claim for claim in self.claims if claim in command and any(claim in text for text in printed)}

    def note_report(self, kind: str, k: int, report: Report) -> None:
        before, now = ({f"{kind}/{name}" for name, _ in one} for one in (self.latest.get((kind, k), []), report))
        self.met |= now
        self.tried |= before - now
        self.latest[kind, k] = report


TRIALS: list[Trial] = []


def report_parse(kind: str, output: str) -> Report | None:
    """None if the output is no report"""
    if kind == "check" and re.search(r"(?m)^\d+ errors?, \d+ warnings?$", output):
        return re.findall(r"(?m) \[([\w-]+)\]\n    (.*)", output)
    findings, name = FIELDS[kind]
    try:
        return [(one[name], json.dumps(one)) for one in json.loads(output)[findings]]
    except (ValueError, KeyError, TypeError):
        return None


def note_report(kind: str, k: int, report: Report) -> None:
    for trial in TRIALS:
        trial.note_report(kind, k, report)


def note_command(k: int, command: str, output: str) -> None:
    for trial in TRIALS:
        trial.note_typed(command)
        if (reporter := REPORTER.search(command)) and (report := report_parse(reporter[1], output)) is not None:
            trial.note_report(reporter[1], k, report)


@contextlib.contextmanager
def tries(*claims: str, lasting: tuple[str, ...] = ()) -> Iterator[None]:
    """claims: findings, and commands as fix_texts.commands() shortens them. lasting: findings that only ask for one of
    these commands, and are still reported after it."""
    trial = Trial(claims)
    TRIALS.append(trial)
    try:
        yield
    finally:
        TRIALS.remove(trial)
    if untried := (set(claims) - trial.tried) | (set(lasting) - trial.met):
        sys.exit(f"expected: the test tries {sorted(untried)}; it has met {sorted(trial.met)}")
