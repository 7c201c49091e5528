# SPDX-License-Identifier: GPL-3.0-or-later
"""cotdb health is critical exactly when smbd grants two exclusive opens of one file through two shares."""
import json

import pytest

import smbd
from smb import Samba

TOP = "/clusterfs/top"
FILEID = "vfs objects = fileid\n"
# The outer share's directory is TOP, and it has fileid. For the inner one: its settings, and whether the ids differ.
# Each has the file TOP/smbuser/file. The results alternate, so that none can be left from the case before.
INNER = f"path = {TOP}/smbuser\n"
CASES = [
    (INNER + FILEID + "fileid:algorithm = fsid", True),
    (INNER + "vfs objects = acl_xattr fileid\nfileid:nolock_paths = .", False),
    ("path = /clusterfs/link", True),
    (INNER + FILEID + "fileid:algorithm = fsname_nodirs", False),
    ("path = /run/bound", True),
    ("path = /run/bound\n" + FILEID, False),
    (f"path = {TOP}/%U", True),
    (INNER + FILEID + "fileid:mntdir deny = /clusterfs", False),        # it is also mounted elsewhere
    (INNER + FILEID + "fileid:fstype allow = nfs", True),
    (INNER + FILEID + "fileid:fstype deny = nfs", False),
    (INNER + FILEID + "fileid:nolock_all_inodes = yes", True),
    (f"path = {TOP}/%U\n" + FILEID, False),
    (INNER + FILEID + "fileid:nolock_paths = file", True),
    (INNER + FILEID + "fileid:algorithm = fsname_norootdir", False),
    ("path = %H", True)]


def begin(cluster, n):
    cluster(n, "--samba", "--device-ids", "--token", "3000")
    c = Samba(n)
    c.sh(1, f"install -d -o {smbd.USER} {TOP} {TOP}/smbuser && install -o {smbd.USER} /dev/null {TOP}/smbuser/file")
    return c


def configure(c, text):
    outer = f"[outer]\npath = {TOP}\nread only = no\n{FILEID}"
    for k in range(1, c.n + 1):
        c.sh(k, f"cat >/etc/samba/smb.conf <<'END'\n{smbd.DEVICE_IDS_CONF}{outer}{text}\nread only = no\nEND\n"
                "smbcontrol smbd reload-config; smbcontrol smbd ping; true")


def opens_twice(c, share, name="smbuser\\file"):
    """Exclusively, through the outer share on the first node, and through this one on the last"""
    # The modules about Samba are imported late: tests are also listed on machines that lack it
    from smb2 import OK, SHARING_VIOLATION, Connection
    one, two = Connection(c, 1, "outer"), Connection(c, c.n, share)
    assert one.open(name, 0) == OK
    second = two.open("file", 0)
    assert second == SHARING_VIOLATION or (second, two.close()) == (OK, OK)
    assert one.close() == OK
    one.disconnect()
    two.disconnect()
    return second == OK


def wait_health(c, *shares):
    """Until files-differ names these shares; without any, until it is gone. Returns the problems of that name."""
    def poll_health():
        report = json.loads(c.run(1, "cotdb health --json").stdout)
        found = [one for one in report["problems"] if one["name"] == "files-differ"]
        print(found, report["unknown"])
        is_so = not report["unknown"] and len(found) == bool(shares) and (report["code"] == 2) == bool(shares) and \
            all(share in found[0]["detail"].replace(":", "").split() for share in shares)
        return [found] if is_so else None

    return c.wait(f"health reports different ids for {shares or 'no share'}", poll_health, 60, 0.5)[0]


def test_nested_share(cluster):
    c = begin(cluster, 2)
    configure(c, f"[payroll]\n{INNER}vfs objects = acl_xattr")
    assert opens_twice(c, "payroll")
    problem, = wait_health(c, "outer", "payroll")
    assert problem["nodes"] == [c.name(1), c.name(2)]
    assert "add fileid to the 'vfs objects' of payroll" in problem["advice"]
    c.sh(1, problem["command"] + " && crm_resource --wait", 120)
    configure(c, f"[payroll]\n{INNER}vfs objects = acl_xattr fileid")
    c.start_resource("c_smbd", wait=True)
    c.sh(1, "cotdb wait-serving", 200)
    assert not opens_twice(c, "payroll")
    wait_health(c)


@pytest.mark.long
@pytest.mark.seconds(900)
def test_health_agrees_with_smbd(cluster):
    c = begin(cluster, 1)
    c.sh(1, f"ln -s top/smbuser /clusterfs/link && mkdir /run/bound && mount --bind {TOP}/smbuser /run/bound && "
            rf"sed -i -E 's|^({smbd.USER}(:[^:]*){{4}}):[^:]*|\1:{TOP}/smbuser|' /etc/passwd")
    for i, (settings, differs) in enumerate(CASES):
        configure(c, f"[inner{i}]\n{settings}")
        assert opens_twice(c, f"inner{i}") == differs, settings
        wait_health(c, *("outer", f"inner{i}") * differs)

    configure(c, "[homes]")
    assert opens_twice(c, smbd.USER)
    wait_health(c, "outer", "homes")

    # Another filesystem, which the outer share reaches by a mount below it
    c.sh(1, f"mkdir /run/other {TOP}/mounted && mount -t tmpfs other /run/other && "
            f"mount --bind /run/other {TOP}/mounted && install -o {smbd.USER} /dev/null /run/other/file")
    configure(c, "[other]\npath = /run/other")
    assert opens_twice(c, "other", "mounted\\file")
    wait_health(c, "outer", "other")
    c.sh(1, f"umount --lazy {TOP}/mounted")
    wait_health(c)
