# SPDX-License-Identifier: GPL-3.0-or-later
"""check_addresses.py: a service address moves when that helps, and only then. The evidence is what the walk has done,
what the visitors of each node's own address got, and which kernels had the address. cotdb is not asked.

    uprooted    no address leaves a node whose shares have all worked for the last LAG_S
    hasty       nor one where only the minor share fails, before share_fault_delay is over
    twice       in a round, no address moves more often than there were faults and acts of the admin
    stranded    no address stays for LEAVE_S on a node that admits nobody, while another node admits clients

Until the cluster is whole again, an address may leave a node that is out of service. That is so if a step may end the
node's engine, or if its engine or smbd has ended; check_nodes.py judges whether that was right. A fault that may end
any engine counts once for each node, and an admin who stops the nodes one after the other asks for any number of moves.
Without fencing that ends processes, two nodes can have an address, and Pacemaker then stops it on both.
It also stops an address when an admin refreshes cotdb while that is unmanaged, or enables fencing after the address
has left a lost node without it (doc/limits.md).

`stranded` applies to rounds that leave Pacemaker and the engines alone. When the domain controller has been away for
all nodes, one that finds it later than the others has CATCH_UP_S more (doc/limits.md). A round is judged once the
cluster has been whole again."""
import itertools
from collections.abc import Iterator

from violation import Violation
from walk_history import DISK_FULL, NEVER, Event, History, violation
from walk_steps import ANY, KINDS, OPENINGS, OWN, SERVICE_BREAKS, SETTINGS, TROUBLE

LEAVE_S, SHARE_FAULT_DELAY_S, CATCH_UP_S = 30, 60, 120
LAG_S = 12              # the pause between two visits, plus a move that is under way when its cause ends
SLOW_S = 5              # a share does not work while a visit takes longer

Span = tuple[float, float]


def overlaps(first: list[Span], *others: list[Span]) -> list[Span]:
    """The times that all the lists have in common"""
    for other in others:
        first = [(max(a, c), min(b, d)) for a, b in first for c, d in other if a < d and c < b]
    return first


class Share:
    """When a share has worked on a node, and when not. A full filesystem is no reason to prefer another node."""

    def __init__(self, history: History, k: int, is_minor: bool) -> None:
        self.works: list[Span] = []
        self.fails: list[Span] = []
        last = None
        for e in history.events["visit"]:
            if e.node == k and e.words[0].endswith("/minor") == is_minor:
                is_admitted = e.words[1] in ("ok", DISK_FULL)
                spans = self.works if is_admitted and e.end - e.begin < SLOW_S else self.fails
                spans.append((spans.pop()[0] if spans is last else e.begin, e.end))
                last = None if is_admitted and spans is self.fails else spans

    def failing_since(self, move: Event) -> float:
        return min((begin for begin, end in self.fails if begin < move.end and end > move.begin - LAG_S), default=NEVER)


class Round:
    """The time from a round's first step to that of the next; `before` and `after` are the nearest events `whole`"""

    def __init__(self, history: History, before: Event, steps: list[Event], after: Event, end: float) -> None:
        self.history, self.before, self.steps, self.after = history, before, steps, after
        self.begin, self.end = (steps or [before])[0].begin, end
        self.kinds = [e.words[0] for e in steps]
        self.nodes = range(1, len(before.words) + 1)

    def __str__(self) -> str:
        return ", ".join(e.words[0] + f" node{e.node}" * bool(e.node) for e in self.steps) or "no step"

    def events(self, what: str) -> list[Event]:
        return [e for e in self.history.events[what] if self.begin <= e.end < self.end]

    def has_ended(self, k: int) -> bool:
        return self.before.words[k - 1] != self.after.words[k - 1] or any(e.node == k for e in self.events("failed"))

    def is_out_of_service(self, k: int, move: Event) -> bool:
        ends = {(KINDS[e.words[0]].ends, e.node == k) for e in self.steps if e.begin <= move.end}
        return move.begin < self.after.end and \
            (self.has_ended(k) or bool(ends & {(OWN, True), (ANY, True), (ANY, False)}))

    def follows_unmanaged_refresh(self, move: Event) -> bool:
        return any(e.words[0] == "refresh" and "unmanage" in self.kinds[:i] and 0 <= move.end - e.begin < LAG_S
                   for i, e in enumerate(self.steps))

    def follows_late_fencing(self, move: Event, departures: list[tuple[int, Event]]) -> bool:
        left = {k for k, e in departures if self.begin <= e.end < move.begin}
        return any(undo.words[0] == "disable-fencing" and 0 <= move.end - undo.begin < LAG_S and
                   fenced.node in left and fenced.end > undo.begin
                   for undo in self.events("undo") for fenced in self.events("fenced"))

    def most_moves(self) -> float:
        if any(kind in OPENINGS or KINDS[kind].ends == ANY and kind not in TROUBLE for kind in self.kinds):
            return NEVER
        causes = sum(len(self.nodes) if KINDS[kind].ends == ANY else kind not in SETTINGS for kind in self.kinds)
        return max(1, causes, sum(map(self.has_ended, self.nodes)))


def rounds(history: History) -> Iterator[Round]:
    events = sorted(history.events["whole"] + history.events["step"])
    rows = [list(row) for _, row in itertools.groupby(events, lambda e: e.what)]    # wholes and steps in turn
    last = min((e.begin for e in history.events["finish"]), default=NEVER)
    for i in range(0, len(rows), 2):
        before, steps = (rows[i - 2][-1], rows[i - 1]) if i else (rows[0][0], [])
        yield Round(history, before, steps, rows[i][-1], rows[i + 1][0].begin if rows[i + 1:] else last)


class Address:
    def __init__(self, name: str, history: History) -> None:
        self.name = name
        self.departures: list[tuple[int, Event]] = []
        self.moves: list[Event] = []        # arrivals at another node than the last
        self.stays: list[tuple[int, Span]] = []
        since: dict[int, float] = {}
        last = None
        for e in (e for e in history.events["address"] if e.words[0] == name):
            holders = set(map(int, e.words[1:]))
            for k in set(since) - holders:
                self.departures.append((k, e))
                self.stays.append((k, (since.pop(k), e.begin)))
            for k in holders - set(since):
                self.moves += [e] * (last not in (None, k))
                since[k], last = e.end, k
        self.stays += [(k, (begin, NEVER)) for k, begin in since.items()]


def check_moves(r: Round, address: Address, main: dict[int, Share], minor: dict[int, Share]) -> Iterator[Violation]:
    changes = [e for e in r.events("address") if e.words[0] == address.name]
    if any(len(e.words) > 2 for e in changes) and {"disable-fencing", "fabric-fencing"} & set(r.kinds):
        return
    for k, e in address.departures:
        if e not in changes or r.is_out_of_service(k, e) or r.follows_unmanaged_refresh(e) or \
                r.follows_late_fencing(e, address.departures) or main[k].failing_since(e) != NEVER:
            continue
        text, since = f"{address.name} has left node{k} after {r}", minor[k].failing_since(e)
        if since == NEVER:
            yield violation("uprooted", f"{text}, although all shares worked there", e.begin)
        elif e.end - since < SHARE_FAULT_DELAY_S - LAG_S:
            yield violation("hasty", f"{text}, when only the minor share had failed for {e.end - since:.0f} s", e.begin)
    if len(moves := [e for e in address.moves if e in changes]) > r.most_moves():
        yield violation("twice", f"{address.name} has moved {len(moves)} times after {r}", moves[-1].begin,
                        *((e.begin, f"it moves to node{e.words[-1]}") for e in moves))


def check_stays(r: Round, address: Address, main: dict[int, Share], minor: dict[int, Share]) -> Iterator[Violation]:
    if not set(r.kinds) <= set(SERVICE_BREAKS) or r.events("token-lost"):
        return
    for k, stay in address.stays:
        closed = overlaps([stay], [(r.begin, r.end)], main[k].fails, minor[k].fails)
        seconds, begin, other = max(((end - begin, begin, j) for j in r.nodes
                                     for begin, end in overlaps(closed, main[j].works)), default=(0, 0, 0))
        if seconds > LEAVE_S + CATCH_UP_S * ("controller-silent" in r.kinds):
            yield violation("stranded", f"after {r}, {address.name} stayed for {seconds:.0f} s on node{k}, which "
                            f"admitted nobody, while node{other} admitted clients", begin)


def check(history: History) -> tuple[list[Violation], dict[str, int]]:
    """The violations, and some numbers"""
    main, minor = ({k: Share(history, k, is_minor) for k in history.nodes} for is_minor in (False, True))
    addresses = [Address(name, history) for name in sorted({e.words[0] for e in history.events["address"]})]
    found = [v for r in rounds(history) for address in addresses for rule in (check_moves, check_stays)
             for v in rule(r, address, main, minor)]
    return found, {"addresses": len(addresses), "moves": sum(len(address.moves) for address in addresses)}
