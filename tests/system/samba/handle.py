# SPDX-License-Identifier: GPL-3.0-or-later
"""handle.py: a file that a test keeps open and locked by a persistent or durable handle, while nodes come and go."""
import os
import struct
import time

import smb2
from harness import expect, expect_equal
from smb import smbd
import smb3     # of the sandbox, which smb.py knows the way to
from holder import DURABLE, PERSISTENT, Holder, Lost

NAME = "held"
READ_LEASE = 1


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


class Durable:
    """A client that has a file open on node k, by a durable handle without sharing, and a byte of it locked"""

    def __init__(self, c, k, name):
        self.c, self.k, self.name = c, k, name
        self.holder = Holder(lambda: smb3.Connection(c.address(self.k), smb2.socket_outside(c)),
                             smbd.CREDENTIALS, smbd.SHARE)
        self.holder.denied_s = 2
        assert self.holder.open(name, smb3.SHARE_NONE, DURABLE) and self.holder.lock(0)
        self.holder.write(0, b"data")

    def reclaims(self, k):
        """Whether it can on node k. If not, the lost handle must not keep anyone from the file."""
        self.holder.disconnect()
        self.k = k
        try:
            assert self.holder.read(0, 4) == b"data"
            return True
        except Lost as lost:
            assert "0xc0000034" in str(lost), "NT_STATUS_OBJECT_NAME_NOT_FOUND"
        anew, begin = smb2.Connection(self.c, k), time.monotonic()
        assert not self.gets_read_lease(anew.smb), "its lock is left behind"
        assert (anew.open(self.name, sharing=0), anew.lock(0, 1), anew.read(4)) == (smb2.OK, smb2.OK, b"data")
        assert time.monotonic() - begin < 10, "it waits for no lease break"
        anew.close()
        assert self.gets_read_lease(anew.smb), "the new lock has removed the old one"
        anew.disconnect()
        return False

    def gets_read_lease(self, smb):
        status, handle = smb.open(self.name, smb3.SHARE_ALL,
                                  contexts={b"RqLs": struct.pack("<16sI12x", os.urandom(16), READ_LEASE)})
        assert status == smb2.OK
        state, = struct.unpack_from("<16xI", smb.granted(b"RqLs"))
        smb.close(handle)
        return state == READ_LEASE
