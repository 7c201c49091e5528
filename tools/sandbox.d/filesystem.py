# SPDX-License-Identifier: GPL-3.0-or-later
"""A real GlusterFS or CephFS in a sandbox (`up --filesystem`), set up as doc/filesystems.md says.

Each machine gets a script that process 1 runs at every boot, in place of systemd's units and mounts. Pacemaker starts
when it has ended. At the first boot it also creates the filesystem. The servers keep their data in STORE, which
outlives a power loss."""
import os
import shlex
import uuid

import example
import manual
from base import STORAGE, STORE, address, folder, write

BOOT = "/etc/sandbox-boot"
MOUNT_POINT = "/clusterfs"

PROLOGUE = """#!/bin/sh
set -eux
# retry COMMAND: until the other machines are ready. `sandbox wait` has the time limit, and names this log.
retry() { until eval "$1"; do sleep 1; done; }
"""


def once(commands: str) -> str:
    return f"if [ ! -e /var/lib/sandbox-created ]; then\n{commands}touch /var/lib/sandbox-created\nfi\n"


def mounted(arguments: str) -> str:
    """Tries until the servers are ready. A FUSE client that gives up can leave a dead mount, over which nothing can be
    mounted. mount.fuse.ceph exits with 0 even if it has failed."""
    return f"retry 'umount -lq {MOUNT_POINT}; mount {arguments} {MOUNT_POINT}; mountpoint -q {MOUNT_POINT}'\n"


class Filesystem:
    packages: str               # a group of tools/install-packages
    module: str                 # Samba's, which needs no mount
    has_storage = False         # whether the servers have a machine of their own

    def __init__(self, conf: dict) -> None:
        self.conf = conf
        self.uses_module = conf["filesystem"] == "vfs_" + self.module

    def tuned(self, words: str) -> str:
        """The manual's block with these words, unless the filesystem keeps its defaults."""
        return "" if self.conf["has_fs_defaults"] else manual.block(words)

    def share(self, name: str) -> str:
        """A section of smb.conf."""
        text = manual.block(f"vfs objects = {self.module}\n") if self.uses_module else \
            manual.block("[share]", "doc/by-hand.md").partition("\n\n")[2]
        return text.replace("[share]", f"[{name}]").replace("/share\n", f"/{name}\n")

    def parameters(self) -> dict[str, str]:
        """The daemon's options that differ here."""
        return {}

    def crm_commands(self) -> list[list[str]]:
        """The clone c_fs, if Pacemaker mounts the filesystem."""
        return []

    def files(self, k: int, fill: str) -> dict[str, str]:
        """The k-th machine's files, by their paths. fill: commands for the root of the new filesystem."""
        raise NotImplementedError

    def write(self, k: int, fill: str) -> None:
        for path, text in self.files(k, f"(cd {MOUNT_POINT}; {fill})\n").items():
            os.makedirs(os.path.dirname(folder(k) + path), exist_ok=True)
            write(folder(k) + path, text, 0o755 if path == BOOT else 0o644)


class GlusterFS(Filesystem):
    """The volume "files", replicated over a brick on each of the first three nodes."""

    packages, module = "glusterfs", "glusterfs"

    def mount_parameters(self) -> dict[str, str]:
        """The parameters of p_fs."""
        found = dict(word.split("=", 1) for word in manual.block("fstype=glusterfs").split()[1:])
        return {**found, "options": "defaults"} if self.conf["has_fs_defaults"] else found

    def crm_commands(self) -> list[list[str]]:
        return example.mount(self.mount_parameters())

    def create(self) -> str:
        hosts = [address(self.conf, k) for k in range(1, self.conf["n"] + 1)]
        bricks = [f"{host}:{STORE}/brick{k}" for k, host in enumerate(hosts[:3], 1)]
        replica = f"replica {len(bricks)}" * (len(bricks) > 1)
        return "".join(f"retry 'gluster peer probe {host}'\n" for host in hosts[1:]) + f"""\
retry '[ $(gluster peer status | grep -c "in Cluster (Connected)") = {len(hosts) - 1} ]'
gluster --mode=script volume create files {replica} {" ".join(bricks)} force
{self.tuned("group samba") or "gluster volume set files user.smb disable"}
gluster volume start files
"""

    def files(self, k: int, fill: str) -> dict[str, str]:
        mount = mounted("-t {fstype} -o {options} {device}".format(**self.mount_parameters()))
        script = PROLOGUE + "glusterd\n"
        if k == 1:
            script += once(self.create() + mount + fill + f"umount {MOUNT_POINT}\n")
        is_pacemakers = self.conf["samba"] and self.conf["pacemaker"]
        return {BOOT: script + mount * (not is_pacemakers)}


class CephFS(Filesystem):
    """The filesystem "files". A monitor, an OSD and the MDSs a and b run on the machine "storage"."""

    packages, module, has_storage = "cephfs", "ceph", True

    CONF = """[global]
fsid = {fsid}
mon_host = {host}
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
log_file = /var/log/ceph-$name.log
mon_data = {store}/mon
mon_data_avail_crit = 1
osd_data = {store}/osd
osd_pool_default_size = 1
osd_class_load_list = lock cephfs
bluestore_block_size = 4G
"""

    def parameters(self) -> dict[str, str]:
        if not self.uses_module:
            return {}
        name, _, value = shlex.split(manual.block("ctdb_mutex_ceph_rados_helper"))[0].partition("=")
        return {name: value}

    def servers(self) -> str:
        # A daemon's address includes its pid, which repeats after a boot here, and Ceph blocks a failed MDS's address
        return f"""export CEPH_USE_RANDOM_NONCE=1
mkdir -p {STORE}/mon {STORE}/osd
[ -e {STORE}/mon/store.db ] || ceph-mon -i a --mkfs
ceph-mon -i a
""" + once("ceph osd create\nceph-osd -i 0 --mkfs\nceph osd pool create meta 1\nceph osd pool create data 1\n"
           "ceph fs new files meta data\n" + self.tuned("session_timeout")) + \
            "ceph-osd -i 0\nceph-mds -i a\nceph-mds -i b\n"

    def files(self, k: int, fill: str) -> dict[str, str]:
        fsid = uuid.uuid5(uuid.NAMESPACE_URL, self.conf["cgroup"])
        settings = self.CONF.format(fsid=fsid, host=address(self.conf, STORAGE), store=STORE)
        script = PROLOGUE + "mkdir -p /run/ceph\n"
        if k == STORAGE:
            return {"/etc/ceph/ceph.conf": settings, BOOT: script + self.servers()}
        mount = mounted("")
        if k == 1:
            script += once(mount + fill + f"umount {MOUNT_POINT}\n")
        return {"/etc/ceph/ceph.conf": settings + self.tuned("fuse_disable_pagecache"),
                "/etc/fstab": manual.block("fuse.ceph"), BOOT: script + mount * (not self.uses_module)}


KINDS = {"glusterfs": GlusterFS, "vfs_glusterfs": GlusterFS, "cephfs": CephFS, "vfs_ceph": CephFS}


def of(conf: dict) -> Filesystem | None:
    """None if a directory of the host stands for the filesystem."""
    return KINDS[conf["filesystem"]](conf) if conf.get("filesystem") else None


def machines(conf: dict) -> list[int]:
    """The numbers of the nodes, and that of the storage machine if there is one."""
    real = of(conf)
    return [*range(1, conf["n"] + 1), *[STORAGE] * bool(real and real.has_storage)]
