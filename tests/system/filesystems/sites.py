# SPDX-License-Identifier: GPL-3.0-or-later
"""sites.py: three nodes with Pacemaker and a real cluster filesystem, in a sandbox or in virtual machines.

Each node mounts the filesystem when it boots, so it stays mounted on standby. A fenced node stays off.
"""
import abc
import concurrent.futures
import uuid
from typing import Any, Callable, Iterable

from harness import base, build, daemon

NODES = 1, 2, 3
NET = "10.77.0"
# With --samba, /clusterfs is an empty mount point, and /run/clusterfs a directory of the host
SANDBOX_OPTIONS = "--bare", "--install", "--samba", "--token", "5000", "--timeout", "180", "--boot-delay", "3600"


def at_once(work: Callable[[int], Any], numbers: Iterable[int]) -> list:
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(work, numbers))


class Site(abc.ABC):
    """`nodes` is a harness.Cluster or a vmlab.Lab; `folder` is where the filesystem is mounted."""

    clone: str      # cotdb's resource in Pacemaker

    def __init__(self, nodes: Any, folder: str) -> None:
        self.nodes, self.folder = nodes, folder

    def kill(self, *numbers: int) -> None:
        at_once(self.nodes.kill, numbers)

    def wait_fenced(self, k: int) -> None:
        """A node that boots earlier may be switched off again."""
        query = f"""cibadmin --query --xpath '//node_state[@uname="{self.name(k)}"][@expected="down"]'"""
        self.nodes.wait(f"node{k} is fenced", lambda: self.nodes.run(3, query).returncode == 0, 60, 2)

    @abc.abstractmethod
    def name(self, k: int) -> str:
        """The node's name in Pacemaker and cotdb."""

    @abc.abstractmethod
    def boot(self, *numbers: int) -> None:
        """Returns when these nodes have mounted the filesystem and run Pacemaker."""

    @abc.abstractmethod
    def cotdb_add(self) -> None:
        """Configure cotdb with a recovery lock on the filesystem, and return at once."""


class Machines(Site):
    """GFS2 or OCFS2. A machine that is killed loses what its kernel has not written."""

    clone = "c_cotdbd"

    def __init__(self, lab: Any, backend: str) -> None:
        super().__init__(lab, "/mnt/" + lab.filesystems[0])
        self.backend = backend

    def name(self, k: int) -> str:
        return f"node{k}"

    def boot(self, *numbers: int) -> None:
        for step in self.nodes.power_on, self.nodes.cluster_join, self.nodes.pacemaker_start:
            at_once(step, numbers)

    def cotdb_add(self) -> None:
        self.nodes.cotdb_add(f"{self.backend}:{self.folder}/lock")


class Sandbox(Site):
    """A filesystem that runs in user space. `cluster` is the fixture."""

    clone = daemon.CLONE
    packages: str   # a group of tools/install-packages

    def __init__(self, cluster: Callable) -> None:
        build.packages(self.packages)
        super().__init__(cluster(len(NODES), *SANDBOX_OPTIONS), "/clusterfs")
        self.create()
        at_once(self.mount, NODES)

    @abc.abstractmethod
    def create(self) -> None:
        """Start the servers, and make the filesystem."""

    @abc.abstractmethod
    def mount(self, k: int) -> None:
        """Mount it in a node that has just booted."""

    def wait_sh(self, k: int, what: str, command: str) -> None:
        self.nodes.wait(f"node{k}: {what}", lambda: self.nodes.run(k, command, 180).returncode == 0, 60, 1)

    def name(self, k: int) -> str:
        return self.nodes.name(k)

    def boot(self, *numbers: int) -> None:
        """A sandbox starts Pacemaker by itself, so only standby keeps cotdb from starting before the mount."""
        for k in numbers:
            self.nodes.sh(3, f"crm_standby --node {self.name(k)} --update on")
            self.nodes.sandbox("start", f"node{k}")
            self.nodes.sandbox("wait", f"node{k}", "--no-daemon")   # at first a node still has the host's files
            self.mount(k)
            self.nodes.sh(3, f"crm_standby --node {self.name(k)} --update off")

    def cotdb_add(self) -> None:
        """`sandbox daemon` would also add Samba, and a resource that mounts the host's directory."""
        daemon.configure(daemon.crm_commands(base.load_conf()), self.nodes.node(1))


class GlusterFS(Sandbox):
    """A replicated volume with a brick on each node."""

    packages = "glusterfs"

    def create(self) -> None:
        at_once(lambda k: self.nodes.sh(k, "glusterd"), NODES)
        self.nodes.sh(1, f"gluster peer probe {NET}.2 && gluster peer probe {NET}.3")
        self.wait_sh(1, "two peers", "[ $(gluster peer status | grep -c 'in Cluster (Connected)') = 2 ]")
        bricks = " ".join(f"{NET}.{k}:/run/clusterfs/brick{k}" for k in NODES)
        # Without user.smb a hook adds a share to smb.conf
        for command in f"create files replica 3 {bricks} force", "set files user.smb disable", "start files":
            self.nodes.sh(1, "gluster volume " + command, 180)

    def mount(self, k: int) -> None:
        self.nodes.sh(k, "pidof glusterd || glusterd")
        self.wait_sh(k, "GlusterFS is mounted", f"mount -t glusterfs localhost:/files {self.folder}")


class CephFS(Sandbox):
    """Mounted with ceph-fuse. The servers run in node3 and keep everything in memory, so that node has to stay on."""

    packages = "cephfs"

    def create(self) -> None:
        settings = (f"fsid={uuid.uuid4()} mon_host={NET}.3 mon_data=/run/ceph/mon osd_data=/run/ceph/osd "
                    "auth_cluster_required=none auth_service_required=none auth_client_required=none "
                    "osd_objectstore=memstore osd_pool_default_size=1 'log_file=/var/log/ceph-$name.log'")
        for k in NODES:
            self.nodes.sh(k, f"mkdir -p /etc/ceph && printf '%s\\n' '[global]' {settings} >/etc/ceph/ceph.conf")
        self.nodes.sh(3, """set -e; exec </dev/null >/var/log/ceph-setup.log 2>&1; mkdir -p /run/ceph/mon /run/ceph/osd
            ceph-mon -i a --mkfs; ceph-mon -i a; ceph osd create; ceph-osd -i 0 --mkfs; ceph-osd -i 0
            ceph osd pool create meta 1; ceph osd pool create data 1; ceph fs new files meta data
            ceph-mds -i a""", 300)
        self.wait_sh(3, "the MDS is active", "ceph mds stat | grep up:active")

    def mount(self, k: int) -> None:
        self.nodes.sh(k, f"mkdir -p /run/ceph && ceph-fuse {self.folder} </dev/null >>/var/log/ceph-fuse.out 2>&1", 180)
