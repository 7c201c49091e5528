# SPDX-License-Identifier: GPL-3.0-or-later
"""sites.py: three nodes with Pacemaker and a real cluster filesystem, in a sandbox or in virtual machines.

Each node mounts the filesystem when it boots, so it stays mounted on standby. A fenced node stays off.
"""
import abc
import concurrent.futures
from typing import Any, Callable, Iterable

from harness import base, daemon

NODES = 1, 2, 3
NET = "10.77.0"
SANDBOX_OPTIONS = "--fs-defaults", "--bare", "--token", "5000", "--boot-delay", "3600"


def at_once(work: Callable[[int], Any], numbers: Iterable[int]) -> list:
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(work, numbers))


class Site(abc.ABC):
    """`nodes` is a harness.Cluster or a vmlab.Lab; `folder` is where the filesystem is mounted."""

    clone: str      # cotdb's resource in Pacemaker
    lock_file: str

    def __init__(self, nodes: Any, directory: str) -> None:
        self.nodes, self.directory = nodes, directory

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
        self.backend, self.lock_file = backend, self.directory + "/lock"

    def name(self, k: int) -> str:
        return f"node{k}"

    def boot(self, *numbers: int) -> None:
        for step in self.nodes.power_on, self.nodes.cluster_join, self.nodes.pacemaker_start:
            at_once(step, numbers)

    def cotdb_add(self) -> None:
        self.nodes.cotdb_add(f"{self.backend}:{self.lock_file}")


class Sandbox(Site):
    """GlusterFS or CephFS, which the witness has to cope with even with their defaults. `cluster` is the fixture."""

    clone, lock_file = daemon.CLONE, base.LOCK_FILE

    def __init__(self, cluster: Callable, kind: str, *options: str) -> None:
        super().__init__(cluster(len(NODES), "--filesystem", kind, *SANDBOX_OPTIONS, *options), "/clusterfs")

    def name(self, k: int) -> str:
        return self.nodes.name(k)

    def boot(self, *numbers: int) -> None:
        for k in numbers:
            self.nodes.sandbox("start", f"node{k}")
        self.nodes.sandbox("wait", "--no-daemon", "--timeout", 300, timeout=330)

    def cotdb_add(self) -> None:
        self.nodes.sandbox("daemon", "--no-wait")
