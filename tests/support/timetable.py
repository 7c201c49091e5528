# SPDX-License-Identifier: GPL-3.0-or-later
"""timetable.py: in which order tests begin, and which run side by side, by their figures in tests/times.

A test's share is its processor time divided by its wall time. Tests begin while the shares of those that run add up to
less than the processors can give, with a margin, because most tests idle and then burst.
"""
import os
import re
from pathlib import Path

FILE = Path(__file__).resolve().parents[1] / "times"
HEADING = """\
# Each test's wall and CPU seconds, by which tests/run orders them. `tests/run --record` writes this file.
# The wall time leaves out what a test has only spent waiting for a processor.
"""
PROCESSORS = len(os.sched_getaffinity(0))
LOAD = 0.9                  # of each processor
MOST_SHARE = 0.75           # of that load. A test that uses all processors leaves room for some that mostly wait.
UNKNOWN_SHARE, UNKNOWN_PART = 0.5, 0.2      # of a test without figures; the part of its time limit that it takes
JOBS_PER_PROCESSOR, BYTES_PER_JOB = 3, 2 << 30

Times = dict[str, tuple[float, float]]


def read() -> Times:
    rows = re.findall(r"(?m)^ *([\d.]+) +([\d.]+)  (.+)", FILE.read_text() if FILE.exists() else "")
    return {name: (float(wall), float(cpu)) for wall, cpu, name in rows}


def write(times: Times) -> None:
    FILE.write_text(HEADING + "".join(f"{max(wall, 0.1):6.1f} {cpu:6.1f}  {name}\n"
                                      for name, (wall, cpu) in sorted(times.items())))


def most_jobs() -> int:
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    return max(min(JOBS_PER_PROCESSOR * PROCESSORS, memory // BYTES_PER_JOB), 1)


class Timetable:
    def __init__(self, tests, times: Times, jobs: int, load: float = LOAD * PROCESSORS) -> None:
        self.times, self.jobs, self.load = times, jobs, load
        # Those that run alone come last, so that what they need can be built in the gaps before
        self.waiting = sorted(tests, key=lambda test: (not test.is_alone, test.is_in_gaps, self.wall_s(test)),
                              reverse=True)
        self.running = []

    def wall_s(self, test) -> float:
        return self.times[test.name][0] if test.name in self.times else UNKNOWN_PART * test.limit_s

    def share(self, test) -> float:
        if test.is_in_gaps:
            return 0
        return self.times[test.name][1] / self.wall_s(test) if test.name in self.times else UNKNOWN_SHARE

    def fits(self, test) -> bool:
        together = [test, *self.running]
        if len(together) > self.jobs or any(one.is_alone for one in together):
            return not self.running
        return sum(min(self.share(one), MOST_SHARE * self.load) for one in together) <= self.load

    def begin(self):
        """Yields the tests that begin now: of those that fit, the longest first"""
        while test := next(filter(self.fits, self.waiting), None):
            self.waiting.remove(test)
            self.running.append(test)
            yield test

    def seconds(self) -> float:
        """How long the waiting tests take"""
        trial, ends, now = Timetable(self.waiting, self.times, self.jobs, self.load), [], 0.0
        while trial.waiting or ends:
            ends += [(now + trial.wall_s(test), test) for test in trial.begin()]
            ends.sort(key=lambda end: end[0])
            now, test = ends.pop(0)
            trial.running.remove(test)
        return now

    def estimate(self) -> str:
        unknown = sum(test.name not in self.times for test in self.waiting)
        guess = f", with a guess for {unknown} that have no figures" * bool(unknown)
        return f"about {self.seconds() / 60:.0f} min{guess}"
