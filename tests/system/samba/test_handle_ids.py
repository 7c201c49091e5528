# SPDX-License-Identifier: GPL-3.0-or-later
"""Why the id of a handle has to be unique in the cluster (doc/design/clients.md, "Ids of handles"), and that every
node finds a handle as soon as it is open."""
import os
import struct
import subprocess

import pytest

from harness import TOOL

# The modules about Samba are imported late: tests are also listed on machines that lack it
pytestmark = pytest.mark.long

BATCH_OPLOCK = 9
OPENS = "smbXsrv_open_global.tdb"


@pytest.fixture
def c(cluster):
    from smb import Samba
    cluster(3, "--samba", "--no-pacemaker", "--token", "3000")
    return Samba(3)


class Client:
    """With durable handles of version 1, and no leases"""

    def __init__(self, c, k):
        from smb2 import sockets_outside
        self.c, self.sockets, self.guid, self.smb = c, sockets_outside(c), os.urandom(16), None
        self.move_to(k)

    def move_to(self, k):
        """The login ends the previous session, which disconnects its handles."""
        from smb import smbd
        from smb2 import OK, smb3
        old, self.smb = self.smb, smb3.Connection(self.c.address(k), next(self.sockets))
        assert self.smb.log_in(smbd.USER, smbd.PASSWORD, smbd.SHARE, self.guid, old.session_id if old else 0) == OK
        if old:
            old.socket.close()

    def create(self, name, contexts):
        status, handle = self.smb.open(name, 0, contexts=contexts, oplock=BATCH_OPLOCK)
        assert status == 0, f"{name}: {status:#x}"
        return handle

    def open(self, name):
        handle = self.create(name, {b"DHnQ": bytes(16)})
        assert self.smb.granted(b"DHnQ") is not None
        return handle

    def reclaim(self, name, handle):
        return self.create(name, {b"DHnC": handle})


def test_an_equal_id_would_write_to_the_wrong_file(c):
    """If this fails, Samba checks more than it did, and a node may be able to create these records by itself."""
    one, two = Client(c, 1), Client(c, 2)
    mine, theirs = one.open("mine"), two.open("theirs")

    key = f"0x{struct.unpack_from('<Q', theirs)[0]:08x}"
    size = f"ctdb readkey {OPENS} {key} | cat -v"
    assert "size:0 " not in c.sh(2, size)
    c.sh(2, f"ctdb deletekey {OPENS} {key}")
    assert "size:0 " in c.sh(2, size)

    two.move_to(3)
    one.move_to(3)
    handle = one.reclaim("mine", theirs[:8] + mine[8:])     # as if its smbd had drawn the same id
    assert (one.smb.write(handle, 0, b"mine"), one.smb.close(handle)) == (0, 0)
    assert two.smb.read(two.open("theirs"), 0, 4) == (0, b"mine")


def delay_packets(c, k, one_way_us):
    """The process ends with its node."""
    line = subprocess.Popen([TOOL, "exec", "--net", f"node{k}", os.environ["COTDB_BUILD"] + "/tests/bench/delay-line"],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    print(one_way_us, file=line.stdin, flush=True)
    assert line.stdout.readline() == "ok\n"
    c.sh(k, f"iptables -A OUTPUT -o eth0 -d {','.join(map(c.address, (1, 2, 3)))} -j NFQUEUE")
    return line


@pytest.mark.seconds(900)
def test_10000_are_reclaimed_at_once(c):
    """With a round trip of 1 ms between nodes"""
    lines = [delay_packets(c, k, 500) for k in (1, 2, 3)]
    client = Client(c, 1)
    for lap in range(1, 401):
        handles = [(name, client.open(name)) for name in map(str, range(25))]
        client.move_to(lap % 3 + 1)
        for name, handle in reversed(handles):
            assert client.smb.close(client.reclaim(name, handle)) == 0
    assert [line.poll() for line in lines] == [None] * 3
