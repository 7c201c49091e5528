# SPDX-License-Identifier: GPL-3.0-or-later
"""ganesha.py: a real ganesha.nfsd without a cluster, and what clients may do there.

The test's process moves into a network and mounts of its own, so all traffic stays on that loopback."""
import contextlib
import ctypes
import itertools
import os
import re
import signal
import socket
import subprocess

import base
import build
import fix_claims
import nfs41
from debian_root import DebianRoot
from nfs41 import OK, opaque, words

ADDRESS, CLIENTS = "127.0.0.1", ("127.0.0.2", "127.0.1.3")
DIRECTORIES = "a", "b", "c"
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000
ACCESS, CREATE, SECINFO = 3, 6, 33
# A single Ganesha needs this in a container
IN_CONTAINER = "Allow_Set_Io_Flusher_Fail = true;"


def wait(what, condition, seconds=60):
    return base.until(condition, seconds, what)


@contextlib.contextmanager
def namespace(name, flag):
    libc, directory = ctypes.CDLL(None, use_errno=True), os.getcwd()
    with open(f"/proc/self/ns/{name}") as former:
        assert libc.unshare(flag) == 0, os.strerror(ctypes.get_errno())
        try:
            yield
        finally:
            assert libc.setns(former.fileno(), flag) == 0, os.strerror(ctypes.get_errno())
            os.chdir(directory)


def sh(command):
    subprocess.run(["sh", "-ec", command], check=True)


@contextlib.contextmanager
def lab(directory, release=None):
    """With the host's Ganesha, or that of a release of Debian"""
    with contextlib.ExitStack() as stack:
        if not release:
            build.packages("nfs")
        stack.enter_context(namespace("mnt", CLONE_NEWNS))
        # Ganesha needs file handles, and serves no tmpfs
        sh(f"mount --make-rprivate /; cd {directory}; mkdir fs bin; mkfs.ext4 -q image 64M >/dev/null; "
           f"mount -o loop image fs; cd fs; mkdir -m 777 {' '.join(DIRECTORIES)}")
        if release:
            root = stack.enter_context(DebianRoot(release, ["nfs"], binds=[(directory, directory),
                                                                           (directory / "fs", directory / "fs")]))
            for name in "/etc/services", "/etc/protocols":      # for rpcbind
                with open(name) as own:
                    root.run(["cp", "/dev/stdin", name], stdin=own, check=True)
            root.run(["ln", "-sf", "/proc/self/mounts", "/etc/mtab"], check=True)
        prefix = root.argv([]) if release else []
        stack.enter_context(namespace("net", CLONE_NEWNET))
        # Without an address besides loopback's, Ganesha cannot resolve Bind_Addr
        sh("ip link set lo up; ip address add 192.0.2.1/32 dev lo; ip address add 2001:db8::1/128 dev lo nodad")
        # A closed connection to rpcbind may have one of Ganesha's own ports
        sh("echo 0 >/proc/sys/net/ipv4/tcp_max_tw_buckets")
        subprocess.run([*prefix, "sh", "-ec", "mount -t tmpfs run /run; mkdir /run/rpcbind /run/ganesha; "
                        "mkdir -p /var/lib/nfs; mount -t tmpfs records /var/lib/nfs"], check=True)
        rpcbind = subprocess.Popen([*prefix, "rpcbind", "-f"])      # a single Ganesha offers NFSv3 by default
        stack.callback(rpcbind.wait)
        stack.callback(rpcbind.kill)
        wait("rpcbind answers", lambda: is_listening(111))
        yield Lab(directory, prefix)


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex((ADDRESS, port)) == 0


class Lab:
    def __init__(self, directory, prefix):
        self.directory, self.prefix, self.fs = directory, prefix, directory / "fs"
        self.exports = directory / "exports.conf"
        said = subprocess.run([*prefix, "ganesha.nfsd", "-v"], stdout=subprocess.PIPE, text=True, check=True).stdout
        self.version = int(re.search(r"Release = V(\d+)", said)[1])
        self.environment = dict(os.environ)
        if prefix:
            wrapper = directory / "bin/ganesha.nfsd"
            wrapper.write_text(f'#!/bin/sh\nexec {" ".join(prefix)} /usr/bin/ganesha.nfsd "$@"\n')
            wrapper.chmod(0o755)
            self.environment["PATH"] = f"{wrapper.parent}:{os.environ['PATH']}"

    def run(self, program, text, *arguments):
        self.exports.write_bytes(text if isinstance(text, bytes) else text.encode())
        return subprocess.run([f"{build.BUILD}/{program}", self.exports, *arguments], env=self.environment,
                              capture_output=True, text=True, errors="replace")

    def render(self, text, running=None):
        """The configuration and None, or None and the refusal. running: the server that is to reload it."""
        done = self.run("cotdb-nfs-conf", text, ADDRESS, "/var/lib/nfs", *([running.conf] if running else []))
        if done.returncode == 0:
            return done.stdout, None
        assert (done.returncode, done.stdout) == (1, "") and 0 < len(done.stderr.encode()) <= 128, done
        return None, done.stderr.strip()

    def findings(self, text, *rules):
        """Those of `cotdb check`, for these rules"""
        done = self.run("tests/system/sites/nfs-findings", text)
        assert done.returncode == 0, done
        fix_claims.note_report("check", 0, [(line.split()[0], line) for line in done.stdout.splitlines()])
        return [line for line in done.stdout.splitlines() if not rules or line.split()[0] in rules]

    def single(self, text):
        """A Ganesha that reads the admin's file itself"""
        if self.version >= 6 and IN_CONTAINER not in text:
            text, count = re.subn(r"(?im)^(\s*NFS_CORE_PARAM\s*\{)", r"\1 " + IN_CONTAINER, text, 1)
            text = text if count else f"NFS_CORE_PARAM {{ {IN_CONTAINER} }} {text}"
        return self.server(text)

    @contextlib.contextmanager
    def server(self, text):
        server = Server(self, text)
        try:
            server.wait_started()
            yield server
        finally:
            server.process.kill()
            server.process.wait()


class Server:
    def __init__(self, lab, text):
        self.lab, self.conf, self.log_file = lab, lab.directory / "ganesha.conf", lab.directory / "ganesha.log"
        self.conf.write_text(text)
        self.log_file.write_text("")
        self.process = subprocess.Popen([*lab.prefix, "ganesha.nfsd", "-F", "-f", self.conf, "-L", self.log_file,
                                         "-N", "NIV_INFO", "-p", "/run/ganesha.pid"], stdout=subprocess.DEVNULL,
                                        stderr=subprocess.DEVNULL)

    def log(self):
        return self.log_file.read_text(errors="replace")

    def wait_started(self):
        wait("Ganesha starts or gives up", lambda: self.process.poll() is not None or re.search(
            r"NFS SERVER INITIALIZED|:FATAL :|:CRIT :Error (setting param|while parsing)", self.log()))
        self.is_up = "NFS SERVER INITIALIZED" in self.log()
        assert "Error binding" not in self.log(), self.log()[-2000:]

    def reload(self, text):
        done = self.log().count("Exports after update")
        self.conf.write_text(text)
        self.process.send_signal(signal.SIGHUP)
        wait("Ganesha has read its exports again", lambda: self.log().count("Exports after update") > done)

    def served(self):
        """The ids of the exports that it has made, besides its own root"""
        made = re.findall(r"Export (\d+) created at pseudo \(.*?\) with path \((?!/\))", self.log())
        lost = re.findall(r"Lookup failed on path, ExportId=(\d+)", self.log())
        return set(map(int, made)) - set(map(int, lost)) if self.is_up else set()

    def complaints(self):
        """What it has logged about the configuration. A block for a module that is not loaded is unknown to it."""
        lines = re.findall(r"(?m)(?:Config [fF]ile \(|:CONFIG :CRIT :|:FATAL :|no Pseudo path|Lookup failed).*",
                           self.log())
        if not self.is_up:
            lines.append("it has not started")      # without a Path it crashes, and logs nothing
        return [line for line in lines if not re.search(r"Unknown block \((VFS|CEPH)\)", line)]

    def access(self, pseudos=tuple("/" + name for name in DIRECTORIES)):
        """What each kind of client may do in each export; nothing for those that reach none"""
        table = {}
        for source, is_privileged, uid in itertools.product(CLIENTS, (True, False), (0, 1000)) if self.is_up else ():
            client = nfs41.Client(ADDRESS, uid, lambda: source_socket(source, is_privileged))
            try:
                client.connect()
                for pseudo in pseudos:
                    if rights := self.rights(client, pseudo):
                        table[source, is_privileged, uid, pseudo] = rights
            except (PermissionError, ConnectionError, AssertionError):      # the client asserts that it gets a session
                pass
            client.socket.close()
        return table

    def rights(self, client, pseudo):
        """The types of security, the bits of ACCESS, and the owner of a new directory. No grace period delays these."""
        parent, _, name = pseudo.rpartition("/")
        rights = {}
        if name and client.at(parent, words(SECINFO) + opaque(name)) == OK:
            rights["security"] = client.result[8:].hex()
        if client.at(pseudo, words(ACCESS, 0x1f)) == OK:
            rights["access"] = int.from_bytes(client.result[12:16], "big")
        new = os.urandom(8).hex()
        if client.at(pseudo, words(CREATE, 2) + opaque(new) + words(0, 0)) == OK:
            (made,) = self.lab.fs.glob("*/" + new)
            rights["owner"] = made.stat().st_uid, made.stat().st_gid
            made.rmdir()
        return rights


def source_socket(address, is_privileged):
    one = socket.socket()
    one.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, bytes([1, 0, 0, 0, 0, 0, 0, 0]))    # frees the port at once
    one.bind((address, 700 if is_privileged else 0))
    return one
