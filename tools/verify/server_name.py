# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the server's name leads to the cluster. All other tests connect to addresses, but users type the name.

In Active Directory the name has to be in DNS. Elsewhere, clients may use another one, NetBIOS, or other name servers
than this node, and a foreign address may be a load balancer's. So these only get a note.
"""
from __future__ import annotations

import ipaddress
import socket

from .findings import Findings, finding
from .job import Job
from .routes import Route
from .smb_conf import SmbConf
from .workers import Died, bounded, each


def name_test(job: Job, conf: SmbConf, routes: list[Route], findings: Findings) -> None:
    def resolve(name: str) -> set[str] | str:
        try:
            with bounded(job.timeout_s):
                return {str(one[4][0]) for one in socket.getaddrinfo(name, None)}
        except (OSError, UnicodeError) as e:
            return str(e.args[-1])

    in_domain = conf.domain_names()
    names = in_domain or [conf.server_name().lower()]
    answers = dict(each(resolve, names, len(names)))
    found = {address for answer in answers.values() if isinstance(answer, set) for address in answer}
    service = [route.name for route in routes if route.kind == "address"]
    nodes = [node["address"] for node in job.status["nodes"]] + [route.address for route in routes]
    ours = {ipaddress.ip_address(address) for address in service + nodes if address}
    if foreign := sorted(address for address in found if ipaddress.ip_address(address) not in ours):
        findings.add(finding("name-untested", host=" or ".join(names),
                             reason=f"it leads to {', '.join(foreign)}, where no login was tried"))
    elif not found:
        answer = answers[names[0]]
        status = answer.text if isinstance(answer, Died) else answer
        findings.add(finding("name-unresolved", host=names[0], status=status, addresses=" ".join(service) or "ADDRESS")
                     if in_domain else
                     finding("name-untested", host=names[0], reason=f"it does not resolve on this node ({status})"))
