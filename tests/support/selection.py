# SPDX-License-Identifier: GPL-3.0-or-later
"""selection.py: which tests there are, and the tier of each. It is also the plugin with which pytest lists those that
are functions."""
import json
import os
import re
import subprocess
import sys
import tempfile
from dataclasses import asdict, dataclass
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2]
PYTEST = ["env", "PYTEST_DISABLE_PLUGIN_AUTOLOAD=1", "/usr/bin/python3", "-EsB", "-m", "pytest", "--no-header"]
# The tier of README's command: the product as its users meet it. These need nothing built but the product.
SHORT = """docs/demo samba/setup samba/serve samba/verify samba/kept samba/moves samba/no-quorum samba/torture
    agent/agent cluster/kill-node cluster/two-nodes cluster/cold-start cluster/cut ctdb/persistent""".split()
# Quick tests that CI leaves to a part, to save time. No test for lost data, passed locks or access belongs here.
NOT_IN_CI = """agent/cib-failover agent/other-nodes agent/smbd-conf agent/smbd-upgrade bench/ring chaos/ageing-check
    chaos/health cluster/bench cluster/cold-start-cut cluster/cpg-mixed cluster/five-nodes cluster/ipv6
    cluster/lock-down cluster/restart-limit cluster/start cluster/start-fails-alone cluster/start-waits cluster/tickle
    cluster/two-links cluster/wait-for-all cluster/waits ctdb/addresses ctdb/commands ctdb/standby ctdb/standby-two
    ctdb/subcommands ctdb/traverse model monitoring/prometheus samba/clocks samba/desktops samba/multichannel
    samba/questions samba/rolling-restart samba/sick-node samba/top""".split()
TIERS = {"short": {"short"}, "rest": {"full"}, "full": {"short", "full"}, "long": {"long"},
         "named": {"short", "full", "long", "named"}, "soak": {"soak"}}
# Tests that go to Debian unstable run only when they are named, because its faults must not hold a release up
ON_UNSTABLE = "/unstable", "[unstable]"     # how their names end
ALONE = "unit", "samba/kill", "samba/4-25-linux", "vm"      # scripts that need all processors, or measure
# Scripts that only compute. They get the processors' time that the other tests leave, so they hold up none of these.
IN_GAPS = "unit/build", "lint/tidy"
WITHOUT_ROOT = "unit", "lint", "sim"        # what any user can run
SECONDS = 300


@dataclass(frozen=True)
class Test:
    __test__ = False    # for pytest
    path: str           # below SOURCE
    function: str       # with its parameters; empty for a script
    kind: str           # "long", "soak", or another word for a quick test
    limit_s: int
    is_alone: bool

    @property
    def title(self) -> str:
        return title_of(self.path)

    @property
    def name(self) -> str:
        return f"{self.title} {self.function}".strip()

    @property
    def is_in_gaps(self) -> bool:
        return self.title in IN_GAPS

    @property
    def tier(self) -> str:
        """The first one that has it"""
        if self.name.endswith(ON_UNSTABLE):
            return "named"
        quick = "short" if self.title in SHORT else "long" if self.title in NOT_IN_CI else "full"
        return self.kind if self.kind in ("long", "soak") else quick


def title_of(path: str) -> str:
    """DIRECTORY/NAME. All functions of test_NAME.py have the same."""
    file = Path(path)
    return "/".join([file.parent.name, *file.stem.replace("_", "-").split("-", 1)[1:]])


def name_of(word: str) -> str:
    """The name for the path of a test, which may end in ::FUNCTION, or of a directory of tests. Other words stay."""
    path, _, function = word.partition("::")
    if re.search(r"\btests/.+/(run|(test|long|soak)[-_][^/]+)$", path):
        return f"{title_of(path)} {function}".strip()
    return Path(path).name if "tests/" in path and os.path.isdir(path) else word


def is_in(title: str, names) -> bool:
    return any(f"{title}/".startswith(name.rstrip("/") + "/") for name in names)


def script(path: str) -> Test:
    limit = re.search(r"(?m)^# seconds: (\d+)", (SOURCE / path).read_text())
    return Test(path, "", Path(path).name.partition("-")[0], int(limit[1]) if limit else SECONDS,
                is_in(title_of(path), ALONE) and title_of(path) not in IN_GAPS)


def functions(paths: list[str]) -> list[Test]:
    with tempfile.NamedTemporaryFile("r") as file:
        done = subprocess.run([*PYTEST, "--collect-only", "-qq", *paths], cwd=SOURCE, stdout=-1, text=True,
                              env={**os.environ, "TESTS_LISTING": file.name})
        if done.returncode:
            sys.exit(f"{done.stdout}tests/run: pytest cannot collect the tests")
        return [Test(**fields) for fields in json.load(file)]


def find(names=(), without=()) -> list[Test]:
    """Those with these titles or in these directories; without names, all"""
    paths = [str(path.relative_to(SOURCE)) for path in sorted(SOURCE.glob("tests/*/**/*")) if path.is_file()]
    paths = [path for path in paths if (not names or is_in(title_of(path), names))
             and not is_in(title_of(path), without)]
    modules = [path for path in paths if re.search(r"/test_\w+\.py$", path)]
    return [script(path) for path in paths if re.search(r"/(run|(test|long|soak)-[^/~]+)$", path)
            and os.access(SOURCE / path, os.X_OK)] + (functions(modules) if modules else [])


def pytest_collection_finish(session) -> None:
    def describe(item) -> Test:
        marks = {mark.name: mark.args for mark in reversed(list(item.iter_markers()))}
        return Test(str(item.path.relative_to(SOURCE)), item.name, "long" if "long" in marks else "test",
                    marks.get("seconds", [SECONDS])[0], "alone" in marks)

    if "TESTS_LISTING" in os.environ:
        Path(os.environ["TESTS_LISTING"]).write_text(json.dumps([asdict(describe(item)) for item in session.items]))
