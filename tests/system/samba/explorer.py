# SPDX-License-Identifier: GPL-3.0-or-later
"""explorer.py: users who begin at a share's root, as Windows Explorer does, while the last node is lost."""
import os
import time
from concurrent.futures import Future

from answers import begin
from harness import cotdb_status
from smb import Samba, base, smbd
from smb2 import DIRECTORY, OK, SHARE_ALL, Connection, sockets_outside

LIST = 1        # access to a directory
USERS = 8       # of each share
NOLOCK = "fileid:nolock_paths = .\n"
# Users of the lost node have looked at the root, or keep it open
SHARES = {"looked": "", "open": "", "looked-nolock": NOLOCK, "open-nolock": NOLOCK}


def add_shares(c: Samba, settings: dict[str, str]) -> None:
    """Each has the directory of its name, unless its settings have a path"""
    text = ""
    for share, more in settings.items():
        os.makedirs(path := f"{base.load_conf()['fs']}/{share}")
        os.chown(path, smbd.UID, smbd.UID)
        text += f"[{share}]\npath = /clusterfs/{share}\nread only = no\nvfs objects = fileid streams_xattr\n{more}"
    configure(c, text)


def configure(c: Samba, text: str) -> None:
    for k in range(1, c.n + 1):
        c.sh(k, f"cat >>/etc/samba/smb.conf <<'END'\n{text}\nEND\nsmbcontrol smbd reload-config; smbcontrol smbd ping")


def browse(x: Connection, directory: str = "") -> set[str]:
    """Lists the directory, and leaves it open"""
    assert x.open(directory, SHARE_ALL, LIST, DIRECTORY) == OK
    status, entries = x.smb.entries(x.file)
    assert status == OK, hex(status)
    return set(entries) - {".", ".."}


class Explorers:
    """To be made while nothing else uses the cluster"""

    def __init__(self, c: Samba) -> None:
        self.c, self.sockets = c, sockets_outside(c)
        self.visits: dict[str, list[Future[float]]] = {}
        add_shares(c, SHARES)
        for share in SHARES:
            os.makedirs(f"{base.load_conf()['fs']}/{share}/folder/inner")
            base.write(f"{base.load_conf()['fs']}/{share}/notes", "")
        # The last node looks again when the records that have moved are gone, so it gets new ones
        for nodes in range(1, c.n + 1), [c.n]:
            for k in nodes:
                for share in SHARES:
                    self.visit(k, share, next(self.sockets))
            self.wait_rested()
        self.holders = [Connection(c, c.n, share, self.sockets) for share in SHARES if share.startswith("open")]
        for x in self.holders:
            browse(x)
        self.wait_rested()

    def wait_rested(self) -> None:
        """Node by node: their probes of smbd leave new empty records, each at its own times"""
        for k in [*range(1, self.c.n + 1)] * 2:
            self.c.wait(f"each empty record of node{k} is cached or deleted",
                        lambda: not cotdb_status(self.c, k)["vacuuming"]["waiting"], 30, 0.3)

    def visit(self, k: int, share: str, socket) -> float:
        """When it has ended"""
        x = Connection(self.c, k, share, iter([socket]))
        assert (browse(x), x.close()) == ({"folder", "notes"}, OK)
        assert (browse(x, "folder"), x.close()) == ({"inner"}, OK)
        x.disconnect()
        return time.time()

    def come(self) -> None:
        """New users, on the other nodes"""
        self.visits = {share: [begin(self.visit, 1 + n % (self.c.n - 1), share, next(self.sockets))
                               for n in range(USERS)] for share in SHARES}

    def served(self) -> dict[str, int]:
        return {share: sum(x.done() and x.result() > 0 for x in visits) for share, visits in self.visits.items()}
