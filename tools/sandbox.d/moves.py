# SPDX-License-Identifier: GPL-3.0-or-later
"""What it takes until SMB clients work again when their address moves to another node, step by step."""
import datetime
import re
import subprocess
import time
from collections.abc import Callable

import smbd
from base import SANDBOX, SELF, find, request, until
from clients import Client
from timeline import first_after

ADDRESS, RESOURCE = smbd.ADDRESSES[0], "p_ip1"
STEPS = {"noticed": "corosync has noticed that the node is lost",
         "fenced": "it is fenced",
         "active": "cotdb is active in a new generation",
         "there": "the address is on another node",
         "reset": "copying client: its connection is reset",
         "connected": "copying client: it has a new SMB session",
         "copied": "copying client: it has copied a file",
         "idle reset": "idle client: its connection is reset",
         "idle looked": "idle client: it has an answer from the share"}
LOGGED = (("noticed", "corosync/corosync.log", "Members left: "),
          ("fenced", "cotdb.log", "engine is confirmed gone"),
          ("active", "cotdb.log", "generation is active"))
PAUSE = "the longest time in which no file was copied"


class Watch:
    """When addresses come and go on each node, as its kernel reports it"""

    def __init__(self) -> None:
        self.procs = {n["name"]: subprocess.Popen(["nsenter", "-t", str(n["init"]), "-n", "ip", "-ts", "-o", "monitor",
                                                   "address"], stdin=-3, stdout=-1, text=True)
                      for n in request("status") if n["state"] == "on"}

    def end(self, address: str) -> list[tuple[float, str, bool]]:
        """[(time, node, has it come?)] of this address"""
        found = []
        for name, proc in self.procs.items():
            proc.terminate()
            for line in proc.communicate(timeout=10)[0].splitlines():
                stamp = re.match(r"\[([-\dT:.]+)\] ", line)
                if stamp and f" {address}/" in line:
                    when = datetime.datetime.fromisoformat(stamp[1]).timestamp()
                    found.append((when, name, "Deleted" not in line))
        return sorted(found)


def drop_tickles() -> None:
    """From now on the clients get no tickles. A tickle is an ACK without TCP options, 40 bytes long with its IP header;
    the ACKs of a connection have time stamps."""
    rule = "INPUT -p tcp --tcp-flags ALL ACK -m length --length 40 -j DROP"
    subprocess.run([*SELF, "client", "iptables", "-I", *rule.split()], check=True)


def works_again(client: Client, since: float, seconds: float) -> None:
    """Waits, up to the time limit, until the client has lost its connection and worked over a new one."""
    try:
        lost = until(lambda: client.times("lost", since), seconds, "end of the connection")[0]
        client.wait_works(lost, seconds)
    except TimeoutError:
        pass            # the figures say so


def watch(copier: Client, idle: Client, act: Callable[[str, str], object], seconds: float) -> dict[str, float | None]:
    """act(NODE, OTHER) makes ADDRESS leave the node that has it; OTHER is one that stays. The seconds to each of STEPS,
    from the loss of power, from the moment in which Pacemaker noticed a failure of smbd, or else from that in which the
    node gave up the address; and "pause". None: it did not happen; a client that does not work again by itself within
    the given time is not waited for."""
    node = smbd.where(ADDRESS)
    other = next(n for n in request("status") if n["state"] == "on" and n["name"] != node)
    logs = f"{SANDBOX}/nodes/node{other['number']}/var/log"
    kernels = Watch()
    idle.wait_works(0, 30)          # once, over the connection that it has now
    copier.wait_works(time.time(), 30, 3)
    begin = time.time()
    act(node, other["name"])
    until(lambda: smbd.where(ADDRESS) not in (None, node), 60, "other node with the address", 0.1)
    for client in copier, idle:
        works_again(client, begin, seconds)
    is_lost = find(request("status"), node)["state"] != "on" or \
        bool(first_after(begin, logs + "/corosync/corosync.log", "Members left: "))
    moved = kernels.end(ADDRESS)
    zero = begin if is_lost else next((t for t, name, came in moved if name == node and not came), begin)
    own_log = f"{SANDBOX}/nodes/node{find(request('status'), node)['number']}/var/log/pacemaker/pacemaker.log"
    failed = first_after(begin, own_log, "Result of asyncmon operation for p_smbd")
    if failed is not None and not is_lost:
        zero = begin + failed
    row: dict[str, float | None] = {
        **{step: first_after(zero, f"{logs}/{log}", line) if is_lost else None for step, log, line in LOGGED},
        "there": next((t - zero for t, name, came in moved if name != node and came), None)}
    for prefix, client in ("", copier), ("idle ", idle):
        lost = next(iter(client.times("lost", begin)), None)
        row[prefix + "reset"] = lost and lost - zero
        for step in "connected", client.works:
            first = lost and next(iter(client.times(step, lost)), None)
            row[prefix + step] = first and first - zero
    row["pause"] = copier.pause(begin)
    return {step: row[step] for step in (*STEPS, "pause")}
