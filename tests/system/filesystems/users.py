# SPDX-License-Identifier: GPL-3.0-or-later
"""users.py: SMB clients outside the nodes, which show whether a filesystem serves users correctly."""
import collections
import contextlib
import itertools
import threading
import time
import uuid

from harness import expect_equal
from outside import socket_outside
import smb3     # of the sandbox, which harness.py knows the way to
import smbd

WIDTH = 8       # of a counter, in bytes
ROUNDS = 10
PACE_S = 0.5
ANSWER_S = 600


def succeed(status: int, what: str) -> None:
    if status:
        raise OSError(f"{what}: status {status:#x}")


@contextlib.contextmanager
def logged_in(host: str):
    smb = smb3.Connection(host, socket_outside())
    with smb.socket:
        smb.socket.settimeout(ANSWER_S)
        succeed(smb.log_in(smbd.USER, smbd.PASSWORD, smbd.SHARE), "login")
        yield smb


class Counter:
    """An open file with a number in it"""

    def __init__(self, smb: smb3.Connection, name: str) -> None:
        status, self.handle = smb.open(name, smb3.SHARE_ALL)
        succeed(status, "open")
        self.smb = smb

    def try_lock(self) -> bool:
        status = self.smb.lock(self.handle, 0, length=WIDTH)
        if status not in smb3.CONFLICTS:
            succeed(status, "lock")
        return not status

    def unlock(self) -> None:
        succeed(self.smb.lock(self.handle, 0, smb3.UNLOCK, WIDTH), "unlock")

    def read(self) -> int:
        status, data = self.smb.read(self.handle, 0, WIDTH)
        if status != smb3.END_OF_FILE:
            succeed(status, "read")
        return int(data or 0)

    def write(self, value: int) -> None:
        succeed(self.smb.write(self.handle, 0, b"%*d" % (WIDTH, value)), "write")

    def flush(self) -> None:
        succeed(self.smb.flush(self.handle), "flush")


def lost_increments(hosts: list[str]) -> int:
    """Clients of these nodes add 1 to a number in turn, under a lock that the next one is refused. None flushes."""
    name = uuid.uuid4().hex
    with contextlib.ExitStack() as stack:
        counters = [Counter(stack.enter_context(logged_in(host)), name) for host in hosts]
        for one, following in list(zip(counters, counters[1:] + counters[:1])) * ROUNDS:
            assert one.try_lock() and not following.try_lock()
            value = one.read() + 1
            one.write(value)
            one.unlock()
    return len(hosts) * ROUNDS - value


def expect_agreement(hosts: list[str]) -> None:
    with contextlib.ExitStack() as stack:
        clients, statuses = [stack.enter_context(logged_in(host)) for host in hosts], set()
        for first, second in itertools.permutations(clients, 2):
            name = uuid.uuid4().hex
            statuses.add((first.open(name, smb3.SHARE_NONE)[0], second.open(name, smb3.SHARE_NONE)[0]))
    expect_equal(statuses, {(smb3.SUCCESS, smb3.SHARING_VIOLATION)}, "an exclusive open is refused across nodes")
    expect_equal(lost_increments(hosts), 0, "a counter under a lock loses nothing")


class Office:
    """Two users at each address: one increments a file of its own, the other a file that both addresses share. They
    flush each write, as an application does that relies on it, and connect again after any error."""

    def __init__(self) -> None:
        self.is_over = threading.Event()
        self.flushed: dict[str, int] = collections.defaultdict(int)     # by file: the last value that was flushed
        self.losses: list[str] = []
        self.errors: dict[tuple[str, str], str] = {}                    # by user: the last one
        self.done: dict[tuple[str, str], list[float]] = {               # by user: when its increments ended
            (address, file): [] for address in smbd.ADDRESSES for file in ("own", "shared")}
        for user in self.done:
            threading.Thread(target=self.work, args=user, daemon=True).start()

    def __enter__(self) -> "Office":
        return self

    def __exit__(self, *_) -> None:
        self.is_over.set()
        print("the users' last errors:", self.errors)

    def increment(self, counter: Counter, name: str) -> None:
        least = self.flushed[name]
        value = counter.read()
        if value < least:
            self.losses.append(f"{counter.smb.host} read {value} from {name} after {least} was flushed")
        counter.write(value + 1)
        counter.flush()
        self.flushed[name] = value + 1
        counter.unlock()

    def work(self, address: str, file: str) -> None:
        name = file if file == "shared" else address
        while not self.is_over.wait(PACE_S):
            try:
                with logged_in(address) as smb:
                    counter = Counter(smb, name)
                    while not self.is_over.is_set():
                        if is_locked := counter.try_lock():
                            self.increment(counter, name)
                            self.done[address, file].append(time.monotonic())
                        self.is_over.wait(PACE_S if is_locked else PACE_S / 3)
            except OSError as e:
                self.errors[address, file] = str(e)
            except ValueError as e:
                self.losses.append(f"{address} read no number from {name}: {e}")

    def all_work(self, since: float) -> bool:
        """The first increment may have begun earlier."""
        return all(sum(t > since for t in times) >= 3 for times in self.done.values())

    def longest_wait(self, address: str, file: str, since: float) -> float:
        times = [since, *(t for t in self.done[address, file] if t > since)]
        return max(b - a for a, b in itertools.pairwise(times))
