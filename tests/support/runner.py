# SPDX-License-Identifier: GPL-3.0-or-later
"""tests/run - run cotdb's tests

  tests/run --full unit lint sim
                              unit tests, linters and the simulator. These need no root; the parts that do are named.
  sudo tests/run              setup, failovers with SMB clients, and locks between nodes, on real clusters
  sudo tests/run --full       also unit tests, linters and most quick tests, as CI does; --rest runs only these
  sudo tests/run --part PART  one part of the other tests: databases, setup, serving or systems
  sudo tests/run --rotation TIME
                              of the tests in no part, those whose last pass is the oldest, as many as fit that time
  sudo tests/run --failed     the tests that stand in tests/results as failed or not run
  tests/run --verdict         runs no test: prints what a release still needs, and the age of each rotating test
  sudo tests/run --soak TIME  new seeds, fuzzing, chaos and the admin's walk, for about that long: 90s, 45m or 8h.
                              Beside them chaos/ageing takes all of that time; it needs 30m for a verdict.
  sudo tests/run NAME...      these; NAME is a test, or a directory of them, as --list prints them. 'NAME FUNCTION' is
                              one function of a test. A path such as tests/system/samba/test_kept.py will do, too.
  tests/run --list            their names, the option that a test needs, and an estimate for each part
  tests/run --record          writes the wall and CPU seconds of each test's last pass into tests/times
  --allow-not-run             a test that cannot run on this machine does not fail the run; without root, and
                              outside CI, that is the default
  --release NAME              the same inside another Debian on this machine: bookworm, trixie, unstable, or
                              trixie-backports, which has Samba 4.25; tests/in-release runs other programs there
  --without NAME              leave out this test or directory
  --stop                      begin no more tests after the first failure
  --times N                   each test N times
  --jobs N                    at most so many tests at once. Within that, tests/times decides which run side by side.

It installs missing packages if it has root and apt, and otherwise names them. Then it builds (in build/, or
$SANDBOX_BUILD). It ends with what was retried, left out, did not run or failed, each with the reason, and the line
"N passed, N failed".

--full, --part, --rotation and --failed add their results to tests/results, for the release: see doc/releasing.md. They
do so only if everything is committed, and without NAME, --without, --times, --release and $COTDB_PACKAGES.

What stays on the machine, and may be deleted when no test runs:
  build/, and the Debian packages; build/results has the seconds for --record
  the logs, in the directory that is printed first ($TESTS_LOGS, or a new one in $TMPDIR)
  build-RELEASE/ and 2 GB or more in /var/cache/cotdb-tests ($COTDB_ROOTS), if another Debian was
  needed: for --release, debian/... and packages/...
"""
import argparse
import concurrent.futures
import contextlib
import math
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

HERE = os.path.dirname(os.path.realpath(__file__))
SOURCE = os.path.dirname(os.path.dirname(HERE))
sys.path[:0] = [HERE, SOURCE + "/tools/sandbox.d"]
import build                                                                    # noqa: E402
import debian_root                                                              # noqa: E402
import execution                                                                # noqa: E402
import gate                                                                     # noqa: E402
import in_release                                                               # noqa: E402
import parts                                                                    # noqa: E402
import results                                                                  # noqa: E402
import timetable                                                                # noqa: E402
import selection                                                                # noqa: E402

RESULTS = build.BUILD + "/results"
LASTING = "chaos/ageing"    # takes all the time of --soak, beside the others
SOAK_JOBS, TAIL_LINES = 2, 40
GROUPS = "build", "sandbox", "tests", "pytest"      # of packages, which every test has
OWN_GROUPS = "lint", "fuzz"                         # which the tests in the directory of that name have
# The groups that single tests install on this machine. That counts against their time limits, and apt may upgrade a
# package that other tests are using. So a part and the rotation install them before their first test.
FURTHER_GROUPS = """bindfs cephfs cifs conntrack firewalld fuzz glusterfs ipmi lint mutex nfs probes prometheus qdevice
    rpm rsync s390x sshd sssd strace vm""".split()


def duration(text):
    found = re.fullmatch(r"([1-9]\d{0,5})([smh])", text)
    if not found:
        raise argparse.ArgumentTypeError(f"{text} is no time like 90s, 45m or 8h")
    return int(found[1]) * {"s": 1, "m": 60, "h": 3600}[found[2]]


def parse(args):
    p = argparse.ArgumentParser(prog="tests/run", add_help=False, allow_abbrev=False)
    p.add_argument("names", nargs="*", type=selection.name_of)
    tiers = p.add_mutually_exclusive_group()
    for tier in "full", "rest":
        tiers.add_argument("--" + tier, dest="tier", action="store_const", const=tier)
    tiers.add_argument("--part", choices=parts.PARTS)
    for option in "--rotation", "--soak":
        tiers.add_argument(option, type=duration)
    for flag in "--failed", "--verdict":
        tiers.add_argument(flag, action="store_true")
    for flag in "--allow-not-run", "--list", "--record", "--stop", "--help":
        p.add_argument(flag, action="store_true")
    p.add_argument("--release")
    p.add_argument("--without", action="append", default=[], type=selection.name_of)
    p.add_argument("--times", type=int, default=1)
    p.add_argument("--jobs", type=int, default=0)
    ask = p.parse_intermixed_args(args)
    ask.tier = "soak" if ask.soak else "long" if ask.part or ask.rotation else \
        ask.tier or ("named" if ask.names or ask.failed else "short")
    if ask.times != 1 and ask.soak:
        p.error("--times does not go with --soak")
    ask.whole = parts.FULL if ask.tier == "full" else ask.part
    ask.is_for_release = (ask.whole or ask.rotation or ask.failed) and not (
        ask.names or ask.without or ask.times != 1 or debian_root.is_inside() or "COTDB_PACKAGES" in os.environ)
    ask.jobs = ask.jobs if ask.jobs > 0 else SOAK_JOBS if ask.soak else timetable.most_jobs()
    ask.needs_root = not ask.names or not all(selection.is_in(name, selection.WITHOUT_ROOT) for name in ask.names)
    if os.getuid() and "CI" not in os.environ:
        ask.allow_not_run = True
    if not ask.names and debian_root.is_inside():       # these would need a further Debian
        ask.without += ["debian", *["lint", "release"] * (debian_root.host_release() != "bookworm")]
    return ask


def rotating(tests) -> set[str]:
    return {test.name for test in tests if parts.of(test) == parts.ROTATION}


def turn(tests, seconds: int, jobs: int) -> list[selection.Test]:
    """The oldest pass first. One for which the rest of the time is too short is passed over."""
    passes, times, some = gate.last_passes(gate.read()), timetable.read(), []
    for test in sorted(tests, key=lambda test: passes.get(test.name, "")):
        if timetable.Timetable([*some, test], times, jobs).seconds() <= seconds:
            some.append(test)
    return some


def chosen(ask):
    def is_named(test, name):
        return selection.is_in(test.title, [name]) or name in (test.name, test.name.partition("[")[0])

    tests = [test for test in selection.find([name.partition(" ")[0] for name in ask.names], ask.without)
             if test.tier in selection.TIERS[ask.tier]]
    if ask.tier == "long":
        tests = [test for test in tests if parts.of(test) == (ask.part or parts.ROTATION)]
    if ask.rotation:
        tests = turn(tests, ask.rotation, ask.jobs)
    if ask.failed:
        faults = {line.name for line in gate.standing(gate.read())}
        tests = [test for test in tests if test.name in faults]
    for name in ask.names:
        if not any(is_named(test, name) for test in tests):
            sys.exit(f"tests/run: there is no test {name} with these options (see --list)")
    if not tests:
        sys.exit("tests/run: these options leave no test (see --list)")
    return [test for test in tests if not ask.names or any(is_named(test, name) for name in ask.names)]


def print_list(jobs):
    def mark(test):
        part = parts.of(test)
        return {"short": "", "full": "  (--full)", "named": "  (by name)", "soak": "  (--soak)"}.get(
            test.tier, "  (--rotation)" if part == parts.ROTATION else f"  (--part {part or '?'})")

    tests = selection.find()
    print(*sorted({test.title + mark(test) for test in tests}), sep="\n", end="\n\n")
    for part in "README's", parts.FULL, *parts.MEMBERS:
        some = [test for test in tests if (test.tier == "short" if part == "README's" else parts.of(test) == part)]
        print(f"{part}: {len(some)} tests,", timetable.Timetable(some, timetable.read(), jobs).estimate())


def times_record():
    names = {test.name for test in selection.find() if test.tier != "soak"}
    times = timetable.read() | {result.name: (result.wall_s, result.cpu_s) for result in results.read(RESULTS)
                               if result.outcome == results.PASSED and result.cpu_s}
    timetable.write({name: times[name] for name in names & set(times)})
    print(f"{timetable.FILE} has the figures of {len(names & set(times))} of {len(names)} tests")


def log_name(logs, test, taken):
    """Another one each time that the test runs"""
    name = re.sub(r"[^\w-]+", "-", test.name).strip("-")
    taken.append(name)
    return Path(logs, name + f"-{taken.count(name)}" * (taken.count(name) > 1) + ".log")


def result_print(result, log, seconds):
    print(f"{result.outcome:7} {seconds:6.1f} s  {result.name}", flush=True)
    if result.outcome == results.FAILED:
        tail = log.read_text(errors="replace").splitlines()[-TAIL_LINES:]
        print(*(f"    {line}" for line in tail), f"all of it is in {log}", sep="\n", flush=True)


def tests_run(ask, tests, logs):
    """The results of those that have ended. A signal interrupts the others, which are cleaned up as after any test."""
    interrupted, running, found, log_names = threading.Event(), {}, [], []
    for sig in signal.SIGINT, signal.SIGTERM:
        signal.signal(sig, lambda *_: interrupted.set())
    others = [test for test in tests if test.title != LASTING]
    plan = timetable.Timetable(others, timetable.read(), ask.jobs, *[math.inf] * bool(ask.soak))
    turns = math.ceil(len(others) / ask.jobs)
    if not ask.soak:
        print(f"{len(tests)} tests to run, {plan.estimate()}", flush=True)

    def begin(test):
        more = {"SOAK_SECONDS": str(math.ceil(ask.soak / (turns if test in others else 1)))} if ask.soak else {}
        log = log_name(logs, test, log_names)
        running[pool.submit(execution.run, test, log, interrupted, more)] = test, log, time.time()

    with concurrent.futures.ThreadPoolExecutor(len(tests) + 1) as pool, contextlib.ExitStack() as at_end:
        at_end.callback(interrupted.set)        # after an exception here, the pool must not wait for the tests
        for test in set(tests) - set(others):
            begin(test)
        while True:
            if not interrupted.is_set() and not (ask.stop and any(one.outcome == results.FAILED for one in found)):
                for test in plan.begin():
                    begin(test)
            if not running:
                return found
            future = concurrent.futures.wait(running, return_when="FIRST_COMPLETED").done.pop()
            test, log, began = running.pop(future)
            if test in plan.running:
                plan.running.remove(test)
            if result := future.result():
                result_print(result, log, time.time() - began)
                results.append(RESULTS, result)
                found.append(result)


def logs_make(ask):
    logs = os.path.abspath(os.environ.get("TESTS_LOGS") or tempfile.mkdtemp(prefix="cotdb-tests-"))
    os.makedirs(logs, exist_ok=True)
    if os.environ.get("TESTS_OUTER_LOGS") == logs:      # nested in a test: keep out of the outer run's way
        logs = tempfile.mkdtemp(prefix=f"{ask.release or 'run'}-", dir=logs)
    os.environ["TESTS_LOGS"] = logs
    return logs


def packages_get(ask, tests):
    """Names all that is missing at once, but ends only if no test could do without it"""
    groups = [*GROUPS, *sorted({test.title.partition("/")[0] for test in tests} & set(OWN_GROUPS))]
    if why := build.missing(*groups):
        print(why, "Tests that need these will fail, or not run.", sep="\n", flush=True)
        if why := build.missing("build", *["sandbox", "samba"] * ask.needs_root):
            sys.exit(f"tests/run cannot begin without some of them:\n{why}")
    # It says why if it fails, and each test then tries again for its own. Another release's root forgets its packages.
    if ask.tier == "long" and not ask.names and not debian_root.is_inside():
        subprocess.run([debian_root.INSTALL, *FURTHER_GROUPS], check=False)


def results_make():
    """The file belongs to the owner of the build, who may run tests without sudo next time"""
    Path(RESULTS).touch()
    if builder := build.owner(build.BUILD):
        os.chown(RESULTS, builder["user"], builder["group"])


def commit_to_record(ask) -> str | None:
    if not ask.is_for_release:
        return None
    if not (commit := gate.clean_commit()):
        print(f"nothing goes into {gate.FILE}: that needs a clone without uncommitted changes", flush=True)
    return commit


def main(args):
    ask = parse(args)
    if ask.help:
        return print(__doc__, end="")
    if os.getuid() and ask.needs_root and not (ask.list or ask.record or ask.verdict):
        sys.exit("tests/run: this needs root (sudo tests/run): the cluster tests make namespaces.\n"
                 f"Without root: tests/run --full {' '.join(selection.WITHOUT_ROOT)}")
    if ask.needs_root and build.missing("pytest"):      # to list the tests
        build.packages(*GROUPS)
    if ask.list or ask.record:
        return print_list(ask.jobs) if ask.list else times_record()
    if ask.verdict:
        return not gate.verdict(rotating(selection.find()))
    tests = chosen(ask) * ask.times
    logs = logs_make(ask)
    if ask.release and os.environ.get("IN_DEBIAN_ROOT") != ask.release:
        return in_release.run_or_say(ask.release, [SOURCE + "/tests/run", *args])
    commit = commit_to_record(ask)
    packages_get(ask, tests)
    print(f"logs in {logs}" + f"\nleft out: {' '.join(ask.without)}" * bool(ask.without), flush=True)
    with tempfile.TemporaryDirectory(prefix="cotdb-inst-") as inst:
        os.chmod(inst, 0o755)
        build.build(inst)
        results_make()
        os.environ.update(SANDBOX_INST=inst, SANDBOX_BUILD=build.BUILD, COTDB_BUILD=build.BUILD)
        found = tests_run(ask, tests, logs)
    # Not earlier: a changed file changes the programs' version, and tests that call make would link them anew
    if commit and commit == gate.clean_commit():
        gate.record(commit, found, ask.whole if len(found) == len(tests) else None, rotating(tests))
    elif commit:
        print(f"nothing goes into {gate.FILE}: the tree has changed during the run")
    return not results.verdict([test.name for test in tests], found, ask.allow_not_run)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
