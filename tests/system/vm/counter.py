# SPDX-License-Identifier: GPL-3.0-or-later
"""counter.py SMB.CONF ADDRESS USER%PASSWORD: a client that draws numbers from a file which it opens for itself alone.

It prints each number that it has drawn, and "lost" when its connection ends; then it connects again. If two clients
print one number, two nodes have given them the file at once.
"""
import contextlib
import sys
import time

from samba import NTSTATUSError
from samba.samba3 import libsmb_samba_internal as libsmb

from share import login, open_alone


def draw(connection: libsmb.Conn) -> None:
    handle = open_alone(connection, "counter")
    if handle is not None:
        number = 1
        with contextlib.suppress(NTSTATUSError):    # an empty file cannot be read; other errors come again
            number += int(connection.read(handle, 0, 10))
        connection.write(handle, b"%010d" % number, 0)
        connection.close(handle)
        print(number, flush=True)


while True:
    try:
        server = login(*sys.argv[1:])
    except NTSTATUSError:
        time.sleep(1)
        continue
    try:
        while True:
            draw(server)
            time.sleep(0.5)
    except NTSTATUSError as e:
        print("lost", e, flush=True)
        server.settimeout(100)      # the module logs off when a connection is freed
