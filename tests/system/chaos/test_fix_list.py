# SPDX-License-Identifier: GPL-3.0-or-later
"""Each fix that health, check and verify can print has a test that tries it, or is listed here with the reason. The
same holds for each command in a fix or in a reason for waiting. No cluster runs: the tests claim what they try, and
check their claims when they run."""
import ast
import functools
import json
import os
import runpy

import pytest

import fix_claims
import fix_texts
import test_check_fixes, test_fixes, test_node_fixes, test_verify_fixes, test_veto_fixes

AGENT_FIXES = runpy.run_path(str(fix_texts.TOP / "tests/system/agent/fixes.py"))
CASES = [(cases.kind, case) for cases in (test_fixes.CASES, test_check_fixes.CASES, test_check_fixes.OF_HEALTH,
                                          test_node_fixes.CASES, test_veto_fixes.CASES, test_verify_fixes.CASES)
         for case in cases]

CANNOT_RUN = {
    "journalctl --since": "no node has a journal; with a log_file, health prints tail instead, which is tried",
    "klist": "it belongs to the admin's own Kerberos tools",
    "check/fileid-source": "it needs a shared disk",
    "findmnt": "only the fix of fileid-source has it",
    "veto/starting": "it lasts for a moment, and the fix is to wait",
    "verify/client-failed": "only a bug causes it",
    "cotdb report": "only the fix of client-failed has it"}

# Advice without a command, which no test follows
IN_WORDS = """
    check/fencing-names check/fileid-partly check/globally-unique check/handles-announced check/in-bundle
    check/local-opens-directory check/local-opens-persistent check/loopback-address check/low-space
    check/no-persistent-handles check/node-remote check/nodeid-made check/nodeid-too-high
    check/one-server check/promotable check/schema check/several-resources check/watchdog-two-node
    health/database-large health/floors-unwritten health/mixed-versions health/node-untested
    verify/file-left verify/no-shares""".split()


def calls_of_tries(path):
    """Only those that run whenever the test does: on a test's function, and in a script's own `with`"""
    for node in ast.parse(path.read_text()).body:
        if isinstance(node, ast.If) and ast.unparse(node.test) == "__name__ == '__main__'":
            node = node.body[0]
        if isinstance(node, ast.FunctionDef) and node.name.startswith("test_") and path.suffix == ".py":
            calls = node.decorator_list
        elif isinstance(node, ast.With) and os.access(path, os.X_OK):
            calls = [item.context_expr for item in node.items]
        else:
            continue
        yield from (call for call in calls if isinstance(call, ast.Call) and ast.unparse(call.func) == "tries")


@functools.cache
def trials():
    """For each case, and each test with a cluster of its own kind, the names and commands that it claims"""
    paths = [path for pattern in ("test_*.py", "test-*", "long-*")
             for path in fix_texts.TOP.glob("tests/system/*/" + pattern) if "tries(" in path.read_text()]
    return [{f"{kind}/{name}" for name in case.names} | case.commands for kind, case in CASES] + \
        [{node.value for node in ast.walk(call) if isinstance(node, ast.Constant)}
         for path in paths for call in calls_of_tries(path)]


def claims():
    """Names and commands"""
    return set().union(*trials()) | {"check/" + rule for rule in AGENT_FIXES["SERVED_RULES"]} | \
        AGENT_FIXES["FILE_COMMANDS"] | AGENT_FIXES["SERVED_COMMANDS"]


def excuses():
    return {*CANNOT_RUN, *IN_WORDS}


def printed_commands():
    return set().union(*map(fix_texts.commands, [*fix_texts.fixes().values(), *fix_texts.other_texts()]))


def test_each_fix_is_tried():
    assert set(fix_texts.fixes()) - claims() - excuses() == set()


def test_each_command_is_tried():
    """A text may name only the beginning of a command, such as crm_mon"""
    known = claims() | excuses()
    assert {one for one in printed_commands() if not any(other.startswith(one) for other in known)} == set()


def test_each_problem_has_its_own_command_tried():
    for name, command in fix_texts.PROBLEM_COMMANDS.items():
        typed = {one for trial in trials() if "health/" + name in trial for one in trial}
        assert bool(fix_texts.commands(command)) == bool(command), f"fix_texts.COMMAND does not know {command}"
        assert fix_texts.commands(command) <= typed | set(CANNOT_RUN), name


def test_lists_are_current():
    fixes = fix_texts.fixes()
    assert excuses() - set(fixes) - printed_commands() == set(), "nothing prints these"
    assert excuses() & claims() == set(), "these are tried"
    assert [name for name in IN_WORDS if fix_texts.commands(fixes[name])] == [], "these have a command"


def test_a_false_claim_fails():
    def health(k, *names):
        return k, "cotdb health --json", json.dumps({"problems": [{"name": name, "command": "mend"} for name in names]})

    def play(*steps):
        with fix_claims.tries("health/broken", "mend"):
            for step in steps:
                fix_claims.note_command(*step)

    met, typed, gone = health(1, "broken"), (2, "mend", ""), health(1)
    play(met, typed, gone)
    for untried, *steps in [("health/broken", health(1, "other"), typed, gone),
                            ("health/broken", met, typed, met),
                            ("health/broken", met, typed, health(2)),
                            ("health/broken", met, typed, (1, "cotdb health --json", "")),
                            ("health/broken", met, typed, (1, "cotdb check", "0 errors, 0 warnings\n")),
                            ("mend", met, gone),
                            ("mend", typed, met, gone),
                            ("mend", met, gone, typed)]:
        with pytest.raises(SystemExit, match=rf"tries \['{untried}'\]"):
            play(*steps)
