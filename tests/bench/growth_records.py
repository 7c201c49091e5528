# SPDX-License-Identifier: GPL-3.0-or-later
"""growth_records.py: how long operations on a database take, by the number of records in it

They are spread over the nodes. Nothing but the operation itself may depend on how many others there are."""
import json
import os
import subprocess
import sys
import time

from harness import Cluster, base, build, cotdb_status
from meter import engine_pid, memory_kib

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../system/ctdb")
from peer import Peer                                                           # noqa: E402

DB, EMPTY = "growth.tdb", "empty.tdb"
VALUE_BYTES = 256       # what the daemon makes room for
CONTROL_ATTACH = 18
BENCHMARKS = {"traverse": ["traverse", "--records=3", "--seconds=1"],
              "record of another node": ["fetch", "--records=1000", "--seconds=2"]}


class Records:
    """A cluster with so many, and the times that were measured there, in seconds"""

    def __init__(self, c, n):
        self.c, self.n, self.seconds, self.nodes = c, n, {}, range(1, c.n + 1)
        self.sockets = [f"{c.host_run(k)}/ctdb/ctdbd.socket" for k in self.nodes]

    def took(self, what, work):
        begin = time.monotonic()
        result = work()
        self.seconds[what] = time.monotonic() - begin
        return result

    def fill(self, db, *options):
        for k in self.nodes:
            self.c.sh(k, f"ctdb attach {db}")
        for k in self.nodes:
            file, share = f"{self.c.host_run(k)}/cotdb/volatile/{db}.{k - 1}", self.n // len(self.nodes)
            subprocess.run([f"{build.BUILD}/tests/system/ctdb/fill-db", file, str(k - 1), str(share), str(VALUE_BYTES),
                            f"node{k}-", *options], check=True)

    def bench(self, *args):
        done = subprocess.run([f"{build.BUILD}/cotdb-bench", *args, "--json", f"--db={DB}",
                               *(f"--socket={s}" for s in self.sockets)], stdin=-3, stdout=-1, text=True, check=True)
        return json.loads(done.stdout)

    def attach(self):
        """By a client that did not have it"""
        times = []
        for _ in range(101):
            peer = Peer(self.sockets[0])
            begin = time.monotonic()
            if peer.control(CONTROL_ATTACH, DB.encode() + b"\0")[0] != 0:
                sys.exit("growth: a database cannot be attached")
            times.append(time.monotonic() - begin)
            peer.close()
        self.seconds["attach"] = sorted(times)[50]

    def is_whole(self):
        return self.c.active() and all(cotdb_status(self.c, k)["recovery"]["is_over"] for k in self.nodes)

    def recover(self):
        """The last engine is killed, and is there again. The first time the lmasters learn of the records."""
        last = self.c.n
        engine = self.c.daemon(last)["engine_pid"]
        self.c.sh(last, f"kill -9 {engine}")
        self.took("restart of an engine",
                  lambda: base.until(lambda: self.c.active_anew(last, engine), 600, "new engine"))
        base.until(self.is_whole, 600, "end of the recovery", 0.05)
        self.seconds["sweep of a recovery"] = cotdb_status(self.c, 1)["recovery"]["times"]["sweep_ms"] / 1000

    def drain(self):
        self.took("drain of a node", lambda: self.c.sh(1, "cotdb --timeout=600s drain --wait", 700))
        self.c.sh(1, "cotdb undrain")

    def vacuum(self):
        """All records of another database are empty, and nobody has told of that"""
        self.fill(EMPTY, "empty")
        for k in self.nodes:
            self.c.sh(k, "ctdb setvar VacuumInterval 1")
        self.recover()
        wanted = self.n // len(self.nodes) * 2       # those of the node whose engine was killed are gone
        before = time.monotonic()
        base.until(lambda: sum(cotdb_status(self.c, k)["vacuuming"]["deleted"] for k in self.nodes) >= wanted, 1200,
                   "end of the vacuuming", 0.1)
        self.seconds["vacuuming"] = time.monotonic() - before


def one_size(n):
    with Cluster(3, "--no-pacemaker", "--param", "drain_timeout=600s") as c:
        r = Records(c, n)
        r.fill(DB)
        r.recover()
        r.attach()
        for what, args in BENCHMARKS.items():
            r.seconds[what] = r.bench(*args)["latency_us"]["p50"] / 1e6
        memory = [memory_kib(engine_pid(row)) / 1024 for row in base.request("status")]
        r.drain()
        r.vacuum()
        return r.seconds, memory


def main(args):
    before = None
    for n in args.records:
        seconds, memory = one_size(n)
        for what, s in seconds.items():
            text = f"{s * 1000:.3g} ms" if s < 1 else f"{s:.3g} s"
            ratio = f", {s / before[what]:.1f} times as long" if before else ""
            print(f"{n} records: {what}: {text}{ratio}", flush=True)
        print(f"{n} records: memory of the engines beside the files: " + ", ".join(f"{m:.0f}" for m in memory) + " MiB",
              flush=True)
        before = seconds
