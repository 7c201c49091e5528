# SPDX-License-Identifier: GPL-3.0-or-later
"""stored.py: what earlier releases have stored. Each file in fixtures/ is what one of them has really left in a sandbox
of two nodes: the nodes' directories, the cluster filesystem with the witness, and the CIB.

With COTDB_RECORD=yes in its environment, a test that calls made_by() builds that release, and writes its fixture anew.
It then counts as not run."""
import json
import os
import subprocess
import tarfile
import xml.etree.ElementTree as ET
from collections.abc import Callable
from pathlib import Path

import pytest

import release
from harness import Cluster, base

FIXTURES = Path(release.HERE, "fixtures")
NODES = 1, 2
DIRECTORIES = "var/lib/cotdb", "var/lib/samba", "etc/samba"
TAR = "tar --numeric-owner --acls --xattrs --xattrs-include=user.* --xattrs-include=security.NTACL".split()
FENCING = "resources/primitive[@class='stonith']"


def path_of(name: str) -> Path:
    return FIXTURES / f"{name}.tar.xz"


def shared_directory() -> str:
    return os.path.relpath(base.load_conf()["fs"], base.SANDBOX)


def configuration(c: Cluster) -> ET.Element:
    return ET.fromstring(c.sh(1, "cibadmin --query --scope configuration"))


def save(name: str, facts: dict) -> None:
    """A node's directories have only what differs from the host's"""
    base.write(base.SANDBOX + "/facts.json", json.dumps(facts, indent=1))
    directories = [path for k in NODES for directory in DIRECTORIES
                   if os.path.exists(f"{base.SANDBOX}/" + (path := f"nodes/node{k}/{directory}"))]
    subprocess.run([*TAR, "-C", base.SANDBOX, "--sort=name", "-cJf", path_of(name), "facts.json", shared_directory(),
                    *directories], check=True, env={**os.environ, "XZ_OPT": "-9"})


def load(c: Cluster, name: str) -> dict:
    """Replaces the files of a cluster whose daemons are stopped. Returns the facts that were saved with them."""
    for k in NODES:
        c.sh(k, f"rm -rf /var/lib/cotdb && {' '.join(TAR[:3])} -C / -xf {path_of(name)} --strip-components=2 "
                f"nodes/node{k}")
    subprocess.run([*TAR, "-C", base.SANDBOX, "-xf", path_of(name), shared_directory()], check=True)
    with tarfile.open(path_of(name)) as archive:
        return json.load(archive.extractfile("facts.json"))


def record(c: Cluster, version: str, name: str, make: Callable[[], dict | None]) -> None:
    for k in NODES:
        c.sandbox("install", f"node{k}", release.installed(version))
    facts, cib = make() or {}, configuration(c)
    cib.find("nodes").clear()
    for device in cib.findall(FENCING):
        cib.find("resources").remove(device)
    c.standby(*NODES, wait=True)
    save(name, {**facts, "cib": ET.tostring(cib, encoding="unicode")})


def made_by(c: Cluster, version: str, what: str, make: Callable[[], dict | None]) -> dict:
    """Makes a cluster without cotdb's resources into the one that make() has left with that release, as after a stop
    and an upgrade of all nodes. Returns what make() has returned then."""
    name = f"{version}-{what}"
    if "COTDB_RECORD" in os.environ:
        record(c, version, name, make)
        pytest.skip(f"{path_of(name).name} was recorded")
    facts, own = load(c, name), configuration(c)
    cib = ET.fromstring(facts["cib"])
    cib.find("nodes").extend(own.find("nodes"))
    cib.find("resources").extend(own.findall(FENCING))
    Path(c.host_run(1), "stored.xml").write_bytes(ET.tostring(cib))
    c.sh(1, "cibadmin --replace --scope configuration --xml-file /run/stored.xml && crm_resource --wait", 300)
    return facts
