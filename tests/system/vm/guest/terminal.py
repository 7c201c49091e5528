# SPDX-License-Identifier: GPL-3.0-or-later
"""terminal.py COMMAND ANSWER...: runs a shell command at a terminal, and types each answer when it is asked for.

A prompt for a password discards what was typed ahead.
"""
import contextlib
import os
import pty
import re
import sys

command, *answers = sys.argv[1:]
pid, terminal = pty.fork()
if pid == 0:
    os.execlp("env", "env", "NO_COLOR=1", "sh", "-c", command)
unanswered = b""
with contextlib.suppress(OSError):      # nobody has the terminal any more
    while text := os.read(terminal, 4096):
        os.write(1, text)
        unanswered += text
        if re.search(rb"(Password for \w+: |to continue: |SMB password:)$", unanswered):
            os.write(terminal, answers.pop(0).encode() + b"\n")
            unanswered = b""
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))
