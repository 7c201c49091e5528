# SPDX-License-Identifier: GPL-3.0-or-later
"""smb_servers.py: the servers that smb-plain compares, each in a process and a sandbox of its own"""
import json
import os
import shlex
import subprocess
import sys
import time
from typing import NoReturn

import smbd
from base import SOURCE, until
from loads import Counts, Desktops, Traffic

TOOL = SOURCE + "/tools/sandbox"


class Server:
    def __init__(self, directory: str, kind: str, nodes: int, installed: str, options: list[str]) -> None:
        """Begins to start it. It is named after its directory. kind and options are those of smb.py."""
        self.name, self.directory = os.path.basename(directory), directory
        numbers = [1] * nodes if kind == "plain" else list(range(1, nodes + 1))     # where each client goes
        self.nodes = [f"node{k}" for k in sorted(set(numbers))]
        self.addresses = [f"10.77.0.{k}" for k in numbers]
        self.kind = kind
        self.desktops: Desktops | None = None
        os.mkdir(directory)
        self.env = {**os.environ, "SANDBOX_DIR": directory + "/sandbox", "TMPDIR": directory, "SANDBOX_INST": installed}
        self.conf = smbd.write_client(directory)
        self.proc = subprocess.Popen([SOURCE + "/tests/system/samba/smb.py", kind, str(nodes), *options], env=self.env,
                                     stdin=-1, stdout=-1, text=True)

    def wait_serving(self) -> None:
        if "serving\n" not in self.proc.stdout:
            self.fail("did not start")

    def end(self) -> None:
        if self.desktops:
            self.desktops.end()
        self.proc.communicate(timeout=300)
        if self.proc.returncode:    # smb.py leaves a sandbox that has failed
            self.sandbox("down")

    def fail(self, output: str) -> NoReturn:
        sys.exit(f"smb-plain: {self.name}: {output[-2000:]}")

    def sandbox(self, *args: str) -> str:
        done = subprocess.run([TOOL, *args], env=self.env, stdin=-3, stdout=-1, stderr=-2, text=True, timeout=120)
        if done.returncode:
            self.fail(done.stdout)
        return done.stdout

    def on_all(self, command: str) -> list[str]:
        return [self.sandbox("exec", node, "sh", "-c", command) for node in self.nodes]

    def stop(self, program: str) -> None:
        self.on_all(f"start-stop-daemon --stop --retry 30 --pidfile /run/samba/{program}.pid")

    def configure(self, lines: str) -> None:
        """Adds them to smb.conf. They hold for new connections."""
        self.on_all(f"printf %s {shlex.quote(lines)} >>/etc/samba/smb.conf")

    def start_smbd(self) -> None:
        self.on_all("smbd -D && until ss -Hltn sport = 445 | grep -q .; do sleep 0.1; done")

    def keep_desktops(self, count: int) -> None:
        """They stay from round to round, since a thousand logins take long."""
        if count and not self.desktops:
            self.desktops = Desktops([TOOL, "client"], smbd.CREDENTIALS, smbd.SHARE, self.addresses, self.env)
        if self.desktops:
            self.desktops.ask("keep", count)

    def reconnect_desktops(self) -> tuple[float, str]:
        """Those of the last node lose their connections, and come back on the others. Returns the seconds until all are
        back, and other users' longest waits, also while their former processes end."""
        def processes() -> int:
            return int(self.sandbox("exec", self.nodes[-1], "sh", "-c", "pgrep -c -P $(cat /run/samba/smbd.pid)"))

        before = processes()
        self.desktops.ask("watch")
        begin = time.monotonic()
        self.desktops.ask("cut")
        moved = self.desktops.ask("come_back")
        seconds = time.monotonic() - begin
        until(lambda: processes() <= before - moved, 120, "end of the lost sessions' processes", 0.5)
        return seconds, self.desktops.ask("longest_waits")

    def traffic(self) -> Traffic:
        return Traffic.of(self.on_all, self.kind == "ctdbd")

    def counts(self) -> Counts:
        return Counts.of(map(json.loads, self.on_all("cotdb status --output-as=json")))
