# SPDX-License-Identifier: GPL-3.0-or-later
"""check_health.py: `cotdb health` is OK when users can work, and only then.

    unnoticed   when a client has been unable to work for NOTICE_S, health is not OK on any node
    unnamed     if that is for lack of free space, health says so
    alarm       CALM_S after everything was put back and the cluster was whole, it is OK on every node
    unasked     the walk has asked for each of these verdicts, so that no rule holds for lack of them

A client is unable to work while it waits for one answer, and a visitor (walk_visitors.py) from the first to the last of
a row of visits that failed. The cause does not matter, and no fault is exempt. A verdict in the last SLACK_S does not
count: health may learn of a repair before the client does."""
import collections
import itertools
from collections.abc import Iterator

from violation import Violation
from walk_history import DISK_FULL, NEVER, Event, History, violation

NOTICE_S, SLACK_S, CALM_S = 30, 3, 60
ASKED_S = 20            # no longer without a verdict of each node, while a client is unable to work
FULL = "storage-full"   # the name of health's problem

Outage = collections.namedtuple("Outage", "begin end text visitor is_full", defaults=["", False])


def spans(history: History) -> Iterator[Outage]:
    answered: dict[str, float] = {}     # a write is written down as beginning with its open
    for r in history.requests:
        yield Outage(max(r.begin, answered.get(r.session, 0)), r.end, f"{r.session} waited for {r.verb} {r.lock}")
        answered[r.session] = r.end
    for e in history.events["work"]:
        yield Outage(e.begin, e.end, f"the resident of {e.words[0]} waited")
    visits = sorted(history.events["visit"], key=lambda e: e.words[0])
    for (name, is_ok), group in itertools.groupby(visits, lambda e: (e.words[0], e.words[1] == "ok")):
        row = list(group)
        if is_ok:
            yield from (Outage(e.begin, e.end, f"the visitor of {name} waited", name) for e in row)
        else:
            yield Outage(row[0].begin, row[-1].end, f"the visitor of {name} failed ({row[-1].words[1]})", name,
                         all(e.words[1] == DISK_FULL for e in row))


def is_ok(verdict: Event) -> bool:
    return verdict.words[0] == "ok"


def check_outage(history: History, outage: Outage) -> Iterator[Violation]:
    begin, end = outage.begin + NOTICE_S, outage.end - SLACK_S
    text = f"{outage.text} for {outage.end - outage.begin:.0f} s"
    verdicts = [e for e in history.events["health"] if e.end >= begin and e.begin <= end]
    if wrong := [e for e in verdicts if is_ok(e) and begin <= e.begin and e.end <= end]:
        where = " ".join(sorted({f"node{e.node}" for e in wrong}))
        yield violation("unnoticed", f"{text}, and health was OK on {where}", outage.begin,
                        (outage.begin, "it begins"), (wrong[0].begin, str(wrong[0])), (outage.end, "it ends"))
    elif outage.is_full and verdicts and end - begin > SLACK_S and not any(FULL in e.words for e in verdicts):
        yield violation("unnamed", f"{text}, and health did not report {FULL}", outage.begin)
    for k in history.nodes:
        times = [begin, *(e.begin for e in verdicts if e.node == k), end]
        if any(later - earlier > ASKED_S for earlier, later in zip(times, times[1:])):
            yield violation("unasked", f"{text}, and health was not asked on node{k}", begin)


def check_calm(history: History, whole: Event, end: float) -> Iterator[Violation]:
    """The walk asks a node until it is OK, or the time is up"""
    for k in history.nodes:
        verdicts = [e for e in history.events["health"] if e.node == k and whole.end <= e.begin < end]
        if late := [e for e in verdicts if e.begin > whole.end + CALM_S and not is_ok(e)]:
            yield violation("alarm", f"{CALM_S} s after all was put back, node{k} says {' '.join(late[0].words)}",
                            late[0].begin, (whole.end, "the cluster is whole"), (late[0].begin, str(late[0])))
        elif end != NEVER and not any(map(is_ok, verdicts)):
            yield violation("unasked", f"the walk has gone on before health was OK on node{k}", end)


def calms(history: History) -> Iterator[tuple[Event, float]]:
    """Each round's last `whole`, and when the walk went on. After a clean-up the cluster is found whole once more."""
    events = sorted(history.events["whole"] + history.events["step"] + history.events["finish"])
    for e, following in zip(events, [*events[1:], None]):
        if e.what == "whole" and not (following and following.what == "whole"):
            yield e, following.begin if following else NEVER


def check(history: History) -> tuple[list[Violation], dict[str, int]]:
    """The violations, and some numbers"""
    outages = [o for o in spans(history) if o.end - o.begin > NOTICE_S + SLACK_S]
    found = [*(v for outage in outages for v in check_outage(history, outage)),
             *(v for whole, end in calms(history) for v in check_calm(history, whole, end))]
    return found, {"visits": len(history.events["visit"]), "long outages": len(outages),
                   "verdicts of health": len(history.events["health"])}
