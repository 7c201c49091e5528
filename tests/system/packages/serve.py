#!/usr/bin/python3 -ESB
# SPDX-License-Identifier: GPL-3.0-or-later
"""serve.py FOLDER: runs where the packages are installed, and no checkout is: three nodes under Pacemaker serve SMB
with them. A node's databases are left in FOLDER."""
import os
import re
import shutil
import sys

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path.insert(0, HERE + "/../samba")
from smb import Samba, base                                                     # noqa: E402
from harness import expect, expect_equal                                        # noqa: E402

NODES = 1, 2, 3


def follow(c, k, told):
    """What a package says to type is typed."""
    expect(told, "the package says what to type")
    c.sh(k, re.search("^cotdb:   (.*)", told, re.M).group(1), timeout=120)


with Samba(len(NODES)) as c:
    for k in NODES:
        done = c.smbclient(k, f"put /etc/hostname from{k}; get from1 /dev/null")
        expect_equal(done.returncode, 0, f"node{k} takes a file and gives one {done.stdout if done.returncode else ''}")
        c.sh(k, "for f in /proc/[0-9]*/exe; do case $(readlink $f) in "
                "*cotdb*) cmp $f $(readlink $f) && dpkg -S $(readlink $f) || exit 1 ;; esac; done")
        expect_equal(c.sh(k, "dpkg --verify cotdb libcotdb1"), "", f"what runs on node{k} is the package's")

    daemon = c.daemon(2)
    follow(c, 2, c.run(2, "/var/lib/dpkg/info/cotdb.postinst configure 0.1.0").stderr)
    c.wait_active(2)
    expect(c.daemon(2)["engine_pid"] != daemon["engine_pid"], "after an upgrade it brings the new daemon")

    done = c.run(2, "dpkg --remove cotdb")
    expect(done.returncode and "running on this node" in done.stderr, "the package is not removed while cotdb runs")
    expect_equal(c.smbclient(2, "ls from2").returncode, 0, "and the node serves on")
    follow(c, 2, done.stderr)
    expect_equal(c.run(2, "readlink /proc/[0-9]*/exe | grep cotdb").stdout, "", "then nothing of cotdb runs")
    c.sh(2, "/var/lib/dpkg/info/cotdb.prerm remove")
    shutil.copytree(f"{base.SANDBOX}/nodes/node1/var/lib/cotdb", sys.argv[1])
