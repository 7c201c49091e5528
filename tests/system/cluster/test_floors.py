# SPDX-License-Identifier: GPL-3.0-or-later
"""An acknowledged commit is never rolled back, and a node that has missed none takes over without an admin."""
import contextlib
import json
import os
import shutil

import pytest

from backup import backup
from harness import base, cotdb_status, lock_on_host

DB = "kept.tdb"
QUICK = "--param", "fence_grace=12s", "--param", "revoke_timeout=11s"


def put(c, k, value):
    c.sh(k, f"ctdb attach {DB} persistent && ctdb pstore {DB} key {value}")


def get(c, k):
    done = c.run(k, f"timeout 5 ctdb pfetch {DB} key")
    return done.stdout.strip() if done.returncode == 0 else None


def standby(c, *numbers):
    for k in numbers:
        c.sh(k, f"crm_standby -N {c.name(k)} -v on")
        c.wait(f"node{k} is on standby", lambda: not c.daemon(k) and f"node{k}" not in c.clone_on(k), 40, 0.2)


def online(c, *numbers):
    for k in numbers:
        c.sh(k, f"crm_standby -N {c.name(k)} -D")


def disk(k):
    return f"{base.SANDBOX}/nodes/node{k}/var/lib/cotdb"


def expect_served(c, value, *numbers):
    c.wait_active(*numbers)
    for k in numbers:
        assert c.wait(f"node{k} serves", lambda: get(c, k), 20) == value


def expect_database_waits(c, k, holder=None):
    c.wait_active(k)
    assert get(c, k) is None
    warning, = (w for w in cotdb_status(c, k)["warnings"] if DB in w and "is not served" in w)
    if holder:
        assert c.name(holder) in warning
        assert any(DB in line and c.name(holder) in line for line in c.run(k, "cotdb health").stdout.splitlines())


def expect_start_waits(c, k, awaited):
    c.wait(f"node{k} waits for the data of node{awaited}",
           lambda: c.daemon(k) and any(gate["name"] == "data" and c.name(awaited) in gate["text"]
                                       for gate in cotdb_status(c, k).get("gates", [])), 40, 0.2)
    assert not c.active(k)


def test_standby_in_turn(cluster):
    c = cluster(2)
    put(c, 1, "old")
    standby(c, 2, 1)
    online(c, 2)
    expect_served(c, "old", 2)
    put(c, 2, "new")
    standby(c, 2)
    online(c, 1)
    expect_database_waits(c, 1, holder=2)
    online(c, 2)
    expect_served(c, "new", 1, 2)
    assert c.fencings() == []
    assert os.path.getsize(lock_on_host()) == 0


@pytest.mark.long
def test_takes_over_from_standby_after_a_crash(cluster):
    c = cluster(3, *QUICK)
    put(c, 1, "value")
    standby(c, 2, 3)
    c.kill(1, hold=True)
    c.wait("node1 is fenced", c.fencings, 30)
    online(c, 2)
    expect_served(c, "value", 2)
    assert {whom for _, whom in c.fencings()} == {"node1"}


@pytest.mark.long
def test_takes_over_from_standby_after_a_shutdown(cluster):
    c = cluster(2)
    put(c, 1, "value")
    standby(c, 2)
    c.sandbox("stop", "node1")
    online(c, 2)
    expect_served(c, "value", 2)
    assert c.fencings() == []


@pytest.mark.long
def test_power_loss_and_one_stays_dead(cluster):
    """node2 has missed a commit, and is switched on first"""
    c = cluster(3, *QUICK)
    put(c, 1, "old")
    c.sandbox("stop", "node2")
    put(c, 1, "new")
    c.power_loss(1, 3)
    c.sandbox("start", "node2")
    for command in "cotdb status 2>&1", "cotdb check":
        c.wait(f"{command} says who is missing for a quorum", lambda: (out := c.run(2, command).stdout)
               and all(word in out for word in ("no quorum", c.name(1), c.name(3))), 30, 0.5)
    c.sandbox("start", "node3")
    c.wait("node3 waits for node1",
           lambda: (says := c.daemon(3)) and says["reason"] == "cold-start" and c.name(1) in says["text"], 40)
    expect_served(c, "new", 2, 3)
    put(c, 2, "newest")
    c.sandbox("start", "node1")
    expect_served(c, "newest", 1, 2, 3)
    assert [cotdb_status(c, k)["copies"] for k in (1, 2, 3)] == [[], [], []]
    assert {whom for _, whom in c.fencings()} == {"node1"}


@pytest.mark.long
def test_power_loss_and_one_of_two_stays_dead(cluster):
    """corosync waits for both nodes until an admin ends that. No loss has to be accepted then."""
    c = cluster(2, *QUICK)
    put(c, 1, "old")
    put(c, 1, "new")
    c.power_loss(1, 2)
    c.sandbox("start", "node2")
    c.wait("corosync waits for node1", lambda: "wait_for_all" in c.run(2, "cotdb status").stderr, 30, 0.5)
    c.sh(2, "corosync-cmapctl -s quorum.cancel_wait_for_all u8 1")
    expect_served(c, "new", 2)
    assert cotdb_status(c, 2)["floors"]["given_up"] == []


@pytest.mark.long
def test_off_in_turn_beside_a_voter(cluster):
    c = cluster(3, "--bare", "--install")
    c.make_voter(3)
    c.sandbox("daemon", "node1", "node2", *QUICK)
    put(c, 1, "old")
    c.sandbox("stop", "node2")
    put(c, 1, "new")
    c.kill(1, hold=True)
    c.sandbox("start", "node2")
    expect_database_waits(c, 2, holder=1)
    c.sandbox("start", "node1")
    expect_served(c, "new", 1, 2)


@pytest.mark.long
def test_newest_replica_goes_bad(cluster):
    """The file is damaged, removed, or put back with its whole disk. The other node's old replica never stands in."""
    c = cluster(2)
    file = f"{disk(1)}/persistent/{DB}.0"

    def put_back(name):
        c.sh(1, f"rm -r /var/lib/cotdb/* && cp -a /var/lib/{name}/* /var/lib/cotdb")

    put(c, 1, "old")
    standby(c, 2, 1)
    c.sh(1, "cp -a /var/lib/cotdb /var/lib/old")
    online(c, 1)
    c.wait_active(1)
    put(c, 1, "new")
    standby(c, 1)
    c.sh(1, "cp -a /var/lib/cotdb /var/lib/new")
    for fault in (lambda: os.truncate(file, 100), lambda: c.sh(1, "rm /var/lib/cotdb/persistent/*"),
                  lambda: put_back("old")):
        fault()
        online(c, 1, 2)
        c.wait_active()
        for k in 1, 2:
            expect_database_waits(c, k)
        standby(c, 1, 2)
    put_back("new")
    online(c, 1, 2)
    expect_served(c, "new", 1, 2)


@pytest.mark.long
def test_newest_node_cannot_start(cluster):
    c = cluster(2, "--disk", "200", *QUICK)
    put(c, 1, "old")
    standby(c, 2)
    put(c, 1, "new")
    standby(c, 1)
    online(c, 2)
    expect_database_waits(c, 2, holder=1)
    c.run(1, "cat /dev/zero >/var/lib/cotdb/filler")
    online(c, 1)
    c.wait("node1's start fails", lambda: c.failures(2), 40, 0.5)
    expect_database_waits(c, 2, holder=1)
    c.sh(1, "rm /var/lib/cotdb/filler && crm_resource --cleanup")
    expect_served(c, "new", 1, 2)
    assert c.fencings() == []


@pytest.mark.long
def test_second_newest_is_not_enough(cluster):
    c = cluster(3)
    for k, value in enumerate(("one", "two", "three"), 1):
        put(c, k, value)
        standby(c, k)
    online(c, 1)
    expect_database_waits(c, 1, holder=3)
    online(c, 2)
    c.wait_active(1, 2)
    expect_database_waits(c, 2, holder=3)
    online(c, 3)
    expect_served(c, "three", 1, 2, 3)


@pytest.mark.long
def test_newest_node_is_kept_out_and_leaves(cluster):
    """With cotdb's port closed, the nodes see each other's versions but cannot fetch them."""
    c = cluster(3)
    for k, value in enumerate(("one", "two", "three"), 1):
        put(c, k, value)
        standby(c, k)
    for k in 2, 3:
        c.sandbox("cut", f"node{k}", "--port", "4379")
    c.sh(1, "crm_attribute -n stop-all-resources -v true")
    online(c, 1, 2, 3)
    c.sh(1, "crm_attribute -n stop-all-resources -D")
    c.wait("node2 and node3 are kept out",
           lambda: c.active(1) and all(c.daemon(k) and not c.active(k) for k in (2, 3)), 90, 0.5)
    expect_database_waits(c, 1, holder=3)
    standby(c, 3)
    expect_database_waits(c, 1, holder=3)
    c.sandbox("heal")
    c.wait_active(1, 2, seconds=90)
    for k in 1, 2:
        expect_database_waits(c, k, holder=3)
    online(c, 3)
    expect_served(c, "three", 1, 2, 3)


@pytest.mark.long
def test_newest_node_has_a_damaged_history(cluster):
    """Nothing shows that node1's version covers node2's, which has been active since."""
    c = cluster(2, *QUICK)
    put(c, 1, "old")
    standby(c, 2)
    put(c, 1, "new")
    c.kill(1, hold=True)
    c.wait("node1 is fenced", c.fencings, 60)
    with open(f"{disk(1)}/persistent/{DB}.0.history", "r+b") as f:
        f.write(b"garbage")
    online(c, 2)
    expect_database_waits(c, 2, holder=1)
    c.sandbox("start", "node1")
    expect_served(c, "new", 1, 2)
    assert c.sh(2, f"ls /var/lib/cotdb/persistent/{DB}.1.replaced-*")


@pytest.mark.long
@pytest.mark.seconds(600)
def test_further_ahead_than_the_history_reaches(cluster):
    c = cluster(2, "--param", "restart_limit=100", "--param", "restart_window=1s")
    put(c, 1, "old")
    standby(c, 2)
    for step in range(66):
        before = c.daemon(1)
        c.sh(1, f"kill -9 {before['engine_pid']}")
        c.wait("a new generation", lambda: c.active(1) and c.generation(1) > before["generation"], 20)
        put(c, 1, f"step{step}")
    standby(c, 1)
    online(c, 2)
    expect_database_waits(c, 2, holder=1)
    online(c, 1)
    expect_served(c, "step65", 1, 2)


@pytest.mark.long
def test_lock_file_is_removed(cluster):
    """node1's own disk says that it was active last, but node2 has taken over with the witness since."""
    c = cluster(2)
    put(c, 1, "old")
    standby(c, 2, 1)
    online(c, 2)
    c.wait_active(2)
    put(c, 2, "new")
    standby(c, 2)
    os.unlink(lock_on_host())
    online(c, 1)
    expect_start_waits(c, 1, awaited=2)
    online(c, 2)
    expect_served(c, "new", 1, 2)
    assert c.fencings() == []


@pytest.mark.long
def test_without_a_witness(cluster):
    c = cluster(2, "--param", "recovery_lock=")
    put(c, 1, "old")
    standby(c, 2)
    put(c, 1, "new")
    standby(c, 1)
    online(c, 2)
    expect_start_waits(c, 2, awaited=1)
    standby(c, 2)
    online(c, 1)
    expect_served(c, "new", 1)
    c.sandbox("stop", "node1")
    shutil.rmtree(disk(1))
    c.sandbox("start", "node1")
    online(c, 2)
    c.wait("both have met", lambda: "its disk is new" in (c.daemon(2) or {}).get("text", ""), 60)
    c.sh(2, "cotdb accept-loss --yes")
    expect_served(c, "old", 1, 2)


@contextlib.contextmanager
def witness_read_only(c):
    c.sh(1, f"chattr +i {base.LOCK_FILE}")
    try:
        yield
    finally:
        c.sh(1, f"chattr -i {base.LOCK_FILE}")


def unwritten(c, k):
    problems = json.loads(c.run(k, "cotdb health --json").stdout)["problems"]
    return "; ".join(one["detail"] for one in problems if one["name"] == "floors-unwritten")


def expect_witness(c, is_current, *numbers):
    c.wait(f"has_witness is {is_current}",
           lambda: all(cotdb_status(c, k)["floors"]["has_witness"] is is_current for k in numbers), 20, 0.5)


def test_commit_waits_only_for_an_absent_server(cluster):
    """node3 has never run cotdb. node2 has, so it counts even when the CIB excludes it."""
    c = cluster(3, "--bare", "--install")
    c.make_voter(3)
    c.sandbox("daemon", "node1", "node2")
    expect_witness(c, True, 1, 2)
    generation = c.generation(1)
    with witness_read_only(c):
        put(c, 1, "old")
        expect_witness(c, False, 1, 2)
        c.wait("health names the database", lambda: "roll back " + DB in unwritten(c, 2), 20, 0.5)
        assert c.generation(1) == generation
        c.make_voter(2)
        c.wait("node1 is alone", lambda: not c.daemon(2) and c.active(1) and c.generation(1) > generation, 40, 0.2)
        commit = c.start(1, f"ctdb -t 100 -T 100 pstore {DB} key new")
        c.wait("status shows the wait", lambda: "floor" in c.run(1, "cotdb status").stdout.partition("WAITS")[2], 20)
        assert 'old"' in c.sh(1, f"tdbdump /var/lib/cotdb/persistent/{DB}.0")
        assert commit.poll() is None
    assert commit.wait(30) == 0
    assert get(c, 1) == "new"
    expect_witness(c, True, 1)
    c.wait("health is content", lambda: not unwritten(c, 1), 20, 0.5)
    assert os.path.exists(f"{disk(1)}/state/members")


@pytest.mark.long
def test_unwitnessed_database_is_damaged(cluster):
    """The witness does not list the database. With node2's file damaged and node3's disk new, only node1 has it."""
    c = cluster(3)
    expect_witness(c, True, 1, 2, 3)
    with witness_read_only(c):
        put(c, 1, "kept")
        standby(c, 2, 3, 1)
    os.truncate(f"{disk(2)}/persistent/{DB}.1", 100)
    c.sh(3, "rm -r /var/lib/cotdb/*")
    online(c, 2, 3)
    for k in 2, 3:
        expect_start_waits(c, k, awaited=1)
    online(c, 1)
    expect_served(c, "kept", 1, 2, 3)


@pytest.mark.long
@pytest.mark.parametrize("option", ["--remove-destination", "--attributes-only"])
def test_lock_file_is_put_back(cluster, option):
    """As a new file, or into the one that is locked"""
    c = cluster(2)
    put(c, 1, "old")
    standby(c, 2)
    c.sh(1, f"cp -a {base.LOCK_FILE} /clusterfs/night")
    old = os.listxattr(c.shared_file("night"))
    put(c, 1, "new")
    c.wait_rest("the floor has followed", lambda: os.listxattr(lock_on_host()), 20, rest=3)
    current = os.listxattr(lock_on_host())
    c.sh(1, f"cp -a {option} /clusterfs/night {base.LOCK_FILE}")
    for name in current if option == "--attributes-only" else ():
        os.removexattr(lock_on_host(), name)
    c.wait("the leader has written it again", lambda: set(os.listxattr(lock_on_host())) - set(old), 10)
    standby(c, 1)
    online(c, 2)
    expect_database_waits(c, 2, holder=1)


@pytest.mark.long
def test_lock_moves_to_a_filesystem_without_attributes(cluster):
    c = cluster(1)
    put(c, 1, "old")
    standby(c, 1)
    c.sh(1, "mount -t ramfs none /clusterfs")
    online(c, 1)
    expect_served(c, "old", 1)
    put(c, 1, "new")
    assert get(c, 1) == "new"


@pytest.mark.long
def test_more_floors_than_the_witness_takes(cluster):
    """They need more than 60,000 bytes."""
    c = cluster(2)
    put(c, 1, "old")
    c.sh(1, f"for i in $(seq 270); do db={'x' * 200}$i; ctdb attach $db persistent && ctdb pstore $db a b || exit;"
            "done", 250)
    standby(c, 2)
    put(c, 1, "new")
    standby(c, 1)
    online(c, 2)
    expect_start_waits(c, 2, awaited=1)
    online(c, 1)
    expect_served(c, "new", 1, 2)


def leave_ids_behind(c):
    """Of three backups, node2 has the second, and node1 the third"""
    for name, next_uid in ("monday", 1000), ("tuesday", 2000), ("wednesday", 2001):
        c.shared_file(name).write_bytes(backup("idmap2.tdb", 1, {b"USER HWM\0": next_uid.to_bytes(4, "little")}))
    c.sh(1, "cotdb db restore /clusterfs/tuesday")
    standby(c, 2)
    c.sh(1, "cotdb db restore /clusterfs/wednesday")


@pytest.mark.long
@pytest.mark.parametrize("replica", ["older", "damaged"])
def test_restore_while_the_holder_is_dead(cluster, replica):
    c = cluster(2, *QUICK)
    leave_ids_behind(c)
    c.kill(1, hold=True)
    c.wait("node1 is fenced", c.fencings, 60)
    if replica == "damaged":
        os.truncate(f"{disk(2)}/persistent/idmap2.tdb.1", 100)
    online(c, 2)
    c.wait_active(2)
    refusal = c.sh(2, "! cotdb db restore /clusterfs/tuesday 2>&1")
    assert "start cotdb on " + c.name(1) in refusal
    accepted = c.run(2, refusal.rpartition(": ")[2].strip() + " --yes")
    assert "cotdb db restore" in accepted.stderr if replica == "damaged" else accepted.returncode == 0
    assert ("not lowered" in c.sh(2, "cotdb db restore /clusterfs/monday")) == (replica == "older")
    assert "USER HWM" in c.sh(2, "ctdb catdb idmap2.tdb")
    assert "loss-accepted" in c.run(2, "cotdb health --json").stdout


@pytest.mark.long
def test_restore_keeps_the_ids_of_an_older_replica(cluster):
    """The newest version is gone on all nodes"""
    c = cluster(2)
    leave_ids_behind(c)
    standby(c, 1)
    os.truncate(f"{disk(1)}/persistent/idmap2.tdb.0", 100)
    online(c, 1, 2)
    c.wait_active()
    for k in 1, 2:
        assert "given out twice" in c.sh(k, "! cotdb db restore /clusterfs/monday 2>&1")
    assert "not lowered" in c.sh(2, "cotdb accept-loss --yes && cotdb db restore /clusterfs/monday")
