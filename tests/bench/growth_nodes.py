# SPDX-License-Identifier: GPL-3.0-or-later
"""growth_nodes.py: what an operation of two nodes costs all, and what doing nothing costs, by the number of nodes.
Each larger cluster is measured in turns with the smallest, since the machine's speed drifts."""
import contextlib
import json
import os
import statistics
import subprocess
import tempfile
import time

from harness import Cluster, base, build
from meter import Used

SMALLEST, SIZES = 3, (5, 8, 16)
THIRD_US = 5    # a node that takes part in an operation uses more for it than one that does not


def medians(rows):
    return [statistics.median(column) for column in zip(*rows)]


def measured(nodes, work):
    """What it uses in each node, by second, as Used has it, and its result"""
    begin, used = time.monotonic(), [Used([node]) for node in nodes]
    result = work()
    took = time.monotonic() - begin
    return [[x / took for x in u.end()] for u in used], result / took


class Size:
    """A cluster that is up. Figures are as Used has them: µs of cotdb, of corosync, bytes"""

    def __init__(self, c, args):
        self.nodes, self.seconds, self.number = base.request("status"), args.seconds, 0
        self.sockets = [f"--socket={c.host_run(k)}/ctdb/ctdbd.socket" for k in (1, 2)]
        self.ring()                     # makes the database
        time.sleep(3)                   # what follows a start is over
        # Of a node in a second
        self.idle = medians(row for _ in range(args.rounds)
                            for row in measured(self.nodes, lambda: time.sleep(self.seconds) or 0)[0])

    def ring(self):
        """A record goes to and fro between clients of node1 and node2: how often"""
        done = subprocess.run([f"{build.BUILD}/cotdb-bench", "ring", "--json", f"--name=record{self.number}",
                               f"--seconds={self.seconds}", *self.sockets], stdin=-3, stdout=-1, text=True, check=True)
        return json.loads(done.stdout)["operations"]

    def operation(self):
        """Of all nodes, for a record that a third one is the lmaster of, without what they use when idle; and last
        the µs of cotdb on the nodes that take no part"""
        while True:
            rows, rate = measured(self.nodes, self.ring)
            *bystanders, third = sorted((row[0] - self.idle[0]) / rate for row in rows[2:])
            if third > THIRD_US:
                used = [(sum(column) - len(rows) * rest) / rate for column, rest in zip(zip(*rows), self.idle)]
                return [*used, sum(bystanders)]
            self.number += 1

    def print_idle(self):
        print(f"{len(self.nodes)} nodes: an idle one in a second: {self.idle[0] / 1000:.1f} ms of the daemon, "
              f"{self.idle[1] / 1000:.1f} ms of corosync, {self.idle[2]:.0f} bytes", flush=True)


@contextlib.contextmanager
def cluster_of(n, args):
    with tempfile.TemporaryDirectory(prefix="growth-") as directory:
        os.environ["SANDBOX_DIR"] = base.SANDBOX = directory + "/sandbox"
        with Cluster(n, "--no-pacemaker", "--token", "5000") as c:
            try:
                yield Size(c, args)
            finally:                    # another one was made meanwhile
                os.environ["SANDBOX_DIR"] = base.SANDBOX = directory + "/sandbox"


def pair(one, other, number):
    """The operation of each; neither is always the first"""
    if number % 2:
        first = other.operation()
        return one.operation(), first
    return one.operation(), other.operation()


def main(args):
    with cluster_of(SMALLEST, args) as smallest:
        smallest.print_idle()
        for n in SIZES:
            with cluster_of(n, args) as larger:
                larger.print_idle()
                pairs = [pair(larger, smallest, i) for i in range(args.rounds)]
            used, _, sent, bystanders = medians(own for own, _ in pairs)
            few_used, _, few_sent, _ = medians(other for _, other in pairs)
            of_used, of_sent = medians((own[0] / other[0], own[2] / other[2]) for own, other in pairs)
            print(f"{n} nodes: a record that goes from one to another: {used:.0f} µs of the daemons "
                  f"({of_used:.2f} of {SMALLEST} nodes' {few_used:.0f}), {bystanders:.1f} of them on nodes that take "
                  f"no part, {sent:.0f} bytes ({of_sent:.2f} of {few_sent:.0f})", flush=True)
