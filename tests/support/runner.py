# SPDX-License-Identifier: GPL-3.0-or-later
"""tests/run - run cotdb's tests

  sudo tests/run              unit tests with sanitizers, linters, the simulator and some real clusters (under 10 min)
  sudo tests/run --full       also the other quick tests (half an hour); --rest runs only these
  sudo tests/run --all        also long faults, upgrades, packages and virtual machines (hours). It runs only the tests
                              without a result for the files as they are now, and so continues an interrupted run.
  tests/run --verdict         runs nothing: prints the verdict of --all for the files as they are now
  sudo tests/run --soak TIME  new seeds, fuzzing, chaos and the admin's walk, for about that long: 90s, 45m or 8h.
                              Beside them chaos/ageing takes all of that time; it needs 30m for a verdict.
  sudo tests/run NAME...      these; NAME is a test, or a directory of them, as --list prints them
  tests/run --list            their names, and the option that a test needs
  --allow-not-run             a test that cannot run on this machine does not fail the run
  --allow-flaky               with --all: a test that has failed, and has since passed by its name, counts as retried;
                              for failures that the machine has caused
  --release NAME              the same inside another Debian on this machine: bookworm, trixie, or
                              trixie-backports, which has Samba 4.25; tests/in-release runs other programs there
  --without NAME              leave out this test or directory
  --stop                      begin no more tests after the first failure
  --times N                   each test N times
  --jobs N                    so many tests at once. The default is 2; with long tests and without --stop, more begin
                              while processors are idle, up to 3 for each. Only one has virtual machines, and "unit"
                              and a few that measure run alone.

It installs missing Debian packages, builds (in build/, or $SANDBOX_BUILD), and calls pytest: first for the tests that
run alone, then for the others. It ends with the tests that were retried, did not run or failed, each with the reason,
and the line "N passed, N failed". For --all, a failure stands until the test's files change.

What stays on the machine, and may be deleted when no test runs:
  build/, and the Debian packages; build/results has the results that --all goes by
  the logs and JUnit reports, in the directory that is printed first ($TESTS_LOGS, or a new one in $TMPDIR)
  build-RELEASE/ and 2 GB or more in /var/cache/cotdb-tests ($COTDB_ROOTS), if another Debian was
  needed: for --release, debian/... and packages/...

A new test is a function in a file test_NAME.py, with the fixtures of tests/conftest.py and the markers of
tests/pytest.ini. Its name is DIRECTORY/NAME. tests/support/selection.py lists those that run without an option, and
tests/support/inputs.py says which files a result depends on.

Executables are tests, too: DIRECTORY/run is the test DIRECTORY; DIRECTORY/test-NAME is DIRECTORY/NAME, and so are
long-NAME, for --all, and soak-NAME. One passes by exit code 0, and has not run by 77 (its last line says why). It may
take 300 s, or what a line "# seconds: N" in it says. It prints "retried: WHAT" for whatever it tries again. Its
environment has:
  TMPDIR                      its own, and deleted afterwards
  SANDBOX_DIR                 its own; a sandbox that it leaves is stopped, and the logs are kept if it has failed
  SANDBOX_INST                cotdb, installed
  SANDBOX_BUILD, COTDB_BUILD  the build directory
  SOAK_SECONDS                its share of --soak, which it may take on top of its limit
  TESTS_LOGS                  the directory of the logs
"""
import argparse
import contextlib
import glob
import json
import math
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import uuid

HERE = os.path.dirname(os.path.realpath(__file__))
TESTS = os.path.dirname(HERE)
SOURCE = os.path.dirname(TESTS)
sys.path[:0] = [HERE, SOURCE + "/tools/sandbox.d"]
import build                                                                    # noqa: E402
import debian_root                                                              # noqa: E402
import in_release                                                               # noqa: E402
import results                                                                  # noqa: E402
from inputs import Inputs                                                       # noqa: E402

PYTEST = ["/usr/bin/python3", "-EsB", "-m", "pytest", TESTS]
FAILURES, NO_TESTS = 1, 5   # pytest's exit codes
GROUPS = "build", "sandbox", "tests"
RESULTS = build.BUILD + "/results"
JOBS, MOST_JOBS, JOBS_PER_PROCESSOR, BYTES_PER_JOB = 2, 12, 3, 2 << 30


def duration(text):
    found = re.fullmatch(r"([1-9]\d{0,5})([smh])", text)
    if not found:
        raise argparse.ArgumentTypeError(f"{text} is no time like 90s, 45m or 8h")
    return int(found[1]) * {"s": 1, "m": 60, "h": 3600}[found[2]]


def parse(args):
    p = argparse.ArgumentParser(prog="tests/run", add_help=False, allow_abbrev=False)
    p.add_argument("names", nargs="*")
    tiers = p.add_mutually_exclusive_group()
    for tier in "full", "rest", "all":
        tiers.add_argument("--" + tier, dest="tier", action="store_const", const=tier)
    tiers.add_argument("--verdict", action="store_true")
    tiers.add_argument("--soak", type=duration)
    for flag in "--allow-not-run", "--allow-flaky", "--list", "--stop", "--help":
        p.add_argument(flag, action="store_true")
    p.add_argument("--release")
    p.add_argument("--without", action="append", default=[])
    p.add_argument("--times", type=int, default=1)
    p.add_argument("--jobs", type=int)
    ask = p.parse_intermixed_args(args)
    ask.tier = "all" if ask.verdict else ask.tier
    ask.resumes = ask.tier == "all"
    ask.tier = "soak" if ask.soak else ask.tier or ("all" if ask.names else "short")
    ask.may_grow = ask.jobs is None and not ask.stop    # a worker cannot give back the tests that it waits with
    ask.jobs = JOBS if ask.jobs is None else max(ask.jobs, 1)
    return ask


def listing(*options):
    """The tests that pytest chooses with these options, as selection.describe() has them"""
    with tempfile.NamedTemporaryFile("r") as file:
        done = subprocess.run([*PYTEST, *options, f"--listing={file.name}", "-qq", "--collect-only"],
                              stdout=subprocess.PIPE, text=True)
        if done.returncode not in (0, NO_TESTS):
            sys.exit(f"{done.stdout}tests/run: pytest cannot collect the tests")
        return json.load(file)


def print_list():
    marks = {"short": "", "full": "  (--full)", "all": "  (--all)", "soak": "  (--soak)"}
    tests = listing("--tier=all") + listing("--tier=soak")
    print(*sorted({test["title"] + marks[test["tier"]] for test in tests}), sep="\n")


def host_only(names):
    """Inside another Debian, the tests that would need a further one, unless they are asked for by name"""
    if names or not debian_root.is_inside():
        return []
    return ["debian", *["lint", "release"] * (debian_root.host_release() != "bookworm")]


def input_hashes(tests):
    """{node id: the hash of its files, and of the versions of the packages that all tests use}"""
    names = subprocess.run([debian_root.INSTALL, "--list", *GROUPS], stdout=-1, text=True, check=True).stdout.split()
    versions = subprocess.run(["dpkg-query", "--show", *names], capture_output=True, text=True).stdout
    if "COTDB_PACKAGES" in os.environ:      # some tests then do not test this tree
        versions += str([(deb, os.stat(deb).st_mtime) for deb in glob.glob(os.environ["COTDB_PACKAGES"] + "/*.deb")])
    inputs = Inputs(SOURCE, in_release.sources(), versions)
    hashes = {path: inputs.hash(os.path.relpath(path, SOURCE)) for path in {test["path"] for test in tests}}
    return {test["id"]: hashes[test["path"]] for test in tests}


def pytest_run(runs):
    """Runs pytest with each of these options, all at once: its exit codes. A signal interrupts it and its workers,
    which clean up as after any test."""
    def interrupt(*_):
        for child in children:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(child.pid, signal.SIGINT)

    for sig in signal.SIGINT, signal.SIGTERM:
        signal.signal(sig, signal.default_int_handler)      # one that is ignored would stay so in pytest
    children = [subprocess.Popen([*PYTEST, *run], stdin=subprocess.DEVNULL, start_new_session=True) for run in runs]
    for sig in signal.SIGINT, signal.SIGTERM:
        signal.signal(sig, interrupt)
    return [child.wait() for child in children]


def workers(ask, tests):
    """The options that say how many tests run at once"""
    if not ask.may_grow or not any(test["tier"] == "all" for test in tests):
        return [f"--numprocesses={ask.jobs}"]
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    most = min(JOBS_PER_PROCESSOR * len(os.sched_getaffinity(0)), memory // BYTES_PER_JOB, MOST_JOBS, len(tests))
    return [f"--numprocesses={max(most, ask.jobs)}", f"--gate={ask.jobs}"]


def parts_run(ask, options, tests, plan, logs):
    """Whether pytest has got through all of them"""
    with open(logs + "/plan.json", "w") as f:
        json.dump(plan, f)
    common = [*options, f"--plan={logs}/plan.json", "-v", "--no-header", "--tb=short", "-o",
              "console_output_style=classic", *["-x"] * ask.stop]
    parts = {part: ["-m", part, f"--junitxml={logs}/junit-{part}.xml"] for part in ("alone", "lasting")}
    parts[None] = ["-m", "not alone and not lasting", f"--junitxml={logs}/junit.xml", "--dist=loadgroup",
                   *workers(ask, tests)]
    # In a worker of xdist, another test would wait for the lasting one
    for together in {"alone"}, {"lasting", None}:
        for code in pytest_run([[*common, *parts[part]] for part in together & {test["part"] for test in tests}]):
            if code != 0 and (code != FAILURES or ask.stop):
                print(f"incomplete: pytest stopped early, with exit code {code}")
                return False
    return True


def verdict(ask, tests, run=None):
    """Of that run; for --all, of whichever had the same files"""
    if ask.resumes:
        found = results.latest(results.read(RESULTS), input_hashes(tests), ask.allow_flaky)
    else:
        found = {result.test: result for result in results.read(RESULTS) if result.run == run}
    return results.verdict({test["id"]: test["name"] for test in tests}, found, ask.allow_not_run)


def tests_run(ask, options, tests, logs):
    """Whether all went well"""
    inputs, run = input_hashes(tests), uuid.uuid4().hex
    kept = results.latest(results.read(RESULTS), inputs) if ask.resumes else {}
    due = [test for test in tests if test["id"] not in kept or kept[test["id"]].outcome == results.NOT_RUN]
    if len(due) < len(tests):
        print(f"{len(tests) - len(due)} of {len(tests)} tests have a result for these files; {len(due)} are to run",
              flush=True)
    if ask.soak:
        turns = math.ceil(sum(test["part"] != "lasting" for test in due) / ask.jobs)
        os.environ.update(SOAK_SECONDS=str(math.ceil(ask.soak / max(turns, 1))), SOAK_ALL_SECONDS=str(ask.soak))
    plan = {"run": run, "results": RESULTS, "inputs": {test["id"]: inputs[test["id"]] for test in due}}
    with tempfile.TemporaryDirectory(prefix="cotdb-gate-") as locks:
        is_through = parts_run(ask, options, due, {**plan, "locks": locks}, logs)
    return verdict(ask, tests, run) and is_through


def logs_make(ask):
    logs = os.path.abspath(os.environ.get("TESTS_LOGS") or tempfile.mkdtemp(prefix="cotdb-tests-"))
    os.makedirs(logs, exist_ok=True)
    if os.environ.get("SANDBOX_INST") == logs + "/inst":        # a test calls: that run goes on using its folder
        logs = tempfile.mkdtemp(prefix=f"{ask.release or 'run'}-", dir=logs)
    os.environ["TESTS_LOGS"] = logs
    return logs


def main(args):
    ask = parse(args)
    if ask.help:
        return print(__doc__, end="")
    build.packages("pytest")
    if ask.list:
        return print_list()
    without = [*ask.without, *host_only(ask.names)]
    options = [f"--tier={ask.tier}", f"--times={ask.times}", *(f"--title={name}" for name in ask.names),
               *(f"--without={name}" for name in without)]
    tests = listing(*options)
    for name in ask.names:
        if not any(f"{test['title']}/".startswith(name.rstrip("/") + "/") for test in tests):
            sys.exit(f"tests/run: there is no test {name} with these options (see --list)")
    if not tests:
        sys.exit("tests/run: these options leave no test (see --list)")
    if ask.verdict:
        return not verdict(ask, tests)
    if os.getuid():
        sys.exit("tests/run: this needs root (sudo tests/run): the cluster tests make namespaces")
    logs = logs_make(ask)
    if ask.release and os.environ.get("IN_DEBIAN_ROOT") != ask.release:
        return in_release.run_or_say(ask.release, [TESTS + "/run", *args], [(logs, logs)])
    needs = {test["title"].partition("/")[0] for test in tests} & {"lint", "fuzz"}
    build.packages(*GROUPS, *sorted(needs))
    print(f"logs in {logs}" + f"\nleft out: {' '.join(without)}" * bool(without), flush=True)
    build.build(logs + "/inst")
    os.environ.update(SANDBOX_INST=logs + "/inst", SANDBOX_BUILD=build.BUILD, COTDB_BUILD=build.BUILD)
    os.environ.pop("SANDBOX_DIR", None)
    try:
        return not tests_run(ask, options, tests, logs)
    finally:
        shutil.rmtree(logs + "/inst", ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
