# SPDX-License-Identifier: GPL-3.0-or-later
"""Which installation of cotdb a node has: the sandbox's own, or the one that `sandbox install` gave to it,
so that releases can meet in one cluster."""
import ctypes
import os
from pathlib import Path

from base import HERE, SANDBOX, die, find, folder, load_conf, read, request, write

NEWNS, REC, PRIVATE, READONLY = 0x20000, 16384, 1 << 18, 1      # sched.h, mount.h
OPEN_TREE, MOVE_MOUNT = 428, 429                # system calls, the same on all architectures but alpha
AT_FDCWD, CLONE_TREE, MOVE_EMPTY_PATH = -100, 1, 4
LINKS = SANDBOX + "/links"                      # a layer of /usr; see sbin_links_make()
libc = ctypes.CDLL(None, use_errno=True)


def own_programs_copy() -> None:
    """The nodes' /usr gets the modes of its top layer, and those of a clone depend on its owner's umask."""
    for program in Path(HERE).glob("usr/*/*"):
        copy = SANDBOX / program.relative_to(HERE)
        copy.parent.mkdir(parents=True, exist_ok=True)
        write(copy, program.read_text(), 0o755)


def sbin_links_make() -> None:
    """Since Fedora 42, /usr/sbin is a link to bin (Fedora's wiki, "Changes/Unify bin and sbin"). A layer with the
    directory sbin hides that link, so the nodes get a link for each program."""
    if os.path.islink("/usr/sbin"):
        os.makedirs(LINKS + "/sbin")
        for name in os.listdir("/usr/sbin"):
            os.symlink("../bin/" + name, f"{LINKS}/sbin/{name}")


def installation(conf: dict, k: int) -> str:
    """The directory below which the cotdb of the k-th node is installed; empty if it has none."""
    own = folder(k) + "/installed"
    return read(own) if os.path.exists(own) else conf["inst"] or ""


def layers(conf: dict, k: int) -> str:
    """The layers of the k-th node's /usr, in the syntax of overlayfs."""
    inst = installation(conf, k)
    links = [LINKS] if os.path.isdir(LINKS) else []
    return "lowerdir=" + ":".join([SANDBOX + "/usr", *([inst + "/usr"] if inst else []), *links, "/usr"])


def call(what: str, result: int) -> int:
    if result < 0:
        e = ctypes.get_errno()
        raise OSError(e, f"{what}: {os.strerror(e)}")
    return result


def programs(cgroup: str) -> set[str]:
    """The programs of cotdb that run in a node."""
    found = set()
    for pid in read(cgroup + "/cgroup.procs").split():
        try:
            found.add(os.path.basename(os.readlink(f"/proc/{pid}/exe")))
        except OSError:
            pass        # it has ended
    return {name for name in found if name.startswith("cotdb")}


def replace_usr(k: int, init: int) -> None:
    """Mounts a new /usr over the one that a running node has. Its layers are directories of the host, which the node
    cannot name: so it is mounted in a namespace of our own first, and then moved."""
    place = (folder(k) + "/mnt").encode()
    call("unshare", libc.unshare(NEWNS))
    call("mount", libc.mount(None, b"/", None, ctypes.c_ulong(REC | PRIVATE), None))
    call("mount", libc.mount(b"sandbox", place, b"overlay", ctypes.c_ulong(READONLY), layers(load_conf(), k).encode()))
    tree = call("open_tree", libc.syscall(OPEN_TREE, AT_FDCWD, place, CLONE_TREE | os.O_CLOEXEC))
    node = os.open(f"/proc/{init}/ns/mnt", os.O_RDONLY | os.O_CLOEXEC)
    call("setns", libc.setns(node, NEWNS))
    call("move_mount", libc.syscall(MOVE_MOUNT, tree, b"", AT_FDCWD, b"/usr", MOVE_EMPTY_PATH))


def install(name: str, inst: str) -> str:
    """Gives the node the cotdb that is installed below inst, also after its reboots. The calling process is left in the
    node's namespace, so it is of no further use."""
    node, inst = find(request("status"), name), os.path.abspath(inst)
    if not node:
        die(f"there is no {name}")
    if not os.path.exists(inst + "/usr/sbin/cotdbd"):
        die(f"no cotdb is installed below {inst} (make install DESTDIR={inst})")
    running = programs(node["cgroup"]) if node["state"] != "off" else set()
    if running:
        die(f"{name} runs {', '.join(sorted(running))}: stop it first "
            f"(crm node standby {node['name']} && crm_resource --wait)")
    write(folder(node["number"]) + "/installed", inst)
    if node["state"] == "on":
        replace_usr(node["number"], node["init"])
    return f"{node['name']} has the cotdb of {inst}"
