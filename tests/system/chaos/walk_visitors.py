# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_visitors.py HISTORY USER%PASSWORD NODE_ADDRESS,... PUBLIC_ADDRESS,...: SMB clients that always come anew

It runs on the nodes' network until its input ends. A client that stays connected notices neither a wrong smb.conf nor a
lost address. So each address has a visitor, which logs in, writes a file, and goes. One more visitor, `all`, opens a
file without sharing on all nodes at once, and fails if two of them allow that."""
import contextlib, functools, os, sys, threading, time
from collections.abc import Callable

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../../../tools/sandbox.d")
import smb3                                                                     # noqa: E402

SHARE, EVERY_S = "share", 4


def write_file(login: list[str], address: str) -> str:
    try:
        smb = smb3.Connection(address)
        with smb.socket:
            if not (status := smb.log_in(*login, SHARE)):
                status, handle = smb.open("visit-" + address, smb3.SHARE_ALL)
                status = status or smb.write(handle, 0, b"v") or smb.close(handle)
    except OSError:
        return "lost"
    return f"{status:#x}" if status else "ok"


def open_everywhere(login: list[str], addresses: list[str]) -> str:
    """A node that does not serve is left to its own visitor"""
    granted = 0
    with contextlib.ExitStack() as connections:
        for address in addresses:
            with contextlib.suppress(OSError):
                smb = smb3.Connection(address)
                connections.enter_context(smb.socket)
                granted += not (smb.log_in(*login, SHARE) or smb.open("visit-all", smb3.SHARE_NONE)[0])
    return "shared" if granted > 1 else "ok"


class Visitor(threading.Thread):
    def __init__(self, history: int, name: str, visit: Callable[[], str]) -> None:
        super().__init__(name=name, daemon=True)
        self.history, self.visit, self.begin = history, visit, None

    def note(self, result: str) -> None:
        begin, self.begin = self.begin, None
        if begin:
            os.write(self.history, f"{begin:.4f} {time.monotonic():.4f} visit 0 {self.name} {result}\n".encode())

    def run(self) -> None:
        while True:
            self.begin = time.monotonic()
            self.note(self.visit())
            time.sleep(EVERY_S)


def main(path: str, credentials: str, of_nodes: str, public: str) -> None:
    history, login, nodes = os.open(path, os.O_WRONLY | os.O_APPEND), credentials.split("%"), of_nodes.split(",")
    visitors = [Visitor(history, address, functools.partial(write_file, login, address))
                for address in nodes + public.split(",")]
    visitors.append(Visitor(history, "all", functools.partial(open_everywhere, login, nodes)))
    for visitor in visitors:
        visitor.start()
    sys.stdin.read()
    for visitor in visitors:
        visitor.note("lost")


main(*sys.argv[1:])
