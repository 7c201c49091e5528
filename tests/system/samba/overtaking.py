# SPDX-License-Identifier: GPL-3.0-or-later
"""overtaking.py: lets a change to passdb.tdb come between another process's read and its store, as a fencing can"""
from collections.abc import Callable
from typing import Any

from answers import begin
from harness import PATIENCE, cotdb_status
from smb import Samba


def overtake(c: Samba, request: Callable[[], Any], change: Callable[[], Any]) -> tuple[Any, bool]:
    """Holds the transaction lock until the request has ended, or has a process on node 1 waiting. That process is
    stopped while the change is made. Returns the request's result, and whether it has waited."""
    def waiters() -> list[int]:
        return [pid for wait in cotdb_status(c, 1)["waiting"]["list"] if wait["database"] == "g_lock.tdb"
                for pid in wait["pids"]]

    db_id = next(db["db_id"] for db in cotdb_status(c, 1)["databases"] if db["name"] == "passdb.tdb")
    c.wait("no earlier wait is listed", lambda: not waiters(), 30, 0.3)
    with c.start(2, f"net g_lock do transaction_db_{db_id} 100000 'echo held; cat'") as holder:
        assert holder.stdout.readline() == "held\n"
        result = begin(request)
        c.wait("the request waits or has ended", lambda: result.done() or waiters(), 30, 0.3)
        stopped = [] if result.done() else waiters()
        for pid in stopped:
            c.sh(1, f"kill -STOP {pid}")
    change()
    for pid in stopped:
        c.sh(1, f"kill -CONT {pid}")
    return result.result(30 * PATIENCE), bool(stopped)
