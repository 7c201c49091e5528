# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_replicas.py: the admin's steps that start nodes with old replicas, or with none.

Each begins in a whole cluster, and waits for one thing after the other, so that a busy machine gets to the same state.
None destroys the last replica that has all commits. Admin.put_back() cleans up after a step that got stuck."""
import contextlib
import xml.etree.ElementTree as ET
from collections.abc import Callable

from faults import NotNow
from harness import PATIENCE, Cluster, base
from schedule import Fault
from walk_admin import Admin
from walk_users import Users
from walk_watch import Watch
import disk        # of the sandbox, which harness.py knows the way to

SNAPSHOT = "/var/lib/cotdb-snapshot"
WIPE = f"find {disk.PLACE} -mindepth 1 -delete"
WAIT_S = 20
GATE_S = 45             # above fence_grace; a start that takes longer is taken to wait for other nodes

Undo = Callable[[], object]


class ReplicaAdmin(Admin):
    def __init__(self, cluster: Cluster, log: Callable[[str], None], watch: Watch, seed: int) -> None:
        super().__init__(cluster, log)
        self.users = Users(self, watch, seed)

    def wait(self, what: str, test: Callable[[], object], seconds: float = WAIT_S * PATIENCE) -> None:
        try:
            base.until(test, seconds, what, 0.5)
        except TimeoutError as e:
            raise NotNow(str(e))

    def others(self, s: Fault) -> list[int]:
        return [k for k in self.everybody() if k != s.node]

    def standby(self, *nodes: int) -> None:
        for k in nodes:
            self.configure(f"crm_attribute --node {self.c.name(k)} --name standby --update on")
        for k in nodes:
            self.wait(f"stop of cotdb on node{k}", lambda: not self.run(k, "pidof cotdbd cotdb-engine || true").strip())

    def online(self, *nodes: int) -> None:
        for k in nodes:
            self.configure(f"crm_attribute --node {self.c.name(k)} --name standby --delete")

    def commit(self, k: int) -> None:
        self.wait(f"new user on node{k}", lambda: self.users.add(k))
        self.users.allocate_id(k)

    def awaits_servers(self, k: int) -> bool:
        return (self.c.daemon(k) or {}).get("reason") == "first-start"

    def start_outdated(self, *nodes: int) -> None:
        """Gives them the chance to serve their old replicas, and to commit to them"""
        self.online(*nodes)
        self.wait("start of cotdb", lambda: all(map(self.c.daemon, nodes)))
        with contextlib.suppress(NotNow):
            self.wait("generation", lambda: self.c.active(*nodes) or all(map(self.awaits_servers, nodes)), GATE_S)
        for k in nodes:
            reads, commits = self.users.read(k), self.users.add(k)
            self.users.allocate_id(k)
            says = self.c.daemon(k) or {}
            self.log(f"node{k}: state={says.get('state')} reason={says.get('reason')} {reads=} {commits=}")

    def active_engines(self, nodes: list[int]) -> set[tuple[int, int, int]]:
        return {(k, self.c.boots(k), says["engine_pid"]) for k in nodes
                if (says := self.c.daemon(k)) and says["state"] == "active"}

    def spoil_disk(self, s: Fault, has_snapshot: bool) -> None:
        """Leaves the node on standby. An engine that has stayed active since the cluster was whole has all commits."""
        engines = self.active_engines(self.others(s))
        if has_snapshot:
            self.standby(s.node)
            self.run(s.node, f"rm -rf {SNAPSHOT} && cp -a {disk.PLACE} {SNAPSHOT}")
            self.online(s.node)
            self.wait(f"join of node{s.node}", self.c.active)
        self.commit(s.node)
        self.standby(s.node)
        self.wait("other node that has stayed active", lambda: engines & self.active_engines(self.others(s)))
        self.run(s.node, WIPE + f" && cp -a {SNAPSHOT}/. {disk.PLACE}" * has_snapshot)

    def start_alone(self, s: Fault) -> Undo:
        self.standby(*self.others(s))
        self.start_outdated(s.node)
        return lambda: self.online(*self.others(s))

    def do_new_disk(self, s: Fault) -> Undo:
        self.spoil_disk(s, has_snapshot=False)
        return lambda: self.online(s.node)

    def do_old_disk(self, s: Fault) -> Undo:
        """It is put back to a snapshot that was taken while cotdb was stopped there"""
        self.spoil_disk(s, has_snapshot=True)
        return lambda: self.online(s.node)

    def do_new_disk_alone(self, s: Fault) -> Undo:
        self.do_new_disk(s)
        return self.start_alone(s)

    def do_old_disk_alone(self, s: Fault) -> Undo:
        self.do_old_disk(s)
        return self.start_alone(s)

    def do_in_turn(self, s: Fault) -> Undo:
        """The others go on standby, each with another version. They come back when the newest node has crashed."""
        for k in self.others(s)[::1 if s.dice < 0.5 else -1]:
            self.standby(k)
            self.commit(s.node)
        base.request("off", f"node{s.node}", "hold")
        self.wait(f"fencing of node{s.node}", lambda: self.is_offline(s.node))
        self.start_outdated(*self.others(s))
        return lambda: base.request("on", f"node{s.node}", "force")

    def is_offline(self, k: int) -> bool:
        with contextlib.suppress(NotNow):
            status = ET.fromstring(self.on_one("timeout 5 crm_mon -1 --output-as=xml"))
            return status.find(f"nodes/node[@name='{self.c.name(k)}'][@online='false'][@unclean='false']") is not None
        return False
