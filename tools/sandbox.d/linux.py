# SPDX-License-Identifier: GPL-3.0-or-later
"""Linux clients: virtual machines on the nodes' network that mount shares with the kernel's own SMB client.

They run the host's programs, and keep their changes to its files in memory. Each ends with the sandbox."""
import concurrent.futures
import json
import os
import select
import shlex
import socket
import subprocess
import sys
from typing import Any

import build
import smbd
from base import SANDBOX, SELF, SOURCE, die, ip, load_conf, read, request, until

sys.path.append(SOURCE + "/tests/system/vm")

import qemu                                                                     # noqa: E402
from debian_root import NoRoot, host_release                                    # noqa: E402
from machines import COMMAND_PORT, NEWNET, libc                                 # noqa: E402

# The metapackage of each kernel, by the releases that have it
KERNELS = {"6.1": {"bookworm": "linux-image-amd64"},
           "6.12": {"trixie": "linux-image-amd64", "bookworm": "linux-image-6.12-amd64"}}
NAMES = [f"linux{k}" for k in range(1, 10)]
BOOT_S = 300


def kernel(version: str = "") -> str:
    """The directory of that kernel, by default the one of the host's release. The first call downloads it."""
    if version and version not in KERNELS:
        die(f"--kernel {version}: choose {' or '.join(KERNELS)}")
    build.packages("cifs")
    try:
        if not version:
            return qemu.kernel()
        release = host_release() if host_release() in KERNELS[version] else next(iter(KERNELS[version]))
        return qemu.kernel(KERNELS[version][release], release)
    except (qemu.CannotStart, NoRoot) as e:
        die(f"cannot get the kernel: {e}")


def socket_new() -> socket.socket:
    """A socket on the nodes' network. Only a short-lived thread enters that namespace."""
    def make() -> socket.socket:
        with open(f"/proc/{read(SANDBOX + '/supervisor')}/ns/net") as network:
            if libc.setns(network.fileno(), NEWNET):
                die("cannot enter the sandbox's network")
        return socket.socket()

    with concurrent.futures.ThreadPoolExecutor() as thread:
        return thread.submit(make).result()


class Client:
    def __init__(self, name: str) -> None:
        self.name, self.number = name, 61 + NAMES.index(name)
        self.address, self.console = f"10.77.0.{self.number}", f"{SANDBOX}/{name}.console"

    def listens(self, port: int = COMMAND_PORT) -> bool:
        with socket_new() as s:
            s.settimeout(1)
            return s.connect_ex((self.address, port)) == 0

    def ask(self, question: Any, port: int = COMMAND_PORT, seconds: float = 600) -> Any:
        with socket_new() as s:
            s.settimeout(seconds)
            s.connect((self.address, port))
            s.sendall(json.dumps(question).encode() + b"\n")
            return json.loads(s.makefile().readline() or die(f"{self.name} has not answered; see {self.console}"))

    def sh(self, command: str) -> str:
        code, out, err = self.ask(command)
        if code:
            die(f"{self.name}: {command}: exit code {code}\n{out}{err}")
        return out

    def exec(self, argv: list[str]) -> None:
        code, out, err = self.ask(shlex.join(argv))
        sys.stdout.write(out)
        sys.stderr.write(err)
        sys.exit(code)

    def mount(self, share: str, options: str = "", place: str = "/mnt") -> None:
        options = f"user={smbd.USER},password={smbd.PASSWORD},{options}".rstrip(",")
        self.sh(shlex.join(["mount.cifs", share, place, "-o", options]))

    def power(self, kernel_directory: str) -> None:
        """Runs the machine until it or the sandbox ends. The caller is in the sandbox's network."""
        supervisor = os.pidfd_open(int(read(SANDBOX + "/supervisor")))
        ip(f"tuntap add {self.name} mode tap\nlink set {self.name} up master br0\n")
        machine = qemu.boot(kernel_directory, qemu.HERE + "/guest/client-init", sys.stdout, layers=[],
                            words=["quiet", f"hostname={self.name}", f"ADDRESS={self.address}"],
                            taps={self.name: f"02:77:00:00:00:{self.number:02x}"})
        select.select([supervisor, os.pidfd_open(machine.pid)], [], [])


def console_claim() -> Client:
    for client in map(Client, NAMES):
        try:
            with open(client.console, "x"):
                return client
        except FileExistsError:
            pass
    die(f"a sandbox has at most {len(NAMES)} Linux clients")


def boot(kernel_directory: str) -> Client:
    """Starts one more client, and waits until it takes commands."""
    client = console_claim()
    with open(client.console, "a") as console:
        power = subprocess.Popen([*SELF, "client", *SELF, "_linux", client.name, kernel_directory], stdin=-3,
                                 stdout=console, stderr=console, start_new_session=True, cwd="/")
    until(lambda: power.poll() is not None or client.listens(), BOOT_S, f"boot (see {client.console})", 0.5)
    if power.poll() is not None:
        die(f"{client.name} has not started:\n{read(client.console)}")
    return client


def start(version: str, args: list[str]) -> str:
    """The command `sandbox linux`."""
    if len(args) > 2 or args and not args[0].startswith("//"):
        die("linux [--kernel VERSION] [//ADDRESS/SHARE [MOUNT_OPTIONS]]")
    request("status")       # fails without a sandbox
    if load_conf()["ipv6"]:
        die("Linux clients do not work with --ipv6")
    client = boot(kernel(version))
    text = f"{client.name} runs Linux {client.sh('uname -r').strip()} at {client.address}"
    if args:
        client.mount(*args)
        text += f", with {args[0]} on /mnt"
    return text
