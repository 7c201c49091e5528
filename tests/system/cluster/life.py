# SPDX-License-Identifier: GPL-3.0-or-later
"""life.py: what happens to a cluster in years: nodes that are switched off for long, and what was committed
meanwhile, as keys of one persistent database."""
import os
import shutil
import sys

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
from harness import Cluster, base, cotdb_status                                     # noqa: E402

DB, DIR = "users.tdb", "/var/lib/cotdb"


class Life(Cluster):
    def commit(self, k, *keys):
        for key in keys:
            self.sh(k, f"ctdb attach {DB} persistent && ctdb pstore {DB} {key} 'value of {key}'")

    def commit_waiting(self, k, key):
        """Begins a generation's first commit while a node is absent and the witness is out of reach: the process."""
        process = self.start(k, f"exec ctdb pstore {DB} {key} 'value of {key}'")
        self.wait("the commit waits for the witness", lambda: cotdb_status(self, k)["floors"]["waiting_ms"], 20)
        return process

    def has(self, k, *keys):
        return all(f"value of {key}" in self.run(k, f"ctdb pfetch {DB} {key}").stdout for key in keys)

    def lacks(self, k, key):
        """Whether the database, which has to be served, is without that key."""
        return not self.sh(k, f"ctdb pfetch {DB} {key}").strip()

    def expect_all_have(self, *keys, on=None):
        for k in on or range(1, self.n + 1):
            self.wait(f"node{k} has {' '.join(keys)}", lambda: self.has(k, *keys), 10)

    def off(self, *numbers):
        """Shut down, one after the other, and kept off: a fencing does not switch them on."""
        for k in numbers:
            self.sandbox("stop", f"node{k}")
            self.kill(k, hold=True)

    def on(self, *numbers):
        for k in numbers:
            self.sandbox("start", f"node{k}")

    def wait_reason(self, k, reason, *words):
        """The node waits for that, and its sentence has these words: those that an admin needs."""
        def says():
            answer = self.daemon(k) or {}
            return answer.get("reason") == reason and all(word in answer["text"] for word in words) and answer
        return self.wait(f"node{k} says {reason}: {' '.join(words)}", says, 40)["text"]

    def disk(self, k):
        """A node's directory of databases, as the host sees it."""
        return f"{base.SANDBOX}/nodes/node{k}{DIR}"

    def corosync_conf(self, change, *numbers):
        """Each node's corosync.conf, as change(text) makes it."""
        for k in numbers or range(1, self.n + 1):
            path = f"{base.SANDBOX}/nodes/node{k}/etc/corosync/corosync.conf"
            base.write(path, change(base.read(path)))

    def node_entry(self, k, nodeid):
        """Its part of corosync.conf."""
        lines = f"ring0_addr: 10.77.0.{k}", f"nodeid: {nodeid}", f"name: {self.name(k)}"
        return "    node {\n" + "".join(f"        {line}\n" for line in lines) + "    }\n"

    def new_machine(self, k):
        """Its disks are new, and corosync.conf and authkey were copied to it."""
        for name in "cotdb", "pacemaker/cib", "corosync":
            directory = f"{base.SANDBOX}/nodes/node{k}/var/lib/{name}"
            for path in (f"{directory}/{entry}" for entry in os.listdir(directory)):
                (shutil.rmtree if os.path.isdir(path) else os.unlink)(path)

    def copies(self, k):
        """The files that are kept on a node, and nobody has decided about."""
        return [c["file"] for c in cotdb_status(self, k)["copies"] if not c["is_acknowledged"]]
