# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings as the manual prints them, so that a sandbox runs what users read."""
import json
import re
import textwrap

import used
from base import SOURCE, die, read


def blocks(page_text: str, words: str) -> list[str]:
    return [text for text in re.findall(r"(?<=\n\n)(?:    .*\n|\n(?=    ))+", page_text) if words in text]


def block(words: str, page: str = "doc/filesystems.md") -> str:
    """The one indented block of the page that contains these words."""
    used.note("block", json.dumps([page, words]))
    found = blocks(read(f"{SOURCE}/{page}"), words)
    if len(found) != 1:
        die(f"{page} has {len(found)} blocks with {words!r}, and the sandbox needs exactly one")
    return textwrap.dedent(found[0])
