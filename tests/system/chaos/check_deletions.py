# SPDX-License-Identifier: GPL-3.0-or-later
"""check_deletions.py: what became of files that were deleted while a viewer had them open (walk_deletions.py).

    vanished    a file that is saved under that name, some seconds after the viewer's end, is there after its close
    cancelled   no open succeeds while the viewer lives

Neither holds if a node was isolated meanwhile, or if the walk had broken its files or their ids: that node's clients
then act on what the others do not see."""
import collections

from violation import Violation
from walk_history import Event, History, violation


def is_excused(history: History, e: Event) -> bool:
    spans = [*history.isolations.values(), *history.breaks.values()]
    return any(begin <= e.end and e.begin < end for one in spans for begin, end in one)


def check(history: History) -> tuple[list[Violation], dict[str, int]]:
    """The violations, and how many files were saved after each kind of end"""
    saved, viewed = ([e for e in history.events[what] if not is_excused(history, e)] for what in ("saved", "viewed"))
    found = [violation("vanished", f"{e.words[0]} was saved on node{e.node} after its viewer was {e.words[1]}, and is "
                       "gone", e.end) for e in saved if e.words[2] == "vanished"]
    found += [violation("cancelled", f"{e.words[0]} was opened on node{e.node} although its viewer lived", e.end)
              for e in viewed if e.words[1] == "admitted"]
    ends = collections.Counter(e.words[1] for e in saved)
    return found, {"deletions tried while viewed": len(viewed),
                   **{f"saved after a viewer {how}": ends[how] for how in ("killed", "lost", "left")}}
