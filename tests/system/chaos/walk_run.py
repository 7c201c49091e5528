# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_run.py: one walk, for seeded.py: its SMB clients, a round of steps, and the checks."""
import copy, functools, os, subprocess, time
import xml.etree.ElementTree as ET

import check_addresses, check_deletions, check_health, check_locks, check_nodes, check_outages, check_users
import seeded, walk_steps
from directory import Directory
from faults import NotNow
from harness import PATIENCE, base, daemon, say
from schedule import Fault
from seeded import Failure
from smb import Samba
from walk_admin import MONITOR_S
from walk_deletions import Deletions
from walk_health import Health
from walk_history import History
from walk_outages import OutageAdmin, join_domain
from walk_watch import Watch
import smbd        # of the sandbox, which harness.py knows the way to

HERE = os.path.dirname(os.path.realpath(__file__))
WHOLE_S, CLEAN_UP_S, ONCE_S = 100, 20, 20
STEADY_S = 2            # for so long all has to be well
# The clients that take locks. Without the server's name, a member would ask its domain controller first.
LOCAL_LOGIN = "CLUSTER/" + smbd.CREDENTIALS


class Stuck(Failure):
    """The cluster does not become whole"""


class Walk(seeded.Run):
    name, cluster, rounds = "walk", Samba, staticmethod(walk_steps.rounds)

    def __init__(self, cluster, args, login=LOCAL_LOGIN):
        self.c, self.path = cluster, base.SANDBOX + "/history"
        self.nodes, self.files = range(1, cluster.n + 1), [self.path]
        for resource in daemon.RESOURCE, "p_smbd", "p_ip1", "p_ip2":
            cluster.set_monitor(resource, "timeout", f"{MONITOR_S}s")
        self.watch = Watch(self.path)
        self.admin = OutageAdmin(cluster, lambda text: say("  " + " ".join(text.split())), self.watch, args.seed, login)
        self.users, self.health = self.admin.users, Health(self.admin, self.watch)
        self.deletions = [Deletions(self.admin, self.watch, k, args.seed, LOCAL_LOGIN) for k in self.nodes]
        for thread in self.watch, self.users, self.health, *self.deletions:
            thread.start()
        self.clients = self.start_clients(args.seed)
        self.visitors = self.start("walk_visitors.py", login, ",".join(map(self.admin.address, self.nodes)),
                                   ",".join(smbd.ADDRESSES))

    def start(self, program, *args):
        return subprocess.Popen([*base.SELF, "client", "/usr/bin/python3", "-EB", f"{HERE}/{program}", self.path,
                                 *args], stdin=-1, start_new_session=True)

    def start_clients(self, how):
        return self.start("walk_clients.py", str(how), LOCAL_LOGIN, *map(self.admin.address, self.nodes))

    def engines(self):
        """A word for each node's engine, if all are active together"""
        says = [(self.c.boots(k), self.c.daemon(k)) for k in self.nodes]
        return self.c.active() and all(s for _, s in says) and [f"{boots}.{s['engine_pid']}" for boots, s in says]

    def pacemaker_lacks(self):
        try:
            status = ET.fromstring(self.admin.on_one("timeout 5 crm_mon -1 --output-as=xml"))
            for resource in daemon.RESOURCE, "p_smbd":
                started = status.findall(f"resources//resource[@id='{resource}'][@role='Started'][@failed='false']")
                if len(started) < self.c.n:
                    return f"Pacemaker runs {resource} on {len(started)} nodes"
            if len(status.findall("nodes/node[@online='true'][@unclean='false'][@shutdown='false']")) < self.c.n:
                return "not all nodes are online"
            # not `crm_resource --wait`, which waits for ever for a monitor whose failure has expired (2.1.5)
            dc = status.find("summary/current_dc").get("name")
            if "S_IDLE" not in self.admin.on_one(f"timeout 5 crmadmin --status {dc} 2>&1"):
                return "Pacemaker is not idle"
        except (NotNow, ET.ParseError) as e:
            return f"Pacemaker does not answer: {e}"

    def users_lack(self):
        if silent := [f"node{k}" for k in self.nodes if not self.users.read(k)]:
            return "the users or the SID cannot be read on " + " ".join(silent)

    def lacks(self):
        """What keeps the cluster from being whole; None if it is, which is written down"""
        is_put_back, begin = self.admin.put_back(), time.monotonic()
        if not (engines := self.engines()):
            return "not all nodes are active"
        if text := self.pacemaker_lacks():
            return text
        if not is_put_back:
            return "not everything could be put back"
        if text := self.users_lack():
            return text
        time.sleep(STEADY_S)
        try:
            base.until(lambda: not self.unserved(begin), STEADY_S * PATIENCE, "answer", 0.2)
        except TimeoutError:
            return "clients are not served: " + " ".join(self.unserved(begin))
        if text := self.pacemaker_lacks():
            return text
        if self.engines() != engines:
            return "an engine has ended"
        self.watch.note(begin, "whole", 0, *engines)

    def unserved(self, since):
        served = dict(self.watch.served)
        return [client for client, at in served.items() if at < since] + \
            [f"node{k}" for k in self.nodes if not any(client.endswith(f"@{k}") for client in served)]

    def wait_served(self):
        begin = cleaned = time.monotonic()
        while text := self.lacks():
            threads = self.watch, self.users, self.health, self.admin.fstab, *self.deletions
            if not all(thread.is_alive() for thread in threads) or \
                    self.clients.poll() is not None or self.visitors.poll() is not None:
                raise Failure("the walk's own watch or clients have ended")
            if time.monotonic() - begin > WHOLE_S * PATIENCE:
                self.watch.note(time.monotonic(), "stuck", 0, text.splitlines()[0])
                raise Stuck(f"not whole {WHOLE_S * PATIENCE} s after everything was put back: {text}\n"
                            + self.c.sandbox("status") + self.c.run(1, "crm_mon -1rf; cotdb status").stdout)
            if time.monotonic() - cleaned > CLEAN_UP_S:
                say("  " + text.splitlines()[0])
                self.admin.clean_up()
                cleaned = time.monotonic()
            time.sleep(1.5)
        say(f"  whole after {time.monotonic() - begin:.1f} s")

    def wait_whole(self):
        """And until health agrees, for as long as check_health.py allows"""
        self.wait_served()
        if self.admin.acknowledge():
            self.wait_served()
        begin = time.monotonic()
        reports = self.health.wait_ok(begin)
        say(f"  health is {'not ' * bool(reports)}OK after {time.monotonic() - begin:.1f} s")
        for k, report in reports.items():
            say(f"  node{k}: {report['status']} {report['problems']} {report.get('unknown')}")

    def play(self, r):
        for wait_s, step, is_end in copy.deepcopy(r).moves():
            time.sleep(wait_s)
            if walk_steps.KINDS[step.kind].has_node and not step.node:
                step.node = self.admin.holder(step)
            self.watch.note(time.monotonic(), "undo" if is_end else "step", step.node, step.kind)
            self.admin.end(step) if is_end else self.admin.do(step)
        time.sleep(r.rest_s)
        self.admin.heal()
        self.wait_whole()

    def one_round(self, r, number):
        say(f"round {number}: {r}")
        try:
            self.play(r)
        except Stuck as e:      # the history has it as a violation, and later rounds may find more
            say(str(e))
            self.play(walk_steps.Round([Fault(0, "every-power", None, 0, 0)], 1))

    def end_clients(self):
        """Whether each has got its answer"""
        for thread in self.users, *self.deletions:
            thread.ending.set()
        self.clients.stdin.close()
        self.visitors.stdin.close()
        self.visitors.wait()
        return self.clients.wait() == 0

    def finish(self):
        self.watch.note(time.monotonic(), "finish", 0)
        if not self.end_clients():
            raise Failure("the cluster is whole, and clients wait")
        self.watch.note(time.monotonic(), "whole", 0, *self.engines() or ["none"] * self.c.n)
        time.sleep(check_locks.GRACE_S)         # from then on no refusal has an excuse
        self.clients = self.start_clients("once")
        try:
            self.clients.wait(ONCE_S * PATIENCE)
        except subprocess.TimeoutExpired:
            self.clients.kill()
            raise Failure("the cluster is whole, and the last client waits")
        if text := self.users_lack():
            raise Failure("the cluster is whole, and " + text)

    def end(self):
        self.end_clients()
        for thread, ending in (self.health, self.health.ending), (self.admin.fstab, self.admin.ending):
            ending.set()
            thread.join()
        self.watch.end()

    def check(self, is_finished):
        return check(self.path)


class DomainWalk(Walk):
    cluster, rounds = Directory, staticmethod(functools.partial(walk_steps.rounds, has_domain=True))

    def __init__(self, cluster, args):
        super().__init__(cluster, args, join_domain(cluster))


def check(path):
    """The kinds of violations, with their numbers; prints them"""
    with open(path) as f:
        history = History(line for line in f if line.endswith("\n"))
    checks = check_locks, check_users, check_nodes, check_health, check_addresses, check_outages, check_deletions
    violations = seeded.violations_of(*(one.check(history) for one in checks))
    wholes = [e.end for e in history.events["whole"]] or [0]
    if not history.events["end"]:       # requests that are under way are not in the history yet
        say(f"the walk has not ended; its first {wholes[-1] - wholes[0]:.0f} s are judged")
        violations = [v for v in violations if v.at / 1e9 < wholes[-1]]
    for v in violations:
        v.text += f" ({v.at / 1e9 - wholes[0]:.0f} s into the walk)"
    return seeded.tell(violations, history.story(), always=(
        "spared", "needless", "overdone", "restarted", "blamed", "unnoticed", "uprooted", "hasty", "twice", "stranded",
        "cut-off", "nowhere", "login", "vanished", "cancelled"))
