# SPDX-License-Identifier: GPL-3.0-or-later
"""A node whose syslog daemon does not read serves on, takes an address, and restarts its engine and smbd."""
import re

import pytest

from harness import cotdb_status
from node_faults import SYSLOG_FILE, syslog_resume, syslog_stall, syslog_start
from smb import Samba
from smb2 import OK, Connection
from test_probes import KEEPER, START, PlainSmbd
from test_stalls import FLOOD

ADDRESSES = "10.77.0.201", "10.77.0.202"


def serves(c, *places):
    return all(c.smbclient(place, "put /etc/hostname x", 20).returncode == 0 for place in places)


@pytest.mark.long
def test_stalled_syslog():
    with Samba(2, "--token", "3000", "--param", "log_file=", "--param", "log_level=info") as c:
        syslog_start(c, 2)
        c.sh(2, r"printf '[global]\nlogging = file\n' >>/etc/samba/smb.conf")      # Samba itself would wait
        c.standby(2, wait=True)         # so that no process has the host's syslog
        c.online(2, wait=True)
        c.wait("node2 serves", lambda: serves(c, 2), 30, 0.5)
        engine, user = c.daemon(2)["engine_pid"], Connection(c, 2)
        assert user.open("held") == OK
        assert re.search(rf"(?m)^<29>.{{15}} cotdb-engine\[{engine}\]: \[notice\] cotdb-engine started",
                         c.sh(2, "cat " + SYSLOG_FILE))

        syslog_stall(c, 2)
        c.sh(2, FLOOD)
        c.sh(2, "rm /run/cotdb/cotdbd.pid")     # the supervisor logs that
        c.standby(1, wait=True, at=2)
        c.wait("node2 serves at all addresses", lambda: serves(c, *ADDRESSES), 30, 0.5)
        assert user.write(b"x") == OK and c.daemon(2)["engine_pid"] == engine
        c.online(1, wait=True)

        c.sh(2, f"kill -9 {engine}")
        c.wait("node2 serves with a new engine", lambda: c.active_anew(2, engine) and serves(c, 1, 2), 60, 0.5)
        assert c.fencings() == []

        syslog_resume(c, 2)

        def reported():
            return sum(map(int, re.findall(r"cotdbd\[\d+\]: .*log lines were dropped.* lines=(\d+)",
                                           c.sh(2, "cat " + SYSLOG_FILE))))
        c.wait("syslog gets the number of dropped lines",
               lambda: 10000 < reported() == cotdb_status(c, 2)["node"]["dropped_log_lines"], 20, 0.5)
        assert re.search(r"(?m)cotdb-engine\[\d+\]: .* \(\d+ s ago\)$", c.sh(2, "cat " + SYSLOG_FILE))

        # The keeper logs a lost run file. A monitor might come while that is missing.
        c.set_property("maintenance-mode", "true", wait=True)
        syslog_stall(c, 2)
        for _ in range(2):
            c.sh(2, "rm /run/cotdb/smbd-*.run")
            c.wait("the keeper makes it again", lambda: c.run(2, "ls /run/cotdb/smbd-*.run").returncode == 0, 10)
        syslog_resume(c, 2)
        c.wait("the keeper reports its dropped lines",
               lambda: "cotdb-smbd-keeper: log lines were dropped" in c.sh(2, "cat " + SYSLOG_FILE), 10, 0.3)


@pytest.mark.long
def test_samba_waits_unless_it_logs_to_a_file():
    """As doc/limits.md says. A denial is an error, which smbd logs before it answers."""
    with PlainSmbd() as c:
        syslog_start(c, 1)
        for logging, passes in ("", False), ("file", True):
            c.write(f"logging = {logging}|hosts deny = ALL")
            c.sh(1, START + "start")
            syslog_stall(c, 1)
            code, said = c.keeper(KEEPER + "--timeout=5s status")
            assert (code == 0) == passes and ("denies" if passes else "does not answer") in said, said
            c.sh(1, KEEPER + "--timeout=10s stop")
            assert (c.keeper(START + "--timeout=8s start")[0] == 0) == passes
            syslog_resume(c, 1)
            c.sh(1, KEEPER + "stop")
