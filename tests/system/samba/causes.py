# SPDX-License-Identifier: GPL-3.0-or-later
"""causes.py: why an address moves to another node; with what that takes"""
import contextlib
import os
import sys

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
from smb import Samba, base, smbd  # noqa: E402
from clients import Client  # noqa: E402
from harness import say  # noqa: E402
import sick  # noqa: E402
from moves import ADDRESS, RESOURCE, watch  # noqa: E402

# The command that is typed on the node, and what ends its effect; none: power off. From another node, crmsh 5.1 would
# need an sshd on this one (validate_and_get_reachable_nodes() in its utils.py).
CAUSES = {"power": (), "move": (f"crm resource move {RESOURCE} {{other}}", f"crm resource clear {RESOURCE}"),
          "standby": ("crm node standby {node}", "crm node online {node}")}
# smbd is killed; with the second, its next start hangs
DEATHS = "smbd", "smbd-hangs"
WAIT = "crm_resource --wait --timeout 90s"


def one(c: Samba, cause: str, copier: Client, idle: Client, seconds: float) -> dict[str, float | None]:
    """What moves.watch() says of that cause; returns when all nodes serve again."""
    node = base.find(base.request("status"), smbd.where(ADDRESS))
    name, asked = node["name"], node["number"]

    def act(_node: str, other: str) -> None:
        if cause == "power":
            base.request("off", name)
        elif cause in DEATHS:
            sick.kill(c, node["number"], "smbd")
        else:
            c.sh(asked, CAUSES[cause][0].format(node=name, other=other))

    with sick.log_stalled(c, node["number"], "smbd") if cause == "smbd-hangs" else contextlib.nullcontext():
        row = watch(copier, idle, act, seconds)
    say(f"{cause}, load {os.getloadavg()[0]:.1f}: " + ", ".join(f"{step} {t:.2f}" for step, t in row.items() if t))
    if cause == "power":
        c.sandbox("wait", name, "--boots", node["boots"] + 1, "--timeout", 120, timeout=150)
    elif cause in CAUSES:
        # all actions have to be over: `crm node online` of crmsh 4.4 reads the whole CIB twice (do_online() in its
        # ui_node.py), and takes back what has changed between. Then a stop that has ended looks unfinished for good
        c.sh(asked, f"{WAIT} && {CAUSES[cause][1].format(node=name)}", 120)
    c.sh(asked, WAIT, 100)
    c.wait_active()
    smbd.all_serve(90)
    return row
