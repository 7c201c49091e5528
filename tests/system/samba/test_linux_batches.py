# SPDX-License-Identifier: GPL-3.0-or-later
"""Batch jobs of both Linux clients, with default mount options, go through gentle emptyings and a rolling restart.
EMPTYINGS in the environment makes it longer."""
import collections
import concurrent.futures
import json
import os
import sys
import time

import pytest

from harness import SOURCE, say
from keeping import IPV4, Holder, begin
from link import where
from linux_clients import linux
from operating import cotdb
from smb import smbd

BATCHES = SOURCE + "/tests/system/vm/guest/batches.py"
# Linux has one connection for all mounts of an address
PLACES = dict(zip(["find", "rsync", "tar", "git", "idle"], (f"10.77.0.{k}" for k in range(203, 208))))
FILES = """set -e; cd /clusterfs/share; mkdir scans tree; (cd scans; seq -f scan-%06g.pdf 3000 | xargs touch)
    for d in 1 2 3 4; do mkdir tree/$d; for f in $(seq 10); do head -c 20k /dev/urandom >tree/$d/$f; done; done
    for name in linux1 linux2; do
        git init -q --template= git-$name; cp -r tree git-$name/
        git -C git-$name config user.name Test; git -C git-$name config user.email test@example.org
        git -C git-$name config maintenance.auto false
    done
    chown -R smbuser: ."""


def batches_start(client):
    for program, address in PLACES.items():
        client.sh(f"mkdir /run/{program}")
        client.mount(f"//{address}/{smbd.SHARE}", "", f"/run/{program}")
    places = " ".join(f"{program}=/run/{program}" for program in PLACES if program != "idle")
    client.sh(f"python3 -ESB {BATCHES} /run/stop {places} >/run/batches 2>&1 &")


def runs(client):
    return [json.loads(line) for line in client.sh("cat /run/batches").splitlines() if line != "end"]


def wait_runs(c, clients):
    """Each program has ended a run that began after this call. Returns all runs."""
    def counts():
        return collections.Counter((client.name, run["program"]) for client in clients for run in runs(client))

    before = counts()
    c.wait("each program has run", lambda: sum(n > before[key] + 1 for key, n in counts().items()) == 4 * len(clients),
           600, 5)
    return [run for client in clients for run in runs(client)]


def empty_gently(c):
    """Returns how many clients are left, and how long an idle one took to be disconnected"""
    k, idle, begin_s = where(c, IPV4)[0], Holder(c, IPV4, has_file=False), time.monotonic()
    command = c.start(k, "cotdb --json addresses empty --gentle --grace 8s --yes")
    c.wait("the idle client is let go", idle.is_ended, 120, 0.2)
    seconds = time.monotonic() - begin_s
    report = json.loads(command.communicate(timeout=200)[0])
    assert report["emptied"]["forced"] == 0 and report["emptied"]["unknown"] is None
    assert PLACES["idle"] not in [one["address"] for one in report["emptied"]["left"] if one["files"]]
    return len(report["emptied"]["left"]), seconds


@pytest.mark.long
@pytest.mark.seconds(5400)
def test_nothing_is_cut_short(cluster):
    kernels = list(map(linux.kernel, linux.KERNELS))
    c = begin(2)
    c.sh(1, "cotdb addresses add --yes 10.77.0.203-207", 300)
    c.sh(1, FILES)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        clients = list(pool.map(linux.boot, kernels))
        list(pool.map(batches_start, clients))
    stop = os.environ["TMPDIR"] + "/stop"
    uploads = c.start_client(sys.executable, "-ESB", BATCHES, stop, f"mput={smbd.CREDENTIALS} //{IPV4}/{smbd.SHARE}")
    wait_runs(c, clients)

    rounds = [empty_gently(c) for _ in range(int(os.environ.get("EMPTYINGS", 6)))]
    open(stop, "x").close()
    done = wait_runs(c, clients) + [json.loads(line) for line in uploads.communicate(timeout=60)[0].splitlines()[:-1]]
    say(f"runs: {collections.Counter(run['program'] for run in done)}; clients left, and seconds for an idle one: "
        f"{[(left, round(seconds, 1)) for left, seconds in rounds]}")
    # A connection that is made in the instant of a move is reset, as the manual says. Each emptying is one move.
    refused = [run for run in done if run["program"] == "mput" and "protocol negotiation failed" in run["said"]]
    print("retried: an upload whose connection was made during a move\n" * len(refused), end="")
    assert len(refused) <= len(rounds)
    assert [run for run in done if (run["code"] or not run["is_whole"]) and run not in refused] == []
    for client in clients:      # its idle mount, for one, was let go each time that it had no echo to send
        reconnects = int(client.sh("sed -n 's/ session .* reconnects//p' /proc/fs/cifs/Stats"))
        say(f"{client.name}: {reconnects} reconnects")
        assert reconnects >= len(rounds)
    assert any(left for left, _ in rounds) and "mput" in {run["program"] for run in done}

    # With force a call may fail, but no program succeeds with a part of its work
    report = cotdb(c, 1, "rolling-restart --grace 2s --yes")
    done = wait_runs(c, clients)
    say(f"with force: {[run for run in done if run['code']]}")
    assert [node["emptied"]["forced"] for node in report["nodes"]] == [0, 0]
    assert [run for run in done if not run["code"] and not run["is_whole"]] == []
