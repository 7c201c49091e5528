# SPDX-License-Identifier: GPL-3.0-or-later
"""nfs41.py: a very small client of NFS 4.1 (RFC 8881) with AUTH_SYS, which caches nothing and never retries.

A call returns the status of its COMPOUND. Paths are relative to the server's root, as "projects/file"."""
import os
import socket
import struct

OK, NOENT, ACCESS, ROFS, DENIED, GRACE, WRONGSEC, NO_GRACE, BADSESSION = 0, 2, 13, 30, 10010, 10013, 10016, 10033, 10052
CLOSE, GETATTR, GETFH, LOCK, LOCKU, LOOKUP, OPEN, PUTFH, PUTROOTFH, WRITE = 4, 9, 10, 12, 14, 15, 18, 22, 24, 38
EXCHANGE_ID, CREATE_SESSION, SEQUENCE, RECLAIM_COMPLETE = 42, 43, 53, 58
LAST_FRAGMENT = 0x80000000
SEQUENCE_RESULT = 44    # bytes
WRITE_LOCK, READ_WRITE, FILE_SYNC = 2, 3, 2


def words(*numbers):
    return struct.pack(f">{len(numbers)}I", *numbers)


def opaque(data):
    data = data.encode() if isinstance(data, str) else data
    return words(len(data)) + data + bytes(-len(data) % 4)


class Client:
    """One client with one session, and at most one open file. make_socket() gives each connection its socket."""

    def __init__(self, address, uid=1000, make_socket=socket.socket):
        self.address, self.uid, self.make_socket = address, uid, make_socket
        self.name, self.boot = os.urandom(8).hex(), os.urandom(8)
        self.socket = None

    def call(self, *operations):
        """The status, and the results"""
        credentials = words(1) + opaque(words(0, 0, self.uid, self.uid, 0)) + words(0, 0)
        message = words(1, 0, 2, 100003, 4, 1) + credentials + words(0, 1, len(operations)) + b"".join(operations)
        self.socket.sendall(words(LAST_FRAGMENT | len(message)) + message)
        reply = self.receive(int.from_bytes(self.receive(4), "big") & ~LAST_FRAGMENT)
        if any(reply[8:24]):
            raise PermissionError(f"the RPC is refused: {reply[8:24].hex()}")
        return int.from_bytes(reply[24:28], "big"), reply[36:]

    def receive(self, length):
        data = b""
        while len(data) < length:
            more = self.socket.recv(length - len(data))
            if not more:
                raise ConnectionResetError("the server has closed the connection")
            data += more
        return data

    def connect(self):
        """A new session, as after the server's restart. Reclaims come next, and then complete()."""
        if self.socket:
            self.socket.close()
        self.socket, self.sequence = self.make_socket(), 0
        self.socket.settimeout(20)
        self.socket.connect((self.address, 2049))
        status, result = self.call(words(EXCHANGE_ID) + self.boot + opaque(self.name) + words(0, 0, 0))
        assert status == OK, status
        self.id, limits = result[8:16], words(0, 65536, 65536, 4096, 16, 1, 0)
        self.server = result[40:40 + int.from_bytes(result[36:40], "big")].decode()     # its Server_Owner
        status, result = self.call(words(CREATE_SESSION) + result[8:20] + words(0) + 2 * limits + words(0, 1, 0))
        assert status == OK, status
        self.session = result[8:24]
        return self

    def do(self, *operations):
        """Without operations, this renews the lease. self.result has what follows the result of SEQUENCE."""
        self.sequence += 1
        status, result = self.call(words(SEQUENCE) + self.session + words(self.sequence, 0, 0, 0), *operations)
        self.result = result[SEQUENCE_RESULT:]
        return status

    def complete(self):
        assert self.do(words(RECLAIM_COMPLETE, 0)) == OK
        return self

    def at(self, path, *operations):
        """self.result has the results of these operations"""
        names = [name for name in path.split("/") if name]
        status = self.do(words(PUTROOTFH), *(words(LOOKUP) + opaque(name) for name in names), *operations)
        self.result = self.result[8 * (1 + len(names)):]
        return status

    def on_file(self, operation):
        status = self.do(words(PUTFH) + opaque(self.handle), operation)
        self.result = self.result[16:]
        return status

    def open(self, path, access=READ_WRITE, may_create=False):
        directory, _, name = path.rpartition("/")
        how = words(1, 0, 2, 0, 2, 4, 0o666) if may_create else words(0)    # UNCHECKED4, with a mode
        status = self.at(directory, words(OPEN, 0, access, 0) + self.id + opaque("o") + how + words(0) + opaque(name))
        if status == OK:
            self.state = self.result[8:24]
            assert self.at(path, words(GETFH)) == OK
            self.handle = self.result[12:12 + int.from_bytes(self.result[8:12], "big")]
        return status

    def lock(self, is_reclaim=False, kind=WRITE_LOCK):
        """Of the first byte"""
        status = self.on_file(words(LOCK, kind, is_reclaim, 0, 0, 0, 1, 1, 0) + self.state + words(0) + self.id
                              + opaque("l"))
        self.lock_state = self.result[:16]
        return status

    def reclaim(self):
        """Connects to the server's successor, and asks for the open file and its lock"""
        self.connect()
        status = self.on_file(words(OPEN, 0, READ_WRITE, 0) + self.id + opaque("o") + words(0, 1, 0))  # CLAIM_PREVIOUS
        self.state = self.result[:16]
        status = status or self.lock(is_reclaim=True)
        self.complete()
        return status

    def unlock(self):
        return self.on_file(words(LOCKU, WRITE_LOCK, 0) + self.lock_state + words(0, 0, 0, 1))

    def close(self):
        return self.on_file(words(CLOSE, 0) + self.state)

    def size(self):
        assert self.on_file(words(GETATTR, 1, 1 << 4)) == OK
        return int.from_bytes(self.result[-8:], "big")

    def write(self, offset, data):
        return self.on_file(words(WRITE) + self.state + words(0, offset, FILE_SYNC) + opaque(data))
