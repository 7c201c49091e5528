# SPDX-License-Identifier: GPL-3.0-or-later
"""nfs_client.py busy|idle|rival|append FILE: a program on an NFS client, which prints a line for each step.

busy    locks the file, and appends numbered records; each number is printed once the server has it
idle    locks the file, and sends nothing more
rival   tries to get the lock
append  takes turns with others: locks the file, appends a line, prints it once the server has it, and unlocks
On SIGUSR1 a holder writes once more, which fails if its lock was lost, and exits."""
import fcntl
import itertools
import os
import signal
import sys
import time

role, path = sys.argv[1:]
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
os.umask(0)
fd = os.open(path, os.O_RDWR | os.O_CREAT, 0o666)


def is_told_to_end(seconds):
    return signal.sigtimedwait([signal.SIGUSR1], seconds) is not None


def try_lock():
    try:
        fcntl.lockf(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except (BlockingIOError, PermissionError):      # the second is the SMB client's
        return False
    return True


def write(number):
    os.pwrite(fd, b"%07d\n" % number, 8 * number)
    os.fsync(fd)
    print(number, flush=True)


def hold():
    while not try_lock():
        print("refused", flush=True)
        is_told_to_end(0.2)
    print("locked", flush=True)
    if role == "rival":
        return
    for number in itertools.count():
        write(number)
        if is_told_to_end(0.5 if role == "busy" else 86400):
            write(number + 1)
            break
    print("done", flush=True)


def append():
    """Most of the time one client is between finding the end and writing there, and the other asks for the lock"""
    for number in itertools.count():
        while not try_lock():
            time.sleep(0.3)
        line = f"{os.uname().nodename}-{number}\n"
        os.lseek(fd, 0, os.SEEK_END)
        time.sleep(1)
        os.write(fd, line.encode())
        os.fsync(fd)
        print(line, end="", flush=True)
        fcntl.lockf(fd, fcntl.LOCK_UN)
        if is_told_to_end(0.6):
            break
    print("done", flush=True)


if role == "append":
    append()
else:
    hold()
