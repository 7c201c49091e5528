# SPDX-License-Identifier: GPL-3.0-or-later
"""gate.py: a plugin of pytest that runs as many tests at once as keep the processors busy.

Most long tests wait most of the time, and some take all processors. So there are more workers than usual, and each
waits here before a test: until fewer tests run than usual, or the processors have been idle enough for a while. One
worker watches at a time, so the next one sees the load of the test that has just begun.

The tests with virtual machines follow each other in one worker. They are counted, but do not wait, because together
they take longest.

Whoever runs a test holds a lock on a file, which ends with a worker that crashes.
"""
import collections
import contextlib
import fcntl
import os
import time
from pathlib import Path

import pytest

IDLE_SHARE = 0.3            # of the processors' time
WATCH_S, STEP_S = 5, 0.5


def ticks():
    """Of the processors that we may use: the idle ones, and all. A wait for a disk is not idle. See proc_stat(5)."""
    ours = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    rows = [row for row in map(str.split, Path("/proc/stat").read_text().splitlines()) if row[0] in ours]
    return sum(int(row[4]) for row in rows), sum(int(n) for row in rows for n in row[1:9])


def is_held(path):
    with open(path) as file:
        try:
            fcntl.flock(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


@contextlib.contextmanager
def held(path):
    with open(path, "w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield


def room_wait(folder, jobs):
    """Ends at the latest when the other tests have ended, each of which has a time limit"""
    seen = collections.deque(maxlen=int(WATCH_S / STEP_S) + 1)
    while sum(map(is_held, folder.glob("runs-*"))) >= jobs:
        seen.append(ticks())
        idle, passed = (now - then for then, now in zip(seen[0], seen[-1]))
        if len(seen) == seen.maxlen and idle > IDLE_SHARE * passed:
            return
        time.sleep(STEP_S)


@contextlib.contextmanager
def admitted(folder, jobs, waits):
    with contextlib.ExitStack() as running:
        with held(folder / "watches") if waits else contextlib.nullcontext():
            if waits:
                room_wait(folder, jobs)
            running.enter_context(held(folder / f"runs-{os.getpid()}"))
        yield


def pytest_addoption(parser):
    parser.addoption("--gate", type=int, help="more tests than so many run only while processors are idle")


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_protocol(item):
    jobs, waits = item.config.getoption("gate"), not item.get_closest_marker("xdist_group")
    with admitted(Path(item.config.plan["locks"]), jobs, waits) if jobs else contextlib.nullcontext():
        yield
