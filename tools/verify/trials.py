# SPDX-License-Identifier: GPL-3.0-or-later
"""The tests of one share.

Through each route, the user lists the share and writes a file. Then the nodes form a ring: each holds a file, a lock
and an oplock against the next one. That gives every node both roles in linear time. Last, all nodes in turn add 1 to a
number under a lock. They keep the file open meanwhile, as a database does, because an open may refresh a stale cache.

Some shares are meant to keep every file. Where smb.conf shows that, nothing is written. Elsewhere the first file that
cannot be deleted is also the last that is made.
"""
from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from . import client
from .client import DENIED, NOT_FOUND, TIMEOUT, Account, File, Session, SmbError, Tree
from .findings import FAILED, HEALTH, REQUEST_FIXES, Finding, finding
from .output import NOT_TESTED, PASSED, TESTS
from .routes import Route
from .shares import Share
from .smb_conf import SmbConf
from .workers import bounded

ROUNDS = 10     # of the counter
MISSING, CLOSED, LISTING, WRITING = "missing", "no access", "read only", "read and write"
ADDING, UNTRIED = "write but not delete", "read, with writing untested"


@dataclass
class Outcome:
    tests: dict[str, str] = field(default_factory=lambda: dict.fromkeys(TESTS, NOT_TESTED))
    findings: list[Finding] = field(default_factory=list)
    silent: set[str] = field(default_factory=set)       # addresses without an answer, or without a login


class NotShared(Exception):
    """The second node of a pair does not have the file of the first."""


class NotReopened(Exception):
    """The user may not open a new file again, even through the node that has made it."""


def is_refused(attempt: Callable[[], None], *statuses: str) -> bool:
    try:
        attempt()
    except SmbError as e:
        if e.status not in statuses:
            raise
        return True
    return False


class Sessions:
    """A worker's sessions. They last from share to share, because a login costs far more than the tests."""

    def __init__(self, account: Account) -> None:
        self.account = account
        self.open: dict[tuple, Session] = {}

    def get(self, route: Route, copy: int = 0) -> Session:
        key = route.kind, route.name, copy
        if key not in self.open or not self.open[key].is_open():
            self.open[key] = Session(self.account, route.address)
        return self.open[key]


class Trial:
    def __init__(self, sessions: Sessions, conf: SmbConf, share: Share, routes: list[Route]) -> None:
        self.sessions, self.conf, self.share, self.routes = sessions, conf, share, routes
        self.outcome = Outcome()
        self.trees: list[Tree] = []
        self.ring: list[tuple[str, Tree]] = []      # the nodes through which the user can write
        self.files: set[str] = set()                # whose deletion smbd has not confirmed
        self.why_not_write: Finding | None = None

    def run(self) -> Outcome:
        self.access_test()
        if len(self.ring) > 1:
            self.ring_test()
        self.files_remove()
        if self.ring and self.conf.recycles(self.share.name, client.file_name()):
            self.outcome.findings.append(finding("files-recycled"))
        for tree in self.trees:
            tree.close()
        return self.outcome

    def fail(self, test: str, one: Finding) -> None:
        self.outcome.tests[test] = FAILED
        self.outcome.findings.append(one)

    def error_note(self, test: str, e: SmbError, step: str) -> None:
        route = next(route.name for route in self.routes if route.address == e.address)
        if e.status == TIMEOUT:
            self.outcome.silent.add(e.address)
            self.fail(test, finding("no-answer", route=route, step=step,
                                    seconds=self.sessions.account.timeout_ms / 1000))
        else:
            self.fail(test, finding("request-failed", route=route, step=step, status=e.status,
                                    fix=REQUEST_FIXES.get(e.status, HEALTH)))

    # ---- the test's own files ----

    @contextlib.contextmanager
    def scratch(self, tree: Tree, **how: int) -> Iterator[tuple[str, File]]:
        name = client.file_name()
        try:
            file = tree.create(name, **how)
        except SmbError:
            if not tree.session.is_open():      # it may exist nevertheless
                self.files.add(name)
            raise
        try:
            with file:
                yield name, file
        finally:
            if not file.is_closed:
                self.files.add(name)

    def may_write(self) -> bool:
        if self.why_not_write is None:
            with bounded(self.sessions.account.timeout_ms / 1000):
                reason = self.conf.why_files_stay(self.share.name, self.share.directory)
            if reason:
                self.why_not_write = finding("write-untested", reason=reason)
        return self.why_not_write is None

    def files_remove(self) -> None:
        """smbd deletes the files of a lost connection, unless its node is lost too."""
        for name in sorted(self.files):
            tree = next((tree for _, tree in self.ring if tree.session.is_open()), None)
            with contextlib.suppress(SmbError):
                if tree:
                    is_refused(lambda: tree.remove(name), NOT_FOUND)
                    continue
            self.outcome.findings.append(finding("file-left", file=name))

    # ---- through each route ----

    def rights_through(self, route: Route, copy: int) -> str | None:
        """None after an error"""
        test, step = "list", "logging in"
        try:
            session = self.sessions.get(route, copy)
            step = "connecting"
            tree = Tree(session, self.share.name, self.share.directory)
            self.trees.append(tree)
            step = "listing files"
            tree.list()
            if not self.may_write():
                return UNTRIED
            test, step = "write", "creating a file"
            with self.scratch(tree) as (name, file):
                step = "writing a file"
                file.write(1)
                if file.read() != 1:
                    raise SmbError("Wrong data", route.address)
                step = "deleting a file"
        except SmbError as e:
            if step == "logging in":
                self.outcome.silent.add(route.address)
            elif e.status == "NT_STATUS_BAD_NETWORK_NAME":
                return MISSING
            elif e.status == DENIED and step == "deleting a file":
                self.files.remove(name)
                self.why_not_write = finding("delete-denied", file=name)
                return ADDING
            elif e.status == DENIED and step != "writing a file":
                return CLOSED if test == "list" else LISTING
            self.error_note(test, e, step)
            return None if test == "list" else WRITING
        if route.kind == "node":
            self.ring.append((route.name, tree))
        return WRITING

    def access_test(self) -> None:
        tests, findings = self.outcome.tests, self.outcome.findings
        nodes = [route for route in self.routes if route.kind == "node"]
        names: dict[str | None, list[str]] = {}
        for route in self.routes:
            names.setdefault(self.rights_through(route, 0), []).append(route.name)
        if len(nodes) == len(self.ring) == 1:
            self.rights_through(nodes[0], 1)
        if set(names) <= {LISTING, ADDING, WRITING, UNTRIED} and tests["list"] != FAILED:
            tests["list"] = PASSED
        if set(names) == {WRITING} and tests["write"] != FAILED:
            tests["write"] = PASSED
        if set(names) == {MISSING} and self.share.is_home:
            findings.append(finding("no-home"))
        elif MISSING in names:
            self.fail("list", finding("share-missing", routes=", ".join(names[MISSING])))
        if self.why_not_write:
            findings.append(self.why_not_write)
        rights = [right for right in (CLOSED, LISTING, ADDING, WRITING) if right in names]
        if CLOSED in names and UNTRIED in names:
            rights.append(UNTRIED)
        if len(rights) > 1:
            text = "; ".join(f"{right} through {', '.join(names[right])}" for right in rights)
            self.fail("list" if CLOSED in rights else "write", finding("access-differs", rights=text))
        elif rights == [CLOSED]:
            findings.append(finding("access-denied"))
        elif rights == [LISTING]:
            findings.append(finding("read-only" if self.share.is_read_only else "write-denied"))

    # ---- across nodes ----

    @staticmethod
    def is_denied(tree: Tree, name: str) -> bool:
        """smbd checks the user's rights before it looks for other opens (open_file_ntcreate())"""
        try:
            tree.open(name).close()
        except SmbError as e:
            return e.status == DENIED
        return False

    def open_is_refused(self, holder: Tree, other: Tree) -> bool | None:
        with self.scratch(holder, sharing=client.SHARE_NONE) as (name, _):
            try:
                return is_refused(lambda: other.open(name).close(), "NT_STATUS_SHARING_VIOLATION")
            except SmbError as e:
                if e.status == NOT_FOUND:
                    raise NotShared from None
                if e.status == DENIED and self.is_denied(holder, name):
                    raise NotReopened from None
                raise

    def lock_is_refused(self, holder: Tree, other: Tree) -> bool | None:
        with self.scratch(holder) as (name, first), other.open(name) as second:
            first.lock()
            if not is_refused(second.lock, "NT_STATUS_LOCK_NOT_GRANTED", "NT_STATUS_FILE_LOCK_CONFLICT"):
                return False
            first.unlock()
            second.lock()
            return True

    def oplock_is_broken(self, holder: Tree, other: Tree) -> bool | None:
        """None if there is no oplock to break"""
        with self.scratch(holder, oplock=client.OPLOCK_BATCH) as (name, first):
            if first.oplock != client.OPLOCK_BATCH:
                return None
            request = other.open_send(name)
            try:
                is_broken = holder.session.break_wait(request)
                if is_broken:
                    first.oplock_release()
            except SmbError:
                other.session.close()       # its open may yet succeed
                raise
            File(other, request).close()
            return is_broken

    def counter_is_right(self) -> bool:
        with self.scratch(self.ring[0][1]) as (name, first), contextlib.ExitStack() as others:
            files = [first, *(others.enter_context(tree.open(name)) for _, tree in self.ring[1:])]
            for count, file in enumerate(files * ROUNDS):
                file.lock()
                if file.read() != count:
                    return False
                file.write(count + 1)
                file.unlock()
            return True

    def pairs_test(self, test: str, name: str, check: Callable[[Tree, Tree], bool | None]) -> bool:
        """Whether the nodes share their files, so that further tests make sense"""
        results: dict[object, list[str]] = {}
        for (one, holder), (two, other) in zip(self.ring, self.ring[1:] + self.ring[:1]):
            try:
                result: object = check(holder, other)
            except NotShared:
                result = NotShared
            results.setdefault(result, []).append(f"{one}, then {two}")
        if NotShared in results:
            self.fail(test, finding("not-shared", pairs="; ".join(results[NotShared])))
        elif False in results:
            self.fail(test, finding(name, pairs="; ".join(results[False])))
        elif True in results:
            self.outcome.tests[test] = PASSED
        else:
            self.outcome.findings.append(finding("no-oplocks"))
        return NotShared not in results

    def ring_test(self) -> None:
        try:
            for test, step, name, check in (
                    ("exclusive_open", "opening another node's file", "open-not-refused", self.open_is_refused),
                    ("byte_range_lock", "locking a file", "lock-not-refused", self.lock_is_refused),
                    ("oplock_break", "breaking an oplock", "oplock-not-broken", self.oplock_is_broken)):
                if not self.pairs_test(test, name, check):
                    return
            test, step = "counter", "counting under a lock"
            if self.counter_is_right():
                self.outcome.tests[test] = PASSED
            else:
                self.fail(test, finding("lost-updates", fix=self.conf.coherence_fix(self.share.name)))
        except NotReopened:
            self.outcome.findings.append(finding("reopen-denied"))
        except SmbError as e:
            self.error_note(test, e, step)
