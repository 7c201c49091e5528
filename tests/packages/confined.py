# SPDX-License-Identifier: GPL-3.0-or-later
"""confined.py: a system with the packages of a security module, which the host does not get.

    with Machine(["apparmor"]):             # this process sees these packages and cotdb as if they were installed
        sh("apparmor_parser ...")           # and what it changes below /etc, /usr and /var/lib is its own
"""
import ctypes
import glob
import os
import shlex
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path[:0] = [HERE + "/../cluster"]
from harness import base, build, expect, expect_equal, say, skip                # noqa: E402, F401

NEWNS = 0x20000     # sched.h
SELINUX = "selinux-policy-default", "policycoreutils", "selinux-utils"


def sh(command, **options):
    done = subprocess.run(["sh", "-ec", command], stdin=-3, stdout=-1, stderr=-2, text=True, **options)
    if done.returncode:
        sys.exit(f"expected: this works: {command}\n{done.stdout[-4000:]}")
    return done.stdout


def unpack(packages, root):
    """They are not installed: the host would load their policies at its next boot."""
    with tempfile.TemporaryDirectory() as tmp:
        done = subprocess.run(["apt-get", "-q", "download", *packages], cwd=tmp, capture_output=True, text=True)
        if done.returncode:
            skip("apt-get download: " + done.stderr.strip().rpartition("\n")[2])
        for package in glob.glob(tmp + "/*.deb"):
            subprocess.run(["dpkg", "-x", package, root], check=True)
    for name in {"lib", "sbin"} & set(os.listdir(root)):
        shutil.copytree(f"{root}/{name}", f"{root}/usr/{name}", symlinks=True, dirs_exist_ok=True)


def selinux_policy_make(*more):
    """In a Machine with the packages SELINUX: the system's policy, with more modules"""
    modules = glob.glob(os.environ.get("COTDB_SELINUX_MODULES", "/usr/share/selinux/default") + "/*.pp*")
    base.write("/etc/selinux/config", "SELINUX=permissive\nSELINUXTYPE=default\n")
    sh("mkdir -p /var/lib/selinux; semodule -n -i " + shlex.join([*modules, *more]))


class Machine:
    def __init__(self, packages, has_cotdb=True):
        self.packages, self.has_cotdb = packages, has_cotdb

    def __enter__(self):
        build.packages("sandbox", "samba")
        if ctypes.CDLL(None).unshare(NEWNS):
            skip("there is no mount namespace to be had")
        self.folder = tempfile.mkdtemp(prefix="cotdb-confined-")
        sh(f"mount --make-rprivate / && mount -t tmpfs files {shlex.quote(self.folder)}")
        files = self.folder + "/files"
        unpack(self.packages, files)
        if self.has_cotdb and build.READY:
            shutil.copytree(build.READY, files, symlinks=True, dirs_exist_ok=True)
        elif self.has_cotdb:
            build.build(files)
        sh("""for d in etc usr var/lib; do
                  mkdir -p files/$d work/$d
                  mount -t overlay -o lowerdir=/$d,upperdir=files/$d,workdir=work/$d files /$d
              done""", cwd=self.folder)
        return self

    def __exit__(self, *_):
        sh('umount -l "$PWD"', cwd=self.folder)
        os.rmdir(self.folder)
