# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings as the manual prints them, so that a sandbox runs what users read."""
import re
import textwrap

from base import SOURCE, die, read


def block(words: str, page: str = "doc/filesystems.md") -> str:
    """The one indented block of the page that contains these words."""
    blocks = re.findall(r"(?<=\n\n)(?:    .*\n|\n(?=    ))+", read(f"{SOURCE}/{page}"))
    found = [text for text in blocks if words in text]
    if len(found) != 1:
        die(f"{page} has {len(found)} blocks with {words!r}, and the sandbox needs exactly one")
    return textwrap.dedent(found[0])
