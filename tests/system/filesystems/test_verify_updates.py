# SPDX-License-Identifier: GPL-3.0-or-later
"""With the defaults of GlusterFS and of ceph-fuse, `cotdb verify` finds lost updates. It passes after its own fix."""
# reads: doc/filesystems.md doc/install.md
import os
import sys

import pytest

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../samba")
from verifying import account_write, expect_proved, files, found, smbd, verify  # noqa: E402

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]


def fix_of_defaults(cluster, kind):
    c = cluster(2, "--samba", "--filesystem", kind, "--fs-defaults")
    account_write(c)
    report = verify(c)
    assert (report["result"], found(report)) == ("failed", {"lost-updates": smbd.SHARES})
    return c, report["findings"][0]["fix"]


def test_glusterfs(cluster):
    c, fix = fix_of_defaults(cluster, "glusterfs")
    assert fix.endswith(": gluster volume set files group samba")
    c.sh(1, fix.partition(": ")[2])
    for k in 1, 2:
        c.wait("the mount has the new settings",
               lambda: "write-behind" not in c.sh(k, "ls /clusterfs/.meta/graphs/active"), 20, 0.5)
    expect_proved(verify(c))
    assert not files(c)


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
