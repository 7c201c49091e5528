# SPDX-License-Identifier: GPL-3.0-or-later
"""Sessions, shares and files, on top of Samba's client library. Every request has a timeout. For workers only."""
from __future__ import annotations

import contextlib
import ctypes
import os
import secrets
import struct
import tempfile
import time
from ctypes import byref, c_uint32, c_uint64, c_void_p
from typing import Any

from .samba_library import (HERE, Status, connect, connection_parts, event_loop, free, has_transports, library,
                            status_name)
from .workers import bounded

# From [MS-SMB2] 2.2
READ, WRITE, DELETE = 0x1, 0x2, 0x10000
SHARE_NONE, SHARE_DELETE, SHARE_ALL = 0, 4, 7
OPEN, CREATE = 1, 2
DIRECTORY, NON_DIRECTORY, DELETE_ON_CLOSE = 0x1, 0x40, 0x1000
OPLOCK_NONE, OPLOCK_BATCH = 0, 9
IMPERSONATION, NAMES_INFORMATION = 2, 12
COMMAND_LOCK, COMMAND_BREAK = 0x0A, 0x12
LOCK_NOW, UNLOCK = 0x12, 0x4

TIMEOUT, DISCONNECTED = "NT_STATUS_IO_TIMEOUT", "NT_STATUS_CONNECTION_DISCONNECTED"
DENIED, NOT_FOUND = "NT_STATUS_ACCESS_DENIED", "NT_STATUS_OBJECT_NAME_NOT_FOUND"
GUEST = "logged in as guest"
LOCAL_DISCONNECT = 0xC000013B
NUMBER = struct.Struct("<Q")    # all that most test files contain


class SmbError(Exception):
    def __init__(self, status: str, address: str) -> None:
        super().__init__(status, address)
        self.status, self.address = status, address


def encoded(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def file_name() -> str:
    return f"cotdb-verify-{secrets.token_hex(8)}.tmp"


class Account:
    """Who logs in. The client has a configuration of its own, so that it shares no files with this node's Samba."""

    def __init__(self, directory: str, server_name: str, workgroup: str, realm: str, port: int,
                 timeout_ms: int) -> None:
        from samba import credentials
        from samba.samba3 import param
        self.directory, self.server_name, self.timeout_ms = directory, server_name, timeout_ms
        self.port, self.uses_kerberos, self.pid = port, False, 0
        with open(directory + "/smb.conf", "w", encoding="utf-8", errors="surrogateescape") as f:
            f.write(f"[global]\nworkgroup = {workgroup}\nrealm = {realm}\nclient min protocol = SMB2_02\n")
            f.write(f"{'client smb transports' if has_transports() else 'smb ports'} = {port}\n")
            for name in "lock directory", "state directory", "cache directory", "private dir":
                f.write(f"{name} = {directory}\n")
        self.settings = param.get_context()
        self.settings.load(directory + "/smb.conf")
        self.credentials = credentials.Credentials()
        self.credentials.set_conf(self.settings)

    def host(self, address: str) -> str:
        """What the bindings connect to. Kerberos needs the cluster's name, which all nodes share, and the bindings
        take no address beside it. So this process gets a name cache of its own, which says where that name is."""
        if not self.uses_kerberos:
            return address
        if self.pid != os.getpid():
            self.pid = os.getpid()
            self.settings.set("lock directory", tempfile.mkdtemp(dir=self.directory))
        entry = f"[{address}]:0" if ":" in address else f"{address}:0"
        if not library().gencache_set(encoded(f"NBT/{self.server_name.upper()}#20"), entry.encode(),
                                      int(time.time()) + 86400):
            raise OSError("cannot write the client's name cache")
        return self.server_name


class Request:
    """A request that has been sent. It keeps its arguments, because the library may still read them."""

    def __init__(self, session: Session, kind: str, *arguments: Any) -> None:
        session.check()
        self.session, self.kind, self.arguments = session, kind, arguments
        self.memory = library().talloc_named_const(session.memory, 0, HERE)
        function = getattr(library(), f"smb2cli_{kind}_send")
        self.pointer = function(self.memory, event_loop(), session.connection, *arguments)
        if not self.pointer:
            raise MemoryError

    def is_pending(self) -> bool:
        return library().tevent_req_is_in_progress(self.pointer)

    def finish(self, *results: Any) -> None:
        """Waits for the answer. Results that the library allocates last until the session's next finish()."""
        session = self.session
        session.check()
        while self.is_pending():
            events_wait()
        code = getattr(library(), f"smb2cli_{self.kind}_recv")(self.pointer, *results).v
        free(self.pointer)
        free(session.last_answer)
        session.last_answer = self.memory
        if code:
            status = status_name(code)
            if status == TIMEOUT or not library().smbXcli_conn_is_connected(session.connection):
                session.close()
            raise SmbError(status, session.address)


def events_wait() -> None:
    if library()._tevent_loop_once(event_loop(), HERE):
        raise OSError("the event loop of Samba's client library has failed")


class Session:
    """A connection on which the user is logged in. When it ends, smbd closes its files."""

    def __init__(self, account: Account, address: str) -> None:
        from samba import NTSTATUSError
        lib = library()
        self.address, self.timeout_ms, self.host = address, account.timeout_ms, account.host(address)
        try:
            with bounded(account.timeout_ms / 1000):
                self.binding = connect(self.host, account.port, account.settings, account.credentials)
        except NTSTATUSError as e:
            raise SmbError(status_name(e.args[0]), address) from None
        self.connection, self.pointer = connection_parts(self.binding)
        self.memory = lib.talloc_named_const(None, 0, HERE)
        self.last_answer = self.next_break = None
        if lib.smbXcli_session_is_guest(self.pointer):
            self.close()
            raise SmbError(GUEST, address)
        self.break_expect()

    def is_open(self) -> bool:
        return self.binding is not None

    def check(self) -> None:
        if not self.is_open():
            raise SmbError(DISCONNECTED, self.address)

    def close(self) -> None:
        if self.is_open():
            free(self.memory)
            library().smbXcli_conn_disconnect(self.connection, Status(LOCAL_DISCONNECT))
            self.binding = None

    def break_expect(self) -> None:
        """The library hands a break to a pending request that was never sent. Without one, it disconnects."""
        free(self.next_break)
        self.next_break = library().smb2cli_req_create(self.memory, event_loop(), self.connection, COMMAND_BREAK,
                                                       0, 0, 0, None, None, None, 0, None, 0, 0)
        library().smbXcli_req_set_pending(self.next_break)

    def break_wait(self, cause: Request) -> bool:
        """Whether an oplock break arrives before that request of another session is answered or times out."""
        lib = library()
        while lib.tevent_req_is_in_progress(self.next_break):
            if not cause.is_pending():
                return False
            events_wait()
        code = lib.smb2cli_req_recv(self.next_break, None, None, None, 0).v
        if code:
            self.close()
            raise SmbError(status_name(code), self.address)
        self.break_expect()
        return True


class Tree:
    """A directory in a share"""

    def __init__(self, session: Session, share: str, directory: str) -> None:
        lib = library()
        session.check()
        self.session, self.pointer = session, lib.smbXcli_tcon_create(session.memory)
        self.send("tcon", 0, encoded(f"\\\\{session.host}\\{share}")).finish()
        is_dfs = lib.smbXcli_conn_dfs_supported(session.connection) and lib.smbXcli_tcon_is_dfs_share(self.pointer)
        self.path = [session.host, share] * is_dfs + [part for part in directory.split("/") if part]

    def send(self, kind: str, *arguments: Any) -> Request:
        return Request(self.session, kind, self.session.timeout_ms, self.session.pointer, self.pointer, *arguments)

    def close(self) -> None:
        with contextlib.suppress(SmbError):
            self.send("tdis").finish()
            free(self.pointer)

    def open_send(self, name: str, access: int = READ | WRITE, sharing: int = SHARE_ALL, disposition: int = OPEN,
                  options: int = NON_DIRECTORY, oplock: int = OPLOCK_NONE) -> Request:
        path = "\\".join(self.path + [name] * bool(name))
        return self.send("create", encoded(path), oplock, IMPERSONATION, access, 0, sharing, disposition, options, None)

    def open(self, name: str, **how: int) -> File:
        return File(self, self.open_send(name, **how))

    def create(self, name: str, access: int = READ | WRITE, **how: int) -> File:
        """A file that did not exist. smbd deletes it when it is closed, also if this process is killed."""
        return self.open(name, access=access | DELETE, disposition=CREATE, options=NON_DIRECTORY | DELETE_ON_CLOSE,
                         **how)

    def remove(self, name: str) -> None:
        self.open(name, access=DELETE, options=NON_DIRECTORY | DELETE_ON_CLOSE).close()

    def list(self) -> None:
        """Reads the first few names."""
        with self.open("", access=READ, options=DIRECTORY) as directory:
            request = self.send("query_directory", NAMES_INFORMATION, 0, 0, *directory.id, b"*", 1024)
            request.finish(request.memory, byref(c_void_p()), byref(c_uint32()))


class File:
    """An open file. For all tests but the large transfer, it holds one number."""

    def __init__(self, tree: Tree, request: Request) -> None:
        persistent, volatile, returns = c_uint64(), c_uint64(), ctypes.create_string_buffer(1024)
        request.finish(byref(persistent), byref(volatile), returns, None, None, None)
        self.tree, self.id, self.is_closed = tree, (persistent.value, volatile.value), False
        self.oplock = returns.raw[0]    # struct smb_create_returns begins with it

    def __enter__(self) -> File:
        return self

    def __exit__(self, kind: type | None, *_: object) -> None:
        try:
            self.close()
        except SmbError:
            if kind is None:
                raise

    def close(self) -> None:
        self.tree.send("close", 0, *self.id).finish()
        self.is_closed = True

    def write_bytes(self, offset: int, data: bytes) -> int:
        """Returns how many were written"""
        written = c_uint32()
        self.tree.send("write", len(data), offset, *self.id, 0, 0, data).finish(byref(written))
        return written.value

    def read_bytes(self, offset: int, most: int) -> bytes:
        data, size = c_void_p(), c_uint32()
        request = self.tree.send("read", most, offset, *self.id, 0, 0)
        request.finish(request.memory, byref(data), byref(size))
        return ctypes.string_at(data, size.value)

    def write(self, number: int) -> None:
        self.write_bytes(0, NUMBER.pack(number))

    def read(self) -> int:
        """0 if the file is empty"""
        try:
            return int.from_bytes(self.read_bytes(0, NUMBER.size), "little")
        except SmbError as e:
            if e.status != "NT_STATUS_END_OF_FILE":
                raise
            return 0

    def command(self, number: int, body: bytes) -> None:
        session = self.tree.session
        Request(session, "req", number, 0, 0, session.timeout_ms, self.tree.pointer, session.pointer, body, len(body),
                None, 0, 0).finish(None, None, None, 0)

    def lock(self, flags: int = LOCK_NOW) -> None:
        """Locks the number exclusively, without waiting: [MS-SMB2] 2.2.26"""
        self.command(COMMAND_LOCK, struct.pack("<HHIQQQQII", 48, 1, 0, *self.id, 0, NUMBER.size, flags, 0))

    def unlock(self) -> None:
        self.lock(UNLOCK)

    def oplock_release(self) -> None:
        """Acknowledges a break: [MS-SMB2] 2.2.24.1"""
        self.command(COMMAND_BREAK, struct.pack("<HBBIQQ", 24, OPLOCK_NONE, 0, 0, *self.id))


def shares_list(account: Account, address: str) -> list[tuple[str, int]]:
    """The name and type of each share that a client sees when it browses: [MS-SRVS] 3.1.4.8"""
    from samba import NTSTATUSError, WERRORError
    from samba.dcerpc import srvsvc
    options = f"[target_hostname={account.server_name}]" if account.uses_kerberos else ""
    wanted = srvsvc.NetShareInfoCtr()
    wanted.level, wanted.ctr = 1, srvsvc.NetShareCtr1()
    try:
        pipe = srvsvc.srvsvc(f"ncacn_np:{address}{options}", account.settings, account.credentials)
        found = pipe.NetShareEnumAll(None, wanted, 0xFFFFFFFF, 0)[0]
    except (NTSTATUSError, WERRORError) as e:
        raise SmbError(e.args[1].rstrip("."), address) from None
    return [(share.name, share.type) for share in found.ctr.array or []]
