# SPDX-License-Identifier: GPL-3.0-or-later
"""This node's smb.conf. It names the hidden shares and explains what a client sees, but proves nothing."""
from __future__ import annotations

import fnmatch
import functools
import os
import re
import shlex
import socket
import stat

from .job import Job, run
from .pacemaker import smbd_config

SMB_PORT, NETBIOS_PORT = 445, 139
UNAVAILABLE = "switched off by available = no"
# As in doc/filesystems.md
GLUSTER_SETTINGS = "user.smb disable", "group samba", "performance.quick-read off"
GLUSTER_MOUNT = "Add direct-io-mode=enable to the mount's options on all nodes. "
CEPH_FIX = "Set fuse_disable_pagecache = true under [client] in ceph.conf on all nodes, and mount CephFS again"


class SmbConf:
    """testparm prints a setting in [global] if it is not Samba's default, and in a share if [global] has another."""

    def __init__(self, text: str) -> None:
        self.sections: dict[str, dict[str, str]] = {}
        section: dict[str, str] = {}
        for line in text.split("\n"):
            if line.startswith("["):
                section = self.sections.setdefault(line[1:-1], {})
            elif line.startswith("\t"):
                name, _, value = line.partition("=")
                section[name.strip().lower()] = value.strip()
        self.globals = self.sections.pop("global", {})

    @classmethod
    def load(cls, job: Job) -> SmbConf:
        return cls(run(["testparm", "--suppress-prompt", "--", *smbd_config(job)], job.patience_s))

    def get(self, share: str, name: str, default: str = "") -> str:
        return self.sections.get(share, {}).get(name, self.globals.get(name, default))

    def server_name(self) -> str:
        return self.globals.get("netbios name") or socket.gethostname().partition(".")[0]

    def words(self, name: str) -> list[str]:
        return self.globals.get(name, "").lower().replace(",", " ").split()

    def domain_names(self) -> list[str]:
        """The server's names in Active Directory, if it is a member (Samba's lp_find_security())"""
        is_member = self.words("security") == ["ads"] or \
            not self.words("security") and self.words("server role") == ["member", "server"]
        usual = [f"{self.server_name().lower()}.{realm}" for realm in self.words("realm")]
        return (self.words("dns hostname") or usual) + self.words("additional dns hostnames") if is_member else []

    def port(self) -> int:
        """Of smbd's TCP ports, the one that ocf:cotdb:smbd probes by default: see smb_ports() in agent/smbd_conf.sh"""
        ports = []
        for word in self.words("smb ports") + self.words("server smb transports"):
            if number := re.fullmatch(r"(?:tcp:|nbt:)?([0-9]{1,5})", word):
                ports.append(int(number[1]))
            elif not word.startswith("quic"):
                ports.append(NETBIOS_PORT if word == "nbt" else SMB_PORT)
        return min(ports, key=lambda port: (port != SMB_PORT, port == NETBIOS_PORT), default=SMB_PORT)

    def is_read_only_for_all(self, share: str) -> bool:
        return share in self.sections and self.get(share, "read only", "Yes") == "Yes" and \
            not self.get(share, "write list")

    def why_no_files(self, share: str) -> str | None:
        if self.get(share, "printable") == "Yes":
            return "a printer"
        if self.get(share, "available") == "No":
            return UNAVAILABLE
        is_proxy = self.get(share, "msdfs proxy") and self.globals.get("host msdfs") != "No"
        return "a referral to another server" if is_proxy else None

    def has_module(self, share: str, name: str) -> bool:
        """A module may be given by its path, and with a parameter behind a colon (Samba's vfs_init_custom())"""
        return any(os.path.basename(word.partition(":")[0]).removesuffix(".so") == name
                   for word in list_split(self.get(share, "vfs objects")))

    def why_files_stay(self, share: str, directory: str) -> str | None:
        """Why a user may be unable to delete a new file there. This can hang, because it examines the directory."""
        if self.has_module(share, "worm"):
            return "the share has the module worm"
        # acl_xattr deletes as root what the user may not (acl_common_remove_object())
        if self.get(share, "inherit owner", "no") == "no" or self.has_module(share, "acl_xattr"):
            return None
        try:
            mode = os.stat(os.path.join(self.get(share, "path").strip('"'), directory)).st_mode
        except OSError:     # such as for a path with a variable
            return None
        return "the share has inherit owner, and its directory has the sticky bit" if mode & stat.S_ISVTX else None

    def recycles(self, share: str, file: str) -> bool:
        return self.has_module(share, "recycle") and not any(
            fnmatch.fnmatchcase(file, pattern.replace("[", "[[]"))
            for pattern in list_split(self.get(share, "recycle:exclude")))

    def coherence_fix(self, share: str) -> str:
        """The fix for a filesystem that serves old data from a cache"""
        source, kind = mount_of(self.get(share, "path"))
        if re.search(r"\bglusterfs\b", self.get(share, "vfs objects")):
            return gluster_fix(self.get(share, "glusterfs:volume", share))
        if kind == "fuse.glusterfs":
            return GLUSTER_MOUNT + gluster_fix(source.rpartition(":")[2].strip("/").partition("/")[0])
        if kind in ("fuse.ceph-fuse", "fuse.ceph"):
            return CEPH_FIX + "."
        return (f"Turn off the filesystem's client caches; see doc/filesystems.md. With ceph-fuse: {CEPH_FIX}. "
                f"With GlusterFS: {GLUSTER_MOUNT}{gluster_fix('VOLUME')}")


def list_split(text: str) -> list[str]:
    return re.findall(r'[^\s,;"]+', text.lower())


def gluster_fix(volume: str) -> str:
    return "Run on a GlusterFS server:" + "".join(f"\ngluster volume set {shlex.quote(volume)} {setting}"
                                                  for setting in GLUSTER_SETTINGS)


@functools.lru_cache(maxsize=None)
def mounts() -> dict[str, tuple[str, str]]:
    with open("/proc/self/mounts", encoding="utf-8", errors="surrogateescape") as f:
        rows = [[re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), word) for word in line.split(" ")]
                for line in f]
    return {row[1]: (row[0], row[2]) for row in rows}


def mount_of(path: str) -> tuple[str, str]:
    """Source and type. Symbolic links are not followed, because the filesystem may hang."""
    path = os.path.normpath("/" + path.lstrip("/"))
    while path not in mounts() and path != "/":
        path = os.path.dirname(path)
    return mounts().get(path, ("", ""))
