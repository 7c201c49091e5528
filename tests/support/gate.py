# SPDX-License-Identifier: GPL-3.0-or-later
"""gate.py: the lines of tests/results, and what a release still needs by them. doc/releasing.md has the rules."""
import datetime
import functools
import re
import subprocess
import sys
from typing import NamedTuple

import parts
from results import FAILED, NOT_RUN, PASSED, Result
from selection import SOURCE

FILE = "tests/results"
EXCUSES = "machine", "harmless"     # verdicts that a person writes
LINE = re.compile(rf"(\d{{4}}-\d\d-\d\d) \| ([0-9a-f]{{7,40}}) \| (.+?) \| "
                  rf"({PASSED}|{FAILED}|{NOT_RUN}|(?:{'|'.join(EXCUSES)})(?= \| \S))(?: \| (.*))?")
WHOLE = [parts.FULL, *parts.PARTS]


class Line(NamedTuple):
    date: str
    commit: str
    name: str       # of a part or a test
    verdict: str
    note: str

    def __str__(self) -> str:
        return " | ".join(filter(None, self))


def git(*args: str) -> str | None:
    """The output; None if it has failed"""
    try:
        return subprocess.run(["git", "-c", "safe.directory=*", "--no-optional-locks", *args], cwd=SOURCE,
                              capture_output=True, text=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError):
        return None


def clean_commit() -> str | None:
    """The commit that is checked out, unless there is none, or more than the tests' own records differs from it"""
    if not (SOURCE / ".git").exists() or git("status", "--porcelain", "--untracked-files=normal", "--", ".",
                                             ":!" + FILE, ":!tests/times") != "":
        return None
    return (git("rev-parse", "--short=12", "HEAD") or "").strip() or None


@functools.cache
def changed(commits: str) -> list[str]:
    """The files that differ, for A..B or A...B. A commit that this clone lacks may differ in anything."""
    names = git("diff", "--name-only", "--no-renames", "-z", commits, "--")
    return ["an unknown commit"] if names is None else names.split("\0")[:-1]


def read() -> list[Line]:
    lines = []
    for number, text in enumerate((SOURCE / FILE).read_text().splitlines(), 1):
        if found := LINE.fullmatch(text):
            lines.append(Line(*found.groups("")))
        elif text and not text.startswith("#"):
            sys.exit(f"{FILE}:{number}: this is no DATE | COMMIT | NAME | VERDICT | NOTE; an excuse needs its note")
    return lines


def ends(later: Line, fault: Line) -> bool:
    if later.name != fault.name:
        return False
    if later.verdict in EXCUSES:
        return later.commit == fault.commit
    # With three dots, only what the later commit adds counts: a pass on an older one mends nothing
    return later.verdict == PASSED and (fault.verdict == NOT_RUN
                                        or any(map(parts.is_code, changed(f"{fault.commit}...{later.commit}"))))


def standing(lines: list[Line]) -> list[Line]:
    """The lines of tests that have failed or not run, and that no later line has ended"""
    return [line for i, line in enumerate(lines) if line.verdict in (FAILED, NOT_RUN) and line.name not in WHOLE
            and not any(ends(later, line) for later in lines[i + 1:])]


def last_passes(lines: list[Line]) -> dict[str, str]:
    """The date, by name"""
    return {line.name: line.date for line in sorted(lines) if line.verdict == PASSED}


def record(commit: str, found: list[Result], part: str | None, rotating: set[str]) -> None:
    """part: if these are the results of all its tests. A test's pass gets a line only if something depends on it."""
    def add(name: str, verdict: str, *notes: str) -> None:
        note = " ".join("; ".join(filter(None, notes)).split())
        new.append(Line(str(datetime.date.today()), commit, name, verdict, note))

    new: list[Line] = []
    awaited = rotating | {line.name for line in standing(read())}
    for one in sorted(found, key=lambda one: one.name):
        verdict = NOT_RUN if one.outcome == PASSED and one.left_out else one.outcome
        # A rotating test that cannot run here only grows older
        if {PASSED: one.name in awaited, FAILED: True, NOT_RUN: one.name not in rotating}[verdict]:
            add(one.name, verdict, one.why, *(f"left out: {what}" for what in one.left_out),
                *(f"retried: {what}" for what in one.retried))
    if part:
        faults = sum(line.verdict != PASSED for line in new)
        add(part, FAILED if faults else PASSED, f"{len(found) - faults} of {len(found)} tests passed",
            *(f"retried: {one.name}: {what}" for one in found for what in one.retried))
    with open(SOURCE / FILE, "a") as f:
        f.writelines(f"{line}\n" for line in new)
    print(f"{FILE} has {len(new)} more lines" + "; commit it" * bool(new))


def part_lack(part: str, lines: list[Line]) -> str:
    """Why it has to run; empty if not. Its tests that failed have lines of their own, so any whole run counts."""
    why = "it has no result"
    for line in (line for line in lines if line.name == part):
        since = [path for path in changed(f"{line.commit}..HEAD") if parts.affects(path, part)]
        if not since:
            return ""
        why = f"changed since {line.commit}: {', '.join(since[:3])}" + ", ..." * (len(since) > 3)
    return why


def verdict(rotating: set[str]) -> bool:
    """Prints the state of the last commit. Returns whether it may be released."""
    lines = read()
    passes, faults = last_passes(lines), standing(lines)
    for name in sorted(rotating, key=lambda name: (passes.get(name, ""), name)):
        age = name in passes and (datetime.date.today() - datetime.date.fromisoformat(passes[name])).days
        print(f"rotation: {name}: " + (f"passed {age} days ago" if name in passes else "never passed"))
    lacks = {part: part_lack(part, lines) for part in WHOLE}
    for part, why in lacks.items():
        print(f"{part}: " + (f"has to run: {why}" if why else "has run"))
    for line in faults:
        print(f"stands: {line}")
    return not faults and not any(lacks.values())
