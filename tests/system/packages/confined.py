# SPDX-License-Identifier: GPL-3.0-or-later
"""confined.py: a machine whose kernel enforces a security module: Debian's user-mode Linux, which has both.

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
import machines                                                                 # noqa: E402
from harness import base, build, expect, expect_equal, say, skip                # noqa: E402, F401

NEWNS = 0x20000     # sched.h
SELINUX = "selinux-policy-default", "policycoreutils", "selinux-utils"
INIT = "/usr/sbin/confined-init"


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


def selinux_policy_make(*more, names="*"):
    """In a Machine with the packages SELINUX: these modules of the system's policy, and more"""
    modules = glob.glob(f"/usr/share/selinux/default/{names}.pp*")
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
        shutil.copy(HERE + "/confined-init", files + INIT)
        sh("""for d in etc usr var/lib; do
                  mkdir -p files/$d work/$d
                  mount -t overlay -o lowerdir=/$d,upperdir=files/$d,workdir=work/$d files /$d
              done""", cwd=self.folder)
        base.write("/etc/passwd", base.read("/etc/passwd") + "smbuser:x:5000:5000::/:/bin/false\n")
        return self

    def __exit__(self, *_):
        sh('umount -l "$PWD"', cwd=self.folder)
        os.rmdir(self.folder)

    def boot(self, module):
        try:
            program = machines.packages_unpacked() + "/usr/bin/linux.uml"
        except machines.CannotStart as e:
            skip(f"the policy was compiled, but there is no kernel: {e}")
        argv = ["setpriv", "--pdeathsig", "KILL", "unshare", "--pid", "--mount-proc", "--kill-child",
                "taskset", "-c", str(max(os.sched_getaffinity(0))), "sh", "-c", '"$@"; exit', "sh",
                *machines.FAVOURED, program, program, "mem=768M", "con=null", "con0=null,fd:1", "root=/dev/root",
                "rootfstype=hostfs", "ro", "quiet", "log_buf_len=4M", f"uml_dir={self.folder}", f"lsm={module}",
                f"init={INIT}", f"MODULE={module}"]
        # A program starts slowly there, and samba-dcerpcd would start each of these once
        sh("find /usr/libexec/samba -name 'rpcd_*' ! -name rpcd_lsad -delete")
        lines = []
        with subprocess.Popen(argv, stdin=-3, stdout=-1, stderr=-2, text=True, errors="replace",
                              env={"PATH": base.PATH, "TMPDIR": self.folder, "HOME": self.folder}) as kernel:
            for line in filter(None, map(str.rstrip, kernel.stdout)):
                lines.append(line)
                say(line)
        if "booted" not in lines:
            skip("the policy was compiled, but user-mode Linux does not start here")
        expect("passed" in lines, f"Samba serves under {module} with cotdb's policy, and not without it")
