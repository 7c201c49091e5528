# SPDX-License-Identifier: GPL-3.0-or-later
"""What verify asks of Pacemaker, and the one constraint that it adds."""
from __future__ import annotations

import contextlib
import os
import secrets
import select
import shlex
import signal
import time
from xml.etree import ElementTree

from .job import Error, Job, run
from .workers import INTERRUPTS

PREFIX = "cotdb-verify-"
TIME_FORMAT = "%Y-%m-%d %H:%M:%SZ"


def cib_read(job: Job, *options: str) -> ElementTree.Element:
    return ElementTree.fromstring(run(["cibadmin", "--query", *options], job.timeout_s))


def smbd_config(job: Job) -> list[str]:
    """The smb.conf that smbd's resource names, if it names one"""
    try:
        found = cib_read(job, "--scope=resources").find(
            ".//primitive[@provider='cotdb'][@type='smbd']/instance_attributes/nvpair[@name='config'][@value]")
    except Error:
        return []       # Samba can run on cotdb without Pacemaker
    return [] if found is None else [found.attrib["value"]]


def locate(job: Job, resource: str) -> str | None:
    nodes = run(["crm_resource", "--locate", "--quiet", "--resource", resource], job.timeout_s).split()
    return nodes[0] if len(nodes) == 1 else None


def settle(job: Job) -> None:
    """Until Pacemaker has nothing left to do"""
    run(["crm_resource", "--wait"], job.patience_s)


def removal(name: str) -> list[str]:
    return ["cibadmin", "--delete", "--xml-text", f'<rsc_location id="{name}"/>']


def expired_bans_remove(job: Job) -> None:
    """Those of a run whose node has lost power"""
    now = time.strftime(TIME_FORMAT, time.gmtime())
    for ban in cib_read(job, "--scope=constraints").iter("rsc_location"):
        if ban.attrib["id"].startswith(PREFIX) and any(end.get("end", now) < now
                                                       for end in ban.iter("date_expression")):
            run(removal(ban.attrib["id"]), job.timeout_s)


class Ban:
    """Keeps a resource off a node. `crm_resource --ban` is not used, because it would replace an admin's own ban.

    A guard process adds the constraint and removes it, and outlives a kill of verify. If the whole node is lost, the
    constraint expires."""

    def __init__(self, job: Job, resource: str, node: str) -> None:
        self.job, self.resource, self.node = job, resource, node
        self.id = PREFIX + secrets.token_hex(4)
        self.lifetime_s = job.patience_s + 2 * job.timeout_s
        self.end = time.strftime(TIME_FORMAT, time.gmtime(time.time() + self.lifetime_s + 1))
        self.guard = 0

    def xml(self) -> ElementTree.Element:
        ban = ElementTree.Element("rsc_location", id=self.id, rsc=self.resource)
        rule = ElementTree.SubElement(ban, "rule", id=self.id + "-rule", score="-INFINITY")
        ElementTree.SubElement(rule, "expression", id=self.id + "-node", attribute="#uname", operation="eq",
                               value=self.node)
        ElementTree.SubElement(rule, "date_expression", id=self.id + "-end", operation="lt", end=self.end)
        return ban

    def effect(self, folder: str) -> tuple[set[str], dict[str, str]]:
        """What Pacemaker's scheduler would do: the resources that it stops or demotes, and where it starts or
        promotes which"""
        cib = cib_read(self.job)
        cib.find("configuration/constraints").append(self.xml())
        ElementTree.ElementTree(cib).write(folder + "/cib.xml")
        run(["crm_simulate", "--run", "--xml-file", folder + "/cib.xml", "--save-graph", folder + "/graph.xml"],
            self.job.patience_s)
        os.remove(folder + "/cib.xml")      # it may have the passwords of fencing devices
        actions = [(op.get("operation"), op.find("primitive").attrib["id"], op.attrib["on_node"])
                   for op in ElementTree.parse(folder + "/graph.xml").findall("synapse/action_set/rsc_op")]
        return ({name for action, name, _ in actions if action in ("stop", "demote")},
                {name: node for action, name, node in actions if action in ("start", "promote")})

    def guard_run(self, release: int, answer: int) -> bool:
        """Whether the constraint is gone"""
        for number in INTERRUPTS:
            signal.signal(number, signal.SIG_IGN)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, INTERRUPTS)
        os.setsid()
        with contextlib.suppress(OSError):
            try:
                run(["cibadmin", "--create", "--scope=constraints", "--xml-text",
                     ElementTree.tostring(self.xml(), encoding="unicode")], self.job.timeout_s)
            except Error as e:
                os.write(answer, str(e).encode(errors="replace"))
            else:
                os.write(answer, b"\n")
                select.select([release], [], [], self.lifetime_s)
        deadline = time.monotonic() + self.job.timeout_s
        while time.monotonic() < deadline:
            with contextlib.suppress(Error):
                run(removal(self.id), self.job.timeout_s)       # it succeeds if there is none
                return True
            time.sleep(1)
        return False

    def add(self) -> None:
        (release, self.release), (answer, guards_answer) = os.pipe(), os.pipe()
        signal.pthread_sigmask(signal.SIG_BLOCK, INTERRUPTS)
        self.guard = os.fork()
        if self.guard == 0:
            is_gone = False
            try:
                os.close(self.release)
                is_gone = self.guard_run(release, guards_answer)
            finally:
                os._exit(not is_gone)
        os.close(release)
        os.close(guards_answer)
        signal.pthread_sigmask(signal.SIG_UNBLOCK, INTERRUPTS)
        with open(answer, "rb", buffering=0) as f:
            said = f.read(1000)
        if said != b"\n":
            raise Error(said.decode(errors="replace") or "cannot add a constraint")

    def remove(self) -> bool:
        """Whether the constraint is gone"""
        guard, self.guard = self.guard, 0
        if not guard:
            return True
        os.close(self.release)
        return os.waitpid(guard, 0)[1] == 0

    def removal_command(self) -> str:
        return shlex.join(removal(self.id))
