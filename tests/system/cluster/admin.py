# SPDX-License-Identifier: GPL-3.0-or-later
"""admin.py: what an admin does to Pacemaker under a running cotdb, and what cotdb has to say then"""
from harness import Cluster, cotdb_status, expect_equal


def configure(c: Cluster, k: int, command: str) -> None:
    """Change the configuration on a node, and wait until Pacemaker has acted on it. In maintenance-mode
    `crm_resource --wait` may wait for ever, for monitors that have been cancelled already."""
    def progress() -> object:
        says = c.run(k, "crmadmin -S $(crmadmin -Dq) 2>&1; cibadmin -Q --no-children").stdout
        return says if "S_IDLE" in says else object()

    c.sh(k, command)
    c.wait_rest("Pacemaker rests", progress, 40, rest=1)


def kill_daemon(c: Cluster, k: int) -> None:
    """Supervisor and engine at once, so that nobody retires the node's databases."""
    says = c.daemon(k)
    c.sh(k, f"kill -9 {says['pid']} {says['engine_pid']} || true")     # the engine may have gone with it


def expect_waiting(c: Cluster, nodes: tuple[int, ...], *words: str, seconds: int = 20) -> None:
    """These nodes are not active, and say so with these words. By then cotdb would have asked for a fencing: a node
    reports a wait only after three seconds."""
    for k in nodes:
        c.wait(f"node{k} says: {'; '.join(words)}",
               lambda: all(w in cotdb_status(c, k).get("text", "") for w in words), seconds, step=0.3)
    expect_equal(c.fencings(), [], "nobody was fenced")
