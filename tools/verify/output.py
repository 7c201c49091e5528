# SPDX-License-Identifier: GPL-3.0-or-later
"""The progress bar and the report. They follow tools/common/progress.h, clean.h and colour.h."""
from __future__ import annotations

import json
import os
import sys
import textwrap
from typing import TextIO

from .findings import FAILED, NOTE, UNKNOWN

TESTS = {
    "list": "connect, and list files",
    "write": "create, write and read a file",
    "exclusive_open": "an exclusive open is refused",
    "byte_range_lock": "a byte-range lock is refused",
    "oplock_break": "an oplock is broken",
    "counter": "a counter under a lock loses nothing",
}
PASSED, NOT_TESTED = "passed", "not-tested"
COLOURS = {"ok": "32", UNKNOWN: "33", FAILED: "1;31", NOTE: "0"}
VERDICTS = {"ok": "users can work.", UNKNOWN: "nothing has failed, but not everything could be tested.",
            FAILED: "users cannot work safely."}
SHARES_NAMED = 5    # in a finding; the JSON has all


def clean(text: str) -> str:
    return "".join(c if c.isprintable() else "?" for c in text)


def is_terminal(out: TextIO) -> bool:
    return out.isatty() and os.environ.get("TERM", "dumb") != "dumb"


def columns(out: TextIO) -> int:
    return out.isatty() and os.get_terminal_size(out.fileno()).columns or 80


class Progress:
    def __init__(self, is_json: bool) -> None:
        self.is_shown = not is_json and is_terminal(sys.stderr)

    def show(self, what: str, done: int = 0, total: int = 0) -> None:
        bar = f" [{'#' * (20 * done // total):20}] {done}/{total}" if total else ""
        self.draw((clean(what) + bar)[:columns(sys.stderr) - 1])

    def clear(self) -> None:
        self.draw("")

    def draw(self, line: str) -> None:
        if self.is_shown:
            print(f"\r{line}\033[K", end="", file=sys.stderr, flush=True)


def counted(n: int, one: str, several: str) -> str:
    return f"{n} {one if n == 1 else several}"


def paragraph(text: str, indent: str = "", severity: str | None = None) -> None:
    """The text is wrapped only for a terminal. A severity is put in front."""
    label = severity.upper() + ":" if severity else ""
    text = indent + f"{label} {clean(text)}".lstrip()
    if sys.stdout.isatty():
        text = textwrap.fill(text, max(columns(sys.stdout) - 1, 20), subsequent_indent=indent + "  ",
                             break_long_words=False, break_on_hyphens=False)
    if severity and is_terminal(sys.stdout) and not os.environ.get("NO_COLOR"):
        text = text.replace(label, f"\033[{COLOURS[severity]}m{label}\033[0m", 1)
    print(text)


def routes_text(routes: list[dict], kind: str, several: str) -> str:
    usable = [route["is_usable"] for route in routes if route["kind"] == kind]
    return f"{sum(usable)} of " * (not all(usable)) + counted(len(usable), kind, several)


def failover_print(move: dict) -> None:
    paragraph(f"{move['address']} has moved from {move['from']} to {move['to']}. "
              f"The client waited {move['waited_ms'] / 1000:.2f} s.")
    if move["kept_connections"]:
        paragraph(f"{counted(move['kept_connections'], 'connection has', 'connections have')} stayed on "
                  f"{move['from']}.")
    if move["transferred_bytes"]:
        paragraph(f"{move['transferred_bytes'] >> 20} MiB have passed each way through a kept connection, so the "
                  "network allows keep_connections.")
    if move["now_on"] != move["to"]:
        paragraph(f"Pacemaker has then moved it to {move['now_on']}, as its configuration prefers.")
    print()


def text_print(report: dict) -> None:
    shares, routes = report["shares"], report["routes"]
    paragraph(f"Tested {counted(len(shares), 'share', 'shares')} as {report['user']}, through "
              f"{routes_text(routes, 'node', 'nodes')} and {routes_text(routes, 'address', 'addresses')}.")
    print()
    if shares:
        print(f"{'TEST':38}PASSED  FAILED  NOT TESTED")
        for test, title in TESTS.items():
            results = [share["tests"][test] for share in shares]
            print(f"{title:38}{results.count(PASSED):<8}{results.count(FAILED):<8}{results.count(NOT_TESTED)}")
        print()
    if report["failover"]:
        failover_print(report["failover"])
    for one in report["findings"]:
        names = "".join(f"[{name}] " for name in one["shares"][:SHARES_NAMED])
        more = len(one["shares"]) - SHARES_NAMED
        paragraph(names + f"and {more} more: " * (more > 0) + f"{one['text']} ({one['name']})", "", one["severity"])
        if one["fix"]:
            advice, *commands = one["fix"].split("\n")
            paragraph("Fix: " + advice, "  ")
            for command in commands:        # not wrapped, so that it can be pasted
                print("      " + clean(command))
        print()
    paragraph(VERDICTS[report["result"]], "", report["result"])


def json_print(answer: dict) -> None:
    """Bytes that are not UTF-8 become '?'."""
    sys.stdout.buffer.write(json.dumps(answer, indent=2, ensure_ascii=False).encode("utf-8", "replace") + b"\n")
