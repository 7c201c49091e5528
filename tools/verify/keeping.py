# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the network lets connections stay on their node when their address moves (keep_connections).

The old node's daemon tests each connection after a move, and this reads its results. So the proof covers the real
clients' paths. It needs a client on neither of the two nodes, which verify itself is only if there is a third."""
from __future__ import annotations

import json
import time

from .findings import Findings, finding
from .job import Job, run

PROOF_S = 5     # FORWARD_PROOF_MS, and a second until the daemon reports what has failed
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
