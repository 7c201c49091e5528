# SPDX-License-Identifier: GPL-3.0-or-later
"""tests/run - run cotdb's tests

  sudo tests/run            the quick tier (half an hour)
  sudo tests/run --all      everything
  sudo tests/run NAME...    these; NAME is a test, or a directory of them, as --list prints them
  tests/run --list          their names; those that run with --all only are marked
  --release NAME            the same inside another Debian on this machine: bookworm, trixie, or
                            trixie-backports, which has Samba 4.25; tests/in-release runs other programs there
  --stop                    begin no more tests after the first failure
  --times N                 each test N times
  --jobs N                  so many tests at once (default 2: most of them wait most of the time);
                            "unit", "bench/ring", "samba/kill" and those with virtual machines run alone

It installs missing Debian packages, builds (in build/, or $SANDBOX_BUILD), and calls pytest: first for the tests that
run alone, then for the others. Its last line is "N passed, N failed".

What stays on the machine, and may be deleted when no test runs:
  build/, and the Debian packages
  the logs and JUnit reports, in the directory that is printed first ($TESTS_LOGS, or a new one in $TMPDIR)
  build-RELEASE/ and 2 GB or more in /var/cache/cotdb-tests ($COTDB_ROOTS), if another Debian was
  needed: for --release, debian/... and packages/...

A new test is a function in a file test_NAME.py, with the fixtures of tests/conftest.py and the markers of
tests/pytest.ini. Its name is DIRECTORY/NAME.

Executables are tests, too: DIRECTORY/run is the test DIRECTORY; DIRECTORY/test-NAME is DIRECTORY/NAME, and so is
long-NAME, which runs with --all only. One passes by exit code 0, and is skipped by 77 (its last line says why). It may
take 300 s, or what a line "# seconds: N" in it says. Its environment has:
  TMPDIR                      its own, and deleted afterwards
  SANDBOX_DIR                 its own; a sandbox that it leaves is stopped, and the logs are kept if it has failed
  SANDBOX_INST                cotdb, installed
  SANDBOX_BUILD, COTDB_BUILD  the build directory
  TESTS_LOGS                  the directory of the logs
"""
import argparse
import contextlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from xml.etree import ElementTree

HERE = os.path.dirname(os.path.realpath(__file__))
TESTS = os.path.dirname(HERE)
sys.path[:0] = [HERE, TESTS + "/../tools/sandbox.d"]
import build                                                                    # noqa: E402
import in_release                                                               # noqa: E402

PYTEST = ["/usr/bin/python3", "-EsB", "-m", "pytest", TESTS]
NO_TESTS = 5    # pytest's exit code


def parse(args):
    p = argparse.ArgumentParser(prog="tests/run", add_help=False)
    p.add_argument("names", nargs="*")
    for flag in "--all", "--list", "--stop", "--help":
        p.add_argument(flag, action="store_true")
    p.add_argument("--release")
    p.add_argument("--times", type=int, default=1)
    p.add_argument("--jobs", type=int, default=2)
    return p.parse_args(args)


def listing():
    done = subprocess.run([*PYTEST, "--titles", "-qq", "--collect-only"], stdout=subprocess.PIPE, text=True)
    if done.returncode != NO_TESTS:
        sys.exit(f"{done.stdout}tests/run: pytest cannot collect the tests")
    return done.stdout.strip()


def pytest_run(options):
    """pytest's exit code. A signal interrupts it and its workers, which clean up as after any test."""
    def interrupt(*_):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(child.pid, signal.SIGINT)

    for sig in signal.SIGINT, signal.SIGTERM:
        signal.signal(sig, signal.default_int_handler)      # one that is ignored would stay so in pytest
    child = subprocess.Popen([*PYTEST, *options], stdin=subprocess.DEVNULL, start_new_session=True)
    for sig in signal.SIGINT, signal.SIGTERM:
        signal.signal(sig, interrupt)
    return child.wait()


def tests_run(ask, logs):
    """Whether all went well"""
    common = ["-v", "-rs", "--no-header", "--tb=short", "-o", "console_output_style=classic", f"--times={ask.times}",
              *(f"--title={name}" for name in ask.names), *["--all"] * ask.all, *["-x"] * ask.stop]
    parts = {"junit-alone.xml": ["-m", "alone"],
             "junit.xml": ["-m", "not alone", f"--numprocesses={max(ask.jobs, 1)}", "--dist=loadgroup"]}
    passed, failed, skipped, is_good = 0, set(), set(), True
    for report, options in parts.items():
        with contextlib.suppress(FileNotFoundError):
            os.remove(f"{logs}/{report}")
        code = pytest_run([*common, *options, f"--junitxml={logs}/{report}"])
        with contextlib.suppress(FileNotFoundError):
            for case in ElementTree.parse(f"{logs}/{report}").iterfind(".//testcase[@name]"):
                outcomes = {child.tag for child in case}
                failed.update([case.get("name")] if outcomes & {"failure", "error"} else [])
                skipped.update([case.get("name")] if "skipped" in outcomes else [])
                passed += not outcomes & {"failure", "error", "skipped"}
        is_good = is_good and code in (0, NO_TESTS)
        if code not in (0, NO_TESTS) and (code != 1 or ask.stop):
            print(f"incomplete: pytest stopped early, with exit code {code}")
            break
    for what, names in ("not run:", skipped), ("failed:", failed):
        if names:
            print(what, *sorted(names))
    print(f"{passed} passed, {len(failed)} failed")
    return is_good


def main(args):
    ask = parse(args)
    if ask.help:
        return print(__doc__, end="")
    build.packages("pytest")
    known = listing()
    if ask.list:
        return print(known)
    for name in ask.names:
        if not any(f"{title}/".startswith(name.rstrip("/") + "/") for title in known.split()):
            sys.exit(f"tests/run: there is no test {name} (see --list)")
    if os.getuid():
        sys.exit("tests/run: this needs root (sudo tests/run): the cluster tests make namespaces")
    logs = os.path.abspath(os.environ.get("TESTS_LOGS") or tempfile.mkdtemp(prefix="cotdb-tests-"))
    os.makedirs(logs, exist_ok=True)
    if os.environ.get("SANDBOX_INST") == logs + "/inst":        # a test calls: that run goes on using its folder
        logs = tempfile.mkdtemp(prefix=f"{ask.release or 'run'}-", dir=logs)
    os.environ["TESTS_LOGS"] = logs
    if ask.release:
        argv = [TESTS + "/run", *ask.names, f"--times={ask.times}", f"--jobs={ask.jobs}", *["--all"] * ask.all,
                *["--stop"] * ask.stop]
        return in_release.run_or_say(ask.release, argv, [(logs, logs)])
    # Another Debian installs them for each run
    needs_linters = not ask.names or any(name.startswith(("lint", "fuzz")) for name in ask.names)
    build.packages("build", "sandbox", "tests", *["lint"] * needs_linters, *["fuzz"] * ask.all)
    print(f"logs in {logs}", flush=True)
    build.build(logs + "/inst")
    os.environ.update(SANDBOX_INST=logs + "/inst", SANDBOX_BUILD=build.BUILD, COTDB_BUILD=build.BUILD)
    os.environ.pop("SANDBOX_DIR", None)
    try:
        return not tests_run(ask, logs)
    finally:
        shutil.rmtree(logs + "/inst", ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
