# SPDX-License-Identifier: GPL-3.0-or-later
"""A deletion does not outlive all who had the file open, and stays pending for as long as one of them may live.

Without cotdb's help, Samba deletes the next file that is saved under that name (doc/samba-faults.md)."""
import concurrent.futures
import os
import struct

import pytest

from harness import cotdb_status, say

DELETE, DELETE_ON_CLOSE, DIRECTORY, DELETE_PENDING = 0x10000, 0x1000, 1, 0xC0000056
SET_INFO, DISPOSITION, ALL_LEASES = 17, 13, 7


class Office:
    """A cluster and its users. view() and delete() make a new connection, which gets an smbd of its own."""

    def __init__(self, cluster, n, *options):
        from answers import Answers     # not while tests are collected: these need Samba
        from smb2 import sockets_outside

        cluster(n, "--samba", "--token", "3000", *options)
        self.c = Answers(n)
        self.sockets = sockets_outside(self.c)

    def connect(self, k):
        from smb2 import Connection

        return Connection(self.c, k, "share2", self.sockets)

    def path(self, name):
        return self.c.shared_file("share2/" + name.replace("\\", "/"))

    def view(self, k, *names, options=0):
        viewer = self.connect(k)
        for name in names:
            assert viewer.open(name, access=1, options=options) == 0
        return viewer

    def delete(self, k, *names, options=0):
        """Node k then owns the records"""
        user = self.connect(k)
        for name in names:
            assert user.open(name, access=DELETE, options=DELETE_ON_CLOSE | options) == user.close() == 0
            assert self.path(name).exists()
        return user

    def kill_smbd(self, k, client):
        from faults import pid_of, wait_ended

        self.c.sh(k, f"kill -KILL {(pid := pid_of(self.c, k, client.smb))}")
        wait_ended(self.c, k, pid)

    def is_cancelled(self, name):
        line = f"had it open have ended | inode={self.path(name).stat().st_ino}\n"
        return any(line in self.c.log(k) for k in range(1, self.c.n + 1))

    def wait_cancelled(self, *names):
        self.c.wait(f"cancelled: the deletion of {', '.join(names)}", lambda: all(map(self.is_cancelled, names)), 10)

    def expect_saved(self, user, name):
        assert (user.open(name), user.write(b"new work"), user.close()) == (0, 0, 0)
        assert self.path(name).read_bytes() == b"new work"

    def expect_pending(self, user, name):
        assert user.open(name) == DELETE_PENDING and not self.is_cancelled(name)

    def pass_over(self, k):
        """Returns when node k has looked at its records, as the cancelled deletion of another file shows"""
        viewer = self.view(k, name := os.urandom(8).hex())
        self.delete(k, name)
        self.kill_smbd(k, viewer)
        self.wait_cancelled(name)


def set_deletion(client, is_pending):
    request = struct.pack("<HBBIH6x16s?", 33, 1, DISPOSITION, 1, 96, client.file, is_pending)
    assert client.smb.call(SET_INFO, request) == 0


def last_viewer_is_killed(o):
    """The record is on the node of the killed process, or on another."""
    viewer = o.view(2, "far", "near")
    assert viewer.open("folder", access=1, options=DIRECTORY) == 0
    user = o.delete(1, "far")
    o.delete(2, "near")
    o.delete(1, "folder", options=DIRECTORY)
    o.kill_smbd(2, viewer)
    o.wait_cancelled("far", "near", "folder")
    for name in "far", "near", "folder\\file":
        o.expect_saved(user, name)


def other_viewer_lives(o):
    for k in 1, 2:
        name = f"viewed{k}"
        killed, alive, user = o.view(2, name), o.view(k, name), o.delete(1, name)
        o.kill_smbd(2, killed)
        o.pass_over(1)
        o.expect_pending(user, name)
        assert alive.close() == 0 and not o.path(name).exists()


def delete_beside(holder):
    """Both handles have one lease, which Samba therefore does not break for the deletion."""
    lease = {b"RqLs": struct.pack("<16sI12x", holder.file_guid, ALL_LEASES)}
    status, second = holder.smb.open(holder.name, holder.sharing, DELETE, DELETE_ON_CLOSE, lease)
    assert status == holder.smb.close(second) == 0


def expect_handle_kept(o, holder, path):
    from faults import reclaims

    o.pass_over(2)
    assert reclaims(holder) and path.exists()
    holder.close()
    assert not path.exists()


def handle_is_disconnected(o):
    from faults import client, disconnect
    from holder import DURABLE
    from smb2 import SHARE_ALL

    holder = client(o.c, 2, "share2")
    assert holder.open("durable", SHARE_ALL, DURABLE)
    delete_beside(holder)
    disconnect(o.c, 2, holder)
    expect_handle_kept(o, holder, o.path("durable"))


def handle_is_persistent(o):
    from faults import open_persistent

    holder = open_persistent(o.c, "persistent", 300)
    delete_beside(holder)
    o.kill_smbd(2, holder)
    holder.disconnect()
    expect_handle_kept(o, holder, o.c.shared_file("share/persistent"))


def all_of_smbd_is_killed(o):
    """The viewer's process is stopped first, or it would see its parent end, and close the file."""
    from faults import pid_of

    viewer, user = o.view(2, "all"), o.delete(1, "all")
    pid = pid_of(o.c, 2, viewer.smb)
    o.c.sh(2, f"kill -STOP {pid}; kill -KILL $(ps -o ppid= {pid}) {pid}")
    o.wait_cancelled("all")
    o.expect_saved(user, "all")
    viewer.disconnect()


def test_killed_smbd(cluster):
    from smb import smbd

    is_persistent = smbd.has_persistent_handles()
    o = Office(cluster, 2, *["--persistent-handles"] * is_persistent)
    last_viewer_is_killed(o)
    other_viewer_lives(o)
    handle_is_disconnected(o)
    if is_persistent:
        handle_is_persistent(o)
    all_of_smbd_is_killed(o)


def test_lost_node(cluster):
    """The records are the survivor's, or come back from its stale ones. The user saves as soon as a node serves."""
    from answers import begin

    o = Office(cluster, 2)
    c = o.c
    viewer, user = o.view(2, "own", "adopted", "closed"), o.delete(1, "own", "adopted", "closed")
    closed = viewer.file
    assert viewer.open("adopted") == viewer.open("closed") == DELETE_PENDING
    os.link(o.path("closed"), o.path("spare"))      # the inode comes again on any filesystem
    # The survivor's stale record has a deletion that was taken back
    assert viewer.open("taken-back", access=DELETE) == 0
    set_deletion(viewer, True)
    assert user.open("taken-back") == DELETE_PENDING
    set_deletion(viewer, False)
    # ... and one that has been carried out
    generation = c.generation(1)
    c.sandbox("cut", "node2")
    begin(viewer.smb.close, closed)
    c.wait("node2 has deleted the file", lambda: not o.path("closed").exists(), 3)
    c.kill(2, hold=True)
    o.path("spare").rename(o.path("closed"))
    c.wait("node1 goes on alone", lambda: c.active(1) and c.generation(1) != generation, 60, 0.2)
    for name in "own", "adopted", "taken-back", "closed":
        o.expect_saved(user, name)


def test_node_in_doubt(cluster):
    """A node that is cut off keeps its deletions until it is fenced. An open that waits for that inherits none."""
    from answers import begin

    o = Office(cluster, 3)
    c = o.c
    viewer, user = o.view(3, "idle", "wanted"), o.delete(1, "idle", "wanted")
    witness = o.view(1, "witness")
    o.delete(1, "witness")
    c.sandbox("fencing", 600)
    c.sandbox("cut", "node3")
    c.wait("node3 is in doubt", lambda: cotdb_status(c, 1)["doubt"], 60, 0.5)
    o.kill_smbd(1, witness)
    o.wait_cancelled("witness")
    assert not o.is_cancelled("idle") and not o.is_cancelled("wanted")
    request = begin(user.open, "wanted")
    assert not concurrent.futures.wait([request], 1).done
    c.sandbox("fencing", 0)
    say(f"the open that has waited gets {request.result(60):#x}")
    if request.result() != DELETE_PENDING:    # on a slow machine, smbd has not asked before the fencing
        assert (request.result(), user.write(b"new work"), user.close()) == (0, 0, 0) and o.path("wanted").exists()
    o.wait_cancelled("idle", "wanted")
    for name in "idle", "wanted":
        o.expect_saved(user, name)
    viewer.disconnect()


@pytest.mark.long
def test_restarted_engine(cluster):
    """The viewer's smbd outlives its engine, and its pid exists when the node is back."""
    from faults import pid_of

    o = Office(cluster, 2)
    c = o.c
    viewer, user = o.view(2, "report"), o.delete(1, "report")
    engine_pid = c.daemon(2)["engine_pid"]
    c.sh(2, f"kill -STOP {pid_of(c, 2, viewer.smb)}; kill -KILL {engine_pid}")
    c.wait("node2 has new files", lambda: c.active_anew(2, engine_pid), 60)
    o.expect_saved(user, "report")


@pytest.mark.long
def test_read_only_copies(cluster):
    """A record is not emptied while another node has a copy, but before the next writer gets it."""
    from faults import waiters_of

    o = Office(cluster, 2)
    c = o.c
    viewer, user = o.view(1, "report"), o.delete(1, "report")
    c.sh(1, "ctdb setdbreadonly locking.tdb")
    c.sh(2, f"ctdb readkey locking.tdb 0x{waiters_of(c, 'share2/report')[0]} readonly >/dev/null")
    o.kill_smbd(1, viewer)
    o.pass_over(1)
    assert not o.is_cancelled("report")
    o.expect_saved(user, "report")
