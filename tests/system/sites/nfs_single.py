# SPDX-License-Identifier: GPL-3.0-or-later
"""nfs_single.py: NFS-Ganesha without a cluster, on the loopback addresses of a network namespace

    with machine(directory, "trixie") as m:
        server = m.ganesha("127.0.0.2").start()
        server.client().open("projects/file", may_create=True)"""
import concurrent.futures
import contextlib
import ctypes
import os
import pathlib
import re
import socket
import subprocess

import nfs41
import nfs_cluster
from debian_root import DebianRoot, host_release
from ganesha import wait
from harness import build

CLONE_NEWNET = 0x40000000
LEASE_S, GRACE_S = 30, 45       # as the agent's
REAPER_S = 10                   # Ganesha ends leases and grace periods only at this interval

# Ganesha reads Bind_Addr with AI_ADDRCONFIG, and ignores it unless there is an IPv6 address besides ::1.
# cat ends with this process.
NETWORK = "ip link set lo up; ip address add 127.0.0.2/8 dev lo; ip address add 2001:db8::1 dev lo; echo; cat"
CONFIGURATION = """
NFS_CORE_PARAM {{ Bind_Addr = {address}; Protocols = 4; Enable_UDP = false; Enable_RQUOTA = false; Clustered = false;
    Enable_NLM = {has_nlm}; {flusher} }}
NFSv4 {{ Minor_Versions = 1, 2; Server_Owner = "{address}"; Server_Scope = "{address}"; Delegations = false;
    Lease_Lifetime = {lease_s}; Grace_Period = {grace_s}; RecoveryBackend = fs; RecoveryRoot = "{records}"; }}
MDCACHE {{ Dir_Chunk = 0; }}
EXPORT {{ Export_Id = 1; Path = "{export}"; Pseudo = /projects; Protocols = 4; SecType = sys; Access_Type = RW;
    Attr_Expiration_Time = 0; FSAL {{ Name = VFS; }} }}
"""
BUS = """<busconfig><listen>unix:path={directory}/bus</listen><auth>EXTERNAL</auth>
<policy user="root"><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>"""


class Ganesha:
    """With has_nlm, it never ends a grace period early."""

    def __init__(self, machine, address, has_nlm=False):
        self.machine, self.address = machine, address
        self.directory = machine.disk / address
        self.records, self.log = self.directory / "records", self.directory / "log"
        self.records.mkdir(parents=True)
        (self.directory / "bus.conf").write_text(BUS.format(directory=self.directory))
        (self.directory / "ganesha.conf").write_text(CONFIGURATION.format(
            address=address, has_nlm=str(has_nlm).lower(), lease_s=LEASE_S, grace_s=GRACE_S, records=self.records,
            export=machine.export, flusher="Allow_Set_Io_Flusher_Fail = true;" * (machine.version >= 6)))
        machine.spawn("dbus-daemon", "--nofork", f"--config-file={self.directory}/bus.conf")
        wait("the bus listens", (self.directory / "bus").exists, 30)

    def start(self):
        self.log.write_text("")
        self.process = self.machine.spawn(
            "env", f"DBUS_SYSTEM_BUS_ADDRESS=unix:path={self.directory}/bus", "ganesha.nfsd", "-F",
            "-f", self.directory / "ganesha.conf", "-p", self.directory / "pid", "-L", self.log)
        wait("Ganesha has started", lambda: self.process.poll() is not None or self.has_started(), 60)
        assert self.has_started(), self.log.read_text()[-2000:]
        return self

    def has_started(self):
        return "NFS SERVER INITIALIZED" in self.log.read_text()

    def stop(self):
        self.process.terminate()
        self.process.wait(60)
        return self

    def ask(self, name, method, *arguments):
        return subprocess.run(["dbus-send", f"--bus=unix:path={self.directory}/bus", "--print-reply",
                               "--dest=org.ganesha.nfsd", f"/org/ganesha/nfsd/{name}", f"org.ganesha.nfsd.{method}",
                               *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout

    def is_in_grace(self):
        return re.search(r"boolean (true|false)", self.ask("admin", "admin.get_grace")).group(1) == "true"

    def client(self):
        """A new one, which has nothing to reclaim"""
        return nfs41.Client(self.address, make_socket=self.machine.socket).connect().complete()


class Machine:
    def __init__(self, stack, disk, root):
        self.stack, self.disk, self.export = stack, disk, disk / "projects"
        self.export.mkdir()
        self.export.chmod(0o777)
        holder = stack.enter_context(subprocess.Popen(["unshare", "--net", "sh", "-ec", NETWORK],
                                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert holder.stdout.readline()
        self.network = f"/proc/{holder.pid}/ns/net"
        self.enter = ["nsenter", f"--net={self.network}", *(root.argv([]) if root else [])]
        said = subprocess.run([*self.enter, "ganesha.nfsd", "-v"], stdout=subprocess.PIPE, text=True, check=True).stdout
        self.version = int(re.search(r"Release = V(\d+)", said).group(1))

    def spawn(self, *argv):
        """With a /run of its own, or else Ganesha would remove the registrations of the host's rpcbind"""
        process = self.stack.enter_context(subprocess.Popen(
            [*self.enter, "unshare", "--mount", "sh", "-ec", 'mount -t tmpfs run /run; exec "$@"', "sh", *argv]))
        self.stack.callback(process.kill)
        return process

    def socket(self):
        def make():
            with open(self.network) as network:
                if ctypes.CDLL(None, use_errno=True).setns(network.fileno(), CLONE_NEWNET) != 0:
                    raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
            return socket.socket()

        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            return thread.submit(make).result()

    def ganesha(self, address, **how):
        return Ganesha(self, address, **how)


@contextlib.contextmanager
def machine(directory, release=None):
    """With the Ganesha of that release of Debian, or the host's"""
    with contextlib.ExitStack() as stack:
        disk = pathlib.Path(stack.enter_context(nfs_cluster.disk(directory)))
        if release in (None, host_release()):
            root = None
            build.packages("nfs")
        else:
            root = stack.enter_context(DebianRoot(release, ["nfs"], binds=[(disk, disk)]))
            root.run(["ln", "-sf", "/proc/mounts", "/etc/mtab"], check=True)    # for Ganesha 6; systemd would make it
        yield Machine(stack, disk, root)
