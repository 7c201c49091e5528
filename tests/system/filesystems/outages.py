# SPDX-License-Identifier: GPL-3.0-or-later
"""outages.py: failures of a cluster on GlusterFS or CephFS while users work. Each leaves the cluster whole, so that the
next can follow. Prints the figures of doc/performance.md."""
import json
import time

import users
from harness import Cluster, base, cotdb_status, expect_equal, say
from sites import at_once
import filesystem   # of the sandbox, which harness.py knows the way to
import manual
import smbd

RECOVERY_S = 100
HIT, SPARED = smbd.ADDRESSES    # the address of the node that fails, and that of another node
# The process that Gluster forks for auto_unmount has the client's command line, but not its device
CLIENT_CRASH = """for pid in $(pgrep -f '^(/usr/sbin/glusterfs|ceph-fuse) .*/clusterfs'); do
    ls -l /proc/$pid/fd | grep -q /dev/fuse && clients="$clients $pid"; done; kill -KILL $clients"""


def numbers(c: Cluster) -> range:
    return range(1, c.n + 1)


def hosts(c: Cluster) -> list[str]:
    return [base.address(base.load_conf(), k) for k in numbers(c)]


def settle(c: Cluster) -> None:
    c.sandbox("wait", *(f"node{k}" for k in numbers(c)), "--timeout", 300, timeout=330)
    for k in numbers(c):
        c.wait(f"node{k} serves", lambda: smbd.answers(c.node(k)), RECOVERY_S, 2)
    c.sh(1, "crm_resource --wait", 300)
    if "glusterfs" in base.load_conf()["filesystem"]:
        # Until then a node may read old data from a brick that another node does not write to
        for k in numbers(c):
            c.wait(f"node{k} reaches all bricks",
                   lambda: c.run(k, manual.block("/.meta/")).stdout.count("connected = 1") == c.n, RECOVERY_S, 1)


def wait_for_users(c: Cluster, office: users.Office) -> None:
    now = time.monotonic()
    c.wait("all users work", lambda: office.all_work(now), RECOVERY_S, 0.5)


def report(c: Cluster, office: users.Office, what: str, since: float) -> None:
    wait_for_users(c, office)
    waits = [f"{office.longest_wait(address, file, since):.0f} s" for address in (HIT, SPARED)
             for file in ("own", "shared")]
    say(f"measured: {what}: users wait {waits[0]} for their own file and {waits[1]} for the shared one at {HIT}, "
        f"and {waits[2]} and {waits[3]} at {SPARED}")


def choose_victim(c: Cluster, office: users.Office) -> int:
    """The leader, which holds the recovery lock. It gets the address HIT."""
    leader = cotdb_status(c, 1)["leader"]["name"]
    victim = next(k for k in numbers(c) if c.name(k) == leader)
    for resource, k in ("p_ip1", victim), ("p_ip2", victim % c.n + 1):
        if smbd.where(HIT if k == victim else SPARED) != c.name(k):
            c.sh(1, f"crm_resource --move -r {resource} --node {c.name(k)} && crm_resource --wait", 300)
    c.sh(1, "crm_resource --clear -r p_ip1 && crm_resource --clear -r p_ip2 && crm_resource --wait", 300)
    expect_equal([smbd.where(HIT), smbd.where(SPARED)], [leader, c.name(victim % c.n + 1)], "the addresses are apart")
    wait_for_users(c, office)
    return victim


def daemons(c: Cluster, *spared: int) -> list[str]:
    """What changes if one of these nodes restarts anything"""
    return [c.sh(k, "pidof cotdb-engine; cat /run/samba/smbd.pid") + f"boot {c.boots(k)}" for k in spared]


def node_is_lost(c: Cluster, office: users.Office) -> None:
    """It stays off until the users work: a node that boots resets its old connections, which ends the wait early."""
    victim = choose_victim(c, office)
    others = [k for k in numbers(c) if k != victim]
    before, fencings, begin = daemons(c, *others), len(c.fencings()), time.monotonic()
    c.kill(victim, hold=True)
    report(c, office, "a node loses power", begin)
    c.sh(others[0], "crm_resource --wait", 300)
    c.sandbox("start", f"node{victim}")
    settle(c)
    expect_equal({whom for _, whom in c.fencings()[fencings:]}, {f"node{victim}"}, "only the lost node was fenced")
    expect_equal(daemons(c, *others), before, "the other nodes have restarted nothing")


def mount_dies(c: Cluster, office: users.Office) -> None:
    """Pacemaker mounts GlusterFS again. With ceph-fuse the address moves, and the rest is the admin's job."""
    victim = choose_victim(c, office)
    others = [k for k in numbers(c) if k != victim]
    before, fencings, begin = daemons(c, *others), c.fencings(), time.monotonic()
    c.sh(victim, CLIENT_CRASH)
    if base.load_conf()["filesystem"] == "cephfs":
        wait_for_users(c, office)
        c.sh(victim, manual.block("umount"), 300)
    c.wait("it is mounted again", lambda: c.run(victim, "ls /clusterfs/share").returncode == 0, RECOVERY_S, 1)
    settle(c)
    report(c, office, "a mount dies", begin)
    expect_equal(c.fencings(), fencings, "nobody was fenced")
    expect_equal(daemons(c, *others), before, "the other nodes have restarted nothing")


def active_mds(c: Cluster) -> list[str]:
    servers = json.loads(c.sh("storage", "ceph fs get files --format json"))["mdsmap"]["info"].values()
    return [mds["name"] for mds in servers if mds["state"] == "up:active"]


def mds_fails_over(c: Cluster, office: users.Office) -> None:
    wait_for_users(c, office)
    (old,), before, fencings = active_mds(c), daemons(c, *numbers(c)), c.fencings()
    begin = time.monotonic()
    c.sh("storage", f"kill -KILL $(pgrep -fx 'ceph-mds -i {old}')")
    c.wait("the other MDS is active", lambda: active_mds(c) not in ([], [old]), RECOVERY_S, 5)
    report(c, office, "the MDS fails over", begin)
    expect_equal(c.fencings(), fencings, "nobody was fenced")
    expect_equal(daemons(c, *numbers(c)), before, "nothing was restarted")


def monitor_is_silent(c: Cluster, office: users.Office) -> None:
    """For one node, and for as long as Ceph's clients take to turn to another. Only statfs() waits."""
    victim = choose_victim(c, office)
    begin = time.monotonic()
    c.sandbox("cut", f"node{victim}", "storage", "--port", 3300)
    c.wait("health reports it", lambda: "does not answer" in c.run(victim, "cotdb health").stdout, 30, 3)
    c.wait("users work meanwhile", lambda: office.all_work(begin + 30), 45, 1)
    c.sandbox("heal")
    expect_equal(smbd.where(HIT), c.name(victim), "the address has stayed")
    settle(c)


def power_cycle(c: Cluster) -> float:
    """When the power came back"""
    names = ["storage" if k == base.STORAGE else f"node{k}" for k in filesystem.machines(base.load_conf())]
    base.request("off", *names)
    begin = time.monotonic()
    at_once(lambda name: base.request("on", name), names)
    return begin


def all_lose_power(c: Cluster, office: users.Office) -> None:
    wait_for_users(c, office)
    fencings = c.fencings()
    report(c, office, "the power is back on all machines", power_cycle(c))
    settle(c)
    expect_equal(c.fencings(), fencings, "nobody was fenced")


def bricks_start_late(c: Cluster) -> None:
    """Pacemaker has to try the mount again by itself."""
    fencings = c.fencings()
    for k in numbers(c):
        c.sh(k, f"sed -i 's/^glusterd$/#&/' {filesystem.BOOT}")
    power_cycle(c)
    c.sandbox("wait", "--no-daemon", "--timeout", 300, timeout=330)
    c.wait("the mount fails on each node", lambda: len(
        {f["node"] for f in c.failures(1) if f["op_key"] == "p_fs_start_0"}) == c.n, RECOVERY_S, 1)
    for k in numbers(c):
        c.sh(k, f"sed -i 's/^#glusterd$/glusterd/' {filesystem.BOOT} && glusterd")
    settle(c)
    expect_equal(c.fencings(), fencings, "nobody was fenced")
