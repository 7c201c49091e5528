# SPDX-License-Identifier: GPL-3.0-or-later
"""results.py: what has become of each test, and the verdict over these.

The file of results in the build directory has a line of JSON for each test that has ended, for `tests/run --record`.
"""
import contextlib
import json
from dataclasses import asdict, dataclass, field

PASSED, FAILED, NOT_RUN = "passed", "failed", "not run"


@dataclass
class Result:
    name: str
    outcome: str
    why: str = ""
    retried: list[str] = field(default_factory=list)
    left_out: list[str] = field(default_factory=list)   # parts of it, each with the reason
    wall_s: float = 0       # without the time in which it only waited for a processor
    cpu_s: float = 0


def append(path: str, result: Result) -> None:
    with open(path, "a") as f:
        f.write("\n" + json.dumps(asdict(result)))


def read(path: str) -> list[Result]:
    found = []
    with contextlib.suppress(FileNotFoundError), open(path) as f:
        for line in f:
            with contextlib.suppress(ValueError, TypeError):    # a line that a kill has cut short
                found.append(Result(**json.loads(line)))
    return found


def verdict(names: list[str], results: list[Result], may_skip: bool) -> bool:
    """Prints what has become of these tests. Returns whether the run is good."""
    missing = list(names)
    for result in results:
        missing.remove(result.name)
    counts = {PASSED: 0, FAILED: 0, NOT_RUN: 0}
    lines = []
    for result in results + [Result(name, NOT_RUN, "the run ended before it") for name in missing]:
        counts[result.outcome] += 1
        lines += [f"retried: {result.name}: {what}" for what in result.retried]
        lines += [f"left out: {result.name}: {what}" for what in result.left_out]
        lines += [f"{result.outcome}: {result.name}: {result.why}"] * (result.outcome != PASSED)
    print(*sorted(lines, reverse=True), sep="\n", end="\n" * bool(lines))
    if counts[NOT_RUN] and not missing and not may_skip:
        print("A test that cannot run fails the run. --allow-not-run accepts that.")
    print(f"{counts[PASSED]} passed, {counts[FAILED]} failed" + f", {counts[NOT_RUN]} not run" * bool(counts[NOT_RUN]))
    return not missing and not counts[FAILED] and (may_skip or not counts[NOT_RUN])
