# SPDX-License-Identifier: GPL-3.0-or-later
"""handles.py: the clients with persistent handles (handle_clients.py), as a chaos run sees them."""
from __future__ import annotations

import os
import subprocess

from check_handles import event_of
from harness import base
import smbd        # of the sandbox, which harness.py knows the way to

HERE = os.path.dirname(os.path.realpath(__file__))
HISTORY = "handles"


class HandleClients:
    def __init__(self, directory: str, seed: int, nodes: int) -> None:
        """directory: for their history"""
        self.history = open(f"{directory}/{HISTORY}", "w+")
        self.served: dict[str, float] = {}      # when each client has begun the last request that was answered
        self.unfinished = ""
        addresses = [base.address(base.load_conf(), k) for k in range(1, nodes + 1)] + smbd.ADDRESSES
        self.proc = subprocess.Popen([*base.SELF, "client", "/usr/bin/python3", "-EB", HERE + "/handle_clients.py",
                                      self.history.name, str(seed), smbd.CREDENTIALS, str(nodes), *addresses], stdin=-1)

    def unserved(self, since: float) -> list[str]:
        """The clients that have had no answer since then. Each node has its own, so all serve if there is none."""
        *lines, self.unfinished = (self.unfinished + self.history.read()).split("\n")
        for e in map(event_of, lines):
            if e.verb == "started":
                self.served[e.client] = 0
            elif e.verb == "wrote" or e.verb == "rival-open" and e.words[0] in ("granted", "refused"):
                self.served[e.client] = e.begin
        return [client for client, at in self.served.items() if at < since] if self.served else ["all"]

    def end(self) -> None:
        """They do in a bounded time; the history says which of them got no answer."""
        if self.proc.returncode is None:
            self.proc.communicate()
