# SPDX-License-Identifier: GPL-3.0-or-later
"""Samba waits for the newest users and secrets, and starts by itself when they are back or their loss is accepted."""
import json
import shutil

import pytest

from harness import base, cotdb_status
from samba_servers import samba_servers

pytestmark = pytest.mark.long
NO_WITNESS = "--param", "recovery_lock="


def samba(cluster, *options):
    c = cluster(2, "--samba", "--token", "3000", "--param", "fence_grace=12s", "--param", "revoke_timeout=11s",
                *options)
    c.sh(1, "crm_resource -r p_smbd --meta -p failure-timeout -v 1d")     # only the agent's own cleanup helps
    return c


def standby(c, k):
    c.sh(k, f"crm_standby -N {c.name(k)} -v on")
    c.wait(f"node{k} is on standby", lambda: not c.daemon(k) and f"node{k}" not in c.clone_on(k), 60, 0.5)


def online(c, k):
    c.sh(k, f"crm_standby -N {c.name(k)} -D")


def new_disk(k):
    shutil.rmtree(f"{base.SANDBOX}/nodes/node{k}/var/lib/cotdb")


def leave_node2_behind(c):
    standby(c, 2)
    c.sh(1, r"printf 'new\nnew\n' | smbpasswd -s smbuser")


def expect_login(c, password, *numbers):
    command = f"timeout 10 smbclient -U smbuser%{password} //127.0.0.1/IPC$ -c exit"
    for k in numbers:
        c.wait(f"node{k} takes the password {password}", lambda: c.run(k, command).returncode == 0, 90, 1)


def expect_smbd_waits(c, k, why):
    c.wait(f"crm_mon says: {why}",
           lambda: any("p_smbd" in line and why in line for line in c.run(k, "crm_mon -1").stdout.splitlines()), 90, 1)
    assert not samba_servers(c, k)


def problem(c, k, name):
    report = json.loads(c.run(k, "cotdb health --json --timeout=10s").stdout)
    return "; ".join(one["detail"] for one in report["problems"] if one["name"] == name)


def losses(c, k):
    events = json.loads(c.sh(k, "cotdb events --json"))["events"]
    return [one["source"] for one in events if one["event"] == "loss-accepted"]


def test_stale_after_standby(cluster):
    c = samba(cluster)
    assert {cotdb_status(c, k)["floors"]["has_witness"] for k in (1, 2)} - {None} == {True}
    leave_node2_behind(c)
    c.kill(1, hold=True)
    c.wait("node1 is fenced", c.fencings, 60)
    online(c, 2)
    expect_smbd_waits(c, 2, "is on " + c.name(1))
    assert "passdb.tdb is on " + c.name(1) in problem(c, 2, "database-lost")
    unconfirmed = c.run(2, "cotdb accept-loss")
    assert unconfirmed.returncode == 1 and "passdb.tdb" in unconfirmed.stdout
    assert c.fails(2, "pdbedit -L")
    fencings = c.fencings()
    c.sandbox("start", "node1")
    expect_login(c, "new", 1, 2)
    assert c.fencings() == fencings and c.boots(2) == 1 and not losses(c, 2)


def test_new_disk(cluster):
    c = samba(cluster)
    sid = c.sh(1, "net getlocalsid")
    c.sandbox("stop", "node2")
    new_disk(2)
    standby(c, 1)
    c.sandbox("start", "node2")
    expect_smbd_waits(c, 2, c.name(1))
    c.wait("health names node1", lambda: c.name(1) in problem(c, 2, "data-awaited"), 60, 1)
    assert "secrets.tdb" in c.sh(2, "! cotdb accept-loss")
    online(c, 1)
    expect_login(c, "secret", 1, 2)
    assert [c.sh(k, "net getlocalsid") for k in (1, 2)] == [sid] * 2
    assert not c.fencings() and not losses(c, 2)


@pytest.mark.parametrize("options", [(), NO_WITNESS], ids=["witness", "no-witness"])
@pytest.mark.parametrize("source", ["command", "option"])
def test_accepted(cluster, source, options):
    c = samba(cluster, *options)
    leave_node2_behind(c)
    standby(c, 1)
    online(c, 2)
    expect_smbd_waits(c, 2, c.name(1))
    if source == "option":
        c.sh(2, "crm_resource -r p_cotdb -p accept_loss -v true")
    else:
        names = [one["database"] for one in cotdb_status(c, 2)["floors"]["missing"]]
        assert ("passdb.tdb" in names) == (options != NO_WITNESS)
        assert "smbuser" in c.sh(2, f"cotdb accept-loss --yes {' '.join(names)} && pdbedit -L")
    expect_login(c, "secret", 2)
    assert set(losses(c, 2)) == {source} and c.name(1) in problem(c, 2, "loss-accepted")
    online(c, 1)
    c.wait("smbd runs on node1", lambda: "smbd" in samba_servers(c, 1), 90, 1)
    assert c.sh(1, "pdbedit -Lw") == c.sh(2, "pdbedit -Lw")
    assert not problem(c, 2, "loss-accepted") and not c.fencings()


def test_all_disks_new(cluster):
    """The recovery lock's file still has the floors, so Samba waits for the backup."""
    c = samba(cluster)
    sid = c.sh(1, "net getlocalsid")
    c.sh(1, "cotdb db backup /clusterfs/backup.tar")
    c.sh(1, "ctdb attach later.tdb persistent && ctdb pstore later.tdb key value")
    for k in 2, 1:
        c.sandbox("stop", f"node{k}")
        new_disk(k)
    for k in 1, 2:
        c.sandbox("start", f"node{k}")
    c.wait_active(seconds=90)
    expect_smbd_waits(c, 1, "is on no node")
    c.sh(1, "cotdb db restore /clusterfs/backup.tar")
    accepted = json.loads(c.sh(2, "cotdb accept-loss --yes --json"))
    assert [one["database"] for one in accepted["databases"]] == ["later.tdb"]
    expect_login(c, "secret", 1, 2)
    assert c.sh(2, "net getlocalsid") == sid and "later.tdb" in problem(c, 1, "loss-accepted")
    c.sh(1, "cotdb accept-loss --forget --yes")
    assert not problem(c, 2, "loss-accepted") and not c.fencings()
