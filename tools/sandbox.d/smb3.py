# SPDX-License-Identifier: GPL-3.0-or-later
"""smb3.py: as much of an SMB 3.0 client ([MS-SMB2]) as it takes to open, lock, read and write. Samba's Python binding
has neither byte-range locks nor durable handles. A request returns the server's status, or raises OSError. It waits
however long that takes, unless the connection has a limit for silence, as those of Windows and macOS have."""
import contextlib
import functools
import os
import socket
import struct
from collections.abc import Callable, Iterator

from samba import credentials, gensec, param

NEGOTIATE, SESSION_SETUP, TREE_CONNECT, TREE_DISCONNECT, CREATE, CLOSE, FLUSH = 0, 1, 3, 4, 5, 6, 7
READ, WRITE, LOCK, ECHO, QUERY_DIRECTORY, SET_INFO = 8, 9, 10, 13, 14, 17
SUCCESS, PENDING, MORE_PROCESSING_REQUIRED = 0, 0x103, 0xC0000016
SHARING_VIOLATION, LOCK_CONFLICT, LOCK_NOT_GRANTED = CONFLICTS = 0xC0000043, 0xC0000054, 0xC0000055
END_OF_FILE, DELETE_PENDING = 0xC0000011, 0xC0000056
FILE_NOT_AVAILABLE = 0xC0000467     # it is kept for a client that is away
SHARE_NONE, SHARE_ALL, DELETE_ON_CLOSE = 0, 7, 0x1000
READ_AND_WRITE, OPEN_IF, IMPERSONATION, DIALECT = 3, 3, 2, 0x300
EXCLUSIVE_AT_ONCE, UNLOCK = 0x12, 4
CAPABILITIES = 0x12                 # leases and persistent handles
WITH_LEASE, ALL_LEASES, PERSISTENT = 0xFF, 7, 2
UNASKED = 2 ** 64 - 1               # the message id with which the server breaks a lease
HEADER = struct.Struct("<4sHHIHHIIQIIQ16x")
CONTEXT = struct.Struct("<IHH2xHI4s4x")
WITH_IDS, ENTRY = 37, struct.Struct("<I56xI32xQ")       # FileIdBothDirectoryInformation
PORT, CONNECT_S = 445, 2
# The kernel of a node that is paused still acknowledges, so this ends only connections to nodes that are off
TCP_OPTIONS = {socket.TCP_USER_TIMEOUT: 8000,       # type: ignore[attr-defined]  # older type stubs lack it
               socket.TCP_KEEPIDLE: 2, socket.TCP_KEEPINTVL: 1, socket.TCP_NODELAY: 1}
# How long a request may go unanswered before the client gives up the connection. Windows: SessTimeout, the Request
# Expiration Timer of [MS-SMB2] 3.2.2.1, from Microsoft's article "SMB 2.x and SMB 3.0 Timeouts in Windows". macOS:
# max_resp_timeout with a server that has leases, which is SMB_RESP_TIMO_W_LEASING in Apple's SMBClient-494.
WINDOWS_SILENCE_S, MACOS_SILENCE_S = 60, 45


@functools.cache
def settings() -> param.LoadParm:
    """Samba's defaults, whatever this machine's smb.conf says"""
    defaults = param.LoadParm()
    defaults.load("/dev/null")
    os.unsetenv("SMB_CONF_PATH")        # load() has set it, for all programs that this one starts
    return defaults


def contexts_packed(contexts: dict[bytes, bytes]) -> bytes:
    """The contexts of a CREATE request, by their names of four letters"""
    packed = b""
    for left, (name, data) in zip(range(len(contexts) - 1, -1, -1), contexts.items()):
        padded = data + bytes(-len(data) % 8 if left else 0)
        packed += CONTEXT.pack(CONTEXT.size + len(padded) if left else 0, 16, 4, CONTEXT.size, len(data), name) + padded
    return packed


class Connection:
    def __init__(self, host: str, unconnected: socket.socket | None = None, silence_s: float | None = None) -> None:
        """unconnected: a socket of another network namespace. silence_s: if the server sends nothing for that long
        while an answer is due, the connection is reset, and the request raises OSError. Real clients wait longer after
        an interim answer; here it only starts that time anew."""
        self.silence_s = silence_s
        self.host, self.message_id, self.session_id, self.tree_id = host, 0, 0, 0
        self.body = b""         # of the last answer
        self.socket = unconnected or socket.socket()
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for option, value in TCP_OPTIONS.items():
            self.socket.setsockopt(socket.IPPROTO_TCP, option, value)
        self.socket.settimeout(CONNECT_S)
        try:
            self.socket.connect((host, PORT))
        except OSError:
            self.socket.close()
            raise
        self.socket.settimeout(silence_s)

    def reset(self) -> None:
        """Ends the connection with an RST"""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.socket.close()

    @contextlib.contextmanager
    def reset_on_silence(self) -> Iterator[None]:
        try:
            yield
        except socket.timeout:
            if self.silence_s is not None:
                self.reset()
            raise

    def receive(self, size: int) -> bytes:
        data = b""
        with self.reset_on_silence():
            while len(data) < size:
                if not (more := self.socket.recv(size - len(data))):
                    raise ConnectionResetError("the server has closed the connection")
                data += more
        return data

    def call(self, command: int, body: bytes) -> int:
        message = HEADER.pack(b"\xfeSMB", HEADER.size, 1, 0, command, 1, 0, 0, self.message_id, 0, self.tree_id,
                              self.session_id) + body
        self.message_id += 1
        with self.reset_on_silence():
            self.socket.sendall(len(message).to_bytes(4, "big") + message)
        status, message_id = PENDING, UNASKED
        while status == PENDING or message_id == UNASKED:
            answer = self.receive(int.from_bytes(self.receive(4), "big"))
            _, _, _, status, *_, message_id, _, tree_id, session_id = HEADER.unpack_from(answer)
        if command == TREE_CONNECT:
            self.tree_id = tree_id
        self.session_id, self.body = session_id, answer[HEADER.size:]
        return status

    def log_in(self, user: str, password: str, share: str | None, guid: bytes = b"", previous_session: int = 0) -> int:
        """A client that comes back has the same guid, and names its previous session, so that the server ends that."""
        if status := self.call(NEGOTIATE, struct.pack("<HHHHI16sQH", 36, 1, 1, 0, CAPABILITIES, guid or os.urandom(16),
                                                      0, DIALECT)):
            return status
        who = credentials.Credentials()
        who.guess(settings())
        who.parse_string(user)      # USER or DOMAIN/USER
        who.set_password(password)
        ntlm = gensec.Security.start_client({"lp_ctx": settings(), "target_hostname": "cluster"})
        ntlm.set_credentials(who)
        ntlm.start_mech_by_name("ntlmssp")
        status, challenge = MORE_PROCESSING_REQUIRED, b""
        while status == MORE_PROCESSING_REQUIRED:
            token = ntlm.update(challenge)[1]
            status = self.call(SESSION_SETUP, struct.pack("<HBBIIHHQ", 25, 0, 1, 0, 0, HEADER.size + 24, len(token),
                                                          previous_session) + token)
            challenge = self.body[8:]
        return self.tree_connect(share) if share and not status else status

    def tree_connect(self, share: str) -> int:
        path = f"\\\\{self.host}\\{share}".encode("utf-16le")
        return self.call(TREE_CONNECT, struct.pack("<HHHH", 9, 0, HEADER.size + 8, len(path)) + path)

    def tree_disconnect(self) -> int:
        return self.call(TREE_DISCONNECT, struct.pack("<HH", 4, 0))

    def open(self, name: str, sharing: int, access: int = READ_AND_WRITE, options: int = 0,
             contexts: dict[bytes, bytes] | None = None, oplock: int = 0) -> tuple[int, bytes]:
        """The status, and the handle"""
        level = WITH_LEASE if b"RqLs" in (contexts or {}) else oplock
        path, start = name.encode("utf-16le"), HEADER.size + 56
        padded, extra = path + bytes(-len(path) % 8 if path else 8), contexts_packed(contexts or {})
        status = self.call(CREATE, struct.pack(
            "<HBBI16xIIIIIHHII", 57, 0, level, IMPERSONATION, access, 0, sharing,
            OPEN_IF, options, start, len(path), start + len(padded) if extra else 0, len(extra)) + padded + extra)
        return status, self.body[64:80]

    def granted(self, name: bytes) -> bytes | None:
        """The data of that context in the answer to an open that has just succeeded"""
        offset, length = struct.unpack_from("<II", self.body, 80)
        rest = self.body[offset - HEADER.size:][:length]
        while rest:
            following, _, _, start, length, found = CONTEXT.unpack_from(rest)
            if found == name:
                return rest[start:start + length]
            rest = rest[following:] if following else b""
        return None

    def close(self, handle: bytes) -> int:
        return self.call(CLOSE, struct.pack("<HHI16s", 24, 0, 0, handle))

    def lock(self, handle: bytes, offset: int, flags: int = EXCLUSIVE_AT_ONCE, length: int = 1) -> int:
        return self.call(LOCK, struct.pack("<HHI16sQQII", 48, 1, 0, handle, offset, length, flags, 0))

    def write(self, handle: bytes, offset: int, data: bytes) -> int:
        return self.call(WRITE, struct.pack("<HHIQ16s16x", 49, HEADER.size + 48, len(data), offset, handle) + data)

    def flush(self, handle: bytes) -> int:
        return self.call(FLUSH, struct.pack("<HHI16s", 24, 0, 0, handle))

    def read(self, handle: bytes, offset: int, length: int) -> tuple[int, bytes]:
        """The status, and the data: 64 KiB at most"""
        status = self.call(READ, struct.pack("<HBBIQ16s17x", 49, HEADER.size + 16, 0, length, offset, handle))
        return status, b"" if status else self.body[16:]

    def rename(self, handle: bytes, name: str) -> int:
        path = name.encode("utf-16le")
        info = struct.pack("<16xI", len(path)) + path
        return self.call(SET_INFO, struct.pack("<HBBIH6x16s", 33, 1, 10, len(info), HEADER.size + 32, handle) + info)

    def entries(self, handle: bytes, again: bool = False) -> tuple[int, dict[str, int]]:
        """The status, and the ids of a directory's next files by their names"""
        status = self.call(QUERY_DIRECTORY, struct.pack("<HBBI16sHHI2s", 33, WITH_IDS, again, 0, handle,
                                                        HEADER.size + 32, 2, 65536, b"*"))
        found, rest = {}, b"" if status else self.body[8:]
        while rest:
            following, length, file_id = ENTRY.unpack_from(rest)
            found[rest[ENTRY.size:][:length].decode("utf-16le")] = file_id
            rest = rest[following:] if following else b""
        return status, found

    def echo(self) -> int:
        return self.call(ECHO, struct.pack("<HH", 4, 0))


def logged_in(dial: Callable[[], Connection], login: str, share: str, guid: bytes = b"", previous_session: int = 0,
              answer_s: float | None = None) -> Connection | None:
    """One attempt of a client that reconnects. None if there is no server, or it refuses USER%PASSWORD. answer_s
    is for a connection without a limit of its own."""
    user, _, password = login.partition("%")
    with contextlib.suppress(OSError), contextlib.ExitStack() as undo:
        smb = dial()
        undo.enter_context(smb.socket).settimeout(smb.silence_s or answer_s)
        if not smb.log_in(user, password, share, guid, previous_session):
            undo.pop_all()
            return smb
    return None
