# SPDX-License-Identifier: GPL-3.0-or-later
"""terminal_server.py: a client with two sessions on one connection, each with many open files."""
import os
import struct
import time

from harness import PATIENCE, say
from smb import Samba, smbd
from smb2 import OK, sockets_outside
import smb3     # of the sandbox, which smb.py knows the way to
from holder import KEPT_S, PERSISTENT, PLAIN

FILES = 20, 500     # of each session; closing the second one's takes smbd longer than an address takes to move


class SharedConnection(smb3.Connection):
    def call(self, command: int, body: bytes) -> int:
        """Only the first login negotiates."""
        return OK if command == smb3.NEGOTIATE and self.message_id else super().call(command, body)


class Session:
    def __init__(self, files: int) -> None:
        self.session_id = self.tree_id = 0
        self.handles = {os.urandom(16): b"" for _ in range(files)}      # by a key that is name, guid and lease key


class TerminalServer:
    def __init__(self, c: Samba, address: str, share: str, kind: str) -> None:
        self.address, self.share, self.kind, self.guid = address, share, kind, os.urandom(16)
        self.sockets, self.flags = sockets_outside(c, 16), smb3.PERSISTENT * (kind == PERSISTENT)
        self.smb, self.sessions = self.dial(), [Session(files) for files in FILES]
        for session in self.sessions:
            self.log_in(session)
            for key in session.handles:
                status, session.handles[key] = self.create(key, b"DH2Q",
                                                           struct.pack("<II8x16s", KEPT_S * 1000, self.flags, key))
                assert status == OK and (kind == PLAIN or self.smb.granted(b"DH2Q"))

    def dial(self) -> SharedConnection:
        until = time.monotonic() + 30 * PATIENCE
        while True:
            try:
                return SharedConnection(self.address, next(self.sockets), smb3.WINDOWS_SILENCE_S)
            except OSError:
                assert time.monotonic() < until, "the address serves again"
                time.sleep(0.05)

    def log_in(self, session: Session) -> None:
        self.smb.session_id = self.smb.tree_id = 0
        assert self.smb.log_in(smbd.USER, smbd.PASSWORD, self.share, self.guid, session.session_id) == OK
        session.session_id, session.tree_id = self.smb.session_id, self.smb.tree_id

    def use(self, session: Session) -> None:
        self.smb.session_id, self.smb.tree_id = session.session_id, session.tree_id

    def create(self, key: bytes, context: bytes, data: bytes) -> tuple[int, bytes]:
        contexts = {context: data, b"RqLs": struct.pack("<16sI12x", key, smb3.ALL_LEASES)}
        is_plain = self.kind == PLAIN and context == b"DH2Q"
        return self.smb.open(key.hex(), smb3.SHARE_NONE, contexts={} if is_plain else contexts)

    def refused(self, session: Session, keys: list[bytes]) -> list[bytes]:
        """Tries once to reclaim each of them"""
        self.use(session)
        left = []
        for key in keys:
            status, handle = self.create(key, b"DH2C", struct.pack("<16s16sI", session.handles[key], key, self.flags))
            if status:
                left.append(key)
            else:
                session.handles[key] = handle
        return left

    def reclaim(self) -> str:
        """Whether it gets all its handles back over a new connection: "yes", "if it retries" or "no". It begins with
        the older session, as smbd does when it ends them."""
        self.smb.socket.close()
        self.smb, left = self.dial(), {}
        for session in self.sessions:
            self.log_in(session)
            left[session] = self.refused(session, list(session.handles))
        if not (count := sum(map(len, left.values()))):
            return "yes"
        say(f"{self.kind}: {count} of {sum(FILES)} reclaims are refused")
        until = time.monotonic() + (2 if self.kind == PLAIN else 10 * PATIENCE)
        while any(left.values()) and time.monotonic() < until:
            time.sleep(0.2)
            left = {session: self.refused(session, keys) for session, keys in left.items()}
        return "no" if any(left.values()) else "if it retries"

    def works(self) -> bool:
        """Over the connection that it has"""
        try:
            for session in self.sessions:
                self.use(session)
                if any(self.smb.write(handle, 0, b"data") for handle in session.handles.values()):
                    return False
        except OSError:
            return False
        return True

    def end(self) -> None:
        for session in self.sessions:
            self.use(session)
            for handle in session.handles.values():
                self.smb.close(handle)
        self.smb.socket.close()
