# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the network lets connections stay on their node when their address moves (keep_connections).

The old node's daemon tests each connection after a move, and this reads its results. So the proof covers the real
clients' paths. It needs a client on neither of the two nodes, which verify itself is only if there is a third. Only
then can it also send data through a kept connection (transfer.py)."""
from __future__ import annotations

import json
import time

from . import transfer
from .client import Account
from .findings import HEALTH, REQUEST_FIXES, Findings, finding
from .job import Job, run
from .shares import Share
from .workers import Died, Worker

PROOF_S = 10    # FORWARD_PROOF_MS and FORWARD_DISTANCE_MS, and the time until the daemon reports what has failed
OWN_CLIENT = "the client runs on"   # in the event, from daemon/engine/addresses/kept.c


def is_on(job: Job) -> bool:
    return bool(job.status.get("keep_connections"))


def ask(job: Job, *words: str) -> dict:
    return json.loads(run([job.program, *words, "--json", "--socket", job.socket], job.patience_s))


def proof(job: Job, address: dict, source: str, begin: float, findings: Findings) -> int:
    """How many connections have stayed. To be called once the address has arrived; begin is from before its move."""
    name = address["address"]
    if not address["move_keeps"]:
        findings.add(finding("not-kept", address=name, reason=address["move_resets_because"]))
        return 0
    time.sleep(PROOF_S)
    kept = sum(node["connections"] for one in ask(job, "status")["addresses"] if one["address"] == name
               for node in one["kept_on"] if node["name"] == source)
    resets = [one["text"] for one in ask(job, "events", f"--since={time.monotonic() - begin + 1:.0f}s")["events"]
              if one["event"] == "connections-reset" and one["address"] == name and OWN_CLIENT not in one["text"]]
    if resets:
        findings.add(finding("partly-kept" if kept else "not-kept", address=name, reason=resets[0]))
    elif not kept:
        findings.add(finding("keeping-untested", address=name))
    return kept


class TransferTest:
    """verify's own kept connection. A step that fails adds its finding, and the later ones do nothing."""

    def __init__(self, job: Job, address: str, findings: Findings) -> None:
        self.job, self.address, self.findings = job, address, findings
        self.own = job.status["node"].get("name")
        self.worker: Worker | None = None
        self.has_failed = False
        self.transferred_bytes: int | None = None

    def failure(self, task: str) -> tuple[str, str] | None:
        self.worker.pipe.send(task)
        result = self.worker.result()
        self.has_failed = result is not None
        if isinstance(result, Died):
            self.findings.add(finding("client-failed", status=result.text))
            return None
        return result

    def before_move(self, account: Account, share: Share, source: str, target: str) -> None:
        if self.own in (source, target):
            return
        self.worker = Worker(transfer.Transfer(account, share, self.address, self.job.patience_s))
        if failure := self.failure("before"):
            status, step = failure
            self.findings.add(finding("request-failed", route=self.address, status=status, step=step,
                                      fix=REQUEST_FIXES.get(status, HEALTH)), share.label)
            self.end()

    def after_move(self, source: str, target: str) -> None:
        """To be called if connections have stayed"""
        if self.has_failed:
            return
        if self.worker is None or self.own == target:
            reason = "the address has not moved as planned"
            if self.own in (source, target):
                reason = f"verify's own connection is kept only if it runs on neither {source} nor {target}"
            self.findings.add(finding("transfer-untested", address=self.address, reason=reason))
        elif failure := self.failure("after"):
            self.findings.add(finding("transfer-failed", address=self.address, node=target, status=failure[0],
                                      step=failure[1]))
        elif not self.has_failed:
            self.transferred_bytes = transfer.BYTES

    def end(self) -> None:
        if self.worker is not None:
            self.worker.end()
