# SPDX-License-Identifier: GPL-3.0-or-later
"""backup.py: files as ctdb backupdb writes them"""
import struct


def backup(name, db_id, rows):
    """Of a persistent database with these records, {key: value}: tools/cotdb/db/backup_file.c tells the format."""
    rows = {**rows, b"__db_sequence_number__\0": struct.pack("<Q", 1)}
    body = b"".join(struct.pack("<4I", 40 + len(k) + len(v), 0, len(k), 24 + len(v)) + k +
                    struct.pack("<Q4I", 1, 0, 0, 0, 0) + v for k, v in rows.items())
    return (struct.pack("<5Q64s", 3, 0, 1, 1, len(rows), name.encode()) +
            struct.pack("<IIQ", db_id, len(rows), len(body)) + body)
