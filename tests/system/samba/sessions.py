#!/usr/bin/python3 -EB
# SPDX-License-Identifier: GPL-3.0-or-later
"""sessions.py - a client that keeps many SMB sessions, each of which has a file open

  sessions.py --conf FILE --user NAME%PASSWORD //ADDRESS/SHARE...

Makes as many more as each line of its input says, over the shares in turn, and prints how many seconds that took.
Ends them with its input."""
import argparse
import os
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
from load import OPEN_IF, READ_WRITE, SHARE_ALL, connect                        # noqa: E402


def main():
    a = argparse.ArgumentParser(usage=__doc__)
    a.add_argument("--conf", required=True)
    a.add_argument("--user", required=True)
    a.add_argument("uncs", nargs="+")
    args = a.parse_args()
    kept = []
    for line in sys.stdin:
        begin = time.monotonic()
        for _ in range(int(line)):
            host, share = args.uncs[len(kept) % len(args.uncs)][2:].split("/", 1)
            conn = connect(args, host, share)
            conn.create(f"session.{len(kept)}", DesiredAccess=READ_WRITE, ShareAccess=SHARE_ALL,
                        CreateDisposition=OPEN_IF)
            kept.append(conn)
        print(time.monotonic() - begin, flush=True)


main()
