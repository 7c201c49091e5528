# SPDX-License-Identifier: GPL-3.0-or-later
"""What `cotdb verify` is asked to do, as tools/cotdb/commands/verify.c hands it over."""
from __future__ import annotations

import subprocess
from dataclasses import dataclass

# As in tools/common/exit.def
EXIT_OK, EXIT_FAILED, EXIT_USAGE, EXIT_UNPROVED = 0, 1, 2, 9

PATIENCE = 4    # times --timeout, for steps of many requests: to list all shares, or to move an address


class Error(Exception):
    """A step cannot be done. The text is a sentence without its full stop."""

    def __init__(self, text: str, code: int = EXIT_FAILED) -> None:
        super().__init__(text)
        self.code = code


@dataclass
class Job:
    user: str | None
    authentication_file: str | None
    address: str | None
    shares: list[str]
    uses_kerberos: bool
    is_failover: bool
    is_confirmed: bool
    is_json: bool
    timeout_ms: int     # for each answer
    socket: str         # the daemon's
    program: str        # cotdb itself
    status: dict        # the daemon's
    nodes: list[dict]   # with their roles, as in the report of health
    authentication_fd: int | None = None    # a copy of authentication_file in UTF-8

    @property
    def timeout_s(self) -> float:
        return self.timeout_ms / 1000

    @property
    def patience_s(self) -> float:
        return self.timeout_s * PATIENCE


def run(argv: list[str], seconds: float) -> str:
    """The output of a program that has to succeed."""
    try:
        done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, timeout=seconds, encoding="utf-8",
                              errors="surrogateescape")
    except subprocess.TimeoutExpired:
        raise Error(f"{argv[0]} has not finished within {seconds:g} s") from None
    except OSError as e:
        raise Error(f"cannot run {argv[0]}: {e.strerror}") from None
    if done.returncode:
        last = done.stderr.strip().rpartition("\n")[2].rstrip(".")
        raise Error(f"{argv[0]} has failed: {last or f'exit code {done.returncode}'}")
    return done.stdout
