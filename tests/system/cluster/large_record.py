# SPDX-License-Identifier: GPL-3.0-or-later
"""large_record.py: a record like that of a directory which 900 users have open."""
import random

from harness import expect


class LargeRecord:
    def __init__(self, c, db):
        self.c, self.db, self.random = c, db, random.Random(1)
        self.entries = [self.entry() for _ in range(900)]
        self.written = ""

    def entry(self):
        return f"{self.random.getrandbits(520):0130x}"

    def visit(self, *numbers):
        """Each node in turn finds what the one before has written, and replaces ten entries."""
        for k in numbers:
            self.c.sh(k, f"ctdb attach {self.db}")
            if self.written:
                expect(self.c.readkey(k, self.db, "large") == self.written, f"node{k} reads the large record intact")
            for _ in range(10):
                self.entries[self.random.randrange(len(self.entries))] = self.entry()
            self.written = ",".join(sorted(self.entries))
            self.c.shared_file("large-record").write_text(self.written)
            self.c.sh(k, f'ctdb writekey {self.db} large "$(cat /clusterfs/large-record)"')
