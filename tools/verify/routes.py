# SPDX-License-Identifier: GPL-3.0-or-later
"""The ways into the cluster, one for each node and each service address, and whether the user can log in there."""
from __future__ import annotations

import socket
from dataclasses import dataclass, field

from .client import DISCONNECTED, Account, Session, SmbError
from .findings import HEALTH, KERBEROS_FIX, LOGIN_FIXES, Finding, Findings, finding
from .job import Job
from .output import Progress
from .workers import Died, bounded, each

CONNECT_S = 5       # at most, for each address of a route
AT_ONCE = 8
# How smbd turns away a network that "hosts allow" lacks: it answers the negotiation with a NetBIOS refusal, and closes
# (smbd_process(), source3/smbd). No password was sent, so the route's next address may be tried.
DROPPED = "NT_STATUS_INVALID_NETWORK_RESPONSE", "NT_STATUS_CONNECTION_RESET", DISCONNECTED
REFUSALS = 2        # without a success. One may be a node's fault; many would lock the account.


@dataclass
class Route:
    kind: str                   # "node" or "address"
    name: str
    hosts: list[str] = field(default_factory=list)      # to be tried in this order
    address: str | None = None                          # at which the login has worked
    excused: frozenset[str] = frozenset()               # shares that its node need not serve, in lower case


def routes_of(job: Job, findings: Findings) -> list[Route]:
    """smbd may not listen on corosync's network. Then a node is reached by its name, or by a service address."""
    roles = {node["pnn"]: node["role"] for node in job.nodes}
    excused = {node["pnn"]: frozenset(map(str.lower, node["excused"])) for node in job.nodes}
    holders = {one["address"]: (one["node"] or {}).get("pnn") for one in job.status.get("addresses", [])}
    routes = []
    for node in job.status["nodes"]:
        pnn, name = node["pnn"], node.get("name") or f"pnn {node['pnn']}"
        if roles.get(pnn) == "voter":
            continue
        if node["state"] != "active":
            state, fix = ("on standby", "Run verify again when it is online.") if node.get("is_standby") else \
                ("not active", "cotdb health says why. Run verify again when it is back.")
            routes.append(Route("node", name))
            findings.add(finding("node-inactive", node=name, state=state, fix=fix))
        elif roles.get(pnn) != "passive":
            hosts = node["address"], node["name"], *(address for address in holders if holders[address] == pnn)
            routes.append(Route("node", name, list(filter(None, hosts)), excused=excused.get(pnn, frozenset())))
    return routes + [Route("address", address, [address], excused=excused.get(pnn, frozenset()))
                     for address, pnn in holders.items()]


def smb_address(host: str, port: int, seconds: float) -> str:
    """An address of the host that accepts connections; raises OSError. A name may stand for the loopback address in
    /etc/hosts, which is some other node's smbd unless the name is our own."""
    with socket.create_connection((host, port), seconds) as s:
        address = s.getpeername()[0]
    if address != host and (address.startswith("127.") or address == "::1") and \
            host.partition(".")[0] != socket.gethostname().partition(".")[0]:
        raise OSError("the name stands for this node")
    return address


def log_in(job: Job, account: Account, route: Route) -> str | Finding:
    errors, dropped = [], None
    for host in route.hosts:
        try:
            with bounded(job.timeout_s + CONNECT_S):        # for the name service
                address = smb_address(host, account.port, min(job.timeout_s, CONNECT_S))
            Session(account, address).close()
            return address
        except OSError as e:
            errors.append(e.strerror or str(e))
        except SmbError as e:
            fix = LOGIN_FIXES.get(e.status, HEALTH + " Check hosts allow in smb.conf.")
            is_ticket = account.uses_kerberos and not e.status.startswith(("NT_STATUS_ACCOUNT", "NT_STATUS_PASSWORD"))
            refusal = finding("login-refused", route=route.name, status=e.status,
                              fix=KERBEROS_FIX if is_ticket else fix)
            if e.status not in DROPPED:
                return refusal
            dropped = dropped or refusal
    return dropped or finding("unreachable", route=route.name, status=errors[0], port=account.port)


def routes_log_in(job: Job, account: Account, routes: list[Route], findings: Findings, progress: Progress) -> None:
    """Sets the address of each route that works. Until one does, they are tried one at a time."""
    left = [route for route in routes if route.hosts]
    total, done, refusals = len(left), 0, 0
    while left and refusals < REFUSALS:
        count = len(left) if any(route.address for route in routes) else 1
        batch, left = left[:count], left[count:]
        progress.show("Logging in", done, total)
        for route, result in each(lambda route: log_in(job, account, route), batch, AT_ONCE):
            done += 1
            progress.show("Logging in", done, total)
            if isinstance(result, str):
                route.address = result
            elif not isinstance(result, Died):
                findings.add(result)
                refusals += result.name == "login-refused"
            elif result.is_timeout:
                findings.add(finding("login-refused", route=route.name, status=f"no answer within {job.timeout_s:g} s",
                                     fix=HEALTH + " In a domain, try wbinfo --ping-dc there."))
            else:
                findings.add(finding("client-failed", status=result.text))
    if left:
        findings.add(finding("login-not-tried", routes=", ".join(route.name for route in left)))
