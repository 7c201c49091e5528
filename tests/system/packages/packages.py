# SPDX-License-Identifier: GPL-3.0-or-later
"""packages.py: the Debian packages, made as a user makes them and installed where nothing else of cotdb is.

One fresh Debian builds them from a clone of this repository, with what they declare to need. In another one three nodes
serve SMB with them (serve.py). Then they are removed.

$COTDB_PACKAGES: a folder with packages of that release that are to be tested instead of new ones."""
import contextlib
import glob
import os
import pty
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path[:0] = [HERE + "/../../support", HERE + "/../cluster"]
from debian_root import ENV, DebianRoot, NoRoot                                 # noqa: E402
from harness import SOURCE, expect, expect_equal, say, skip                     # noqa: E402

DATABASES = "/var/lib/cotdb"
APT_INSTALL = "apt-get install -y --no-install-recommends "
READY = os.environ.get("COTDB_PACKAGES")


def sh(root, command, **options):
    """Run a shell command inside: all that it printed; the test ends if it fails."""
    done = root.run(["sh", "-ec", command], stdin=-3, stdout=-1, stderr=-2, text=True, errors="replace", **options)
    if done.returncode:
        sys.exit(f"expected: this works in a Debian {root.release}: {command}\n{done.stdout[-4000:]}")
    return done.stdout


def clone(place):
    git = ["git", "-c", "safe.directory=*"]
    if not shutil.which("git") or subprocess.run([*git, "-C", SOURCE, "rev-parse"], stdout=-3, stderr=-3).returncode:
        skip("packages are made from a clone, and this is no git repository")
    subprocess.run([*git, "clone", "-q", "file://" + SOURCE, place + "/cotdb"], check=True)


def build(release, place):
    """Make the packages in place, by the commands that doc/install.md has."""
    with DebianRoot(release, binds=[(place, "/packages")]) as root:
        make = f"DEB_BUILD_OPTIONS=parallel={os.cpu_count()} dpkg-buildpackage -us -uc -b"
        sh(root, "apt-get update && cd /packages/cotdb && apt-get build-dep -y .")
        say("the packages are being made")
        sh(root, "cd /packages/cotdb && " + make)
        sh(root, APT_INSTALL + "lintian")
        complaints = sh(root, "lintian --pedantic --allow-root --fail-on none /packages/*.changes")
        expect_equal(complaints, "", "lintian has no complaint")


def copy_sandbox(place):
    """The sandbox and what tests use of it, but no source of cotdb."""
    for folder in "tools/sandbox.d", "tests/system/cluster", "tests/system/samba", "tests/system/packages":
        shutil.copytree(f"{SOURCE}/{folder}", f"{place}/{folder}", ignore=shutil.ignore_patterns("*.c", "__pycache__"))
    for name in "sandbox", "install-packages":
        shutil.copy(f"{SOURCE}/tools/{name}", f"{place}/tools")
    os.makedirs(place + "/nothing/usr")         # what the sandbox lays over /usr: the package's files stay


def purge(root, answer):
    """An admin at a terminal purges the package, and answers a question: all that is to be read there"""
    ours, theirs = pty.openpty()
    argv = root.argv(["env", "DEBIAN_FRONTEND=teletype", "apt-get", "purge", "-y", "cotdb"])
    with subprocess.Popen(argv, env=ENV, stdin=theirs, stdout=theirs, stderr=theirs):
        os.close(theirs)
        text = b""
        with contextlib.suppress(OSError):      # nobody has the terminal any more
            while read := os.read(ours, 4096):
                text += read
                if text.endswith(b"[yes/no] "):
                    os.write(ours, answer.encode() + b"\n")
    os.close(ours)
    return text.decode(errors="replace")


def remove(root):
    """With the databases that a node of the cluster had"""
    sh(root, f"cp -a /tmp/databases {DATABASES}")
    sh(root, "apt-get purge -y cotdb")
    expect(sh(root, f"ls {DATABASES}/persistent").count(".tdb."), "a purge that cannot ask keeps the databases")
    left = sh(root, "find /etc /usr /run /var/log -name '*cotdb*' ! -name 'libcotdb*'").split()
    expect_equal(left, [], "and nothing else")
    for answer, is_kept in ("no", True), ("yes", False):
        sh(root, APT_INSTALL + "/packages/cotdb_*.deb")
        if not is_kept:                         # a filesystem of its own cannot be removed, only emptied
            sh(root, f"mv {DATABASES} /tmp/aside; mkdir {DATABASES}; mount -t tmpfs databases {DATABASES}; "
                     f"mv /tmp/aside/* {DATABASES}")
        expect("Delete the databases of cotdb, too?" in purge(root, answer), "a purge asks about the databases")
        expect_equal(sh(root, f"ls -A {DATABASES}") != "", is_kept, f"and does as it is told: {answer}")
        left = sh(root, "dpkg-query --show --showformat='${db:Status-Status}' cotdb 2>/dev/null || true")
        expect(left in ("", "not-installed"), "and ends")


def loads(root):
    """What other programs read finds its way there."""
    sh(root, APT_INSTALL + "bash-completion logrotate zsh")
    offered = sh(root, "bash -c '. /usr/share/bash-completion/bash_completion; __load_completion cotdb; "
                       "COMP_WORDS=(cotdb sta) COMP_CWORD=1; _cotdb; echo $COMPREPLY'")
    expect_equal(offered, "status\n", "bash completes cotdb's commands")
    sh(root, "zsh -fec 'autoload -U compinit; compinit -D; [[ $_comps[cotdb] = _cotdb ]]; autoload +X _cotdb'")
    sh(root, "echo x >/var/log/cotdb.log")
    told = sh(root, "logrotate --debug --force /etc/logrotate.d/cotdb")
    expect("rotating log /var/log/cotdb.log" in told and "error" not in told, "logrotate takes the log file")


def install(release, place):
    copy_sandbox(place + "/sandbox")
    with DebianRoot(release, binds=[(place, "/packages")]) as root:
        sh(root, "apt-get update")
        sh(root, APT_INSTALL + "--reinstall /packages/cotdb_*.deb /packages/libcotdb1_*.deb")
        loads(root)
        say(sh(root, "/packages/cotdb/debian/tests/programs").strip())
        sh(root, "/packages/sandbox/tools/install-packages sandbox samba")
        # systemd-tmpfiles makes it at boot; without it ocf:heartbeat:Filesystem 4.12 finds no bind mount
        sh(root, "[ -e /etc/mtab ] || ln -s ../proc/self/mounts /etc/mtab")
        sh(root, "SANDBOX_DIR=/tmp/sandbox SANDBOX_INST=/packages/sandbox/nothing "
                 "/packages/sandbox/tests/system/packages/serve.py /tmp/databases >/tmp/serve.log 2>&1 || "
                 "{ tail -n 60 /tmp/serve.log; exit 1; }")
        say(sh(root, "cat /tmp/serve.log").strip())
        remove(root)
        sh(root, APT_INSTALL + "gcc libc6-dev pkgconf /packages/libcotdb-dev_*.deb")
        sh(root, "/packages/cotdb/debian/tests/library")
        say("a client is built with libcotdb-dev")


def main(release):
    with tempfile.TemporaryDirectory(prefix="cotdb-packages-") as place:
        os.chmod(place, 0o755)      # apt reads as a user of its own
        try:
            clone(place)
            if READY:
                for package in glob.glob(READY + "/*.deb"):
                    shutil.copy(package, place)
            else:
                build(release, place)
            install(release, place)
        except NoRoot as e:
            skip(str(e))
