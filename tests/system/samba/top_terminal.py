# SPDX-License-Identifier: GPL-3.0-or-later
"""top_terminal.py: `cotdb top` on a pseudo-terminal, and the clients that it is to find"""
import contextlib
import fcntl
import os
import re
import select
import struct
import subprocess
import sys
import termios

from harness import TOOL
import base

HOT = "reports/Überblick 2026.xlsx"


@contextlib.contextmanager
def hot_clients(clients, hot):
    program = os.path.dirname(os.path.realpath(__file__)) + "/hot_clients.py"
    with subprocess.Popen([TOOL, "client", sys.executable, "-B", program, str(clients), str(hot)],
                          stdin=-1, stdout=-1, text=True) as load:
        assert load.stdout.readline() == "busy\n"
        yield
        assert load.poll() is None, load.stdout.read()


class Terminal:
    def __init__(self, c, k, rows=24, columns=100):
        self.fd, self.tty = os.openpty()
        self.mode, self.output = termios.tcgetattr(self.tty), b""
        self.resize(rows, columns)
        self.top = subprocess.Popen(base.enter(c.node(k), ["setsid", "--ctty", "--wait", "cotdb", "top"]),
                                    stdin=self.tty, stdout=self.tty, stderr=self.tty,
                                    env={**base.environment(), "TERM": "xterm"})

    def resize(self, rows, columns):
        fcntl.ioctl(self.fd, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))

    def read(self):
        while select.select([self.fd], [], [], 0.02)[0]:
            self.output += os.read(self.fd, 65536)
        return self.output.decode(errors="replace")

    def lines(self):
        """Of the last frame"""
        frame = self.read().rpartition("\033[1;1H")[2]
        return [re.sub(r"\033\[[\d?]*[a-zA-Z]", "", line) for line in re.split(r"\033\[\d+;1H", frame)]

    def first_record(self):
        return next((line for line in self.lines() if re.match(r" +\d+ moves/s", line)), "")

    def quit(self, key):
        assert termios.tcgetattr(self.tty) != self.mode
        os.write(self.fd, key)
        self.read()
        assert self.top.wait(30) == 0
        assert self.read().endswith("\033[?7h\033[?25h\033[?1049l"), "the screen is restored"
        assert termios.tcgetattr(self.tty) == self.mode, "and so is the keyboard"
        os.close(self.fd)
        os.close(self.tty)
