# SPDX-License-Identifier: GPL-3.0-or-later
"""nfs_users.py: clients from nfs41.py on the sandbox's network, and two that go on by themselves"""
import contextlib
import threading

import nfs41
from outside import socket_outside

SESSION_ENDED = nfs41.BADSESSION, 10078     # and NFS4ERR_DEADSESSION


def client(address):
    return nfs41.Client(address, make_socket=socket_outside).connect().complete()


def opened(c, address, path):
    """A new client that has this file open, once the grace period is over"""
    one = client(address)
    c.wait(f"{address} opens {path}", lambda: one.open(path, may_create=True) == nfs41.OK, 90, 1)
    return one


class Repeater(contextlib.AbstractContextManager):
    """Calls step() twice a second"""

    def __enter__(self):
        self.ended = threading.Event()
        self.thread = threading.Thread(target=self.repeat, daemon=True)
        self.thread.start()
        return self

    def repeat(self):
        while not self.ended.wait(0.5):
            self.step()

    def __exit__(self, kind, *_):
        assert kind or self.thread.is_alive()
        self.ended.set()
        self.thread.join()


class Holder(Repeater):
    """Holds a lock, and reclaims it from each new server until that fails. reclaims: the status of each attempt"""

    def __init__(self, c, address, path):
        self.c, self.client, self.reclaims = c, opened(c, address, path), []
        assert self.client.lock() == nfs41.OK

    def step(self):
        with contextlib.suppress(OSError):
            if self.client.do() not in SESSION_ENDED:
                return
        with contextlib.suppress(OSError, AssertionError):  # its server is away, or has gone again
            if not any(self.reclaims):
                self.reclaims.append(self.client.reclaim())

    @contextlib.contextmanager
    def reclaiming(self, status=nfs41.OK, seconds=60):
        """What happens inside gives it a new server, which answers with this status"""
        before = len(self.reclaims)
        yield
        self.c.wait("the holder has asked for its lock", lambda: len(self.reclaims) > before, seconds, 0.5)
        assert self.reclaims[before:] == [status]


class Rival(Repeater):
    """Tries to get a lock until it has had it, and gives it back at once. answers: the status of each attempt.
    It makes none while somebody else holds `turn`."""

    def __init__(self, c, address, path):
        self.client, self.answers, self.turn = opened(c, address, path), [], threading.Lock()
        self.client.socket.settimeout(None)

    def step(self):
        assert self.client.do() == nfs41.OK
        with self.turn:
            self.answers.append(self.client.lock())
        if self.answers[-1] == nfs41.OK:
            assert self.client.unlock() == nfs41.OK
            self.ended.wait()

    def has_had_it(self):
        return nfs41.OK in self.answers
