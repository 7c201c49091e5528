# SPDX-License-Identifier: GPL-3.0-or-later
"""machines.py: the lab's hardware: virtual machines, their disks and networks, and the power switch.

qemu.py boots a machine. The process that owns the machines moves into a new network namespace with two bridges: the
cluster's network, which can be cut, and one for commands, which always works. Disks are files without names, and each
machine ends with its owner. So however the owner ends, only the lab's directory is left.
"""
import ctypes
import json
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
from typing import Any

import qemu
from qemu import CannotStart

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path.append(HERE + "/../../../tools/sandbox.d")

import base                                                                     # noqa: E402

CLUSTER_NET, COMMAND_NET = "10.77.0", "10.77.1"
SWITCH, COMMAND_PORT = (CLUSTER_NET + ".254", 98), 99
DISK_MB = 256
NEWNET = 0x40000000     # sched.h
libc = ctypes.CDLL(None, use_errno=True)


def ask(address: tuple[str, int], request: Any, seconds: float) -> Any:
    with socket.create_connection(address, timeout=seconds) as s:
        s.sendall(json.dumps(request).encode() + b"\n")
        answer = s.makefile().readline()
    if not answer:
        raise ConnectionError("no answer")
    return json.loads(answer)


def run(k: int, command: str, seconds: float = 120) -> subprocess.CompletedProcess:
    """Run a shell command in the k-th machine. The exit code is 255 if no answer comes in time."""
    try:
        return subprocess.CompletedProcess(command, *ask((f"{COMMAND_NET}.{k}", COMMAND_PORT), command, seconds))
    except OSError as e:
        return subprocess.CompletedProcess(command, 255, "", f"node{k}: {e}\n")


def power(action: str, k: int) -> str:
    """Use the power switch: "on", "kill" or "state". Returns the machine's state, "on" or "off"."""
    return ask(SWITCH, [action, f"node{k}"], 60)[1]


def plug(k: int, is_in: bool) -> None:
    """Connect a machine to the cluster's network, or cut it off. It keeps its disks."""
    base.ip(f"link set net0-{k} {'master net0' if is_in else 'nomaster'}\n")


def disk_new() -> int:
    fd = os.memfd_create("disk")
    os.ftruncate(fd, DISK_MB << 20)
    return fd


def disk_with(image: str, files: dict[str, str]) -> int:
    """A copy of an image of ext4, with these further files."""
    fd = os.memfd_create("disk")
    path = f"/proc/self/fd/{fd}"
    subprocess.run(["cp", "--sparse=always", image, path], pass_fds=[fd], check=True)
    for name, text in files.items():
        with tempfile.NamedTemporaryFile("w") as file:
            os.chmod(file.name, 0o644)
            print(text, end="", file=file, flush=True)
            subprocess.run(["debugfs", "-w", "-R", f"write {file.name} {name}", path], pass_fds=[fd], check=True,
                           capture_output=True)
    return fd


def disk_formatted() -> int:
    fd = disk_new()
    subprocess.run(["mkfs.ext4", "-q", f"/proc/self/fd/{fd}"], pass_fds=[fd], check=True)
    return fd


def networks_make(numbers: list[int]) -> None:
    if libc.unshare(NEWNET):
        raise CannotStart("no network namespace: " + os.strerror(ctypes.get_errno()))
    if not os.path.exists("/dev/net/tun"):
        raise CannotStart("there is no /dev/net/tun")
    lines = ["link set lo up"]
    for i, net in enumerate([CLUSTER_NET, COMMAND_NET]):
        # A bridge without an address of its own takes that of a port, and changes it when the port leaves
        lines += [f"link add net{i} up address 02:00:00:77:0{i}:fe type bridge", f"address add {net}.254/24 dev net{i}"]
        for k in numbers:
            lines += [f"tuntap add net{i}-{k} mode tap", f"link set net{i}-{k} up master net{i}"]
    base.ip("\n".join(lines) + "\n")


class Machines:
    """All are off at first. They share the disks vda and vdb; vdc is each one's own. The console of the k-th is in
    FOLDER/nodeK, which it can mount by the tag "logs". The rest of the arguments are for qemu.boot()."""

    def __init__(self, directory: str, own_disks: dict[int, int], init: str, words: list[str], **options: Any) -> None:
        self.directory, self.numbers, self.kernel = directory, list(own_disks), qemu.kernel()
        self.init, self.words, self.options = init, words, options
        self.running: dict[int, subprocess.Popen] = {}
        self.fencings: list[tuple[int, float]] = []     # who was fenced, and at what time.time() it was off
        networks_make(self.numbers)
        shared = [disk_new(), disk_new()]
        self.disks = {k: [*shared, own] for k, own in own_disks.items()}
        for k in self.numbers:
            os.mkdir(f"{directory}/node{k}")
        threading.Thread(target=self.switch_serve, args=[socket.create_server(SWITCH)], daemon=True).start()

    def state(self, k: int) -> str:
        return "on" if k in self.running and self.running[k].poll() is None else "off"

    def turn_on(self, k: int) -> None:
        logs = f"{self.directory}/node{k}"
        with open(logs + "/console", "a") as console:
            self.running[k] = qemu.boot(self.kernel, self.init, console, words=[*self.words, f"NUMBER={k}"],
                                        directories={"logs": logs}, disks=self.disks[k],
                                        taps={f"net{i}-{k}": f"02:00:00:77:0{i}:0{k}" for i in (0, 1)}, **self.options)

    def turn_off(self, k: int) -> None:
        """Returns when the machine cannot write any more."""
        if k in self.running:
            self.running[k].kill()
            self.running[k].wait()

    def switch_answer(self, action: str, name: str = "") -> Any:
        """The requests are those of fence_sandbox, and "kill". A fenced machine stays off, even after "reboot"."""
        if action == "status":
            return [{"name": f"node{k}", "state": self.state(k)} for k in self.numbers]
        k = int(name.removeprefix("node"))
        if action == "on" and self.state(k) == "off":
            self.turn_on(k)
        if action in ("kill", "off", "reboot"):
            self.turn_off(k)
        if action in ("off", "reboot"):
            self.fencings.append((k, time.time()))
        return self.state(k)

    def switch_serve(self, listener: socket.socket) -> None:
        """One thread that never ends, because a machine ends with the thread that has started it."""
        while True:
            with listener.accept()[0] as s:
                s.settimeout(10)
                try:
                    answer = self.switch_answer(*json.loads(s.makefile().readline()))
                    s.sendall(json.dumps([0, answer]).encode() + b"\n")
                except (OSError, ValueError) as e:      # the machine that asks may be lost meanwhile
                    print(f"power switch: {e}", flush=True)
