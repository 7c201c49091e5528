# SPDX-License-Identifier: GPL-3.0-or-later
"""number_rows.py: the rows of lib/number.def"""
import collections
import re
import sys

import page

Row = collections.namedtuple("Row", "heading field type metric help")
ROW = re.compile(r'(\w+)_(?:NUMBER|HISTOGRAM)\((?:\w+, )?(?:"([\w.\[\]]*)", )?(?:(counter|gauge), )?"(\w*)", "(.+)"\)')


def read():
    rows, heading = [], ""
    for line in page.read("lib/number.def").splitlines():
        if found := re.fullmatch(r"/\* ---- (.+) ---- \*/", line):
            heading = found[1]
        elif re.match(r"\w+_(NUMBER|HISTOGRAM)\(", line):
            found = ROW.fullmatch(line) or sys.exit(f"number.def: not a row of one line: {line}")
            owner, field, kind, *rest = found.groups("")
            field = f"databases[].{field}" if owner == "DATABASE" and field else field
            rows.append(Row(heading, field, kind or "histogram", *rest))
    return rows
