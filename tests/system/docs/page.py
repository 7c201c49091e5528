# SPDX-License-Identifier: GPL-3.0-or-later
"""page.py: what README and the pages of doc/ say that an admin types: blocks that are indented by four spaces below a
heading. A command of an admin's task stands behind the name of the node where it is typed: "fs1# crm_mon -1"."""
import os
import re

SOURCE = os.path.normpath(os.path.realpath(__file__) + "/../../../..")
PROMPT = re.compile(r"(\w+)# (.*)")


def read(name):
    with open(f"{SOURCE}/{name}") as f:
        return f.read()


def sections(name):
    """{heading: its text}, for both ways to write a heading of the second rank."""
    parts = re.split(r"^(?:## (.+)|(.+)\n-{3,})\n", read(name), flags=re.M)
    return {one or other: text for one, other, text in zip(parts[1::3], parts[2::3], parts[3::3])}


def blocks(text):
    """The indented blocks, each as its lines without the indent."""
    found = re.findall(r"(?:^ {4}.*\n|^\n(?= {4}))+", text, re.M)
    parts = [re.sub("^ {4}", "", block, flags=re.M).strip("\n") for block in found]
    return [part.split("\n") for part in parts if part]


def commands(text):
    """[(node, command)] of a section, in order."""
    return [prompt.groups() for block in blocks(text) for line in block if (prompt := PROMPT.fullmatch(line))]


def table(text, heading):
    """The rows of the table whose first line begins so: each a list of its cells."""
    rows = text[text.index(f"| {heading} "):].split("\n\n")[0].splitlines()[2:]
    return [[cell.strip() for cell in re.split(r"(?<!\\)\|", row)[1:-1]] for row in rows]


def codes(cell):
    """What stands between ` in a cell."""
    return re.findall("`([^`]+)`", cell)
