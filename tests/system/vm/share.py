# SPDX-License-Identifier: GPL-3.0-or-later
"""share.py: smbd on two nodes of a lab, with a share on a cluster filesystem, through the loss of a node."""
import os
import subprocess

from samba.dcerpc.security import SEC_FILE_ALL

from vmlab import CLUSTER_NET, Lab, expect, expect_equal, smbd
from samba_client import Conn, NTSTATUSError, is_in_use, login      # of the sandbox, which vmlab.py knows the way to

ANSWER_S = 120
OPEN_OR_CREATE = 3      # FILE_OPEN_IF of [MS-SMB2]


def serve(lab: Lab, mount_point: str) -> None:
    """With the sandbox's smb.conf"""
    for k in lab.numbers:
        lab.sh(k, f"sed -i 's|/clusterfs|{mount_point}|' /etc/samba/smb.conf")
    lab.sh(1, f"install -d -o {smbd.USER} {mount_point}/{smbd.SHARE}")
    lab.sh(1, f"yes {smbd.PASSWORD} | smbpasswd -s -a {smbd.USER}")
    lab.clone_add("smbd")
    lab.settle()
    for k in lab.numbers:
        lab.wait_sh(k, "smbd listens", "ss -Hltn sport = 445 | grep -q .")


def connect(lab: Lab, k: int) -> Conn:
    return login(smbd.write_client(lab.directory), smbd.CREDENTIALS, f"{CLUSTER_NET}.{k}", smbd.SHARE, ANSWER_S)


def open_alone(connection: Conn, name: str) -> int | None:
    """A handle that shares the file with nobody; None if somebody has it open."""
    try:
        return connection.create(name, DesiredAccess=SEC_FILE_ALL, ShareAccess=0, CreateDisposition=OPEN_OR_CREATE)
    except NTSTATUSError as e:
        if not is_in_use(e):
            raise
        return None


def expect_serves_through_loss(lab: Lab, mount_point: str) -> None:
    serve(lab, mount_point)
    lab.fencings.clear()
    lost = lab.wait_holder()
    left, = lab.others(lost)
    there, here = connect(lab, lost), connect(lab, left)
    data = os.urandom(256 << 10)
    for writer, reader, name in (there, here, "theirs"), (here, there, "ours"):
        writer.savefile(name, data)
        expect(reader.loadfile(name) == data, f"the file '{name}' is written on one node, and read on the other")
    expect(open_alone(there, "theirs") is not None, f"a client of node{lost} opens a file for itself")
    expect(open_alone(here, "theirs") is None, f"node{left} refuses to open it")
    ours = open_alone(here, "ours")

    there.settimeout(100)   # the module logs off when a connection is freed, and nobody will answer
    lab.kill(lost)
    # Samba's module holds Python's lock while it waits, which would stop the power switch; and smbclient gives a
    # login only 20 s
    lab.wait("it is fenced", lab.fenced, 40)
    subprocess.run(["smbclient", "-s", smbd.write_client(lab.directory), "-U", smbd.CREDENTIALS, "-t", "120",
                    f"//{CLUSTER_NET}.{left}/{smbd.SHARE}", "-c", "put - meanwhile"],
                   input=data, check=True, timeout=180)
    lab.wait_holder(left)
    theirs = lab.wait("the lost client's file can be opened", lambda: open_alone(here, "theirs"), 40)
    expect(here.read(theirs, 0, len(data)) == data, "it has its content")
    expect(open_alone(connect(lab, left), "ours") is None, "the surviving client still has its file for itself")
    here.write(ours, b"more", len(data))
    here.close(ours)
    expect(here.loadfile("ours") == data + b"more", "and writes to it by the handle that it had")
    expect(here.loadfile("meanwhile") == data, "the file that was written during the recovery is whole")
    expect_equal(lab.fenced(), {lost}, "only the lost node was fenced")
