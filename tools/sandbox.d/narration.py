# SPDX-License-Identifier: GPL-3.0-or-later
"""How the demos show what they do."""
import re
import shlex
import subprocess
import textwrap

from base import die, find, request, run_in

COMMAND_S = 400


def heading(text: str) -> None:
    print(f"\n== {text}", flush=True)


def say(text: str) -> None:
    print(textwrap.indent(text.rstrip(), "   "), flush=True)


def seconds(value: float | None) -> str:
    return "?" if value is None else f"{value:5.2f} s"


def node(name: str) -> dict:
    return find(request("status"), name) or die(f"there is no {name}")


def type_in(name: str, *argv: str, last_lines: int = 0) -> subprocess.CompletedProcess[str]:
    """Runs a command in a node, and shows it with its output. last_lines: shows only so many, unless it fails."""
    say(f"{name}# {shlex.join(argv)}")
    done = run_in(node(name), *argv, timeout=COMMAND_S)
    lines = re.sub("\x1b\\[[0-9;]*m", "", done.stdout + done.stderr).rstrip().splitlines()
    if done.returncode == 0 and 0 < last_lines < len(lines):
        lines = ["...", *lines[-last_lines:]]
    for line in lines:
        say("  " + line)
    return done


def must_type(name: str, *argv: str, last_lines: int = 0) -> None:
    if type_in(name, *argv, last_lines=last_lines).returncode:
        die(f"{argv[0]} has failed")
