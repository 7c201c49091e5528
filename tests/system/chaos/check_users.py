# SPDX-License-Identifier: GPL-3.0-or-later
"""check_users.py: no acknowledged change to a persistent database is rolled back, not even for a while (I9).

    user-lost      each list has all users that were added before it began, on whichever node, unless their deletion
                   had begun before it ended
    old-password   it shows each password that was set before it began
    user-back      it has no user that was deleted before it began
    login          after a password was set, the user logs in with that one, on whichever node; and the walk has
                   got such a verdict if it has set MANY passwords
    id-reused      no uid is given out twice, or after a higher one
    new-sid        the server's SID never changes

A node that gives no answer violates nothing: its database may be waiting for a newer replica. The cluster is not whole
until all nodes answer again (walk_run.py). A node that fabric fencing has isolated may lack the changes that were made
since."""
from collections.abc import Iterator

from violation import Violation
from walk_history import NEVER, History, violation

MANY = 20


def check_lists(history: History) -> Iterator[Violation]:
    deleting = {e.words[0]: e.begin for e in history.events["deleting"]}
    for listing in history.events["users"]:
        listed = dict(word.partition(":")[::2] for word in listing.words)
        due = min(listing.begin, history.isolated_from(listing.node, listing.begin))
        added, changed, deleted = ([e for e in history.events[what] if e.end < due]
                                   for what in ("user", "password", "deleted"))
        unseen = {"user-lost": [e for e in added if e.words[0] not in listed
                                and deleting.get(e.words[0], NEVER) > listing.end],
                  "old-password": [e for e in changed if listed.get(e.words[0]) not in (None, e.words[1])],
                  "user-back": [e for e in deleted if e.words[0] in listed]}
        for kind, lost in unseen.items():
            if lost:
                yield violation(kind, f"node{listing.node} lacks {len(lost)} changes, the first to {lost[0].words[0]}",
                                listing.begin, (lost[0].begin, str(lost[0])), (listing.begin, "the list lacks that"))


def check_logins(history: History) -> Iterator[Violation]:
    for e in history.events["login"]:
        if e.words[1] != "new" and history.isolated_from(e.node, e.begin) > e.end:
            yield violation("login", f"node{e.node} has refused the new password of {e.words[0]}"
                            + ", and taken the old one" * (e.words[1] == "old"), e.begin)
    if len(passwords := history.events["password"]) >= MANY and not history.events["login"]:
        yield violation("login", f"no login had a verdict after {len(passwords)} new passwords", passwords[0].begin)


def check_ids(history: History) -> Iterator[Violation]:
    ids = history.events["id"]
    for i, e in enumerate(ids):
        for other in ids[:i]:
            if other.words == e.words or (other.end < e.begin and int(other.words[0]) > int(e.words[0])):
                yield violation("id-reused", f"node{e.node} has an old counter of uids", e.begin,
                                (other.begin, str(other)), (e.begin, str(e)))
                break


def check_sids(history: History) -> Iterator[Violation]:
    sids = history.events["sid"]
    for e in sids:
        if e.words != sids[0].words:
            yield violation("new-sid", f"node{e.node} has another server SID", e.begin,
                            (sids[0].begin, str(sids[0])), (e.begin, str(e)))


def check(history: History) -> tuple[list[Violation], dict[str, int]]:
    """The violations, and some numbers"""
    return [*check_lists(history), *check_logins(history), *check_ids(history), *check_sids(history)], {
        "users": len(history.events["user"]), "lists": len(history.events["users"]),
        "passwords": len(history.events["password"]), "deletions": len(history.events["deleted"]),
        "logins": len(history.events["login"]), "ids": len(history.events["id"]),
        "reads without an answer": len(history.events["unanswered"])}
