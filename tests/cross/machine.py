# SPDX-License-Identifier: GPL-3.0-or-later
"""machine.py: what it takes to build and run programs for another processor here: clang with Debian's cross linker, a
sysroot with Debian's libraries, and qemu-user. Debian's cross GCC is too old.

The sysroot and qemu are only unpacked, in the tests' cache. So this machine's dpkg gets no foreign architecture, and
its kernel no handler for foreign programs."""
import contextlib
import hashlib
import os
import subprocess
import sys
from dataclasses import dataclass

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path[:0] = [HERE + "/../support", HERE + "/../../tools/sandbox.d"]
import debian_root                                                              # noqa: E402
from build import packages                                                      # noqa: E402
from debian_root import INSTALL, NoRoot                                         # noqa: E402

QEMU_RELEASE = "trixie"     # its qemu-user is linked statically, so it runs on any release
BINFMT = "/proc/sys/fs/binfmt_misc"
# $1: the handler. Since Linux 6.7 a user namespace that mounts binfmt_misc has handlers of its own; before, it cannot.
WITH_HANDLER = f"""echo; read -r _
mount -t binfmt_misc binfmt_misc {BINFMT} && printf %s "$1" >{BINFMT}/register || exit 77
shift; exec "$@" </dev/null"""


def unpacked(name, release, architecture, packages, tidy):
    """The directory with what tidy() leaves of these packages and of all that they need"""
    def fill(directory: str, log: str) -> None:
        options = [f"--aptopt={x}" for x in debian_root.apt_settings()]
        options += [f"--architectures={architecture}"] if architecture else []
        debian_root.outside(["mmdebstrap", "--variant=extract", "--include=" + ",".join(packages), *options,
                             release, directory, debian_root.mirror()], log, f"unpacking {name}")
        tidy(directory)

    return debian_root.cached(f"{name}-{release}-{hashlib.sha256(str(packages).encode()).hexdigest()[:8]}",
                              "unpacking packages", fill)


def keep(directory, *names):
    for name in set(os.listdir(directory)) - set(names):
        subprocess.run(["rm", "-rf", "--one-file-system", f"{directory}/{name}"], check=True)


def qemu_tidy(root):
    keep(root, "usr")
    keep(root + "/usr/bin", "qemu-" + S390X.cpu)


def sysroot_tidy(root):
    """qemu looks in the sysroot first for any file that a program opens, so only libraries and headers may stay.
    Links must not lead out of it."""
    keep(root, "usr", "lib")
    keep(root + "/usr", "include", "lib", "share")
    keep(root + "/usr/share", "pkgconfig")
    if not os.path.lexists(root + "/lib"):
        os.symlink("usr/lib", root + "/lib")
    for directory, directories, files in os.walk(root):
        for path in (f"{directory}/{name}" for name in directories + files):
            if os.path.islink(path) and (target := os.readlink(path)).startswith("/"):
                os.remove(path)
                os.symlink(os.path.relpath(root + target, directory), path)


@dataclass
class Machine:
    name: str           # Debian's
    cpu: str            # GNU's and qemu's
    elf_machine: int    # e_machine of elf(5)
    byte_order: str

    def install(self):
        if not debian_root.host_release() or os.getuid():
            raise NoRoot("another processor's libraries need Debian, and root")
        packages("build", self.name)
        build = subprocess.run([INSTALL, "--list", "build"], stdout=-1, text=True, check=True).stdout.split()
        self.triplet = self.cpu + "-linux-gnu"
        # clang links with GCC's start files. Debian 12 and 13 both have this version.
        libraries = ["libc6-dev", "libc-bin", "libgcc-12-dev", *(name for name in build if name.endswith("-dev"))]
        self.sysroot = unpacked("sysroot-" + self.name, debian_root.host_release(), self.name, libraries, sysroot_tidy)
        self.qemu = unpacked("qemu", QEMU_RELEASE, None, ["qemu-user"], qemu_tidy) + "/usr/bin/qemu-" + self.cpu

    def configure_options(self):
        libraries = f"{self.sysroot}/usr/lib/{self.triplet}"
        return [f"--host={self.triplet}", f"CC=clang-22 --target={self.triplet} --sysroot={self.sysroot}",
                f"PKG_CONFIG_LIBDIR={libraries}/pkgconfig:{self.sysroot}/usr/share/pkgconfig",
                f"PKG_CONFIG=env PKG_CONFIG_SYSROOT_DIR={self.sysroot} pkg-config"]

    def handler(self):
        """For binfmt_misc: 64-bit ELF files of this processor, whatever their type. P keeps argv[0]."""
        order = {"little": 1, "big": 2}[self.byte_order]
        magic = b"\x7fELF\2" + bytes([order]) + bytes(12) + self.elf_machine.to_bytes(2, self.byte_order)
        mask = b"\xff" * 6 + bytes(12) + b"\xff" * 2
        magic, mask = ("".join(f"\\x{byte:02x}" for byte in field) for field in (magic, mask))
        return f":{self.name}:M::{magic}:{mask}:{self.qemu}:PF"

    @contextlib.contextmanager
    def running(self, argv, env, **options):
        """argv in a user namespace that has all of this machine's ids, and where this processor's programs run"""
        with subprocess.Popen(["unshare", "--user", "--mount", "--keep-caps", "sh", "-c", WITH_HANDLER, "sh",
                               self.handler(), *argv], stdin=-1, stdout=-1, text=True, errors="replace",
                              env={**env, "QEMU_LD_PREFIX": self.sysroot}, **options) as child:
            if not child.stdout.readline():
                raise NoRoot("this machine allows no user namespace")
            for ids in "uid_map", "gid_map":
                with open(f"/proc/{child.pid}/{ids}", "w") as f:
                    f.write(f"0 0 {2**32 - 1}")
            print(file=child.stdin, flush=True)
            yield child
        if child.returncode == 77:
            raise NoRoot("a user namespace cannot have its own binfmt_misc here: that needs Linux 6.7")


S390X = Machine("s390x", "s390x", 22, "big")
