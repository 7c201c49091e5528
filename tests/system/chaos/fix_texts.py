# SPDX-License-Identifier: GPL-3.0-or-later
"""fix_texts.py: the fixes that cotdb can print, read from its source, and the commands in a text."""
import ast
import pathlib
import re
import runpy

TOP = pathlib.Path(__file__).resolve().parents[3]
# Each table's file and macro, and the first of a row's strings that belongs to the fix. The name is the very first.
TABLES = {"tools/cotdb/health/problems.def": ("health", "PROBLEM", 3),
          "lib/cib/cib_rules.def": ("check", "CIB_RULE", 3),
          "tools/check/rules.def": ("check", "CHECK_RULE", 3),
          "lib/veto.def": ("veto", "VETO", 2)}
# Where else fixes are written, also in place of a row's
OTHERS = ("tools/cotdb/health/*", "tools/picture/*", "tools/check/*", "tools/verify/*", "lib/cib/cib_rules.c",
          "lib/reason.def", "lib/veto.c", "daemon/engine/waits/waits.c", "daemon/engine/clients/answer.def",
          "tools/common/fix_text.h")
STRINGS = re.compile(r"""/\*.*?\*/|'(?:\\.|[^'\\])'|((?:"(?:\\.|[^"\\])*"\s*)+)""", re.S)


def c_strings(code: str) -> list[str]:
    return [ast.literal_eval(f"({found})") for found in STRINGS.findall(code) if found]


def strings(path: pathlib.Path) -> list[str]:
    if path.suffix != ".py":
        return c_strings(path.read_text())
    nodes = list(ast.walk(ast.parse(path.read_text())))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    return [node.value for node in nodes
            if isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in docstrings]


def rows(path: str, macro: str) -> list[list[str]]:
    return [c_strings(row) for row in re.split(rf"(?m)^{macro}\(", (TOP / path).read_text())[1:]]


def fixes() -> dict[str, str]:
    """By KIND/NAME, as the tables have them. verify's notes have none."""
    found = {f"{kind}/{row[0]}": "; ".join(row[first:])
             for path, (kind, macro, first) in TABLES.items() for row in rows(path, macro)}
    verify = runpy.run_path(str(TOP / "tools/verify/findings.py"))["TABLE"]
    return found | {"verify/" + name: fix for name, (_, _, fix) in verify.items() if fix}


def other_texts() -> list[str]:
    """A single word is an argument of something that the program runs itself."""
    paths = [path for pattern in OTHERS for path in TOP.glob(pattern)
             if path.suffix in (".c", ".h", ".def", ".py") and str(path.relative_to(TOP)) not in TABLES]
    return [text for path in paths for text in strings(path) if " " in text]


PROBLEM_COMMANDS = {row[0]: row[-1] for row in rows("tools/cotdb/health/problems.def", "PROBLEM")}
SUBCOMMANDS = "|".join(re.escape(row[0]) for row in rows("tools/common/commands.def", "COMMAND"))
# Programs with subcommands; any word with an option, unless it is English; programs that need neither
COMMAND = re.compile(rf"""(?<![\w/.:-])(?:
      (?:crm|pcs)\ [a-z]+\ [a-z_]+ | cotdb\ (?:{SUBCOMMANDS}) | ctdb\ (?:unban|setvar)
    | gluster\ volume\ \w+ | net\ ads\ \w+ | net\ setlocalsid | ip\ (?:link|address)\ \w+ | systemctl\ [a-z-]+
    | smbcontrol\ \w+\ [a-z-]+
    | (?!(?:add|and|or|with|without|use|raise|longer|reboot|rule|cotdbd)\ ) [a-z][\w-]+\ --?[A-Za-z0-9][\w-]*
    | crm_\w+ | corosync-(?:\w+tool|keygen) | testparm | findmnt | getent | klist | id(?=\ (?:USER|smbuser))
    )(?![\w-])""", re.X)
# In these, a value before the next option is no program
ARGUMENTS = re.compile(r"(crm_(?:attribute|resource|standby) --?[\w-]+)(?:(?: [\w%][\w%-]*)? --?[\w-]+)*")


def commands(text: str) -> set[str]:
    """Each is shortened to its program, and its subcommand or first option."""
    return set(COMMAND.findall(ARGUMENTS.sub(r"\1", text)))
