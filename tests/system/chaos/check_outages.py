# SPDX-License-Identifier: GPL-3.0-or-later
"""check_outages.py: a fault does the harm that it has to do, and no more.

    ineffective   each kind of outage that was tried has kept a visitor out at least once, so other checks had work
    spread        no visitor is kept out by a fault that need not concern it, such as a stalled mount that it does not
                  use, and that fileid does not list
    untidy        while the shares' filesystem is full, a user can read and delete a file through each node
    nameless      the server's name comes back after it was deleted from DNS
    stuck         the cluster becomes whole after each round, without a power cycle"""
import collections
from collections.abc import Iterator

from check_addresses import Round, overlaps, rounds
from check_health import spans
from violation import Violation
from walk_history import History, violation
from walk_steps import OUTAGES

KEPT_OUT_S = 20
HARMLESS = "other-mount-stalled", "probes-refused", "smbd-crash", "syslog-stalled", "dns-name"


def check_round(r: Round, victims: set[str]) -> Iterator[Violation]:
    if r.kinds[0].startswith("minor-"):
        victims = {name for name in victims if not name.endswith("/minor")}
    if victims and r.kinds[0].startswith((*HARMLESS, "minor-")):
        yield violation("spread", f"{r} has kept out the visitors of {' '.join(sorted(victims))}", r.begin)
    if victims and r.kinds[0] == "shares-full":
        for k in set(r.nodes) - {e.node for e in r.events("tidied") if e.words == ["read", "deleted"]}:
            yield violation("untidy", f"node{k} did not let a user read and delete on the full filesystem", r.begin)


def check(history: History) -> tuple[list[Violation], dict[str, int]]:
    """The violations, and how often each kind of outage has had its effect"""
    found = [violation("stuck", "not whole: " + " ".join(e.words), e.begin) for e in history.events["stuck"]]
    found += [violation("nameless", "the name has not come back", e.begin) for e in history.events["nameless"]]
    outages = [o for o in spans(history) if o.visitor and o.end - o.begin > KEPT_OUT_S]
    met: dict[str, int] = collections.Counter()
    tried = {}
    for r in rounds(history):
        if r.kinds and (kind := r.kinds[0]) in OUTAGES:
            victims = {o.visitor for o in outages if overlaps([(o.begin, o.end)], [(r.begin, r.end)])}
            found += check_round(r, victims)
            is_met = any(e.words[1] == "lost" for e in r.events("visit")) if kind == "switch" else bool(victims)
            met[kind] += is_met or kind in HARMLESS
            tried[kind] = r.begin
    found += [violation("ineffective", f"{kind} kept nobody out", at) for kind, at in tried.items() if not met[kind]]
    return found, {kind: met[kind] for kind in OUTAGES}
