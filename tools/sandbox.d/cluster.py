# SPDX-License-Identifier: GPL-3.0-or-later
"""A whole sandbox: made, waited for, looked at, ended."""
import os, re, shutil, socket, subprocess, time
import xml.etree.ElementTree as ET

import build, conf as configuration, daemon, filesystem, smbd
from base import MAX_NODES, SANDBOX, SELF, STORAGE, cgroup_parent, die, enter, environment, find, folder, load_conf, \
    read, request, run_in, save_conf, until, write
from install import own_programs_copy, sbin_links_make

OVERLAYFS = 0x794C7630


def option(args, name, default=None):
    """Take --name VALUE out of args (or the flag --name, if default is False)."""
    if name not in args:
        return default
    i = args.index(name)
    del args[i]
    if default is False:
        return True
    if i == len(args):
        die(f"{name} needs a value")
    return args.pop(i)


def take_params(args):
    """Every --param NAME=VALUE."""
    params = {}
    while (p := option(args, "--param")) is not None:
        name, eq, value = p.partition("=")
        if not eq:
            die(f"--param {p}: NAME=VALUE is wanted")
        params[name.replace("-", "_")] = value
    return params


# ---- waiting ---------------------------------------------------------------------------------

def view(conf, node):
    """The names of the online nodes as this node sees them; none without quorum and DC."""
    try:
        if not conf["pacemaker"]:
            out = run_in(node, "corosync-quorumtool", "-s", "-i", timeout=15).stdout
            head, _, members = out.partition("Membership information")
            ids = {int(nodeid) for nodeid in re.findall(r"^ *(\d+) ", members, re.M)}
            is_quorate = re.search(r"^Quorate: +Yes", head, re.M)
            return {name for name, nodeid in zip(conf["names"], conf["ids"]) if is_quorate and nodeid in ids}
        xml = ET.fromstring(run_in(node, "crm_mon", "-1", "--output-as=xml", timeout=15).stdout)
    except (ET.ParseError, subprocess.TimeoutExpired):
        return set()
    dc = xml.find("summary/current_dc")
    if dc is None or dc.get("with_quorum") != "true":
        return set()
    return {n.get("name") for n in xml.iterfind("nodes/node")
            if n.get("online") == "true" and n.get("pending") == n.get("unclean") == "false"}


def row_named(rows: list[dict], name: str) -> dict:
    return find(rows, name) or die(f"there is no {name}")


def online(conf, names, boots):
    nodes = request("status")
    alive = [n for n in nodes if n["state"] != "off"]
    if not alive:
        die(f"every node is off; see {SANDBOX}/log and {SANDBOX}/nodes/*/console:\n"
            + read(folder(1) + "/console"))
    wanted = [row_named(nodes, name) for name in names] or alive
    names = [n["name"] for n in wanted]
    return all(n["boots"] >= boots for n in wanted) and all(n["state"] == "on" for n in alive) and \
        all(view(conf, n).issuperset(names) for n in alive) and \
        (not conf["daemon"] or daemon.active_together(wanted))


def wait(names, timeout, boots=0, no_daemon=False):
    start, conf = time.monotonic(), load_conf()
    conf["daemon"] = conf["daemon"] and not no_daemon
    what = "cluster with all these nodes online"
    if conf["daemon"]:
        what += " and cotdb active on them"
    try:
        until(lambda: online(conf, names, boots), timeout, what, 1 if filesystem.of(conf) else 0.1)
    except TimeoutError as e:
        hint = f"\nThe filesystem's start is logged in {SANDBOX}/nodes/*/var/log/sandbox-boot.out"
        die(f"{e}\n{report()}{hint if filesystem.of(conf) else ''}")
    return time.monotonic() - start


# ---- up and down -------------------------------------------------------------------------------

def prepare(fs):
    """An empty SANDBOX folder that overlay mounts can use."""
    for bad in ("/etc/", "/var/lib/", "/var/cache/", "/usr/", "/run/", "/proc/", "/sys/", "/dev/shm/"):
        if (SANDBOX + "/").startswith(bad):
            die(f"SANDBOX_DIR must not be below {bad}")
    if any(c in SANDBOX for c in ":,\\ "):
        die("SANDBOX_DIR must have no colon, comma, backslash or space in its name")
    if os.path.isdir(SANDBOX) and os.listdir(SANDBOX):
        die(f"{SANDBOX} holds a sandbox already (sandbox down ends it)"
            if os.path.exists(SANDBOX + "/conf.json") else f"{SANDBOX} is not empty")
    os.makedirs(SANDBOX, exist_ok=True)
    kind = subprocess.run(["stat", "-f", "-c", "%t", SANDBOX], stdout=-1, text=True).stdout
    if int(kind, 16) == OVERLAYFS:      # in a container: it cannot hold an overlay's upper layer
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "sandbox", SANDBOX], check=True)
    for d in SANDBOX + "/sock", fs:
        os.makedirs(d, exist_ok=True)


def nodelist(n: int, names: str | None, ids: str | None) -> dict[str, list]:
    """The hosts' names and nodeids, from the options that give them."""
    hosts = names.split(",") if names else [f"node{k}" for k in range(1, n + 1)]
    numbers = ids.split(",") if ids else [str(k) for k in range(1, n + 1)]
    if len(set(hosts)) != n or len(hosts) != n or not all(re.fullmatch(r"[A-Za-z0-9][-.A-Za-z0-9]*", s) for s in hosts):
        die(f"--names: {n} different names of hosts are wanted, with commas between them")
    if len(set(numbers)) != n or len(numbers) != n or not all(s.isdigit() and int(s) for s in numbers):
        die(f"--ids: {n} different numbers above 0 are wanted, with commas between them")
    return dict(names=hosts, ids=[int(s) for s in numbers])


def up(args):
    bare, pacemaker = option(args, "--bare", False), not option(args, "--no-pacemaker", False)
    install = not bare or option(args, "--install", False)
    kind, has_fs_defaults = option(args, "--filesystem"), bool(option(args, "--fs-defaults", False))
    fs, token = option(args, "--fs", SANDBOX + "/fs"), int(option(args, "--token", "3000" if kind else "1000"))
    # As with real machines, corosync has noticed a fenced node's loss before the node is back. Else Pacemaker tells it
    # that it was fenced when it is here again, and it leaves for good.
    delay = float(option(args, "--boot-delay", str(3 * token / 1000)))
    timeout = float(option(args, "--timeout", "300" if kind else "90"))
    ipv6, params = bool(option(args, "--ipv6", False)), take_params(args)
    crypto = not option(args, "--no-crypto", False)
    with_samba = bool(option(args, "--samba", False))
    persistent_handles = bool(option(args, "--persistent-handles", False))
    is_realtime = bool(option(args, "--realtime", False))
    local_opens = bool(option(args, "--local-opens", False))
    has_device_ids = bool(option(args, "--device-ids", False))
    names, ids, disk_mb = option(args, "--names"), option(args, "--ids"), int(option(args, "--disk", "0"))
    preload = option(args, "--preload")
    has_names = not option(args, "--no-nodelist-names", False)
    is_usr_writable = bool(option(args, "--writable-usr", False))
    has_spare_network = bool(option(args, "--spare-network", False))
    if len(args) != 1 or not args[0].isdigit() or not 1 <= int(args[0]) <= MAX_NODES:
        die(f"up N, with N from 1 to {MAX_NODES}")
    if preload and not os.path.isfile(preload):
        die(f"--preload {preload}: there is no such file")
    if persistent_handles and not with_samba:
        die("--persistent-handles needs --samba")
    if local_opens and not with_samba:
        die("--local-opens needs --samba")
    if has_device_ids and (kind or not with_samba):
        die("--device-ids needs --samba, and does not work with --filesystem")
    if kind is not None and kind not in filesystem.KINDS:
        die(f"--filesystem {kind}: choose one of {', '.join(filesystem.KINDS)}")
    if has_fs_defaults and not kind:
        die("--fs-defaults needs --filesystem")
    if kind and kind.startswith("vfs_") and not with_samba:
        die(f"--filesystem {kind} needs --samba")
    if kind and ipv6:
        die("--filesystem does not work with --ipv6")
    if kind and os.path.isdir(fs) and os.listdir(fs):
        die(f"--filesystem keeps its data in {fs}, which is not empty (sandbox down ends an earlier sandbox)")
    build.packages("sandbox", *["build"] * (install and not build.READY), *["samba"] * with_samba,
                   *([filesystem.KINDS[kind].packages] if kind else []))
    if persistent_handles and not smbd.has_persistent_handles():
        die("--persistent-handles: this Samba has none, they came with 4.25. "
            "`sudo tests/in-release trixie-backports` starts a shell in a Debian that has it")
    if install:
        build.prepared()
    fs = os.path.abspath(fs)
    prepare(fs)
    conf = dict(n=int(args[0]), **nodelist(int(args[0]), names, ids), has_names=has_names, pacemaker=pacemaker,
                daemon=not bare, samba=with_samba, disk_mb=disk_mb, params=params, ipv6=ipv6, crypto=crypto,
                has_spare_network=has_spare_network, persistent_handles=persistent_handles, boot_delay=delay, fs=fs,
                is_usr_writable=is_usr_writable, has_device_ids=has_device_ids,
                local_opens=local_opens, filesystem=kind, has_fs_defaults=has_fs_defaults, is_realtime=is_realtime,
                cgroup=f"{cgroup_parent()}/cotdb-sandbox-{os.getpid()}", inst=None)
    save_conf(conf)
    own_programs_copy()
    sbin_links_make()
    conf["inst"] = build.installed() if install else None
    begin = time.monotonic()
    # Pacemaker is online before the clone is configured: the daemon is waited for after that
    conf["daemon"] = not bare and not pacemaker
    save_conf(conf)
    os.mkdir(conf["cgroup"])
    configuration.write_nodes(conf, token, preload)
    with open(SANDBOX + "/log", "a") as out:
        sup = subprocess.Popen(["unshare", "--net", *SELF, "_supervise"], stdin=-3, stdout=out,
                               stderr=out, start_new_session=True, cwd="/")
    write(SANDBOX + "/supervisor", str(sup.pid))
    until(lambda: os.path.exists(SANDBOX + "/sock/ctl") or sup.poll() is not None, timeout, "supervisor")
    wait([], timeout)
    if not bare and pacemaker:
        start_daemon(timeout)
    if not bare and with_samba:
        smbd.serve(timeout)
    has = "" if bare else f", cotdb active{' and Samba serving' * with_samba} on all,"
    print(f"{conf['n']} nodes online{has} after {time.monotonic() - begin:.1f} s")


def start_daemon(timeout, params=None, names=()):
    """Put cotdb on a running cluster: with Pacemaker as a clone, without on the named nodes."""
    conf = load_conf()
    conf["params"].update(params or {})
    if not conf["inst"]:
        die("this sandbox has no cotdb in its nodes: make it with `up N --bare --install`")
    rows = request("status")
    nodes, wanted = [n for n in rows if n["state"] == "on"], [row_named(rows, name) for name in names]
    if conf["pacemaker"]:
        commands = smbd.crm_all(conf) if conf["samba"] else daemon.crm_commands(conf)
        daemon.configure(commands, nodes[0])
    else:
        for n in nodes:
            if not names or n in wanted:
                daemon.start_directly(conf, n)
    daemon_is_configured(conf)
    return wait(names, timeout) if timeout else 0


def daemon_is_configured(conf=None):
    """From now on `wait` waits for the daemon, too."""
    conf = conf or load_conf()
    conf["daemon"] = True
    save_conf(conf)


def down():
    if not os.path.exists(SANDBOX + "/conf.json"):
        print(f"no sandbox in {SANDBOX}")
        return

    def alive():
        try:
            return "_supervise" in read(f"/proc/{read(SANDBOX + '/supervisor')}/cmdline")
        except OSError:
            return False
    if alive():
        with socket.socket(socket.AF_UNIX) as s:
            s.connect(SANDBOX + "/sock/ctl")
            s.sendall(b'["down"]\n')
        until(lambda: not alive(), 60, "end of the supervisor")
    cgroup = load_conf()["cgroup"]
    for k in *range(1, MAX_NODES + 1), STORAGE:
        d = f"{cgroup}/node{k}"
        if os.path.isdir(d):
            write(d + "/cgroup.kill", "1")
            write(d + "/cgroup.freeze", "0")
            until(lambda: "populated 0" in read(d + "/cgroup.events"), 15, "end of " + d)
            os.rmdir(d)
    if os.path.isdir(cgroup):
        os.rmdir(cgroup)
    if os.path.ismount(SANDBOX):
        subprocess.run(["umount", SANDBOX], check=True)
    shutil.rmtree(SANDBOX)


def set_fencing(how: str) -> None:
    """How the nodes' fence agents do: "fails", "fabric", or the seconds that they need."""
    if how not in ("fails", "fabric") and not how.replace(".", "", 1).isdigit():
        die("fencing: a number of seconds, \"fails\" or \"fabric\"")
    write(SANDBOX + "/sock/fencing.new", how)
    os.rename(SANDBOX + "/sock/fencing.new", SANDBOX + "/sock/fencing")


# ---- looking ------------------------------------------------------------------------------------

def exec_in(name, argv, only=None):
    node = request("row", name)
    if node["state"] in ("off", "booting"):
        die(f"{name} is not on")
    shell = 'cd "$1" 2>/dev/null || cd /; shift; exec "$@"'
    command = enter(node, ["sh", "-c", shell, "sh", os.getcwd(), *argv], only)
    os.execvpe(command[0], command, environment())


def client(argv):
    """Run a command outside the nodes, on their network."""
    pid = read(SANDBOX + "/supervisor")
    os.execvp("nsenter", ["nsenter", f"--net=/proc/{pid}/ns/net", "--", *argv])


def memory(cgroup):
    """MiB in use by a node's processes, shared pages counted in proportion."""
    kib = 0
    for pid in read(cgroup + "/cgroup.procs").split():
        try:
            kib += int(next(x for x in open(f"/proc/{pid}/smaps_rollup") if x.startswith("Pss:")).split()[1])
        except (OSError, StopIteration):
            pass
    return kib // 1024


def daemon_line(node):
    says = node["state"] == "on" and daemon.supervisor_says(node)
    if not says:
        return ""
    reason = "" if says["state"] == "active" else f" ({says['reason']}: {says['text']})"
    return f"  cotdb {says['state']}{reason}, generation {says['generation']}"


def report():
    """A line for each node."""
    lines = []
    rows = request("status")
    if STORAGE in filesystem.machines(load_conf()):
        rows.append(request("row", "storage"))
    for n in rows:
        cpu = int(read(n["cgroup"] + "/cpu.stat").split()[1]) / 1e6
        alias = f"node{n['number']}"
        name = n["name"] + f" ({alias})" * (n["name"] != alias and n["number"] != STORAGE)
        lines.append(f"{name:7} {n['state']:8} boots {n['boots']:<3} {memory(n['cgroup']):4} MiB "
                     f"{cpu:6.1f} s" + " held" * n["hold"] + " isolated" * n["is_isolated"] + daemon_line(n)
                     + ("  cut from " + " ".join(n["cut"]) if n["cut"] else ""))
    return "\n".join(lines)
