# SPDX-License-Identifier: GPL-3.0-or-later
"""check_locks.py: the answers that SMB clients got about share modes and byte-range locks.

Nobody sees when smbd grants or drops a lock, so each hold has two spans. It is *certain* from the answer that granted
it until the client sent the last request that was answered, the release at the latest. It is *possible* from the
request until the answer to the release. Without that answer, it is possible until the connection has ended, the
cluster has been whole again, and GRACE_S have passed.

    passed      no two holds are certain at once, and no lock or write is granted within another client's certain hold
    outlived    each refusal meets a possible hold of another client
    error       a session that goes on gets no answer but success or a conflict, unless the walk has broken its share

A node that is cut off or paused keeps its locks: it is the cluster's task to end its smbd before it gives them away.
A node that fabric fencing has isolated does not, nor one with other file ids: see History.counts_until()."""
import bisect, collections, itertools

from walk_history import NEVER, violation

GRACE_S = 5             # for an smbd to notice that its client has gone


class Hold:
    def __init__(self, take):
        self.take, self.certain_until, self.possible_until = take, -NEVER, NEVER


def describe(r):
    return r.begin, f"{r.session} on node{r.node}: {r.verb} {r.lock}: {r.result} after {r.end - r.begin:.3f} s"


def signs_of_life(session):
    """The requests that were answered. An smbd whose daemon is gone may answer one more before it notices."""
    answered = [r for r in session if r.result != "lost"]
    return answered[:-1] if any(r.result == "lost" and r.verb != "leave" for r in session) else answered


def holds_of(history, session):
    alive, held, holds = set(signs_of_life(session)), {}, []
    gone = history.next_whole(session[-1].end) + GRACE_S if session[-1].result == "lost" else NEVER
    for r in session:
        for hold in held.values() if r in alive else ():
            hold.certain_until = min(r.begin, history.counts_until(r.node, hold.take.begin))
        if r.verb == "take" and r.result != "refused":
            holds.append(hold := Hold(r))
            hold.possible_until = gone
            if r.result == "ok":
                held[r.lock] = hold
        elif r.verb == "release":
            hold = held.pop(r.lock)
            if r.result == "ok" and history.counts_until(r.node, hold.take.begin) > r.end:
                hold.possible_until = r.end
            elif r.result == "ok":      # the others may never hear of it
                hold.possible_until = history.next_whole(r.end) + GRACE_S
    return holds


class Spans:
    """Of one lock. rows: (begin, end, hold)"""

    def __init__(self, rows):
        rows = sorted(rows, key=lambda row: row[0])
        self.begins = [row[0] for row in rows]
        self.longest = list(itertools.accumulate(rows, lambda a, b: max(a, b, key=lambda row: row[1])))

    def find(self, begins_before, ends_after):
        """A hold with such a span, or None"""
        i = bisect.bisect_left(self.begins, begins_before)
        return self.longest[i - 1][2] if i and self.longest[i - 1][1] > ends_after else None


def passed(r, hold):
    return violation("passed", f"{r.session} could {r.verb} {r.lock}, which {hold.take.session} held", r.begin,
                     describe(hold.take), describe(r), (hold.certain_until, f"{hold.take.session} still holds it"))


def check_lock(history, requests, holds):
    """A client asks for no lock that it holds, so each hold that is found is another one's"""
    certain = Spans((h.take.end, h.certain_until, h) for h in holds if h.certain_until > h.take.end)
    possible = Spans((h.take.begin, h.possible_until, h) for h in holds)
    lasting = {h.take for h in holds if h.certain_until > h.take.end}
    for r in requests:
        if history.counts_until(r.node, r.begin) <= r.end:
            continue
        if r.result == "ok" and (hold := certain.find(r.end if r in lasting else r.begin, r.end)):
            yield passed(r, hold)
        elif r.result == "refused" and not possible.find(r.end, r.begin):
            last = possible.find(r.end, -NEVER)
            yield violation("outlived", f"{r.session} could not {r.verb} {r.lock}, which nobody held", r.begin,
                            describe(r),
                            *([describe(last.take), (last.possible_until, "that hold is over")] if last else []))


def check_errors(history, session):
    for r in signs_of_life(session)[:-1]:
        if r.result not in ("ok", "refused") and history.counts_until(r.node, r.begin) > r.end and \
                not history.may_fail(session[0], r):
            yield violation("error", f"{r.session} got the status {r.result} for {r.verb} {r.lock}", r.begin,
                            describe(r))


def check(history):
    """The violations, and some numbers"""
    sessions, requests, holds = (collections.defaultdict(list) for _ in range(3))
    for r in history.requests:
        sessions[r.session].append(r)
        if r.verb in ("take", "write"):
            requests[r.lock].append(r)
    found = []
    for session in sessions.values():
        found += check_errors(history, session)
        for hold in holds_of(history, session):
            holds[hold.take.lock].append(hold)
    for lock in requests:
        found += check_lock(history, requests[lock], holds[lock])
    results = collections.Counter((r.verb, r.result) for r in history.requests)
    return found, {"sessions": len(sessions), "holds": results["take", "ok"], "writes": results["write", "ok"],
                   "refusals": results["take", "refused"] + results["write", "refused"]}
