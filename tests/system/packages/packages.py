# SPDX-License-Identifier: GPL-3.0-or-later
"""packages.py: the Debian packages (debs.py), installed where nothing else of cotdb is.

In a fresh Debian three nodes serve SMB with them (serve.py). Then they are removed."""
import contextlib
import os
import pty
import shutil
import subprocess
import tempfile

import debs
from debs import APT_INSTALL, sh
from debian_root import ENV, DebianRoot, NoRoot     # debs.py knows the way to these two
from harness import SOURCE, expect, expect_equal, say, skip

DATABASES = "/var/lib/cotdb"


def copy_sandbox(place):
    """The sandbox and what tests use of it, but no source of cotdb."""
    for directory in ("tools/sandbox.d", "doc/examples", "debian/tests",
                      *(f"tests/system/{x}" for x in ("cluster", "samba", "packages"))):
        shutil.copytree(f"{SOURCE}/{directory}", f"{place}/{directory}",
                        ignore=shutil.ignore_patterns("*.c", "__pycache__"))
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
    output = sh(root, "logrotate --debug --force /etc/logrotate.d/cotdb")
    expect("rotating log /var/log/cotdb.log" in output and "error" not in output, "logrotate takes the log file")


def install(release, place):
    copy_sandbox(place + "/sandbox")
    with DebianRoot(release, binds=[(place, "/packages")]) as root:
        sh(root, "apt-get update")
        sh(root, APT_INSTALL + "--reinstall /packages/cotdb_*.deb /packages/libcotdb1_*.deb")
        expect("engine_sockets" in sh(root, "dpkg-query --control-show cotdb preinst"), "it asks a running daemon")
        loads(root)
        say(sh(root, "/packages/sandbox/debian/tests/programs").strip())
        sh(root, "/packages/sandbox/tools/install-packages sandbox samba")
        # systemd-tmpfiles makes it at boot; without it ocf:heartbeat:Filesystem 4.12 finds no bind mount
        sh(root, "[ -e /etc/mtab ] || ln -s ../proc/self/mounts /etc/mtab")
        sh(root, "SANDBOX_DIR=/tmp/sandbox SANDBOX_INST=/packages/sandbox/nothing "
                 "/packages/sandbox/tests/system/packages/serve.py /tmp/databases >/tmp/serve.log 2>&1 || "
                 "{ tail -n 60 /tmp/serve.log; exit 1; }")
        say(sh(root, "cat /tmp/serve.log").strip())
        remove(root)
        sh(root, APT_INSTALL + "gcc libc6-dev pkgconf /packages/libcotdb-dev_*.deb")
        sh(root, "/packages/sandbox/debian/tests/library")
        say("a client is built with libcotdb-dev")


def main(release):
    with tempfile.TemporaryDirectory(prefix="cotdb-packages-") as place:
        os.chmod(place, 0o755)      # apt reads as a user of its own
        try:
            debs.copy(release, place)
            install(release, place)
        except NoRoot as e:
            skip(str(e))
