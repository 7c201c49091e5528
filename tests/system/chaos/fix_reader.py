# SPDX-License-Identifier: GPL-3.0-or-later
"""fix_reader.py: an admin who does what `cotdb health` prints, for test_fixes.py."""
import json
import shlex
from collections.abc import Callable

from harness import Cluster, say
from walk_admin import Admin
from walk_health import PATIENT
import smbd        # of the sandbox, which harness.py knows the way to

Action = Callable[[], object]
BACKUP = "/run/clusterfs/backup.tar"


class Reader(Admin):
    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster, say)
        self.followed: list[tuple[str, str]] = []       # problem and command

    def problems(self, k: int) -> list[dict]:
        return json.loads(self.c.run(k, "cotdb health --json " + PATIENT).stdout)["problems"]

    def wait(self, k: int, what: str, test: Action, seconds: int = 30):
        """Shows node k's health if it does not happen"""
        try:
            return self.c.wait(what, test, seconds, 1)
        except SystemExit:
            print(self.c.run(k, f"cotdb health {PATIENT} | sed '/^DATABASE/,$d'; crm_mon -1rf").stdout)
            raise

    def read(self, k: int, name: str, like: str = "") -> dict:
        """Waits until node k reports the problem, with a command that has this text"""
        return self.wait(k, f"node{k} reports {name}", lambda: next(
            (p for p in self.problems(k) if p["name"] == name and p["command"] and like in p["command"]), None))

    def type(self, k: int, problem: dict, shows: str = "", may_fail: bool = False) -> None:
        """On a terminal, where the admin agrees to what is asked. Only he knows where the backup is."""
        command = problem["command"].replace(" FILE", " " + BACKUP)
        say(f"node{k}# {command}")
        done = self.c.run(k, f"echo yes | PAGER=cat script -qec {shlex.quote(command)} /dev/null", 120)
        assert shows in done.stdout and (may_fail or done.returncode == 0), done
        self.followed.append((problem["name"], problem["command"]))

    def can_work(self, k: int, address: str) -> bool:
        """From node k; the client needs nothing of that node's Samba"""
        return self.c.run(k, f"timeout 10 smbclient -s /dev/null -U {smbd.CREDENTIALS} //{address}/{smbd.SHARE} "
                             "-c 'put /etc/hostname fixed; del fixed'").returncode == 0

    def expect_work(self, k: int, *nodes: int) -> None:
        """At the public addresses, and at those of these nodes"""
        for address in *smbd.ADDRESSES, *map(self.address, nodes):
            self.wait(k, f"a client works at {address}", lambda: self.can_work(k, address))

    def expect_cured(self, k: int, name: str, serving: tuple[int, ...] | None = None) -> None:
        self.expect_work(k, *serving or self.everybody())
        self.wait(k, f"{name} is gone", lambda: all(p["name"] != name for p in self.problems(k)))

    def follow(self, name: str, ask: int = 1, on: int | None = None, like: str = "", first: Action | None = None,
               serving: tuple[int, ...] | None = None) -> None:
        """A command that repairs. on: where the advice says to run it; first: what it says to do before that;
        serving: the nodes that serve afterwards, if not all do"""
        problem = self.read(ask, name, like)
        if first:
            first()
        self.type(on or ask, problem)
        self.expect_cured(ask, name, serving)

    def look(self, name: str, shows: str, then: Action, ask: int = 1, on: int | None = None,
             may_fail: bool = False) -> None:
        """A command that shows the cause. then: the repair that the advice describes"""
        self.type(on or ask, self.read(ask, name), shows, may_fail)
        then()
        self.expect_cured(ask, name)
