# SPDX-License-Identifier: GPL-3.0-or-later
"""The list of addresses and the plans count the clients of other servers at a service address, such as those of NFS."""
import contextlib
import subprocess

import pytest

from operating import OPTIONS, OUTSIDE, client, cotdb, places

FIRST, SECOND, V6 = "10.77.0.201", "10.77.0.202", "fd77::201"
# One port takes both families on an IPv6 socket, and one takes only IPv4. The kernel completes their connections.
SERVER = """import socket, sys
both = socket.create_server(("::", 2049), family=socket.AF_INET6, dualstack_ipv6=True)
plain = socket.create_server(("", 2050))
print(flush=True)
sys.stdin.read()"""
CLIENT = """import socket, sys
source = (sys.argv[3], 0) if sys.argv[3:] else None
connection = socket.create_connection((sys.argv[1], int(sys.argv[2])), 30, source)
print(flush=True)
sys.stdin.read()"""


@contextlib.contextmanager
def running(process):
    """Of a process that prints an empty line when it is ready, and ends with its input"""
    with process:
        assert process.stdout.readline() == "\n"
        yield


def in_node(c, k, program, *arguments):
    return running(c.start(k, f"exec python3 -c '{program}' {' '.join(arguments)}"))


def from_outside(address, port):
    return running(subprocess.Popen(OUTSIDE.argv("python3", "-c", CLIENT, address, port), stdin=subprocess.PIPE,
                                    stdout=subprocess.PIPE, text=True))


def counts(rows):
    return {row["address"]: (row["connections"], row["other_connections"]) for row in rows}


def wait_counted(c, wanted):
    for k in 1, 2:
        c.wait(f"node{k} lists {wanted}", lambda: counts(cotdb(c, k, "addresses")["addresses"]) == wanted, 20, 0.5)


def check_plans(c):
    """They are made on the node that has no address."""
    assert [FIRST, "p_ip1", c.name(1), "eth0", "0", "2"] in map(str.split, c.sh(2, "cotdb addresses").splitlines())
    assert "ends 0 connections, and 2 to other ports." in c.sh(2, f"cotdb addresses remove {FIRST} --dry-run", 120)
    assert counts(cotdb(c, 2, f"addresses remove {V6} --dry-run")["addresses"]) == {V6: (0, 1)}
    assert counts(cotdb(c, 2, "addresses balance --dry-run")["moves"]) == {SECOND: (1, 0)}
    assert f"{FIRST} has 2 connections to ports other" in c.sh(2, "cotdb rolling-restart --dry-run", 120)
    steps = cotdb(c, 2, "rolling-restart --dry-run")["nodes"]
    assert [step["other_connections"] for step in steps] == [{}, {FIRST: 2, SECOND: 0, V6: 1}]


def check_unknown(c):
    (watch,) = (one["pid"] for one in cotdb(c, 1, "status")["processes"] if one["program"] == "cotdb-watch")
    c.sh(1, f"kill -STOP {watch}")
    c.wait("old numbers are not shown", lambda: counts(cotdb(c, 2, "addresses")["addresses"])[FIRST] == (0, None),
           10, 0.5)
    assert "and an unknown number to other ports." in c.sh(2, f"cotdb addresses remove {FIRST} --dry-run", 120)
    c.run(1, f"kill -CONT {watch}")


@pytest.mark.long
@pytest.mark.seconds(600)
def test_other_ports(cluster):
    c = cluster(2, *OPTIONS)
    for k in 1, 2:
        c.sh(k, f"ip address add fd77::{k}/64 dev eth0 nodad")
    cotdb(c, 1, f"addresses add {V6}")
    c.standby(2, wait=True)
    c.online(2, wait=True)
    cotdb(c, 2, "wait-serving")
    assert places(c) == {FIRST: c.name(1), SECOND: c.name(1)}

    user = client(SECOND, "file")
    with in_node(c, 1, SERVER), in_node(c, 2, SERVER):
        outgoing = in_node(c, 1, CLIENT, "10.77.0.2", "2050", SECOND)
        with outgoing, from_outside(FIRST, "2049"), from_outside(FIRST, "2050"), in_node(c, 2, CLIENT, V6, "2049"):
            wait_counted(c, {FIRST: (0, 2), SECOND: (1, 0), V6: (0, 1)})
            check_plans(c)
            check_unknown(c)
        wait_counted(c, {FIRST: (0, 0), SECOND: (1, 0), V6: (0, 0)})
    user.disconnect()
