# SPDX-License-Identifier: GPL-3.0-or-later
"""check_addresses.py: a service address moves when that helps, and only then. The evidence is what the walk has done,
what the visitors and residents got, and which kernels had the address. cotdb is not asked.

    uprooted    no address leaves a node whose shares have all worked for the last LAG_S, and none leaves because
                the switch of all nodes restarts
    hasty       nor one where only the minor share or Kerberos fails, before share_fault_delay is over
    twice       in a round, no address moves more often than there were faults and acts of the admin
    cut-off     no resident is disconnected that could have gone on working. The exception is a move from a node that
                has kept new clients out for share_fault_delay, and not because it is full.
    stranded    no address stays for LEAVE_S on a node that admits nobody, while another node admits clients. If its
                connected users work, it has share_fault_delay more, or three times that after a recent move.
    nowhere     an address that has left a node is on another one within NOWHERE_S

Until the cluster is whole again, an address may leave a node that is out of service. That is so if a step may end the
node's engine, if it has lost quorum, or if its engine or smbd has ended; check_nodes.py judges whether that was right.
A fault that may end any engine counts once for each node, and an admin who stops the nodes one after the other asks for
any number of moves.
Without fencing that ends processes, two nodes can have an address, and Pacemaker then stops it on both.
It also stops the addresses, and then smbd, when an admin refreshes cotdb while that is unmanaged. And it restarts an
address when fencing is enabled after the address has left a lost node without it (pacemaker.md). A node that is out of
service may disconnect its residents. So may one whose mount the walk has taken away, or where the walk asks for that.
A resident that gives up on a silent server was not disconnected: check_health.py judges such a wait.

`stranded` and `nowhere` apply to rounds that leave Pacemaker and the engines alone. When the domain controller has
been away for all nodes, one that finds it later than the others has CATCH_UP_S more (serving.md). A round is judged
once the cluster has been whole again."""
import itertools
from collections.abc import Iterator

from violation import Violation
from walk_history import DISK_FULL, NEVER, Event, History, violation
from walk_steps import ANY, KINDS, OPENINGS, OWN, SERVICE_BREAKS, SETTINGS, TROUBLE

LEAVE_S, NOWHERE_S, SHARE_FAULT_DELAY_S, CATCH_UP_S = 30, 15, 60, 120
RECENT_S = 10 * SHARE_FAULT_DELAY_S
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

    def __init__(self, history: History, k: int, what: str, suffix: str = "") -> None:
        self.works: list[Span] = []
        self.fails: list[Span] = []
        last = None
        for e in history.events[what]:
            if e.node == k and e.words[0].partition("/")[2] == suffix:
                is_admitted = e.words[1] in ("ok", DISK_FULL)
                spans = self.works if is_admitted and e.end - e.begin < SLOW_S else self.fails
                spans.append((spans.pop()[0] if spans is last else e.begin, e.end))
                last = None if is_admitted and spans is self.fails else spans

    def failing_since(self, move: Event) -> float:
        return min((begin for begin, end in self.fails if begin < move.end and end > move.begin - LAG_S), default=NEVER)


class Node:
    """What its own address has given to visitors of the two shares, to those with Kerberos, and to its resident"""

    def __init__(self, history: History, k: int) -> None:
        self.main, self.minor, self.kerberos = (Share(history, k, "visit", one) for one in ("", "minor", "kerberos"))
        self.resident = Share(history, k, "work")

    def refusing_since(self, move: Event) -> float:
        return min(share.failing_since(move) for share in (self.main, self.minor, self.kerberos))

    def keeps_working(self, begin: float, end: float) -> bool:
        return any(first <= begin and end <= last for first, last in self.resident.works)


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

    def has_lost_quorum(self, k: int, until: float) -> bool:
        """Pacemaker then stops smbd. The engine goes on if quorum is back before its turn. Of two nodes, one has it."""
        return any(e.node == k and e.begin <= until and 2 * len(e.words) <= len(self.nodes) > 2
                   for e in self.events("ring"))

    def is_out_of_service(self, k: int, move: Event) -> bool:
        ends = {(KINDS[e.words[0]].ends, e.node == k) for e in self.steps if e.begin <= move.end}
        return move.begin < self.after.end and \
            (self.has_ended(k) or self.has_lost_quorum(k, move.end) or
             bool(ends & {(OWN, True), (ANY, True), (ANY, False)}))

    def follows_unmanaged_refresh(self, move: Event, seconds: float = LAG_S) -> bool:
        return any(e.words[0] == "refresh" and "unmanage" in self.kinds[:i] and 0 <= move.end - e.begin < seconds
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


def is_excused(r: Round, address: Address, k: int, e: Event) -> bool:
    """Whether the address may have left node k at that event, whatever the node's clients got"""
    return r.is_out_of_service(k, e) or r.follows_unmanaged_refresh(e) or r.follows_late_fencing(e, address.departures)


def has_cut_off(r: Round, address: Address, node: Node, move: Event) -> bool:
    """Whether the address's resident has worked until the move, and that of its node has gone on"""
    writes = [e for e in r.history.events["work"] if e.words[0] == address.name and e.end < move.begin - SLOW_S]
    return bool(writes) and writes[-1].words[1] == "ok" and node.keeps_working(move.begin - LAG_S, move.end + SLOW_S)


def check_moves(r: Round, address: Address, nodes: dict[int, Node]) -> Iterator[Violation]:
    changes = [e for e in r.events("address") if e.words[0] == address.name]
    if any(len(e.words) > 2 for e in changes) and {"disable-fencing", "fabric-fencing"} & set(r.kinds):
        return
    for k, e in address.departures:
        if e not in changes or is_excused(r, address, k, e):
            continue
        text, seconds = f"{address.name} has left node{k} after {r}", e.end - nodes[k].refusing_since(e)
        is_early = seconds < SHARE_FAULT_DELAY_S - LAG_S
        if "switch" in r.kinds:
            yield violation("uprooted", f"{text}, although no other node had a link", e.begin)
        elif seconds < 0:
            yield violation("uprooted", f"{text}, although all shares worked there", e.begin)
        elif (is_early or "smbd-full" in r.kinds) and has_cut_off(r, address, nodes[k], e):
            yield violation("cut-off", f"{text}, when its users worked, and new ones had failed for {seconds:.0f} s",
                            e.begin)
        elif is_early and nodes[k].main.failing_since(e) == NEVER:
            yield violation("hasty", f"{text}, when only some clients had failed for {seconds:.0f} s", e.begin)
    if len(moves := [e for e in address.moves if e in changes]) > r.most_moves():
        yield violation("twice", f"{address.name} has moved {len(moves)} times after {r}", moves[-1].begin,
                        *((e.begin, f"it moves to node{e.words[-1]}") for e in moves))


def check_stays(r: Round, address: Address, nodes: dict[int, Node]) -> Iterator[Violation]:
    if not set(r.kinds) <= set(SERVICE_BREAKS) or r.events("token-lost"):
        return
    for k, stay in address.stays:
        closed = overlaps([stay], [(r.begin, r.end)], nodes[k].main.fails, nodes[k].minor.fails)
        seconds, begin, other = max(((end - begin, begin, j) for j in r.nodes
                                     for begin, end in overlaps(closed, nodes[j].main.works)), default=(0, 0, 0))
        delays = 0.0
        if nodes[k].keeps_working(begin, begin + LEAVE_S):
            is_recent = any(0 <= begin - e.end < RECENT_S for e in address.moves)
            delays = NEVER if "smbd-full" in r.kinds else 3 if is_recent else 1
        if seconds > LEAVE_S + delays * SHARE_FAULT_DELAY_S + CATCH_UP_S * ("controller-silent" in r.kinds):
            yield violation("stranded", f"after {r}, {address.name} stayed for {seconds:.0f} s on node{k}, which "
                            f"admitted nobody, while node{other} admitted clients", begin)
    for _, e in address.departures:
        arrival = min((begin for _, (begin, _) in address.stays if begin >= e.end), default=NEVER)
        if r.begin <= e.end < r.end and arrival - e.end > NOWHERE_S:
            yield violation("nowhere", f"after {r}, no node had {address.name} for {arrival - e.end:.0f} s", e.begin)


def only_holder(history: History, write: Event) -> int:
    """The node that has alone had the resident's address all the time around this write, or 0"""
    changes = [e for e in history.events["address"] if e.words[0] == write.words[0] and e.begin < write.end + SLOW_S]
    is_steady = changes and changes[-1].end < write.begin - LAG_S and len(changes[-1].words) == 2
    return write.node or (int(changes[-1].words[1]) if is_steady else 0)


def check_residents(r: Round) -> Iterator[Violation]:
    """Those whose address has not moved"""
    harms = ["locks", *["files"] * any("mount" in kind for kind in r.kinds)]
    for e in r.events("work"):
        if e.words[1] == "lost" and (k := only_holder(r.history, e)) and not r.is_out_of_service(k, e) and \
                not r.follows_unmanaged_refresh(e, 2 * LAG_S) and \
                not overlaps([(e.begin, e.end)], [span for harm in harms for span in r.history.breaks[k, harm]]):
            yield violation("cut-off", f"node{k} has disconnected the resident of {e.words[0]} after {r}", e.begin)


def check(history: History) -> tuple[list[Violation], dict[str, int]]:
    """The violations, and some numbers"""
    nodes = {k: Node(history, k) for k in history.nodes}
    addresses = [Address(name, history) for name in sorted({e.words[0] for e in history.events["address"]})]
    found = [v for r in rounds(history) for address in addresses for rule in (check_moves, check_stays)
             for v in rule(r, address, nodes)]
    return [*found, *(v for r in rounds(history) for v in check_residents(r))], {
        "addresses": len(addresses), "moves": sum(len(address.moves) for address in addresses),
        "writes of residents": len(history.events["work"])}
