# SPDX-License-Identifier: GPL-3.0-or-later
"""A node serves again after its sockets and files in /run have been removed or replaced."""
import pytest

from harness import cotdb_status

SOCKET = "/run/ctdb/ctdbd.socket"
LOG = "cat /var/log/cotdb.log"
# Takes the path in one step, and keeps it until its input ends
RIVAL = f"""python3 -c '
import os, socket, sys
s = socket.socket(socket.AF_UNIX)
s.bind("{SOCKET}.rival")
s.listen()
os.rename("{SOCKET}.rival", "{SOCKET}")
print(os.stat("{SOCKET}").st_ino, flush=True)
sys.stdin.read()'"""


def wait_serves(c, k, seconds=45):
    c.wait(f"node{k} serves a new client", lambda: c.run(
        1, f"timeout 10 smbclient -U smbuser%secret //10.77.0.{k}/share -c 'put /etc/hostname x'").returncode == 0,
        seconds, 0.3)


def engine(c):
    return cotdb_status(c, 2)["node"]["pid"]


def check_socket(c):
    for damage in f"rm {SOCKET}", "mv /run/ctdb /run/old", f"touch /run/ctdb/x && mv /run/ctdb/x {SOCKET}":
        c.sh(2, damage)
        wait_serves(c, 2)
    c.sh(2, f"test -f {SOCKET}.displaced")
    with c.start(2, RIVAL) as rival:
        inode = rival.stdout.readline()
        c.wait("the engine has seen its rival", lambda: "has taken over the socket" in c.sh(2, LOG), 20, 0.3)
        assert c.sh(2, f"stat -c %i {SOCKET}") == inode
    wait_serves(c, 2)


def check_run_dir(c):
    files = "cotdbd.pid cotdbd.lock smbd-*.run samba-version"
    read_files = f"cd /run/cotdb && cat {files} && test -s events && cotdb supervisor status >/dev/null"
    before = c.sh(2, read_files)
    c.sh(2, f"cd /run/cotdb && rm {files} events supervisor.socket")
    c.wait("the files are as before", lambda: c.run(2, read_files).stdout == before, 20, 0.3)
    assert "cotdbd.lock" in c.run(2, "cotdbd --foreground 2>&1").stdout, "it is locked again"


@pytest.mark.long
def test_removed_files(cluster):
    c = cluster(2, "--samba", "--token", "3000", "--timeout", "200")
    # A monitor might come in the second in which a file is missing
    c.sh(1, "crm_attribute --name maintenance-mode --update true && crm_resource --wait")
    first = engine(c)
    check_socket(c)
    check_run_dir(c)
    assert engine(c) == first


@pytest.mark.long
def test_removed_databases(cluster):
    c = cluster(2, "--samba", "--token", "3000", "--timeout", "200")
    first = engine(c)
    with c.start(2, "net g_lock do mine 100000 'echo $PPID; cat'; true") as client:
        pid = int(client.stdout.readline())
        c.sh(2, f"kill -STOP {pid}; mv /run/cotdb /run/old && rm -r /run/old")
        c.wait("a new engine is active", lambda: c.active_anew(2, first), 90, 0.3)
        assert c.fails(2, f"grep '^State:.*stopped' /proc/{pid}/status"), "it could use the old files"
    wait_serves(c, 2, 90)
    assert c.fencings() == []
