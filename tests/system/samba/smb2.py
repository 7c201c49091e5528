# SPDX-License-Identifier: GPL-3.0-or-later
"""smb2.py: the sandbox's SMB client (smb3.py) for a test that steers it request by request. It runs in the test's
process, on a socket of the nodes' network. Requests return their NT status."""
import socket
import subprocess
import sys
from collections.abc import Iterator

from smb import Samba, smbd
import smb3     # of the sandbox, which smb.py knows the way to

OK, SHARING_VIOLATION, LOCK_CONFLICT = smb3.SUCCESS, smb3.SHARING_VIOLATION, smb3.LOCK_CONFLICT
ACCESS_DENIED, INSUFFICIENT_RESOURCES = 0xC0000022, 0xC000009A
SHARE_ALL, DELETE, DIRECTORY = smb3.SHARE_ALL, 0x10000, 1
NEW_SOCKETS = "from socket import *; send_fds(socket(fileno=0), [b'.'], [socket().detach() for _ in range({})])"


def sockets_made(entry: list[str], n: int) -> list[socket.socket]:
    """entry: runs a program in the network namespace that they are to belong to"""
    mine, theirs = socket.socketpair()
    with mine, theirs:
        subprocess.run([*entry, sys.executable, "-ESc", NEW_SOCKETS.format(n)], stdin=theirs, check=True, timeout=60)
        return [socket.socket(fileno=fd) for fd in socket.recv_fds(mine, 1, n)[1]]


def sockets_outside(c: Samba, batch: int = 64) -> Iterator[socket.socket]:
    """Endless. Each batch costs a process, which takes longer than a login."""
    while True:
        yield from sockets_made(c.argv(), batch)


def socket_outside(c):
    return next(sockets_outside(c, 1))


class Connection:
    """Logged in on node k; the requests about a file are about the one that was opened last"""

    def __init__(self, c, k, share=smbd.SHARE, sockets=None):
        """sockets: from sockets_outside()"""
        self.smb = smb3.Connection(c.address(k), next(sockets) if sockets else socket_outside(c))
        self.smb.socket.settimeout(300)
        self.tree_connect, self.disconnect = self.smb.tree_connect, self.smb.socket.close
        status = self.smb.log_in(smbd.USER, smbd.PASSWORD, share)
        assert status == OK, hex(status)

    def open(self, name, sharing=SHARE_ALL, access=smb3.READ_AND_WRITE, options=0):
        status, handle = self.smb.open(name, sharing, access, options)
        if status == OK:
            self.file = handle
        return status

    def close(self):
        return self.smb.close(self.file)

    def lock(self, offset, length):
        """Exclusive; it fails at once"""
        return self.smb.lock(self.file, offset, length=length)

    def write(self, data):
        return self.smb.write(self.file, 0, data)

    def read(self, length):
        """The data"""
        status, data = self.smb.read(self.file, 0, length)
        assert status == OK, hex(status)
        return data

    def rename(self, name):
        return self.smb.rename(self.file, name)
