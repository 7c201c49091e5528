# SPDX-License-Identifier: GPL-3.0-or-later
"""Crashes of smbd's processes are events, and health warns when they repeat. No other end of a process counts."""
import json
import re

import pytest

from fix_claims import tries
from harness import cotdb_status
from node_faults import smbd_child_crash
from smb import Samba
from smb2 import OK, Connection

MAIN = "cat /run/samba/smbd.pid"


def counted(c, k=2):
    return int(re.search(r'(?m)^cotdb_events_total\{.*"smbd-crashed".*\} (\d+)', c.sh(k, "cotdb metrics"))[1])


def listed(c):
    return [one for one in json.loads(c.sh(1, "cotdb events --json"))["events"] if one["event"] == "smbd-crashed"]


def warning(c):
    problems = json.loads(c.run(1, "cotdb health --json").stdout)["problems"]
    return next((one for one in problems if one["name"] == "smbd-crashed"), None)


def user(c, name):
    """A client of node2 with an open file, and the pid of its smbd"""
    connection = Connection(c, 2)
    assert connection.open(name) == OK
    file, = (one for one in c.smbstatus(2)["open_files"].values() if one["filename"] == name)
    return connection, int(next(iter(file["opens"].values()))["server_id"]["pid"])


def configure(c, setting):
    c.sh(2, f"printf '[global]\\n%s\\n' '{setting}' >>/etc/samba/smb.conf && smbcontrol smbd reload-config")


def wait_serves(c):
    c.wait("node2 serves", lambda: c.smbclient(2, "ls", 20).returncode == 0, 60, 0.5)


def wait_counted(c, n):
    c.wait(f"node2 has counted {n} crashes", lambda: counted(c) >= n, 10, 0.2)
    assert counted(c) == n


@pytest.mark.long
@tries("health/smbd-crashed")
def test_crashes():
    with Samba(2, "--token", "3000") as c:
        bystander, _ = user(c, "kept")
        configure(c, "panic action = /usr/bin/touch /tmp/panic.%d")
        victim, pid = user(c, "lost")
        smbd_child_crash(c, 2, pid)
        wait_counted(c, 1)
        event, = listed(c)
        assert event["node"] == c.name(2) and f"process {pid} " in event["text"]
        c.sh(2, f"test -e /tmp/panic.{pid} && grep -r 'PANIC (pid {pid})' /var/log/samba")

        smbd_child_crash(c, 2, signal="ILL")        # Samba has no handler for it
        wait_counted(c, 2)
        assert warning(c) is None
        configure(c, "enable core files = no")      # a panic then ends with exit(1)
        victim, pid = user(c, "lost too")
        smbd_child_crash(c, 2, pid, "ABRT")
        wait_counted(c, 3)
        assert "exit code 1" in listed(c)[-1]["text"]
        problem = warning(c)
        assert (problem["severity"], problem["nodes"]) == ("warning", [c.name(2)]) and "PANIC" in problem["advice"]

        for _ in range(9):
            smbd_child_crash(c, 2)
        wait_counted(c, 12)
        assert len(listed(c)) == 10 and "12 within the last hour" in warning(c)["detail"]
        assert bystander.write(b"x") == OK and counted(c, 1) == 0 and c.failures(1) == []

        main = int(c.sh(2, MAIN))
        smbd_child_crash(c, 2, main, "ILL")
        wait_counted(c, 13)
        assert f"main process {main} " in listed(c)[-1]["text"]
        wait_serves(c)
        assert warning(c) is None, "a new smbd begins without recent crashes"


@pytest.mark.long
def test_other_ends_do_not_count():
    with Samba(2, "--token", "3000") as c:
        configure(c, "root preexec = /bin/false")
        for _ in range(3):
            assert c.smbclient(2, "put /etc/hostname x").returncode == 0
            refused = c.smbclient(2, "ls", credentials="smbuser%wrong")
            assert refused.returncode != 0 and "NT_STATUS_LOGON_FAILURE" in refused.stdout
        for i, end in enumerate(("", "kill -TERM {}", "kill -KILL {}", "smbcontrol 1:{} shutdown")):
            connection, pid = user(c, f"end{i}")
            if end:
                c.sh(2, end.format(pid))
            else:
                connection.disconnect()
            c.wait(f"it has ended: {end or 'cut off'}", lambda: c.fails(2, f"test -e /proc/{pid}"), 20)

        users = [user(c, f"restart{i}") for i in range(3)]
        c.sh(2, f"crm_resource --restart --resource p_smbd --node {c.name(2)}", 200)
        wait_serves(c)
        users += [user(c, f"engine{i}") for i in range(3)]
        engine = c.daemon(2)["engine_pid"]
        c.sh(2, f"kill -9 {engine}")
        c.wait("node2 has a new engine", lambda: c.active_anew(2, engine), 30)
        wait_serves(c)
        c.settle()
        users += [user(c, f"standby{i}") for i in range(3)]
        c.standby(2, wait=True)
        c.online(2, wait=True)
        wait_serves(c)
        assert listed(c) == [] and cotdb_status(c, 2)["events"]["smbd-crashed"] == 0
        smbd_child_crash(c, 2)
        wait_counted(c, 1)
