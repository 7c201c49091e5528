# SPDX-License-Identifier: GPL-3.0-or-later
"""bare_machines.py: a sandbox as doc/install.md finds its site after apt: three machines with BMCs, and a domain.

The cluster that the sandbox has made stands for those that Debian starts, and is destroyed by the page."""
import contextlib
import os
import pty
import re
import select
import shlex
import subprocess
import sys
from typing import Any

import bmc
from typist import HOSTS
from directory import Directory
from harness import base, build, say
from setting_up import DISTRIBUTION_CONF

HERE = os.path.dirname(os.path.realpath(__file__))
SILENCE_S = 400
# /root is the host's, so root gets a home in the node
FRESH = f"""set -e
sed -i '/^root:/s|:/root:|:/var/cache/sandbox-home:|' /etc/passwd
rm -f /etc/resolv.conf /etc/krb5.conf /etc/ssh/ssh_host_*
printf '127.0.0.1 localhost\\n127.0.1.1 %s\\n' "$(hostname)" >/etc/hosts
printf 'passwd: files winbind\\ngroup: files winbind\\nshadow: files\\nhosts: files dns\\n' >/etc/nsswitch.conf
printf %s {shlex.quote(DISTRIBUTION_CONF)} >/etc/samba/smb.conf
cp /usr/bin/systemctl /usr/bin/sandbox-systemctl
install {HERE}/systemctl /usr/bin
systemctl enable pcsd
ssh-keygen -A
id sshd || useradd --system sshd
"""
BRICKS = f"mkdir -p /bricks {base.STORE}/$(hostname) && mount --bind {base.STORE}/$(hostname) /bricks"
BOOT = f"""set -e
mkdir -p /run/sshd /var/log/glusterfs; /usr/sbin/sshd -f /dev/null -o UsePAM=yes
if grep -q ' /bricks ' /etc/fstab; then {BRICKS}; fi
systemctl start-enabled
"""


def number(host: str) -> int:
    return HOSTS.index(host) + 1


class Site(Directory):
    def __init__(self) -> None:
        super().__init__(len(HOSTS), "--names", ",".join(HOSTS), "--bare", "--install", "--writable-usr",
                         "--boot-delay", "3600")
        self.stack = contextlib.ExitStack()

    def stop_samba(self) -> None:
        """None runs yet."""

    def configure(self, lines: str) -> None:
        self.bmcs = bmc.Controllers(self.tmp)
        for k, host in enumerate(HOSTS, 1):
            self.stack.enter_context(self.bmcs.running(k, host))
            self.sh(k, FRESH)
            self.services_start(k)

    def __enter__(self) -> "Site":
        build.packages("ipmi", "glusterfs", "sshd")
        return super().__enter__()

    def __exit__(self, *args: Any) -> None:
        self.stack.close()
        super().__exit__(*args)

    def services_start(self, k: int) -> None:
        self.sh(k, BOOT, 120)

    def wait_pcsd(self) -> None:
        sockets = "ss -Htln sport = :2224", "ss -Hxl src '*pcsd-ruby*'"
        self.wait("pcsd listens", lambda: all(self.sh(k, one) for k in self.nodes for one in sockets), 60, 0.5)

    def boot(self, host: str) -> None:
        """The node leaves its firmware, at the earliest when corosync has missed it."""
        other = number(next(name for name in HOSTS if name != host))
        self.wait(f"corosync misses {host}", lambda: host not in self.sh(other, "corosync-quorumtool -l"), 30, 0.5)
        # A fencing by hand may end before that. Pacemaker then fences the node again, while it is in its firmware.
        self.wait_rest("the BMCs are left alone", lambda: (self.settle(other), self.bmcs.switched()), 120, 3)
        self.sandbox("start", host)
        # Until it has its own root, a command there would see the host's files
        own = base.folder(number(host)) + "/root/usr/bin/sandbox-systemctl"
        self.wait(f"{host} has its root", lambda: os.path.exists(own), 60)
        self.services_start(number(host))
        self.sandbox("wait", "--no-daemon", "--timeout", 300)

    def crash(self, host: str) -> None:
        """The node has power, but nothing runs there, and its kernel answers no packet."""
        self.sandbox("client", "ip", "link", "set", f"v{number(host)}", "down")
        self.sandbox("pause", host)

    def at_terminal(self, host: str, command: str, answers: dict[str, str]) -> str:
        """What a command prints, which has to succeed. answers: by the pattern of the prompt."""
        ours, theirs = pty.openpty()
        process = subprocess.Popen(
            base.enter(self.node(number(host)), ["setsid", "--ctty", "--wait", "bash", "-c", "cd; " + command]),
            stdin=theirs, stdout=theirs, stderr=theirs, env={**base.environment(), "NO_COLOR": "1", "TERM": "dumb"})
        os.close(theirs)
        screen, answered, silent_s = "", 0, 0
        while (is_ready := select.select([ours], [], [], 1)[0]) or process.poll() is None:
            silent_s = 0 if is_ready else silent_s + 1
            if silent_s > SILENCE_S:
                sys.exit(f"expected: the command ends, or asks what is known:\n{screen}")
            try:
                screen += os.read(ours, 4096).decode(errors="replace") if is_ready else ""
            except OSError:         # nobody has the terminal any more
                break
            for prompt, answer in answers.items():
                if re.search(f"(?:{prompt}) ?\\Z", screen[answered:]):
                    os.write(ours, answer.encode() + b"\n")
                    answered = len(screen)
        code = process.wait(SILENCE_S)
        os.close(ours)
        screen = "\n".join(line.rpartition("\r")[2] for line in screen.split("\r\n"))
        if screen:
            say(screen.rstrip())
        if code:
            sys.exit(f"expected: it ends with 0, not {code}")
        return screen
