# SPDX-License-Identifier: GPL-3.0-or-later
"""--failover: Pacemaker moves an address while a client writes to a file through it.

The client has the file open exclusively. When its connection breaks, it reconnects and opens the file again, which also
needs the old node to have let go of it. Its wait is the longest time between two writes.
"""
from __future__ import annotations

import ipaddress
import os
import select
import sys
import time

from . import client, keeping, pacemaker
from .client import Account, File, Session, SmbError, Tree
from .findings import Findings, finding
from .job import EXIT_USAGE, Error, Job
from .output import Progress, clean, counted
from .routes import Route, smb_address
from .shares import Share
from .workers import Died, Worker

PAUSE_S = 0.02      # between writes, and between attempts to connect
CONNECT_S = 0.1     # for the first attempt. TCP itself would repeat a lost SYN only after a second.
CONNECT_MOST_S = 0.5
RETRY_FIX = "Check Pacemaker with crm_mon -1, and run verify again."


def address_choose(job: Job) -> dict | None:
    """Of the addresses on other nodes, the one that disturbs the fewest clients. An own address comes last, because the
    connection to it may start from that address too, and then is not reset. With two nodes, the proof that
    connections stay needs one with a client."""
    movable = [one for one in job.status.get("addresses", []) if one["resource"]]
    if job.address is not None:
        try:
            return next(one for one in movable
                        if ipaddress.ip_address(one["address"]) == ipaddress.ip_address(job.address))
        except (StopIteration, ValueError):
            raise Error(f"verify: Pacemaker has no service address '{job.address}'; see cotdb addresses",
                        EXIT_USAGE) from None
    own = next((node["pnn"] for node in job.status["nodes"] if node["is_self"]), None)
    needs_client = keeping.is_on(job) and sum(node["role"] == "server" for node in job.nodes) < 3
    return min(movable, default=None, key=lambda one: (
        needs_client and not one["connections"], (one["node"] or {}).get("pnn") == own, one["connections"]))


class Writer:
    """The client, in a worker. Its tasks are "begin", and "continue", which runs until the pipe is written to."""

    def __init__(self, job: Job, account: Account, share: Share, address: str, node: Route, stop: int) -> None:
        self.job, self.account, self.share, self.address, self.node = job, account, share, address, node
        self.stop, self.name, self.count = stop, client.file_name(), 0
        self.anchor: File
        self.file: File

    def __call__(self, task: str) -> float | str:
        """The longest wait in seconds, or what went wrong"""
        try:
            if task == "begin":
                # The file lasts as long as this handle, whose connection does not move
                self.anchor = self.tree(self.node.address).create(self.name, access=0)
                self.file = self.open()
                return 0.0
            return self.keep_writing()
        except SmbError as e:
            return f"the client got {e.status}"

    def tree(self, address: str) -> Tree:
        session = Session(self.account, address)
        try:
            return Tree(session, self.share.name, self.share.directory)
        except SmbError:
            session.close()
            raise

    def open(self) -> File:
        tree = self.tree(self.address)
        try:
            return tree.open(self.name, sharing=client.SHARE_DELETE)
        except SmbError:
            tree.session.close()
            raise

    def reopen(self, deadline: float) -> str | None:
        """None, or the last error"""
        self.file.tree.session.close()
        connect_s = CONNECT_S
        while True:
            try:
                smb_address(self.address, self.account.port, connect_s)
                self.file = self.open()
                return None
            except (OSError, SmbError) as e:
                if time.monotonic() > deadline:
                    return e.status if isinstance(e, SmbError) else e.strerror or str(e)
            connect_s = min(connect_s * 1.1, CONNECT_MOST_S)
            time.sleep(PAUSE_S)

    def keep_writing(self) -> float | str:
        longest, last, is_last, is_new = 0.0, time.monotonic(), False, False
        while True:
            try:
                # The write that was under way may have arrived
                if is_new and self.file.read() not in (self.count, self.count + 1):
                    return "a write that the old node had acknowledged is lost"
                self.file.write(self.count + 1)
            except SmbError as e:
                deadline = last + self.job.patience_s
                if error := e.status if time.monotonic() > deadline else self.reopen(deadline):
                    return f"the client cannot work after {self.job.patience_s:g} s ({error})"
                is_new = True
                continue
            self.count, is_new, now = self.count + 1, False, time.monotonic()
            longest, last = max(longest, now - last), now
            if is_last:
                self.file.close()
                self.anchor.close()
                return longest
            is_last = bool(select.select([self.stop], [], [], PAUSE_S)[0])


class Failover:
    def __init__(self, job: Job, account: Account, address: dict, findings: Findings, progress: Progress) -> None:
        self.job, self.account, self.findings, self.progress = job, account, findings, progress
        self.address, self.resource, self.connections = address["address"], address["resource"], address["connections"]
        self.row, self.effect = address, pacemaker.Effect()
        self.banned: list[str] = []
        self.kept: int | None = None
        self.transfer = keeping.TransferTest(job, self.address, findings)

    def is_agreed(self, source: str, target: str, others: set[str]) -> bool:
        """Other resources and clients at risk are named even if there is no question"""
        if self.job.is_confirmed and not others and self.effect.clients.get("with_open_files") == 0:
            return True
        self.progress.clear()
        text = (f"Pacemaker will move {self.address} ({self.resource}) from {source} to {target}. "
                f"This {'should keep' if self.row.get('move_keeps') else 'resets'} its "
                f"clients' connections ({counted(self.connections, 'connection', 'connections')} at the start).")
        if others:
            text += f" It will also move or restart {', '.join(sorted(others))}."
        print(*map(clean, [text, *self.effect.lines]), sep="\n", file=sys.stderr, flush=True)
        if self.job.is_confirmed:
            return True
        print("Type yes to continue: ", end="", file=sys.stderr, flush=True)
        return sys.stdin.readline() == "yes\n"

    def ban_choose(self, source: str) -> None:
        """If the address can avoid this node, verify's own connection can be kept"""
        own = self.job.status["node"].get("name")
        for self.banned in [[source, own]] * (keeping.is_on(self.job) and own not in (None, source)) + [[source]]:
            self.effect = pacemaker.Ban(self.job, self.resource, self.banned).effect()
            if self.effect.stops <= set(self.effect.starts):
                return

    def plan(self) -> str | None:
        """The address's node, if a move is possible and wanted"""
        self.progress.show("Asking Pacemaker's scheduler")
        source = pacemaker.locate(self.job, self.resource)
        if source:
            self.ban_choose(source)
        stops, starts = self.effect.stops, self.effect.starts
        if self.resource not in stops:
            reason, fix = f"Pacemaker does not manage or run {self.resource} now", \
                "End maintenance-mode, or choose another address with --address."
        elif stops - set(starts):
            reason, fix = f"no other node can take {', '.join(sorted(stops - set(starts)))}", \
                "Bring another node online. cotdb health names bans and fail counts that keep an address off it, " \
                "and nodes that stay empty."
        elif not self.is_agreed(source, starts[self.resource], stops - {self.resource}):
            reason, fix = "the move was not confirmed", "Answer yes, or add --yes."
        else:
            return source
        self.findings.add(finding("failover-not-tried", reason=reason, fix=fix))
        return None

    def move(self, source: str) -> tuple[str, str | None]:
        """Where the address went, and where it is without the constraint"""
        ban, begin = pacemaker.Ban(self.job, self.resource, self.banned), time.monotonic()
        try:
            self.progress.show(f"Moving {self.address}")
            ban.add()
            pacemaker.settle(self.job)
            target = pacemaker.locate(self.job, self.resource)
            if keeping.is_on(self.job) and target not in (None, source):
                self.progress.show("Testing the connections that have stayed")
                self.kept = keeping.proof(self.job, self.row, source, begin, self.findings)
                if self.kept:
                    self.transfer.after_move(source, target)
        finally:
            self.transfer.end()
            if left := ban.remove():
                self.findings.add(finding("constraint-left", resource=self.resource, node=source, **left))
        if target in (None, source):
            raise Error("Pacemaker has not started it on another node")
        self.progress.show("Waiting for Pacemaker")
        pacemaker.settle(self.job)
        return target, pacemaker.locate(self.job, self.resource)

    def followers_await(self) -> None:
        if not self.effect.followers:
            return
        self.progress.show(f"Waiting for {', '.join(self.effect.followers)}")
        if reason := pacemaker.Ban(self.job, self.resource, []).followers_await(self.effect.followers):
            self.findings.add(finding("failover-failed", address=self.address, reason=reason))

    def run(self, share: Share, node: Route) -> dict | None:
        """The report's part, if the address has moved. The share is writable through that node."""
        try:
            source = self.plan()
        except Error as e:
            self.findings.add(finding("failover-not-tried", reason=e, fix=RETRY_FIX))
            return None
        if source is None:
            return None
        stop_read, stop_write = os.pipe()
        worker = Worker(Writer(self.job, self.account, share, self.address, node, stop_read))
        try:
            if keeping.is_on(self.job) and self.row["move_keeps"]:
                self.progress.show("Writing a large file")
                self.transfer.before_move(self.account, share, source, self.effect.starts[self.resource])
            worker.pipe.send("begin")
            waited(worker)
            worker.pipe.send("continue")
            target, now_on = self.move(source)
            self.progress.show("Waiting for the client")
            os.write(stop_write, b"\n")
            waited_ms = round(waited(worker) * 1000)
            self.followers_await()
            return {"address": self.address, "resource": self.resource, "share": share.label, "from": source,
                    "to": target, "now_on": now_on, "waited_ms": waited_ms,
                    "kept_connections": self.kept, "transferred_bytes": self.transfer.transferred_bytes,
                    "clients": self.effect.clients}
        except pacemaker.NoBan as e:
            self.findings.add(finding("failover-not-tried", reason=e, fix=RETRY_FIX))
            return None
        except Error as e:
            self.findings.add(finding("failover-failed", address=self.address, reason=e))
            return None
        finally:
            self.transfer.end()
            worker.end()


def waited(worker: Worker) -> float:
    result = worker.result()
    if not isinstance(result, float):
        raise Error(result.text if isinstance(result, Died) else result)
    return result
