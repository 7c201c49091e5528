# SPDX-License-Identifier: GPL-3.0-or-later
"""check_ageing.py: whether what a cluster uses levels off.

A run is divided into four quarters. In the first one caches fill. A series *grows* if the median of the last quarter is
more than its slack above what is usual in the second: nine of ten samples stay within that. So a peak is no growth, nor
is a file whose size depends on the last fault. But a step is: it may be a table that doubles.

The slack decides which leaks are found: in an hour with SMB clients, some 20 bytes for each new file, some hundred
for each commit, or a descriptor for every fifth fault."""
import collections
import statistics
from dataclasses import dataclass

LEAST_S = 1800          # the first quarter has to be longer than cache_time, which is 5 min
LEAST_SAMPLES = 10      # in each quarter
# By the last word of a series' name: so much, and this share of the second quarter
SLACK = {"KiB": (256, 0.02), "descriptors": (3, 0), "mappings": (8, 0), "threads": (1, 0), "processes": (1, 0),
         "files": (2, 0)}
USUAL_SHARE = 0.9
LEVEL, GROWS, BRIEF = "level", "GROWS", "brief"
PASSED, FAILED, NOT_JUDGED = 0, 1, 77


@dataclass
class Series:
    name: str
    quarters: list      # of each its values, sorted; none if it has too few

    @property
    def trend(self):
        _, second, third, last = self.quarters
        if not (second and third and last):
            return BRIEF
        amount, share = SLACK[self.name.split()[-1]]
        usual = second[int(USUAL_SHARE * len(second))]
        return GROWS if statistics.median(last) > usual + amount + share * usual else LEVEL

    def __str__(self):
        medians = (round(statistics.median(values)) if values else "-" for values in self.quarters)
        return f"{self.trend:6}" + "".join(f"{median:>9}" for median in medians) + "  " + self.name


def series_of(samples, least):
    """samples: (seconds, {name: value}), in order. A quarter counts for a series that is in most of its samples."""
    begin, end = samples[0][0], samples[-1][0]
    quarters, counts = collections.defaultdict(lambda: [[], [], [], []]), [0] * 4
    for at, values in samples:
        number = min(3, int(4 * (at - begin) / (end - begin)))
        counts[number] += 1
        for name, value in values.items():
            quarters[name][number].append(value)
    return [Series(name, [sorted(q) if len(q) >= max(least, count / 2) else [] for q, count in zip(four, counts)])
            for name, four in sorted(quarters.items())]


def judge(samples, needed):
    """The exit code, and the lines to print, of which the last is the verdict. needed: names of series that must have
    lasted. Others may be brief, as a temporary file is; sums cover those."""
    seconds = samples[-1][0] - samples[0][0] if samples else 0
    series = series_of(samples, LEAST_SAMPLES if seconds >= LEAST_S else 1) if seconds else []
    lines = [f"{'':6}{'medians of the four quarters':>36}", *(str(s) for s in series if s.trend != BRIEF)]
    if seconds < LEAST_S:
        return NOT_JUDGED, [*lines, f"too short to judge: {seconds:.0f} s of samples, and it takes {LEAST_S} s"]
    if growing := [s.name for s in series if s.trend == GROWS]:
        return FAILED, [*lines, "it ages; these still grow: " + "; ".join(growing)]
    level = {s.name for s in series if s.trend == LEVEL}
    if missing := sorted(set(needed) - level):
        return FAILED, [*lines, "there are too few samples of: " + "; ".join(missing)]
    return PASSED, [*lines, f"all {len(level)} series have levelled off in {seconds:.0f} s"]
