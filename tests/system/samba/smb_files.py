# SPDX-License-Identifier: GPL-3.0-or-later
"""smb_files.py: files and directories through the sandbox's SMB client (smb3.py), with compound requests ([MS-SMB2]
3.2.4.1.4). The functions make requests, and Files.ask() sends them."""
import hashlib
import os
import struct
import sys

sys.path.append(os.path.dirname(os.path.realpath(__file__)) + "/../../../tools/sandbox.d")
import smb3  # noqa: E402
from smb3 import HEADER  # noqa: E402

LOGOFF, TREE_DISCONNECT, QUERY_DIRECTORY, QUERY_INFO = 2, 4, 14, 16
READ_ATTRIBUTES, READ, READ_WRITE, DELETE = 0x80, 0x81, 0x183, 0x10000
OPEN, CREATE, OVERWRITE_IF = 1, 2, 5
DIRECTORY, DELETE_ON_CLOSE = 1, 0x1000
OF_FILE, OF_FILESYSTEM = 1, 2
FS_SIZE, BASIC, STANDARD, RENAME, ATTRIBUTE_TAG, ID_BOTH_DIRECTORY = 3, 4, 5, 10, 35, 37    # classes of [MS-FSCC]
ENTRY, IS_DIRECTORY = struct.Struct("<I52xII40x"), 0x10
NO_MORE_FILES = 0x80000006
RELATED = 4
OPENED = b"\xff" * 16           # the handle that an earlier request of the compound has opened
CHUNK_BYTES = 65536             # what one credit pays for
CREDITS = 3                     # for the longest compound
WRITE_TIME = 132 * 10 ** 15     # in 2019

Request = tuple[int, bytes]     # command and body


def create(name: str, access: int, disposition: int = OPEN, options: int = 0, has_lease: bool = False) -> Request:
    path, start, lease = name.encode("utf-16le"), HEADER.size + 56, b""
    padded = path + bytes(-len(path) % 8)
    if has_lease:
        key = hashlib.blake2s(path, digest_size=16).digest()
        lease = smb3.contexts_packed({b"RqLs": struct.pack("<16sI12x", key, smb3.ALL_LEASES)})
    return smb3.CREATE, struct.pack(
        "<HBBI16xIIIIIHHII", 57, 0, smb3.WITH_LEASE * has_lease, smb3.IMPERSONATION, access, 0, smb3.SHARE_ALL,
        disposition, options, start, len(path), (start + len(padded)) * has_lease, len(lease)) + padded + lease


def close(handle: bytes) -> Request:
    return smb3.CLOSE, struct.pack("<H6x16s", 24, handle)


def read(handle: bytes, offset: int, length: int) -> Request:
    return smb3.READ, struct.pack("<HBxIQ16s17x", 49, HEADER.size + 16, length, offset, handle)


def write(handle: bytes, offset: int, data: bytes) -> Request:
    return smb3.WRITE, struct.pack("<HHIQ16s16x", 49, HEADER.size + 48, len(data), offset, handle) + data


def query(handle: bytes, info_class: int, subject: int = OF_FILE) -> Request:
    return QUERY_INFO, struct.pack("<HBBI16x16sx", 41, subject, info_class, 1024, handle)


def set_info(handle: bytes, info_class: int, info: bytes) -> Request:
    return smb3.SET_INFO, struct.pack("<HBBIH6x16s", 33, OF_FILE, info_class, len(info), HEADER.size + 32,
                                      handle) + info


def set_time(handle: bytes) -> Request:
    return set_info(handle, BASIC, struct.pack("<16xQ16x", WRITE_TIME))


def find(handle: bytes, pattern: str) -> Request:
    text = pattern.encode("utf-16le")
    return QUERY_DIRECTORY, struct.pack("<HB5x16sHHI", 33, ID_BOTH_DIRECTORY, handle, HEADER.size + 32, len(text),
                                        CHUNK_BYTES) + text


def must(status: int, what: str) -> None:
    if status:
        raise SystemExit(f"status {status:#x}: {what}")


class Files(smb3.Connection):
    """A connection that is logged in. Methods that return no status end the program if they fail. The first request
    must not be a compound, since it has one credit only."""

    def __init__(self, host: str, share: str, login: str) -> None:
        super().__init__(host)
        self.input = self.socket.makefile("rb", 2 * CHUNK_BYTES)
        user, _, password = login.partition("%")
        must(self.log_in(user, password, share), "login")

    def receive(self, size: int) -> bytes:
        """Buffered, so that an answer takes one system call"""
        if len(data := self.input.read(size)) < size:
            raise ConnectionResetError("the server has closed the connection")
        return data

    def ask(self, *requests: Request) -> int:
        """Sends them as one compound. Returns the first status that is not success, or 0."""
        message, left, failure = b"", len(requests), 0
        for number, (command, body) in enumerate(requests, 1):
            body += bytes(-len(body) % 8 * (number < left))
            message += HEADER.pack(b"\xfeSMB", HEADER.size, 1, 0, command, CREDITS, RELATED * (number > 1),
                                   (HEADER.size + len(body)) * (number < left), self.message_id, 0, self.tree_id,
                                   self.session_id) + body
            self.message_id += 1
        self.socket.sendall(len(message).to_bytes(4, "big") + message)
        answers = b""
        while left:
            answers = answers or self.receive(int.from_bytes(self.receive(4), "big"))
            status, following, message_id = struct.unpack_from("<8xI8xIQ", answers)
            if status != smb3.PENDING and message_id != smb3.UNASKED:
                left, failure, self.body = left - 1, failure or status, answers[HEADER.size:]
            answers = answers[following:] if following else b""
        return failure

    def ask_path(self, name: str, access: int, request: Request) -> int:
        return self.ask(create(name, access), request, close(OPENED))

    def handle(self) -> bytes:
        """Of the open that has just succeeded"""
        return self.body[64:80]

    def must_open(self, name: str, access: int, disposition: int = OPEN, options: int = 0,
                  has_lease: bool = False) -> bytes:
        must(self.ask(create(name, access, disposition, options, has_lease)), name)
        return self.handle()

    def make_directory(self, name: str) -> None:
        must(self.close(self.must_open(name, READ, CREATE, DIRECTORY)), name)

    def save(self, name: str, data: bytes) -> None:
        handle = self.must_open(name, READ_WRITE, OVERWRITE_IF, has_lease=True)
        for offset in range(0, len(data), CHUNK_BYTES):
            must(self.ask(write(handle, offset, data[offset:offset + CHUNK_BYTES])), name)
        must(self.ask(set_time(handle)) or self.close(handle), name)

    def load(self, name: str) -> bytes:
        handle, data = self.must_open(name, READ, has_lease=True), b""
        size, = struct.unpack_from("<Q", self.body, 48)
        while len(data) < size:
            must(self.ask(read(handle, len(data), min(size - len(data), CHUNK_BYTES))), name)
            data += self.body[16:]
        must(self.close(handle), name)
        return data

    def entries(self, directory: str) -> list[tuple[str, bool]]:
        """Each name, and whether it is a directory"""
        handle, found = self.must_open(directory, READ), []
        while (status := self.ask(find(handle, "*"))) != NO_MORE_FILES:
            must(status, directory)
            rest = self.body[8:]
            while rest:
                following, attributes, length = ENTRY.unpack_from(rest)
                found.append((rest[ENTRY.size:ENTRY.size + length].decode("utf-16le"), bool(attributes & IS_DIRECTORY)))
                rest = rest[following:] if following else b""
        must(self.close(handle), directory)
        return [entry for entry in found if entry[0] not in (".", "..")]

    def remove(self, name: str) -> int:
        return self.ask(create(name, DELETE, OPEN, DELETE_ON_CLOSE), close(OPENED))

    def remove_tree(self, directory: str) -> None:
        for name, is_directory in self.entries(directory):
            if is_directory:
                self.remove_tree(f"{directory}\\{name}")
            else:
                must(self.remove(f"{directory}\\{name}"), name)
        must(self.remove(directory), directory)

    def log_off(self) -> None:
        for command in TREE_DISCONNECT, LOGOFF:
            must(self.call(command, struct.pack("<H2x", 4)), "logoff")
        self.input.close()
        self.socket.close()
