# SPDX-License-Identifier: GPL-3.0-or-later
"""With the defaults of GlusterFS and of ceph-fuse, `cotdb verify` finds lost updates. It passes after its own fix."""
import os
import re
import sys

import pytest

sys.path[:0] = [os.path.dirname(os.path.realpath(__file__)) + folder for folder in ("/../samba", "/../agent")]
from cures import command_of, findings                                          # noqa: E402
from verifying import account_write, expect_proved, files, found, smbd, verify  # noqa: E402
import manual                                                                   # noqa: E402

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]


def found_by_check(c, rule):
    return [one for one in findings(c, 1) if one["rule"] == rule]


def fix_of_defaults(cluster, kind):
    c = cluster(2, "--samba", "--filesystem", kind, "--fs-defaults")
    account_write(c)
    assert "run cotdb verify" in found_by_check(c, "filesystem-caches")[0]["cure"]
    report = verify(c)
    assert (report["result"], found(report)) == ("failed", {"lost-updates": smbd.SHARES})
    return c, report["findings"][0]["fix"]


def test_glusterfs(cluster):
    c, fix = fix_of_defaults(cluster, "glusterfs")
    advice, *commands = fix.split("\n")
    option = re.search(r"Add (\S+) to the mount's options", advice)[1]
    assert manual.block("group samba").startswith("\n".join(["# Against lost writes", *commands, "\n"]))
    assert manual.block("fstype=glusterfs").split()[-1] == "options=" + option
    for command in commands:
        c.sh(1, command)
    c.sh(1, f"crm resource param p_fs set options {option} && crm_resource --wait", 300)
    smbd.all_serve(120)
    expect_proved(verify(c))
    assert not files(c)


def test_monitor_of_glusterfs(cluster):
    """With check's fix, Pacemaker mounts a dead mount again"""
    c = cluster(2, "--samba", "--filesystem", "glusterfs")
    c.sh(1, """set -e; cibadmin --delete --xpath '//primitive[@id="p_fs"]//op[@name="monitor"]'
               crm configure monitor p_fs 20s:40s""")
    for _ in "timeout", "depth":
        c.sh(1, command_of(found_by_check(c, "filesystem-monitor")[0], "crm"))
    assert not found_by_check(c, "filesystem-monitor")
    c.sh(2, "crm_resource --wait && kill -KILL $(pgrep -f '^[^ ]*glusterfs .*/clusterfs$')", 200)
    c.wait("a client works on that node", lambda: smbd.answers(c.node(2)), 60, 1)


def test_cephfs(cluster):
    c, fix = fix_of_defaults(cluster, "cephfs")
    assert fix.startswith("Set fuse_disable_pagecache = true under [client] in ceph.conf")
    c.sh(1, "crm resource stop c_cotdb && crm_resource --wait", 200)
    for k in 1, 2:
        c.sh(k, "printf '[client]\\nfuse_disable_pagecache = true\\n' >>/etc/ceph/ceph.conf && umount /clusterfs && "
                "mount /clusterfs </dev/null >/dev/null 2>&1")
    c.sh(1, "crm resource start c_cotdb && crm_resource --wait", 200)
    smbd.all_serve(120)
    expect_proved(verify(c))
    assert not files(c)
