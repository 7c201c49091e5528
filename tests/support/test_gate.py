# SPDX-License-Identifier: GPL-3.0-or-later
"""What tests/run adds to tests/results, and what --verdict makes of it, in a small clone."""
import datetime
import os
import re
import signal

import pytest

from test_release import WHOLE, commit, ok, one_in_each_part
from test_runner import Tree

pytestmark = pytest.mark.long


class Clone(Tree):
    def lines(self):
        """Without date and commit"""
        return [line.split(" | ", 2)[2] for line in (self.top / "tests/results").read_text().splitlines()]

    def head(self):
        return ok(self.top, "git rev-parse --short=12 HEAD").strip()

    def write(self, name, rest, days_ago=0, on=None):
        with open(self.top / "tests/results", "a") as f:
            date = datetime.date.today() - datetime.timedelta(days_ago)
            print(date, on or self.head(), name, rest, sep=" | ", file=f)

    def change(self, path):
        self.put(path, self.head())
        commit(self.top)

    def lacking(self):
        """The parts that have to run, and the tests whose lines stand"""
        code, output, ran = self.run("--verdict")
        found = {part or test for part, test in
                 re.findall(r"(?m)^(\w+): has to run|^stands: \S+ \| \S+ \| (.*?) \|", output)}
        assert code == bool(found) and "full: has" in output and not ran
        return found


@pytest.fixture
def tree(tmp_path):
    """All has passed in it. cluster/moody ends as the file `code` beside the tree says."""
    tree = Clone(tmp_path)
    one_in_each_part(tree)
    tree.script("system/cluster/long-moody", f". {tmp_path}/code")
    tree.code = tmp_path / "code"
    tree.code.write_text("true")
    commit(tree.top)
    for option in WHOLE:
        tree.write(option.rpartition("=")[2].lstrip("-"), "passed")
    commit(tree.top)
    return tree


def test_a_whole_part_of_a_commit_is_recorded(tree):
    tree.put("tests/results", "")
    tree.code.write_text("echo 'retried: the clock'")
    assert tree.run("--part=databases")[::2] == (0, {"long-data", "long-moody"})
    assert tree.run("--full")[::2] == (0, {"test-quick"})
    assert (tree.top / "tests/results").read_text().startswith(f"{datetime.date.today()} | {tree.head()} | ")
    recorded = ["databases | passed | 2 of 2 tests passed; retried: cluster/moody: the clock",
                "full | passed | 1 of 1 tests passed"]
    assert tree.lines() == recorded and tree.lacking() == {"setup", "serving", "systems"}

    for more in "cluster/data", "--without=cluster/moody", "--times=2":
        assert tree.run("--part=databases", more)[0] == 0
    tree.env["COTDB_PACKAGES"] = "/elsewhere"
    assert tree.run("--part=databases")[0] == 0
    del tree.env["COTDB_PACKAGES"]
    tree.code.write_text("echo >README")
    assert "the tree has changed during the run" in tree.run("--part=databases")[1]
    tree.code.write_text("rm README")
    assert "without uncommitted changes" in tree.run("--part=databases")[1]
    assert tree.lines() == recorded


def test_a_failure_stands_until_code_has_changed(tree):
    tree.change("tests/system/cluster/helper")
    tree.code.write_text("exit 3")
    assert tree.run("--part=databases")[0] == 1
    assert tree.lines()[-2:] == ["cluster/moody | failed | exit code 3", "databases | failed | 1 of 2 tests passed"]

    tree.code.write_text("true")
    tree.write("cluster/moody", "passed", on=ok(tree.top, "git rev-parse HEAD^").strip())
    tree.change("doc/page.md")
    assert tree.run("--part=databases")[0] == 0
    tree.change("tests/system/cluster/helper")
    assert tree.lacking() == {"cluster/moody", "full"}
    assert tree.run("--failed")[::2] == (0, {"long-moody"}) and tree.lacking() == {"full"}


def test_an_excuse_is_for_one_failure_and_names_its_cause(tree):
    tree.write("cluster/moody", "failed")
    tree.write("cluster/moody", "machine | its disk was full", on="0123456789ab")
    assert tree.lacking() == {"cluster/moody"}
    tree.write("cluster/moody", "machine | its disk was full")
    assert tree.lacking() == set()
    tree.write("cluster/moody", "failed")
    assert tree.lacking() == {"cluster/moody"}
    tree.write("cluster/moody", "harmless")
    assert "tests/results:10: this is no DATE" in ok(tree.top, "! tests/run --verdict")


@pytest.mark.parametrize("code", ["exit 77", "echo 'left out here: a mount'"])
def test_what_has_not_run_may_run_elsewhere(tree, code):
    tree.code.write_text(code)
    assert tree.run("--part=databases", "--allow-not-run")[0] == 0 and tree.lacking() == {"cluster/moody"}
    tree.code.write_text("true")
    assert tree.run("--failed")[0] == 0 and tree.lacking() == set()


def test_an_interrupted_part_records_only_its_failures(tree, tmp_path):
    os.mkfifo(tmp_path / "begun")
    tree.script("system/cluster/long-data", "# seconds: 900\nfalse")
    tree.code.write_text(f"echo >{tmp_path}/begun; sleep 1000")
    commit(tree.top)
    process = tree.start("--part=databases")
    (tmp_path / "begun").read_text()
    process.send_signal(signal.SIGINT)
    code, output, _ = tree.finish(process)
    assert code == 1 and output.endswith("0 passed, 1 failed, 1 not run\n")
    assert tree.lines()[len(WHOLE):] == ["cluster/data | failed | exit code 1"]


def test_what_runs_again_after_a_change(tree):
    everything = {"full", "databases", "setup", "serving", "systems"}
    for path, again in (("NEWS", set()), ("doc/page.md", set()), ("tests/times", set()), ("tests/helper", {"full"}),
                        ("daemon/core/view.c", {"full", "databases"}), ("tools/setup/main.c", {"full", "setup"}),
                        ("doc/examples/cotdb.crm", everything), ("lib/cursor.c", everything),
                        ("configure.ac", everything)):
        tree.change(path)
        assert tree.lacking() == again, path
        ok(tree.top, "git reset -q --hard HEAD^")
    tree.put("tests/results", "")
    tree.write("setup", "passed", on="0123456789ab")
    assert tree.lacking() == everything


def test_the_oldest_passes_rotate_first(tree):
    for name in "new", "old", "untried", "vast":
        tree.script("system/vm/long-" + name, f". {tree.code}")
    tree.put("tests/times", "60 60  vm/new\n60 60  vm/old\n60 60  vm/untried\n999 999  vm/vast\n")
    tree.write("vm/old", "passed", days_ago=30)
    tree.write("vm/new", "passed", days_ago=2)
    commit(tree.top)
    assert re.findall("rotation: vm/(.*)", tree.run("--verdict")[1]) == [
        "untried: never passed", "vast: never passed", "old: passed 30 days ago", "new: passed 2 days ago"]
    assert tree.run("--rotation=2m")[::2] == (0, {"long-untried", "long-old"})
    tree.code.write_text("exit 77")
    assert tree.run("--rotation=1m")[::2] == (1, {"long-new"}) and tree.lacking() == {"full"}
    tree.code.write_text("false")
    assert tree.run("--rotation=1m")[::2] == (1, {"long-new"}) and tree.lacking() == {"full", "vm/new"}
