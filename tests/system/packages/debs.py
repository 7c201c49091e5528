# SPDX-License-Identifier: GPL-3.0-or-later
"""debs.py: cotdb's Debian packages, for the tests of the packages and for the virtual machines with systemd.

A fresh Debian with GCC 16 builds them from the files of the tarball, with what they declare to need, by the commands
that doc/packages.md has. That includes `make check`. They are kept until one of the files changes that it may use.

$COTDB_PACKAGES: a directory with packages that are to be tested instead.
"""
import glob
import hashlib
import os
import re
import shutil
import subprocess
import sys

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path[:0] = [HERE + "/../../support", HERE + "/../cluster"]
from debian_root import CACHE, DebianRoot, locked                               # noqa: E402
from harness import SOURCE, expect_equal, say, skip                             # noqa: E402
from build import BUILD                                                         # noqa: E402

APT_INSTALL = "apt-get install -y --no-install-recommends "
# By the build, which takes only C and Python modules from tests/system
UNUSED = re.compile(r"tests/(results|times|support/.*"
                    r"|system/((packages|vm)/.*|.*/((test|long|soak)-[^/.]*|test_\w+\.py)))")


def sh(root: DebianRoot, command: str) -> str:
    """Run a shell command inside: all that it printed; the test ends if it fails."""
    done = root.run(["sh", "-ec", command], stdin=-3, stdout=-1, stderr=-2, text=True, errors="replace")
    if done.returncode:
        sys.exit(f"expected: this works in a Debian {root.release}: {command}\n{done.stdout[-4000:]}")
    return done.stdout


def sources() -> list[str]:
    done = subprocess.run(["git", "-c", "safe.directory=*", "ls-files", "-z"], cwd=SOURCE, capture_output=True,
                          text=True) if shutil.which("git") else None
    if not done or done.returncode:
        skip("packages are made of the files that git knows, and this is no git repository")
    return [name for name in done.stdout.split("\0") if os.path.isfile(f"{SOURCE}/{name}")]


def build(release: str, directory: str) -> None:
    with DebianRoot(release, has_gcc=True) as root:
        place = root.directory + "/tmp"
        subprocess.run(["make", "-s", "-C", BUILD, "distdir", f"distdir={place}/cotdb"], check=True)
        sh(root, "apt-get update && cd /tmp/cotdb && apt-get build-dep -y .")
        say("the packages are being made")
        sh(root, f"cd /tmp/cotdb && DEB_BUILD_OPTIONS=parallel={os.cpu_count()} dpkg-buildpackage -us -uc -b")
        sh(root, APT_INSTALL + "lintian")
        complaints = sh(root, "lintian --pedantic --allow-root --fail-on none /tmp/*.changes")
        expect_equal(complaints, "", "lintian has no complaint")
        sh(root, "mkdir /tmp/made && mv /tmp/*.deb /tmp/made")
        os.rename(place + "/made", directory)


def copy(release: str, to: str) -> None:
    """The packages of the sources as they are, into that directory"""
    def copy_from(directory: str) -> None:
        for package in glob.glob(glob.escape(directory) + "/*.deb"):
            shutil.copy(package, to)

    if ready := os.environ.get("COTDB_PACKAGES"):
        return copy_from(ready)
    digest = hashlib.sha256()
    for name in sources():
        if not UNUSED.fullmatch(name):
            with open(f"{SOURCE}/{name}", "rb") as file:
                digest.update(f"{name} {os.access(file.name, os.X_OK)}".encode() + file.read())
    directory = f"{CACHE}/debs-{release}-{digest.hexdigest()[:16]}"
    os.makedirs(CACHE, exist_ok=True)
    with locked(f"debs-{release}"):
        if not os.path.isdir(directory):
            for old in glob.glob(f"{glob.escape(CACHE)}/debs-{release}-*"):
                shutil.rmtree(old)
            build(release, directory)
        copy_from(directory)
