# SPDX-License-Identifier: GPL-3.0-or-later
"""suite.py: builds the unit tests for another processor, in cross-NAME/ below the build directory, and runs them.

These are the cmocka programs and the simulator. The scripts in tests/unit/cli are left out: this machine's Python and
Samba would make files and packets in this machine's byte order. A test that says "not run" is listed, and passes."""
import os
import re
import sys
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../../tools/sandbox.d")
import build                                                                    # noqa: E402
from machine import MACHINES, NoRoot                                            # noqa: E402

JOBS, NOT_RUN = f"-j{os.cpu_count() or 1}", 77
TESTS = "TESTS=$(unit_tests) tests/sim/sim"


def tests_build(machine, folder):
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "build.log", "w") as log:
        if not os.path.exists(build.SOURCE + "/configure"):
            build.step("autogen.sh", ["./autogen.sh"], build.SOURCE, log, **build.owner(build.SOURCE))
        if machine.sysroot not in read(folder / "Makefile"):
            build.step("configure", [build.SOURCE + "/configure", *build.CONFIGURE, *machine.configure_options(),
                                     "CFLAGS=-O1"], folder, log)
        build.step("make", ["make", JOBS, "check", "TESTS="], folder, log)


def read(path):
    return path.read_text(errors="replace") if path.exists() else ""


def tests_run(machine, folder):
    """The exit code"""
    env = {name: value for name, value in os.environ.items() if name != "MAKEFLAGS"}
    results = {}
    argv = ["make", JOBS, "check-TESTS", TESTS, "VERBOSE=1", "AM_COLOR_TESTS=no"]
    with machine.running(argv, env, cwd=folder) as make:
        for line in make.stdout:
            print(line, end="", flush=True)
            if found := re.fullmatch(r"(PASS|SKIP|FAIL): (tests/\S+)\n", line):
                results[found[2]] = found[1]
    for test in sorted(results):
        for reason in re.findall(r"\bnot run: (.*)", read(folder / f"{test}.log")):
            print(f"left out: {test}: {reason}")
    failed = [test for test, result in results.items() if result == "FAIL"]
    print(f"{len(failed)} of {len(results)} tests failed on {machine.name}", *failed)
    return int(bool(make.returncode or not results))


def main(name):
    machine, folder = MACHINES[name], Path(build.BUILD, "cross-" + name)
    try:
        machine.install()
        tests_build(machine, folder)
        return tests_run(machine, folder)
    except NoRoot as e:
        print(e)
        return NOT_RUN
