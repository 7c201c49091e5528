# SPDX-License-Identifier: GPL-3.0-or-later
"""What an open and close costs between three nodes if all of them use the same record: moves of records, and bytes.

The loads are those of tests/bench/smb-plain, with a fixed amount of work. The counts still depend on time: a node's
turn ends when the record has been unused for a millisecond (doc/design/ownership.md, "Turns"). If smbd or a client
waits that long for a processor, turns pause, and the record moves as often as with ctdbd. So this test runs alone."""
import json
import math
import subprocess

import pytest

from harness import SOURCE, TOOL
from loads import DESKTOPS, LOADS, Desktops, Traffic
import smbd

# load: how many opens are counted, and the most that one may cost with its close
BOUNDS = {
    "desktops-100": (1500, Traffic(moves=1, bytes=5_000)),      # each session has the share's root open
    "open": (1500, Traffic(moves=1.5, bytes=math.inf)),         # three clients on one file
}
ADDRESSES = [f"10.77.0.{k}" for k in (1, 2, 3)]


def traffic(c):
    return Traffic.of(lambda command: [c.sh(k, command) for k in range(1, c.n + 1)])


def count_desktops(c, name, opens):
    desktops = Desktops([TOOL, "client"], smbd.CREDENTIALS, smbd.SHARE, ADDRESSES)
    try:
        desktops.ask("keep", DESKTOPS[name])
        before = traffic(c)
        assert desktops.ask("visit", None, opens) == opens
        cost = traffic(c).per_operation(before, opens)
        desktops.ask("keep", 0)
        return cost
    finally:
        desktops.end()


def count_clients(c, name, opens, conf):
    uncs = [f"//{address}/{smbd.SHARE}" for address in ADDRESSES] * LOADS[name].clients
    with subprocess.Popen([TOOL, "client", SOURCE + "/tests/system/samba/load.py", "--conf", conf, "--user",
                           smbd.CREDENTIALS, "--pause", f"--laps={opens // len(uncs)}", *LOADS[name].options.split(),
                           *uncs], stdin=-1, stdout=-1, text=True) as clients:
        assert clients.stdout.readline() == "running\n"
        before = traffic(c)
        print(file=clients.stdin, flush=True)
        rows = json.loads(clients.stdout.readline())["clients"]
        cost = traffic(c).per_operation(before, opens)
    assert clients.returncode == 0 and sum(row["count"] for row in rows) == opens
    return cost


@pytest.mark.alone
def test_traffic(cluster, tmp_path):
    c = cluster(len(ADDRESSES), "--no-pacemaker", "--samba", "--device-ids", "--realtime", "--token", "3000")
    conf = smbd.write_client(str(tmp_path))
    wrong = []
    for name, (opens, most) in BOUNDS.items():
        cost = count_desktops(c, name, opens) if name in DESKTOPS else count_clients(c, name, opens, conf)
        print(f"{name}: {cost}")
        assert min(cost) > 0, "the counters count nothing"
        wrong += [f"{name}: {found:.2f} {what}, more than {bound}"
                  for what, found, bound in zip(Traffic._fields, cost, most) if found > bound]
    assert not wrong, "\n".join(wrong)
