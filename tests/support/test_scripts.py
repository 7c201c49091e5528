# SPDX-License-Identifier: GPL-3.0-or-later
"""Executables run as tests/run --help says."""
import os
import shutil
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

TESTS = Path(__file__).parent.parent


@pytest.fixture
def run(tmp_path):
    """run({name: commands}, OPTION...): {name of each test that ran: what became of it}"""
    def run_scripts(scripts, *options):
        (tmp_path / "some").mkdir(exist_ok=True)
        for name, commands in scripts.items():
            (tmp_path / "some" / name).write_text(f"#!/bin/sh\n{commands}\n")
            (tmp_path / "some" / name).chmod(0o755)
        for name in "conftest.py", "pytest.ini":
            shutil.copy(TESTS / name, tmp_path)
        env = {**os.environ, "TESTS_LOGS": str(tmp_path), "PYTHONPATH": f"{TESTS}/support"}
        subprocess.run([sys.executable, "-B", "-m", "pytest", "--junitxml=report", *options], cwd=tmp_path, env=env)
        return {case.get("name"): "".join(f"{x.tag}: {x.text}" for x in case) or "passed"
                for case in ElementTree.parse(tmp_path / "report").iter("testcase")}

    return run_scripts


def test_the_exit_code_decides(run):
    result = run({"run": "true", "test-bad": "echo it broke; exit 3", "test-other": "echo no such kernel; exit 77"})
    assert result["some"] == "passed"
    assert result["some/bad"].startswith("failure: exit code 3") and "it broke" in result["some/bad"]
    assert result["some/other"].startswith("skipped") and "no such kernel" in result["some/other"]


def test_long_ones_run_only_when_asked_for(run):
    scripts = {"test-a": "true", "long-b": "true", "soak-c": "true", "helper": "false"}
    assert set(run(scripts)) == {"some/a"}
    assert set(run(scripts, "--tier=all")) == set(run(scripts, "--title=some")) == {"some/a", "some/b"}
    assert set(run(scripts, "--tier=all", "--without=some/a")) == {"some/b"}
    assert set(run(scripts, "--tier=soak")) == {"some/c"}
    assert set(run(scripts, "--title=some/b", "--times=2")) == {"some/b", "some/b.1"}


def test_one_that_takes_too_long_leaves_nothing(run, tmp_path):
    result = run({"test-slow": f"# seconds: 3\necho $TMPDIR >{tmp_path}/tmp; flock {tmp_path}/lock sleep 1000"})
    assert "not done after 3 s" in result["some/slow"]
    assert not os.path.exists((tmp_path / "tmp").read_text().strip())
    subprocess.run(["flock", "--wait", "30", tmp_path / "lock", "true"], check=True)
