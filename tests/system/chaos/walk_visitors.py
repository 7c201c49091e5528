# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_visitors.py HISTORY USER%PASSWORD NODE_ADDRESS,... PUBLIC_ADDRESS,...: SMB clients that always come anew

It runs on the nodes' network until its input ends. A client that stays connected notices neither a wrong smb.conf nor a
lost address. So each address has a visitor, which logs in, adds a block to a file, and goes. Each node has another for
the minor share. One more visitor, `all`, opens a file without sharing on all nodes at once, and fails if two of them
allow that.

Each address also has a resident, which stays connected and writes. Those at the nodes' own addresses show whether a
client could have gone on working there."""
import contextlib, functools, itertools, os, socket, sys, threading, time
from collections.abc import Callable, Iterator

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../../../tools/sandbox.d")
import smb3                                                                     # noqa: E402
from walk_smb import connect                                                    # noqa: E402

SHARE, MINOR, EVERY_S, BLOCK_BYTES = "share", "minor", 4, 4096


def write_file(login: list[str], address: str, share: str, offsets: Iterator[int]) -> str:
    try:
        smb = connect(address)
        with smb.socket:
            if not (status := smb.log_in(*login, share)):
                status, handle = smb.open("visit-" + address, smb3.SHARE_ALL)
                status = status or smb.write(handle, next(offsets), b"v") or smb.close(handle)
    except OSError:
        return "lost"
    return f"{status:#x}" if status else "ok"


def open_everywhere(login: list[str], addresses: list[str]) -> str:
    """A node that does not serve is left to its own visitor"""
    granted = 0
    with contextlib.ExitStack() as connections:
        for address in addresses:
            with contextlib.suppress(OSError):
                smb = connect(address)
                connections.enter_context(smb.socket)
                granted += not (smb.log_in(*login, SHARE) or smb.open("visit-all", smb3.SHARE_NONE)[0])
    return "shared" if granted > 1 else "ok"


class Resident:
    def __init__(self, login: str, address: str) -> None:
        self.login, self.address, self.handle = login, address, b""
        self.smb: smb3.Connection | None = None

    def work(self) -> str:
        try:
            if not self.smb:
                self.smb, self.handle = smb3.logged_in(lambda: connect(self.address), self.login, SHARE), b""
            if not self.smb:
                return "out"
            status, self.handle = (0, self.handle) if self.handle else \
                self.smb.open("resident-" + self.address, smb3.SHARE_ALL)
            result = f"{status:#x}" if (status := status or self.smb.write(self.handle, 0, b"r")) else "ok"
        except OSError as e:
            result = "silent" if isinstance(e, socket.timeout) and e.errno is None else "lost"
        if result != "ok" and self.smb:
            self.smb.socket.close()
            self.smb = None
        return result


class Visitor(threading.Thread):
    def __init__(self, history: int, k: int, name: str, visit: Callable[[], str], what: str = "visit") -> None:
        super().__init__(name=name, daemon=True)
        self.history, self.k, self.visit, self.what, self.begin = history, k, visit, what, None

    def note(self, result: str) -> None:
        begin, self.begin = self.begin, None
        if begin:
            line = f"{begin:.4f} {time.monotonic():.4f} {self.what} {self.k} {self.name} {result}\n"
            os.write(self.history, line.encode())

    def run(self) -> None:
        while True:
            self.begin = time.monotonic()
            self.note(self.visit())
            time.sleep(EVERY_S)


def main(path: str, credentials: str, of_nodes: str, public: str) -> None:
    history, login, nodes = os.open(path, os.O_WRONLY | os.O_APPEND), credentials.split("%"), of_nodes.split(",")
    places = [(k, address, share) for k, address in enumerate(nodes, 1) for share in (SHARE, MINOR)] + \
        [(0, address, SHARE) for address in public.split(",")]
    visitors = [Visitor(history, k, address + f"/{MINOR}" * (share == MINOR),
                        functools.partial(write_file, login, address, share, itertools.count(0, BLOCK_BYTES)))
                for k, address, share in places]
    visitors.append(Visitor(history, 0, "all", functools.partial(open_everywhere, login, nodes)))
    visitors += [Visitor(history, k, address, Resident(credentials, address).work, "work")
                 for k, address, share in places if share == SHARE]
    for visitor in visitors:
        visitor.start()
    sys.stdin.read()
    for visitor in visitors:
        visitor.note("lost")


main(*sys.argv[1:])
