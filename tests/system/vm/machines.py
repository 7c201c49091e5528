# SPDX-License-Identifier: GPL-3.0-or-later
"""machines.py: the lab's hardware: virtual machines, their disks and networks, and the power switch.

A machine is Debian's user-mode Linux, which needs no KVM. The process that owns the machines moves into a new network
namespace with two bridges: the cluster's network, which can be cut, and one for commands, which always works. Disks and
memory are files without names, and each machine is a pid namespace that ends with its owner. So however the owner ends,
only the lab's folder is left.
"""
import ctypes
import fcntl
import glob
import json
import os
import platform
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import zlib
from typing import Any

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path += [HERE + "/../../support", HERE + "/../../../tools/sandbox.d"]

import base                                                                     # noqa: E402
from debian_root import CACHE                                                   # noqa: E402

# Only unpacked: if they were installed, the host would start their services at its next boot
PACKAGES = ["user-mode-linux", "dlm-controld", "gfs2-utils", "ocfs2-tools"]
CLUSTER_NET, COMMAND_NET = "10.77.0", "10.77.1"
SWITCH, COMMAND_PORT = (CLUSTER_NET + ".254", 98), 99
MEMORY_MB, DISK_MB = 768, 256
NEWNET = 0x40000000     # sched.h
RESET = 75
# A whole machine is one runnable process to the host, and a sandbox beside it is dozens. So it gets the weight of ten.
# Where the host shares its time by sessions ("autogroups" in sched(7)), that takes a session. The kernel would begin
# one with the usual weight, but cannot if it leads one already. The first argument is the kernel's argv[0].
FAVOURED = ["setsid", "nice", "-n", "-10", "bash", "-c", 'echo -10 2>&- >/proc/self/autogroup; exec -a "$0" "$@"']
# The kernel keeps its memory in $TMPDIR, and has to execute from there. To reboot it executes its argv[0] (in its
# main()), and would find the taps still open. So that is a script which ends with RESET.
POWERED = f"""mount -t tmpfs memory "$TMPDIR" || exit
while {shlex.join(FAVOURED)} "$0" "$@"; [ $? = {RESET} ]; do :; done"""
libc = ctypes.CDLL(None, use_errno=True)


class CannotStart(Exception):
    """This host cannot run the machines."""


def packages_unpacked() -> str:
    """The folder with the files of PACKAGES. They use the host's libraries, so each Debian release has its own."""
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    folder = f"{CACHE}/vm-{release}-{zlib.crc32(' '.join(PACKAGES).encode()):08x}"
    os.makedirs(CACHE, exist_ok=True)
    with open(folder + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if os.path.isdir(folder):
            return folder
        with tempfile.TemporaryDirectory(dir=CACHE) as tmp:
            done = subprocess.run(["apt-get", "-q", "download", *PACKAGES], cwd=tmp, capture_output=True, text=True,
                                  timeout=600)
            if done.returncode:
                raise CannotStart("apt-get download: " + done.stderr.strip().rpartition("\n")[2])
            root = tmp + "/root"
            for package in glob.glob(tmp + "/*.deb"):
                subprocess.run(["dpkg", "-x", package, root], check=True)
            for name in {"lib", "sbin"} & set(os.listdir(root)):     # they would hide the host's links into /usr
                shutil.copytree(f"{root}/{name}", f"{root}/usr/{name}", symlinks=True, dirs_exist_ok=True)
                shutil.rmtree(f"{root}/{name}")
            os.symlink("uml/modules", root + "/usr/lib/modules")
            os.rename(root, folder)
    return folder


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
    """All are off at first. They share the disks ubda and ubdb; ubdc is each one's own. The console of the k-th is in
    FOLDER/nodeK. `system` is the part of the kernel's command line that says what is started."""

    def __init__(self, folder: str, own_disks: dict[int, int], system: list[str]) -> None:
        self.folder, self.numbers, self.system = folder, list(own_disks), system
        self.running: dict[int, subprocess.Popen] = {}
        self.fencings: list[tuple[int, float]] = []     # who was fenced, and at what time.time() it was off
        os.symlink(packages_unpacked(), folder + "/packages")
        os.mkdir(folder + "/memory")
        networks_make(self.numbers)
        shared = [disk_new(), disk_new()]
        self.disks = {k: [*shared, own] for k, own in own_disks.items()}
        for k in self.numbers:
            os.mkdir(f"{folder}/node{k}")
        base.write(folder + "/reset", f"#!/bin/sh\nexit {RESET}\n", 0o755)
        threading.Thread(target=self.switch_serve, args=[socket.create_server(SWITCH)], daemon=True).start()

    def state(self, k: int) -> str:
        return "on" if k in self.running and self.running[k].poll() is None else "off"

    def turn_on(self, k: int) -> None:
        memory = self.folder + "/memory"
        kernel = [self.folder + "/packages/usr/bin/linux.uml", f"mem={MEMORY_MB}M", "con=null", "con0=null,fd:1",
                  *self.system, f"uml_dir={memory}", f"LAB={self.folder}", f"NUMBER={k}",
                  # without gro the driver drops the large frames that the host and the other machines send
                  *(f"vec{i}:transport=tap,gro=1,ifname=net{i}-{k},mac=02:00:00:77:0{i}:0{k}" for i in (0, 1)),
                  *(f"ubd{i}c=/proc/self/fd/{fd}" for i, fd in enumerate(self.disks[k]))]
        # Each system call switches between two of the host's processes, which is fastest on one processor
        processors = sorted(os.sched_getaffinity(0))
        pinned = ["taskset", "-c", str(processors[k % len(processors)])]
        # The kernel leaves our process group
        contained = ["setpriv", "--pdeathsig", "KILL", "unshare", "--pid", "--mount-proc", "--kill-child",
                     "bash", "-c", POWERED, self.folder + "/reset"]
        with open(f"{self.folder}/node{k}/console", "a") as console:
            self.running[k] = subprocess.Popen([*pinned, *contained, *kernel], stdin=subprocess.DEVNULL, stdout=console,
                                               stderr=console, pass_fds=self.disks[k],
                                               env={"PATH": base.PATH, "TMPDIR": memory, "HOME": memory})

    def turn_off(self, k: int) -> None:
        """Returns when nothing of the machine can write any more: process 1 of a namespace is the last to end."""
        def has_ended() -> bool:
            if self.state(k) == "off":
                return True
            children = subprocess.run(["pgrep", "-P", str(self.running[k].pid)], capture_output=True).stdout
            for pid in children.split():
                libc.kill(int(pid), signal.SIGKILL)
            return False
        base.until(has_ended, 30, f"end of node{k}")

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
        """One thread that never ends, because --pdeathsig kills a machine when the thread that started it does."""
        while True:
            with listener.accept()[0] as s:
                s.settimeout(10)
                try:
                    answer = self.switch_answer(*json.loads(s.makefile().readline()))
                    s.sendall(json.dumps([0, answer]).encode() + b"\n")
                except (OSError, ValueError) as e:      # the machine that asks may be lost meanwhile
                    print(f"power switch: {e}", flush=True)
