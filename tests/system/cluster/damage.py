# SPDX-License-Identifier: GPL-3.0-or-later
"""Damages a record in a node's volatile database. daemon/common/tdb_header.h describes the file."""
import json
import mmap
import struct

from harness import Cluster

CHAINS, MUTEX_BYTES, FIRST_CHAIN = 36, 64, 172      # in the file's header
KEY_BYTES, MAGIC, KEY = 8, 20, 24                   # in a record
DELETED = 0xFEE1DEAD                                # the magic of a record that libtdb has deleted


def damage(c: Cluster, k: int, db: str, part_of_key: bytes, magic: int = 0) -> None:
    with open(f"{c.host_run(k)}/cotdb/volatile/{db}.{k - 1}", "r+b") as file, mmap.mmap(file.fileno(), 0) as data:
        def word(at: int) -> int:
            return int(struct.unpack_from("<I", data, at)[0])

        base = word(MUTEX_BYTES)
        for chain in range(word(CHAINS)):
            at = base + FIRST_CHAIN + 4 * chain
            while (at := base + word(at)) != base:
                if part_of_key in data[at + KEY:at + KEY + word(at + KEY_BYTES)]:
                    struct.pack_into("<I", data, at + MAGIC, magic)
                    return
    raise LookupError(f"{db} on node{k} has no such record")


def expect_retired(c: Cluster, k: int, why: str, engine_pid: int) -> None:
    """The node is back with new files, and says why"""
    c.wait(f"node{k} has a new engine", lambda: c.active_anew(k, engine_pid), 30)
    c.wait_active()
    events = json.loads(c.run(k, "cotdb events --json").stdout)["events"]
    assert any(e["event"] == "engine-failed" and why in str(e) for e in events), events
