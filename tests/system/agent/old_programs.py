# SPDX-License-Identifier: GPL-3.0-or-later
"""old_programs.py PROGRAM RELEASE DIRECTORY: plays the supervisor or a keeper of an old release, as far as an agent's
monitor and stop see it. It prints a line when it is ready. Answers and files follow those releases' sources."""
import fcntl
import json
import os
import pathlib
import signal
import socket
import sys

program, release, directory = sys.argv[1], sys.argv[2], pathlib.Path(sys.argv[3])


def locked(name, text="", lock=fcntl.lockf):
    fd = os.open(directory / name, os.O_RDWR | os.O_CREAT)
    lock(fd, fcntl.LOCK_EX)
    os.write(fd, text.encode())


def supervisor():
    answer = {"state": "active", "reason": "none", "text": "active", "is_final": False, "ocf": 0, "generation": 1,
              "leader": 0, "pnn": 0, "node": "node1", "pid": os.getpid(), "engine_pid": 0, "restarts": 0,
              "supervisor": "running", "since_ms": 1234}
    if release >= "0.2":
        answer |= {"socket": f"{directory}/ctdbd.socket", "allow_unfenced": False}
    if release >= "0.4":
        answer |= {"waiting_ms": 0}
    locked("cotdbd.lock")
    listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    listener.bind(f"{directory}/supervisor.socket")
    listener.listen()
    print(flush=True)
    while answer["state"] == "active":
        with listener.accept()[0] as client:
            request = client.recv(4096)
            if request == b"stop":
                answer |= {"state": "stopping", "reason": "stopping"}
            if request in (b"status", b"stop"):
                client.send(json.dumps(answer).encode())


def smbd_keeper():
    """It is its own smbd, which refuses every negotiation. That counts as an answer."""
    listener = socket.create_server(("127.0.0.1", 0))
    start = pathlib.Path("/proc/self/stat").read_text().rpartition(")")[2].split()[19]
    locked("smbd-p_test.run", f"running\n\n{listener.getsockname()[1]}\n{directory}\n\n"
           f"{os.getpid()} {start} {os.getpid()} 0" + ("\n" if release == "0.1" else " 0\nall\n"))
    print(flush=True)
    while True:
        with listener.accept()[0] as client:
            header = bytearray(client.recv(4096)[4:68].ljust(64, b"\0"))
            header[8:12], header[16] = (0xC0000022).to_bytes(4, "little"), 1    # STATUS_ACCESS_DENIED; a response
            client.send((73).to_bytes(4, "big") + header + b"\x09" + bytes(8))


def nfs_keeper():
    locked("alive", lock=fcntl.flock)
    for name, text in ("pid", f"{os.getpid()}\n"), ("state", "serving\n"), ("said", ""):
        (directory / name).write_text(text)
    print(flush=True)
    signal.pause()


{"cotdbd": supervisor, "cotdb-smbd-keeper": smbd_keeper, "cotdb-nfs-keeper": nfs_keeper}[program]()
