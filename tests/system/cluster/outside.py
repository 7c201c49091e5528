# SPDX-License-Identifier: GPL-3.0-or-later
"""outside.py: lets the test's own process be a client on the sandbox's network"""
import concurrent.futures
import ctypes
import socket

from harness import base

CLONE_NEWNET = 0x40000000


def socket_outside() -> socket.socket:
    """A thread has a network namespace of its own, and a socket stays in the one where it was made."""
    def make() -> socket.socket:
        with open(f"/proc/{base.read(base.SANDBOX + '/supervisor')}/ns/net") as network:
            assert ctypes.CDLL(None).setns(network.fileno(), CLONE_NEWNET) == 0
        return socket.socket()
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(make).result()
