# SPDX-License-Identifier: GPL-3.0-or-later
"""What verify asks of Pacemaker, and the one constraint that it adds."""
from __future__ import annotations

import json
import os
import subprocess
import sys
from dataclasses import dataclass, field
from xml.etree import ElementTree

from .job import Error, Job, run

WATCH_MS = 45000    # for which tools/operate/followers.c may watch a server that has started slowly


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
    """Waits until Pacemaker has nothing left to do"""
    run(["crm_resource", "--wait"], job.patience_s)


class NoBan(Error):
    """The ban cannot be added now, which says nothing about failover."""


@dataclass
class Effect:
    """What a ban would do"""
    stops: set[str] = field(default_factory=set)            # the resources that it stops or demotes
    starts: dict[str, str] = field(default_factory=dict)    # where it starts or promotes which
    clients: dict = field(default_factory=dict)             # whom it hurts
    lines: list[str] = field(default_factory=list)          # the same as text
    followers: list[str] = field(default_factory=list)      # the NFS servers and event scripts that have to come back


class Ban:
    """Keeps a resource off some nodes, by way of tools/operate/ban.c. That program bounds each of its waits, and
    removes the constraint also if verify is killed."""

    def __init__(self, job: Job, resource: str, nodes: list[str]) -> None:
        self.resource, self.nodes, self.job = resource, nodes, job
        self.process: subprocess.Popen | None = None
        self.answer: dict = {}

    def ask(self, mode: str, words: list[str], timeout_ms: int) -> None:
        program = os.path.abspath(os.path.dirname(sys.argv[0]) + "/cotdb-operate")
        argv = [program, "--ban", mode, self.resource, " ".join(words), str(timeout_ms), self.job.socket]
        self.process = subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                        cwd="/", start_new_session=True, encoding="utf-8", errors="replace")
        self.answer = json.loads(self.process.stdout.readline() or "{}")
        if error := self.answer.get("error", "cotdb-operate has ended without an answer"):
            raise NoBan(error)

    def effect(self) -> Effect:
        try:
            self.ask("plan", self.nodes, self.job.timeout_ms)
        finally:
            self.remove()
        stops = set(self.answer["stops"])
        followers = [one["resource"] for one in self.answer["followers"]
                     if one["resource"] in stops and not one["is_degraded"]]
        return Effect(stops, self.answer["starts"], self.answer["clients"], self.answer["lines"], followers)

    def add(self) -> None:
        self.ask("hold", self.nodes, self.job.timeout_ms)

    def followers_await(self, followers: list[str]) -> str | None:
        """Why they are not back, or None"""
        try:
            self.ask("await", followers, round(self.job.patience_s * 1000) + WATCH_MS)
        except NoBan as e:
            return str(e)
        finally:
            if self.process:
                self.process.terminate()    # after an interrupt; it has nothing to remove
            self.remove()
        return None

    def remove(self) -> dict | None:
        """The constraint's id, end and command, if it is left"""
        if self.process is None:
            return None
        unread = self.process.communicate()[0]      # after an interrupt
        return self.answer or json.loads(unread or "null") if self.process.returncode else None
