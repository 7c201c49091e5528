# SPDX-License-Identifier: GPL-3.0-or-later
"""With the defaults of GlusterFS and of ceph-fuse, `cotdb verify` finds lost updates. It passes after its own fix."""
import json
import os
import re
import sys
import time

import pytest

from fix_claims import tries

sys.path[:0] = [os.path.dirname(os.path.realpath(__file__)) + directory for directory in ("/../samba", "/../agent")]
from fixes import command_of, findings                                          # noqa: E402
from verifying import account_write, expect_proved, files, found, smbd, verify  # noqa: E402
import manual                                                                   # noqa: E402
import outages                                                                  # noqa: E402

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]


def found_by_check(c, rule):
    return [one for one in findings(c, 1) if one["rule"] == rule]


def fix_of_defaults(cluster, kind):
    c = cluster(2, "--samba", "--filesystem", kind, "--fs-defaults")
    account_write(c)
    assert found_by_check(c, "filesystem-caches")
    report = verify(c)
    assert (report["result"], found(report)) == ("failed", {"lost-updates": smbd.SHARES})
    return c, report["findings"][0]["fix"]


@tries("verify/lost-updates", "gluster volume set", "crm_resource --set-parameter")
def test_glusterfs(cluster):
    c, fix = fix_of_defaults(cluster, "glusterfs")
    advice, *commands = fix.split("\n")
    option = re.search(r"Add (\S+) to the mount's options", advice)[1]
    assert manual.block("group samba").startswith("\n".join(["# Against lost writes", *commands, "\n"]))
    assert option in manual.block("fstype=glusterfs").split("options=")[1].split(",")
    for command in commands:
        c.sh(1, command)
    of_mount, = [one for one in found_by_check(c, "filesystem-caches") if option in one["cure"]]
    c.sh(1, command_of(of_mount, "crm"), 300)
    smbd.all_serve(120)
    expect_proved(verify(c))
    assert not files(c)


def problems(c):
    return {one["name"]: one for one in json.loads(c.run(1, "cotdb health --json", 60).stdout)["problems"]}


def client(c, command):
    return c.run(1, f"smbclient -s /dev/null -U smbuser%secret //{smbd.ADDRESSES[0]}/share -c '{command}'").stdout


@tries("check/filesystem-monitor", "check/mount-vanishes")
def test_monitor_of_glusterfs(cluster):
    """With check's fixes for the monitor of release 0.4, a full volume disturbs nobody who reads or deletes. Pacemaker
    still replaces a dead mount, even then."""
    c = cluster(2, "--samba", "--filesystem", "glusterfs")
    assert not found_by_check(c, "filesystem-monitor")

    def state():
        return outages.daemons(c, 1, 2), [smbd.where(address) for address in smbd.ADDRESSES], c.failures(1)

    before = state()
    c.sh(1, """cibadmin --replace --xpath '//primitive[@id="p_fs"]//op[@name="monitor"]' --xml-text '
        <op id="o" name="monitor" interval="3s" timeout="40s"><instance_attributes id="i">
        <nvpair id="v" name="OCF_CHECK_LEVEL" value="20"/></instance_attributes></op>'""")
    c.wait("the monitor writes", lambda: c.run(1, "ls /clusterfs/.Filesystem_status").stdout, 60, 1)
    for _ in "timeout", "depth":
        c.sh(1, command_of(found_by_check(c, "filesystem-monitor")[0], "crm"))
    assert not found_by_check(c, "filesystem-monitor")

    client(c, "put /etc/passwd old")
    c.sh(1, "crm_resource --wait && gluster volume set files storage.reserve 99", 200)
    c.wait("writes fail", lambda: "NT_STATUS_DISK_FULL" in client(c, "put /etc/passwd new"), 60, 1)
    c.wait("health names it", lambda: "storage-full" in problems(c), 30, 1)
    end = time.monotonic() + 15     # several monitors, and longer than an address stays on a node with a fault
    while time.monotonic() < end:
        assert "root:" in client(c, "get old -")
        time.sleep(2)
    client(c, "del old")
    assert "old" not in c.sh(2, "ls /clusterfs/share").split()
    assert state() == before

    c.sh(2, outages.CLIENT_CRASH)
    c.wait("a client works on that node", lambda: smbd.answers(c.node(2)), 90, 1)
    assert c.sh(1, problems(c)["storage-full"]["command"]).split()[-1] == "/clusterfs"
    c.sh(1, "gluster volume reset files storage.reserve")
    c.wait("health is content", lambda: "storage-full" not in problems(c), 60, 1)
    assert not c.fencings()

    c.sh(1, "printf '[whole]\\npath = /clusterfs\\n' >>/etc/samba/smb.conf")
    assert "a path below the mount point" in found_by_check(c, "mount-vanishes")[0]["cure"]
    c.sh(1, "echo path = /clusterfs/share >>/etc/samba/smb.conf")
    assert not found_by_check(c, "mount-vanishes")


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
