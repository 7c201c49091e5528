# SPDX-License-Identifier: GPL-3.0-or-later
"""smbd_node.py: one node with a real daemon and a real Samba, for tests of the OCF agent of smbd.

    run_parts(one_life, ended)      # each is called with the node; by hand: those named as arguments"""
import os
import re
import shlex
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../cluster")
from harness import LOCK_FILE, PATIENCE, Cluster, expect, expect_equal, say        # noqa: E402,F401

AGENT = "/usr/lib/ocf/resource.d/cotdb/"
SUCCESS, GENERIC, INSTALLED, CONFIGURED, NOT_RUNNING, DEGRADED = 0, 1, 5, 6, 7, 190
DIRS = {"lock directory": "/run/samba", "state directory": "/var/lib/samba/state",
        "cache directory": "/var/cache/samba", "private dir": "/var/lib/samba/private",
        "pid directory": "/run/samba", "ncalrpc dir": "/run/samba/ncalrpc",
        "winbindd socket directory": "/run/samba/winbindd"}
CONF = """[global]
clustering = yes
netbios name = CLUSTER
log file = /var/log/samba.log
map to guest = Bad User
disable spoolss = yes
load printers = no
""" + "".join(f"{k} = {v}\n" for k, v in DIRS.items()) + """
[share]
path = /clusterfs/share
guest ok = yes
read only = no
"""
NAMES = "smbd|winbindd|samba-dcerpcd|rpcd_.*|cotdb-smbd-keep.*|samba-bgqd"
c = Cluster(1, "--bare", "--install")


def act(action, timeout=60000 * PATIENCE, level=None, agent="smbd", env=(), **params):
    """Run an agent as Pacemaker does: (exit code, the reason it gave, seconds)."""
    env = {**dict(env), "OCF_ROOT": "/usr/lib/ocf", "OCF_RESOURCE_INSTANCE": "p_" + agent, "OCF_RESOURCE_TYPE": agent,
           "OCF_RA_VERSION_MAJOR": "1", "OCF_RA_VERSION_MINOR": "1",
           "OCF_RESKEY_CRM_meta_timeout": str(timeout),
           "OCF_RESKEY_CRM_meta_interval": "10000" if action == "monitor" else "0"}
    if level:
        env["OCF_CHECK_LEVEL"] = str(level)
    env.update((f"OCF_RESKEY_{k}", v) for k, v in params.items())
    words = [f"{k}={v}" for k, v in env.items()]
    begin = time.monotonic()
    done = c.run(1, shlex.join(["env", *words, AGENT + agent, action]), timeout=timeout / 1000 + 60)
    reason = re.findall("^ocf-exit-reason:(.*)", done.stderr, re.M)
    return done.returncode, reason[-1] if reason else "", time.monotonic() - begin


def expect_act(action, code, word="", **options):
    got, reason, took = act(action, **options)
    expect(got == code and word in reason,
           f"{action} {options or ''} gives {code}{' and ' + repr(word) if word else ''}"
           f" (it gave {got}, {reason!r}, {took:.1f} s)")
    return took


def processes(names=NAMES):
    """{pid: program} of what belongs to smbd in the node, without what has ended. By the file: Samba's processes
    call themselves what they like, such as smbd[192.0.2.1]."""
    links = c.output(1, "find /proc/[0-9]*/exe -maxdepth 0 -printf '%p %l\n'", (0, 1))      # 1: a process has ended
    rows = re.findall(r"(\d+)/exe .*/(\S+)", links)
    assert rows, "find lists no process at all"
    return {int(pid): name for pid, name in rows if re.fullmatch(names, name)}


def parent():
    return int(c.sh(1, "cat /run/samba/smbd.pid"))


def keeper():
    return next(iter(processes("cotdb-smbd-keep.*")))


def kill(signal, pid):
    c.sh(1, f"kill -{signal} {pid}")


def nothing_left(what="no process of smbd is left"):
    c.wait(what, lambda: not processes(), 5)


class Background:
    """A command in the node; what was started outside is only the way into it."""

    def __init__(self, command):
        c.sh(1, "rm -f /run/background.pid")
        self.proc = c.start(1, f"echo $$ >/run/background.pid; exec {command}")
        self.stdin = self.proc.stdin
        self.pid = c.wait("a process", lambda: c.run(1, "cat /run/background.pid").stdout.strip(), 10)

    def end(self):
        c.run(1, f"kill -9 {self.pid}")
        self.proc.wait(30)


def server(port, behaviour):
    """A server in Python, of one connection."""
    listens = f"import socket, time\ns = socket.create_server((\"127.0.0.1\", {port}))\n"
    it = Background(f"python3 -c '{listens}{behaviour}'")
    c.wait("a server", lambda: f":{port}" in c.sh(1, "ss -tlnH"), 10)
    return it


def session():
    """A client that stays: (it, the pid of the smbd that serves it)."""
    before = set(processes("smbd"))
    client = Background("smbclient -N //127.0.0.1/share")
    client.stdin.write("ls\n")
    client.stdin.flush()
    return client, c.wait("a client's smbd", lambda: set(processes("smbd")) - before, 10).pop()


def conf(text=CONF, path="/etc/samba/smb.conf"):
    c.sh(1, f"mkdir -p /etc/samba {shlex.join(DIRS.values())}; cat >{path} <<'E'\n{text}E")


def refused_smbd(after=0, version="exec /usr/sbin/smbd -V"):
    """A smbd that Samba refuses once, so many seconds after its start, as it does where it takes others for another
    version; its path."""
    c.sh(1, f"""mkdir -p /run/refused; rm -f /run/refused/once; cat >/run/refused/smbd <<'E'
#!/bin/sh
[ "$1" != -V ] || {version}
if [ "$1" = --foreground ] && [ ! -e /run/refused/once ]; then
    touch /run/refused/once
    echo '  smbd version 4 started.' >>/var/log/samba.log
    sleep {after}
    echo '  smbd_claim_version: smbd 5 already running, refusing to start version 4' >>/var/log/samba.log
    exit 255
fi
exec /usr/sbin/smbd "$@"
E
chmod 755 /run/refused/smbd""")
    return "/run/refused/smbd"


def serve_under_pacemaker(*victims):
    """Each of them is killed: (its name, what to kill, whether Pacemaker is told). The monitor is too rare to be
    what notices."""
    c.sandbox("daemon")
    c.configure("primitive p_smbd ocf:cotdb:smbd params winbindd=true op start timeout=60s interval=0 "
                "op stop timeout=60s interval=0 op monitor interval=600s timeout=30s meta failure-timeout=30s",
                "clone c_smbd p_smbd meta interleave=true", "order o_cotdb_smbd Mandatory: c_cotdb c_smbd",
                "colocation l_smbd_cotdb inf: c_smbd c_cotdb")

    def serves(old):
        """Pacemaker may stop the old one between the two"""
        probe = c.run(1, "cotdb-smb-probe --quiet --timeout=1s && cat /run/samba/smbd.pid")
        return probe.returncode == 0 and int(probe.stdout) != old

    c.wait("smbd under Pacemaker", lambda: serves(0), 30)
    for what, victim, is_notified in victims:
        # a start that goes on would fail instead
        c.wait("its start is known",
               lambda: re.search("c_smbd.*?Started: .*" + c.name(1), c.sh(1, "crm_mon -1"), re.S), 10)
        c.sh(1, "crm_resource --wait --timeout=10")     # its first monitor is over: it would notice, too
        old = parent()
        begin = time.monotonic()
        c.sh(1, f"kill -9 {victim}")
        c.wait(f"smbd is back after {what} was killed", lambda: serves(old), 10)
        say(f"after {what} was killed smbd was back in {time.monotonic() - begin:.2f} s")
        expect_equal("asyncmon" in c.sh(1, "crm_mon -1f"), is_notified, "Pacemaker was told" if is_notified else
                     "Pacemaker did not have to be told")
    expect_equal(c.boots(1), 1, "and nobody was fenced")
    begin = time.monotonic()
    c.stop_resource("c_smbd", wait=True)
    nothing_left("stopped by Pacemaker")
    out = c.sh(1, "crm_mon -1f")
    expect("p_smbd stop" not in out, "no stop has failed")


def run_parts(*parts):
    """Make the node, start the daemon, and do these."""
    with c:
        conf()
        c.sh(1, "mkdir -p /clusterfs/share; chmod 777 /clusterfs/share")
        expect_act("start", SUCCESS, agent="cotdbd", recovery_lock=LOCK_FILE, log_file="/var/log/cotdb.log")
        for part in parts:
            if not sys.argv[1:] or part.__name__ in sys.argv[1:]:
                say(part.__name__.replace("_", " "))
                part()
