# SPDX-License-Identifier: GPL-3.0-or-later
"""growth_clients.py: what thousands of clients cost that are connected to one daemon and do nothing

They are node1's; node2 has none. Clients of both exchange records and messages with one of node3, in turns."""
import json
import statistics
import subprocess
import time

from harness import Cluster, base, build
from meter import engine_pid, memory_kib, processor_us

CLIENTS = 10000
THIRD_US = 5        # as in growth_nodes.py


class Nodes:
    def __init__(self, c):
        self.c, self.rows = c, base.request("status")

    def socket(self, k):
        return f"{self.c.host_run(k)}/ctdb/ctdbd.socket"

    def work(self, k, what, name):
        """Operations a second between node k and node3; of each the µs of node k's daemon, and of the third one's"""
        before = [processor_us([row]) for row in self.rows]
        done = subprocess.run([f"{build.BUILD}/cotdb-bench", what, "--json", f"--name={name}", "--seconds=1",
                               f"--socket={self.socket(k)}", f"--socket={self.socket(3)}"],
                              stdin=-3, stdout=-1, text=True, check=True)
        result = json.loads(done.stdout)
        used = [(processor_us([row]) - then) / result["operations"] for row, then in zip(self.rows, before)]
        return result["per_second"], used[k - 1], used[2 - k]

    def record(self):
        """The name of one whose lmaster is node3: nobody else has to do with it"""
        return next(name for name in map(str, range(1000))
                    if max(self.work(k, "ring", name)[2] for k in (1, 2)) < THIRD_US)

    def idle_us(self, k):
        """Of the daemon in a second: the median of some"""
        used = []
        for _ in range(9):
            before = processor_us([self.rows[k - 1]])
            time.sleep(1)
            used.append(processor_us([self.rows[k - 1]]) - before)
        return statistics.median(used)


def compare(nodes, what, name, rounds):
    pairs = []
    for i in range(rounds):
        order = (1, 2) if i % 2 == 0 else (2, 1)
        rows = {k: nodes.work(k, what, name) for k in order}
        pairs.append((rows[1][0] / rows[2][0], rows[1][1] / rows[2][1]))
    rate, time_us = map(statistics.median, zip(*pairs))
    print(f"{what} beside them: {rate:.2f} of the rate, {time_us:.2f} of the daemon's time for each, as without them",
          flush=True)


def main(args):
    with Cluster(3, "--no-pacemaker") as c:
        nodes = Nodes(c)
        name, engine = nodes.record(), engine_pid(nodes.rows[0])
        before = memory_kib(engine)
        idle = subprocess.Popen([f"{build.BUILD}/tests/bench/idle", nodes.socket(1), str(CLIENTS)],
                                stdin=-1, stdout=-1, text=True)
        if idle.stdout.readline() != "connected\n":
            raise SystemExit("growth: the clients cannot connect")
        print(f"{CLIENTS} idle clients: {(memory_kib(engine) - before) / CLIENTS:.2f} KiB of the engine's memory each; "
              f"{nodes.idle_us(1) / 1000:.1f} ms of the daemon a second, {nodes.idle_us(2) / 1000:.1f} without them",
              flush=True)
        for what in "ring", "message":
            compare(nodes, what, name, args.rounds)
        idle.stdin.close()
        idle.wait()
