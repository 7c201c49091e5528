# SPDX-License-Identifier: GPL-3.0-or-later
"""fix_cases.py: the cases that try printed fixes. Those of a group share a cluster, and each leaves it healthy.
FIXES=NAME,... in the environment runs only the cases of these problems or findings."""
import os
from collections.abc import Callable
from typing import NamedTuple

import fix_texts
from fix_reader import BACKUP
from harness import say
from schedule import Fault
import disk        # of the sandbox, which harness.py knows the way to

NO_RETRY = "".join(f"crm_resource -r {r} --meta -p failure-timeout -v 24h && " for r in ("p_cotdb", "p_smbd")) + "true"


class Case(NamedTuple):
    group: str
    names: set[str]
    commands: set[str]
    function: Callable


class Cases(list):
    """What a case claims here is checked when it runs, so test_fix_list.py can rely on it."""

    def __init__(self, kind: str) -> None:
        self.kind = kind

    def add(self, group: str, names: str, *commands: str) -> Callable:
        """commands: those that it types, as fix_texts.commands() shortens them. For health the default is the row's."""
        if not commands and self.kind == "health":
            commands = [one for name in names.split() for one in fix_texts.commands(fix_texts.PROBLEM_COMMANDS[name])]
        return lambda function: self.append(Case(group, set(names.split()), set(commands), function))

    def run(self, group: str, reader) -> None:
        wanted = os.environ.get("FIXES")
        for case in self:
            if case.group != group or (wanted and not case.names & set(wanted.split(","))):
                continue
            say("---- " + " ".join(sorted(case.names)))
            reader.fixed.clear()
            reader.typed.clear()
            case.function(reader)
            assert case.names <= reader.fixed and case.commands <= reader.typed, (case, reader.fixed, reader.typed)
            reader.expect_content()


def make(r, kind, k=None):
    """A step of the walk; returns what undoes it"""
    return getattr(r, "do_" + kind.replace("-", "_"))(Fault(0, kind, k, 0, 0))


def standby(r, *nodes):
    for k in nodes:
        # After a clean-up Pacemaker does not know that cotdb runs, and would unmount its filesystem first
        r.c.sh(k, f"crm_resource --wait; crm_standby -N {r.c.name(k)} -v on")
        r.c.wait(f"node{k} is on standby", lambda: not r.c.daemon(k) and f"node{k}" not in r.c.clone_on(k), 30, 0.5)


def online(r, *nodes):
    r.c.sh(nodes[0], " && ".join(f"crm_standby -N {r.c.name(k)} -D" for k in nodes))


def lose_passdb(r):
    """On both of two nodes, after a backup"""
    r.c.sh(1, "cotdb db backup " + BACKUP)
    standby(r, 2, 1)
    for k in 1, 2:
        r.c.sh(k, f"dd if=/dev/zero of={disk.PLACE}/persistent/passdb.tdb.{k - 1} bs=4096 count=3 conv=notrunc")
    online(r, 1, 2)
    r.c.wait_active()
