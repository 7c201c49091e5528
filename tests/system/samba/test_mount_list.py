# SPDX-License-Identifier: GPL-3.0-or-later
"""vfs_fileid and the mounts of a node. With setup's settings, locks hold on any mount, and health names one that hangs.
With an admin's list of mounts, users work beside that one, and health is critical where the list lets a lock pass. Each
node's FUSE mount has a device number of its own."""
import contextlib
import json

import pytest

from fix_claims import tries
from setting_up import SETUP, answer, begin, prepare_by_hand, share_add, smbd, user_add
from smb import Samba

LIST = "'fileid:mntdir allow'"
OTHER, NESTED = "/run/other fs", "/clusterfs/projects/nested"
FUSE = "bindfs -o attr_timeout=0,entry_timeout=0"


def mount(c, name, directory):
    for k in 1, 2:
        c.sh(k, f"mkdir -p -m 777 /run/clusterfs/{name} '{directory}' && "
                f"{FUSE} /run/clusterfs/{name} '{directory}' </dev/null >/dev/null 2>&1")


def lock_holds(c, share, name="file", meanwhile=lambda: None):
    from smb2 import OK, SHARING_VIOLATION, Connection     # tests are also listed on machines without Samba
    one = Connection(c, 1, share)
    assert one.open(name, 0) == OK
    meanwhile()
    two = Connection(c, 2, share)
    second = two.open(name, 0)
    assert (second == SHARING_VIOLATION or (second, two.close()) == (OK, OK)) and one.close() == OK
    one.disconnect()
    two.disconnect()
    return second != OK


def wait_critical(c, *details):
    """Until these are all critical problems, which it returns"""
    def poll_health():
        report = json.loads(c.run(2, "cotdb health --json", 60).stdout)
        print(found := [one for one in report["problems"] if one["severity"] == "critical"], report["unknown"])
        return not report["unknown"] and [one["detail"] for one in found] == list(details) and [found]

    return c.wait(f"health reports {details}", poll_health, 60, 1)[0]


def works(c, what, seconds=30):
    command = f"timeout {seconds} smbclient -s /dev/null -U {smbd.USER}%{smbd.PASSWORD} {what}"
    return c.run(2, command, 60).returncode == 0


@contextlib.contextmanager
def hung_mount(c):
    pid = c.sh(1, "mkdir -p /run/source /run/backup; "
                  "setsid bindfs -f /run/source /run/backup </dev/null >/dev/null 2>&1 & echo $!")
    c.wait("it is mounted", lambda: c.run(1, "mountpoint /run/backup").returncode == 0, 30, 0.2)
    c.sh(1, "kill -STOP " + pid)
    try:
        yield
    finally:
        c.sh(1, "kill -KILL " + pid)


def set_up(cluster):
    begin(cluster, 2)
    c = Samba(2)
    prepare_by_hand(c)
    answer(c, 1, SETUP + " --yes")
    user_add(c)
    return c


@tries("umount --lazy")
def test_a_new_mount_holds_its_locks(cluster):
    c = set_up(cluster)
    assert not answer(c, 1, "cotdb setup")["changed"] and "mntdir" not in c.sh(1, "net conf list")
    mount(c, "nested", NESTED)
    assert lock_holds(c, "projects", "nested\\file")
    with hung_mount(c):
        wait_critical(c, "share projects: smbd waits for /run/backup, which does not answer")
        assert "umount --lazy" in c.run(2, "cotdb health").stdout and works(c, f"-L {c.address(1)}")
        c.sh(1, "umount --lazy --no-canonicalize /run/backup")
        wait_critical(c)

    # setup does not change file ids under a running smbd, and health notices when an admin does
    def algorithm_change():
        c.sh(1, "net conf setparm projects fileid:algorithm fsid")
        wait_critical(c, "share projects: its file ids were changed while clients were connected")

    assert not lock_holds(c, "projects", meanwhile=algorithm_change)
    wait_critical(c)


@pytest.mark.long
@pytest.mark.seconds(900)
def test_lists(cluster):
    c = set_up(cluster)
    mount(c, "other", OTHER)
    c.sh(1, f"{share_add('other', OTHER, 'writeable=y')}; net conf setparm projects {LIST} /clusterfs")
    done = answer(c, 1, "cotdb setup --yes")
    assert not done["changed"] and c.sh(1, f"net conf getparm projects {LIST}").strip() == "/clusterfs"
    assert lock_holds(c, "other")
    with hung_mount(c):
        assert works(c, f"//{c.address(1)}/projects -c ls") and works(c, f"-L {c.address(1)}")
        assert not works(c, f"//{c.address(1)}/other -c ls", 5)
        wait_critical(c, "share other: smbd waits for /run/backup, which does not answer")
        c.sh(1, "printf '[minor]\\npath = /run/backup\\ncotdb:optional = yes\\n' | net conf import /dev/stdin minor")
        c.wait("it is a share's mount", lambda: "minor: /run/backup does not answer" in c.run(2, "cotdb health").stdout,
               60, 1)
        assert "share other: smbd waits for /run/backup" in c.run(2, "cotdb health").stdout
        c.sh(1, "net conf delshare minor; umount --lazy --no-canonicalize /run/backup")
        wait_critical(c)
        assert works(c, f"//{c.address(1)}/other -c ls")

    # The device numbers of /clusterfs happen to be equal
    c.sh(1, f"net conf setparm projects {LIST} /clusterfs/")
    assert lock_holds(c, "projects")
    wait_critical(c, f"share projects: {LIST} excludes /clusterfs")
    c.sh(1, f"net conf setparm projects {LIST} /clusterfs")

    mount(c, "nested", NESTED)
    assert not lock_holds(c, "projects", "nested\\file")
    problem, = wait_critical(c, f"share projects: {LIST} excludes {NESTED}")
    assert f"add {NESTED} to the {LIST} of projects" in problem["advice"]
    c.sh(1, problem["command"] + " && crm_resource --wait", 120)
    c.sh(1, f"net conf setparm projects {LIST} '/clusterfs {NESTED}'")
    c.start_resource("c_smbd", wait=True)
    c.sh(1, "cotdb wait-serving", 200)
    assert lock_holds(c, "projects", "nested\\file")
    wait_critical(c)

    c.sh(1, "net conf setparm other 'vfs objects' catia")
    assert not lock_holds(c, "other")
    problem, = wait_critical(c, f"share other: the file ids differ from those on {c.name(1)}")
    assert "add fileid to the 'vfs objects'" in problem["advice"]
    c.sh(1, "net conf setparm other 'vfs objects' 'catia fileid'")
    assert lock_holds(c, "other")
    wait_critical(c)
