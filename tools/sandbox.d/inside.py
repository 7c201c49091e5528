# SPDX-License-Identifier: GPL-3.0-or-later
"""Inside a node: process 1 of its pid namespace. It makes the node's root, starts corosync and
what runs on it, reaps, and shuts down cleanly on SIGTERM. usr/bin/systemctl has it start what was stopped."""
import contextlib, ctypes, os, shutil, signal, socket, sys, time

import disk, filesystem
from base import PATH, SANDBOX, SOURCE, STORAGE, STORE, address, folder, host_name, ip, load_conf, read, \
    spare_address, write
from daemon import command_line
from install import layers

PCMK_ENV = {"PCMK_logfile": "/var/log/pacemaker/pacemaker.log", "PCMK_logfacility": "none",
            "PCMK_panic_action": "reboot"}
RUN_FILE = "/run/cotdb/cotdbd.pid"
START_COROSYNC, START_PACEMAKER = signal.SIGUSR1, signal.SIGUSR2
AWAITED = {signal.SIGCHLD, START_COROSYNC, START_PACEMAKER}
libc = ctypes.CDLL(None, use_errno=True)
READONLY, BIND, REC, DETACH = 1, 4096, 16384, 2


def mount(source, target, fstype=None, flags=0, data=None):
    args = [s and s.encode() for s in (source, target, fstype, data)]
    if libc.mount(args[0], args[1], args[2], ctypes.c_ulong(flags), args[3]):
        e = ctypes.get_errno()
        raise OSError(e, f"mount {source} on {target} {data or ''}: {os.strerror(e)}")


def make_root(conf: dict, k: int) -> None:
    """A tmpfs as / with the host's directories bound into it and the node's own laid over them."""
    mine = folder(k)
    root = mine + "/mnt"
    mount("sandbox", root, "tmpfs", 0, "mode=755")
    for entry in os.scandir("/"):
        if entry.is_symlink():
            os.symlink(os.readlink(entry.path), root + entry.path)
        elif entry.is_dir():
            os.mkdir(root + entry.path)
            if entry.name not in ("proc", "sys", "run", "tmp", "clusterfs", "lost+found"):
                mount(entry.path, root + entry.path, None, BIND | REC)
    os.makedirs(root + "/clusterfs", exist_ok=True)
    mount("proc", root + "/proc", "proc")
    mount("sysfs", root + "/sys", "sysfs")
    for d, mode in ("/run", "755"), ("/tmp", "1777"), ("/dev/shm", "1777"):
        mount("sandbox", root + d, "tmpfs", 0, "mode=" + mode)
    if SOURCE.startswith(("/tmp/", "/run/", "/dev/shm/")):
        os.makedirs(root + SOURCE)      # the checkout is wanted inside as well
        mount(SOURCE, root + SOURCE, None, BIND)
    for d in "/run/lock", "/run/resource-agents", "/run/sandbox":
        os.mkdir(root + d)
    # a panicking daemon must not restart the host; its reboot(2) then ends this namespace
    for f in "/proc/sysrq-trigger", "/proc/sys/kernel/sysrq":
        if os.path.exists(f):
            mount("/dev/null", root + f, None, BIND)
    work = mine + "/work"
    upper = f",upperdir={mine}/usr,workdir={work}/usr" if conf.get("is_usr_writable") else ""
    mount("sandbox", root + "/usr", "overlay", 0 if upper else READONLY, layers(conf, k) + upper)
    for d in "/etc", "/var/lib", "/var/cache":
        mount("sandbox", root + d, "overlay", 0,
              f"lowerdir={d},upperdir={mine}{d},workdir={work}{d}")
    disk.attach(conf, k, root)
    mount(mine + "/var/log", root + "/var/log", None, BIND)
    mount(SANDBOX + "/sock", root + "/run/sandbox", None, BIND)
    # with Samba under Pacemaker a Filesystem resource puts it on /clusterfs; a real filesystem keeps its data in it
    store = STORE if conf["samba"] and conf["pacemaker"] or filesystem.of(conf) else "/clusterfs"
    os.makedirs(root + store, exist_ok=True)
    mount(conf["fs"], root + store, None, BIND)
    os.chdir(root)
    if libc.pivot_root(b".", b".") or libc.umount2(b".", DETACH):
        raise OSError(ctypes.get_errno(), "pivot_root")
    os.chdir("/")


def spawn(path, *args):
    """Start a program with its output in /var/log/NAME.out."""
    path = shutil.which(path, path=PATH) or path
    out = f"/var/log/{os.path.basename(path)}.out"
    env = {"PATH": PATH, "HOME": "/var/cache/sandbox-home", "LANG": "C.UTF-8", **PCMK_ENV}
    return os.posix_spawn(path, [path, *args], env, setsid=True, setsigmask=[],
                          setsigdef=[signal.SIGPIPE, signal.SIGXFSZ], file_actions=[
        (os.POSIX_SPAWN_OPEN, 0, "/dev/null", os.O_RDONLY, 0),
        (os.POSIX_SPAWN_OPEN, 1, out, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644),
        (os.POSIX_SPAWN_DUP2, 1, 2)])


def prefer_session(pid: int) -> None:
    """On a real node corosync has real-time priority. Here it only has a nice value, which counts within its session
    (sched(7), "The autogroup feature"), and cotdb raises that of its own session. So a busy engine, of any sandbox,
    would make corosync lose the token."""
    with contextlib.suppress(OSError):      # a kernel without autogroups needs nothing
        write(f"/proc/{pid}/autogroup", "-20")


def node_main(k):
    conf = load_conf()
    make_root(conf, k)
    socket.sethostname(host_name(conf, k))
    if not sys.stdin.read(1):           # the supervisor plugs in eth0, then says so
        sys.exit("no supervisor")
    ip(f"link set lo up\naddr add {address(conf, k)}/{'64 nodad' if conf['ipv6'] else '24'} dev eth0\n"
       "link set eth0 up\n")
    if conf.get("has_spare_network"):
        ip(f"addr add {spare_address(k)}/24 dev eth1\nlink set eth1 up\n")
    running: dict = {}                  # pid -> name

    def reap() -> bool:
        """Whether a child had ended."""
        try:
            pid, status = os.waitpid(-1, os.WNOHANG)
        except ChildProcessError:
            return False
        what = running.pop(pid, None)
        if what:
            print(time.strftime("%T"), what, "ended, status", status, flush=True)
        if what == "pacemakerd" and not stopping and "corosync" in running.values() \
                and os.waitstatus_to_exitcode(status) not in (0, 100):
            time.sleep(1)               # as pacemaker.service: Restart=on-failure
            start_pacemaker()
        if what == "boot script" and status == 0 and not stopping:
            start_services()
        return pid != 0

    def start_corosync() -> None:
        if "corosync" not in running.values():
            running[spawn("corosync", "-f")] = "corosync"
        limit = time.monotonic() + 20
        while "corosync" in running.values() and "@cmap" not in read("/proc/net/unix") and time.monotonic() < limit:
            time.sleep(0.02)
            reap()
        for pid in [p for p, w in running.items() if w == "corosync"]:
            prefer_session(pid)         # not before, because its start keeps a processor busy

    def start_pacemaker() -> None:
        if "pacemakerd" not in running.values():
            running[spawn("pacemakerd")] = "pacemakerd"

    def start_services() -> None:
        if k == STORAGE:
            return
        if conf["pacemaker"]:
            start_pacemaker()
        elif conf["daemon"]:
            running[spawn(*command_line(conf))] = "cotdbd"

    def end(pid, alive):
        os.kill(pid, signal.SIGTERM)
        while alive():
            reap()
            time.sleep(0.02)

    def stop(*_):
        stopping.append(1)
        for pid in [p for p, w in running.items() if w == "pacemakerd"]:
            end(pid, lambda: pid in running)
        try:                            # without Pacemaker nobody has stopped the daemon yet
            pid = int(read(RUN_FILE))
            end(pid, lambda: os.path.exists(f"/proc/{pid}"))
        except (OSError, ValueError):
            pass
        for pid in [p for p, w in running.items() if w == "corosync"]:
            end(pid, lambda: pid in running)
        os._exit(0)

    stopping = []
    signal.signal(signal.SIGTERM, stop)
    signal.pthread_sigmask(signal.SIG_BLOCK, AWAITED)
    if k != STORAGE:
        start_corosync()
    if filesystem.of(conf):
        running[spawn(filesystem.BOOT)] = "boot script"
    else:
        start_services()
    while True:
        what = signal.sigwaitinfo(AWAITED).si_signo
        while reap():
            pass
        if what != signal.SIGCHLD:
            start_corosync()
        if what == START_PACEMAKER:
            start_pacemaker()
