# SPDX-License-Identifier: GPL-3.0-or-later
"""users.py: work as users do it, for load.py. Each class prepares a directory, does one lap of its work for each call
of lap(), which returns the number of operations, and removes the directory in end().

The operations of a lap differ much in cost, so only rates of whole laps can be compared."""
import itertools
import os
import random
import struct
from collections.abc import Callable

import smb_files as files
from smb_files import Files, smb3

TRACE = "/usr/share/dbench/client.txt"


class User:
    def __init__(self, connect: Callable[[], Files], directory: str) -> None:
        self.connect, self.smb, self.directory = connect, connect(), directory
        self.smb.make_directory(directory)
        self.prepare()

    def prepare(self) -> None:
        raise NotImplementedError

    def end(self) -> None:
        self.smb.remove_tree(self.directory)


class Office(User):
    """Replays dbench's trace of office programs, and checks the status of each answer. An operation is one line.

    The trace is of SMB1, where a request can name a path. Here that becomes a compound of open, request and close.
    Flushes are left out, since they would measure the disk. The trace has no oplocks, so none are requested."""

    # The trace makes its directory, fills it, and then repeats nearly the same work 129 times
    DIRECTORY_LINES, FILL_LINES, LAP_LINES = 4, 596, 3547
    ROOT = "\\clients\\client1"
    STATUS = {"NT_STATUS_OK": 0, "NT_STATUS_NO_SUCH_FILE": 0xC000000F, "NT_STATUS_OBJECT_NAME_NOT_FOUND": 0xC0000034,
              "NT_STATUS_OBJECT_PATH_NOT_FOUND": 0xC000003A}
    LEVELS = {"258": files.STANDARD, "1004": files.BASIC, "1005": files.STANDARD, "1035": files.ATTRIBUTE_TAG}

    def prepare(self) -> None:
        if not os.path.exists(TRACE):
            raise SystemExit(f"{TRACE} is missing (tools/install-packages dbench)")
        self.lines = itertools.islice(open(TRACE), self.DIRECTORY_LINES, None)
        self.handles: dict[str, bytes] = {}
        self.root = self.smb.must_open(self.directory, files.READ_ATTRIBUTES)
        self.replay(self.FILL_LINES)

    def lap(self) -> int:
        return self.replay(self.LAP_LINES)

    def end(self) -> None:
        for handle in self.root, *self.handles.values():
            self.smb.close(handle)
        super().end()

    def replay(self, lines: int) -> int:
        count = 0
        for line in itertools.islice(self.lines, lines):
            verb, *words, expected = line.replace(self.ROOT, self.directory).replace('"', "").split()
            if verb != "Flush":
                count += 1
                if (status := self.request(verb, *words)) != self.STATUS[expected]:
                    raise SystemExit(f"status {status:#x} for this line of {TRACE}: {line}")
        return count

    def request(self, verb: str, first: str, *more: str) -> int:
        smb = self.smb
        if verb == "ReadX":
            status = smb.ask(files.read(self.handles[first], int(more[0]), int(more[1])))
            return 0 if status == smb3.END_OF_FILE and more[2] == "0" else status
        if verb == "NTCreateX":
            status = smb.ask(files.create(first, files.READ_WRITE, int(more[1], 16), int(more[0], 16)))
            if not status:
                self.handles[more[2]] = smb.handle()
            return status
        if verb == "QUERY_PATH_INFORMATION":
            return smb.ask_path(first, files.READ_ATTRIBUTES, files.query(files.OPENED, self.LEVELS[more[0]]))
        if verb == "Close":
            return smb.ask(files.close(self.handles.pop(first)))
        if verb == "WriteX":
            return smb.ask(files.write(self.handles[first], int(more[0]), bytes(int(more[1]))))
        if verb == "FIND_FIRST":
            directory, _, pattern = first.rpartition("\\")
            return smb.ask_path(directory, files.READ, files.find(files.OPENED, pattern))
        if verb == "Unlink":
            return smb.remove(first)
        if verb == "QUERY_FS_INFORMATION":
            return smb.ask(files.query(self.root, files.FS_SIZE, files.OF_FILESYSTEM))
        if verb == "QUERY_FILE_INFORMATION":
            return smb.ask(files.query(self.handles[first], self.LEVELS[more[0]]))
        if verb == "SET_FILE_INFORMATION":
            return smb.ask(files.set_time(self.handles[first]))
        if verb == "Rename":
            path = more[0].encode("utf-16le")
            return smb.ask_path(first, files.DELETE,
                                files.set_info(files.OPENED, files.RENAME, struct.pack("<16xI", len(path)) + path))
        if verb in ("LockX", "UnlockX"):
            flags = smb3.EXCLUSIVE_AT_ONCE if verb == "LockX" else smb3.UNLOCK
            return smb.lock(self.handles[first], int(more[0]), flags, int(more[1]))
        raise SystemExit(f"cannot replay {verb} of {TRACE}; it has 129 laps")


class Tree(User):
    """Copies a source tree into a new directory, then lists it and reads it back. An operation is one file, both ways.
    Both opens of a file request a lease, with the same key. The tree is made up, and always the same."""

    DIRECTORIES, FILES, MEDIAN_BYTES = 10, 15, 5000

    def prepare(self) -> None:
        dice = random.Random(0)
        self.laps = 0
        self.source = {f"part{d // 5}" + f"\\module{d}" * (d % 5 > 0):
                       {f"file{f}.c": dice.randbytes(int(self.MEDIAN_BYTES * dice.lognormvariate(0, 1.2)))
                        for f in range(self.FILES)} for d in range(self.DIRECTORIES)}

    def lap(self) -> int:
        self.laps += 1
        top = f"{self.directory}\\copy{self.laps}"
        self.smb.make_directory(top)
        for directory, contents in self.source.items():
            self.smb.make_directory(f"{top}\\{directory}")
            for name, data in contents.items():
                self.smb.save(f"{top}\\{directory}\\{name}", data)
        for directory, contents in self.source.items():
            path = f"{top}\\{directory}"
            if contents != {name: self.smb.load(f"{path}\\{name}")
                            for name, is_directory in self.smb.entries(path) if not is_directory}:
                raise SystemExit(f"{path} differs from what was written")
        return self.DIRECTORIES * self.FILES


class Logins(User):
    """An operation is one login from a new machine: it connects, authenticates, connects to the share, lists a profile,
    reads its files with leases, writes one of them, and logs off. All logins use the same account."""

    PROFILE = {"ntuser.dat": 128 * 1024, "ntuser.pol": 4000, "logon.bat": 600, "desktop.ini": 300, "ntuser.ini": 20}

    def prepare(self) -> None:
        for name, size in self.PROFILE.items():
            self.smb.save(f"{self.directory}\\{name}", bytes(size))

    def lap(self) -> int:
        smb = self.connect()
        profile = {name: smb.load(f"{self.directory}\\{name}") for name, _ in smb.entries(self.directory)}
        smb.save(self.directory + "\\ntuser.ini", profile["ntuser.ini"])
        smb.log_off()
        return 1


KINDS = {"office": Office, "tree": Tree, "logins": Logins}
