# SPDX-License-Identifier: GPL-3.0-or-later
"""confined.py: a machine whose kernel enforces a security module. Debian's kernel has both.

    with Machine(["apparmor"]) as m:        # this process sees these packages and cotdb as if they were installed
        sh("apparmor_parser ...")           # and what it changes below /etc, /usr and /var/lib is its own
        m.boot("apparmor")                  # the machine runs confined-init on these files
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
sys.path[:0] = [HERE + "/../cluster", HERE + "/../vm"]
import qemu                                                                     # noqa: E402
from harness import base, build, expect, expect_equal, say, skip                # noqa: E402, F401

NEWNS = 0x20000     # sched.h
SELINUX = "selinux-policy-default", "policycoreutils", "selinux-utils"
INIT = "/usr/sbin/confined-init"


def sh(command, **options):
    done = subprocess.run(["sh", "-ec", command], stdin=-3, stdout=-1, stderr=-2, text=True, **options)
    if done.returncode:
        sys.exit(f"expected: this works: {command}\n{done.stdout[-4000:]}")
    return done.stdout


def selinux_policy_make(*more, names="*"):
    """In a Machine with the packages SELINUX: these modules of the system's policy, and more"""
    modules = glob.glob(f"/usr/share/selinux/default/{names}.pp*")
    base.write("/etc/selinux/config", "SELINUX=permissive\nSELINUXTYPE=default\n")
    sh("mkdir -p /var/lib/selinux; semodule -n -i " + shlex.join([*modules, *more]))


class Machine:
    def __init__(self, packages, has_cotdb=True):
        self.packages, self.has_cotdb = packages, has_cotdb

    def __enter__(self):
        build.packages("sandbox", "samba", *["vm"] * self.has_cotdb)
        if ctypes.CDLL(None).unshare(NEWNS):
            skip("there is no mount namespace to be had")
        self.directory = tempfile.mkdtemp(prefix="cotdb-confined-")
        sh(f"mount --make-rprivate / && mount -t tmpfs files {shlex.quote(self.directory)}")
        files = self.directory + "/files"
        try:
            qemu.unpack(qemu.with_upgrades(self.packages), files)
        except qemu.CannotStart as e:
            skip(str(e))
        if self.has_cotdb and build.READY:
            shutil.copytree(build.READY, files, symlinks=True, dirs_exist_ok=True)
        elif self.has_cotdb:
            build.build(files)
        shutil.copy(HERE + "/confined-init", files + INIT)
        sh("""for d in etc usr var/lib; do
                  mkdir -p files/$d work/$d
                  mount -t overlay -o lowerdir=/$d,upperdir=files/$d,workdir=work/$d files /$d
              done""", cwd=self.directory)
        base.write("/etc/passwd", base.read("/etc/passwd") + "smbuser:x:5000:5000::/:/bin/false\n")
        return self

    def __exit__(self, *_):
        sh('umount -l "$PWD"', cwd=self.directory)
        os.rmdir(self.directory)

    def boot(self, module):
        try:
            kernel = qemu.kernel()
        except qemu.CannotStart as e:
            skip(f"the policy was compiled, but there is no kernel: {e}")
        # A program starts slowly there, and samba-dcerpcd would start each of these once
        sh("find /usr/libexec/samba -name 'rpcd_*' ! -name rpcd_lsad -delete")
        lines = []
        words = ["quiet", "log_buf_len=4M", f"lsm={module}", f"MODULE={module}"]
        with qemu.boot(kernel, INIT, subprocess.PIPE, words=words) as machine:
            for line in filter(None, (line.decode(errors="replace").rstrip() for line in machine.stdout)):
                lines.append(line)
                say(line)
        if "booted" not in lines:
            skip("the policy was compiled, but the machine does not start here")
        expect("passed" in lines, f"Samba serves under {module} with cotdb's policy, and not without it")
