# SPDX-License-Identifier: GPL-3.0-or-later
"""The faults of an NFS server stay with NFS, and no client reclaims a lock that another may have had"""
import contextlib
import fcntl
import shutil
import subprocess
import time

import pytest

import nfs41
import nfs_cluster
import release
import setting_up
from nfs_cluster import AGENT, EXPORTS, FIRST, SECOND
from nfs_cluster import holder, is_in_grace, move, run_directory, state, wait_served
from nfs_users import Holder, Repeater, Rival, client, opened

pytestmark = [pytest.mark.long, pytest.mark.seconds(1500)]
FILE = "projects/file"
WAITING_LOCK = 4    # WRITEW_LT
CRASH = f"kill -KILL $(cat {run_directory(FIRST)}/ganesha.pid)"


def begin(cluster, disk):
    """The first address is on node1, and the second on node2"""
    c = cluster(2, *setting_up.OPTIONS, "--fs", disk)
    nfs_cluster.serve(c)
    move(c, "p_ip1", 1)
    move(c, "p_ip2", 2)
    wait_served(c)
    return c


def agent(action, timeout_s=120):
    return f"OCF_ROOT=/usr/lib/ocf OCF_RESKEY_ip={FIRST} OCF_RESKEY_exports={EXPORTS} " \
           f"OCF_RESKEY_CRM_meta_timeout={timeout_s}000 {AGENT} {action}"


def has_address(c, k):
    return f" {FIRST}/" in c.sh(k, "ip -o address")


def reasons(c):
    return " ".join(one["exitreason"] for one in c.failures(1))


@contextlib.contextmanager
def frozen(disk):
    subprocess.run(["fsfreeze", "--freeze", disk], check=True)
    try:
        yield
    finally:
        subprocess.run(["fsfreeze", "--unfreeze", disk], check=True)


def expect_refused(c, rival):
    before = len(rival.answers)
    c.wait("the rival meets the lock", lambda: nfs41.DENIED in rival.answers[before:] or rival.has_had_it(), 90, 1)
    assert not rival.has_had_it()


def crash(c, rival):
    """Kills the first server. Until the second has heard of that, the lock is unprotected (doc/limits.md)."""
    with rival.turn:
        c.sh(1, CRASH)
        c.wait("the other server begins its grace period", lambda: is_in_grace(c, 2, SECOND), 2, 0.1)


def check_moves_while_frozen(c, disk, lock):
    """Pacemaker comes to rest before the thaw, so no action has waited for the filesystem"""
    with lock.reclaiming(), frozen(disk):
        move(c, "p_ip1", 2)
        assert has_address(c, 2) and state(c, 2, FIRST) == "preparing"
        c.wait("the server says what it waits for", lambda: "for the filesystem, which does not" in reasons(c), 60, 1)
        move(c, "p_ip1", 1)
        assert has_address(c, 1) and state(c, 2, FIRST) == ""
        assert is_in_grace(c, 2, SECOND)


def check_former_servers_locks(c, lock):
    """This process stands for a lost node whose locks the filesystem frees late. Meanwhile smbd fails over."""
    c.stop_resource("p_ip1_nfs", wait=True)
    with lock.reclaiming():
        with open(c.shared_file(f".cotdb/nfs-{FIRST}/lock"), "w") as former:
            fcntl.lockf(former, fcntl.LOCK_EX | fcntl.LOCK_NB)
            former.truncate(1)
            c.start_resource("p_ip1_nfs", wait=True)
            assert (holder(c, "p_ip1_nfs"), state(c, 1, FIRST)) == (1, "waiting")
            c.sh(1, "mount --bind /bin/false /usr/sbin/smbd; kill -TERM $(cat /run/samba/smbd.pid)")
            c.wait("the address moves", lambda: has_address(c, 2), 45, 0.5)
            c.wait("its server says what it waits for", lambda: "fence that node" in reasons(c), 60, 1)
            assert is_in_grace(c, 2, SECOND) and FIRST not in c.sh(2, "ss -Htln sport = :2049")
            freed = time.monotonic()
        c.wait("it starts", lambda: state(c, 2, FIRST) != "waiting", 20, 0.1)
        assert time.monotonic() - freed >= 10
    c.sh(1, "umount /usr/sbin/smbd")
    c.clean_up(wait=True)
    move(c, "p_ip1", 1)


def check_request_in_progress(c, disk, lock):
    """It keeps the second server from beginning its grace period, and could get a lock that the first one frees"""
    stuck = opened(c, SECOND, "projects/second")
    stuck.socket.settimeout(2)
    c.wait("the first server has written what its grace period ends with", lambda: not is_in_grace(c, 1, FIRST), 20, 1)
    with Holder(c, SECOND, "projects/second") as other, other.reclaiming(), lock.reclaiming(), frozen(disk):
        with pytest.raises(TimeoutError):
            stuck.open("projects/new", may_create=True)
        c.sh(1, f"crm_resource --move -r p_ip1 --node {c.name(2)}")
        c.wait("the address moves", lambda: has_address(c, 2), 15, 0.5)
        assert state(c, 2, SECOND) == "preparing"
    c.sh(1, "crm_resource --clear -r p_ip1")
    with lock.reclaiming():
        move(c, "p_ip1", 1)


def check_unkillable(c, disk):
    """A write keeps Ganesha in the kernel. Pacemaker would fence the node for this stop."""
    is_only_busy = f"cd {run_directory(FIRST)} && {nfs_cluster.STEPS_PROGRAM} is_only_busy"
    writer = opened(c, FIRST, "projects/other")
    c.set_meta("p_ip1_nfs", "maintenance", "true", wait=True)
    writer.socket.settimeout(2)
    with frozen(disk):
        with pytest.raises(TimeoutError):
            writer.write(0, b"x")
        done = c.run(1, agent("stop", 25))
        assert done.returncode == 1 and "cannot be killed" in done.stderr
        c.sh(1, is_only_busy)
    c.wait("the write ends", lambda: c.fails(1, is_only_busy), 20, 0.5)
    c.sh(1, agent("stop"))
    assert c.fails(1, "pidof ganesha.nfsd")


def test_stalled_filesystem(disk, cluster):
    c = begin(cluster, disk)
    with Holder(c, FIRST, FILE) as lock:
        with Rival(c, SECOND, FILE) as rival:
            check_moves_while_frozen(c, disk, lock)
            expect_refused(c, rival)
            check_former_servers_locks(c, lock)
            expect_refused(c, rival)
        check_request_in_progress(c, disk, lock)
    assert c.fencings() == []
    check_unkillable(c, disk)


def check_final_answer(c):
    """The start itself fails, rather than a later monitor, and Pacemaker tries again without a cleanup"""
    setting_up.write(c, nfs_cluster.exports_of_page().replace("RW;", "RO"), EXPORTS)
    c.sh(1, "crm_resource --restart -r p_ip1_nfs --timeout 30s || true", 120)
    # crm_resource returns as soon as it sees the start in progress
    (failure,) = c.wait("Pacemaker has a failure", lambda: c.failures(1), 20, 0.5)
    assert failure["task"] == "start" and "semicolon" in failure["exitreason"]
    setting_up.write(c, nfs_cluster.exports_of_page(), EXPORTS)
    wait_served(c, seconds=90)


def check_many_exports(c):
    lines = []
    for number in range(2, 3002):
        c.shared_file(f"many/{number}").mkdir(parents=True)
        lines.append(f"EXPORT {{ Export_Id = {number}; Path = /clusterfs/many/{number}; Pseudo = /many/{number}; "
                     "SecType = sys; Access_Type = RW; FSAL { Name = VFS; } }\n")
    exports = c.shared_file(".cotdb/exports.conf")
    exports.write_text("".join(lines))
    c.sh(1, "crm_resource --restart -r p_ip1_nfs", 120)
    wait_served(c)
    assert client(FIRST).at("many/3001") == nfs41.OK
    c.shared_file("many/2999").rmdir()
    c.sh(1, "crm_resource --restart -r p_ip1_nfs --timeout 30s || true", 120)
    c.wait("one that is missing fails it", lambda: "cannot serve export 2999 " in reasons(c), 60, 1)


def test_starts(disk, cluster):
    """A lock outlasts a short stop of its server. After a long one, it is not given back although it is free again."""
    c = begin(cluster, disk)
    with Holder(c, FIRST, FILE) as lock, Rival(c, SECOND, FILE) as rival:
        with lock.reclaiming():
            c.sh(1, "crm_resource --restart -r p_ip1_nfs", 120)
        with lock.reclaiming():
            check_final_answer(c)
        expect_refused(c, rival)
        with lock.reclaiming(nfs41.NO_GRACE):
            c.stop_resource("p_ip1_nfs", wait=True)
            c.wait("the rival has had the lock", rival.has_had_it, 90, 1)
            c.start_resource("p_ip1_nfs")
    with Holder(c, FIRST, FILE) as lock, lock.reclaiming():
        move(c, "p_ip1", 2)
    check_many_exports(c)


def check_cut_off(c):
    """Its server has found it in the records, and begins another grace period after it has lost its lock"""
    silent = opened(c, FIRST, FILE)
    assert silent.lock() == nfs41.OK
    c.sh(1, "crm_resource --restart -r p_ip1_nfs", 120)
    wait_served(c)
    assert silent.reclaim() == nfs41.OK
    with Rival(c, SECOND, FILE) as rival:
        c.wait("the rival has had the lock", rival.has_had_it, 60, 1)
    with Holder(c, FIRST, "projects/other") as lock:
        assert opened(c, FIRST, "projects/other").lock(kind=WAITING_LOCK) == nfs41.DENIED
        c.sh(1, "crm_resource --restart -r p_ip2_nfs", 120)
        wait_served(c)      # crm_resource returns as soon as it sees the start in progress
        assert is_in_grace(c, 1, FIRST) and silent.reclaim() == nfs41.NO_GRACE
        assert opened(c, SECOND, "projects/other").lock() == nfs41.DENIED and lock.reclaims == []


def check_mark_cannot_be_written(c, records):
    subprocess.run(["chattr", "+i", records], check=True)
    try:
        c.stop_resource("p_ip1_nfs", wait=True)
        c.wait("the other server says so", lambda: "the pause of NFS cannot end" in reasons(c), 90, 1)
        assert is_in_grace(c, 2, SECOND)
    finally:
        subprocess.run(["chattr", "-i", records], check=True)
    c.wait("the pause ends", lambda: not is_in_grace(c, 2, SECOND), 90, 1)
    assert (records / "expired").exists() and c.fails(2, f"test -e {run_directory(SECOND)}/unmarked")


def check_mark_during_start(c, records):
    """This process marks the records, while a start waits for an answer on D-Bus"""
    (records / "expired").unlink()
    c.sh(1, "mount --bind /bin/false /usr/bin/dbus-send")
    c.start_resource("p_ip1_nfs", wait=True)
    assert state(c, 1, FIRST) == "starting"
    (records / "expired").touch()
    c.wait("it stops listening", lambda: FIRST not in c.sh(1, "ss -Htln sport = :2049"), 15, 0.2)
    c.sh(1, "umount /usr/bin/dbus-send")
    c.wait("and says why", lambda: "have stopped waiting for this one" in reasons(c), 20, 0.2)
    wait_served(c)


def test_late_reclaims(disk, cluster):
    c = begin(cluster, disk)
    check_cut_off(c)
    for check in check_mark_cannot_be_written, check_mark_during_start:
        check(c, c.shared_file(f".cotdb/nfs-{FIRST}"))


class Killer(Repeater):
    """Kills each server of the first address soon after it has begun to serve"""

    def __init__(self, c):
        self.c, self.crashes = c, 0

    def step(self):
        if state(self.c, 1, FIRST) == "serving" and not self.ended.wait(3):
            self.crashes += self.c.run(1, CRASH).returncode == 0


def test_server_that_keeps_crashing(disk, cluster):
    c = begin(cluster, disk)
    with Holder(c, FIRST, FILE) as lock, Rival(c, SECOND, FILE) as rival, Killer(c) as killer:
        first = time.monotonic()
        crash(c, rival)
        c.wait("the rival gets the lock", rival.has_had_it, 400, 0.5)
        assert time.monotonic() - first < 360       # the bound in doc/limits.md
        assert lock.reclaims.count(nfs41.OK) > 3 and lock.reclaims[-1] == nfs41.NO_GRACE
        crashes = killer.crashes
        c.wait("further crashes", lambda: is_in_grace(c, 2, SECOND) or killer.crashes > crashes + 2, 90, 0.5)
        assert not is_in_grace(c, 2, SECOND)
    c.wait("a server answers", lambda: not c.fails(1, f"/usr/libexec/cotdb/cotdb-nfs-keeper probe {FIRST} 1"), 60, 1)
    wait_served(c)
    with Holder(c, FIRST, FILE) as lock, Rival(c, SECOND, FILE) as rival:
        c.wait("it has got over it", lambda: not c.shared_file(f".cotdb/nfs-{FIRST}/expired").exists(), 130, 1)
        with lock.reclaiming():
            crash(c, rival)
        expect_refused(c, rival)
    assert c.fencings() == [] and holder(c, "p_ip1") == 1


def test_with_the_previous_release(disk, cluster):
    """Locks move between the releases. Then the packages are replaced below the old keeper, as in an upgrade."""
    old = release.installed()
    c = cluster(2, *setting_up.OPTIONS, "--fs", disk)
    nfs_cluster.serve(c)
    c.standby(2, wait=True)
    c.sandbox("install", "node2", old)
    c.online(2, wait=True)
    c.wait_active()
    move(c, "p_ip2", 2)
    with Holder(c, FIRST, FILE) as lock, Rival(c, SECOND, FILE) as rival:
        for k in 2, 1:
            with lock.reclaiming():
                move(c, "p_ip1", k)
            expect_refused(c, rival)
        shutil.copytree(release.new_release() + "/usr", c.shared_file("new"), symlinks=True)
        for part in "lib/ocf/resource.d/cotdb", "libexec/cotdb":
            c.sh(2, f"mount --bind /clusterfs/new/{part} /usr/{part}")
        with lock.reclaiming():
            crash(c, rival)
        expect_refused(c, rival)
        assert state(c, 2, SECOND) == "serving"
    with Holder(c, SECOND, "projects/other") as lock, lock.reclaiming():
        move(c, "p_ip2", 1)
    assert c.fencings() == []
