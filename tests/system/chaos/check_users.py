# SPDX-License-Identifier: GPL-3.0-or-later
"""check_users.py: no acknowledged change to a persistent database is rolled back, not even for a while (I9).

    user-lost   each list has all users that were added before it began, on whichever node
    new-sid     the server's SID never changes

A node that gives no answer violates nothing: its database may be waiting for a newer replica. The cluster is not whole
until all nodes answer again (walk_run.py). A node that fabric fencing has isolated may lack the users that were added
since."""
from collections.abc import Iterator

from violation import Violation
from walk_history import History, violation


def check_lists(history: History) -> Iterator[Violation]:
    for listing in history.events["users"]:
        listed, due = set(listing.words), min(listing.begin, history.isolated_from(listing.node, listing.begin))
        if lost := [e for e in history.events["user"] if e.end < due and e.words[0] not in listed]:
            yield violation("user-lost", f"node{listing.node} lacks {len(lost)} users, the first is {lost[0].words[0]}",
                            listing.begin, (lost[0].begin, str(lost[0])), (listing.begin, "it is not in the list"))


def check_sids(history: History) -> Iterator[Violation]:
    sids = history.events["sid"]
    for e in sids:
        if e.words != sids[0].words:
            yield violation("new-sid", f"node{e.node} has another server SID", e.begin,
                            (sids[0].begin, str(sids[0])), (e.begin, str(e)))


def check(history: History) -> tuple[list[Violation], dict[str, int]]:
    """The violations, and some numbers"""
    return [*check_lists(history), *check_sids(history)], {
        "users": len(history.events["user"]), "lists": len(history.events["users"]),
        "reads without an answer": len(history.events["unanswered"])}
