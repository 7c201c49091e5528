# SPDX-License-Identifier: GPL-3.0-or-later
"""debian_root.py: Debian systems of a release of one's choice, to run programs in on this machine.

    with DebianRoot("trixie") as root:          # fresh: a minimal system with apt
        root.run(["apt-get", "install", "-y", "samba"], check=True)
    with DebianRoot("bookworm", ["build", "sandbox"]) as root:      # with these groups of tools/install-packages
    with DebianRoot(BACKPORTS, ["sandbox", "samba"]) as root:       # trixie, with the Samba of its backports

What is done in one is gone when it ends, processes included, and any number can be there at once: each is an
overlay (overlayfs) above a base system that is made once and kept in /var/cache/cotdb-tests, or $COTDB_ROOTS, and
so are the packages. The directory may be deleted when nothing runs. The network, /dev and /sys are the machine's own.

The stable releases have older compilers than cotdb needs. So a root that builds it also has the GCC of
tools/install-gcc, in /usr/local. Unstable builds with its own GCC.

Nothing is changed from outside in the layers of a root that runs: Linux calls the result undefined
(Documentation/filesystems/overlayfs.rst, "Changes to underlying filesystems"). So each has links to the packages.

A root is the / of a mount namespace, not a chroot: who enters a sandbox's node from a chroot and leaves it again
would be back in the machine's own files. It has no init, so nothing that packages install is started by it.
"""
import contextlib
import fcntl
import glob
import hashlib
import os
import shutil
import subprocess
import tempfile
from collections.abc import Callable

HERE = os.path.dirname(os.path.realpath(__file__))
INSTALL = os.path.normpath(HERE + "/../../tools/install-packages")
INSTALL_GCC = os.path.normpath(HERE + "/../../tools/install-gcc")
CACHE = os.path.abspath(os.environ.get("COTDB_ROOTS") or "/var/cache/cotdb-tests")
RELEASES = ["bookworm", "trixie"]       # what cotdb is made for
BACKPORTS = "trixie-backports"          # has the first Samba with persistent handles, 4.25
UNSTABLE = "unstable"                   # has what the next releases will have; its root is as old as its first use
ARCHIVES = "/var/cache/apt/archives"    # where apt keeps the packages that it has downloaded
NO_DOCUMENTS = "/etc/dpkg/dpkg.cfg.d/tests"
ENV = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8",
       "DEBIAN_FRONTEND": "noninteractive", "IN_DEBIAN_ROOT": "yes"}

# $1: the run's directory, $2: the layers; then pairs of a directory here and its place inside, which are bound
MOUNT = r"""
run=$1 layers=$2; shift 2
mount -t overlay -o "lowerdir=$layers,upperdir=$run/upper,workdir=$run/work" root "$run/root"
cd "$run/root"
mount --bind "$run/tmp" tmp
mount -t proc proc proc
mount --rbind /sys sys
mount --rbind /dev dev
mount -t tmpfs -o mode=755 run run
mkdir -p run/lock run/outside
while [ $# -gt 0 ]; do
	mkdir -p ".$2"
	mount --bind "$1" ".$2"
	shift 2
done
pivot_root . run/outside
cd /
umount -l run/outside
rmdir run/outside
echo ready
cat >/dev/null
# Who started this has ended it, or was killed: what runs inside ends, too. This process is the last one, for without
# any the kernel gives the namespace's number to the next one.
own=$(readlink /proc/$$/ns/mnt)
for process in /proc/[0-9]*; do
	pid=${process#/proc/}
	if [ "$pid" != $$ ] && [ "$(readlink "$process/ns/mnt")" = "$own" ]; then
		kill -KILL "$pid" || true
	fi
done 2>/dev/null
"""

# $1: a release, $2: its backports. What is installed of Samba, libtdb too, is replaced by the packages of these.
NEWER_SAMBA = r"""
sed -n "s/ $1 main$/ $2 main/p" /etc/apt/sources.list >/etc/apt/sources.list.d/backports.list
apt-get -q --error-on=any update
apt-get -q -y -t "$2" install $(dpkg-query -W -f '${source:Package} ${Package}\n' | sed -n 's/^samba //p')
"""

# $1: a release; then a command. Debian 12 has clang-22 only in its security archive.
WITH_SECURITY = r"""
sed -n "s|/* $1 main$|-security $1-security main|p" /etc/apt/sources.list >/etc/apt/sources.list.d/security.list
shift
exec "$@"
"""


class NoRoot(Exception):
    """A root cannot be had; the text says why."""


def host_release():
    """This machine's own release, or None when it is another system."""
    with open("/etc/os-release") as f:
        words = dict(line.strip().split("=", 1) for line in f if "=" in line)
    return words.get("VERSION_CODENAME") if words.get("ID") == "debian" else None


def is_inside():
    """Whether this process is in such a root itself: overlayfs does not carry another one there."""
    return "IN_DEBIAN_ROOT" in os.environ


def obstacle():
    """Why there can be no root here, or None."""
    if is_inside():
        return "this is a Debian inside another one already, and there can be none in it"
    if not host_release():
        return "a Debian of another release needs a Debian host, for its apt and its mirror"
    return "a Debian of another release needs root: it mounts file systems" if os.getuid() else None


def other_release():
    """The release that this machine does not have."""
    return next(r for r in reversed(RELEASES) if r != host_release())


def stable(release):
    """The release itself, or the one whose backports it is."""
    return release.removesuffix("-backports")


def read(path):
    if not os.path.exists(path):
        return None
    with open(path) as f:
        return f.read()


@contextlib.contextmanager
def locked(name, kind=fcntl.LOCK_EX):
    with open(f"{CACHE}/{name}.lock", "w") as f:
        fcntl.flock(f, kind)
        yield


def outside(argv, log, what, **options):
    """Run it with its output in a log. If it fails: NoRoot, with the end of the log and then, in one line, why."""
    with open(log, "a+") as f:
        if subprocess.run(argv, stdin=-3, stdout=f, stderr=f, **options).returncode:
            f.seek(0)
            raise NoRoot("".join(f.readlines()[-8:]).rstrip() + f"\n{what} failed; all of it is in {log}")


def mirror():
    """Where this machine gets Debian from."""
    rows = subprocess.run(["apt-get", "indextargets", "--format", "$(RELEASE) $(COMPONENT) $(REPO_URI)",
                           "Identifier: Packages"], stdout=-1, text=True).stdout.splitlines()
    for release, component, uri in map(str.split, rows):
        if release in (host_release(), "stable", "oldstable", UNSTABLE) and component == "main":
            return uri
    raise NoRoot("this machine's apt configuration names no mirror of Debian (apt-get indextargets)")


def apt_settings():
    """Proxies and the like, which hold inside as well."""
    lines = subprocess.run(["apt-config", "dump", "--no-empty"], stdout=-1, text=True).stdout.splitlines()
    return [x for x in lines if x.startswith(("Acquire::http", "Acquire::Check-", "Acquire::Retries"))]


def cached(name: str, doing: str, fill: Callable[[str, str], None]) -> str:
    """The cache's directory of this name. If it is missing, fill(directory, log) makes it under another name, so
    that an interrupted attempt is never taken for a finished one."""
    place = f"{CACHE}/{name}"
    os.makedirs(CACHE, exist_ok=True)
    with locked(name):
        if not os.path.exists(place):
            print(f"{doing} in {place}", flush=True)
            shutil.rmtree(place + ".new", ignore_errors=True)
            fill(place + ".new", place + ".log")
            os.rename(place + ".new", place)
    return place


def base(release):
    """The minimal system's directory; makes it when it is missing."""
    def fill(directory: str, log: str) -> None:
        if not shutil.which("mmdebstrap"):
            outside(["apt-get", "-q", "-y", "-o", "DPkg::Lock::Timeout=300", "--no-install-recommends", "install",
                     "mmdebstrap"], log, "the installation of mmdebstrap")
        options = [f"--aptopt={x}" for x in [*apt_settings(), 'APT::Install-Recommends "false"']]
        outside(["mmdebstrap", "--variant=apt", "--include=ca-certificates,mount", "--skip=cleanup/apt/lists",
                 "--dpkgopt=force-unsafe-io", *options, release, directory, mirror()],
                log, f"making a Debian {release}")

    return cached(release, f"making a Debian {release}", fill)


def compiler() -> str:
    """The layer with GCC; makes it when it is missing, or its installer has changed."""
    def fill(directory: str, log: str) -> None:
        outside([INSTALL_GCC, directory + "/usr/local"], log, "the installation of GCC")

    return cached(f"gcc-{hashlib.sha256(read(INSTALL_GCC).encode()).hexdigest()[:8]}", "installing GCC", fill)


def add_layer(release, below, path, argv):
    """Makes the layer `path` of what argv installs in a root that has the layers below."""
    place = os.path.dirname(path)
    print(f"installing packages in {path}", flush=True)
    with DebianRoot(release, layers=below) as root:
        # nobody reads documents there
        root.run(["sh", "-c", f"printf 'path-exclude=/usr/share/%s/*\\n' doc locale >{NO_DOCUMENTS}"], check=True)
        shutil.copy(INSTALL, root.directory + "/tmp")
        outside(root.argv(argv), place + ".log", f"the installation of packages in a Debian {release}", env=ENV)
        root.end()
        os.remove(f"{root.directory}/upper{NO_DOCUMENTS}")
        os.rename(root.directory + "/upper", path)


def with_packages(release, groups):
    """The layers above the base that have these groups of packages. When the groups have grown, there is one more."""
    names = subprocess.run([INSTALL, "--list", *groups], stdout=-1, text=True, check=True).stdout
    kind = f"{release}+{'-'.join(groups)}"
    place = f"{CACHE}/{kind}"
    with locked(kind):
        os.makedirs(place, exist_ok=True)
        layers = sorted((int(x) for x in os.listdir(place) if x.isdigit()), reverse=True)
        paths = [f"{place}/{number}" for number in layers]
        if not layers or read(place + "/names") != names:
            paths.insert(0, f"{place}/{len(layers) + 1}")
            security = ["sh", "-ec", WITH_SECURITY, "sh", release] * ("lint" in groups)
            add_layer(release, paths[1:], paths[0], [*security, "/tmp/install-packages", *groups])
            with open(place + "/names", "w") as f:
                f.write(names)
    return paths


def with_backports(release, groups):
    """The layers of the stable release, and above them one with the newer Samba. That one has dpkg's list of all
    packages, so it belongs to the layer below it: when the groups have grown, it is made anew."""
    below = with_packages(stable(release), groups)
    path = below[0] + "-backports"
    with locked(release):
        if not os.path.exists(path):
            add_layer(stable(release), below, path, ["sh", "-ec", NEWER_SAMBA, "sh", stable(release), release])
    return [path, *below]


def sweep():
    """Runs whose process was killed have left their directories."""
    for directory in glob.glob(CACHE + "/run-*/"):
        with contextlib.suppress(OSError), open(directory + "lock") as f:
            fcntl.flock(f, fcntl.LOCK_EX | fcntl.LOCK_NB)
            shutil.rmtree(directory, ignore_errors=True)


class DebianRoot:
    """directory: what it has here: tmp/ is its /tmp, upper/ what differs from the base."""

    def __init__(self, release, groups=(), binds=(), layers=(), has_gcc=False):
        """binds: (directory here, its place inside) that it shares; layers: what lies above the base, the highest
        first; has_gcc: also without the group "build", which brings it. Unstable never gets that GCC."""
        known = *RELEASES, BACKPORTS, UNSTABLE
        if release not in known:
            raise NoRoot(f"there is no Debian {release} for tests, but only {', '.join(known)}")
        if why := obstacle():
            raise NoRoot(why)
        self.release, self.groups, self.binds, self.layers = release, list(groups), binds, list(layers)
        self.has_gcc = (has_gcc or "build" in groups) and release != UNSTABLE
        self.packages = f"{CACHE}/packages-{stable(release)}"
        self.holder = None

    def __enter__(self):
        os.makedirs(CACHE, exist_ok=True)
        if self.release == BACKPORTS:
            above = with_backports(self.release, self.groups or ["samba"])
        else:
            above = with_packages(self.release, self.groups) if self.groups else self.layers
        layers = [*above, base(stable(self.release)), *([compiler()] if self.has_gcc else [])]
        with locked("runs"):        # nobody sweeps a directory that is not locked yet
            sweep()
            self.directory = tempfile.mkdtemp(prefix="run-", dir=CACHE)
            self.lock = open(self.directory + "/lock", "w")
            fcntl.flock(self.lock, fcntl.LOCK_EX)
        os.chmod(self.directory, 0o755)
        for name in "upper/etc", "upper" + ARCHIVES, "work", "root", "tmp":
            os.makedirs(f"{self.directory}/{name}")
        os.chmod(self.directory + "/tmp", 0o1777)
        for name in "resolv.conf", "hosts":
            shutil.copy(f"/etc/{name}", f"{self.directory}/upper/etc")
        for package in glob.glob(f"{self.packages}/*.deb"):
            os.link(package, f"{self.directory}/upper{ARCHIVES}/{os.path.basename(package)}")
        pairs = [os.path.abspath(x) for pair in self.binds for x in pair]
        # It ends with its standard input, and so with this process
        self.holder = subprocess.Popen(["unshare", "--mount", "--propagation", "private", "sh", "-ec", MOUNT, "sh",
                                        self.directory, ":".join(layers), *pairs], stdin=-1, stdout=-1, env=ENV,
                                       start_new_session=True)      # a Ctrl-C is for the program inside
        if self.holder.stdout.readline() != b"ready\n":
            self.__exit__()
            raise NoRoot(f"a Debian {self.release} could not be mounted (overlayfs is needed)")
        return self

    def argv(self, argv):
        """The command line that runs argv inside: the process is the program itself, for signals and exit code."""
        return ["nsenter", "--target", str(self.holder.pid), "--mount", "--", *argv]

    def run(self, argv, env=None, **options):
        """As subprocess.run(), inside."""
        return subprocess.run(self.argv(argv), env={**ENV, **(env or {})}, **options)

    def end(self):
        """The processes inside end, and with them the mounts. What was downloaded need not be downloaded again."""
        self.holder.stdin.close()
        self.holder.wait()
        os.makedirs(self.packages, exist_ok=True)
        for package in glob.glob(f"{self.directory}/upper{ARCHIVES}/*.deb"):
            os.replace(package, f"{self.packages}/{os.path.basename(package)}")
            with contextlib.suppress(FileNotFoundError):    # rename() leaves both when they are one file
                os.unlink(package)

    def __exit__(self, *_):
        self.end()
        shutil.rmtree(self.directory, ignore_errors=True)
        self.lock.close()
