# SPDX-License-Identifier: GPL-3.0-or-later
"""release.py: the releases, and how one is built from the repository's history. Tests build only the previous one."""
import atexit
import fcntl
import os
import shutil
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path[:0] = [HERE, HERE + "/../cluster", HERE + "/../chaos", HERE + "/../../support"]
from harness import SOURCE, base, build, say, skip                              # noqa: E402

COMMITS = {"0.1": "46be3a9", "0.2": "ed9de02", "0.3": "67e602b", "0.4": "9b676457", "0.5": "0c339b67",
           "0.6": "7a20e6f8", "0.7": "b663ed2e"}
PREVIOUS = max(COMMITS)             # the one with which today's code shares a cluster
CREW = "tests/system/chaos/crew"    # a program of clients, which is built with that release's libcotdb
CONFIGURE = [*build.CONFIGURE[:4], "CFLAGS=-Og", "--disable-dependency-tracking"]     # built once, and quickly


def git(*words, **options):
    """In the checkout, whoever owns it."""
    return subprocess.run(["git", "-c", "safe.directory=*", "-C", SOURCE, *words], stdin=-3, **options)


def extract(commit, directory):
    """The sources of that commit; ends the test where they are not to be had."""
    if not shutil.which("git") or git("rev-parse", "--git-dir", stdout=-3, stderr=-3).returncode:
        skip(f"release {commit} is built from the repository's history, and this is no git repository")
    if git("cat-file", "-e", commit + "^{commit}", stderr=-3).returncode:
        skip(f"release {commit} is not in this repository's history (a shallow clone: git fetch --unshallow)")
    git("archive", "--format=tar", f"--output={directory}/tar", commit, check=True)
    subprocess.run(["tar", "-x", "-f", "tar"], cwd=directory, check=True)


def installed(version=PREVIOUS):
    """Where that release is installed. Builds it when it is not, and keeps it: that takes minutes."""
    commit, crew = COMMITS[version], CREW if version == PREVIOUS else ""
    inst = f"{build.BUILD}/release-{commit}"
    with open(inst + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(inst):
            begin = time.monotonic()
            with tempfile.TemporaryDirectory(prefix="cotdb-release-") as directory, open(inst + ".log", "w") as log:
                extract(commit, directory)
                say(f"release {commit} is being built")
                make = ["make", f"-j{os.cpu_count() or 1}", f"DESTDIR={inst}.new", f"noinst_PROGRAMS={crew}"]
                shutil.rmtree(inst + ".new", ignore_errors=True)
                build.step("autogen.sh", ["./autogen.sh"], directory, log)
                build.step("configure", ["./configure", *CONFIGURE], directory, log)
                build.step("make install", [*make, "install"], directory, log)
                if crew:
                    shutil.copy(f"{directory}/{crew}", inst + ".new/crew")
            os.rename(inst + ".new", inst)
            say(f"release {commit} is built after {time.monotonic() - begin:.0f} s")
    return inst


def new_release():
    """Where today's code is installed: by tests/run, or now, for this test alone."""
    if build.READY:
        return build.READY
    directory = tempfile.mkdtemp(prefix="cotdb-release-")

    @atexit.register
    def directory_remove():
        if not os.path.exists(base.SANDBOX + "/conf.json"):     # nodes of a test that failed are left, and run it
            shutil.rmtree(directory)
    build.build(directory)
    return directory
