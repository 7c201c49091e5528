# SPDX-License-Identifier: GPL-3.0-or-later
"""results.py: a plugin of pytest that notes each test's outcome as soon as it is known, and the verdict over these.

The file of results has a line of JSON for each test that has ended, and only grows. So an interrupted run loses nothing
but the tests that were running.
"""
import contextlib
import json
import re
from dataclasses import asdict, dataclass, field
from typing import Any

PASSED, FAILED, NOT_RUN = "passed", "failed", "not run"


@dataclass
class Result:
    test: str       # pytest's node id
    inputs: str     # their hash
    run: str
    outcome: str = PASSED
    why: str = ""
    seconds: float = 0
    retried: list[str] = field(default_factory=list)


def read(path: str) -> list[Result]:
    found = []
    with contextlib.suppress(FileNotFoundError), open(path) as f:
        for line in f:
            with contextlib.suppress(ValueError, TypeError):    # a line that a kill has cut short
                found.append(Result(**json.loads(line)))
    return found


def latest(results: list[Result], inputs: dict[str, str], may_flake: bool = False) -> dict[str, Result]:
    """Of each test that has run with these inputs. A pass does not undo a failure, unless may_flake."""
    found: dict[str, Result] = {}
    has_failed = set()
    for result in results:
        if inputs.get(result.test) != result.inputs:
            continue
        if result.outcome == FAILED:
            has_failed.add(result.test)
        elif result.test in has_failed and may_flake:
            result.retried = [*result.retried, "the whole test, which has also failed with the same files"]
        elif result.test in has_failed:
            result.outcome = FAILED
            result.why = "it is flaky: it has failed before with the same files; find out why, or see --allow-flaky"
        found[result.test] = result
    return found


def verdict(names: dict[str, str], results: dict[str, Result], may_skip: bool) -> bool:
    """Prints what has become of these tests, which are {node id: name}. Returns whether the run is good."""
    counts = {PASSED: 0, FAILED: 0, NOT_RUN: 0}
    lines, is_complete = [], True
    for test, name in sorted(names.items(), key=lambda item: item[1]):
        result = results.get(test) or Result(test, "", "", NOT_RUN, "the run ended before it, or its files changed")
        is_complete &= test in results
        counts[result.outcome] += 1
        lines += [f"retried: {name}: {what}" for what in result.retried]
        lines += [f"{result.outcome}: {name}: {result.why}"] * (result.outcome != PASSED)
    print(*sorted(lines, reverse=True), sep="\n", end="\n" * bool(lines))
    if counts[NOT_RUN] and is_complete and not may_skip:
        print("A test that cannot run fails the run. --allow-not-run accepts that.")
    print(f"{counts[PASSED]} passed, {counts[FAILED]} failed" + f", {counts[NOT_RUN]} not run" * bool(counts[NOT_RUN]))
    return is_complete and not counts[FAILED] and (may_skip or not counts[NOT_RUN])


# ---- in pytest ----

def id_of(item_or_report: Any) -> str:
    """Without the group that xdist appends in its workers"""
    return item_or_report.nodeid.removesuffix("@machines")


class Recorder:
    def __init__(self, plan: dict[str, Any]) -> None:
        self.plan = plan
        self.running: dict[str, Result] = {}

    def pytest_runtest_logreport(self, report: Any) -> None:
        test = id_of(report)
        result = self.running.setdefault(test, Result(test, self.plan["inputs"][test], self.plan["run"]))
        result.seconds += report.duration
        if report.failed and result.outcome != FAILED:
            crash = getattr(report.longrepr, "reprcrash", None)
            text = crash.message if crash else re.sub(r"\A\[gw\d+\] .*\n", "", report.longreprtext)
            result.outcome, result.why = FAILED, text.removeprefix("Failed: ").partition("\n")[0][:300]
        elif report.skipped:
            result.outcome, result.why = NOT_RUN, report.longrepr[2].removeprefix("Skipped: ")
        if report.when == "call":
            result.retried = re.findall(r"(?m)^(?:\[.*?\] )?retried: (.*)", report.capstdout)
        if report.when not in ("setup", "call"):    # the teardown, or xdist's report of a worker that has crashed
            with open(self.plan["results"], "a") as f:
                f.write("\n" + json.dumps(asdict(self.running.pop(test))))


def pytest_addoption(parser: Any) -> None:
    parser.addoption("--plan", help="a file from tests/run: which tests to run, and where to note their results")


def pytest_configure(config: Any) -> None:
    config.plan = None
    if config.getoption("plan"):
        with open(config.getoption("plan")) as f:
            config.plan = json.load(f)
        if not hasattr(config, "workerinput"):      # a worker of xdist sends its reports here
            config.pluginmanager.register(Recorder(config.plan))


def pytest_collection_modifyitems(config: Any, items: list[Any]) -> None:
    if config.plan:
        items[:] = [item for item in items if id_of(item) in config.plan["inputs"]]
