# SPDX-License-Identifier: GPL-3.0-or-later
"""One of three nodes is lost, and its fencing fails. Only its own files wait (doc/design/doubt.md)."""
from concurrent.futures import wait

import pytest

from harness import PATIENCE, cotdb_status

TIMES = 30


def expect_reported(c, k, lost, least):
    doubt = c.wait("the status counts its records",
                   lambda: (d := cotdb_status(c, k)["doubt"]) and "records" in d and d, 10, 0.3)
    assert doubt["records"] >= least
    for command in "status", "health":
        said = " ".join(c.run(k, f"cotdb {command}").stdout.split())
        assert f"{lost} is lost and not fenced yet: {doubt['records']:,} records wait for it at most" in said
    for command in "smbstatus", "ctdb catdb locking.tdb":
        done = c.run(k, command, timeout=30)
        assert done.returncode, f"{command} passes off a part as the whole: {done.stdout}"
        c.wait(f"{command} was incomplete", lambda: any(
            r["disconnected"] == "traverse-incomplete" and r["program"].startswith(command.split()[0])
            for r in cotdb_status(c, k)["refused"]), 5, 0.3)


def test_only_its_files_wait(cluster):
    from lost_node import HELD, LOST, SURVIVORS, Loss   # not while tests are collected: these need Samba
    from smb2 import OK, SHARING_VIOLATION, Connection
    from smb import Samba

    cluster(3, "--samba", "--device-ids", "--token", "3000")
    c = Samba(3)
    one, two = (Connection(c, k) for k in SURVIVORS)
    assert [one.open(f"mine{n}", 0) for n in range(TIMES)] == [OK] * TIMES
    loss = Loss(c)

    loss.kill()
    loss.wait_laps(TIMES)
    assert [two.open(f"mine{n}") for n in range(TIMES)] == [SHARING_VIOLATION] * TIMES
    for k in SURVIVORS:
        expect_reported(c, k, c.name(LOST), HELD)

    loss.fence()
    loss.wait_laps(3)
    loss.end()
    for k in SURVIVORS:
        assert cotdb_status(c, k)["doubt"] is None
        assert "held0" in c.sh(k, "smbstatus")
    assert [two.open(f"mine{n}") for n in range(TIMES)] == [SHARING_VIOLATION] * TIMES


@pytest.mark.long
def test_locks_released_before_the_loss_is_noticed(cluster):
    """A record that has moved with data is not cached, so it is due for deletion before corosync notices the loss."""
    from answers import begin
    from smb2 import OK, Connection, smb3, sockets_outside
    from smb import Samba

    cluster(3, "--samba", "--device-ids", "--token", "3000")
    c = Samba(3)
    sockets = sockets_outside(c)
    clients, rival = [Connection(c, 1, sockets=sockets) for _ in range(TIMES)], Connection(c, 2)
    for n, x in enumerate(clients):
        assert (x.open(f"file{n}"), rival.open(f"file{n}"), x.lock(0, 1)) == (OK, OK, OK)
        assert OK not in (rival.lock(0, 1), x.lock(0, 1))       # the record goes to node2 and back
    c.sandbox("fencing", "fails")
    c.kill(3, hold=True)
    assert [x.smb.lock(x.file, 0, smb3.UNLOCK) for x in clients] == [OK] * TIMES
    c.wait("node3 is in doubt", lambda: cotdb_status(c, 1)["doubt"], 20, 0.3)
    done, waiting = wait([begin(x.lock, 0, 1) for x in clients], 3 * PATIENCE)
    assert {x.result() for x in done} == {OK}
    assert not waiting, cotdb_status(c, 1)["waiting"]["list"]


@pytest.mark.long
@pytest.mark.parametrize("nodes", [3, 2])
def test_users_who_begin_at_the_root(cluster, nodes):
    """The lost node was the last to look at each root. With two nodes anybody may wait, but nobody gets an error."""
    from explorer import SHARES, USERS, Explorers
    from smb import Samba

    cluster(nodes, "--samba", "--device-ids", "--token", "3000")
    c = Samba(nodes)
    users, everybody = Explorers(c), dict.fromkeys(SHARES, USERS)
    c.sandbox("fencing", "fails")
    c.kill(nodes, hold=True)
    c.wait("node1 waits for the fencing", lambda: c.daemon(1)["reason"].startswith("fencing-"), 20)
    users.come()
    if nodes == 3:
        wait([x for share in SHARES if share != "open" for x in users.visits[share]], 10 * PATIENCE)
        assert users.served() == {**everybody, "open": 0}
    c.sandbox("fencing", 0)
    c.sh(1, f"stonith_admin --fence {c.name(nodes)}")
    wait([x for share in SHARES for x in users.visits[share]], 20 * PATIENCE)
    assert users.served() == everybody
