# SPDX-License-Identifier: GPL-3.0-or-later
"""pairs.py: two rates that are measured in turns"""
import statistics
from collections.abc import Callable


def compare(name: str, rates: dict[str, Callable[[], float]], rounds: int, ratio_name: str) -> None:
    """The two take turns, and each is first in every other round"""
    got: dict[str, list[float]] = {one: [] for one in rates}
    for i in range(rounds):
        for one in list(rates)[::1 if i % 2 == 0 else -1]:
            got[one].append(rates[one]())
    ratios = [a / b for a, b in zip(*got.values())]
    print(f"{name}: " + ", ".join(f"{one} {statistics.median(values):.0f}/s" for one, values in got.items()) +
          f"; {ratio_name} {statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})", flush=True)
