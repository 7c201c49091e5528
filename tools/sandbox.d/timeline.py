# SPDX-License-Identifier: GPL-3.0-or-later
"""When something has happened, according to the logs of the sandbox and its nodes."""
import re
import time

from base import SANDBOX, die, folder, read

DAY_S = 86400


def since(begin: float, stamp: str) -> float:
    """The seconds from begin to the nearest HH:MM:SS.mmm, which may be before it."""
    hours, minutes, seconds = map(float, stamp.split(":"))
    then = time.localtime(begin)
    difference = (hours - then.tm_hour) * 3600 + (minutes - then.tm_min) * 60 + seconds - then.tm_sec - begin % 1
    return (difference + DAY_S / 2) % DAY_S - DAY_S / 2


def first_after(begin: float, path: str, pattern: str) -> float | None:
    """The seconds from begin to the next line of a log that matches."""
    for line in read(path).splitlines():
        stamp = re.search(r"\d\d:\d\d:\d\d\.\d+", line)
        if stamp and re.search(pattern, line) and since(begin, stamp[0]) >= 0:
            return since(begin, stamp[0])
    return None


def noticed_and_fenced(begin: float, lost: dict, survivor: dict) -> tuple[float, float]:
    """The seconds from a node's power loss until corosync noticed it, and until it was fenced."""
    noticed = first_after(begin, folder(survivor["number"]) + "/var/log/corosync/corosync.log", "Members left: ")
    # The log names who has asked: a fencing comes from a node, the power loss from the host
    fenced = first_after(begin, SANDBOX + "/log", rf"(?<! host): (reboot|off) {lost['name']}\b")
    if noticed is None or fenced is None:
        die(f"the logs do not show that {lost['name']} was lost and fenced")
    return noticed, fenced
