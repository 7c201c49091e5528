# SPDX-License-Identifier: GPL-3.0-or-later
"""counter.py SMB.CONF ADDRESS USER%PASSWORD: a client that draws numbers from a file which it opens for itself alone.

It prints each number that it has drawn, and "lost" when its connection ends; then it connects again. If two clients
print one number, two nodes have given them the file at once.
"""
import contextlib
import sys
import time

from share import ANSWER_S, open_alone, smbd
from samba_client import Conn, Link, NTSTATUSError, login


def draw(connection: Conn) -> None:
    handle = open_alone(connection, "counter")
    if handle is not None:
        number = 1
        with contextlib.suppress(NTSTATUSError):    # an empty file cannot be read; other errors come again
            number += int(connection.read(handle, 0, 10))
        connection.write(handle, b"%010d" % number, 0)
        connection.close(handle)
        print(number, flush=True)


conf, address, credentials = sys.argv[1:]
link: Link = Link(lambda: login(conf, credentials, address, smbd.SHARE, ANSWER_S),
                  lambda error: link.conn and print("lost", error, flush=True), again_s=1)
while link.ask(draw):
    time.sleep(0.5)
