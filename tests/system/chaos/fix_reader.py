# SPDX-License-Identifier: GPL-3.0-or-later
"""fix_reader.py: an admin who does what `cotdb health` prints."""
import json
import re
import shlex
from collections.abc import Callable

import fix_texts
from harness import Cluster, say
from walk_admin import Admin
from walk_health import PATIENT
import smbd        # of the sandbox, which harness.py knows the way to

Action = Callable[[], object]
BACKUP = "/run/clusterfs/backup.tar"
LONG_TIMEOUTS = "start-timeout", "stop-timeout"     # warnings that the tests' own parameters cause


def health(c: Cluster, k: int, options: str = PATIENT) -> dict:
    done = c.run(k, "cotdb health --json " + options)
    report = json.loads(done.stdout)
    assert done.returncode == report["code"] == ["ok", "warning", "critical", "unknown"].index(report["status"])
    return report


class Reader(Admin):
    def __init__(self, cluster: Cluster, options: str = PATIENT) -> None:
        super().__init__(cluster, say)
        self.options = options              # for health and metrics
        self.seen: set[str] = set()         # problems and findings that were reported, and are not known to be gone
        self.fixed: set[str] = set()
        self.typed: set[str] = set()        # as fix_texts.commands() shortens them

    def report(self, k: int) -> dict:
        return health(self.c, k, self.options)

    def problems(self, k: int) -> list[dict]:
        return self.report(k)["problems"]

    def states(self, k: int) -> list[str]:
        return [node["state"] for node in self.report(k)["nodes"]]

    def wait(self, k: int, what: str, test: Action, seconds: int = 30):
        """Shows node k's health if it does not happen"""
        try:
            return self.c.wait(what, test, seconds, 1)
        except SystemExit:
            print(self.c.run(k, f"cotdb health {PATIENT} | sed '/^DATABASE/,$d'; cotdb check; crm_mon -1rf").stdout)
            raise

    def named(self, k: int, name: str, about: int | None = None, detail: str = "", like: str = "",
              field: str = "advice") -> dict:
        """Waits until node k reports the problem, about that node, and its metrics count it. like: in the field"""
        problem = self.wait(k, f"node{k} reports {name} {detail}", lambda: next(
            (p for p in self.problems(k) if p["name"] == name and p[field] and like in p[field]
             and detail in (p["detail"] or "") and (not about or self.c.name(about) in p["nodes"])), None))
        series = rf'(?m)^cotdb_problem{{problem="{name}",severity="{problem["severity"]}"}} [1-9]'
        self.wait(k, "and its metrics do", lambda: re.search(series, self.c.sh(k, "cotdb metrics " + self.options)))
        return problem

    def all_name(self, name: str, about: int | None = None, detail: str = "") -> None:
        """Each node reports it, in the same words"""
        assert len({self.named(k, name, about, detail)["detail"] for k in self.everybody()}) == 1

    def read(self, k: int, name: str, like: str = "", field: str = "command", **which) -> dict:
        """A problem whose fix is to be tried. which: about and detail"""
        self.seen.add(name)
        return self.named(k, name, like=like, field=field, **which)

    @staticmethod
    def part(fix: str, pattern: str) -> str:
        found = re.search(pattern, fix)
        assert found, f"the fix has no {pattern!r}: {fix}"
        return found[0]

    def enter(self, k: int, command: str, shows: str = "", may_fail: bool = False) -> str:
        """On a terminal, where the admin agrees to what is asked"""
        say(f"node{k}# {command}")
        done = self.c.run(k, f"echo yes | PAGER=cat script -qec {shlex.quote(command)} /dev/null", 200)
        assert shows in done.stdout and (may_fail or done.returncode == 0), done
        self.typed |= fix_texts.commands(command)
        return done.stdout

    def type(self, k: int, problem: dict, shows: str = "", may_fail: bool = False) -> None:
        """Only the admin knows where the backup is"""
        self.enter(k, problem["command"].replace(" FILE", " " + BACKUP), shows, may_fail)

    def can_work(self, k: int, address: str) -> bool:
        """From node k; the client needs nothing of that node's Samba"""
        return self.c.run(k, f"timeout 10 smbclient -s /dev/null -U {smbd.CREDENTIALS} //{address}/{smbd.SHARE} "
                             "-c 'put /etc/hostname fixed; del fixed'").returncode == 0

    def expect_work(self, k: int, *nodes: int) -> None:
        """At the service addresses, and at those of these nodes"""
        for address in *smbd.ADDRESSES, *map(self.address, nodes):
            self.wait(k, f"a client works at {address}", lambda: self.can_work(k, address))

    def expect_fixed(self, k: int, name: str, serving: tuple[int, ...] | None = None) -> None:
        self.expect_work(k, *serving or self.everybody())
        self.wait(k, f"{name} is gone", lambda: all(p["name"] != name for p in self.problems(k)))
        self.note_fixed(name)

    def note_fixed(self, name: str) -> None:
        self.seen.remove(name)
        self.fixed.add(name)

    def is_content(self, *allowed: str) -> bool:
        """allowed: problems, and rules of `cotdb check` that warn"""
        report = self.report(1)
        found = {name for p in report["problems"]
                 for name in p["name"] == "config-warning" and re.findall(r"\[([\w-]+)\]", p["detail"]) or [p["name"]]}
        return not report["unknown"] and found <= {*allowed}

    def expect_content(self) -> None:
        self.wait(1, "health is content", lambda: self.is_content(*LONG_TIMEOUTS), 60)

    def follow(self, name: str, ask: int = 1, on: int | None = None, like: str = "", first: Action | None = None,
               serving: tuple[int, ...] | None = None, **which) -> None:
        """A command that repairs. on: where the advice says to run it; first: what it says to do before that;
        serving: the nodes that serve afterwards, if not all do"""
        problem = self.read(ask, name, like, **which)
        if first:
            first()
        self.type(on or ask, problem)
        self.expect_fixed(ask, name, serving)

    def diagnose(self, name: str, shows: str, then: Action, ask: int = 1, on: int | None = None,
                 may_fail: bool = False, **which) -> None:
        """A command that shows the cause. then: the repair that the advice describes"""
        self.type(on or ask, self.read(ask, name, **which), shows, may_fail)
        then()
        self.expect_fixed(ask, name)


class Checker(Reader):
    """The same for `cotdb check`"""

    def findings(self, k: int = 1) -> list[dict]:
        """One without a rule, while there is no CIB to read"""
        report = json.loads(self.c.run(k, "cotdb check --json --timeout 60s", 120).stdout)
        return report.get("findings", [{"rule": ""}])

    def fix(self, rule: str, *words: str, ask: int = 1) -> str:
        """Waits for the finding. words: of its text or its fix"""
        self.seen.add(rule)
        return self.wait(ask, f"check finds {rule} {words}", lambda: next(
            (f["cure"] for f in self.findings(ask)
             if f["rule"] == rule and all(word in f["text"] + f["cure"] for word in words)), None))

    def do(self, fix: str, pattern: str, on: int = 1, shows: str = "", may_fail: bool = False, **names: str) -> str:
        """Types that part of the fix. names: what stands for its words in capitals"""
        command = self.part(fix, pattern)
        for word, name in names.items():
            command = re.sub(rf"\b{word}\b", name, command)
        return self.enter(on, command, shows, may_fail)

    def expect_gone(self, *rules: str, ask: int = 1) -> None:
        self.wait(ask, f"{rules} are gone", lambda: not {"", *rules} & {f["rule"] for f in self.findings(ask)})

    def expect_mended(self, *rules: str, ask: int = 1, serving: tuple[int, ...] | None = None) -> None:
        self.expect_work(ask, *serving or self.everybody())
        self.expect_gone(*rules, ask=ask)
        for rule in rules:
            self.note_fixed(rule)

    def expect_content(self) -> None:
        self.wait(1, "check and health find nothing", lambda: not self.findings() and self.is_content(), 60)
