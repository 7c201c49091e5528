# SPDX-License-Identifier: GPL-3.0-or-later
"""SMB clients outside the nodes that stay connected (smb_client.py), as a demo or a test sees them: what happened to
each, and when."""
import subprocess
import threading
import time

import smbd
from base import HERE, SELF, until


class Client:
    """A client that copies files, is idle, holds a file with a persistent handle, or appends to one, until end()."""

    def __init__(self, conf: str, address: str, is_idle: bool = False, share: str = smbd.SHARE,
                 holds: bool = False, appends_to: str = "") -> None:
        self.events: list[tuple[float, str]] = []       # (time.time(), what it said)
        self.works = "wrote" if holds or appends_to else "looked" if is_idle else "copied"
        self.proc = subprocess.Popen(
            [*SELF, "client", "/usr/bin/python3", "-EB", HERE + "/smb_client.py", "--conf", conf, "--user",
             smbd.CREDENTIALS, *["--idle"] * is_idle, *["--hold"] * holds, "--append", appends_to,
             f"//{address}/{share}"],
            stdin=-1, stdout=-1, text=True)
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        assert self.proc.stdout
        for line in self.proc.stdout:
            when, _, what = line.rstrip("\n").partition(" ")
            self.events.append((float(when), what))

    def times(self, what: str, since: float = 0.0) -> list[float]:
        """The times, from that moment on, at which the client printed a line with this prefix."""
        return [t for t, text in list(self.events) if t >= since and text.startswith(what)]

    def count(self) -> int:
        return len(self.times(self.works))

    def wait_works(self, since: float, seconds: float, times: int = 1) -> float:
        """Waits until the client has worked that many times after that moment, and returns when. Raises
        TimeoutError."""
        until(lambda: len(self.times(self.works, since)) >= times or self.proc.poll() is not None, seconds,
              f"work of a client ({self.events[-1][1] if self.events else 'it says nothing'})")
        return self.times(self.works, since)[times - 1]

    def pause(self, since: float) -> float:
        """The longest time without work that ended after that moment, or has not ended."""
        done = [*self.times(self.works), time.time()]
        return max((b - a for a, b in zip(done, done[1:]) if b >= since), default=time.time() - since)

    def end(self, seconds: float = 60) -> tuple[int, int]:
        """Has the client compare all its files once more. Returns their number, and how often one differed."""
        assert self.proc.stdin
        self.proc.stdin.close()
        self.proc.wait(seconds)
        self.reader.join(seconds)
        ended = [text.split()[1] for _, text in self.events if text.startswith("ended ")]
        return int(ended[0]) if ended else 0, len(self.times("differs"))
