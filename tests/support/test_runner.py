# SPDX-License-Identifier: GPL-3.0-or-later
"""tests/run in a small tree of its own, whose build does nothing: tiers, verdicts, and what --all runs again."""
# reads: tests/*
import os
import shutil
import signal
import subprocess
import textwrap
from pathlib import Path

import pytest

import in_release
import selection
from inputs import Inputs

SOURCE = Path(__file__).parent.parent.parent


class Tree:
    def __init__(self, top):
        self.top, self.ran = top / "tree", top / "ran"
        self.jobs = ["--jobs=1"]
        self.env = {**os.environ, "TESTS_LOGS": str(top / "logs"), "SANDBOX_BUILD": str(self.top / "build")}
        shutil.copytree(SOURCE / "tests/support", self.top / "tests/support", ignore=shutil.ignore_patterns("test_*"))
        (self.top / "tools/sandbox.d").mkdir(parents=True)
        for path in "tests/run", "tests/conftest.py", "tests/pytest.ini", "tools/install-packages", \
                "tools/sandbox.d/base.py", "tools/sandbox.d/build.py":
            shutil.copy(SOURCE / path, self.top / path)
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
        return subprocess.Popen([self.top / "tests/run", *self.jobs, *args], env=self.env, stdout=-1, text=True)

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


def test_not_run_is_not_passed(tree):
    tree.script("system/cluster/test-cut", "echo '[  1.00] retried: the clock'")
    tree.script("system/some/test-lacking", "echo frob is not installed; exit 77")
    code, output, ran = tree.run()
    assert (code, ran) == (0, {"test-cut"}) and output.endswith("retried: cluster/cut: the clock\n1 passed, 0 failed\n")
    code, output, ran = tree.run("--rest")
    assert (code, ran) == (1, {"test-lacking"}) and "not run: some/lacking: frob is not installed\n" in output
    code, output, _ = tree.run("--full", "--allow-not-run")
    assert code == 0 and output.endswith("1 passed, 0 failed, 1 not run\n")


def test_all_continues(tree, tmp_path):
    os.mkfifo(tmp_path / "begun")
    tree.put("doc/page.md", "one")
    tree.script("system/some/long-first", "# seconds: 900\ncat doc/page.md")
    tree.script("system/some/long-second", f"# seconds: 800\n# not doc/page.md\n[ -e {tmp_path}/mended ]")
    tree.script("system/some/long-third", f"[ ! -p {tmp_path}/begun ] || {{ echo >{tmp_path}/begun; sleep 1000; }}")
    process = tree.start("--all")
    (tmp_path / "begun").read_text()
    process.send_signal(signal.SIGINT)
    code, output, _ = tree.finish(process)
    assert code == 1 and output.endswith("1 passed, 1 failed, 1 not run\n")

    (tmp_path / "begun").unlink()
    code, output, ran = tree.run("--all")
    assert (code, ran) == (1, {"long-third"}) and "failed: some/second: exit code 1" in output

    (tmp_path / "mended").touch()
    assert tree.run("some/second")[0] == 0
    tree.put("doc/page.md", "two")
    code, output, ran = tree.run("--all")
    assert (code, ran) == (1, {"long-first"}) and "failed: some/second: it is flaky" in output
    code, output, ran = tree.run("--all", "--allow-flaky")
    assert (code, ran) == (0, set()) and "retried: some/second: " in output
    assert output.endswith("3 passed, 0 failed\n")


@pytest.mark.long
def test_the_lasting_test_has_all_the_time_beside_the_others(tree, tmp_path):
    os.mkfifo(tmp_path / "meeting")
    tree.script("system/chaos/soak-ageing", f"[ $SOAK_SECONDS = 60 ] && cat {tmp_path}/meeting")
    tree.script("system/some/soak-a", f"[ $SOAK_SECONDS = 30 ] && timeout 60 tee {tmp_path}/meeting")
    tree.script("system/some/soak-b", "[ $SOAK_SECONDS = 30 ]")
    assert tree.run("--soak", "1m")[1].endswith("3 passed, 0 failed\n")


@pytest.mark.long
@pytest.mark.parametrize("kind, is_idle, most", [("long", True, 3), ("long", False, 2), ("test", True, 2)])
def test_long_tests_use_idle_processors(tree, tmp_path, kind, is_idle, most):
    """The processors' times and the memory are made up: the real ones depend on the machine and the other tests."""
    tree.jobs = []
    runner = tree.top / "tests/support/runner.py"
    runner.write_text(runner.read_text().replace("memory // BYTES_PER_JOB", "memory"))
    with open(tree.top / "tests/support/gate.py", "a") as gate:
        gate.write(f"WATCH_S = 1\ndef ticks(): return time.time() * {is_idle}, time.time()\n")
    (tmp_path / "running").mkdir()
    for name in "abc":      # each waits for the others, but not for ever
        tree.script(f"system/some/{kind}-{name}", f"""cd {tmp_path}/running; touch $$
            for i in $(seq {600 if most == 3 else 16}); do
                ls | wc -l >>../counts; grep -q 3 ../counts && break; sleep 0.5
            done; rm $$""")
    assert tree.run("--all")[0] == 0
    seen = max(map(int, (tmp_path / "counts").read_text().split()))
    assert seen == 3 if most == 3 else seen < 3


@pytest.mark.long
def test_an_interrupt_ends_the_wait_for_processors(tree, tmp_path):
    tree.jobs = []
    with open(tree.top / "tests/support/gate.py", "a") as gate:
        gate.write("def ticks(): return 0, time.time()\n")
    os.mkfifo(tmp_path / "begun")
    for name in "abcd":
        tree.script(f"system/some/long-{name}", f"echo >{tmp_path}/begun; sleep 1000")
    with open(tmp_path / "begun", "r+b", buffering=0) as begun:
        process = tree.start("--all")
        assert begun.read(1) and begun.read(1)
    process.send_signal(signal.SIGINT)
    code, output, ran = tree.finish(process)
    assert (code, len(ran)) == (1, 2) and output.endswith("0 passed, 0 failed, 4 not run\n")


@pytest.mark.long
def test_one_test_has_machines_at_a_time(tree, tmp_path):
    tree.jobs = ["--jobs=3"]
    for name in "vm/long-a", "vm/long-b", "packages/long-selinux":
        tree.script("system/" + name, f"mkdir {tmp_path}/machines && sleep 2 && rmdir {tmp_path}/machines")
    assert tree.run("--all")[1].endswith("3 passed, 0 failed\n")
    assert tree.run("--all")[2] == set()


def test_inputs_of_real_tests():
    inputs = Inputs(str(SOURCE), in_release.sources())
    serve, operations = inputs.of("tests/system/samba/test-serve"), inputs.of("tests/system/docs/long-operations")
    assert {"daemon/core/core.c", "tools/sandbox.d/smbd.py", "tests/system/cluster/harness.py",
            "tests/system/samba/smb.py", "tests/system/cluster/hold-lock.c"} <= serve
    assert not serve & {*inputs.pages, "tests/system/samba/test-moves", "tests/system/docs/page.py", "tests/sim/main.c"}
    assert operations & inputs.pages == {"doc/install.md", "doc/operations.md", "doc/monitoring.md"}
    assert "doc/ctdb-commands.md" in inputs.of("tests/system/ctdb/test-subcommands")
    assert "tests/system/chaos/faults.py" in inputs.of("tests/system/chaos/test-quick")
    assert {"tests/sim/main.c", "tests/system/docs/number_rows.py", "NEWS"} <= inputs.of("tests/unit/run")
    assert "tests/system/cluster/harness.py" in inputs.of("tests/system/cluster/test_growing_records.py")
    assert inputs.pages <= inputs.of("tests/lint/run")


def test_the_short_tier_names_tests():
    titles = subprocess.run([SOURCE / "tests/run", "--list"], stdout=-1, text=True, check=True).stdout.splitlines()
    assert [name for name in selection.SHORT if name[-1] != "/" and name not in titles] == []
