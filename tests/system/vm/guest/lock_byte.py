# SPDX-License-Identifier: GPL-3.0-or-later
"""lock_byte.py FILE: try for an fcntl lock on the first byte until it is granted, and keep it while the machine runs.

Prints "refused" or "held" for each try. The file is opened only once, because open() waits while GFS2 recovers.
"""
import fcntl
import signal
import sys
import time

with open(sys.argv[1], "a") as file:
    while True:
        try:
            fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB, 1)
            break
        except BlockingIOError:
            print("refused", flush=True)
            time.sleep(0.5)
    print("held", flush=True)
    signal.pause()
