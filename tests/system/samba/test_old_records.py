# SPDX-License-Identifier: GPL-3.0-or-later
"""Neither a stale nor a damaged record of locking.tdb misleads smbd."""
import contextlib
import os
import struct

import pytest

from damage import damage, expect_retired
from harness import cotdb_status

READ, DELETE, DELETE_ON_CLOSE = 1, 0x10000, 0x1000


@pytest.mark.parametrize("writer", [2, pytest.param(3, marks=pytest.mark.long)], ids=["stays", "moves-on"])
def test_stale_delete_on_close(cluster, writer):
    """node1 keeps a stale record with delete-on-close. The next file with that inode is open on a node that is lost."""
    from smb import Samba   # not while tests are collected: these need Samba
    from smb2 import OK, Connection

    cluster(writer, "--samba", "--token", "3000", "--param", "tunables=VacuumInterval=3600")
    c = Samba(writer)
    one, two, new = (Connection(c, k) for k in (1, 2, writer))
    book, spare = c.shared_file("share/book"), c.shared_file("spare")
    assert two.open("book") == OK
    os.link(book, spare)    # the inode comes again on any filesystem
    assert one.open("book", access=DELETE, options=DELETE_ON_CLOSE) == OK and one.close() == OK
    assert two.close() == OK and not book.exists()
    spare.rename(book)
    assert new.open("book") == OK and new.write(b"new work") == OK
    c.wait("node2 has its answers", lambda: cotdb_status(c, 2)["vacuuming"]["voids_pending"] == 0, 10)
    if writer != 2:         # node2's newer stale record must not be needed
        engine_pid = c.daemon(2)["engine_pid"]
        c.sh(2, f"kill -9 {engine_pid}")
        c.wait("node2 has new files", lambda: c.active_anew(2, engine_pid), 30)
    c.kill(writer, hold=True)
    c.wait_active(*range(1, writer))
    assert one.open("book", access=READ) == OK and one.close() == OK
    assert book.read_bytes() == b"new work"


@pytest.mark.long
@pytest.mark.parametrize("is_found_locally", [False, True], ids=["hand-off", "call"])
def test_damaged_exclusive_open(cluster, is_found_locally):
    """A second client gets the file only when the first has lost it."""
    from smb import Samba
    from smb2 import OK, Connection

    cluster(2, "--samba", "--token", "3000")
    c = Samba(2)
    one, neighbour, two = (Connection(c, k) for k in (1, 1, 2))
    assert one.open("book", 0) == OK
    engine_pid = c.daemon(1)["engine_pid"]
    damage(c, 1, "locking.tdb", struct.pack("<Q", c.shared_file("share/book").stat().st_ino))
    if is_found_locally:
        with contextlib.suppress(OSError):
            assert neighbour.open("book", 0) != OK
        expect_retired(c, 1, "locking.tdb is damaged", engine_pid)
    assert two.open("book", 0) == OK
    with pytest.raises(OSError):
        one.smb.echo()
    expect_retired(c, 1, "locking.tdb is damaged", engine_pid)
    assert "book" in c.sh(2, "smbstatus -L")
    c.wait("health reports it", lambda: "engine-restarted" in c.run(2, "cotdb health --json").stdout, 30, 0.5)
    assert not c.fencings()
