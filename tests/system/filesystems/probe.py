# SPDX-License-Identifier: GPL-3.0-or-later
"""probe.py FILE COMMAND: runs in a node, uses extended attributes as the witness does, and prints JSON.

  create N        create and sync the attribute N; prints the seconds that it took
  read            the numbers of the attributes that have the right value
  room            the size of the largest value that can replace another one of that size
  duel [ADDRESS]  take turns with a probe in another node, then race it; without ADDRESS, wait for that probe
"""
import contextlib
import errno
import json
import os
import socket
import sys
import time

PREFIX = "user.probe."
PORT, ROUNDS, SECONDS = 4400, 30, 120
XATTR_SIZE_MAX = 65536


def value_of(number: int) -> bytes:
    return number.to_bytes(4, "little") * 200


def numbers(fd: int) -> list[int]:
    return sorted(int(name.removeprefix(PREFIX)) for name in os.listxattr(fd) if name.startswith(PREFIX))


def read(fd: int) -> list[int]:
    return [n for n in numbers(fd) if os.getxattr(fd, f"{PREFIX}{n}") == value_of(n)]


def create(fd: int, number: int, value: bytes) -> None:
    os.setxattr(fd, f"{PREFIX}{number}", value, os.XATTR_CREATE)
    os.fsync(fd)


def remove_others(fd: int, number: int | None = None) -> None:
    for other in set(numbers(fd)) - {number}:
        os.removexattr(fd, f"{PREFIX}{other}")


def largest_value(fd: int) -> int:
    fits, fails = 0, XATTR_SIZE_MAX + 1
    while fails - fits > 1:
        size = (fits + fails) // 2
        try:
            for number in 1, 2:
                create(fd, number, bytes(size))
            fits = size
        except OSError as e:
            if e.errno not in (errno.ENOSPC, errno.E2BIG, errno.ERANGE):
                raise
            fails = size
        remove_others(fd)
    return fits


def connect(address: str | None) -> socket.socket:
    socket.setdefaulttimeout(SECONDS)
    if address is None:
        return socket.create_server(("", PORT)).accept()[0]
    end = time.monotonic() + SECONDS
    while time.monotonic() < end:
        with contextlib.suppress(ConnectionRefusedError):
            return socket.create_connection((address, PORT))
        time.sleep(0.1)
    sys.exit(f"no probe listens on {address}")


def duel(fd: int, address: str | None) -> dict[str, list[int]]:
    """The file stays open and is read in each round, so whatever cache the node has is filled."""
    peer = connect(address)
    peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def meet() -> None:
        peer.sendall(b".")
        if not peer.recv(1):
            sys.exit("the other probe has ended")

    stale, won = [], []
    for number in range(2 * ROUNDS):
        meet()
        if number >= ROUNDS or number % 2 == bool(address):
            with contextlib.suppress(FileExistsError):
                create(fd, number, value_of(number))
                remove_others(fd, number)
                won.append(number)
        meet()
        if read(fd) != [number]:
            stale.append(number)
    return {"stale": stale, "won": won}


def main(path: str, *words: str) -> object:
    begin = time.monotonic()
    fd = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
    match words:
        case ["create", number]:
            create(fd, int(number), value_of(int(number)))
            return time.monotonic() - begin
        case ["read"]:
            return read(fd)
        case ["room"]:
            return largest_value(fd)
        case ["duel", *address]:
            return duel(fd, address[0] if address else None)
    sys.exit(__doc__)


if __name__ == "__main__":
    print(json.dumps(main(*sys.argv[1:])))
