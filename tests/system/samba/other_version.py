# SPDX-License-Identifier: GPL-3.0-or-later
"""other_version.py: a node gets an smbd that says it is of another version, and is the same otherwise."""
import json

# As a package would: other files with the same names, which say another version. smbd comes last, because
# cotdb-watch notices an installation by that file.
UPGRADE = r"""
import os, re, subprocess, sys, tempfile
output = lambda *argv: subprocess.run(argv, stdout=-1, check=True).stdout
old = output("smbd", "-V").split()[1]
new = old.replace(b"4.", b"9.")
if "build" in sys.argv:
    new = old[:-1] + bytes([max(old[-1] + 1, ord("a"))])
directory = tempfile.mkdtemp(prefix=b"upgrade-", dir=b"/run")
for path in [*re.findall(rb"=> (/\S+)", output("ldd", "/usr/sbin/smbd")), b"/usr/sbin/smbd"]:
    data = open(path, "rb").read()
    if old in data or path == b"/usr/sbin/smbd":
        at = os.path.realpath(path) + b".new" if "lasting" in sys.argv else directory + b"/" + os.path.basename(path)
        with open(at, "wb") as f:
            f.write(data.replace(old, new))
        os.chmod(at, 0o755)
        if "lasting" in sys.argv:
            os.rename(at, os.path.realpath(path))
        else:
            subprocess.run(["mount", "--bind", at, os.path.realpath(path)], check=True)
"""


def pretend_version(c, k):
    """For the next smbd that starts there; that version"""
    c.sh(k, f"python3 - <<'E'\n{UPGRADE}E")
    return version(c, k)


def pretend_build(c, k):
    """The same within one release. Each call makes a further build."""
    c.sh(k, f"python3 - build <<'E'\n{UPGRADE}E")


def install_build(c, k):
    """The same, but it outlasts a reboot. The sandbox needs --writable-usr."""
    c.sh(k, f"python3 - build lasting <<'E'\n{UPGRADE}E")


def expect_updated(c, *nodes):
    """These nodes run the installed Samba, and nothing has failed on the way"""
    for k in nodes:
        assert json.loads(c.sh(k, "cotdb --json status"))["samba"]["version"] == c.sh(k, "smbd -V").split()[1]
    assert (c.failures(1), c.fencings()) == ([], [])


def version(c, k):
    """Debian 13 says the package's, too"""
    return c.sh(k, "smbd -V").split()[1].split("-Debian-")[-1]
