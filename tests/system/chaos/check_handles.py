# SPDX-License-Identifier: GPL-3.0-or-later
"""check_handles.py: what clients with persistent handles (handle_clients.py) have seen.

    handle      a holder gets a persistent handle, and has it until it closes the file
    bytes       it reads what it has written
    lock        it has each lock that it has taken
    opened      nobody else opens a file that it has for itself
    written     nobody else writes to a byte that it has locked
    stuck       each client ends when it is told to
    idle        holders have checked files, and rivals were refused: else nothing was tested

There is one excuse, and it is Samba's. While a handle is away, smbd refuses new opens of its file. But who has the file
open already may write to the handle's locks, and that removes them (brl_locktest(), 4.25.4). So if the holder was away
while a rival had a shared file open, and the write was not refused, the bait of that file counts no more.

A line of the history is BEGIN END CLIENT VERB FILE WORD..., in seconds of the machine's monotonic clock:

    started, ended                  of each client
    holds shared|alone              the file is open, and the bait is locked
    wrote SLOT                      that slot is locked and written
    read SLOT..., locks SLOT...     these slots differ; these were not locked
    closes, lost WHY...             the end of a file
    disconnected, connected ADDRESS, denied STATUS, reclaimed, error STATUS         see holder.py
    rival-open, rival-write RESULT  granted, refused, unanswered or a status. Both begin with the open.
"""
from __future__ import annotations

import collections
import math
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from violation import Violation, around

ANSWERED = "holds", "wrote", "read", "locks", "reclaimed"


class Event(NamedTuple):
    begin: float
    end: float
    client: str
    verb: str
    file: str
    words: list[str]

    def __str__(self) -> str:
        return " ".join([self.client, self.verb, self.file, *self.words, f"(after {self.end - self.begin:.3f} s)"])


def event_of(line: str) -> Event:
    begin, end, client, verb, file, *words = line.split()
    return Event(float(begin), float(end), client, verb, file, words)


def violation(kind: str, text: str, events: list[Event], e: Event) -> Violation:
    return Violation(kind, text, e.begin * 1e9, [(t * 1e9, x) for t, x in around(events, events.index(e))])


def absences(events: list[Event]) -> Iterator[tuple[float, float]]:
    """When a file's handle may have been away: from the last request that is known to have reached its smbd"""
    there, since = 0.0, None
    for e in sorted(events, key=lambda e: e.end):
        if e.verb == "disconnected" and since is None:
            since = there
        elif e.verb == "reclaimed" and since is not None:
            yield since, e.end
            since = None
        if e.verb in ANSWERED:
            there = e.begin
    if since is not None:
        yield since, math.inf


def check_rivals(events: list[Event], numbers: collections.Counter[str]) -> Iterator[Violation]:
    """Of one file"""
    holds = next((e for e in events if e.verb == "holds"), None)
    if not holds:
        return
    # The close follows at once on an answer. After a loss the file is fair game, and that is a violation already.
    until = max(e.end for e in events if e.verb in (*ANSWERED, "closes"))
    tries = [e for e in events if e.verb.startswith("rival-") and holds.end < e.begin and e.end < until]
    away = list(absences(events))
    forfeit = min((e.begin for e in events if e.verb == "rival-write" and e.words != ["refused"]
                   and any(begin < e.end and e.begin < end for begin, end in away)), default=math.inf)
    numbers["rivals refused"] += sum(e.words == ["refused"] for e in tries)
    granted = [e for e in tries if e.words == ["granted"]]
    if holds.words == ["alone"] and granted:
        yield violation("opened", f"{granted[0].client} has opened {holds.file}", events, granted[0])
    elif written := [e for e in granted if e.verb == "rival-write"]:
        if written[0].end < forfeit:
            yield violation("written", f"{written[0].client} has written to a lock of {holds.file}", events, written[0])
        else:
            numbers["baits that Samba gave away"] += 1


def check_holder(events: list[Event]) -> Iterator[Violation]:
    """Of one file"""
    for verb, kind, text in (("lost", "handle", "has lost its handle:"), ("read", "bytes", "reads other data in slots"),
                             ("locks", "lock", "has lost the locks of slots")):
        if e := next((e for e in events if e.verb == verb and e.words), None):
            yield violation(kind, f"the holder of {e.file} {text} {' '.join(e.words)}", events, e)


def check(lines: Iterable[str]) -> tuple[list[Violation], dict[str, int]]:
    """The violations, and some numbers"""
    events = sorted(map(event_of, lines))
    verbs, files = collections.Counter(e.verb for e in events), collections.defaultdict(list)
    for e in events:
        files[e.file].append(e)
    numbers = collections.Counter({
        "persistent handles": verbs["holds"], "locks and writes": verbs["wrote"], "reclaims": verbs["reclaimed"],
        "denied at first": verbs["denied"], "errors": verbs["error"], "baits that Samba gave away": 0})
    found = [v for of_file in files.values() for v in (*check_holder(of_file), *check_rivals(of_file, numbers))]
    ended = {e.client for e in events if e.verb == "ended"}
    for client in sorted({e.client for e in events} - ended):
        own = [e for e in events if e.client == client]
        found.append(violation("stuck", f"{client} has not ended", own, own[-1]))
    if not verbs["locks"] or not numbers["rivals refused"]:
        found.append(Violation("idle", "no holder has checked a file, or no rival was refused", 0))
    return found, dict(numbers)
