#!/usr/bin/python3 -EB
# SPDX-License-Identifier: GPL-3.0-or-later
"""smb_client.py - an SMB client that stays connected, and says when it was not

  smb_client.py --conf FILE --user NAME%PASSWORD [--kib N | --idle | --hold | --append NAME] //ADDRESS/SHARE

Copies a file of N KiB (256) to the share, reads it back and compares it; then the next one. With --idle it is
connected and does nothing, as somebody's desktop over lunch: it sends no keepalives, and learns only by TCP that its
connection is gone. Then it makes a new one and looks at the share. With --hold it opens
the file "ledger" once, with a persistent handle and without sharing, locks it, and appends numbered lines. With
--append it appends with Samba's library to a file that it opens without sharing, anew on each connection.

Each line that it prints is what has happened, with the time: connected; copied (a file, compared); looked (--idle: an
answer over a new connection); lost REASON; refused REASON (until its next line); differs NAME (a file is not what was
written); with --hold: wrote (a line), and what holder.py reports; with --append: opened, wrote. When its input ends, it
reads the files or the ledger once more, prints "ended N" (how many files or lines it has), and ends."""
import argparse
import functools
import itertools
import os
import select
import socket
import sys
import time

import smb3
from holder import PERSISTENT, Holder, Lost
from samba_client import Conn, Link, is_in_use, login

FILES = 50              # that are written in turn
TRY_S = 0.2             # for one SYN: TCP itself would repeat it after 1, 3 and 7 s
LEDGER, LINE, LINE_S = "ledger", b"%07d\n", 0.05
WRITE_DATA, OPEN_IF = 2, 3      # [MS-SMB2] 2.2.13


def say(what: str, last: list[str] = []) -> None:
    if last != [what] or not what.startswith("refused"):
        print(f"{time.time():.6f} {what}", flush=True)
    last[:] = [what]


def is_over() -> bool:
    return bool(select.select([sys.stdin], [], [], 0)[0])


def is_there(host: str) -> bool:
    """Whether somebody takes connections at this address, found out in a short time."""
    try:
        socket.create_connection((host, smb3.PORT), TRY_S).close()
        return True
    except ConnectionError:
        time.sleep(0.02)            # refused, which takes no time: not in a tight loop
    except OSError:
        pass
    return False


def dial(conf: str, user: str, host: str, share: str) -> Conn:
    while not is_there(host):
        if is_over():
            sys.exit("ended without a connection")
    conn = login(conf, user, host, share, smb3.WINDOWS_SILENCE_S)
    say("connected")
    return conn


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


def idle(link: Link, host: str) -> int:
    while True:
        link.ask(lambda conn: conn.list(""))
        say("looked")
        if sys.stdin in select.select([connection_of(host), sys.stdin], [], [])[0]:
            return 0
        say("lost its idle connection")
        link.conn = None


def copy(link: Link, size: int) -> int:
    """How many files it has compared in the end"""
    files: dict[str, bytes] = {}        # what is in the share

    def matches(name: str, conn: Conn) -> bool:
        if not (is_same := conn.loadfile(name) == files[name]):
            say(f"differs {name}")
        return is_same

    def store(name: str, conn: Conn) -> None:
        conn.savefile(name, files[name])
        if matches(name, conn):
            say("copied")

    for count in itertools.takewhile(lambda _: not is_over(), itertools.count()):
        name = f"file{count % FILES}"
        files[name] = os.urandom(size)
        if not link.ask(functools.partial(store, name), is_over):
            del files[name]
    for name in files:
        link.ask(functools.partial(matches, name))
    return len(files)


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


def append(link: Link, name: str) -> int:
    """How many lines it has written"""
    count = 0

    def open_and_write(conn: Conn) -> None:
        nonlocal count
        handle = conn.create(name, DesiredAccess=WRITE_DATA, ShareAccess=smb3.SHARE_NONE, CreateDisposition=OPEN_IF)
        say("opened")
        while not select.select([sys.stdin], [], [], LINE_S)[0]:
            conn.write(handle, LINE % count, count * len(LINE % 0))
            count += 1
            say("wrote")
        conn.close(handle)

    link.ask(open_and_write, is_over)
    return count


def main() -> None:
    a = argparse.ArgumentParser(usage=__doc__.replace("%", "%%"))
    a.add_argument("--conf", required=True)
    a.add_argument("--user", required=True)
    a.add_argument("--kib", type=int, default=256)
    a.add_argument("--idle", action="store_true")
    a.add_argument("--hold", action="store_true")
    a.add_argument("--append")
    a.add_argument("unc")
    args = a.parse_args()
    host, share = args.unc.strip("/").split("/")
    if args.hold:
        try:
            return say(f"ended {hold(Holder(lambda: smb3.Connection(host), args.user, share, say))}")
        except Lost as e:
            sys.exit(f"{LEDGER}: {e}")
    link = Link(lambda: dial(args.conf, args.user, host, share),
                lambda error: say(f"{'refused' if is_in_use(error) else 'lost'} {error.args[1]}"), 0.01)
    if args.append:
        return say(f"ended {append(link, args.append)}")
    say(f"ended {idle(link, host) if args.idle else copy(link, args.kib << 10)}")


main()
