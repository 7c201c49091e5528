# SPDX-License-Identifier: GPL-3.0-or-later
"""smb2.py: an SMB 3.0 client that a test steers request by request, with the byte-range locks that Samba's Python
bindings lack. It runs in the test's process, on a socket of the nodes' network. Requests return their NT status."""
import os
import socket
import struct
import subprocess
import sys

from samba import credentials, gensec, param

from smb import smbd

NEGOTIATE, SESSION_SETUP, TREE_CONNECT, CREATE, CLOSE, READ, WRITE, LOCK, SET_INFO = 0, 1, 3, 5, 6, 8, 9, 10, 17
OK, PENDING, ACCESS_DENIED, SHARING_VIOLATION = 0, 0x103, 0xC0000022, 0xC0000043
LOCK_CONFLICT, INSUFFICIENT_RESOURCES = 0xC0000054, 0xC000009A
READ_WRITE, DELETE, SHARE_ALL, OPEN_IF, DIRECTORY = 3, 0x10000, 7, 3, 1
HEADER = 64
NEW_SOCKET = "from socket import *; s = socket(); send_fds(socket(fileno=0), [b'.'], [s.fileno()])"


def socket_outside(c):
    mine, theirs = socket.socketpair()
    with mine, theirs:
        subprocess.run(c.argv(sys.executable, "-ESc", NEW_SOCKET), stdin=theirs, check=True, timeout=60)
        return socket.socket(fileno=socket.recv_fds(mine, 1, 1)[1][0])


class Connection:
    """Logged in on node k; the requests about a file are about the one that was opened last"""

    def __init__(self, c, k, share=smbd.SHARE):
        self.host, self.socket = c.address(k), socket_outside(c)
        self.message_id = self.session = self.tree = 0
        self.socket.settimeout(300)
        self.socket.connect((self.host, 445))
        self.stream = self.socket.makefile("rb")
        assert self.request(NEGOTIATE, struct.pack("<HHHHI16sQH", 36, 1, 1, 0, 0, os.urandom(16), 0, 0x300)) == OK
        self.log_in()
        assert share is None or self.tree_connect(share) == OK

    def log_in(self):
        settings, user, token = param.LoadParm(), credentials.Credentials(), b""
        settings.load("/dev/null")
        user.guess(settings)
        user.parse_string(smbd.CREDENTIALS)
        ntlm = gensec.Security.start_client({"lp_ctx": settings, "target_hostname": "cluster"})
        ntlm.set_credentials(user)
        ntlm.start_mech_by_name("ntlmssp")
        for _ in "negotiate", "authenticate":
            token = ntlm.update(token)[1]
            status = self.request(SESSION_SETUP, struct.pack("<HBBIIHHQ", 25, 0, 1, 0, 0, HEADER + 24, len(token), 0) +
                                  token)
            self.session, token = struct.unpack_from("<Q", self.reply, 40)[0], self.reply[HEADER + 8:]
        assert status == OK, hex(status)

    def request(self, command, body):
        message = struct.pack("<4sHHIHHIIQIIQ16x", b"\xfeSMB", HEADER, 1, 0, command, 8, 0, 0, self.message_id, 0,
                              self.tree, self.session) + body
        self.socket.sendall(struct.pack(">I", len(message)) + message)
        self.message_id += 1
        while True:
            length = self.stream.read(4)
            if not length:
                raise ConnectionResetError("smbd has ended")
            self.reply = self.stream.read(int.from_bytes(length, "big"))
            status, = struct.unpack_from("<I", self.reply, 8)
            if status != PENDING:
                return status

    def disconnect(self):
        self.stream.close()
        self.socket.close()

    def tree_connect(self, share):
        path = f"\\\\{self.host}\\{share}".encode("utf-16le")
        status = self.request(TREE_CONNECT, struct.pack("<HHHH", 9, 0, HEADER + 8, len(path)) + path)
        self.tree, = struct.unpack_from("<I", self.reply, 36)
        return status

    def open(self, name, sharing=SHARE_ALL, access=READ_WRITE, options=0):
        name = name.encode("utf-16le")
        status = self.request(CREATE, struct.pack("<HBBI16xIIIIIHHII", 57, 0, 0, 2, access, 0, sharing, OPEN_IF,
                                                  options, HEADER + 56, len(name), 0, 0) + name)
        if status == OK:
            self.file = self.reply[HEADER + 64:HEADER + 80]
        return status

    def close(self):
        return self.request(CLOSE, struct.pack("<HHI", 24, 0, 0) + self.file)

    def lock(self, offset, length):
        """Exclusive; it fails at once"""
        return self.request(LOCK, struct.pack("<HHI16sQQII", 48, 1, 0, self.file, offset, length, 0x12, 0))

    def write(self, data):
        return self.request(WRITE, struct.pack("<HHIQ16s16x", 49, HEADER + 48, len(data), 0, self.file) + data)

    def read(self, length):
        """The data"""
        assert self.request(READ, struct.pack("<HBBIQ16s17x", 49, HEADER + 16, 0, length, 0, self.file)) == OK
        return self.reply[HEADER + 16:]

    def rename(self, name):
        name = name.encode("utf-16le")
        info = struct.pack("<16xI", len(name)) + name
        return self.request(SET_INFO, struct.pack("<HBBIH6x16s", 33, 1, 10, len(info), HEADER + 32, self.file) + info)
