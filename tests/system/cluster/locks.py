# SPDX-License-Identifier: GPL-3.0-or-later
"""locks.py: a cluster whose recovery lock is watched, tested and disturbed."""
import json
import os

from harness import cotdb_status, expect_equal
from life import Life


class Locks(Life):
    def lock(self, k):
        return cotdb_status(self, k)["recovery_lock"]

    def wait_holder(self, *numbers, seconds=30):
        """One of these nodes leads and holds the lock: which?"""
        def holder():
            for k in numbers:
                says = cotdb_status(self, k)
                if says.get("view") == "active" and says["recovery_lock"]["is_held_here"]:
                    return k
            return None
        return self.wait(f"one of the nodes {numbers} leads, and holds the lock", holder, seconds, 0.2)

    def others(self, *numbers):
        return [k for k in range(1, self.n + 1) if k not in numbers]

    def expect_excludes(self, k):
        """`cotdb reclock test` passes, and has tried every node: the one that holds the lock afterwards."""
        first = self.wait_holder(*self.others())
        answer = json.loads(self.sh(k, "cotdb reclock test --output-as=json", timeout=90))
        second = self.wait_holder(*self.others(first))
        expect_equal([answer["takeover"][end] for end in ("from", "to")], [self.name(first), self.name(second)],
                     f"{answer['lock']} is taken over, in {answer['takeover']['latency_us'] // 1000} ms")
        expect_equal(sorted((t["holder"], t["node"], t["result"]) for t in answer["tries"]),
                     sorted((self.name(h), self.name(n), "refused") for h in (first, second) for n in self.others(h)),
                     "all other nodes are refused it, before and after")
        return second

    def hang(self, k):
        """Whatever asks for a file of /clusterfs there waits, until the function that this returns is called."""
        fs = self.start(k, "echo $$; exec python3 -ESB - /clusterfs")
        pid = int(fs.stdout.readline())     # as the node counts them
        with open(os.path.dirname(os.path.realpath(__file__)) + "/hang_fs.py") as f:
            fs.stdin.write(f.read())
        fs.stdin.close()
        expect_equal(fs.stdout.readline(), "mounted\n", f"the cluster filesystem hangs on node{k}")

        def end():
            self.sh(k, f"kill {pid}")       # what waited gets an error
            fs.wait(timeout=20)
            self.sh(k, "umount --lazy /clusterfs")
        return end
