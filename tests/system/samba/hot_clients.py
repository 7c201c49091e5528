# SPDX-License-Identifier: GPL-3.0-or-later
"""hot_clients.py CLIENTS HOT: SMB clients of three nodes, for `sandbox client`. HOT of them open and close one file in
a loop; each of the others does that with a file of its own, once a second. Prints "busy", and ends with its input."""
import os
import sys
import threading
import time

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../../../tools/sandbox.d")
import smb3                                                                     # noqa: E402
import smbd                                                                     # noqa: E402

HOT = "reports\\Überblick 2026.xlsx"
DIRECTORY = 1


def connect(number):
    one = smb3.Connection(f"10.77.0.{number % 3 + 1}")
    assert one.log_in(smbd.USER, smbd.PASSWORD, smbd.SHARE) == smb3.SUCCESS
    one.socket.settimeout(None)
    return one


def touch(one, name, options=0):
    status, handle = one.open(name, smb3.SHARE_ALL, options=options)
    assert status == smb3.SUCCESS and one.close(handle) == smb3.SUCCESS, hex(status)


def loop(one):
    while True:
        touch(one, HOT)


def stroll(others):
    while others:
        for number, one in enumerate(others):
            touch(one, f"own-{number}")
            time.sleep(1 / len(others))


if __name__ == "__main__":
    clients, hot = [connect(number) for number in range(int(sys.argv[1]))], int(sys.argv[2])
    touch(clients[0], "reports", DIRECTORY)
    threading.excepthook = lambda failure: (print(repr(failure.exc_value), flush=True), os._exit(1))
    for work, arg in [(stroll, clients[hot:]), *((loop, one) for one in clients[:hot])]:
        threading.Thread(target=work, args=[arg], daemon=True).start()
    print("busy", flush=True)
    sys.stdin.read()
    os._exit(0)
