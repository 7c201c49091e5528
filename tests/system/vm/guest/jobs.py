# SPDX-License-Identifier: GPL-3.0-or-later
"""jobs.py STOP DIRECTORY...: a job for each directory, which is the same one through another mount. Each now and then
takes a lock file, increments a counter slowly, and closes both. They end once the file STOP exists. Prints the numbers
that were written, and the calls that have failed, as JSON."""
import fcntl
import json
import os
import random
import sys
import threading
import time

written: list[int] = []
failed: list[str] = []


def increment(directory):
    with open(directory + "/lock", "r+b", 0) as lock:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        with open(directory + "/counter", "r+b", 0) as counter:
            number = int(counter.read()) + 1
            time.sleep(1)
            os.pwrite(counter.fileno(), b"%8d" % number, 0)
            os.fsync(counter.fileno())
            written.append(number)


def job(directory):
    while not os.path.exists(sys.argv[1]):
        try:
            increment(directory)
        except PermissionError:     # the other job has the lock
            pass
        except OSError as e:
            failed.append(f"{time.strftime('%T')} {e}")
        time.sleep(random.uniform(0.2, 4))


threads = [threading.Thread(target=job, args=[directory]) for directory in sys.argv[2:]]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
print(json.dumps({"written": written, "failed": failed}))
