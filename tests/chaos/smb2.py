# SPDX-License-Identifier: GPL-3.0-or-later
"""smb2.py: as much of an SMB 3.0 client ([MS-SMB2]) as it takes to open, lock and write. Samba's Python binding has
no byte-range locks. A request returns the server's status, however long that takes, or raises OSError."""
import os, socket, struct

from samba import credentials, gensec, param

NEGOTIATE, SESSION_SETUP, TREE_CONNECT, CREATE, CLOSE, WRITE, LOCK, ECHO = 0, 1, 3, 5, 6, 9, 10, 13
SUCCESS, PENDING, MORE_PROCESSING_REQUIRED = 0, 0x103, 0xC0000016
CONFLICTS = 0xC0000043, 0xC0000054, 0xC0000055      # SHARING_VIOLATION, FILE_LOCK_CONFLICT, LOCK_NOT_GRANTED
SHARE_NONE, SHARE_ALL = 0, 7
READ_AND_WRITE, OPEN_IF, IMPERSONATION, DIALECT = 3, 3, 2, 0x300
EXCLUSIVE_AT_ONCE, UNLOCK = 0x12, 4
HEADER = struct.Struct("<4sHHIHHIIQIIQ16x")
PORT, CONNECT_S = 445, 2
# The kernel of a node that is paused still acknowledges, so this ends only connections to nodes that are off
TCP_OPTIONS = {socket.TCP_USER_TIMEOUT: 8000, socket.TCP_KEEPIDLE: 2, socket.TCP_KEEPINTVL: 1, socket.TCP_NODELAY: 1}

SETTINGS = param.LoadParm()
SETTINGS.load("/dev/null")


class Connection:
    def __init__(self, host):
        self.host, self.message_id, self.session_id, self.tree_id = host, 0, 0, 0
        self.body = b""         # of the last answer
        self.socket = socket.create_connection((host, PORT), CONNECT_S)
        self.socket.settimeout(None)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in TCP_OPTIONS.items():
            self.socket.setsockopt(socket.IPPROTO_TCP, option, value)

    def receive(self, size):
        data = b""
        while len(data) < size:
            if not (more := self.socket.recv(size - len(data))):
                raise ConnectionError("the server has closed the connection")
            data += more
        return data

    def call(self, command, body):
        message = HEADER.pack(b"\xfeSMB", HEADER.size, 1, 0, command, 1, 0, 0, self.message_id, 0, self.tree_id,
                              self.session_id) + body
        self.message_id += 1
        self.socket.sendall(len(message).to_bytes(4, "big") + message)
        status = PENDING
        while status == PENDING:
            answer = self.receive(int.from_bytes(self.receive(4), "big"))
            _, _, _, status, *_, tree_id, session_id = HEADER.unpack_from(answer)
        self.tree_id, self.session_id = self.tree_id or tree_id * (command == TREE_CONNECT), session_id
        self.body = answer[HEADER.size:]
        return status

    def log_in(self, user, password, share):
        if status := self.call(NEGOTIATE, struct.pack("<HHHHI16sQH", 36, 1, 1, 0, 0, os.urandom(16), 0, DIALECT)):
            return status
        who = credentials.Credentials()
        who.guess(SETTINGS)
        who.set_username(user)
        who.set_password(password)
        ntlm = gensec.Security.start_client({"lp_ctx": SETTINGS, "target_hostname": "cluster"})
        ntlm.set_credentials(who)
        ntlm.start_mech_by_name("ntlmssp")
        status, challenge = MORE_PROCESSING_REQUIRED, b""
        while status == MORE_PROCESSING_REQUIRED:
            token = ntlm.update(challenge)[1]
            status = self.call(SESSION_SETUP,
                               struct.pack("<HBBIIHHQ", 25, 0, 1, 0, 0, HEADER.size + 24, len(token), 0) + token)
            challenge = self.body[8:]
        path = f"\\\\{self.host}\\{share}".encode("utf-16le")
        return status or self.call(TREE_CONNECT, struct.pack("<HHHH", 9, 0, HEADER.size + 8, len(path)) + path)

    def open(self, name, sharing):
        """The status, and the handle"""
        path = name.encode("utf-16le")
        status = self.call(CREATE, struct.pack("<HBBI16xIIIIIHHII", 57, 0, 0, IMPERSONATION, READ_AND_WRITE, 0, sharing,
                                               OPEN_IF, 0, HEADER.size + 56, len(path), 0, 0) + path)
        return status, self.body[64:80]

    def close(self, handle):
        return self.call(CLOSE, struct.pack("<HHI16s", 24, 0, 0, handle))

    def lock(self, handle, offset, flags):
        """Of one byte"""
        return self.call(LOCK, struct.pack("<HHI16sQQII", 48, 1, 0, handle, offset, 1, flags, 0))

    def write(self, handle, offset, data):
        return self.call(WRITE, struct.pack("<HHIQ16s16x", 49, HEADER.size + 48, len(data), offset, handle) + data)

    def echo(self):
        return self.call(ECHO, struct.pack("<HH", 4, 0))
