#!/usr/bin/python3 -EB
# SPDX-License-Identifier: GPL-3.0-or-later
"""desktops.py - many SMB sessions, each of which keeps open what a desktop does

  desktops.py NAME%PASSWORD SHARE ADDRESS...

A session has three handles: the share's root with a change notification, a file that all have open, and a file of its
own. The sessions are spread over the addresses. The class Desktops in loads.py starts this program and steers it: each
line of input is a JSON list with a method of Floor and its arguments, and is answered by a line of JSON."""
import collections
import concurrent.futures
import contextlib
import functools
import itertools
import json
import math
import os
import resource
import select
import socket
import struct
import sys
import threading
import time
from collections.abc import Callable, Iterable

import smb_files as files
from smb_files import HEADER, Files, must, smb3

AT_ONCE = 12
SUBDIRECTORY = "desktops"           # the files are not in the root, so that no notification is due
COMMON = SUBDIRECTORY + "\\common"
CHANGE_NOTIFY, NAMES = 15, 3        # of files and directories: [MS-SMB2] 2.2.35
NOTIFY_CLEANUP = 0x10B
OPEN_ROOT = smb3.CREATE, files.create("", files.READ, files.OPEN, files.DIRECTORY)[1] + bytes(8)    # no empty buffer
OPEN_COMMON = files.create(COMMON, files.READ)
ANSWER_S = 120


class Session(Files):
    def __init__(self, host: str, share: str, login: str) -> None:
        super().__init__(host, share, login)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 0)   # a thousand would be a load of their own
        self.socket.settimeout(ANSWER_S)

    def send(self, request: files.Request) -> None:
        command, body = request
        message = HEADER.pack(b"\xfeSMB", HEADER.size, 1, 0, command, 1, 0, 0, self.message_id, 0, self.tree_id,
                              self.session_id) + body
        self.message_id += 1
        self.socket.sendall(len(message).to_bytes(4, "big") + message)

    def answer(self) -> int:
        """The status of the next one, which may be an interim answer"""
        answer = self.receive(int.from_bytes(self.receive(4), "big"))
        self.body = answer[HEADER.size:]
        return int.from_bytes(answer[8:12], "little")

    def settle(self, number: int) -> None:
        must(self.ask(OPEN_ROOT), "the root")
        self.root = self.handle()
        self.send((CHANGE_NOTIFY, struct.pack("<HHI16sI4x", 32, 0, 4096, self.root, NAMES)))
        if (status := self.answer()) != smb3.PENDING:
            raise SystemExit(f"status {status:#x}: the change notification does not wait")
        must(self.ask(OPEN_COMMON), COMMON)
        self.must_open(f"{SUBDIRECTORY}\\own{number}", files.READ_WRITE, smb3.OPEN_IF)

    def leave(self) -> None:
        self.send(files.close(self.root))
        waiting = [smb3.SUCCESS, NOTIFY_CLEANUP]    # the answers to the close and the change notification
        while waiting:
            if (status := self.answer()) in waiting:
                waiting.remove(status)
            elif status != smb3.PENDING:
                raise SystemExit(f"status {status:#x}: closing the root")
        self.log_off()

    def reset(self) -> None:
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        self.input.close()
        self.socket.close()

    def wait_for_end(self) -> None:
        if not self.input.closed:
            with contextlib.suppress(ConnectionResetError):
                self.input.read()
            self.reset()


class Bystander(threading.Thread):
    """Another user, who opens and closes the root or the common file fifty times in a second at most"""

    def __init__(self, session: Session, request: files.Request) -> None:
        super().__init__(daemon=True)
        self.session, self.request, self.is_over = session, request, threading.Event()
        self.longest_s = concurrent.futures.Future()

    def visit(self) -> float:
        begin = time.monotonic()
        must(self.session.ask(self.request) or self.session.close(self.session.handle()), "the other user")
        return time.monotonic() - begin

    def run(self) -> None:
        try:
            longest_s = 0.0
            while not self.is_over.wait(0.02):
                longest_s = max(longest_s, self.visit())
            self.session.log_off()
            self.longest_s.set_result(longest_s)
        except BaseException as error:
            self.longest_s.set_exception(error)


def for_each(work: Callable[[int], None], numbers: Iterable[int]) -> None:
    with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
        list(pool.map(work, numbers))


class Floor:
    """All desktops"""

    def __init__(self, login: str, share: str, *hosts: str) -> None:
        self.login, self.share, self.hosts = login, share, hosts
        self.sessions: dict[int, Session] = {}
        self.visits = 0
        first = self.connect(hosts[0])
        first.must_open(SUBDIRECTORY, files.READ, smb3.OPEN_IF, files.DIRECTORY)
        first.must_open(COMMON, files.READ_WRITE, smb3.OPEN_IF)
        first.log_off()

    def connect(self, host: str) -> Session:
        return Session(host, self.share, self.login)

    def add(self, number: int, host: str) -> None:
        self.sessions[number] = self.connect(host)
        self.sessions[number].settle(number)

    def remove(self, number: int) -> None:
        self.sessions.pop(number).leave()

    def keep(self, count: int, hosts: list[str] | None = None) -> None:
        """Afterwards so many sessions are spread over these hosts, or all. Node by node, since that is quickest."""
        homes = dict(zip(range(count), itertools.cycle(hosts or self.hosts)))
        for host in self.hosts:
            for_each(self.remove, [n for n, s in self.sessions.items() if s.host == host != homes.get(n)])
        for host in self.hosts:
            for_each(functools.partial(self.add, host=host),
                     [n for n in homes if n not in self.sessions and homes[n] == host])

    def visit(self, seconds: float | None, count: int | None) -> int:
        """One session after the other opens and closes the root, AT_ONCE of them at a time, until the time is over or
        the count is reached. Returns how many did, when the last one has its answer."""
        end, count, done = time.monotonic() + (seconds or math.inf), count or math.inf, 0
        idle = collections.deque(self.sessions[n] for n in sorted(self.sessions))
        idle.rotate(-self.visits)
        busy: dict[int, tuple[Session, bool]] = {}      # by socket: whether the open is what it waits for
        with select.epoll() as poll:
            while True:
                while idle and len(busy) < AT_ONCE and done + len(busy) < count and time.monotonic() < end:
                    session = idle.popleft()
                    session.send(OPEN_ROOT)
                    busy[session.socket.fileno()] = session, True
                    poll.register(session.socket, select.EPOLLIN)
                if not busy:
                    self.visits += done
                    return done
                for fd, _ in poll.poll(ANSWER_S) or sys.exit(f"no answer for {ANSWER_S} s"):
                    session, is_opening = busy[fd]
                    while (status := session.answer()) == smb3.PENDING:
                        pass
                    must(status, "the root")
                    if is_opening:
                        session.send(files.close(session.handle()))
                        busy[fd] = session, False
                    else:
                        poll.unregister(fd)
                        idle.append(busy.pop(fd)[0])
                        done += 1

    def on_last(self) -> list[int]:
        return [n for n, s in self.sessions.items() if s.host == self.hosts[-1]]

    def cut(self) -> None:
        """The sessions of the last node lose their connections at once."""
        for number in self.on_last():
            self.sessions[number].reset()

    def come_back(self) -> int:
        """Each session of the last node comes back on another one when its connection has ended, AT_ONCE of them at a
        time. Returns how many they were."""
        lost, others = self.on_last(), self.hosts[:-1]

        def follow(i: int) -> None:
            self.sessions[lost[i]].wait_for_end()
            self.add(lost[i], others[i % len(others)])

        for_each(follow, range(len(lost)))
        return len(lost)

    def watch(self) -> None:
        """Two other users begin to work on the first node."""
        self.bystanders = [Bystander(self.connect(self.hosts[0]), request) for request in (OPEN_ROOT, OPEN_COMMON)]
        for bystander in self.bystanders:
            bystander.start()

    def longest_waits(self) -> str:
        """These users log off. Returns the longest open and close of each."""
        for bystander in self.bystanders:
            bystander.is_over.set()
        root, common = (bystander.longest_s.result() for bystander in self.bystanders)
        return f"{root:.2f} s for the root, {common:.2f} s for the common file"


def main() -> None:
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    floor = Floor(*sys.argv[1:])
    for line in sys.stdin:
        method, *args = json.loads(line)
        print(json.dumps(getattr(floor, method)(*args)), flush=True)
    os._exit(0)


if __name__ == "__main__":
    main()
