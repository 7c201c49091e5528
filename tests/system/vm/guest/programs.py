# SPDX-License-Identifier: GPL-3.0-or-later
"""programs.py PORT: runs six programs in a Linux client through an event, for samba/linux_clients.py.

Each program has one directory of a share through two mounts. The event hits `own`; `rival` has another connection and
cache, and stands for a second machine. A request is a line of JSON, [STEP, {NAME: [OWN, RIVAL]}], with the STEPS in
their order. The answer is {NAME: {WORD: what happened}}, with the words of doc/handles.md, or "copy", "git" and
"error" if dd, git or another call has failed, or "broken" if there is no verdict.

Starting a process is expensive in an emulated machine, so all but dd, flock and git are threads of this one.
"""
import contextlib
import errno
import fcntl
import json
import os
import socket
import subprocess
import sys
import threading
import time
import zlib

# A child process flushes the files that it inherits, so all are started before the first file is opened
STEPS = "connect", "spawn", "begin", "event", "meanwhile", "reconnect", "end"
TICK_S, LIMIT_S = 1, 150    # the limit outlasts a disconnected handle
BLOCK = 4096


class Program:
    def __init__(self, own, rival, seen):
        self.own, self.rival, self.seen = own, rival, seen
        self.threads, self.is_over = [], threading.Event()

    def note(self, word, text):
        self.seen.setdefault(word, f"{time.strftime('%T')} {type(self).__name__}: {text}")

    def start(self, function):
        def run():
            try:
                function()
            except Exception as e:
                self.note("broken", f"{function.__name__}: {e!r}")

        thread = threading.Thread(target=run, name=function.__qualname__, daemon=True)
        thread.start()
        return thread

    def join(self, thread):
        thread.join(2 * LIMIT_S)
        if thread.is_alive():
            self.note("broken", thread.name + " hangs")

    def finish(self):
        self.is_over.set()
        for thread in self.threads:
            self.join(thread)

    def retry(self, function, *args, word="error"):
        limit = time.monotonic() + LIMIT_S
        while True:
            try:
                return function(*args)
            except OSError as e:
                if time.monotonic() > limit:
                    raise
                if word:
                    self.note(word, f"{function.__name__}: {e}")
            time.sleep(TICK_S)

    def open(self, path, mode="r+b"):
        return self.retry(open, path, mode, 0)

    def run(self, *argv):
        self.child = subprocess.Popen(argv, bufsize=0, stdin=-1, stdout=-1, stderr=-2)

    def succeeds(self, word):
        said = self.child.communicate(timeout=LIMIT_S)[0]
        if self.child.returncode:
            self.note(word, said.decode(errors="replace").partition("\n")[0])
        return self.child.returncode == 0


def gets_lock(function, file):
    """The kernel reports another client's lock as EACCES, and a lost connection as EAGAIN"""
    try:
        function(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        return True
    except PermissionError:
        return False


class Mounts(Program):
    """Waits until both reach a server. statvfs() is never cached, and touches no open file."""

    def connect(self):
        for path in self.own, self.rival:
            self.retry(os.statvfs, path, word=None)

    reconnect = connect


class Copy(Program):
    """dd writes before, during and after the event. If it succeeds, the rival has to find the same checksum."""

    def spawn(self):
        self.checksum = 0
        self.run("dd", f"of={self.own}/copy", f"bs={BLOCK}", "iflag=fullblock", "conv=fsync", "status=none")

    def feed(self):
        block = os.urandom(BLOCK)
        self.checksum = zlib.crc32(block, self.checksum)
        with contextlib.suppress(BrokenPipeError):
            self.child.stdin.write(block)

    def trickle(self):
        while not self.is_over.wait(TICK_S):
            self.feed()
        self.feed()

    def begin(self):
        self.feed()
        self.threads.append(self.start(self.trickle))

    def end(self):
        self.finish()
        if self.succeeds("copy"):
            with self.open(self.rival + "/copy", "rb") as file:
                data = file.read()
            if zlib.crc32(data) != self.checksum:
                self.note("writes", f"{data.count(bytes(BLOCK))} of {len(data) // BLOCK} blocks are zeros")


class Counter(Program):
    """Both sides keep a file open, and increment its number under an fcntl lock. The event comes at the worst time:
    `own` has the lock and has read the number, and the rival keeps asking for the lock."""

    def read(self, file):
        return int(os.pread(file.fileno(), 8, 0))

    def write(self, file, number):
        os.pwrite(file.fileno(), b"%8d" % number, 0)
        os.fsync(file.fileno())     # Linux 6.12 caches the write even without a lease (cifs_strict_writev())
        self.written.append(number)
        fcntl.lockf(file, fcntl.LOCK_UN)

    def increment(self, file):
        if not gets_lock(fcntl.lockf, file):
            return False
        self.write(file, self.read(file) + 1)
        return True

    def begin(self):
        self.written, self.files = [], [self.open(path + "/counter") for path in (self.own, self.rival)]
        assert all(map(self.increment, self.files)) and gets_lock(fcntl.lockf, self.files[0])
        self.number = self.read(self.files[0])
        assert self.number == 2 and not self.increment(self.files[1])

    def compete(self):
        try:
            while not self.is_over.wait(TICK_S) and not self.increment(self.files[1]):
                pass
        except OSError as e:
            self.note("error", e)

    def event(self):
        self.threads.append(self.start(self.compete))

    def increment_anew(self, path):
        with self.open(path + "/counter") as file:
            return self.increment(file)

    def increment_unlocked(self, path):
        if not self.increment_anew(path):
            raise OSError(errno.EACCES, "the file is still locked")

    def end(self):
        self.finish()
        self.files[1].close()
        self.retry(self.increment_anew, self.rival)
        try:
            with self.files[0] as file:
                self.write(file, self.number + 1)
        except OSError as e:
            self.note("error", e)
        for path in self.rival, self.own:
            self.retry(self.increment_unlocked, path)
        if len(set(self.written)) < len(self.written):
            self.note("updates", f"has counted {self.written}")


class IdleLock(Program):
    """flock(1) holds a lock file, and never touches it. The rival opens it for each attempt."""

    def spawn(self):
        self.run("flock", self.own + "/lock", "cat")

    def is_free(self):
        with self.open(self.rival + "/lock") as file:
            return gets_lock(fcntl.flock, file)

    def begin(self):
        self.child.stdin.write(b"\n")
        assert self.child.stdout.readline() == b"\n" and not self.is_free()

    def compete(self):
        if self.retry(self.is_free):
            self.note("lock", "the rival has got it, too")

    def meanwhile(self):
        self.threads.append(self.start(self.compete))

    def end(self):
        self.finish()
        self.compete()
        if self.succeeds("broken") and not self.retry(self.is_free):
            self.note("lock", "its holder cannot release it")


class Reader(Program):
    """Keeps two files open that it has read. The rival has `shared` open too, and changes it during the event. It opens
    and changes `quiet` afterwards."""

    def stale(self):
        return [os.path.basename(file.name) for file in self.files
                if self.retry(os.pread, file.fileno(), 3, 0) != b"new"]

    def begin(self):
        self.writer = self.open(self.rival + "/shared")
        self.files = [self.open(f"{self.own}/{name}", "rb") for name in ("shared", "quiet")]
        assert len(self.stale()) == 2

    def change(self, file=None):
        descriptor = (file or self.writer).fileno()
        self.retry(os.pwrite, descriptor, b"new", 0)
        self.retry(os.fsync, descriptor)

    def meanwhile(self):
        self.threads.append(self.start(self.change))

    def end(self):
        self.finish()
        with self.writer, self.open(self.rival + "/quiet") as file:
            self.change(file)
        for _ in range(5):      # a write does not wait for the break of a read lease
            if not (stale := self.stale()):
                break
            time.sleep(TICK_S)
        else:
            self.note("reads", f"old data in {stale}")
        for file in self.files:
            file.close()


class Listing(Program):
    """Has read the first names of the share's large directory before the event, and reads the rest afterwards"""

    def begin(self):
        self.path = os.path.dirname(self.own) + "/many"
        self.count = len(self.retry(os.listdir, self.path))
        self.entries = os.scandir(self.path)
        next(self.entries)

    def end(self):
        try:
            with self.entries:
                if (count := 1 + sum(1 for _ in self.entries)) != self.count:
                    self.note("names", f"has found {count} of {self.count}")
        except OSError as e:
            self.note("error", e)


class Git(Program):
    """Commits while the event begins. The test examines the repository on the server's disk."""

    def spawn(self):
        self.run("sh", "-c", 'read -r _ && exec git -C "$0" commit -qam during', self.own + "/git")

    def event(self):
        self.child.stdin.write(b"\n")

    def end(self):
        self.succeeds("git")


def serve(server):
    while True:
        with server.accept()[0] as connection:
            if not (line := connection.makefile().readline()):
                continue
            step, places = json.loads(line)
            if step == STEPS[0]:
                seen = {name: {} for name in places}
                programs = [kind(*places[name], seen[name]) for name in places for kind in Program.__subclasses__()]
            for program, thread in [(p, p.start(getattr(p, step))) for p in programs if hasattr(p, step)]:
                program.join(thread)
            connection.sendall(json.dumps(seen).encode() + b"\n")


serve(socket.create_server(("", int(sys.argv[1]))))
