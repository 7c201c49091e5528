#!/usr/bin/python3 -EB
# SPDX-License-Identifier: GPL-3.0-or-later
"""smb_client.py - an SMB client that stays connected, and says when it was not

  smb_client.py --conf FILE --user NAME%PASSWORD [--kib N | --idle | --hold] //ADDRESS/SHARE

Copies a file of N KiB (256) to the share, reads it back and compares it; then the next one. With --idle it is
connected and does nothing, as somebody's desktop over lunch: it sends no keepalives, and learns only by TCP that its
connection is gone. Then it makes a new one and looks at the share. With --hold it opens
the file "ledger" once, with a persistent handle and without sharing, locks it, and appends numbered lines.

Each line that it prints is what has happened, with the time: connected; copied (a file, compared); looked (--idle: an
answer over a new connection); lost REASON; refused REASON (until its next line); differs NAME (a file is not what was
written); with --hold: wrote (a line), and what holder.py reports. When its input ends, it reads the files or lines once
more, prints "ended N" (how many those were), and ends."""
from __future__ import annotations      # Debian 11 has Python 3.9

import argparse
import hashlib
import os
import select
import socket
import sys
import time

from samba import NTSTATUSError
from samba.credentials import DONT_USE_KERBEROS, Credentials
from samba.samba3 import libsmb_samba_internal as libsmb
from samba.samba3 import param

import smb3
from holder import PERSISTENT, Holder, Lost

PORT = 445
FILES = 50              # that are written in turn
PATIENCE_MS = 60000     # for one answer, as Windows has it
TRY_S = 0.2             # for one SYN: TCP itself would repeat it after 1, 3 and 7 s
LEDGER, LINE, LINE_S = "ledger", b"%07d\n", 0.05
SHARING_VIOLATION = 0xC0000043      # whoever served the lost connection still has the file open for it


def say(what: str, last: list[str] = []) -> None:
    if last != [what] or not what.startswith("refused"):
        print(f"{time.time():.6f} {what}", flush=True)
    last[:] = [what]


def is_over() -> bool:
    return bool(select.select([sys.stdin], [], [], 0)[0])


def is_there(host: str) -> bool:
    """Whether somebody takes connections at this address, found out in a short time."""
    try:
        socket.create_connection((host, PORT), TRY_S).close()
        return True
    except ConnectionError:
        time.sleep(0.02)            # refused, which takes no time: not in a tight loop
    except OSError:
        pass
    return False


class Client:
    def __init__(self, args: argparse.Namespace) -> None:
        self.host, self.share = args.unc.strip("/").split("/")
        self.lp = param.get_context()
        self.lp.load(args.conf)
        user, _, password = args.user.partition("%")
        self.creds = Credentials()
        self.creds.guess(self.lp)
        self.creds.set_kerberos_state(DONT_USE_KERBEROS)
        self.creds.set_username(user)
        self.creds.set_password(password)
        self.conn: libsmb.Conn | None = None
        self.digests: dict[str, bytes] = {}     # of what is in the share

    def connect(self) -> libsmb.Conn:
        """The connection, or a new one; NTSTATUSError."""
        if not self.conn:
            while not is_there(self.host):
                if is_over():
                    sys.exit("ended without a connection")
            self.conn = libsmb.Conn(self.host, self.share, self.lp, self.creds)
            self.conn.settimeout(PATIENCE_MS)
            say("connected")
        return self.conn

    def failed(self, error: NTSTATUSError) -> None:
        if error.args[0] & 0xFFFFFFFF == SHARING_VIOLATION:
            say(f"refused {error.args[1]}")
        else:
            self.conn = None
            say(f"lost {error.args[1]}")
        time.sleep(0.01)            # what is refused is not tried in a tight loop

    def matches(self, name: str) -> bool:
        is_same = hashlib.sha256(self.connect().loadfile(name)).digest() == self.digests[name]
        if not is_same:
            say(f"differs {name}")
        return is_same

    def copy(self, name: str, data: bytes) -> None:
        """Until it has succeeded, or the input has ended and nobody waits for that"""
        self.digests[name] = hashlib.sha256(data).digest()
        while True:
            try:
                self.connect().savefile(name, data)
                if self.matches(name):
                    say("copied")
                return
            except NTSTATUSError as e:
                self.failed(e)
                if is_over():
                    del self.digests[name]
                    return

    def compare_all(self) -> None:
        left = list(self.digests)
        while left:
            try:
                self.matches(left[-1])
                left.pop()
            except NTSTATUSError as e:
                self.failed(e)

    def look(self) -> None:
        while True:
            try:
                self.connect().list("")
                return say("looked")
            except NTSTATUSError as e:
                self.failed(e)


def connection_of(host: str) -> int:
    """The descriptor of this process's connection to that host: the library keeps it for itself."""
    for name in os.listdir("/proc/self/fd"):
        try:
            with socket.socket(fileno=os.dup(int(name))) as s:
                if s.type == socket.SOCK_STREAM and s.family in (socket.AF_INET, socket.AF_INET6) \
                        and s.getpeername()[0] == host:
                    return int(name)
        except OSError:
            pass                    # no socket, or not connected
    raise LookupError(f"no connection to {host}")


def idle(client: Client) -> None:
    while True:
        client.look()
        fd = connection_of(client.host)
        ready = select.select([fd, sys.stdin], [], [])[0]
        if sys.stdin in ready:
            return
        say("lost its idle connection")
        client.conn = None


def copy(client: Client, size: int) -> None:
    count = 0
    while not is_over():
        client.copy(f"file{count % FILES}", os.urandom(size))
        count += 1
    client.compare_all()


def hold(holder: Holder) -> int:
    """How many lines it has written"""
    if not holder.open(LEDGER, smb3.SHARE_NONE, PERSISTENT) or not holder.lock(0):
        raise Lost("it could not be opened and locked")
    count, size = 0, len(LINE % 0)
    while not select.select([sys.stdin], [], [], LINE_S)[0]:
        holder.write(count * size, LINE % count)
        count += 1
        say("wrote")
    if any(holder.read(n * size, size) != LINE % n for n in range(count)):
        say(f"differs {LEDGER}")
    if holder.lock(0):
        raise Lost("its lock is gone")
    holder.close()
    return count


def main() -> None:
    a = argparse.ArgumentParser(usage=__doc__)
    a.add_argument("--conf", required=True)
    a.add_argument("--user", required=True)
    a.add_argument("--kib", type=int, default=256)
    a.add_argument("--idle", action="store_true")
    a.add_argument("--hold", action="store_true")
    a.add_argument("unc")
    args = a.parse_args()
    if args.hold:
        host, share = args.unc.strip("/").split("/")
        try:
            return say(f"ended {hold(Holder(lambda: smb3.Connection(host), args.user, share, say))}")
        except Lost as e:
            sys.exit(f"{LEDGER}: {e}")
    client = Client(args)
    if args.idle:
        idle(client)
    else:
        copy(client, args.kib << 10)
    say(f"ended {len(client.digests)}")


main()
