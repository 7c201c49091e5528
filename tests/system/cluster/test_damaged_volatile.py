# SPDX-License-Identifier: GPL-3.0-or-later
"""Whatever finds a damaged volatile record, its node retires its databases, and the newest stale record counts."""
import pytest

from damage import damage, expect_retired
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
        expect_retired(c, 1, db, engine_pid)
        assert c.readkey(1, db, "key") == "node2 has it open"
