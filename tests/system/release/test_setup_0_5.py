# SPDX-License-Identifier: GPL-3.0-or-later
"""What the setup of release 0.5 has made is upgraded under a client, loses its lists of mounts, and is taken back."""
import os
import re
import shlex
import sys

import pytest

import release

sys.path.insert(0, release.HERE + "/../samba")
from operating import client, engines, places                                   # noqa: E402
from setting_up import TAKE_OVER, answer, begin, expect_no_finding, password_set, prepare_by_hand, smbd, undo, \
    wait_problems, write                                                        # noqa: E402
from smb import Samba                                                           # noqa: E402
from test_mount_list import lock_holds, mount                                   # noqa: E402
from test_setup_0_4 import upgrade                                              # noqa: E402

CONF = f"""[global]\n{smbd.SHARE_CONF}
[{smbd.SHARE}]\npath = /clusterfs/share\nread only = no\n[second]\npath = /clusterfs/share2\nread only = no\n"""


def lists(c):
    return c.sh(1, "net conf list").count("fileid:mntdir allow")


def new_mount_holds_locks(c, name):
    mount(c, name, f"/clusterfs/share/{name}")
    return lock_holds(c, smbd.SHARE, name + "\\file")


@pytest.mark.long
@pytest.mark.seconds(1800)
def test_there_and_back(cluster, monkeypatch):
    old, new = release.old_release("0.5"), release.new_release()
    monkeypatch.setitem(os.environ, "SANDBOX_INST", old)
    begin(cluster, 2)
    c = Samba(2)
    write(c, CONF)
    for k in 1, 2:
        c.sh(k, "useradd -M -u 2345 intern")
    password_set(c, "intern")
    password_set(c, smbd.USER, password=smbd.PASSWORD)
    c.sh(1, "chmod 777 /clusterfs/share*")
    prepare_by_hand(c, TAKE_OVER)
    answer(c, 1, TAKE_OVER + " --yes")
    c.sh(1, "net conf setparm second comment " + shlex.quote("the admin's; Büro"))
    assert lists(c) == 2

    def install(inst):
        for k in 1, 2:
            upgrade(c, k, inst, lambda: holder.write(0, b"meanwhile"))
            wait_problems(c, k, *["mixed-versions"] if k == 1 else [])

    holder = client(smbd.ADDRESSES[0], "file")
    install(new)

    # The list of [second] already leaves a mount out, so deleting it would change ids
    mount(c, "early", "/clusterfs/share2/early")
    rest = [line for line in c.sh(1, "net conf list").splitlines() if "mntdir" not in line]
    before = engines(c), places(c), holder.reclaims, len(holder.events)
    done = {}
    assert lock_holds(c, smbd.SHARE, "held", lambda: done.update(answer(c, 1, "cotdb setup --yes", 1)))
    assert "[second]" in done["kept"][0] and "stop smbd" in done["kept"][0] and lists(c) == 1
    for k in 1, 2:
        c.sh(k, "umount --lazy /clusterfs/share2/early")
    wait_problems(c, 1)
    done = answer(c, 1, "cotdb setup --yes")
    assert not done["kept"] and "let them reconnect" in str(done["notes"])
    assert [line for line in c.sh(1, "net conf list").splitlines() if "cotdb:sid" not in line] == rest
    holder.write(0, b"after")
    assert (engines(c), places(c), holder.reclaims, len(holder.events)) == before
    assert not answer(c, 2, "cotdb setup")["changed"] and new_mount_holds_locks(c, "first")

    def unmount(name):
        for k in 1, 2:
            c.sh(k, f"umount --lazy /clusterfs/share/{name}")

    unmount("first")
    with open(os.path.dirname(__file__) + "/../../../doc/upgrades.md") as page:
        c.sh(1, re.search("`(crm configure order o_ips_start .*?)`", page.read())[1])
    install(old)
    assert new_mount_holds_locks(c, "back") and not holder.lock(0), "it has kept its lock"
    unmount("back")

    # The setup of 0.5 writes its lists again, and they are not taken for the admin's
    c.wait("0.5 writes lists", lambda: answer(c, 1, "cotdb setup --yes") and lists(c) == 2, 60, 2)
    install(new)
    c.delete("o_ips_start")
    answer(c, 1, "cotdb setup --yes")
    assert lists(c) == 0
    expect_no_finding(c, 1)
    holder.disconnect()

    c.sh(1, "smbpasswd -x intern")
    undo(c)
    assert c.sh(1, "pdbedit -L | cut -d: -f1").split() == [smbd.USER]
