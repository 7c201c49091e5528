# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_deletions.py: files are deleted while a client of another node has them open, and saved again after its crash.

Each node has a *viewer*, which opens a file for each node. A user of that node deletes it, so the records end up on all
nodes. Then the viewer's smbd is killed, or the viewer waits for what the round's faults do to it. SAVE_AFTER_S after
its smbd has ended, users save new files under those names, and read them again. check_deletions.py judges that.

An smbd that only stalls goes on to delete the files itself. A save at that moment can vanish with any Samba
(doc/samba-faults.md, `last-close`), so none is tried."""
import contextlib
import itertools
import random
import threading
import time

from answers import begin
from faults import NotNow
from smb2 import DELETE, sockets_outside
from walk_smb import connect
import smb3

SHARE = "share"
VIEW_S, KILLED_AFTER_S, KILLED_SHARE = (20, 120), (0, 5), 0.5
SAVE_AFTER_S, PAUSE_S = 3, 1


class Failed(OSError):
    """A request has failed, so the trial proves nothing"""


def must(status):
    if status:
        raise Failed(f"{status:#x}")


class Deletions(threading.Thread):
    """Those with a viewer on node k"""

    def __init__(self, admin, watch, k, seed, login):
        super().__init__(daemon=True)
        self.admin, self.watch, self.k, self.login = admin, watch, k, login
        self.dice, self.sockets = random.Random(f"deletions {seed} {k}"), sockets_outside(admin.c)
        self.nodes, self.ending = range(1, admin.c.n + 1), threading.Event()

    @contextlib.contextmanager
    def client(self, k):
        smb = connect(self.admin.address(k), next(self.sockets))
        with smb.socket:
            must(smb.log_in(*self.login.split("%"), SHARE))
            yield smb

    def delete(self, k, name):
        with self.client(k) as smb:
            status, handle = smb.open(name, smb3.SHARE_ALL, DELETE, smb3.DELETE_ON_CLOSE)
            must(status or smb.close(handle))

    def is_answered(self, viewer):
        with contextlib.suppress(OSError, TimeoutError):
            return not begin(viewer.echo).result(SAVE_AFTER_S)
        return False

    def probe(self, viewer, name, since):
        """An smbd whose daemon is gone may answer one more request, so the viewer has to get two answers."""
        with self.client(k := self.dice.choice(self.nodes)) as smb:
            status, handle = smb.open(name, smb3.SHARE_ALL)
            if status not in (0, smb3.DELETE_PENDING) or not status and smb.close(handle):
                return
        if self.is_answered(viewer) and not self.ending.wait(PAUSE_S) and self.is_answered(viewer):
            self.watch.note(since, "viewed", k, name, "pending" if status else "admitted")

    def view(self, viewer, pid, names, since):
        """How the viewer has ended"""
        is_killed = self.dice.random() < KILLED_SHARE
        until = time.monotonic() + self.dice.uniform(*(KILLED_AFTER_S if is_killed else VIEW_S))
        with contextlib.suppress(OSError):
            self.probe(viewer, self.dice.choice(names), since)
        while time.monotonic() < until and not self.ending.wait(PAUSE_S):
            if not self.is_answered(viewer):
                return "lost"
        if not is_killed:
            viewer.socket.close()
            return "left"
        self.admin.run(self.k, f"kill -KILL {pid}")
        return "killed"

    def smbd_pid(self, viewer):
        port = viewer.socket.getsockname()[1]
        return int(self.admin.run(self.k, f"ss -Htnp dport = :{port} | grep -Po '\"smbd[^\"]*\",pid=\\K[0-9]+'")
                   .split()[0])

    def has_ended(self, pid, boots):
        node = self.admin.c.node(self.k)
        if node["state"] in ("off", "booting") or node["boots"] != boots:
            return True
        with contextlib.suppress(NotNow):
            return self.admin.run(self.k, f"! kill -0 {pid} 2>/dev/null") == ""
        return False

    def save(self, k, name):
        """Whether the file is still there afterwards; None: its deletion is pending"""
        with self.client(k) as smb:
            status, handle = smb.open(name, smb3.SHARE_ALL)
            if status == smb3.DELETE_PENDING:
                return None
            must(status or smb.write(handle, 0, name.encode()) or smb.close(handle))
            status, handle = smb.open(name, smb3.SHARE_ALL, smb3.READ_AND_WRITE | DELETE, smb3.DELETE_ON_CLOSE)
            must(status)
            status, data = smb.read(handle, 0, len(name))
            must(status if status != smb3.END_OF_FILE else 0)
            smb.close(handle)
            return data == name.encode()

    def trial(self, names):
        since = time.monotonic()
        with self.client(self.k) as viewer:
            boots, pid = self.admin.c.node(self.k)["boots"], self.smbd_pid(viewer)
            for k, name in zip(self.nodes, names):
                must(viewer.open(name, smb3.SHARE_ALL)[0])
                self.delete(k, name)
            how = self.view(viewer, pid, names, since)
        while not self.has_ended(pid, boots) and not self.ending.wait(PAUSE_S):
            pass
        self.ending.wait(SAVE_AFTER_S)
        while names and not self.ending.is_set():
            with contextlib.suppress(OSError):
                if (is_kept := self.save(k := self.dice.choice(self.nodes), names[-1])) is not None:
                    self.watch.note(since, "saved", k, names.pop(), how, "kept" if is_kept else "vanished")
                    continue
            self.ending.wait(PAUSE_S)

    def run(self):
        for number in itertools.count():
            if self.ending.wait(PAUSE_S):
                return
            with contextlib.suppress(OSError, NotNow):
                self.trial([f"deleted-{self.k}.{number}.{k}" for k in self.nodes])
