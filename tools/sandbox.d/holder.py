# SPDX-License-Identifier: GPL-3.0-or-later
"""holder.py: an SMB client that keeps a file open while its connections come and go. When one is lost, it makes
another, reclaims its durable or persistent handle, and repeats the request. It never opens the file anew, so what it
still has afterwards, the server has kept.

    holder = Holder(lambda: smb3.Connection(address), "user%password", "share")
    holder.open("file", smb3.SHARE_NONE, PERSISTENT)
    holder.lock(0)
    holder.write(0, b"data")            # returns when it is written, on whichever node; or raises Lost

A Holder retries whatever the server refuses. An Impatient one is as strict as Windows and macOS are known to be.
"""
import os
import struct
import time
from collections.abc import Callable

import smb3

PLAIN, DURABLE, PERSISTENT = KINDS = "plain", "durable", "persistent"
KEPT_S = 300            # how long the server is asked to keep a handle; Samba's maximum
ANSWER_S = 60           # then the connection counts as lost
AGAIN_S = 0.2
ERRORS = 5              # with one request, each over a new connection


class Lost(Exception):
    """The handle is gone, or was not granted; the text says how"""


class Holder:
    attempts = ERRORS

    def __init__(self, dial: Callable[[], smb3.Connection], login: str, share: str,
                 report: Callable[[str], object] = lambda what: None) -> None:
        """dial: makes a connection, or raises OSError. report is called with "disconnected", "connected HOST", "denied
        STATUS" (a reclaim), "reclaimed" and "error STATUS"."""
        self.dial, self.login, self.share, self.report = dial, login, share, report
        # smbd denies a reclaim until the process that had the handle has ended
        self.denied_s: float = 60
        self.smb: smb3.Connection | None = None
        self.guid, self.session = os.urandom(16), 0
        self.name, self.kind, self.sharing = "", PLAIN, 0
        self.handle = self.file_guid = b""
        self.reclaims = 0

    def disconnect(self) -> None:
        if self.smb:
            self.smb.socket.close()
            self.smb = None
            self.report("disconnected")

    def connected(self, until: float) -> smb3.Connection:
        while not self.smb:
            if time.monotonic() > until:
                raise Lost(f"no server within {KEPT_S} s")
            self.smb = smb3.logged_in(self.dial, self.login, self.share, self.guid, self.session, ANSWER_S)
            if self.smb:
                self.session = self.smb.session_id
                self.report(f"connected {self.smb.host}")
            else:
                time.sleep(AGAIN_S)
        return self.smb

    def create(self, smb: smb3.Connection, context: bytes, data: bytes) -> tuple[int, bytes]:
        """Samba makes a handle durable only with a lease that lets the client keep it open."""
        lease = struct.pack("<16sI12x", self.file_guid, smb3.ALL_LEASES)
        return smb.open(self.name, self.sharing, contexts={} if self.kind == PLAIN else {context: data, b"RqLs": lease})

    def flags(self) -> int:
        return smb3.PERSISTENT * (self.kind == PERSISTENT)

    def open(self, name: str, sharing: int, kind: str) -> bool:
        """Returns whether the file is open. If not, the server may keep the file for KEPT_S all the same. Lost: the
        handle is of a lesser kind."""
        self.name, self.sharing, self.kind, self.file_guid = name, sharing, kind, os.urandom(16)
        smb = self.connected(time.monotonic() + KEPT_S)
        try:
            status, self.handle = self.create(smb, b"DH2Q", struct.pack("<II8x16s", KEPT_S * 1000, self.flags(),
                                                                        self.file_guid))
        except OSError:
            self.disconnect()
            return False
        if status:
            self.report(f"error {status:#x}")
            self.disconnect()
        elif kind != PLAIN and smb.granted(b"DH2Q") != struct.pack("<II", KEPT_S * 1000, self.flags()):
            self.close()
            raise Lost(f"no {kind} handle is granted")
        return not status

    def reclaim(self) -> smb3.Connection:
        if self.kind == PLAIN:
            raise Lost("its connection has ended")
        until, denied_at = time.monotonic() + KEPT_S, None
        while True:
            smb = self.connected(until)
            try:
                status, handle = self.create(smb, b"DH2C", struct.pack("<16s16sI", self.handle, self.file_guid,
                                                                       self.flags()))
            except OSError:
                self.disconnect()
                continue
            if not status:
                self.handle, self.reclaims = handle, self.reclaims + 1
                self.report("reclaimed")
                return smb
            self.report(f"denied {status:#x}")
            self.disconnect()
            denied_at = denied_at or time.monotonic()
            if time.monotonic() - denied_at >= self.denied_s:
                raise Lost(f"its reclaim is denied for {self.denied_s:g} s: {status:#x}")
            time.sleep(AGAIN_S)

    def ask(self, request: Callable[[smb3.Connection], int], *other_answers: int) -> int:
        """Repeats the request until the status is success, or one of the others"""
        errors = 0
        while errors < self.attempts:
            smb = self.smb or self.reclaim()
            try:
                if (status := request(smb)) in (smb3.SUCCESS, *other_answers):
                    return status
                self.report(f"error {status:#x}")
                errors += 1
            except OSError:
                pass
            self.disconnect()
        raise Lost(f"a request fails {errors} times: {status:#x}")

    def lock(self, offset: int) -> bool:
        """Locks a byte; False if it is locked already, as it may also be by a first try whose answer was lost"""
        return not self.ask(lambda smb: smb.lock(self.handle, offset), smb3.LOCK_NOT_GRANTED)

    def write(self, offset: int, data: bytes) -> None:
        self.ask(lambda smb: smb.write(self.handle, offset, data))

    def read(self, offset: int, length: int) -> bytes:
        data = b""

        def request(smb: smb3.Connection) -> int:
            nonlocal data
            status, data = smb.read(self.handle, offset, length)
            return status
        self.ask(request, smb3.END_OF_FILE)
        return data

    def close(self) -> None:
        """One try: after it nobody knows whether there is a handle to reclaim."""
        try:
            if self.smb and not self.smb.close(self.handle):
                return
        except OSError:
            pass
        self.disconnect()


class Impatient(Holder):
    """Resets a connection that is silent for silence_s, and takes the first refusal of a reclaim or another request as
    final. macOS tries each reclaim once: see smb2fs_reconnect() in Apple's SMBClient-494."""
    attempts = 1

    def __init__(self, dial: Callable[[], smb3.Connection], login: str, share: str,
                 report: Callable[[str], object] = lambda what: None, silence_s: float = smb3.MACOS_SILENCE_S) -> None:
        def dial_limited() -> smb3.Connection:
            smb = dial()
            smb.silence_s = silence_s
            return smb

        super().__init__(dial_limited, login, share, report)
        self.denied_s = 0
