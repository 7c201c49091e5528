# SPDX-License-Identifier: GPL-3.0-or-later
"""links.py: the networks between the nodes change or fail while corosync runs. A network is the beginning of its
addresses, as "10.77.0."; node k has k behind it."""
import re

from harness import Cluster

CONF = "/etc/corosync/corosync.conf"
FIRST = "10.77.0."      # the sandbox's


def numbers(c: Cluster) -> range:
    return range(1, c.n + 1)


def reload(c: Cluster, script: str) -> None:
    """Edits corosync.conf of all nodes with sed"""
    for k in numbers(c):
        c.sh(k, f"sed -i '{script}' {CONF}")
    c.sh(1, "corosync-cfgtool -R")


def network(c: Cluster, verb: str, net: str) -> None:
    """verb: add or del"""
    for k in numbers(c):
        c.sh(k, f"ip address {verb} {net}{k}/{'64' if ':' in net else '24'} dev eth0")


def link_add(c: Cluster, link: int, net: str) -> None:
    """net may be the beginning of host names, too"""
    reload(c, rf"s/^\(.*\)nodeid: \([0-9]*\)/&\n\1ring{link}_addr: {net}\2/")
    connected = rf"link{link}\.connected \(u8\) = 1"
    c.wait(f"corosync's link {link} is connected",
           lambda: all(len(re.findall(connected, c.sh(k, "corosync-cmapctl -m stats"))) >= c.n - 1 + (link == 0)
                       for k in numbers(c)), 20, step=0.3)


def link_remove(c: Cluster, link: int) -> None:
    """Of the links 0 and 1. The other one gets its settings."""
    reload(c, f"/ring{link}_addr/d; s/linknumber: {link}/linknumber: {1 - link}/")


def lose_large(c: Cluster, bad: int, *directions: str) -> None:
    """Its port loses large TCP packets, "in" or "out". They are dropped where they arrive: the sender's own firewall
    would tell its TCP."""
    large = "-p tcp -m length --length 1401:65535 -j DROP"
    for k in numbers(c):
        if k == bad and "in" in directions:
            c.sh(k, f"iptables -A INPUT -i eth0 {large}")
        if k != bad and "out" in directions:
            c.sh(k, f"iptables -A INPUT -s {FIRST}{bad} {large}")


def mend(c: Cluster) -> None:
    for k in numbers(c):
        c.sh(k, "iptables -F INPUT")


def sockets(c: Cluster, k: int, state: str) -> list[str]:
    """The addresses at port 4379 of the node's TCP sockets in that state"""
    return sorted(re.findall(r"([0-9a-f.:]+)\]?:4379\b", c.sh(k, f"ss -Htn state {state}")))


def wait_connections(c: Cluster, addresses: list[str]) -> None:
    """Each pair has one connection, to that address of the higher node"""
    c.wait(f"connections to {' '.join(addresses[1:])}",
           lambda: all(sockets(c, k, "established") == sorted(addresses[max(k, i) - 1] for i in numbers(c) if i != k)
                       for k in numbers(c)), 10, step=0.2)
