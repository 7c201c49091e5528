# SPDX-License-Identifier: GPL-3.0-or-later
"""Local opens (doc/handles.md) on two nodes: only the reclaim of a handle through another node or after a restart of
smbd is lost, and `cotdb check` notices nodes that disagree."""
import json

import pytest

# The modules about Samba are imported late: tests are also listed on machines that lack it
pytestmark = [pytest.mark.long, pytest.mark.usefixtures("cluster")]

CONF = "/etc/samba/smb.conf"
OPENS = "smbXsrv_open_global.tdb"
SET = f"sed -i 's/^clustering = yes/&\\nctdb:{OPENS} = no\\ntdb_hashsize:{OPENS} = 10007/' {CONF}"
UNSET = f"sed -i /{OPENS}/d {CONF}"
RESTART = "crm_resource --restart -r c_smbd"

# Given two nodes, smbtorture makes each connection to the next one
SUITES = ["smb2.replay", "smb2.durable-open", "smb2.durable-v2-open", "smb2.durable-v2-delay", "smb2.lock",
          "smb2.sharemode", "smb2.rename", "smb2.create", "smb2.delete-on-close-perms", "smb2.session.reconnect2",
          "smb2.lease.multibreak", "smb2.oplock.batch1", "smb2.oplock.brl1", "raw.lock.lock"]
# These reclaim a handle on their next connection
REOPENS = "reopen1a", "reopen2", "reopen2-lease", "reopen2-lease-v2"
RECLAIMS = {*(f"smb2.durable-v2-open.{test}" for test in (*REOPENS, "reopen2b", "durable-v2-setinfo")),
            *(f"smb2.durable-open.{test}" for test in (*REOPENS, "reopen2a", "alloc-size", "file-position",
                                                       "lock-lease", "lock-oplock", "read-only"))}


def start_local(c):
    """Starts cotdb and Samba on a bare cluster, so that the database is never attached"""
    from smb import smbd
    c.sandbox("daemon")
    for k in 1, 2:
        c.sh(k, SET)
    smbd.start_directly([c.node(1), c.node(2)])


@pytest.mark.seconds(600)
def test_torture():
    from smb import Samba
    import torture
    should = {test for n, test in torture.read_passes() if n == 2 and torture.is_in(test, SUITES)} - RECLAIMS
    with Samba(2, "--no-pacemaker", "--bare", "--install", "--token", "3000") as c:
        start_local(c)
        torture.expect_passes(c, 2, sorted(should), should)
        torture.expect_passes(c, 1, sorted(RECLAIMS), RECLAIMS)     # through the same node
        # Last, since they leave locks behind, which deny leases to the next file with that inode number
        for test in sorted(RECLAIMS):
            assert "status NT_STATUS_OBJECT_NAME_NOT_FOUND" in c.smbtorture(test, [1, 2]), test
        assert OPENS not in c.sh(1, "ctdb getdbmap")


def findings(c, k):
    return {f["rule"]: f["text"] for f in json.loads(c.run(k, "cotdb check --json").stdout)["findings"]}


def wait_compared(c):
    """`cotdb check` leaves out an smbd that has only just started"""
    for k in 1, 2:
        c.wait("smbd has run for 5 s", lambda: any(p["program"] == "smbd" and p["age_ms"] > 5000 for p in json.loads(
            c.sh(k, "cotdb status --json"))["processes"]), 30, 0.5)


@pytest.mark.seconds(600)
def test_there_and_back():
    from handle import Durable
    from operating import at_risk, cotdb
    from smb import Samba
    with Samba(2, "--token", "3000") as c:
        wait_compared(c)
        assert findings(c, 1) == {}

        c.sh(1, f"{SET} && smbcontrol smbd reload-config")
        assert set(findings(c, 1)) == {"local-opens", "smbd-not-restarted"}
        assert Durable(c, 1, "reloaded").reclaims(2), "a reload changes nothing"

        c.sh(1, RESTART, 120)
        wait_compared(c)
        assert f"{OPENS} is local on {c.name(1)}, but clustered on {c.name(2)}" in findings(c, 2)["databases-differ"]
        assert "databases-differ" in c.run(2, "cotdb health").stdout
        assert not Durable(c, 1, "from-local").reclaims(2)
        assert not Durable(c, 2, "from-clustered").reclaims(1)

        # With cotdb, so that the database is not attached at all
        c.sh(2, SET)
        c.stop_resource("c_cotdb", wait=True)
        c.start_resource("c_cotdb", wait=True)
        wait_compared(c)
        assert OPENS not in c.sh(1, "ctdb getdbmap")
        assert set(findings(c, 1)) == set(findings(c, 2)) == {"local-opens"}
        client = Durable(c, 1, "local-file")
        assert "local-file" in c.sh(2, "smbstatus --locks")
        assert at_risk(cotdb(c, 2, "rolling-restart --dry-run")) == (1, {"local-file": 1})
        assert "hash chains: 10007" in c.sh(1, f"cp /run/samba/{OPENS} /tmp && tdbtool -l /tmp/{OPENS} info")
        for k in 1, 2:
            print(c.sh(k, "net serverid wipedbs"))
        print(c.sh(2, "set -e; cd /tmp; cotdb health; cotdb top --json; cotdb metrics >metrics; cotdb report", 120))
        assert client.reclaims(1)
        assert not client.reclaims(2)
        client = Durable(c, 1, "restarted")
        c.sh(1, RESTART, 120)
        assert not client.reclaims(1)

        for k in 1, 2:
            c.sh(k, UNSET)
        c.sh(1, RESTART, 120)
        wait_compared(c)
        assert findings(c, 1) == {}
        assert Durable(c, 1, "back").reclaims(2)
        assert c.failures(1) == c.fencings() == []
