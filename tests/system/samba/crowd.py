# SPDX-License-Identifier: GPL-3.0-or-later
"""crowd.py: SMB clients that stay connected to one address, and come back when they have lost their connection."""
import contextlib
import threading

from smb import Samba, smbd
from smb2 import sockets_outside
import smb3     # of the sandbox, which smb.py knows the way to

EVERY_S, ANSWER_S = 1, 30


class Crowd:
    """As a context, each client opens and closes a file every second. `lost` counts those for which that has failed."""

    def __init__(self, c: Samba, address: str, size: int = 1, login: str = smbd.CREDENTIALS) -> None:
        self.address, self.size, self.login, self.sockets = address, size, login, sockets_outside(c)
        self.clients: list[smb3.Connection] = []
        self.lost, self.ending, self.thread = 0, threading.Event(), threading.Thread(target=self.run, daemon=True)

    def __enter__(self) -> "Crowd":
        self.gather()
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ending.set()
        self.thread.join()
        for client in self.clients:
            client.socket.close()

    def gather(self) -> None:
        """Until all are connected, or one is refused"""
        while len(self.clients) < self.size and (client := smb3.logged_in(
                lambda: smb3.Connection(self.address, next(self.sockets)), self.login, smbd.SHARE, answer_s=ANSWER_S)):
            self.clients.append(client)

    def works(self, client: smb3.Connection) -> bool:
        with contextlib.suppress(OSError):
            status, handle = client.open("crowd-" + self.address, smb3.SHARE_ALL)
            if not (status or client.close(handle)):
                return True
        client.socket.close()
        self.lost += 1
        return False

    def run(self) -> None:
        while not self.ending.wait(EVERY_S):
            self.clients = [client for client in self.clients if self.works(client)]
            self.gather()
