# SPDX-License-Identifier: GPL-3.0-or-later
"""Samba in the sandbox: smbd and winbindd, the host's own and unchanged, one share on the cluster
filesystem, one user. As a clone under Pacemaker (with a Filesystem below and addresses above), or
started directly.

All nodes share one kernel, so file locks, oplocks, share modes and inotify would work between them
with no daemon at all. The shares have the settings that `cotdb setup` gives them, which use none of
the kernel's locks, and smb.conf turns inotify off. So what works, works by the daemon."""
import functools
import os
import re
import shutil
import subprocess

import daemon
import example
import filesystem
import manual
from base import PATH, STORE, die, load_conf, read, request, run_in, until, write

SHARE, USER, PASSWORD = "share", "smbuser", "secret"
SHARES = [SHARE, "share2", "share3", "share4"]  # so that tests need not share theirs
UID = 5000
CREDENTIALS = f"{USER}%{PASSWORD}"
ADDRESSES = ["10.77.0.201", "10.77.0.202"]      # what clients use: they move between the nodes

NO_MULTICHANNEL = "server multi channel support = no\n"
GLOBAL_CONF = """clustering = yes
ctdbd socket = /run/ctdb/ctdbd.socket
netbios name = CLUSTER
workgroup = SANDBOX
passdb backend = tdbsam
idmap config * : backend = tdb2
idmap config * : range = 1000000-1999999
log file = /var/log/samba/log.%m
max log size = 0
load printers = no
disable spoolss = yes
printcap name = /dev/null
server min protocol = NT1
client min protocol = NT1
""" + NO_MULTICHANNEL
# What setup gives each new share; samba/share-kinds compares them. In [global], they also reach the shares that
# tests add.
WRITE_THROUGH = "sync always = yes\n"
SHARE_CONF = "posix locking = no\n" + WRITE_THROUGH
NO_KERNEL_CONF = "kernel change notify = no\n"
FILE_IDS = "vfs objects = fileid\nfileid:algorithm = fsname\n"
LOCAL_ROOT = "fileid:nolock_paths = .\n"
SMB_CONF = "[global]\n" + FILE_IDS + GLOBAL_CONF + SHARE_CONF + NO_KERNEL_CONF + "".join(
    f"\n[{share}]\npath = /clusterfs/{share}\nread only = no\n{LOCAL_ROOT}" for share in SHARES)
# For `up --device-ids`
DEVICE_IDS_CONF = SMB_CONF.replace(FILE_IDS, "").replace(LOCAL_ROOT, "")

# Behind it, for `up --persistent-handles`
PERSISTENT_CONF = f"""
[global]
persistent handles = yes

[{SHARE}]
continuous availability = yes
"""

# For `up --local-opens`
LOCAL_OPENS_CONF = """
[global]
ctdb:smbXsrv_open_global.tdb = no
"""

# A client outside the nodes touches no file of theirs, and none of the host's
CLIENT_CONF = """[global]
client min protocol = NT1
{}"""
PRIVATE = "lock", "state", "cache", "private", "pid", "ncalrpc"


def has_persistent_handles() -> bool:
    """Whether the Samba that is installed here has them: it knows their parameter from 4.25 on."""
    testparm = shutil.which("testparm", path=PATH)
    return testparm is not None and subprocess.run([testparm, "-s", "--parameter-name=persistent handles", "/dev/null"],
                                                   stdin=-3, stdout=-3, stderr=-3, timeout=60).returncode == 0


@functools.cache
def paths() -> dict[str, str]:
    """The directories that this Samba was built with, such as LOCKDIR. Fedora and SUSE choose others than Debian."""
    built = subprocess.check_output([shutil.which("smbd", path=PATH) or "smbd", "-b"], text=True, timeout=60)
    return dict(re.findall(r"(?m)^ +(\w+): (/.*)", built))


def write_client(folder):
    """A configuration for clients (-s FILE) that keeps everything in this folder; its path."""
    path = folder + "/smb-client.conf"
    write(path, CLIENT_CONF.format("".join(
        f"{d} {'dir' if d in ('private', 'ncalrpc') else 'directory'} = {folder}\n" for d in PRIVATE)))
    return path


def conf_on(real: filesystem.Filesystem) -> str:
    """smb.conf with the manual's file ids and shares."""
    general = manual.block("[share]", "doc/by-hand.md").partition("\n\n")[0]
    file_ids = [line.strip() + "\n" for line in general.splitlines()
                if "fileid" in line or ("getwd" in line and not has_persistent_handles())]     # 4.25 has dropped it
    shares = "".join("\n" + real.share(share) for share in SHARES)
    text = "[global]\n" + GLOBAL_CONF + SHARE_CONF + "".join(file_ids) + shares
    has_replicas = isinstance(real, filesystem.GlusterFS) and not real.uses_module and real.conf["n"] > 1
    return text.replace(WRITE_THROUGH, "") if has_replicas else text


def write_node(folder: str, persistent_handles: bool = False, local_opens: bool = False,
               real: filesystem.Filesystem | None = None, has_pacemaker: bool = True,
               has_device_ids: bool = False) -> None:
    """Files of one node before its first boot; folder: what is laid over its /."""
    own = ["/etc/samba", *(paths()[name] for name in ("STATEDIR", "CACHEDIR", "LOCKDIR", "PRIVATE_DIR"))]
    for directory in own:
        if not directory.startswith("/run/"):
            os.makedirs(folder + directory, exist_ok=True)
            os.setxattr(folder + directory, "trusted.overlay.opaque", b"y")
    os.makedirs(folder + "var/log/samba")
    text = conf_on(real) if real else DEVICE_IDS_CONF if has_device_ids else SMB_CONF
    if persistent_handles:      # setup does not give a share both
        text = text.replace(LOCAL_ROOT, "")
    if not has_pacemaker:       # no address moves, and smbtorture has tests that need multichannel
        text = text.replace(NO_MULTICHANNEL, NO_MULTICHANNEL.replace("= no", "= yes"))
    write(folder + "etc/samba/smb.conf", text + PERSISTENT_CONF * persistent_handles + LOCAL_OPENS_CONF * local_opens)
    write(folder + "etc/passwd", read("/etc/passwd") + f"{USER}:x:{UID}:{UID}:SMB user:/:/bin/false\n")
    write(folder + "etc/group", read("/etc/group") + f"{USER}:x:{UID}:\n")


def write_shares(fs):
    for share in SHARES:
        os.makedirs(f"{fs}/{share}", exist_ok=True)
        os.chown(f"{fs}/{share}", UID, UID)


def sh(node, command, timeout=60):
    done = run_in(node, "sh", "-c", command, timeout=timeout)
    if done.returncode:
        die(f"{node['name']}: {command}: {done.stdout}{done.stderr}")
    return done.stdout


def add_user(node):
    """Into the clustered password database: any node will do, once."""
    sh(node, f"printf '{PASSWORD}\\n{PASSWORD}\\n' | smbpasswd -s -a {USER}")


def answers(node):
    """Whether somebody can log in on the node and see the share."""
    done = run_in(node, "timeout", "20", "smbclient", "-U", CREDENTIALS, f"//127.0.0.1/{SHARE}", "-c", "ls")
    return done.returncode == 0


def start_directly(nodes, timeout=60):
    """smbd and winbindd on these nodes, whose daemons are active; returns when all serve."""
    for node in nodes:
        sh(node, "mkdir -p /run/samba && smbd -D && winbindd -D")
    add_user(nodes[0])
    for node in nodes:
        until(lambda: answers(node), timeout, f"answer of smbd on {node['name']}", 0.1)


# ---- Pacemaker ----------------------------------------------------------------------------------

def crm_filesystem():
    """What stands for the cluster filesystem: a Filesystem resource as with GFS2, CephFS, GlusterFS."""
    return example.mount({"device": STORE, "directory": "/clusterfs", "fstype": "none", "options": "bind"})


def crm_all(conf):
    """The whole example. smbd's monitor has less time, so that tests need not wait as long for a hung smbd."""
    real = filesystem.of(conf)
    mount = real.crm_commands() if real else crm_filesystem()
    return [*mount, *daemon.crm_commands(conf),
            example.primitive("p_smbd", {"winbindd": "true"}, {"timeout": "20s"}), example.statement("c_smbd"),
            *(example.address(f"p_ip{i}", ip) for i, ip in enumerate(ADDRESSES, 1)),
            *(words if mount else example.without_mount(words) for words in example.constraints())]


def serve(timeout):
    """On a cluster whose daemon is active: with Pacemaker (and crm_all() configured) waits until each
    node serves and the addresses are up, without it starts Samba."""
    nodes = [n for n in request("status") if n["state"] == "on"]
    if not load_conf()["pacemaker"]:
        return start_directly(nodes, timeout)
    add_user(nodes[0])
    return all_serve(timeout)


def all_serve(timeout):
    for node in request("status"):
        until(lambda: answers(node), timeout, f"answer of smbd on {node['name']}", 0.2)
    for ip in ADDRESSES:
        until(lambda: where(ip), timeout, f"node with the address {ip}", 0.2)


def where(ip):
    """The name of the node that has this address; None."""
    return next((n["name"] for n in request("status") if n["state"] == "on"
                 and f" {ip}/" in run_in(n, "ip", "-4", "-o", "address").stdout), None)
