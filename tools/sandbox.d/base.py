# SPDX-License-Identifier: GPL-3.0-or-later
"""Where everything is, and the few helpers that every part of the sandbox uses."""
import json, os, resource, socket, subprocess, sys, time
from typing import NoReturn

HERE = os.path.dirname(os.path.realpath(__file__))
SOURCE = os.path.dirname(os.path.dirname(HERE))
SANDBOX = os.path.abspath(os.environ.get("SANDBOX_DIR") or "/tmp/cotdb-sandbox")
SELF = [sys.executable, "-ESB", HERE + "/main.py"]
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
MAX_NODES = 16
STORAGE = 100               # the number of the machine "storage", which serves a filesystem and is not a node
LOCK_FILE = "/clusterfs/.cotdb.lock"
STORE = "/run/clusterfs"    # the host's directory in a node, where that is not /clusterfs itself
TEST_CGROUP = "cotdb-test-"
NOT_RUN = 77                # the exit code of a test that cannot run on this machine


class NotRun(SystemExit):
    """Ends a program for which this machine lacks something. Whoever raises it has printed why."""

    def __init__(self, why: str) -> None:
        super().__init__(why)
        self.code = NOT_RUN


def die(text: str) -> NoReturn:
    sys.exit("sandbox: " + text)


def read(path):
    with open(path) as f:
        return f.read()


def write(path, text, mode=None):
    with open(path, "wb" if isinstance(text, bytes) else "w") as f:
        f.write(text)
    if mode is not None:
        os.chmod(path, mode)


def libexec(name: str) -> str:
    """The path of a helper of Samba or CTDB, given as DIRECTORY/NAME. openSUSE's samba.spec puts them into libdir."""
    return ("/usr/lib64/" if os.path.exists("/usr/lib64/" + name) else "/usr/libexec/") + name


def cgroup_parent() -> str:
    """Where new cgroups go: below that of the running test, if there is one, so that their time counts as its own."""
    top = next(line.split()[1] for line in read("/proc/self/mounts").splitlines() if line.split()[2] == "cgroup2")
    own = read("/proc/self/cgroup").split("0::")[1].strip()
    return top + own * own.startswith("/" + TEST_CGROUP)


def processor_seconds() -> float:
    """Of this thread, and of the programs that have ended."""
    children = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.thread_time() + children.ru_utime + children.ru_stime


def until(test, seconds, what, step=0.01):
    """Call test() until it is true (its value is returned) or the time is up. The pauses last step seconds. They are
    longer if test() would take more than a twentieth of a processor, but then add at most a quarter to the wait."""
    begin = time.monotonic()
    while True:
        used = processor_seconds()
        value = test()
        if value:
            return value
        waited = time.monotonic() - begin
        if waited > seconds:
            raise TimeoutError(f"no {what} within {seconds:g} s")
        time.sleep(max(step, min(20 * (processor_seconds() - used), waited / 4, seconds - waited, 1)))


def load_conf():
    """What `up` was told: n, names and ids of the hosts, pacemaker, daemon (run it?), params, fs, boot_delay,
    ipv6, has_spare_network, crypto, samba, persistent_handles, local_opens, filesystem, has_fs_defaults, cgroup,
    is_realtime, has_device_ids, inst."""
    return json.loads(read(SANDBOX + "/conf.json"))


def save_conf(conf):
    write(SANDBOX + "/conf.new", json.dumps(conf, indent=1))
    os.rename(SANDBOX + "/conf.new", SANDBOX + "/conf.json")


def address(conf, k):
    return f"fd77::{k:x}" if conf["ipv6"] else f"10.77.0.{k}"


def spare_address(k: int) -> str:
    """Of the k-th node in the network that nothing uses at first (`up --spare-network`)."""
    return f"10.79.0.{k}"


def folder(k: int) -> str:
    """What the host keeps of the k-th node, whatever the node's name is."""
    return f"{SANDBOX}/nodes/node{k}"


def find(rows: list[dict], name: str) -> dict | None:
    """The row (of request("status")) of the node with this name, or of the K-th for nodeK; None."""
    return next((r for r in rows if r["name"] == name), None) or \
        next((r for r in rows if name == f"node{r['number']}"), None)


def host_name(conf: dict, k: int) -> str:
    return "storage" if k == STORAGE else conf["names"][k - 1]


def client_address(conf):
    return "fd77::fe/64 nodad" if conf["ipv6"] else "10.77.0.254/24"


def ip(text, *wrap):
    subprocess.run([*wrap, "ip", "-batch", "-"], input=text, text=True, check=True, timeout=10)


def stamp():
    t = time.time()
    return time.strftime("%T", time.localtime(t)) + f".{int(t % 1 * 1000):03d}"


def request(*words, timeout=60):
    """Ask the supervisor outside the nodes (power.py); its answer, or the end with its error."""
    with socket.socket(socket.AF_UNIX) as s:
        s.settimeout(timeout)
        try:
            s.connect(SANDBOX + "/sock/ctl")
        except OSError:
            die(f"no sandbox is running in {SANDBOX}")
        s.sendall(json.dumps(words).encode() + b"\n")
        rc, out = json.loads(s.makefile().read() or '[1, "no reply"]')
    if rc:
        die(out)
    return out


def enter(node, argv, only=None):
    """The command line that runs argv inside a node, and is killed and paused with it.
    only: the namespaces to enter, as nsenter's options (default: all)."""
    join = 'echo $$ > "$1/cgroup.procs" && shift && exec "$@"'
    return ["sh", "-c", join, "sh", node["cgroup"],
            "nsenter", "-t", str(node["init"]), *([only] if only else ["-m", "-u", "-i", "-n", "-p"]),
            "--", *argv]


def environment() -> dict[str, str]:
    """For a command in a node: this shell's, but for what is private to its user here. Samba's IPC$ is $TMPDIR, and
    a guest may not enter that.

    A node has no system bus. Pacemaker 3.0.3's tools use the connection that they did not get (systemd_init() in
    lib/services/systemd.c), and by default libdbus aborts them for that."""
    return {**{k: v for k, v in os.environ.items() if k != "TMPDIR"}, "PATH": PATH, "HOME": "/var/cache/sandbox-home",
            "DBUS_FATAL_WARNINGS": "0"}


def run_in(node, *argv, timeout=30, check=False, text=None):
    """Run a command inside a node (a row of request("status")) and wait for it."""
    return subprocess.run(enter(node, argv), stdout=-1, stderr=-1, input=text, text=True, env=environment(),
                          stdin=None if text else -3, timeout=timeout, check=check)
