# SPDX-License-Identifier: GPL-3.0-or-later
"""check_nodes.py: what cotdb has done to nodes. Whom Pacemaker fences by itself is mostly its own business.

    spared      cotdb asks for no fencing while fencing is disabled, the cluster or the target is in maintenance-mode,
                or the resource is unmanaged and the target is in corosync's ring
    needless    nor does it ask while nothing is wrong: since the cluster was whole there was no fault, corosync has
                missed nobody, and Pacemaker has had nobody fenced. So a stop in good order is no loss.
    overdone    nobody asks, not even Pacemaker, while only mounts, smb.conf, modules or the domain have been broken
    restarted   from one time that the cluster is whole to the next, the engine of a healthy node goes on
    blamed      and no monitor of cotdb or smbd fails there

A node is healthy if no step may end its engine (walk_steps.py), and the healthy nodes are a majority that has stayed
together in corosync's ring. Of two nodes one is enough, unless there is a fault: then either may win.

A setting counts if the asking node's own CIB had it from GRACE_S before the request until GRACE_S after it, and the
admin had not begun to take it back. So a request may be under way when a setting is made, and a node that is cut off
need not know of it."""
from walk_history import violation
from walk_steps import ANY, KINDS, OWN, SERVICE_BREAKS, TROUBLE

GRACE_S = 2
# After these Pacemaker finds the daemon running, and then restarts it instead of a reload (doc/maintenance.md)
PROBING = {"cleanup", "refresh"}


def throughout(history, what, request):
    """The words that the asking node's events of this kind have had all the time around the request"""
    mine = [e for e in history.events[what] if e.node == request.node]
    first = max((i for i, e in enumerate(mine) if e.end <= request.begin - GRACE_S), default=None)
    if first is None:
        return set()
    return set.intersection(*(set(e.words) for e in mine[first:] if e.begin <= request.end + GRACE_S))


def is_meant(history, kind, node, request):
    """Whether the admin has made this setting, and not begun to take it back"""
    last = max((e for what in ("step", "undo") for e in history.events[what]
                if e.words == [kind] and e.node == node and e.begin <= request.end), default=None)
    return last is not None and last.what == "step"


def spared_by(history, request):
    target, cib = int(request.words[1]), throughout(history, "cib", request)
    settings = [("disable-fencing", 0), ("maintenance", 0), ("node-maintenance", target)]
    if str(target) in throughout(history, "ring", request):
        settings.append(("unmanage", 0))
    return next((kind for kind, node in settings
                 if kind + f":{node}" * bool(node) in cib and is_meant(history, kind, node, request)), None)


def between(history, what, begin, end):
    return [e for e in history.events[what] if e.end >= begin and e.begin <= end]


def is_troubled(history, begin, end):
    return bool(between(history, "token-lost", begin, end)) or \
        any(e.words[0] in TROUBLE for e in between(history, "step", begin, end))


def has_only_broken_shares(history, begin, end):
    kinds = {e.words[0] for e in between(history, "step", begin, end)}
    return bool(kinds) and kinds <= set(SERVICE_BREAKS) and not between(history, "token-lost", begin, end)


def check_requests(history):
    for r in history.events["request"]:
        text = f"{r.words[0]} on node{r.node} asked to fence node{r.words[1]}"
        since = max((e.begin for e in history.events["whole"] if e.end < r.begin), default=0)
        if has_only_broken_shares(history, since, r.end):
            yield violation("overdone", f"{text} although only shares were broken", r.begin)
        elif r.words[0] != "cotdb":
            continue
        elif setting := spared_by(history, r):
            yield violation("spared", f"{text} in spite of {setting}", r.begin)
        elif not is_troubled(history, since, r.end) and not between(history, "fenced", since, r.begin) and \
                all(e.words[0] == "cotdb" for e in between(history, "request", since, r.end)):
            yield violation("needless", f"{text} although nothing had failed", r.begin)


def healthy_nodes(history, before, after):
    def events(what):
        return between(history, what, before.begin, after.end)

    nodes = set(range(1, len(before.words) + 1))
    healthy = nodes - {e.node for e in events("step") if KINDS[e.words[0]].ends == OWN}
    has_fault = any(e.words[0] in TROUBLE for e in events("step"))
    if has_fault:       # a node that comes back may have Pacemaker fence another
        healthy -= {int(e.words[1]) for e in events("request") if e.words[0] != "cotdb"}
    kinds = {e.words[0] for e in events("step")}
    if "reload" in kinds and kinds & PROBING:
        return set()
    if any(KINDS[e.words[0]].ends == ANY for e in events("step")) or events("token-lost") and not has_fault or \
            any(e.node in healthy and not healthy <= set(map(int, e.words)) for e in events("ring")):
        return set()
    return healthy if 2 * len(healthy) > len(nodes) or len(nodes) == 2 and not has_fault else set()


def check_healthy(history):
    wholes = history.events["whole"]
    for before, after in zip(wholes, wholes[1:]):
        healthy, steps = healthy_nodes(history, before, after), between(history, "step", before.begin, after.end)
        cause = "after nothing but " + ", ".join(e.words[0] + f" node{e.node}" * bool(e.node) for e in steps)
        if ended := [f"node{k}" for k in sorted(healthy) if before.words[k - 1] != after.words[k - 1]]:
            yield violation("restarted", f"the engine of {' '.join(ended)} has ended {cause}", after.begin)
        elif failed := [e for e in between(history, "failed", before.end, after.end) if e.node in healthy]:
            yield violation("blamed", f"the monitor of {failed[0].words[0]} has failed on node{failed[0].node} {cause}",
                            failed[0].begin)


def check(history):
    """The violations, and some numbers"""
    requests = history.events["request"]
    return [*check_requests(history), *check_healthy(history)], {
        "steps": len(history.events["step"]), "requests for fencing": len(requests),
        "by cotdb": sum(r.words[0] == "cotdb" for r in requests), "fenced": len(history.events["fenced"])}
