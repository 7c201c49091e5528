# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_clients.py HISTORY SEED|once USER%PASSWORD ADDRESS...: SMB clients that write down what they do

It runs on the nodes' network until its input ends. The K-th address is node K's. The *locks* are files, which a client
opens without sharing, and bytes of one file, which it locks. Each node has a keeper, which holds a file and a byte of
its own for a long time, so that faults meet locks; and workers, which try all locks, hold them briefly, write to the
bytes without locking them, and now and then go away without releasing anything. With `once`, a client of each node
takes each lock once, one after the other."""
import contextlib, itertools, os, random, socket, sys, threading, time

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../../../tools/sandbox.d")
import smb3                                                                     # noqa: E402
from walk_smb import connect                                                    # noqa: E402

WORKERS, SHARE, TABLE = 2, "share", "table"
KEEP_S, HOLD_S, IDLE_S, ECHO_S = (20, 120), (0.1, 2), (0.1, 1), 0.5
LEAVE_SHARE = 0.03      # of what workers hold
END_S = 30

ending, sessions = threading.Event(), itertools.count(1)


class Leave(Exception):
    """The client closes its connection"""


class Client:
    def __init__(self, history, name, k, address, login, nodes, seed):
        self.history, self.name, self.k, self.address, self.login = history, name, k, address, login
        self.locks = [f"{kind}{n}" for kind in ("file", "byte") for n in range(nodes + 1)]      # 0 has no keeper
        self.dice, self.smb, self.session = random.Random(f"{seed} {name}"), None, None

    def note(self, begin, verb, lock, result):
        os.write(self.history, f"{begin:.4f} {time.monotonic():.4f} smb {self.k} {self.session} {verb} {lock} "
                               f"{result}\n".encode())

    def ask(self, verb, lock, request):
        """Whether it was granted. After an error nobody knows what is held, so the client leaves."""
        begin = time.monotonic()
        try:
            status = request()
        except OSError:
            self.note(begin, verb, lock, "lost")
            raise Leave()
        is_refused = status in smb3.CONFLICTS and verb in ("take", "write")
        self.note(begin, verb, lock, "refused" if is_refused else f"{status:#x}" if status else "ok")
        if status and not is_refused:
            if verb not in ("echo", "login"):
                self.stay(3 * ECHO_S)
            raise Leave()
        return not status

    def stay(self, seconds):
        """Echoes show that the connection lives"""
        until = time.monotonic() + seconds
        while (left := until - time.monotonic()) > 0 and not ending.wait(min(left, ECHO_S)):
            self.ask("echo", "-", self.smb.echo)

    def open(self, verb, lock, name, sharing):
        """The handle; None if it is refused"""
        handle = None

        def request():
            nonlocal handle
            status, handle = self.smb.open(name, sharing)
            return status
        return handle if self.ask(verb, lock, request) else None

    @contextlib.contextmanager
    def table(self):
        handle = self.open("open", "-", TABLE, smb3.SHARE_ALL)
        yield handle
        self.ask("close", "-", lambda: self.smb.close(handle))

    @contextlib.contextmanager
    def holding(self, lock):
        """Whether the client has got it"""
        if lock.startswith("file"):
            handle = self.open("take", lock, lock, smb3.SHARE_NONE)
            yield bool(handle)
            if handle:
                self.ask("release", lock, lambda: self.smb.close(handle))
            return
        with self.table() as handle:
            offset = int(lock.removeprefix("byte"))
            is_held = self.ask("take", lock, lambda: self.smb.lock(handle, offset, smb3.EXCLUSIVE_AT_ONCE))
            yield is_held
            if is_held:
                self.ask("release", lock, lambda: self.smb.lock(handle, offset, smb3.UNLOCK))

    def write(self, lock):
        """Twice, because smbd checks the second write against the locks that it has cached for the first."""
        with self.table() as handle:
            for _ in range(2):
                ending.wait(self.dice.uniform(*HOLD_S) / 2)
                self.ask("write", lock, lambda: self.smb.write(handle, int(lock.removeprefix("byte")), b"w"))

    def work(self):
        lock = self.dice.choice(self.locks)
        if lock.startswith("byte") and self.dice.random() < 0.6:
            return self.write(lock)
        with self.holding(lock) as is_held:
            if is_held:
                self.stay(self.dice.uniform(*HOLD_S))
                if self.dice.random() < LEAVE_SHARE:
                    raise Leave()

    def keep(self):
        with self.holding(f"file{self.k}") as has_file, self.holding(f"byte{self.k}") as has_byte:
            if has_file and has_byte:
                self.stay(self.dice.uniform(*KEEP_S))

    def take_all(self):
        for lock in self.locks:
            with self.holding(lock):
                pass
        raise Leave()

    def connected(self, job):
        """Does the job again and again, as long as one connection lasts"""
        try:
            self.smb = connect(self.address)
        except OSError:
            return
        self.session = f"{self.name}.{next(sessions)}"
        with contextlib.suppress(Leave), self.smb.socket:
            self.ask("login", "-", lambda: self.smb.log_in(*self.login.split("%"), SHARE))
            while not ending.is_set():
                job(self)
                ending.wait(self.dice.uniform(*IDLE_S))
        self.note(time.monotonic(), "leave", "-", "lost")

    def run(self, job):
        while not ending.wait(self.dice.uniform(*IDLE_S)):
            self.connected(job)


def main(path, seed, login, *addresses):
    history = os.open(path, os.O_WRONLY | os.O_APPEND)

    def client(name, k):
        return Client(history, f"{name}@{k}", k, addresses[k - 1], login, len(addresses), seed)

    nodes = range(1, len(addresses) + 1)
    if seed == "once":
        for k in nodes:
            client("last", k).connected(Client.take_all)
        return
    jobs = {"keeper": Client.keep, **{f"worker{n}": Client.work for n in range(WORKERS)}}
    clients = {client(name, k): job for k in nodes for name, job in jobs.items()}
    threads = [threading.Thread(target=c.run, args=[job]) for c, job in clients.items()]
    for thread in threads:
        thread.start()
    sys.stdin.read()
    ending.set()
    until = time.monotonic() + END_S
    for thread in threads:
        thread.join(max(0.0, until - time.monotonic()))
    waiting = [c for c, thread in zip(clients, threads) if thread.is_alive()]
    for c in waiting:
        with contextlib.suppress(OSError):
            c.smb.socket.shutdown(socket.SHUT_RDWR)
    if waiting:
        sys.exit(f"no answer within {END_S} s: " + " ".join(c.name for c in waiting))


main(*sys.argv[1:])
