# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk of its own for each node's /var/lib/cotdb (`up --disk MB`): one that can be full, and be replaced. It is an
image in the node's directory, and outlives its boots as a disk does."""
import os
import subprocess

from base import folder

PLACE = "/var/lib/cotdb"


def image(k: int) -> str:
    return folder(k) + "/disk"


def attach(conf: dict, k: int, root: str) -> None:
    """Mounts the disk in the root of a node that boots, and creates it if there is none."""
    if not conf["disk_mb"]:
        return
    if not os.path.exists(image(k)):
        new = image(k) + ".new"
        with open(new, "wb") as f:
            f.truncate(conf["disk_mb"] << 20)
        subprocess.run(["mkfs.ext4", "-q", "-F", "-m", "0", new], check=True)
        os.rename(new, image(k))
    subprocess.run(["mount", "-o", "loop", image(k), root + PLACE], check=True)


def replace(k: int) -> None:
    """Gives a new disk to a node that is off."""
    if os.path.exists(image(k)):
        os.unlink(image(k))
