# SPDX-License-Identifier: GPL-3.0-or-later
"""nfs_cluster.py: a cluster from `cotdb setup` to which doc/nfs.md adds NFS"""
import contextlib
import subprocess

import page
import setting_up

FIRST, SECOND = "10.77.0.201", "10.77.0.202"
EXPORTS = "/clusterfs/.cotdb/exports.conf"
RECORDS = f"/clusterfs/.cotdb/nfs-{FIRST}"
AGENT = "/usr/lib/ocf/resource.d/cotdb/nfs"
STEPS_PROGRAM = "/usr/libexec/cotdb/cotdb-nfs-steps"
RELOAD = "pkill -HUP -x ganesha.nfsd"
PAGE = page.sections("doc/nfs.md")
STEPS = PAGE["Add it to a cluster"]
WITH_PCS = {"nfs.crm": "nfs.pcs", "crm configure load update": "sh"}


@contextlib.contextmanager
def disk(directory):
    """An ext4 of its own, because Ganesha needs file handles, and serves no tmpfs"""
    image, place = directory / "image", directory / "fs"
    place.mkdir()
    subprocess.run(["mkfs.ext4", "-q", image, "200M"], check=True)
    subprocess.run(["mount", "-o", "loop", image, place], check=True)
    try:
        yield str(place)
    finally:
        subprocess.run(["umount", "--lazy", place], check=True)


def typed(c, command):
    command = command.replace("editor ", "sed -i 's/192.0.2.1/10.77.0.20/' ")
    # Its simulations get 10 s by default, which is too little while several sandboxes start on two processors
    command = command.replace("cotdb check", "cotdb check --timeout 30s")
    print("#", command, flush=True)
    return c.sh(1, "cd /tmp; " + command, 300)


def exports_of_page(is_ceph=False):
    (lines,) = (block for block in page.blocks(STEPS) if block[0] == "EXPORT {")
    instead = {line.split()[0]: line for line in page.blocks(PAGE["CephFS and GlusterFS"])[0] * is_ceph}
    return "".join(instead.get(line.split()[0], line) + "\n" for line in lines).replace("192.0.2.", "10.77.0.")


def serve(c, is_ceph=False, has_pcs=False, exports=None):
    """The host has the packages, and the nodes have no systemd"""
    setting_up.mount(c)
    setting_up.prepare_by_hand(c)
    setting_up.answer(c, 1, setting_up.SETUP + " --yes")
    setting_up.write(c, exports or exports_of_page(is_ceph), EXPORTS)
    for host, command in page.commands(STEPS):
        for words, instead in WITH_PCS.items() if has_pcs else ():
            command = command.replace(words, instead)
        if exports:     # check may object to that file
            command = command.replace(" && cotdb check", "")
        said = typed(c, command) if host == "fs1" else ""
        assert "cotdb check" not in command or said.endswith("0 errors, 0 warnings\n"), said
    wait_served(c)


def holder(c, resource, at=1):
    """The number of the node that runs it, or 0"""
    name = c.run(at, f"crm_resource --locate --quiet --resource {resource}").stdout.strip()
    return int(c.alias(name)[4:]) if name else 0


def run_directory(address):
    return "/run/cotdb-nfs/" + address.replace(".", "-")


def state(c, k, address):
    """The keeper's. Pacemaker counts a server as started while it still waits."""
    return c.run(k, f"cat {run_directory(address)}/state").stdout.strip()


def is_in_grace(c, k, address):
    reply = c.sh(k, f"dbus-send --bus=unix:path={run_directory(address)}/bus --print-reply=literal "
                    "--dest=org.ganesha.nfsd /org/ganesha/nfsd/admin org.ganesha.nfsd.admin.get_grace")
    return {"true": True, "false": False}[reply.split()[1]]


def wait_served(c, at=1, seconds=60):
    def is_served(number, address):
        k = holder(c, f"p_ip{number}", at)
        return k != 0 and holder(c, f"p_ip{number}_nfs", at) == k and state(c, k, address) == "serving"

    c.wait("each address has its server", lambda: is_served(1, FIRST) and is_served(2, SECOND), seconds, 1)


def move(c, resource, to, at=1):
    if holder(c, resource, at) != to:
        c.sh(at, f"crm_resource --move -r {resource} --node {c.name(to)} && crm_resource --wait && "
                 f"crm_resource --clear -r {resource}", 300)
