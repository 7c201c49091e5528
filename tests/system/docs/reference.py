# SPDX-License-Identifier: GPL-3.0-or-later
"""reference.py: the names of doc/reference.md, in the words that `cotdb help NAME` prints (tools/cotdb/reference)."""
import ast
import re
import sys
import textwrap

import page

COMMANDS = {"reason": "status", "problem": "health", "finding": "check", "event": "events"}
KINDS = {"WAIT": "waiting may help", "FINAL": "waiting does not help"}


def rows(path, macro):
    """Each row as its columns"""
    return [[ast.literal_eval(cell) if cell[0] == '"' else cell for cell in re.findall(r'"(?:\\.|[^"\\])*"|\w+', row)]
            for row in re.findall(rf"^{macro}\((.*)\)$", page.read(path), re.M)]


def table_rows():
    """(table, name, remark, meaning, affected, fix, command)"""
    for _, name, kind, ocf, text in rows("lib/reason.def", "REASON"):
        yield "reason", name, f"{KINDS[kind]}; OCF exit code {ocf}" if ocf != "0" else "", text, "", "", ""
    for _, name, severity, *texts in rows("tools/cotdb/health/problems.def", "PROBLEM"):
        yield "problem", name, severity.lower(), *texts
    for _, name, severity, _, *texts in rows("lib/cib/cib_rules.def", "CIB_RULE"):
        yield "finding", name, severity.lower() + "; keeps a node from serving", *texts, ""
    for _, name, severity, *texts in rows("tools/check/rules.def", "CHECK_RULE"):
        yield "finding", name, severity.lower(), *texts, ""
    for _, name, severity, _, _, text in rows("lib/event.def", "EVENT"):
        yield "event", name, severity, text, "", "", ""


def entries():
    """[(table, name, remark, {label: text})]"""
    notes = {(table, name): rest for table, name, *rest in rows("tools/cotdb/reference/notes.def", "NOTE")}
    found = []
    for table, name, remark, meaning, affected, fix, command in table_rows():
        details, noted_fix = notes.pop((table, name), ("", ""))
        if bool(noted_fix) != (table == "reason"):
            sys.exit(f"notes.def: each reason needs a fix here, and nothing else may have one: {table} {name}")
        found.append((table, name, remark, {"Meaning": meaning, "Affects": affected, "Details": details,
                                            "Fix": fix or noted_fix, "Run": command and f"`{command}`"}))
    if notes:
        sys.exit(f"notes.def: no table has {list(notes)}")
    return found


def markdown(text):
    parts = text.split("`")
    parts[::2] = [re.sub(r"(?:doc/)?([\w-]+\.md)\b", r"[\g<0>](\1)", re.sub(r"[*<\\]", r"\\\g<0>", part))
                  for part in parts[::2]]
    return "`".join(parts)


def wrap(text, first="", rest=""):
    return textwrap.wrap(text, 120, initial_indent=first, subsequent_indent=rest, break_on_hyphens=False,
                         break_long_words=False)


def index(table):
    return wrap(", ".join(sorted(f"[{name}](#{name})" for its, name, _, _ in entries() if its == table)))


def names():
    """A heading for each name, which is its anchor"""
    lines, last = [], None
    for table, name, remark, items in sorted(entries(), key=lambda entry: entry[1]):
        lines += ["", f"### {name}"] if name != last else []
        lines += ["", f"{table.capitalize()} in `cotdb {COMMANDS[table]}`" + (remark and f" ({remark})"), ""]
        for label, text in items.items():
            if text:
                first, *more = markdown(text).split("\n")
                lines += wrap(f"{label}: {first}", "* ", "  ")
                lines += [line for paragraph in more for line in wrap(paragraph, "  ", "  ")]
        last = name
    return lines[1:]


def tables():
    return {"names": names(), **{table + "s": index(table) for table in COMMANDS}}
