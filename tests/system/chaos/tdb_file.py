# SPDX-License-Identifier: GPL-3.0-or-later
"""tdb_file.py: what the file of a persistent database says, as tdbdump prints it on the node that has it."""
import re
import subprocess

from harness import base

HEADER_SIZE = 24        # in front of each value


def unescape(text):
    return re.sub(rb"\\([0-9A-F]{2})", lambda m: bytes([int(m.group(1), 16)]), text)


def parse(text):
    """{key: header and value}. Of an empty database tdbdump prints nothing"""
    rows = re.findall(rb'^key\((\d+)\) = "(.*)"\ndata\((\d+)\) = "(.*)"$', text, re.M)
    found = {unescape(key): unescape(data) for _, key, _, data in rows}
    sizes = {unescape(key): (int(key_size), int(size)) for key_size, key, size, _ in rows}
    if text.strip() and not text.startswith(b"{\n") or len(re.findall(rb"^key\(", text, re.M)) != len(found) or \
            any((len(key), len(data)) != sizes[key] for key, data in found.items()):
        raise ValueError(f"tdbdump says {text[:300]}")
    return found


def dump(node, pattern):
    """{path: {key: header and value}} of all files of a node (a row of request("status")) of this name. tdbdump
    takes no locks, and is too slow to finish between two commits: so it reads a copy during which the file did not
    change. It refuses one that a transaction was being written to: then another is made."""
    command = (f'copy=/tmp/dump.$$; for f in {pattern}; do [ ! -e "$f" ] || {{ echo "FILE $f"; n=0; '
               'until out=$({ cp "$f" $copy && cmp "$f" $copy && tdbdump $copy; } 2>&1) || [ $((n += 1)) = 100 ]; '
               'do sleep 0.05; done; printf "%s\\n" "$out"; }; done; rm -f $copy')
    out = subprocess.run(base.enter(node, ["sh", "-c", command]), stdin=-3, stdout=-1, check=True, timeout=60).stdout
    parts = re.split(rb"^FILE (.*)\n", out, flags=re.M)
    return {path.decode(): parse(text) for path, text in zip(parts[1::2], parts[2::2])}
