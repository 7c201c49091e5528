# SPDX-License-Identifier: GPL-3.0-or-later
"""Whatever finds a damaged volatile record, its node retires its databases, and the newest stale record counts."""
import pytest

from damage import DELETED, damage, expect_retired
from harness import cotdb_status

READERS = {
    "hand-off": (2, "ctdb readkey {db} key"),
    "traverse": (2, "ctdb catdb {db}"),
    "sweep": (2, "ctdb recover"),
    "drain": (1, "cotdb drain"),
    "vacuum": (1, "ctdb setvar VacuumInterval 1"),
}


@pytest.mark.long
def test_every_reader(cluster):
    c = cluster(2, "--no-pacemaker", "--bare", "--install", "--token", "3000")
    c.sandbox("daemon", "--param", "tunables=VacuumInterval=3600", "--param", "restart_limit=20")
    for reader, (k, command) in READERS.items():
        db = reader + ".tdb"
        c.sh(2, f"ctdb attach {db}")
        c.writekey(2, db, "key", "node2 has it open")
        c.writekey(1, db, "key", "both have it open")
        c.wait("no sweep can find it", lambda: not cotdb_status(c, 1)["is_recovering"], 10)
        engine_pid = c.daemon(1)["engine_pid"]
        damage(c, 1, db, b"key")
        c.run(k, "timeout 20 " + command.format(db=db))
        expect_retired(c, 1, f"{db} is damaged", engine_pid)
        assert c.readkey(1, db, "key") == "node2 has it open"


@pytest.mark.long
def test_a_record_has_vanished(cluster):
    """As when smbd is killed while libtdb replaces a record by a longer one"""
    c = cluster(2, "--no-pacemaker", "--token", "3000")
    c.sh(2, "ctdb attach open.tdb")
    for asker in 1, 2:
        key = f"key{asker}"
        c.writekey(2, "open.tdb", key, "node2 has it open")
        c.writekey(1, "open.tdb", key, "both have it open")
        c.wait("no sweep is under way", lambda: not cotdb_status(c, 1)["is_recovering"], 10)
        engine_pid = c.daemon(1)["engine_pid"]
        damage(c, 1, "open.tdb", key.encode(), DELETED)
        assert "size:0" not in c.run(asker, f"timeout 10 ctdb readkey open.tdb {key}").stdout
        expect_retired(c, 1, "a record has vanished", engine_pid)
        assert c.readkey(1, "open.tdb", key) == "node2 has it open"
