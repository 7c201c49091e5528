#!/usr/bin/python3 -ESB
# SPDX-License-Identifier: GPL-3.0-or-later
"""serve.py FOLDER: runs where the packages are installed, and no checkout is: three nodes under Pacemaker serve SMB
with them. A node's databases are left in FOLDER."""
import os
import re
import shlex
import shutil
import sys

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path.insert(0, HERE + "/../samba")
from smb import Samba, base                                                     # noqa: E402
from harness import expect, expect_equal                                        # noqa: E402

NODES = 1, 2, 3


def offered(output):
    """The commands that a package says to type"""
    return re.findall("^cotdb:   (.*)", output, re.M)


def follow(c, k, command):
    c.sh(k, f"echo yes | script -qec {shlex.quote(command)} /dev/null", timeout=600)


def restarted_by(c, k, command):
    """The nodes that have a new daemon after it"""
    before = {node: c.daemon(node)["engine_pid"] for node in NODES}
    follow(c, k, command)
    for node in NODES:
        expect_equal(c.smbclient(node, "ls from1").returncode, 0, f"node{node} serves as soon as `{command}` has ended")
    return tuple(node for node in NODES if c.daemon(node)["engine_pid"] != before[node])


with Samba(len(NODES)) as c:
    for k in NODES:
        done = c.smbclient(k, f"put /etc/hostname from{k}; get from1 /dev/null")
        expect_equal(done.returncode, 0, f"node{k} takes a file and gives one {done.stdout if done.returncode else ''}")
        c.sh(k, "for f in /proc/[0-9]*/exe; do case $(readlink $f) in "
                "*cotdb*) cmp $f $(readlink $f) && dpkg -S $(readlink $f) || exit 1 ;; esac; done")
        expect_equal(c.sh(k, "dpkg --verify cotdb libcotdb1"), "", f"what runs on node{k} is the package's")

    for_one, for_all = offered(c.run(2, "/var/lib/dpkg/info/cotdb.postinst configure 0.1.0").stderr)
    expect_equal(restarted_by(c, 2, for_one), (2,), "after an upgrade one command brings the new daemon to this node")
    expect_equal(restarted_by(c, 2, for_all), NODES, "and the other to all")

    done = c.run(2, "dpkg --remove cotdb")
    expect(done.returncode and "running on this node" in done.stderr, "the package is not removed while cotdb runs")
    expect_equal(c.smbclient(2, "ls from2").returncode, 0, "and the node serves on")
    follow(c, 2, *offered(done.stderr))
    programs = c.output(2, "readlink /proc/[0-9]*/exe", (0, 1))     # 1: a process has ended
    expect(programs and "cotdb" not in programs, f"then nothing of cotdb runs: {sorted(set(programs.split()))}")
    c.sh(2, "/var/lib/dpkg/info/cotdb.prerm remove")
    # node1's daemon runs, and may rename a temporary file between the listing and the copy
    shutil.copytree(f"{base.SANDBOX}/nodes/node1/var/lib/cotdb", sys.argv[1], ignore=shutil.ignore_patterns("*.tmp"))
