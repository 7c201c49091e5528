# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_storage.py: the steps that break a node's mounts, its disk or its smb.conf.

The shares of a walk are on FUSE mounts of each node, as with GlusterFS or ceph-fuse. bindfs makes the main one from a
volume that all nodes have, and another for one minor share. They are mounted at boot as if by fstab, so Pacemaker
neither monitors nor repairs them. The recovery lock stays on /clusterfs, which Pacemaker mounts: by default bindfs
keeps locks to one node. So the witness can still be written when the volume is full."""
import contextlib
import os
import re
import subprocess
import threading
import time
from collections.abc import Callable

from faults import FILLER, RUN_S, NotNow
from harness import Cluster, base
from node_faults import SYSLOG_FILE, syslog_start
from schedule import Fault
from walk_replicas import ReplicaAdmin, Undo
from walk_watch import Watch
import disk, smbd       # of the sandbox, which harness.py knows the way to

MOUNT, VOLUME, SMB_CONF = "/shares", "/run/volume", "/etc/samba/smb.conf"
PATH = f"path = {MOUNT}/{smbd.SHARE}\n"
RELOAD = "! pidof smbd || timeout 5 smbcontrol smbd reload-config"
DISCONNECT = "! pidof smbd || timeout 5 smbcontrol smbd kill-client-ip 10.77.0.254"
BOOT_S = 0.5            # so often it looks for nodes that have booted


class Mount:
    """A bindfs, and the shell commands that break it"""

    def __init__(self, source: str, path: str) -> None:
        self.source, self.path, self.pid_file = source, path, f"/run{path}.pid"
        self.kill = f"{{ ! test -s {self.pid_file} || {self.signal('KILL')}; rm -f {self.pid_file}; }}"
        self.unmount = f"{self.kill}; umount --lazy --no-canonicalize {path}"

    def signal(self, name: str) -> str:
        return f"kill -{name} $(cat {self.pid_file})"

    def start(self, node: dict, options: str = "rw") -> None:
        """bindfs stays out of the node's cgroup: a node cannot be paused while one of its processes waits for a paused
        bindfs. It ends with the node all the same, because it is in its pid namespace."""
        command = f"""mkdir -p -m 777 {self.source}; mkdir -p {self.path}
            setsid bindfs -f -o {options} {self.source} {self.path} >>/var/log/bindfs.out 2>&1 &
            echo $! >{self.pid_file}
            until grep -q ' {self.path} fuse' /proc/mounts; do kill -0 $! 2>/dev/null || exit 1; sleep 0.05; done"""
        try:
            subprocess.run(["nsenter", "-t", str(node["init"]), "-m", "-p", "sh", "-c", command],
                           stdin=subprocess.DEVNULL, env=base.environment(), timeout=RUN_S, check=True)
        except subprocess.SubprocessError:
            raise NotNow(f"bindfs has not mounted {self.path} on {node['name']}")


SHARES, MINOR = Mount(VOLUME, MOUNT), Mount(smbd.STORE + "/minor", "/minor")
BACKUP = Mount("/run/backup", "/backup")        # it has no share
MINOR_CONF = f"\n[minor]\npath = {MINOR.path}\nread only = no\n"


def with_mount_lists(smb_conf: str) -> str:
    """As doc/filesystems.md lets an admin choose: fileid looks only at each share's own mount"""
    return re.sub(r"^path = (/\w+)", r"fileid:mntdir allow = \1\n\g<0>", smb_conf, flags=re.M) \
        .replace("[global]\n", "[global]\ngetwd cache = no\n", 1)


def new_volume() -> str:
    """A loop device with an ext4. The nodes have one kernel, so all can mount it. The kernel detaches the device when
    this process and the nodes have ended."""
    image = base.SANDBOX + "/volume"
    subprocess.run(["mkfs.ext4", "-q", "-m", "0", "-N", "4096", "-O", "^has_journal", image, "4G"],
                   stdout=subprocess.DEVNULL, check=True)
    device = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
    os.open(device, os.O_RDONLY)
    subprocess.run(["losetup", "--detach", device], check=True)
    return device


class StorageAdmin(ReplicaAdmin):
    def __init__(self, cluster: Cluster, log: Callable[[str], None], watch: Watch, seed: int, login: str) -> None:
        """login: the visitors' USER%PASSWORD"""
        super().__init__(cluster, log, watch, seed)
        self.watch, self.ending, self.login, self.device = watch, threading.Event(), login, new_volume()
        self.repairs: dict[tuple[int, str], Undo] = {}      # by node and part, until they have succeeded
        self.mounted: dict[int, int] = {}                   # node: the boot in which that was last done
        self.mounting = threading.RLock()
        self.unfiltered_conf = self.run(1, "cat " + SMB_CONF).replace("path = /clusterfs/", f"path = {MOUNT}/") \
            .replace("[global]\n", "[global]\nlogging = file\n", 1) + MINOR_CONF
        self.smb_conf = with_mount_lists(self.unfiltered_conf)
        for k in self.everybody():
            self.mount_at_boot(k)
            self.write_conf(k, self.smb_conf)
        cluster.sh(1, "crm_resource --restart -r c_smbd", 300)     # health is critical if file ids change under clients
        self.fstab = threading.Thread(target=self.follow_boots, daemon=True)
        self.fstab.start()

    def mount_at_boot(self, k: int) -> None:
        with self.mounting:
            node = self.c.node(k)
            if node["state"] == "on" and self.mounted.get(k) != node["boots"]:
                try:
                    syslog_start(self.c, k)
                except (SystemExit, OSError, subprocess.SubprocessError) as e:
                    raise NotNow(f"no syslog daemon on node{k}: {e}")
                self.run(k, f"ln -sfr {SYSLOG_FILE} /var/log/cotdb.log")
                self.run(k, f"mountpoint -q {VOLUME} || mount -o X-mount.mkdir {self.device} {VOLUME} && "
                            f"cd {VOLUME} && mkdir -p -m 777 {' '.join(smbd.SHARES)}")
                for mount in SHARES, MINOR:
                    self.mount_again(k, mount)      # an attempt that timed out may have mounted it
                self.mounted[k] = node["boots"]

    def follow_boots(self) -> None:
        while not self.ending.wait(BOOT_S):
            for k in self.everybody():
                with contextlib.suppress(NotNow):
                    self.mount_at_boot(k)

    def breaks(self, k: int, part: str, repair: Callable[[], object], outlives_boot: bool = False) -> Undo:
        """To be called before a part is broken, so that put_back() also repairs what was half done; what undoes it"""
        def undo() -> None:
            if self.repairs.get((k, part)) is undo:
                if outlives_boot or self.c.boots(k) == boots:
                    repair()
                del self.repairs[k, part]

        self.run(k, "true")
        if (k, part) in self.repairs:
            raise NotNow(f"the {part} of node{k} is broken already")
        boots, self.repairs[k, part] = self.c.boots(k), undo
        return undo

    def everywhere(self, s: Fault, do: Callable[[Fault], Undo]) -> Undo:
        def undo() -> None:
            for one in undos:
                one()

        undos = []
        for k in self.everybody():
            with contextlib.suppress(NotNow):
                undos.append(do(Fault(s.at, s.kind, k, s.seconds, s.dice)))
        return undo

    def put_back(self) -> bool:
        for (k, part), undo in list(self.repairs.items()):
            with contextlib.suppress(NotNow):
                undo()
                self.log(f"the {part} of node{k} is repaired")
        return super().put_back() and not self.repairs

    def filter(self, k: int, rules: list[str]) -> Undo:
        """Its node may be paused when it is to end"""
        chain = rules[0].split()[0]
        undo = self.breaks(k, f"{chain} filter", lambda: self.run(k, f"iptables -t mangle -F {chain}"))
        super().filter(k, rules)
        return undo

    # ---- mounts -------------------------------------------------------------------------------------

    def mount_again(self, k: int, mount: Mount, options: str = "rw") -> None:
        with self.mounting:
            node = self.c.node(k)
            self.run(k, f"{mount.unmount}; rmdir {mount.path}/{smbd.SHARE}; true")      # FUSE wants an empty directory
            mount.start(node, options)

    def lose_mount(self, k: int, command: str, mount: Mount = SHARES) -> Undo:
        self.mount_at_boot(k)
        undo = self.breaks(k, "mount " + mount.path, lambda: self.mount_again(k, mount))
        self.watch.note(time.monotonic(), "broken", k, "files")
        self.run(k, command)
        return undo

    def do_mount_dead(self, s: Fault) -> Undo:
        """Transport endpoint is not connected"""
        return self.lose_mount(s.node, SHARES.kill)

    def do_unmounted(self, s: Fault) -> Undo:
        """The share's directory may also exist below the mount point, where users may not write"""
        below = f"{MOUNT}/{smbd.SHARE}"
        return self.lose_mount(s.node, f"{SHARES.unmount} && mkdir -p {below}" + f" && rmdir {below}" * (s.dice < 0.5))

    def do_mount_read_only(self, s: Fault) -> Undo:
        undo = self.do_mount_dead(s)
        self.mount_again(s.node, SHARES, "ro")
        return undo

    def stall(self, k: int, mount: Mount) -> Undo:
        self.mount_at_boot(k)
        undo = self.breaks(k, "mount " + mount.path, lambda: self.run(k, mount.signal("CONT")))
        self.run(k, mount.signal("STOP"))
        return undo

    def do_mount_stalled(self, s: Fault) -> Undo:
        return self.stall(s.node, SHARES)

    def do_pause(self, s: Fault) -> Undo:
        if self.run(s.node, f"grep -s '^State:.T' /proc/$(cat {SHARES.pid_file})/status || true"):
            raise NotNow("a process that waits for a stalled mount cannot be paused")
        return super().do_pause(s)

    def do_lock_unmounted(self, s: Fault) -> Undo:
        """Pacemaker may be the first to mount it again"""
        mount = f"mountpoint -q /clusterfs || mount --bind {smbd.STORE} /clusterfs"
        undo = self.breaks(s.node, "lock's mount", lambda: self.run(s.node, mount))
        self.run(s.node, "umount --lazy /clusterfs")
        return undo

    def do_every_mount_dead(self, s: Fault) -> Undo:
        return self.everywhere(s, self.do_mount_dead)

    def do_every_mount_stalled(self, s: Fault) -> Undo:
        return self.everywhere(s, self.do_mount_stalled)

    def do_every_unmounted(self, s: Fault) -> Undo:
        return self.everywhere(s, self.do_unmounted)

    def do_every_lock_unmounted(self, s: Fault) -> Undo:
        return self.everywhere(s, self.do_lock_unmounted)

    # ---- the disk of the persistent databases -------------------------------------------------------

    def do_full_disk(self, s: Fault) -> Undo:
        undo = self.breaks(s.node, "disk", lambda: self.run(s.node, "rm -f " + FILLER), outlives_boot=True)
        super().do_full_disk(s)
        return undo

    def do_every_full_disk(self, s: Fault) -> Undo:
        return self.everywhere(s, self.do_full_disk)

    def do_failed_disk(self, s: Fault) -> Undo:
        """ext4 gives up, as after an I/O error. Then the node needs a reboot (doc/limits.md)."""
        def reboot() -> None:
            self.switch_off(s.node)
            base.request("on", f"node{s.node}", "force")

        undo = self.breaks(s.node, "disk", reboot)
        self.run(s.node, f"mount -o remount,abort {disk.PLACE}")
        return undo

    # ---- smb.conf -----------------------------------------------------------------------------------

    def write_conf(self, k: int, text: str) -> None:
        self.run(k, f"cat >{SMB_CONF}.new <<'END' && mv {SMB_CONF}.new {SMB_CONF}\n{text}END\n{RELOAD}")

    def edit_conf(self, k: int, old: str, new: str, harm: str = "files") -> Undo:
        def repair() -> None:
            self.write_conf(k, self.smb_conf)
            if harm == "locks":     # a connection keeps its file ids
                self.run(k, DISCONNECT)

        assert old in self.smb_conf
        if any(part == "smb.conf" for _, part in self.repairs):
            raise NotNow("an smb.conf is broken already; what all nodes agree on is taken to be meant")
        undo = self.breaks(k, "smb.conf", repair, outlives_boot=True)
        self.watch.note(time.monotonic(), "broken", k, harm)
        self.write_conf(k, self.smb_conf.replace(old, new))
        return undo

    def do_conf_path(self, s: Fault) -> Undo:
        return self.edit_conf(s.node, PATH, f"path = {MOUNT}/misspelt\n")

    def do_conf_name(self, s: Fault) -> Undo:
        return self.edit_conf(s.node, f"[{smbd.SHARE}]", "[misspelt]")

    def do_conf_access(self, s: Fault) -> Undo:
        line = "valid users = nobody" if s.dice < 0.3 else "available = no" if s.dice < 0.6 else "read only = yes"
        self.log(line)
        return self.edit_conf(s.node, PATH + "read only = no\n", f"{PATH}read only = no\n{line}\n")

    def do_conf_file_ids(self, s: Fault) -> Undo:
        other = "vfs objects =\n" if s.dice < 0.5 else smbd.FILE_IDS.replace("fsname", "fsid")
        return self.edit_conf(s.node, smbd.FILE_IDS, other, "locks")
