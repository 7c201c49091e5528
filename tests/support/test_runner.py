# SPDX-License-Identifier: GPL-3.0-or-later
"""tests/run in a small tree of its own: tiers, verdicts, time limits, and the order of tests."""
import os
import re
import shutil
import subprocess
import tempfile
import textwrap
from pathlib import Path

import pytest

from timetable import Timetable
from selection import SOURCE, Test

INSTALLER = SOURCE / "tools/install-packages"
ONLY_LISTS = """#!/bin/sh
[ "$1" != --list ] || exec "${0%/*}/list-packages" "$@"
echo "would install: $*"
case " $* " in *" $BROKEN_GROUP "*) exit 1 ;; esac
"""


class Tree:
    def __init__(self, top):
        self.top, self.ran, self.user = top / "tree", top / "ran", None
        self.env = {**os.environ, "TESTS_LOGS": str(top / "logs"), "SANDBOX_BUILD": str(self.top / "build")}
        for name in "IN_DEBIAN_ROOT", "COTDB_PACKAGES":
            self.env.pop(name, None)
        shutil.copytree(SOURCE / "tests/support", self.top / "tests/support", ignore=shutil.ignore_patterns("test_*"))
        shutil.copytree(SOURCE / "tools/sandbox.d", self.top / "tools/sandbox.d")
        for path in "tests/run", "tests/conftest.py", "tests/pytest.ini", ".gitignore":
            shutil.copy(SOURCE / path, self.top / path)
        self.put("tests/results", "")
        shutil.copy(INSTALLER, self.top / "tools/list-packages")
        self.put("tools/install-packages", ONLY_LISTS)
        (self.top / "tools/install-packages").chmod(0o755)
        self.put("configure", "")
        self.put("build/Makefile", "all install:\n")

    def put(self, path, text):
        (self.top / path).parent.mkdir(parents=True, exist_ok=True)
        (self.top / path).write_text(text)

    def script(self, path, commands="true"):
        self.put("tests/" + path, f"#!/bin/sh\necho {path.replace('/', ' ')} >>{self.ran}\n{commands}\n")
        (self.top / "tests" / path).chmod(0o755)

    def start(self, *args):
        self.ran.write_text("")
        return subprocess.Popen([self.top / "tests/run", "--jobs=1", *args], env=self.env, stdout=-1, text=True,
                                user=self.user)

    def finish(self, process):
        """Its exit code, its output, and the last words of the scripts that ran"""
        output = process.communicate()[0]
        print(textwrap.indent(output, "| "))     # its retries are not this test's
        return process.returncode, output, {line.split()[-1] for line in self.ran.read_text().splitlines()}

    def run(self, *args):
        return self.finish(self.start(*args))


@pytest.fixture
def tree(tmp_path):
    return Tree(tmp_path)


def test_tiers_and_outcomes(tree):
    tree.script("system/cluster/test-cut", "echo '[  1.00] retried: the clock'")
    tree.script("system/some/test-lacking", "echo frob is not installed; exit 77")
    tree.script("system/some/long-bad", "echo it broke; exit 3")
    tree.script("system/some/helper")
    code, output, ran = tree.run()
    assert (code, ran) == (0, {"test-cut"}) and output.endswith("retried: cluster/cut: the clock\n1 passed, 0 failed\n")
    code, output, ran = tree.run("--rest")
    assert (code, ran) == (1, {"test-lacking"}) and "not run: some/lacking: frob is not installed\n" in output
    code, output, _ = tree.run("--full", "--allow-not-run")
    assert code == 0 and output.endswith("1 passed, 0 failed, 1 not run\n")
    code, output, _ = tree.run("some", "--without=some/lacking", "--times=2")
    assert code == 1 and "it broke\n" in output and output.endswith("some/bad: exit code 3\n0 passed, 2 failed\n")


@pytest.fixture
def public_tree():
    """In a directory of its own, which the test may give to another user"""
    with tempfile.TemporaryDirectory(dir="/tmp") as directory:
        tree = Tree(Path(directory))
        tree.env["TMPDIR"] = directory
        yield tree


def test_without_root(public_tree):
    tree = public_tree
    tree.script("unit/run", "echo 'left out here: a mount: it needs root'")
    tree.script("lint/run", "echo frob is not installed; exit 77")
    tree.script("system/some/test-cluster")
    tree.ran.touch()
    subprocess.run(["chown", "-R", "nobody:", tree.env["TMPDIR"]], check=True)
    tree.env.pop("CI", None)
    assert tree.run("unit")[0] == 0     # root leaves nothing in the way

    tree.user, tree.env["TESTS_LOGS"] = "nobody", ""
    code, output, ran = tree.run("--full", "unit", "lint")
    assert (code, ran) == (0, {"run"})
    assert output.endswith("not run: lint: frob is not installed\nleft out: unit: a mount: it needs root\n"
                           "1 passed, 0 failed, 1 not run\n")
    assert tree.run("unit", "some")[::2] == (1, set())
    tree.env["CI"] = "yes"
    assert tree.run("lint")[::2] == (1, {"run"})


def test_unstable_runs_only_by_name(tree):
    tree.script("packages/long-unstable", "false")
    tree.put("tests/packages/test_it.py", """import pytest
@pytest.mark.long
@pytest.mark.parametrize("release", ["trixie", "unstable"])
def test_on(release): assert release != "unstable"
""")
    assert tree.run("packages")[1].endswith("\n1 passed, 2 failed\n")
    code, output, _ = tree.run("--part=systems")
    assert code == 0 and output.endswith("1 passed, 0 failed\n")


def test_paths(tree, monkeypatch):
    for path in "system/some/test-one", "system/some/long-two", "other/run":
        tree.script(path)
    tree.put("tests/more/test_it.py", "def test_good(): pass\ndef test_bad(): assert False\n")
    monkeypatch.chdir(tree.top)
    assert tree.run("./tests/system/some/test-one", f"{tree.top}/tests/other/run")[2] == {"test-one", "run"}
    assert tree.run("tests/system/some/", "--without=tests/system/some/test-one")[2] == {"long-two"}
    assert tree.run("tests/more/test_it.py::test_good")[1].endswith("\n1 passed, 0 failed\n")
    assert tree.run("tests/system/some/helper.py")[0] == 1


def test_functions(tree):
    tree.put("tests/some/test_it.py", """import os, pytest
def test_good(): pass
def test_bad(): assert 1 == 2, "no match"
def test_skips(): pytest.skip("no frob")
def test_dies(): os._exit(0)
@pytest.mark.long
def test_long(): assert False""")
    assert tree.run("--full")[1].endswith("""not run: some/it test_skips: no frob
failed: some/it test_dies: exit code 0
failed: some/it test_bad: AssertionError: no match
A test that cannot run fails the run. --allow-not-run accepts that.
1 passed, 2 failed, 1 not run
""")


def test_one_that_takes_too_long_leaves_nothing(tree, tmp_path):
    tree.script("some/test-slow", f"# seconds: 3\necho $TMPDIR >{tmp_path}/tmp\n"
                                  f"setsid -f flock {tmp_path}/lock sleep 1000; sleep 1000")
    assert "not done after 3 s" in tree.run("some")[1]
    assert not os.path.exists((tmp_path / "tmp").read_text().strip())
    subprocess.run(["flock", "--nonblock", tmp_path / "lock", "true"], check=True)


def test_figures_are_recorded(tree):
    """Also of a process that the test has not waited for"""
    spin = "import time\nwhile time.process_time() < 1: pass"
    tree.script("some/test-busy", f"setsid -f python3 -c '{spin}' | cat")
    tree.script("some/test-bad", "false")
    tree.put("tests/times", "   1.0    1.0  some/gone\n   7.0    2.0  some/bad\n")
    tree.run("some")
    tree.run("--record")
    bad, busy = (line.split() for line in (tree.top / "tests/times").read_text().splitlines() if line[0] != "#")
    assert bad == ["7.0", "2.0", "some/bad"] and busy[2] == "some/busy" and 1 <= float(busy[1]) < 2


def test_figures_decide_what_runs_side_by_side():
    times = {"x/alone": (10, 1), "x/compiles": (300, 600), "x/busy": (200, 200), "x/waits": (120, 12),
             "x/brief": (60, 12), "unit/build": (100, 200)}
    tests = [Test(name.replace("/", "/test-"), "", "test", 300, name == "x/alone") for name in sorted(times)]
    plan = Timetable(tests, times, jobs=6, load=1.6)
    assert plan.estimate() == "about 8 min"
    for names in ["unit/build", "x/compiles", "x/waits", "x/brief"], ["x/busy"], ["x/alone"]:
        assert [test.name for test in plan.begin()] == names
        plan.running.clear()


def test_only_a_test_in_the_gaps_has_the_lowest_priority(tree):
    tree.script("unit/test-build", "chrt -p $$ | grep SCHED_IDLE")
    tree.script("unit/run", "chrt -p $$ | grep SCHED_OTHER")
    assert tree.run("unit")[::2] == (0, {"test-build", "run"})


def test_a_part_installs_everything_before_its_first_test(tree):
    def installed(*args):
        code, output, _ = tree.run(*args)
        assert code == 0 and output.endswith("1 passed, 0 failed\n")
        return set(" ".join(re.findall("would install: (.*)", output.partition("logs in ")[0])).split())

    tree.script("cluster/test-one")
    tree.script("cluster/long-two")
    tree.env["BROKEN_GROUP"] = "cephfs"     # which must not end the run
    groups = set(re.findall(r"(?m)^\t(\w+)\) wanted=", INSTALLER.read_text()))
    parts_of_others, not_for_tests_here = {"apt", "python", "samba", "dbench"}, {"bench", "coverage", "node"}
    assert installed("--part=databases") == groups - parts_of_others - not_for_tests_here
    assert installed("--full") == installed("--part=databases", "cluster") == {"build", "sandbox", "tests", "pytest"}


def test_a_run_inside_a_test_has_logs_of_its_own(tree, tmp_path):
    tree.script("some/test-outer", "tests/run some/inner")
    tree.script("some/test-inner")
    assert tree.run("some/outer")[::2] == (0, {"test-outer", "test-inner"})
    assert [len(list(tmp_path.glob(f"logs/{place}some-inner.log"))) for place in ("", "run-*/")] == [0, 1]


def test_the_lasting_test_has_all_the_time_beside_the_others(tree, tmp_path):
    os.mkfifo(tmp_path / "meeting")
    tree.script("system/chaos/soak-ageing", f"[ $SOAK_SECONDS = 60 ] && cat {tmp_path}/meeting")
    tree.script("system/some/soak-a", f"[ $SOAK_SECONDS = 30 ] && timeout 60 tee {tmp_path}/meeting")
    tree.script("system/some/soak-b", "[ $SOAK_SECONDS = 30 ]")
    assert tree.run("--soak", "1m")[1].endswith("3 passed, 0 failed\n")
