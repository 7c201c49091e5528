# SPDX-License-Identifier: GPL-3.0-or-later
"""What `fileid:nolock_paths = .` gives up, and what it keeps (doc/configure.md), for clients of two nodes. The share
"nolock" has the setting, and "plain" does not. long-4-25-root adds directory leases and persistent handles."""
import json
import os
import re
import select
import struct

import pytest

from harness import PATIENCE

# The modules about Samba are imported late: tests are also listed on machines that lack it
pytestmark = pytest.mark.long

BOTH = "plain", "nolock"
CHANGE_NOTIFY, NAMES_CHANGE, DELETE_ON_CLOSE = 15, 3, 0x1000
NOT_FOUND, NOT_GRANTED = 0xC0000034, 0xC0000055


@pytest.fixture
def c(cluster):
    from explorer import NOLOCK, add_shares
    from smb import Samba
    cluster(2, "--samba", "--device-ids", "--no-pacemaker", "--token", "3000")
    c = Samba(2)
    add_shares(c, {"plain": "", "nolock": NOLOCK, "outer": "", "outer/plain": "", "outer/nolock": NOLOCK})
    return c


def pair(c, share):
    from smb2 import Connection
    return Connection(c, 1, share), Connection(c, 2, share)


def check_sharing(c, share):
    """Only the root's own sharing mode ends at the node"""
    from smb2 import DIRECTORY, OK, SHARING_VIOLATION, Connection
    one, two = pair(c, share)
    for name, options in ("file", 0), ("folder", DIRECTORY), (":stream", 0):
        assert (one.open(name, 0, options=options), two.open(name), one.close()) == (OK, SHARING_VIOLATION, OK), name
    for name in "file", ":stream":
        assert (one.open(name), one.lock(0, 9), two.open(name), two.lock(0, 9)) == (OK, OK, OK, NOT_GRANTED), name
        assert (one.write(b"new"), one.close(), two.read(3), two.close()) == (OK, OK, b"new", OK), name
    assert (one.open(""), one.lock(0, 1) != OK, one.write(b"x") != OK, one.close()) == (OK, True, True, OK)
    assert (one.open("", 0), Connection(c, 1, share).open("")) == (OK, SHARING_VIOLATION)
    assert two.open("") == (OK if share == "nolock" else SHARING_VIOLATION)
    assert (two.open("made"), two.close(), one.close()) == (OK, OK, OK), "it protects nothing in the root"
    two.disconnect()


def check_root_stays(c, share):
    from smb2 import DELETE, DIRECTORY, OK, SHARE_ALL, Connection
    x = Connection(c, 1, share)
    if x.open("", SHARE_ALL, DELETE, DIRECTORY | DELETE_ON_CLOSE) == OK:
        x.close()
    assert (x.open("", SHARE_ALL, DELETE, DIRECTORY), x.rename("other") != OK, x.close()) == (OK, True, OK)
    assert os.listdir(c.shared_file(share)) == []


def check_watchers(c, share):
    """Notifications, the ids that clients see, and smbstatus"""
    from answers import begin
    from explorer import browse
    from smb2 import OK
    one, two = pair(c, share)
    ids = [x.smb.entries(x.file, again=True)[1]["."] for x in (one, two) if browse(x) is not None]
    assert ids == [c.shared_file(share).stat().st_ino] * 2
    files = json.loads(c.sh(2, "smbstatus --json"))["open_files"]
    assert len(files[f"/clusterfs/{share}/."]["opens"]) == 2
    assert len(re.findall(rf" /clusterfs/{share} +\. ", said := c.sh(2, "smbstatus -L"))) == 2, said
    heard = begin(one.smb.call, CHANGE_NOTIFY, struct.pack("<HHI16sI4x", 32, 0, 4096, one.file, NAMES_CHANGE))
    c.wait("node1's client is notified", lambda: two.open("new" + os.urandom(4).hex()) == OK and heard.done(), 10)
    assert heard.result() == OK and "new".encode("utf-16le") in one.smb.body
    assert (one.close(), any(name.startswith("new") for name in browse(one)), one.close()) == (OK, True, OK)
    two.disconnect()


def check_nested(c, share):
    """Through an outer share, even on the same node"""
    from explorer import LIST, configure
    from smb2 import DELETE, DIRECTORY, OK, SHARE_ALL, SHARING_VIOLATION, Connection
    configure(c, f"[inner-{share}]\ncopy = outer/{share}")
    inner, outer = Connection(c, 1, f"inner-{share}"), Connection(c, 1, "outer")
    assert inner.open("", 3, LIST, DIRECTORY) == OK
    if share == "plain":
        assert outer.open(share, SHARE_ALL, DELETE, DIRECTORY) == SHARING_VIOLATION
        return
    assert (outer.open(share, SHARE_ALL, DELETE, DIRECTORY), outer.rename("moved"), outer.close()) == (OK, OK, OK)
    assert (outer.open("moved", SHARE_ALL, DELETE, DIRECTORY | DELETE_ON_CLOSE), outer.close()) == (OK, OK)
    assert os.listdir(c.shared_file("outer")) == ["plain"]


def check_directory_leases(c):
    from explorer import LIST, configure
    from smb2 import DIRECTORY, OK, SHARE_ALL

    def is_leased(x):
        lease = struct.pack("<16sI32x", os.urandom(16), 1)
        assert x.smb.open("", SHARE_ALL, LIST, DIRECTORY, {b"RqLs": lease})[0] == OK
        return (x.smb.granted(b"RqLs") or bytes(17))[16] == 1

    assert not is_leased(pair(c, "nolock")[0]), "a cluster has none by default"
    configure(c, "[global]\nsmb3 directory leases = yes")
    (nolock, changes_nolock), (plain, changes_plain) = pair(c, "nolock"), pair(c, "plain")
    assert is_leased(nolock) and is_leased(plain)
    assert (changes_nolock.open("unseen"), changes_plain.open("seen")) == (OK, OK)
    assert select.select([nolock.smb.socket, plain.smb.socket], [], [], 10 * PATIENCE)[0] == [plain.smb.socket]


def reclaim(c, share, name):
    """The status when a persistent handle of node1 is reclaimed on node2. Its smbd is killed: one that sees the
    connection end keeps no directory open (vfs_default_durable_disconnect())."""
    from smb2 import DIRECTORY, OK, SHARE_ALL, smb3, socket_outside
    from smb import smbd
    guid, file_guid = os.urandom(16), os.urandom(16)
    one, two = (smb3.Connection(c.address(k), socket_outside(c)) for k in (1, 2))
    assert one.log_in(smbd.USER, smbd.PASSWORD, share, guid) == OK
    how = name, SHARE_ALL, smb3.READ_AND_WRITE, DIRECTORY * (name != "file")
    status, handle = one.open(*how, {b"DH2Q": struct.pack("<II8x16s", 0, smb3.PERSISTENT, file_guid)})
    assert status == OK and one.granted(b"DH2Q")[4] == smb3.PERSISTENT
    pid = re.search(r"pid=(\d+)", c.sh(1, f"ss -Htnp dport = :{one.socket.getsockname()[1]}"))[1]
    c.sh(1, f"kill -KILL {pid}")
    c.wait("its smbd is gone", lambda: c.fails(1, f"test -e /proc/{pid}"), 10)
    assert two.log_in(smbd.USER, smbd.PASSWORD, share, guid, one.session_id) == OK
    return two.open(*how, {b"DH2C": handle + file_guid + struct.pack("<I", smb3.PERSISTENT)})[0]


def check_persistent_handles(c):
    from explorer import NOLOCK, add_shares
    from smb2 import OK
    from smb import smbd
    available = "continuous availability = yes\n"
    add_shares(c, {"kept": available, "kept-nolock": available + NOLOCK + "[global]\npersistent handles = yes\n"})
    for k in 1, 2:
        c.sh(k, "smbcontrol smbd shutdown")
        c.wait("smbd has ended", lambda: c.fails(k, "pidof smbd"), 20)
        c.sh(k, "smbd -D")
        c.wait("smbd answers", lambda: smbd.answers(c.node(k)), 20)
    statuses = [reclaim(c, share, name) for share in ("kept", "kept-nolock") for name in ("file", "folder", "")]
    assert statuses == [OK, OK, NOT_FOUND] * 2, "4.25.4 reclaims no root. If Samba does now, the setting prevents that."


def test_what_it_gives_up(c):
    import samba_release
    from smb import smbd
    for check in check_root_stays, check_watchers, check_sharing, check_nested:
        for share in BOTH:
            check(c, share)
    if samba_release.installed() >= "4.22":
        check_directory_leases(c)
    if smbd.has_persistent_handles():
        check_persistent_handles(c)
