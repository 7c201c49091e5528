# SPDX-License-Identifier: GPL-3.0-or-later
"""qemu.py: boots a Debian kernel in QEMU, with KVM if the host has it and emulated if not.

    machine = boot(kernel(), "/path/of/init", open("console", "a"), layers=[], taps={"tap0": "02:00:00:00:00:01"})

The machine is a process in the caller's network namespace. To kill it is to cut the power. It is also killed when the
thread that has started it ends.
"""
import fcntl
import glob
import lzma
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import zlib
from typing import IO, Callable, Mapping, Sequence

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path.append(HERE + "/../../support")

from debian_root import CACHE, ENV, RELEASES, host_release, mirror              # noqa: E402

MEMORY_MB = 1024    # corosync locks 260 MB, and QEMU translates a program anew after its pages were evicted
MODULES = "virtio_pci", "virtio_net", "virtio_blk", "9pnet_virtio", "9p", "overlay", "crc32c_generic", "ext4"
KERNEL_WORDS = [
    "console=ttyS0", "panic=-1", "net.ifnames=0",
    # On a busy host the kernel's checks of its timers fail
    "no_timer_check", "tsc=reliable", "nowatchdog",
    # QEMU translates a library anew for each address at which it is mapped
    "norandmaps",
    # It forgets all translations of addresses at each change of process, and with huge pages at each change of a page
    "preempt=none", "transparent_hugepage=never",
    # RCU's thread would wake at each tick
    "rcutree.jiffies_till_first_fqs=50", "rcutree.jiffies_till_next_fqs=50", "rcupdate.rcu_expedited=1",
    # To look up a device's interrupt in ACPI's tables takes half a second
    "acpi=noirq",
    # Hardening and self-tests only take time
    "mitigations=off", "init_on_alloc=0", "hardened_usercopy=off", "rodata=off", "cryptomgr.notests"]
# A whole machine is one runnable process to the host, and any other work there may be dozens. So it gets the weight of
# ten. Where the host shares its time by sessions ("autogroups" in sched(7)), that takes a session of its own.
FAVOURED = ["nice", "-n", "-10", "sh", "-c", 'echo -10 2>&- >/proc/self/autogroup; exec "$@"', "sh"]


class CannotStart(Exception):
    """This host cannot run the machine."""


def output(*argv: str, cwd: str | None = None, text: str = "") -> str:
    done = subprocess.run(argv, cwd=cwd, input=text, capture_output=True, text=True, env={**os.environ, **ENV})
    if done.returncode:
        raise CannotStart(argv[0] + ": " + done.stderr.strip().rpartition("\n")[2])
    return done.stdout


def apt_options(release: str, directory: str) -> list[str]:
    """Downloads the package list of another Debian release into the directory. Returns apt's options to use it."""
    with open(directory + "/sources.list", "w") as sources:
        print("deb", mirror(), release, "main", file=sources)
    os.makedirs(directory + "/lists/partial")
    options = [f"-oDir::Etc::SourceList={directory}/sources.list", "-oDir::Etc::SourceParts=/dev/null",
               f"-oDir::State::Lists={directory}/lists", "-oDir::State::Status=/dev/null", f"-oDir::Cache={directory}"]
    output("apt-get", *options, "-q", "--error-on=any", "update")
    return options


def unpack(packages: Sequence[str], root: str, apt: Sequence[str] = ()) -> None:
    """Unpack Debian packages into a directory that can be laid over /. If they were installed, the host would use their
    kernel, services or policies at its next boot."""
    with tempfile.TemporaryDirectory() as tmp:
        output("apt-get", *apt, "-q", "download", *packages, cwd=tmp)
        for package in glob.glob(tmp + "/*.deb"):
            output("dpkg", "-x", package, root)
    for name in {"bin", "lib", "sbin"} & set(os.listdir(root)):     # they would hide the host's links into /usr
        shutil.copytree(f"{root}/{name}", f"{root}/usr/{name}", symlinks=True, dirs_exist_ok=True,
                        copy_function=os.rename)
        shutil.rmtree(f"{root}/{name}")


def unpacked(packages: Sequence[str], finish: Callable[[str], None] = lambda root: None, recipe: str = "",
             apt: Sequence[str] = ()) -> str:
    """A directory with these packages, which is kept. It is made anew for another `recipe` or release of the host."""
    key = zlib.crc32(" ".join([*packages, recipe]).encode())
    directory = f"{CACHE}/vm-{platform.freedesktop_os_release()['VERSION_CODENAME']}-{key:08x}"
    os.makedirs(CACHE, exist_ok=True)
    with open(directory + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.isdir(directory):
            with tempfile.TemporaryDirectory(dir=CACHE) as tmp:
                unpack(packages, tmp + "/root", apt)
                finish(tmp + "/root")
                os.rename(tmp + "/root", directory)
    return directory


def with_upgrades(packages: Sequence[str]) -> list[str]:
    """These packages, and as NAME=VERSION those of the host that apt would upgrade for them: a program from the archive
    may need a newer library than the host has."""
    # --fix-broken: another test may be half way through an installation
    plan = output("apt-get", "--simulate", "--fix-broken", "--no-install-recommends", "install", *packages)
    upgrades = re.findall(r"^Inst (\S+) \[\S+\] \((\S+)", plan, re.M)      # NAME [INSTALLED] (NEW ...
    return [*packages, *(f"{name}={version}" for name, version in upgrades if name not in packages)]


def programs(packages: Sequence[str]) -> str:
    """Like unpacked(), for programs that run with the host's libraries"""
    return unpacked(with_upgrades(packages))


def boot_files_make(root: str) -> None:
    # QEMU starts an uncompressed kernel by its PVH entry point; an emulated processor needs seconds to unpack one
    image, = glob.glob(root + "/boot/vmlinuz-*")
    with open(image, "rb") as packed, open(root + "/boot/vmlinux", "wb") as plain:
        data = packed.read()
        start = data.find(b"\xfd7zXZ\0\0")
        plain.write(lzma.LZMADecompressor().decompress(data[start:]) if start >= 0 else data)
    version = image.rpartition("vmlinuz-")[2]
    os.symlink("usr/lib", root + "/lib")
    output("depmod", "-b", root, version)
    needed = output("modprobe", "-d", root, "-S", version, "--show-depends", "-a", *MODULES)
    with tempfile.TemporaryDirectory() as tmp:
        for number, module in enumerate(dict.fromkeys(re.findall(r"^insmod (\S+)", needed, re.M))):
            shutil.copy(module, f"{tmp}/{number:02}-{os.path.basename(module)}")
        shutil.move(root + "/usr/bin/busybox", tmp)
        shutil.copy(HERE + "/guest/initrd", tmp + "/init")
        output("./busybox", "cpio", "-o", "-H", "newc", "-F", root + "/boot/initrd", cwd=tmp,
               text="\n".join(os.listdir(tmp)))


def kernel(metapackage: str = "linux-image-amd64", release: str = "") -> str:
    """The directory of the kernel that this package depends on, by default in the host's release. Debian unstable
    packages its kernel differently, and gets that of the latest release. The modules are in usr/lib/modules."""
    if not release and host_release() not in RELEASES:
        release = RELEASES[-1]
    if platform.machine() != "x86_64":
        raise CannotStart("the machines run the host's programs, and this is no x86-64")
    with tempfile.TemporaryDirectory() as tmp, open(HERE + "/guest/initrd") as script:
        apt = [] if release in ("", host_release()) else apt_options(release, tmp)
        package = re.findall(r"Depends: (linux-image-\S+)", output("apt-cache", *apt, "depends", metapackage))
        if not package:
            raise CannotStart(f"apt does not know {metapackage}")
        return unpacked([package[0], "busybox-static"], boot_files_make, script.read() + " ".join(MODULES), apt)


def has_kvm() -> bool:
    """A virtual host may have /dev/kvm although its processor has neither VMX nor SVM. QEMU cannot be left to judge:
    it takes the next accelerator only if one "fails to initialize" (qemu-system(1), -accel)."""
    with open("/proc/cpuinfo") as info:
        return os.path.exists("/dev/kvm") and bool({"vmx", "svm"} & set(info.read().split()))


def boot(kernel: str, init: str, console: IO | int, *, root: str = "", layers: Sequence[str] | None = None,
         words: Sequence[str] = (), directories: Mapping[str, str] = {}, disks: Sequence[int] = (),
         taps: Mapping[str, str] = {}, cards: Sequence[str] = (), may_reboot: bool = False) -> subprocess.Popen:
    """Start a machine with one processor. What it and QEMU print goes to `console`, a `stdout` of Popen.

    root        a disk with ext4 to be its /. By default that is the host's /, read-only. The machine caches those
                files, so it may miss later changes.
    layers      directories to lay over the host's /, the highest first. With a list, even an empty one, the kernel's
                modules are there too, and the machine can change all files in its own memory.
    words       for the kernel's command line; init gets NAME=VALUE as a variable
    directories tag: a directory of the host that the machine can write to, after `mount -t 9p TAG PLACE`
    disks       descriptors of the files that are /dev/vda, /dev/vdb...; other machines may have them too
    taps        name: MAC address, for eth0, eth1...
    cards       QEMU's names of further network cards, which are connected to nothing
    may_reboot  otherwise a reboot or a panic switches it off
    """
    lower = [] if root else ["/"] if layers is None else [*layers, kernel, "/"]
    words = [*KERNEL_WORDS, f"INIT={init}", f"ROOT={root}", f"LAYERS={len(lower)}", *words]
    argv = ["qemu-system-x86_64", *["-accel", "kvm"] * has_kvm(), "-accel", "tcg",
            "-cpu", "qemu64,+rdrand",       # without RDRAND the first getrandom() waits for seconds
            "-m", str(MEMORY_MB), "-nodefaults", "-no-user-config", "-display", "none", "-serial", "stdio",
            "-kernel", kernel + "/boot/vmlinux", "-initrd", kernel + "/boot/initrd", "-append", " ".join(words),
            *["-no-reboot"] * (not may_reboot)]
    for tag, path in [*((f"layer{i},readonly=on", path) for i, path in enumerate(lower, 1)), *directories.items()]:
        argv += ["-virtfs", f"local,path={path.replace(',', ',,')},mount_tag={tag},security_model=none,multidevs=remap"]
    for fd in disks:
        argv += ["-drive", f"file=/proc/self/fd/{fd},format=raw,if=virtio,file.locking=off"]
    for name, mac in taps.items():
        argv += ["-netdev", f"tap,id={name},ifname={name},script=no,downscript=no",
                 "-device", f"virtio-net-pci,netdev={name},mac={mac},romfile="]
    for i, model in enumerate(cards):
        argv += ["-netdev", f"hubport,id=card{i},hubid={i}", "-device", f"{model},netdev=card{i},romfile="]
    return subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *FAVOURED, *argv], stdin=subprocess.DEVNULL,
                            stdout=console, stderr=subprocess.STDOUT, pass_fds=disks, start_new_session=True)
