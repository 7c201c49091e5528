# SPDX-License-Identifier: GPL-3.0-or-later
"""nfs_client.py busy|idle|rival FILE: a program on an NFS client, which prints a line for each step.

busy   locks the file, and appends numbered records; each number is printed once the server has it
idle   locks the file, and sends nothing more
rival  tries to get the lock
On SIGUSR1 a holder writes once more, which fails if its lock was lost, and exits."""
import fcntl
import itertools
import os
import signal
import sys

role, path = sys.argv[1:]
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
os.umask(0)
fd = os.open(path, os.O_RDWR | os.O_CREAT, 0o666)


def lock():
    try:
        fcntl.lockf(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except (BlockingIOError, PermissionError):      # the second is the SMB client's
        print("refused", flush=True)
        return False
    print("locked", flush=True)
    return True


def write(number):
    os.pwrite(fd, b"%07d\n" % number, 8 * number)
    os.fsync(fd)
    print(number, flush=True)


while not lock():
    signal.sigtimedwait([signal.SIGUSR1], 0.2)
if role != "rival":
    for number in itertools.count():
        write(number)
        if signal.sigtimedwait([signal.SIGUSR1], 0.5 if role == "busy" else 86400):
            write(number + 1)
            break
    print("done", flush=True)
