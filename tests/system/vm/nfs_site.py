# SPDX-License-Identifier: GPL-3.0-or-later
"""nfs_site.py: a lab of two nodes that serve GFS2 as doc/nfs.md says, and two more machines as their clients."""
import shlex
import sys

import machines
import qemu
import vmlab
from vmlab import at_once, base, expect

sys.path += [f"{base.SOURCE}/tests/system/{name}" for name in ("sites", "samba", "docs")]

import nfs_cluster                                                              # noqa: E402
import page                                                                     # noqa: E402

CLIENTS = 3, 4
DISKS = {1: "/dev/vda", 2: "/dev/vdb"}      # the same disk
# Without a monitor, which would take seconds of a node's time
ADDRESS = """primitive p_ip{0} ocf:heartbeat:IPaddr2 params ip=10.77.0.20{0} cidr_netmask=24 nic=eth0 \\
    op start timeout=200s interval=0s op stop timeout=200s interval=0s
location l_ip{0} p_ip{0} 100: node{0}
"""


class Client:
    """What nfs_locks.py needs of a machine"""

    def __init__(self, lab: vmlab.Lab, k: int) -> None:
        self.lab, self.k, self.address = lab, k, f"{machines.CLUSTER_NET}.{k}"

    def sh(self, command: str) -> str:
        return self.lab.sh(self.k, command, 600)


class Site(vmlab.Lab):
    def machines_make(self) -> machines.Machines:
        vmlab.files_write(self.directory + "/files", self.numbers)
        made = machines.Machines(self.directory, {k: machines.disk_formatted() for k in (*self.numbers, *CLIENTS)},
                                 machines.HERE + "/guest/init", [],
                                 layers=[self.directory + "/files", qemu.programs(vmlab.PACKAGES)])
        made.disks[2][:2] = made.disks[2][1::-1]
        return made

    def power_on(self, k: int) -> None:
        super().power_on(k)
        if k not in CLIENTS:
            self.spawn(k, "syslog", f"exec python3 -ESB {machines.HERE}/guest/system_log.py")

    def mount(self, k: int) -> None:
        self.sh(k, f"mkdir -p /clusterfs && mount -t gfs2 -o noatime {DISKS[k]} /clusterfs")

    def pacemaker_start(self, k: int) -> None:
        self.mount(k)
        super().pacemaker_start(k)

    def start(self) -> None:
        at_once(self.power_on, (*self.numbers, *CLIENTS))
        at_once(self.cluster_join, self.numbers)
        self.sh(1, vmlab.FORMAT["gfs2"])
        at_once(self.pacemaker_start, self.numbers)
        self.sh(1, "crm_attribute -n start-failure-is-fatal -v false && crm_attribute -n stonith-timeout -v 600s")

    def clients(self) -> list[Client]:
        return [Client(self, k) for k in CLIENTS]

    def serve(self) -> None:
        """The page's exports and the example's resources, with the lab's addresses and its name for cotdb's clone"""
        expect(len({self.sh(k, "stat -c %d /clusterfs") for k in self.numbers}) == 2, "the device numbers differ")
        self.sh(1, "mkdir /clusterfs/.cotdb && mkdir -m 777 /clusterfs/projects && "
                   f"printf %s {shlex.quote(nfs_cluster.exports_of_page())} >{nfs_cluster.EXPORTS}")
        self.cotdb_start("/clusterfs/.cotdb/lock", hang_timeout="100s", peer_timeout="100s", state_timeout="150s")
        example = page.read("doc/examples/nfs.crm").replace("192.0.2.1", "10.77.0.20").replace("c_cotdb:", "c_cotdbd:")
        text = "".join(map(ADDRESS.format, self.numbers)) + example
        self.sh(1, f"mkdir /var/log/crmsh && printf %s {shlex.quote(text)} >/run/nfs.crm")
        self.sh(1, "crm configure load update /run/nfs.crm", 600)
        self.wait_served({1: 1, 2: 2})

    def wait_served(self, nodes: dict[int, int]) -> None:
        """nodes: where each address has to be. Pacemaker's tools would take much of a node's time."""
        for i, k in nodes.items():
            self.wait(f"node{k} serves address {i}", lambda: self.run(
                k, f"read -r state </run/cotdb-nfs/10-77-0-20{i}/state && echo $state").stdout == "serving\n", 150, 2)

    def move(self, i: int, k: int) -> None:
        self.sh(k, f"crm_resource --move --resource p_ip{i} --node node{k}")
        self.wait_served({i: k})

    def pid(self, i: int, k: int, file: str = "ganesha.pid") -> str:
        """Of that address's Ganesha on that node, or with the file "pid" of its keeper. Empty if there is none."""
        return self.run(k, f"cat /run/cotdb-nfs/10-77-0-20{i}/{file}").stdout.strip()
