# SPDX-License-Identifier: GPL-3.0-or-later
"""in_release.py: programs of this checkout inside a Debian of another release (debian_root.py).

It has a copy of the checkout, at the same path, so that what autoconf and make write for one release does not meet
the other's. The copy stays in build-RELEASE/ and has its build directory in itself: the next run builds only what has
changed. A release and its backports have one copy: they differ only in Samba.
"""
import fcntl
import os
import shutil
import signal
import subprocess
import sys

from debian_root import ENV, DebianRoot, NoRoot, stable

SOURCE = os.path.normpath(os.path.realpath(__file__) + "/../../..")
PASSED = "CI", "TERM", "TESTS_LOGS", "TESTS_OUTER_LOGS"     # environment that holds inside, too
GROUPS = ["build", "sandbox", "tests"]  # of packages: what tests/run needs
NOT_RUN = 77


def sources():
    """The files of the checkout, without what was built from them."""
    git = ["git", "-c", "safe.directory=*", "-C", SOURCE, "ls-files", "-z", "--cached", "--others",
           "--exclude-standard"]
    if os.path.exists(SOURCE + "/.git") and shutil.which("git"):
        names = subprocess.run(git, stdout=-1, check=True).stdout.decode().split("\0")
        return {n for n in names if os.path.isfile(f"{SOURCE}/{n}")}
    found = set()       # a released archive
    for directory, directories, files in os.walk(SOURCE):
        directories[:] = [d for d in directories
                          if directory != SOURCE or d == "build-aux" or not d.startswith("build")]
        found.update(os.path.relpath(f"{directory}/{f}", SOURCE) for f in files)
    return found


def is_same(a, b):
    try:
        a, b = os.stat(a), os.stat(b)
    except FileNotFoundError:
        return False
    return (a.st_mtime_ns, a.st_size, a.st_mode) == (b.st_mtime_ns, b.st_size, b.st_mode)


def copy_sources(copy):
    """Bring the copy up to date. Times are kept: make goes by them."""
    os.makedirs(copy, exist_ok=True)
    listing = copy + "/.copied"
    with open(listing, "a+") as f:
        fcntl.flock(f, fcntl.LOCK_EX)
        f.seek(0)
        before, now = set(f.read().split("\0")) - {""}, sources()
        for name in before - now:
            if os.path.exists(f"{copy}/{name}"):
                os.remove(f"{copy}/{name}")
        for name in now:
            if not is_same(f"{SOURCE}/{name}", f"{copy}/{name}"):
                os.makedirs(os.path.dirname(f"{copy}/{name}"), exist_ok=True)
                shutil.copy2(f"{SOURCE}/{name}", f"{copy}/{name}")
        f.truncate(0)
        f.write("\0".join(sorted(now)))


def run(release, groups, argv, binds=()):
    """Run argv in the checkout inside that release, with these groups of packages; its exit code as a shell has it."""
    copy = f"{SOURCE}/build-{stable(release)}"
    env = {**ENV, "IN_DEBIAN_ROOT": release, **{name: os.environ[name] for name in PASSED if name in os.environ}}
    logs = os.environ.get("TESTS_LOGS", "")
    root = DebianRoot(release, groups, [*[(logs, logs)] * os.path.isdir(logs), (copy, SOURCE), *binds])
    copy_sources(copy)
    with root:
        enter = ["sh", "-c", 'cd "$1" && shift && exec "$@"', "sh", SOURCE, *argv]
        child = subprocess.Popen(root.argv(enter), env=env)
        for sig in signal.SIGINT, signal.SIGTERM:
            signal.signal(sig, lambda number, _: child.send_signal(number))
        code = child.wait()
        # A sandbox ends with the root in any case, but would leave its cgroups on this machine
        root.run([SOURCE + "/tools/sandbox", "down"], stdin=-3, stdout=-3)
    return code if code >= 0 else 128 - code


def run_or_say(release, argv, binds=(), groups=GROUPS):
    """As run(), with the packages of the tests. Where there can be no such Debian: says why, and returns NOT_RUN."""
    try:
        return run(release, groups, argv, binds)
    except NoRoot as e:
        print(e)
        return NOT_RUN


def move_to(release, binds=(), groups=GROUPS):
    """This program is run once more, inside that release, and ends with the exit code of that run."""
    sys.exit(run_or_say(release, [os.path.realpath(sys.argv[0]), *sys.argv[1:]], binds, groups))
