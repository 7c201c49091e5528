# SPDX-License-Identifier: GPL-3.0-or-later
"""witness.py: on a real cluster filesystem, a node serves a persistent database only if it has missed no commit.

cotdb runs on node1 and node2. node3 is a voter: it gives quorum, but has no replica.
"""
import json
import time

from harness import expect, expect_equal, say
from sites import NODES, Site, at_once

DB = "kept.tdb"
RECOVERY_S = 120    # fencing, and the filesystem's own recovery
WATCH_S = 10


def status(site: Site, k: int) -> dict:
    return json.loads(site.nodes.run(k, "cotdb status --output-as=json").stdout or "{}")


def standby(site: Site, k: int) -> None:
    site.nodes.sh(3, f"crm_standby --node {site.name(k)} --update on && crm_resource --wait", 300)
    site.nodes.wait(f"node{k} is on standby", lambda: site.nodes.run(k, "pidof cotdbd").returncode == 1, 60, 1)


def online(site: Site, k: int) -> None:
    site.nodes.sh(3, f"crm_standby --node {site.name(k)} --update off")


def ctdb(seconds: int) -> str:
    """When its time is up, the command kills its whole process group."""
    return f"setsid --wait ctdb -t {seconds} -T {seconds}"


def store(site: Site, k: int, value: str) -> None:
    site.nodes.sh(k, f"{ctdb(600)} pstore {DB} key {value}", 630)


def fetch(site: Site, k: int) -> str | None:
    """None if the database is not served."""
    done = site.nodes.run(k, f"{ctdb(WATCH_S)} attach {DB} persistent; {ctdb(WATCH_S)} pfetch {DB} key", 120)
    return None if done.returncode else done.stdout.strip()


def expect_served(site: Site, value: str, *numbers: int) -> None:
    """The first answer counts."""
    def answers() -> list:
        return [found for found in [fetch(site, k)] if found is not None]
    for k in numbers:
        expect_equal(site.nodes.wait(f"node{k} serves {DB}", answers, RECOVERY_S, 2), [value], f"it has {value!r}")
    site.nodes.sh(3, "crm_resource --wait", 300)


def expect_node2_waits(site: Site) -> None:
    site.nodes.wait("node2 is active", lambda: status(site, 2).get("is_active"), RECOVERY_S, 2)
    expect_equal(fetch(site, 2), None, "node2 does not serve its old value")
    lines = [line for line in site.nodes.run(2, "cotdb status").stdout.splitlines() if DB in line]
    expect(any(site.name(1) in line for line in lines), f"its status names node1: {lines}")


def start(site: Site) -> None:
    site.cotdb_add()
    site.nodes.wait_active()    # a new cluster waits for all its nodes
    site.nodes.sh(3, f"crm_resource --ban --resource {site.clone} --node {site.name(3)} && crm_resource --wait", 300)
    expect_served(site, "", 1, 2)
    store(site, 1, "first")
    expect_served(site, "first", 2)


def witness_is_kept_up(site: Site) -> None:
    """Another node removes the attributes, so the leader has to notice that through its caches.

    OCFS2 needs the stat() before it lists a file's first attribute (doc/design/witness.md)."""
    def names(code: str = "print(name)") -> str:
        return site.nodes.sh(3, f"python3 -ESc 'import os; file = \"{site.lock_file}\"; os.stat(file)\n"
                                f"for name in os.listxattr(file): \"cotdb\" in name and {code}'")
    for _ in range(2):      # the floor follows the last commit anyway, but only once
        names("os.removexattr(file, name)")
        site.nodes.wait("the leader has written the witness again",
                        lambda: names() and status(site, 1)["floors"]["has_witness"], 20, 1)


def stale_node_waits(site: Site) -> None:
    standby(site, 2)
    store(site, 1, "missed")
    witness_is_kept_up(site)
    site.kill(1)
    site.wait_fenced(1)
    online(site, 2)
    expect_node2_waits(site)
    site.boot(1)
    expect_served(site, "missed", 2, 1)


def current_node_takes_over(site: Site) -> None:
    store(site, 1, "shared")
    standby(site, 2)
    site.kill(1)
    site.wait_fenced(1)
    online(site, 2)
    expect_served(site, "shared", 2)
    store(site, 2, "alone")
    site.boot(1)
    expect_served(site, "alone", 1)


def survivor_commits(site: Site) -> None:
    """The first commit after the leader's loss has to wait for the filesystem, and must not fail because of that."""
    lost, left = (1, 2) if status(site, 1)["recovery_lock"]["is_held_here"] else (2, 1)
    store(site, lost, "led")
    engine, begin = status(site, left)["node"]["boot_id"], time.monotonic()
    site.kill(lost)
    site.wait_fenced(lost)
    fenced = time.monotonic()
    store(site, left, "survived")
    say(f"measured: the leader is fenced after {fenced - begin:.0f} s, "
        f"and a commit is acknowledged after {time.monotonic() - begin:.0f} s")
    expect(status(site, left)["node"]["boot_id"] == engine, "the survivor's engine has not restarted")
    site.boot(lost)
    expect_served(site, "survived", lost)


def after_loss_of_one(site: Site) -> None:
    start(site)
    stale_node_waits(site)
    current_node_takes_over(site)
    survivor_commits(site)


def store_and_lose_power(site: Site, value: str) -> None:
    """node1 stays off."""
    at_once(lambda k: site.nodes.sh(k, "sync"), NODES)      # for Pacemaker's files
    store(site, 1, value)
    site.kill(*NODES)
    site.boot(2, 3)
    site.wait_fenced(1)


def after_loss_of_all(site: Site) -> None:
    """Needs virtual machines, and goes on where after_loss_of_one() has ended."""
    standby(site, 2)
    store_and_lose_power(site, "last")
    online(site, 2)
    expect_node2_waits(site)
    site.boot(1)
    expect_served(site, "last", 2, 1)

    store_and_lose_power(site, "everywhere")
    expect_served(site, "everywhere", 2)
