# SPDX-License-Identifier: GPL-3.0-or-later
"""Locks on a named stream end at the node if the mounts' device numbers differ, even with fileid (doc/limits.md).
cotdb health and cotdb check say so exactly then. Each node's FUSE mount has a number of its own."""
import json

import pytest

from fix_claims import tries
from harness import cotdb_check

NAME = "stream-ids-differ"
MODULES = {"docs": "fileid streams_xattr", "mac": "fileid fruit streams_xattr", "plain": "fileid"}
DIRECTORY, STORE = "/run/data", "/run/clusterfs/data"
FUSE = f"bindfs -o nonempty,attr_timeout=0,entry_timeout=0 {STORE} {DIRECTORY} </dev/null >/dev/null 2>&1"
NOT_GRANTED = 0xC0000055


def device(c, k):
    return c.sh(k, f"mountpoint --fs-devno {DIRECTORY}").strip()


def conflicts(c, share, name, k=2):
    """Whether a client of node k notices the sharing mode, and the byte-range lock, of a client of node1"""
    from smb2 import OK, SHARING_VIOLATION, Connection
    one, two = Connection(c, 1, share), Connection(c, k, share)
    assert (one.open(name), one.write(b"text"), one.close(), one.open(name, 0)) == (OK, OK, OK, OK)
    opened = two.open(name)
    assert opened == SHARING_VIOLATION or (opened, two.read(4), two.close()) == (OK, b"text", OK)
    assert (one.close(), one.open(name), one.lock(0, 4), two.open(name)) == (OK, OK, OK, OK)
    locked = two.lock(0, 4)
    assert locked in (OK, NOT_GRANTED) and (one.close(), two.close()) == (OK, OK)
    one.disconnect()
    two.disconnect()
    return opened != OK, locked != OK


def wait_health(c, code, *problems):
    """problems: all that there are, each as its name, nodes and detail"""
    def is_so(k):
        report = json.loads(c.run(k, "cotdb health --json").stdout)
        print(found := [(one["name"], one["nodes"], one["detail"]) for one in report["problems"]], report["unknown"])
        return (report["code"], report["unknown"], sorted(found)) == (code, [], sorted(problems))

    c.wait(f"health reports {problems}", lambda: is_so(1) and is_so(2), 90, 0.5)


def findings(c, k):
    return sorted((one["severity"], one["text"].partition(f"on {c.name(2)}: ")[2])
                  for one in json.loads(c.run(k, "cotdb check --json").stdout)["findings"] if one["rule"] == NAME)


def expect_warning(c):
    details = [f"share {share}: the device number is {device(c, 2)}, but {device(c, 1)} on {c.name(1)}"
               for share in ("docs", "mac")]
    wait_health(c, 1, *((NAME, [c.name(2)], detail) for detail in details))
    assert findings(c, 1) == findings(c, 2) == [("warning", detail) for detail in details]


@pytest.mark.long
@tries("health/stream-ids-differ", "check/stream-ids-differ")
def test_streams(cluster):
    # The modules about Samba are imported late: tests are also listed on machines that lack it
    from explorer import configure
    from link import kept_off
    from smb import Samba
    cluster(2, "--samba", "--device-ids", "--token", "3000")
    c = Samba(2)
    c.sh(1, "install -d -o smbuser " + " ".join(f"{STORE}/{share}" for share in MODULES))
    for k in 1, 2:
        c.sh(k, f"mkdir {DIRECTORY} && {FUSE}")
    configure(c, "".join(f"[{share}]\npath = {DIRECTORY}/{share}\nread only = no\nvfs objects = {modules}\n"
                         for share, modules in MODULES.items()))
    assert device(c, 1) != device(c, 2)
    for share in "docs", "mac":
        assert conflicts(c, share, "file") == conflicts(c, share, "file:stream", 1) == (True, True)
        assert conflicts(c, share, "file:stream") == (False, False)
    expect_warning(c)

    # Only the number changes, and the mount is never seen missing
    before = device(c, 2)
    c.sh(2, FUSE)
    assert device(c, 2) != before
    expect_warning(c)
    assert kept_off(c, 1) == kept_off(c, 2) == []

    # The advice: one node serves
    c.sh(1, f"crm_resource --ban --resource c_smbd --node {c.name(2)} && crm_resource --wait", timeout=120)

    def has_no_warning():
        done = c.run(1, "cotdb health")
        return done.returncode in (0, 1, 2) and "critical=" in done.stdout \
            and NAME not in done.stdout + cotdb_check(c, 1)

    c.wait("the warning ends", has_no_warning, 60, 0.5)
    c.sh(1, "crm_resource --clear --resource c_smbd && crm_resource --wait", timeout=120)
    expect_warning(c)

    # The advice: equal numbers
    for k in 1, 2:
        c.sh(k, f"mount --bind {STORE} {DIRECTORY}")
    assert device(c, 1) == device(c, 2)
    wait_health(c, 0)
    assert findings(c, 1) == []
    for share in "docs", "mac":
        assert conflicts(c, share, "file:stream") == (True, True)
    assert c.fencings() == [] and c.failures(1) == []
