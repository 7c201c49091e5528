# SPDX-License-Identifier: GPL-3.0-or-later
"""growth_commits.py: how long operations on a persistent database take, by the number of records in it

Two nodes, whose files are in $TMPDIR. The records are like those of winbindd's id mapping."""
import os
import statistics
import struct
import sys
import time

from backup import backup
from harness import Cluster, base, cotdb_status

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../system/ctdb")
from peer import ATTACH_PERSISTENT, TRANS3_COMMIT, Peer, transaction            # noqa: E402

SMALL_COMMITS, WAIT_S = 1500, 1800      # so many that the log is full once


def mappings(first, n):
    return {b"S-1-5-21-1111111111-2222222222-3333333333-%d" % i: b"UID %d" % i for i in range(first, first + n)}


def seconds_of(work):
    begin = time.monotonic()
    work()
    return time.monotonic() - begin


def commits(c, n):
    """The database is open all the time, and grows from nothing"""
    peer = Peer(c.host_run(1) + "/ctdb/ctdbd.socket", WAIT_S)
    db_id, = struct.unpack("=I", peer.control(ATTACH_PERSISTENT, b"grown.tdb\0")[1])

    def commit(number, rows):
        data = transaction(db_id, number, rows, rsn=number)
        begin = time.monotonic()
        status, _, text = peer.control(TRANS3_COMMIT, data, srvid=db_id)
        if status != 0:
            sys.exit(f"growth: a commit of {len(rows)} records is refused: {text}")
        return time.monotonic() - begin

    large = commit(1, mappings(0, n))
    small = [commit(2 + i, mappings(n + i, 1)) for i in range(SMALL_COMMITS)]
    longer = commit(2 + SMALL_COMMITS, {key: value * 8 for key, value in list(mappings(0, n).items())[::3]})
    peer.close()
    return {"one commit of all": large, "then a commit of one more, mean": statistics.mean(small),
            "one commit that makes every third longer": longer}


def join(c):
    """With a new disk: from when the node is active until it has both databases"""
    c.sh(2, "cotdb supervisor stop && rm -r /var/lib/cotdb/persistent")
    c.sandbox("daemon", "node2", "--timeout", WAIT_S, timeout=WAIT_S)
    base.until(lambda: [d.get("state") for d in cotdb_status(c, 2)["databases"]].count("ok") == 2, WAIT_S, "copy", 0.05)
    return c.daemon(2)["since_ms"] / 1000


def one_size(n):
    with Cluster(2, "--no-pacemaker", "--token", "5000") as c:
        c.wait_active(1, 2)
        with open(base.load_conf()["fs"] + "/backup", "wb") as out:
            out.write(backup("restored.tdb", 1, mappings(0, n)))
        command = f"cotdb --timeout={WAIT_S}s db restore /clusterfs/backup --database restored.tdb"
        restore = seconds_of(lambda: c.sh(1, command, WAIT_S))
        return {"restore": restore, **commits(c, n), "a node fetches both databases": join(c)}


def main(args):
    before = None
    for n in args.records:
        rounds = [one_size(n) for _ in range(args.rounds)]
        seconds = {what: statistics.median(r[what] for r in rounds) for what in rounds[0]}
        for what, s in seconds.items():
            ratio = f", {s / before[what]:.1f} times as long" if before else ""
            low, high = (f(r[what] for r in rounds) * 1000 for f in (min, max))
            print(f"{n} records: {what}: {s * 1000:.1f} ms ({low:.1f} to {high:.1f}){ratio}", flush=True)
        before = seconds
