# SPDX-License-Identifier: GPL-3.0-or-later
"""used.py: notes what a test uses, so that tests/run knows when its result no longer holds (tests/support/inputs.py).

Each note is a line "KIND NAME" in the file $TESTS_USED. Without that variable nothing is noted."""
import ctypes
import os
import signal
import struct
import threading
from collections.abc import Callable
from pathlib import Path

FILE = os.environ.get("TESTS_USED")
IN_OPEN, IN_ONESHOT = 0x20, 1 << 31     # inotify(7)
EVENT = struct.Struct("iIII")           # struct inotify_event; no name follows that of a watched file
libc = ctypes.CDLL(None, use_errno=True)


def note(kind: str, name: str) -> None:
    if FILE:
        with open(FILE, "a") as f:
            f.write(f"{kind} {name}\n")


def watch(usr: str, inst: str) -> Callable[[], None]:
    """The files of inst/usr also appear in the directory usr. The function that is returned notes each when it is first
    opened or executed there, for as long as it runs, and in whatever root. An overlay has to be watched itself: before
    Linux 6.5 its layers get no events. A file that cannot be watched counts as used."""
    note("sandbox", "watched")
    events, names = libc.inotify_init1(os.O_CLOEXEC), {}
    for path in Path(inst).glob("usr/**/*") if inst else ():
        if path.is_file() and not path.is_symlink():
            name = str(path.relative_to(inst))
            number = libc.inotify_add_watch(events, os.fsencode(usr + name[3:]), ctypes.c_uint32(IN_OPEN | IN_ONESHOT))
            if number < 0:
                note("installed", name)
            else:
                names[number] = name
    notes = os.open(FILE, os.O_WRONLY | os.O_APPEND)

    def report() -> None:
        while names:
            for number, mask, _, _ in EVENT.iter_unpack(os.read(events, 256 * EVENT.size)):
                if mask & IN_OPEN:
                    os.write(notes, f"installed {names.pop(number)}\n".encode())
    return report


def watch_in_thread(usr: str, inst: str) -> None:
    if FILE:
        before = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals())       # the thread inherits this
        threading.Thread(target=watch(usr, inst), daemon=True).start()
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


def watch_in_child(usr: str, inst: str) -> None:
    """The child ends with the test's cgroup."""
    if FILE:
        report = watch(usr, inst)
        if not os.fork():
            os.closerange(0, 3)     # the caller's caller waits for the end of the output
            report()
            os._exit(0)
