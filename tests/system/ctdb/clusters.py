#!/usr/bin/python3 -ESB
# SPDX-License-Identifier: GPL-3.0-or-later
"""clusters.py: three nodes of ctdbd, or of cotdb, that are put into each state of commands.py in turn.

    ask("ctdbd") or ask("cotdb", "moved")  ->  {state: {arguments: [exit code, output, errors, seconds, said]}}"""
import fcntl, json, os, subprocess, sys, tempfile

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path[:0] = [HERE, HERE + "/../cluster"]
from harness import Cluster, lock_on_host, say                                  # noqa: E402
import base, commands, daemon                                                             # noqa: E402

N = 3
LIMIT_S = 8                             # of each command
SLOW_S = {"healthy": 40, "away": 60}    # where ctdbd takes longer; where a node is to go or come back
RECOVERY_HELPER = base.libexec("ctdb/ctdb_recovery_helper")     # from 4.25 on no variable can name another
HANG = "/run/ctdb/hang"         # where this file is, recovery ends when somebody removes it


class Ctdbd(Cluster):
    """Debian's ctdbd in the nodes of a sandbox, with one address that the first node has, and one event script."""

    CONF = """[logging]
	location = file:/var/log/ctdb.log
	log level = NOTICE
[cluster]
	cluster lock = /clusterfs/.ctdb.lock
[database]
	volatile database directory = /run/ctdb/volatile
	persistent database directory = /var/lib/ctdb/persistent
	state database directory = /var/lib/ctdb/state
[legacy]
	realtime scheduling = false
"""
    # ctdb_recoverd runs this in place of its helper: the same, but with HANG it stops in the middle, where the
    # databases are frozen
    HELPER = f"""#!/bin/sh
[ ! -e {HANG} ] || {{ {HERE}/freeze-ctdbd; while [ -e {HANG} ]; do sleep 0.2; done; exit 1; }}
exec /etc/ctdb/real-helper "$@"
"""

    EVENTS = """#!/bin/sh
case $1 in
takeip) ip address add "$3/$4" dev "$2" ;;
releaseip) ip address del "$3/$4" dev "$2" ;;
updateip) ;;
esac
"""

    def __init__(self):
        super().__init__(N, "--no-pacemaker", "--bare")

    def __enter__(self):
        super().__enter__()
        for k in range(1, N + 1):
            etc = f"{base.SANDBOX}/nodes/node{k}/root/etc/ctdb"
            for sub in "events/legacy", "events/notification":
                os.makedirs(f"{etc}/{sub}", exist_ok=True)
            base.write(etc + "/functions", base.read("/etc/ctdb/functions"))
            base.write(etc + "/ctdb.conf", self.CONF)
            base.write(etc + "/nodes", "".join(f"10.77.0.{i}\n" for i in range(1, N + 1)))
            base.write(etc + "/events/legacy/10.address.script", self.EVENTS, 0o755)
            base.write(etc + "/public_addresses", f"{commands.MOVES}/24 eth0\n" * (k == 1))
            base.write(etc + "/notify.sh", "#!/bin/sh\nexit 0\n", 0o755)
            base.write(etc + "/helper", self.HELPER, 0o755)
            # The last one is for Debian's 4.25, which does not make it
            self.sh(k, "mkdir -p /run/ctdb/volatile /var/lib/ctdb/persistent /var/lib/ctdb/state /run/samba/ctdb")
            self.sh(k, f"cp {RECOVERY_HELPER} /etc/ctdb/real-helper && mount --bind /etc/ctdb/helper {RECOVERY_HELPER}")
        self.begin(1, 2, 3)
        return self

    def begin(self, *numbers):
        for k in numbers:
            self.sh(k, "ctdbd")
        self.wait("ctdbd healthy", lambda: self.are_healthy(len(numbers)), 90, 0.2)

    def are_healthy(self, n):
        done = self.run(1, "timeout 5 ctdb status")
        return done.returncode == 0 and done.stdout.count(" OK") >= n and "NORMAL" in done.stdout

    def end(self, *numbers):
        for k in numbers:
            self.sh(k, "ctdb shutdown")
            self.wait_gone(k)

    def wait_gone(self, k):
        """4.22 waits for its addresses to move before it ends, for some seconds."""
        self.wait(f"node{k} has no ctdbd", lambda: self.fails(k, "pidof ctdbd"), 60, 0.2)

    def dump(self):
        for k in range(1, N + 1):
            print(self.run(k, "tail -n 30 /var/log/ctdb.log").stdout, flush=True)

    def hang(self, begin):
        """Recovery is going on, on node 1 alone."""
        self.sh(1, f"touch {HANG}; {begin}")
        self.wait("recovery hangs", lambda: self.run(1, f"test -e {HANG}.now").returncode == 0, 60, 0.2)

    def states(self):
        yield "healthy"             # which ends with `ctdb shutdown`, as do others
        self.wait_gone(1)
        yield "off"
        self.begin(1)
        self.wait("ctdbd healthy on all", lambda: self.are_healthy(N), 60, 0.2)
        yield "away"
        self.end(1, 2, 3)
        self.begin(1)
        for row in commands.ROWS:       # as cotdb has them, where the daemon ran on
            for arguments in row.tries if row.name in ("attach", "setdbreadonly", "setdbsticky", "pstore") else ():
                self.sh(1, f"ctdb {arguments}")
        self.hang("setsid -w ctdb -T 1 recover || true")      # which ends its process group
        yield "frozen"
        self.sh(1, f"rm -f {HANG}*")
        self.wait_gone(1)
        self.hang("ctdbd")
        yield "starting"


class Moved(Cluster):
    """cotdb with Pacemaker, which ctdb may have stop nodes"""
    def __init__(self):
        super().__init__(N, "--param", "ctdb_moves=true")

    def states(self):
        yield "away"


class Cotdb(Cluster):
    """cotdb alone: nobody fences the node that loses quorum"""
    def __init__(self):
        super().__init__(N, "--no-pacemaker", "--param", f"service_addresses={commands.MOVES}")

    def __enter__(self):
        super().__enter__()
        self.sh(1, f"ip address add {commands.MOVES}/24 dev eth0")
        for k in range(1, N + 1):       # of the package: lvs and natgw read it
            base.write(f"{base.SANDBOX}/nodes/node{k}/root/etc/ctdb/functions", base.read("/etc/ctdb/functions"))
        return self

    def begin(self, k):
        daemon.start_directly(base.load_conf(), self.node(k))

    def end(self, k):
        self.sh(k, f"kill {self.daemon(k)['pid']}")
        self.wait(f"node{k} has no daemon", lambda: self.daemon(k) is None, 30)

    def states(self):
        yield "healthy"
        self.end(1)
        yield "off"
        self.begin(1)
        self.wait_active()
        self.sandbox("cut", "node1")
        self.wait("no quorum", lambda: "FROZEN" in self.run(1, "cotdb status").stdout, 30)
        yield "frozen"
        self.sh(1, f"ip address del {commands.MOVES}/24 dev eth0")       # as Pacemaker does
        for k in range(1, N + 1):
            self.end(k)
        # With quorum: without it a node waits for 3 s only, and then attaches databases by itself (control_attach.c)
        self.sandbox("heal")
        self.wait("quorum", lambda: self.run(1, "corosync-quorumtool -s").returncode == 0, 30)
        with open(lock_on_host(), "r+") as held:
            fcntl.lockf(held, fcntl.LOCK_EX, 1, 0)
            self.begin(1)
            self.wait("it waits for the lock", lambda: (self.daemon(1) or {}).get("reason") == "lock-busy", 30)
            yield "starting"


SIDES = {"ctdbd": Ctdbd, "cotdb": Cotdb, "moved": Moved}


def ask_one(side, only=()):
    answers = {}
    with SIDES[side]() as c:
        for state in c.states():
            if only and state not in only:
                if side == "ctdbd" and state in ("healthy", "frozen"):
                    c.end(1)
                continue
            say(f"{side}: {state}")
            seconds = LIMIT_S if side == "cotdb" else SLOW_S.get(state, LIMIT_S)
            answers[state] = json.loads(c.sh(1, f"{HERE}/try-all {state} {seconds}", 900))
            base.write(sys.argv[2], json.dumps(answers, indent=1))
    return answers


def ask(*sides):
    """What all of them answer, who are asked at the same time."""
    with tempfile.TemporaryDirectory(prefix="ctdb-") as directory:
        procs = [subprocess.Popen([__file__, side, f"{directory}/{side}.json"], start_new_session=True,
                                  env={**os.environ, "SANDBOX_DIR": f"{directory}/{side}"}) for side in sides]
        codes = [proc.wait() for proc in procs]
        if any(codes):
            sys.exit(f"{' '.join(sides)}: exit codes {codes}")
        found = {}
        for side in sides:
            found.update(json.loads(base.read(f"{directory}/{side}.json")))
        return found


if __name__ == "__main__":
    ask_one(sys.argv[1], sys.argv[3:])
