# SPDX-License-Identifier: GPL-3.0-or-later
"""The functions of Samba's SMB2 client that its Python bindings use, but do not offer.

No public interface of Samba 4.17 to 4.25 can take a byte-range lock or receive an oplock break over SMB2: libsmbclient
has neither, the bindings receive breaks only over SMB1, and smbclient locks only with SMB1's POSIX extensions.
smbtorture has both, but only within fixed tests.

So the bindings log in, and the requests go through the smb2cli functions of the library that they have loaded. It signs
and encrypts them. The library is private to Samba, so this file uses only functions with plain arguments, and only the
first member of two structures. Their prototypes, in Samba's header of smbXcli_base, are the same from 4.17 to 4.25,
except that smb2cli_create_recv() got a last argument, which older versions ignore. All of this runs in workers, whose
crash is reported as "unknown".
"""
from __future__ import annotations

import ctypes
import functools
from ctypes import c_bool, c_char_p, c_int, c_long, c_uint8, c_uint16, c_uint32, c_uint64, c_void_p
from typing import Any

from .smb_conf import SMB_PORT


class Status(ctypes.Structure):
    """NTSTATUS"""
    _fields_ = [("v", c_uint32)]


P = c_void_p
VISITOR = ctypes.CFUNCTYPE(None, P, c_int, c_int, c_int, P)
REQUEST = [P, P, P, c_uint32, P, P]     # memory, event loop, connection, timeout, session, tree
FILE_ID = [c_uint64, c_uint64]
RAW = [P, P, P, c_uint16, c_uint32, c_uint32, c_uint32, P, P, c_char_p, c_uint16, P, c_uint32, c_uint32]

PROTOTYPES: dict[str, tuple[Any, list]] = {
    "_talloc_free": (c_int, [P, c_char_p]),
    "_talloc_stackframe": (P, [c_char_p]),
    "gencache_set": (c_bool, [c_char_p, c_char_p, c_long]),
    "nt_errstr": (c_char_p, [Status]),
    "smb2cli_close_recv": (Status, [P]),
    "smb2cli_close_send": (P, [*REQUEST, c_uint16, *FILE_ID]),
    "smb2cli_create_recv": (Status, [P, P, P, P, P, P, P]),
    "smb2cli_create_send": (P, [*REQUEST, c_char_p, c_uint8, *[c_uint32] * 6, P]),
    "smb2cli_query_directory_recv": (Status, [P, P, P, P]),
    "smb2cli_query_directory_send": (P, [*REQUEST, c_uint8, c_uint8, c_uint32, *FILE_ID, c_char_p, c_uint32]),
    "smb2cli_read_recv": (Status, [P, P, P, P]),
    "smb2cli_read_send": (P, [*REQUEST, c_uint32, c_uint64, *FILE_ID, c_uint64, c_uint64]),
    "smb2cli_req_create": (P, RAW),
    "smb2cli_req_recv": (Status, [P, P, P, P, ctypes.c_size_t]),
    "smb2cli_req_send": (P, RAW),
    "smb2cli_session_current_id": (c_uint64, [P]),
    "smb2cli_tcon_recv": (Status, [P]),
    "smb2cli_tcon_send": (P, [*REQUEST, c_uint16, c_char_p]),
    "smb2cli_tdis_recv": (Status, [P]),
    "smb2cli_tdis_send": (P, REQUEST),
    "smb2cli_write_recv": (Status, [P, P]),
    "smb2cli_write_send": (P, [*REQUEST, c_uint32, c_uint64, *FILE_ID, c_uint32, c_uint32, c_char_p]),
    "smbXcli_conn_dfs_supported": (c_bool, [P]),
    "smbXcli_conn_disconnect": (None, [P, Status]),
    "smbXcli_conn_is_connected": (c_bool, [P]),
    "smbXcli_req_set_pending": (c_bool, [P]),
    "smbXcli_session_is_guest": (c_bool, [P]),
    "smbXcli_tcon_create": (P, [P]),
    "smbXcli_tcon_is_dfs_share": (c_bool, [P]),
    "talloc_get_name": (c_char_p, [P]),
    "talloc_named_const": (P, [P, ctypes.c_size_t, c_char_p]),
    "talloc_report_depth_cb": (None, [P, c_int, c_int, VISITOR, P]),
    "tevent_context_init": (P, [P]),
    "_tevent_loop_once": (c_int, [P, c_char_p]),
    "tevent_req_is_in_progress": (c_bool, [P]),
}
HERE = b"cotdb verify"      # for Samba's debugging, in place of a source line


@functools.lru_cache(maxsize=None)
def library() -> ctypes.CDLL:
    """Raises ImportError without the bindings, and AttributeError if a function is missing."""
    from samba.samba3 import libsmb_samba_cwrapper
    found = ctypes.CDLL(libsmb_samba_cwrapper.__file__)     # dlsym() also searches the libraries that it needs
    for name, (result, arguments) in PROTOTYPES.items():
        function = getattr(found, name)
        function.restype, function.argtypes = result, arguments
    found._talloc_stackframe(HERE)
    return found


@functools.lru_cache(maxsize=None)
def event_loop() -> int:
    return library().tevent_context_init(None)


def free(pointer: int) -> None:
    library()._talloc_free(pointer, HERE)


def status_name(code: int) -> str:
    return library().nt_errstr(Status(code)).decode()


def version() -> tuple[int, ...]:
    import samba
    return tuple(int(number) for number in samba.version.split(".")[:2])


def has_transports() -> bool:
    return version() >= (4, 23)


def state_of(binding: object) -> c_void_p:
    """A Conn of the bindings begins with a pointer to its cli_state, which it owns."""
    return P.from_address(id(binding) + object.__basicsize__)


def connect(host: str, port: int, settings: object, credentials: object) -> object:
    """A Conn to IPC$; raises NTSTATUSError. From Samba 4.23 on, the bindings take the port from the settings. Before,
    they know only the usual ones (py_cli_state_init()), so an empty Conn gets its cli_state from the function behind
    them. That has one more argument from 4.21 on (source3/libsmb/proto.h)."""
    from samba import NTSTATUSError
    from samba.samba3.libsmb_samba_internal import Conn
    if port == SMB_PORT or has_transports():
        return Conn(host, "IPC$", settings, credentials)
    lib, binding = library(), Conn.__new__(Conn)
    pointer_of = ctypes.PYFUNCTYPE(P, ctypes.py_object)(("_pytalloc_get_ptr", lib))     # it needs the GIL
    lib.cli_full_connection_creds.restype = Status
    memory = [None] if version() >= (4, 21) else []
    code = lib.cli_full_connection_creds(*memory, ctypes.byref(state_of(binding)), b"myname", host.encode(), None, port,
                                         b"IPC$", b"?????", P(pointer_of(credentials)), 0).v
    if code:
        raise NTSTATUSError(code, status_name(code))
    return binding


def connection_parts(binding: object) -> tuple[int, int]:
    """The connection and the session of a Conn, which owns them. The layout of its cli_state changes, so the members
    are found by the type names that talloc keeps."""
    lib, state = library(), state_of(binding).value
    if lib.talloc_get_name(state) != b"struct cli_state":
        raise TypeError("this version of Samba's Python bindings is not supported")
    children: list[int] = []
    lib.talloc_report_depth_cb(state, 0, 1, VISITOR(lambda child, *_: children.append(child)), None)
    (connection,) = {child for child in children if lib.talloc_get_name(child) == b"struct smbXcli_conn"}
    (session,) = {child for child in children if lib.talloc_get_name(child) == b"struct smbXcli_session"
                  and lib.smb2cli_session_current_id(child)}        # the other one is for SMB1
    return connection, session
