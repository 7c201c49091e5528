# SPDX-License-Identifier: GPL-3.0-or-later
"""handle.py: a file that a test keeps open and locked by a persistent handle, while its nodes come and go."""
import smb2
from harness import expect, expect_equal
from smb import smbd
import smb3     # of the sandbox, which smb.py knows the way to
from holder import PERSISTENT, Holder

NAME = "held"


class Handle:
    def __init__(self, c, k):
        self.c, self.k = c, k
        self.holder = Holder(lambda: smb3.Connection(c.address(self.k), smb2.socket_outside(c)), smbd.CREDENTIALS,
                             smbd.SHARE)
        expect(self.holder.open(NAME, smb3.SHARE_ALL, PERSISTENT) and self.holder.lock(0),
               f"a client of node{k} has a persistent handle, and a lock")
        self.write()

    def write(self):
        self.data = f"written on node{self.k}".encode()
        self.holder.write(0, self.data)

    def reclaim(self, k):
        """On node k, when its own node is gone. All is as it was."""
        self.holder.disconnect()
        self.k = k
        expect_equal(self.holder.read(0, len(self.data)), self.data, f"on node{k} it reads what it has written")
        other = smb2.Connection(self.c, k)
        expect_equal((other.open(NAME), other.write(b"other")), (smb2.OK, smb2.LOCK_CONFLICT),
                     "its lock keeps another client from writing")
        other.disconnect()
        self.write()
