# SPDX-License-Identifier: GPL-3.0-or-later
"""What today's release leaves behind, in the hands of an older one."""
import json
import re

import pytest

import release
from harness import SOURCE, base

pytestmark = pytest.mark.long


@pytest.mark.seconds(1500)
def test_a_parameter_changes_after_a_downgrade(cluster):
    """The agents of 0.2 cannot reload, and Pacemaker has to forget that today's can"""
    old = release.old_release("0.2")
    step = "%s\n%s\n" % re.search(r"restart Pacemaker on it:\s+`(.*?)`, then\s+`(.*?)`",
                                  base.read(SOURCE + "/doc/upgrades.md")).groups()
    c = cluster(2, "--token", "3000")
    for k in 1, 2:
        c.standby(k, at=k)
        c.wait("its daemon has stopped", lambda: not c.daemon(k) and f"node{k}" not in c.clone_on(k), 60, 0.5)
        c.sandbox("install", f"node{k}", old)
        c.sh(k, "set -e\n" + step, 200)
        c.online(k, at=k)
        c.wait_active()
    pids = {k: c.daemon(k)["engine_pid"] for k in (1, 2)}
    c.set_parameter("p_cotdb", "log_level", "info")
    c.wait("both have restarted, or one has failed",
           lambda: c.failures(1) or all(c.active_anew(k, pid) for k, pid in pids.items()), 120, 0.5)
    assert [f for f in c.failures(1) if f["exitcode"] != "190"] == []       # 0.2 reports every wait


@pytest.mark.seconds(1500)
def test_backups_go_both_ways(cluster):
    old = release.old_release("0.3")
    c = cluster(1, "--samba", "--token", "3000")
    c.shared_file("cotdb").write_bytes(open(old + "/usr/sbin/cotdb", "rb").read())
    c.sh(1, "install /clusterfs/cotdb /tmp/cotdb")
    for writer, reader, files in ("cotdb", "/tmp/cotdb", 1), ("/tmp/cotdb", "cotdb", 0):
        assert len(json.loads(c.sh(1, f"{writer} db backup /tmp/b.tar --json")).get("configuration", [])) == files
        c.sh(1, "smbpasswd -x smbuser")
        c.sh(1, f"{reader} db restore /tmp/b.tar --database passdb.tdb")
        assert "smbuser" in c.sh(1, "pdbedit -L")
