# SPDX-License-Identifier: GPL-3.0-or-later
"""other_version.py: a node gets an smbd that says it is of another version, and is the same otherwise."""

# As a package would: other files with the same names, which say another version
UPGRADE = r"""
import os, re, subprocess
output = lambda *argv: subprocess.run(argv, stdout=-1, check=True).stdout
old = output("smbd", "-V").split()[1]
new = old.replace(b"4.", b"9.")
os.makedirs("/run/upgrade", exist_ok=True)
for path in [b"/usr/sbin/smbd", *re.findall(rb"=> (/\S+)", output("ldd", "/usr/sbin/smbd"))]:
    data = open(path, "rb").read()
    if old in data:
        at = b"/run/upgrade/" + os.path.basename(path)
        with open(at, "wb") as f:
            f.write(data.replace(old, new))
        os.chmod(at, 0o755)
        subprocess.run(["mount", "--bind", at, os.path.realpath(path)], check=True)
"""


def pretend_version(c, k):
    """For the next smbd that starts there; that version"""
    c.sh(k, f"python3 - <<'E'\n{UPGRADE}E")
    return version(c, k)


def version(c, k):
    """Debian 13 says the package's, too"""
    return c.sh(k, "smbd -V").split()[1].split("-Debian-")[-1]
