# SPDX-License-Identifier: GPL-3.0-or-later
"""takeover.py: the ways in which a node loses the recovery lock, for any backend, in a lab of two nodes."""
import time

from vmlab import Lab, expect, expect_equal, say

OCF_ERR_GENERIC, OCF_ERR_INSTALLED = 1, 5


def start_proven(lab: Lab, lock: str) -> None:
    """Start cotdb with this lock, and have it prove that the lock excludes."""
    lab.cotdb_start(lock)
    lab.wait_holder()
    say("ok: cotdb reclock test:\n" + lab.sh(2, "cotdb reclock test").rstrip())
    lab.wait_active()


def engines(lab: Lab) -> list[str]:
    return [lab.status(k)["node"]["boot_id"] for k in lab.numbers]


def after_command(lab: Lab, command: str, restarts_engine: bool = False) -> int:
    """The command, run on the holder's node, makes the other node lead and hold the lock. Returns the old holder."""
    old, before, fencings = lab.wait_holder(), engines(lab), len(lab.fencings)
    new, = lab.others(old)
    say(f"node{old}: {command}")
    lab.sh(old, command)
    lab.wait(f"node{new} alone holds the lock", lambda: lab.holders() == [new], 20)
    lab.wait_active()
    expect_equal(lab.status(old)["leader"]["name"], f"node{new}", "and leads")
    restarted = [k for k, then, now in zip(lab.numbers, before, engines(lab)) if then != now]
    expect_equal(restarted, [old] * restarts_engine, f"no {'other ' * restarts_engine}engine has restarted")
    expect_equal(len(lab.fencings), fencings, "nobody was fenced")
    lab.expect_moves(old, new)
    return old


def after_deaths(lab: Lab) -> None:
    after_command(lab, "kill -KILL $(pidof cotdb-reclock)")
    after_command(lab, "kill -KILL $(pidof cotdb-engine)", restarts_engine=True)


def after_power_loss(lab: Lab) -> None:
    """Prints the times of the takeover. Then the old holder comes back."""
    old = lab.wait_holder()
    new, = lab.others(old)
    lab.settle()
    before, generations, fencings = lab.status(new), lab.generations_begun(new), len(lab.fencings)
    begin = time.time()
    lab.kill(old)
    # By the log, because asking the node would slow it down
    lab.wait(f"node{new} begins a generation", lambda: lab.generations_begun(new) > generations, 40, 0.05)
    active = time.time()
    lab.wait(f"node{new} holds the lock", lambda: lab.holders(new), 40, 0.2)
    held = time.time()
    expect_equal({k for k, _ in lab.fencings[fencings:]}, {old}, f"only node{old} was fenced")
    fenced = lab.fencings[fencings][1]
    expect(fenced < active, "before the generation began")
    expect_equal(lab.status(new)["node"]["boot_id"], before["node"]["boot_id"], "the engine has not restarted")
    say(f"measured: {before['recovery_lock']['path']}: fenced after {fenced - begin:.1f} s, "
        f"active after {active - begin:.1f} s, held after {held - begin:.1f} s")
    lab.boot(old)
    lab.wait_active()


def other_lock_is_kept_out(lab: Lab, other: str) -> None:
    """node2 is started by hand with a lock that is not the cluster's. Then it joins again with the right one."""
    lab.sh(1, "crm_resource --ban --resource c_cotdbd --node node2")
    lab.settle()
    lab.wait_holder(1)
    command = f"cotdb --timeout=60s supervisor start -- --recovery_lock={other} --log_file=/var/log/cotdb.log"
    # A start gives up after a few seconds without an answer from Pacemaker, which would then repeat it
    start, = lab.wait("the start comes to a verdict",
                      lambda: [done for done in [lab.run(2, command)] if done.returncode != OCF_ERR_GENERIC], 40, 2)
    expect(start.returncode == OCF_ERR_INSTALLED and "not shared" in start.stdout,
           f"node2 is kept out with {other}: {start.returncode} {start.stdout}")
    lab.sh(2, "cotdb --timeout=60s supervisor stop")
    lab.sh(1, "crm_resource --clear --resource c_cotdbd")
    lab.settle()
    lab.wait_active()
