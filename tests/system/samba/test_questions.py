# SPDX-License-Identifier: GPL-3.0-or-later
"""What one operation of each load costs in questions to the daemon, notes, and packets between nodes (loads.py).

The counts must not depend on the machine. So all clients use the first node, vacuuming is postponed, and the
share is on a tmpfs, which never gives a new file the inode number, and with it the record, of a deleted one."""
import json
import subprocess

import pytest

from harness import SOURCE, TOOL, cotdb_status
from loads import LOADS, Counts
import samba_release
import smbd

# load: laps, then (questions, notes, packets) with the usual smb.conf, and with smbXsrv_open_global.tdb kept local
WITH_4_17 = {
    "open": (800, (1, 2, 2), (0, 1, 0)),
    "oplock": (800, (1, 2, 2), (0, 1, 0)),
    "own": (400, (1, 2, 2), (0, 1, 0)),
    "shared": (400, (1, None, 2), (0, None, 0)),     # only the last of overlapping opens leaves an empty record
    "create": (500, (2, 2, 6), (1, 1, 4)),
    "rename": (800, (1, 2, 2), (0, 1, 0)),
    "write": (800, (1, 2, 2), (0, 1, 0)),
    "many": (1000, (1, 2, 2), (0, 1, 0)),
    "office": (1, (0.48, 0.75, 1.02), (0.04, 0.31, 0.14)),
    "tree": (2, (4.19, 7.29, 10.46), (2.05, 5.15, 6.18)),
    "logins": (40, (26.1, 25.2, 30), (19.1, 18.2, 16)),
}
# By Samba's release: those of Debian 12 and 13
EXPECTED = {
    "4.17": WITH_4_17,
    "4.22": {
        **WITH_4_17,
        "rename": (800, (1, 3, 2), (0, 2, 0)),
        "tree": (2, (4.21, 6.28, 10.46), (2.07, 4.14, 6.18)),
        "logins": (40, (27, 25, 30), (20, 18, 16)),
    },
}
# Records of brlock.tdb that are fetched before smbd asks. On a single node they are always in time. One that comes late
# from another node costs a question and two packets more.
PREFETCHED = {"create": 1, "office": 0.03, "tree": 1.04}
# A new record costs two packets: REQUEST and ADOPT, or CLAIM and CLAIMED if the client's node is its lmaster
TOLERANCE = Counts(questions=0.03, notes=0.03, packets=0.05)
FIRST_OPENS = 0.03      # their share in an operation


@pytest.fixture
def tmpfs(tmp_path):
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "share", tmp_path], check=True)
    yield tmp_path
    subprocess.run(["umount", "--lazy", tmp_path], check=True)


def start(cluster, nodes, vacuum_interval_s, *options):
    """Without the two broadcasts that come once a second, however many files are opened: the sequence numbers of
    changed databases, and that of Samba's notifyd. It sends even without change notify, so it is suspended."""
    c = cluster(nodes, "--no-pacemaker", "--samba", "--bare", "--install", "--token", "3000", *options)
    c.sandbox("daemon", "--param", f"tunables=VacuumInterval={vacuum_interval_s},SeqnumInterval=3600000")
    for k in range(1, c.n + 1):
        c.sh(k, r"printf '[global]\nchange notify = no\n' >>/etc/samba/smb.conf")
    smbd.start_directly([c.node(k) for k in range(1, c.n + 1)])
    for k in range(1, c.n + 1):
        c.sh(k, "kill -STOP $(pgrep --parent $(cat /run/samba/smbd.pid) notifyd)")
    return c


def totals(c):
    return Counts.of(cotdb_status(c, k) for k in range(1, c.n + 1))


def count(c, conf, name, laps):
    """Runs a load. The counts for one operation, without the first login and the clean-up."""
    load = LOADS[name]
    with subprocess.Popen([TOOL, "client", SOURCE + "/tests/system/samba/load.py", "--conf", conf, "--user",
                           smbd.CREDENTIALS, "--pause", f"--laps={laps}", *load.options.split(),
                           *[f"//10.77.0.1/{smbd.SHARE}"] * load.clients], stdin=-1, stdout=-1, text=True) as clients:
        assert clients.stdout.readline() == "running\n"
        c.wait("every other smbd has ended", lambda: cotdb_status(c, 1)["samba"]["connections"] == load.clients, 10)
        before = totals(c)
        print(file=clients.stdin, flush=True)
        rows = json.loads(clients.stdout.readline())["clients"]
        counts = totals(c).per_operation(before, sum(row["count"] for row in rows), c.n)
    assert clients.returncode == 0 and not any(row["errors"] for row in rows)
    print(f"{name}: {counts}")
    return counts


def differences(name, nodes, counts, expected):
    late = PREFETCHED.get(name, 0) * (nodes > 1)
    expected = expected if nodes > 1 else (*expected[:2], 0)
    rows = zip(Counts._fields, counts, expected, (late, 0, 2 * late), TOLERANCE)
    return [f"{name}: {found:.2f} {what}, not {wanted}" for what, found, wanted, more, tolerance in rows
            if wanted is not None and max(wanted - found, found - wanted - more) > wanted * tolerance + FIRST_OPENS]


@pytest.mark.parametrize("nodes, has_local_opens", [(3, False), (3, True), (1, True)], ids=["usual", "local", "alone"])
def test_counts(tmpfs, cluster, nodes, has_local_opens):
    if (release := samba_release.installed()) not in EXPECTED:
        pytest.skip(f"the counts of Samba {release} are not known")
    c = start(cluster, nodes, 3600, "--fs", tmpfs / "fs", *["--local-opens"] * has_local_opens)
    conf = smbd.write_client(str(tmpfs))
    count(c, conf, "many", 500)     # creates its files
    wrong = []
    for name in LOADS if nodes > 1 else PREFETCHED:
        laps, *expected = EXPECTED[release][name]
        wrong += differences(name, nodes, count(c, conf, name, laps), expected[has_local_opens])
    assert not wrong, "\n".join(wrong)


def test_opening_again_asks_nothing(cluster):
    """Vacuuming has its chance between two opens of a file, and must leave the file's empty records where they are."""
    from smb import Samba   # not while tests are collected: these need Samba
    from smb2 import OK, Connection

    c = start(cluster, 3, 1, "--local-opens")
    client = Connection(Samba(c.n), 1)

    def open_all():
        """The questions, and the packets including those of vacuuming"""
        before = totals(c)
        for number in range(500):
            assert client.open(f"file{number}") == OK and client.close() == OK
        questions = totals(c).per_operation(before, 1, c.n).questions
        packets = c.wait_rest("a whole VacuumInterval without packets", lambda: totals(c).packets, 10, rest=1.5)
        return questions, packets - before.packets

    assert min(open_all()) >= 500
    for _ in range(4):      # Samba's idle helpers ask a few questions when they exit
        cost = open_all()
        assert max(cost) < 200
        if cost == (0, 0):
            break
    assert cost == (0, 0)
