# SPDX-License-Identifier: GPL-3.0-or-later
"""samba_packages.py: another Samba is installed on a node that serves. The sandbox needs --writable-usr."""
import subprocess

from harness import base
from other_version import version

INSTALLED = r"""dpkg-query -W -f '${db:Status-Status} ${source:Package} ${Package}\n' |
                sed -n 's/^installed samba //p'"""

# As in a real build, the symbols of the private libraries get another version. Both names have the same ELF hash.
REBUILD = r"""
import os, re, subprocess, sys
old = re.search(rb"[\d.]+-\w", subprocess.check_output(["smbd", "-V"]))[0]
new = old[:-3] + (b"8" if old[-3:-2] == b"9" else b"9") + old[-2:]
for path in sys.stdin.read().splitlines():
    if path.startswith(("/usr/lib/x86", "/usr/lib/aarch", "/usr/libexec", "/usr/bin", "/usr/sbin")) \
            and os.path.isfile(path) and not os.path.islink(path) and b"SAMBA_4." in (data := open(path, "rb").read()):
        with open(path + ".new", "wb") as f:
            f.write(data.replace(b"SAMBA_4.", b"SAMBBO4.").replace(old, new).replace(b"-" + old[:-2], b"-" + new[:-2]))
        os.chmod(path + ".new", 0o755)
        os.rename(path + ".new", path)
"""


def install_rebuilt(c, k):
    """A made-up build of the same release, whose modules do not fit the running programs. Returns its version."""
    c.sh(k, f"cat >/run/rebuild.py <<'E'\n{REBUILD}E\n"
            f"dpkg -L $({INSTALLED} | grep -v testsuite) | python3 -ES /run/rebuild.py", 200)
    return version(c, k)


def output(command):
    return subprocess.check_output(["sh", "-ec", command], text=True)


class Archive:
    """Debian's packages. Only for use inside debian_root.py, because it changes the sources of apt. The nodes have no
    way to the mirror, so all is downloaded before they boot."""

    def __init__(self, release):
        mirror = base.read("/etc/apt/sources.list").split()[1].rstrip("/")
        self.release, self.packages = release, output(INSTALLED).split()
        base.write("/etc/apt/sources.list.d/samba.list",
                   f"deb {mirror}-security {release}-security main\ndeb {mirror} {release}-backports main\n")
        subprocess.run(["apt-get", "-q", "update"], check=False)     # some mirrors have no security archive

    def other_build(self):
        """A suite of this release with another Samba than the installed one. A point release may leave none."""
        installed = output("dpkg-query -W -f '${Version}' samba")
        rows = [line.split() for line in output("apt-cache madison samba").splitlines()]
        suites = [row[5].partition("/")[0] for row in rows if row[2] != installed]
        return next((suite for suite in suites if suite in (self.release, self.release + "-security")), None)

    def download(self, suite):
        """Returns the command that installs them"""
        command = f"apt-get -q -y --allow-downgrades -t {suite} install " + " ".join(
            f"{package}/{suite}" for package in self.packages)
        output(command + " --download-only")
        return f"DEBIAN_FRONTEND=noninteractive {command} -o Dpkg::Options::=--force-confold --no-download 2>&1"
