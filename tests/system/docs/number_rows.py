# SPDX-License-Identifier: GPL-3.0-or-later
"""number_rows.py: the rows of lib/number.def"""
import collections
import re
import sys

import page

Row = collections.namedtuple("Row", "heading field type metric help")
ROW = re.compile(r'(\w+)_NUMBER\((?:\w+, )?(?:"([\w.\[\]]*)", )?(counter|gauge), "(\w*)", "(.+)"\)')


def read():
    rows, heading = [], ""
    for line in page.read("lib/number.def").splitlines():
        if found := re.fullmatch(r"/\* ---- (.+) ---- \*/", line):
            heading = found[1]
        elif re.match(r"\w+_NUMBER\(", line):
            found = ROW.fullmatch(line) or sys.exit(f"number.def: not a row of one line: {line}")
            kind, field, *rest = found.groups("")
            rows.append(Row(heading, f"databases[].{field}" if kind == "DATABASE" and field else field, *rest))
    return rows
