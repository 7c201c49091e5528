# SPDX-License-Identifier: GPL-3.0-or-later
"""A client that writes some megabytes through a kept connection, and reads them back.

The daemon's proof needs only small packets. Large ones can still be lost on their way through the new node, for example
if its network card merges them. The same transfer runs before the move, so that a full or slow share is not taken for
that."""
from __future__ import annotations

import contextlib
import os
import socket
import struct
import time

from . import client
from .client import Account, File, Session, SmbError, Tree
from .shares import Share

BYTES = 4 << 20
BLOCK_BYTES = 64 << 10      # what every dialect of SMB2 allows in one request


def reset_on_close(address: str) -> None:
    """An orderly end would wait behind data that does not get through, and smbd would keep the test file open
    meanwhile. Samba's library does not hand out its socket, so this looks for it among the process's own."""
    for fd in map(int, os.listdir("/proc/self/fd")):
        with contextlib.suppress(OSError):      # most are no connected sockets
            s = socket.socket(fileno=fd)
            try:
                if s.family in (socket.AF_INET, socket.AF_INET6) and s.getpeername()[0] == address:
                    s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            finally:
                s.detach()


class Transfer:
    """The client, in a worker. Its tasks are "before" and "after" the move. It never reconnects."""

    def __init__(self, account: Account, share: Share, address: str, seconds: float) -> None:
        self.account, self.share, self.address, self.seconds = account, share, address, seconds
        self.step, self.deadline = "", 0.0
        self.file: File

    def __call__(self, task: str) -> tuple[str, str] | None:
        """None, or what went wrong and in which step"""
        self.step, self.deadline = "creating a file", time.monotonic() + self.seconds
        try:
            if task == "before":
                tree = Tree(Session(self.account, self.address), self.share.name, self.share.directory)
                reset_on_close(self.address)
                self.file = tree.create(client.file_name())
            data = os.urandom(BYTES)
            self.write(data)
            if self.read() != data:
                return "Damaged data", f"reading {BYTES >> 20} MiB back"
            if task == "after":
                self.file.close()
            return None
        except SmbError as e:
            return e.status, self.step

    def step_begin(self, verb: str, done: int) -> None:
        self.step = f"{verb} {BYTES >> 20} MiB, after {done >> 10} KiB"
        if time.monotonic() > self.deadline:
            raise SmbError(f"No end within {self.seconds:g} s", self.address)

    def write(self, data: bytes) -> None:
        done = 0
        while done < BYTES:
            self.step_begin("writing", done)
            done += self.file.write_bytes(done, data[done:done + BLOCK_BYTES])

    def read(self) -> bytearray:
        data = bytearray()
        while len(data) < BYTES:
            self.step_begin("reading", len(data))
            data += self.file.read_bytes(len(data), min(BLOCK_BYTES, BYTES - len(data)))
        return data
