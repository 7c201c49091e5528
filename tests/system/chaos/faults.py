# SPDX-License-Identifier: GPL-3.0-or-later
"""faults.py: how each fault is made, and undone. A fault that cannot be made now (its node is off, say) is
passed over, and said so; so a schedule always goes on."""
import contextlib, os, re, signal, subprocess

import schedule
from harness import base, lock_on_host
import disk        # of the sandbox, which harness.py knows the way to

SUPERVISOR, ENGINE, WORKER, LOCK_HELPER = "cotdbd", "cotdb-engine", "cotdb-tdb-worker", "cotdb-reclock"
FLOORS_HELPER = "cotdb-floors"
DATA_PORT = 4379
RUN_S = 10
ROOM_BYTES = 64 << 10       # what is left when a disk becomes full
FILLER = disk.PLACE + "/filler"
SLOWEST_FENCING_S = 24      # above the sandbox's stonith-timeout
OFF_S = 15


class NotNow(Exception):
    pass


class Faults:
    """log(text): for the record. crews: {node: Crew}, whose clients have faults of their own"""

    def __init__(self, cluster, crews, log):
        self.c, self.crews, self.log = cluster, crews, log
        self.undo, self.held = {}, None         # fault: what undoes it; the recovery lock's file
        self.removed = set()                    # nodes that corosync and Pacemaker do not know now
        self.conf = {}                          # corosync.conf of each node, with all nodes, once one was removed

    def do(self, fault, anchor=None):
        """anchor: the node that is spared. When it is not active now, nothing is done to the others that
        could cost them their engines."""
        try:
            if anchor and fault.kind in schedule.HARD and not self.c.active(anchor):
                raise NotNow(f"node{anchor} is not active")
            undo = getattr(self, "do_" + fault.kind.replace("-", "_"))(fault)
            self.log(f"{fault}")
        except (NotNow, SystemExit, OSError, subprocess.SubprocessError) as e:
            return self.log(f"{fault}: not now: {str(e).strip()[:200]}")
        if undo:
            self.undo[fault] = undo

    def end(self, fault):
        undo = self.undo.pop(fault, None)
        if not undo:
            return
        try:
            undo()
            self.log(f"{fault}: ended")
        except (NotNow, SystemExit, OSError, subprocess.SubprocessError) as e:
            self.log(f"{fault}: ended by itself: {str(e).strip()[:200]}")

    def heal(self):
        """Ends all of them, switches on who is off"""
        for fault in list(self.undo):
            self.end(fault)
        base.request("heal")
        self.c.sandbox("fencing", 0)
        for k in self.everybody():
            state = self.c.node(k)["state"]
            if state == "paused":
                base.request("resume", f"node{k}")
            elif state == "off":
                self.log(f"node{k} is switched on")
                base.request("on", f"node{k}", "force")

    # ---- what they are made of ----------------------------------------------------------------------

    def root(self, node):
        """The node's files. One that has just been switched on still has the host's."""
        root = f"/proc/{node['init']}/root"
        if not os.path.exists(root + "/run/sandbox/ctl"):
            raise NotNow(f"node{node['number']} is booting")
        return root

    def run(self, k, command):
        node = self.c.node(k)
        if node["state"] != "on":
            raise NotNow(f"node{k} is {node['state']}")
        self.root(node)
        try:
            done = base.run_in(node, "sh", "-c", command, timeout=RUN_S)
        except (OSError, subprocess.TimeoutExpired) as e:
            raise NotNow(f"node{k}: {e}")
        if done.returncode:
            raise NotNow((done.stdout + done.stderr) or f"exit code {done.returncode}")
        return done.stdout

    def on_one(self, command):
        """On the first node that can"""
        why = NotNow("there is no node")
        for k in self.everybody():
            try:
                return self.run(k, command)
            except NotNow as e:
                why = e
        raise why

    def switch_off(self, k):
        """In good order, where that can be had in some seconds; it stays off"""
        base.request("stop", f"node{k}")
        try:
            base.until(lambda: self.c.node(k)["state"] == "off", OFF_S, "clean shutdown", 0.1)
        except TimeoutError:
            pass
        base.request("off", f"node{k}", "hold")

    def processes(self, k, program):
        """Of a node: pidfds, which no other process ever answers to"""
        node, found = self.c.node(k), []
        if node["state"] != "on":
            raise NotNow(f"node{k} is {node['state']}")
        for pid in base.read(node["cgroup"] + "/cgroup.procs").split():
            try:
                fd = os.pidfd_open(int(pid))
                is_it = os.path.basename(os.readlink(f"/proc/{pid}/exe")) == program
            except OSError:
                continue        # it has ended
            found.append(fd) if is_it else os.close(fd)
        if not found:
            raise NotNow(f"node{k} runs no {program}")
        return found

    def kill(self, *processes):
        for p in processes:
            with contextlib.suppress(ProcessLookupError):       # an engine ends with its supervisor
                signal.pidfd_send_signal(p, signal.SIGKILL)
        for p in processes:
            os.close(p)

    def stop(self, *processes):
        """What undoes it"""
        for p in processes:
            signal.pidfd_send_signal(p, signal.SIGSTOP)

        def go_on():
            for p in processes:
                try:
                    signal.pidfd_send_signal(p, signal.SIGCONT)
                finally:
                    os.close(p)
        return go_on

    def one_of(self, fault, processes):
        """The one that the dice choose"""
        chosen = processes.pop(int(fault.dice * len(processes)))
        for p in processes:
            os.close(p)
        return chosen

    def filter(self, k, rules):
        """Drops what these rules match in a node, beside the sandbox's own filter; what undoes it"""
        boots, tool = self.c.boots(k), "ip6tables" if base.load_conf()["ipv6"] else "iptables"
        self.run(k, " && ".join(f"{tool} -t mangle -A {rule} -j DROP" for rule in rules))

        def go_on():
            if self.c.boots(k) == boots:
                self.run(k, "; ".join(f"{tool} -t mangle -D {rule} -j DROP" for rule in rules))
        return go_on

    def other(self, fault):
        """Another node than the fault's"""
        others = [k for k in self.everybody() if k != fault.node]
        return others[int(fault.dice * len(others))]

    def everybody(self):
        return range(1, self.c.n + 1)

    def address(self, k):
        return base.address(base.load_conf(), k)

    # ---- nodes, and cotdb in them -------------------------------------------------------------------

    def do_power(self, f):
        base.request("off", f"node{f.node}")

    def do_pause(self, f):
        self.run(f.node, "true")
        base.request("pause", f"node{f.node}")
        return lambda: base.request("resume", f"node{f.node}")

    def do_engine(self, f):
        self.kill(*self.processes(f.node, ENGINE))

    def do_supervisor(self, f):
        self.kill(*self.processes(f.node, SUPERVISOR))

    def do_engine_and_supervisor(self, f):
        both = self.processes(f.node, SUPERVISOR) + self.processes(f.node, ENGINE)
        self.kill(*(both if f.dice < 0.5 else both[::-1]))

    def do_stop_engine(self, f):
        return self.stop(*self.processes(f.node, ENGINE))

    do_stop_briefly = do_stop_engine        # shorter than hang_timeout

    def do_stop_supervisor(self, f):
        return self.stop(*self.processes(f.node, SUPERVISOR))

    def do_corosync(self, f):
        self.kill(*self.processes(f.node, "corosync"))

    def do_every_engine(self, f):
        """At the same time: while some are whole again others must not lose what was committed meanwhile"""
        self.kill(*(p for k in self.everybody() for p in self.processes(k, ENGINE)))

    def do_every_power(self, f):
        for k in self.everybody():
            base.request("off", f"node{k}")

    def do_restart(self, f):
        """A clean stop by Pacemaker, and the start"""
        self.run(f.node, f"crm_standby --node {self.c.name(f.node)} --update on")

        def online():
            self.on_one(f"crm_standby --node {self.c.name(f.node)} --delete")
        return online

    def do_reinstall(self, f):
        """It comes back with an empty disk: nothing in state_dir, no persistent database"""
        base.request("off", f"node{f.node}", "hold")
        disk.replace(f.node)
        return lambda: base.request("on", f"node{f.node}", "force")

    def do_new_disks(self, f):
        """All are off; all but one come back with empty disks, and that one later"""
        for k in self.everybody():
            base.request("off", f"node{k}", "hold")
        holder = 1 + int(f.dice * self.c.n)
        for k in self.everybody():
            if k != holder:
                disk.replace(k)
                base.request("on", f"node{k}", "force")
        self.log(f"node{holder} alone keeps its disk")
        return lambda: base.request("on", f"node{holder}", "force")

    def do_remove(self, f):
        """The admin takes the node out of corosync's list and the CIB, and adds it again"""
        if self.removed:
            raise NotNow(f"node{min(self.removed)} is removed already")
        self.switch_off(f.node)
        self.removed.add(f.node)
        try:
            self.write_nodelist()
            self.on_one(f"crm_node --force --remove {self.c.name(f.node)}")
        except NotNow:
            self.removed.discard(f.node)    # help_up() writes the list again
            raise

        def add():
            self.removed.discard(f.node)
            self.write_nodelist()
            base.request("on", f"node{f.node}", "force")
        return add

    def write_nodelist(self):
        """Writes corosync.conf on all nodes, and has those that run read it. Each is asked, because a reload travels
        through corosync's ring, and a node that the others do not list has a ring of its own."""
        for k in self.everybody():
            host_file = f"{base.folder(k)}/etc/corosync/corosync.conf"
            whole = self.conf.setdefault(k, base.read(host_file))
            text = whole
            for gone in self.removed:
                text = re.sub(rf"    node \{{[^}}]*nodeid: {gone}\n[^}}]*\}}\n", "", text)
            if self.c.node(k)["state"] == "off":
                base.write(host_file, text)
            else:
                self.run(k, f"cat >/etc/corosync/corosync.conf <<'END'\n{text}END")
        for k in self.everybody():
            with contextlib.suppress(NotNow):       # its corosync reads the file when it starts
                self.run(k, "corosync-cfgtool -R")

    def help_up(self):
        """What the end of a fault could not do, where its node was off or paused; again and again until all is well"""
        # corosync may have read the old list on a node that was starting, and exits if that lacks its own node.
        # The list comes first, because all_up() reboots such a node, which cannot be written to meanwhile.
        if self.conf:
            with contextlib.suppress(NotNow):       # later
                self.write_nodelist()
        self.all_up()
        self.all_online()
        self.all_have_room()
        if base.load_conf()["samba"]:
            with contextlib.suppress(NotNow):
                self.on_one("timeout 3 crm_resource --cleanup -r p_fs")

    def all_up(self):
        """Reboots the nodes that stay down until an admin comes. Pacemaker ends, with corosync, if it is told of its
        own node's fencing. And a new DC does not fence an idle node whose corosync died along with the old DC; that
        node is left alone as long as cotdb waits for it. Where corosync has died on half of the nodes, the others lack
        the quorum to fence."""
        programs = {}
        for k in self.everybody():
            with contextlib.suppress(NotNow):       # later
                programs[k] = set(self.run(k, "ps -eo comm=").split())
        dead = sum("corosync" not in running for running in programs.values())
        lacks_quorum = dead >= max(2, self.c.n / 2)     # with two_node, one node is enough
        for k, running in programs.items():
            is_idle = not running & {SUPERVISOR, ENGINE, "smbd"} and \
                (lacks_quorum or any(map(self.c.active, self.everybody())))
            if "corosync" not in running and ("pacemakerd" not in running or is_idle):
                self.log(f"node{k} runs no corosync: reboot")
                self.c.sandbox("reboot", f"node{k}")

    def all_online(self):
        """A node's end of standby may be lost with the CIB of a part of the cluster"""
        nodes = " ".join(self.c.name(k) for k in self.everybody())
        for k in self.everybody():
            try:
                return self.run(k, f"for n in {nodes}; do timeout 5 crm_standby --node $n --delete || exit 1; done")
            except (NotNow, subprocess.TimeoutExpired):
                pass    # it is paused, or has no Pacemaker: another one, or later

    def do_worker(self, f):
        self.kill(self.one_of(f, self.processes(f.node, WORKER)))

    def do_stop_worker(self, f):
        return self.stop(self.one_of(f, self.processes(f.node, WORKER)))

    def do_pacemaker_helper(self, f):
        self.kill(*self.processes(f.node, "cotdb-pacemaker"))

    def do_floors_helper(self, f):
        self.kill(*self.processes(f.node, FLOORS_HELPER))

    def do_hang_floors(self, f):
        """The next generation waits for it"""
        return self.stop(*self.processes(f.node, FLOORS_HELPER))

    def do_full(self, f):
        """The file system of the volatile databases has no room left, for anybody on the node"""
        boots = self.c.boots(f.node)
        used = "df -B1 --output=used /run | tail -1"
        self.run(f.node, f"mount -o remount,size=$(( $({used}) + {ROOM_BYTES} )) /run")

        def go_on():
            if self.c.boots(f.node) == boots:
                self.run(f.node, "mount -o remount,size=50% /run")
        return go_on

    def do_full_disk(self, f):
        """Nor has that of the persistent databases and of state_dir"""
        self.run(f.node, f"fallocate -l $(( $(df -B1 --output=avail {disk.PLACE} | tail -1) - {ROOM_BYTES} )) {FILLER}")
        return lambda: self.run(f.node, "rm -f " + FILLER)

    def all_have_room(self):
        for k in self.everybody():
            try:
                self.run(k, "rm -f " + FILLER)
            except NotNow:
                pass    # later

    # ---- fencing ------------------------------------------------------------------------------------

    def do_slow_fencing(self, f):
        self.c.sandbox("fencing", f"{1 + f.dice * SLOWEST_FENCING_S:.1f}")
        return lambda: self.c.sandbox("fencing", 0)

    def do_no_fencing(self, f):
        self.c.sandbox("fencing", "fails")
        return lambda: self.c.sandbox("fencing", 0)

    # ---- the recovery lock --------------------------------------------------------------------------

    def do_lock_helper(self, f):
        self.kill(*self.processes(f.node, LOCK_HELPER))

    def do_hang_lock(self, f):
        """The process that touches the cluster file system hangs there"""
        return self.stop(*self.processes(f.node, LOCK_HELPER))

    def do_hold_lock(self, f):
        """Somebody else takes the recovery lock when he can get it (it is taken by no node of the cluster)"""
        if self.held:
            raise NotNow("it is held")
        path = lock_on_host()
        code = ("import fcntl, sys\n"
                "with open(sys.argv[1], 'r+') as f:\n"
                "    fcntl.lockf(f, fcntl.LOCK_EX, 1, 0)\n"
                "    sys.stdin.read()\n")
        self.held = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "/usr/bin/python3", "-ESc", code, path],
                                     stdin=-1)

        def let_go():
            self.held.kill()
            self.held.wait()
            self.held = None
        return let_go

    # ---- the network -------------------------------------------------------------------------------

    def do_cut(self, f):
        base.request("cut", f"node{f.node}", 0)
        return lambda: base.request("heal", f"node{f.node}")

    def do_cut_in(self, f):
        """What others send does not come"""
        return self.filter(f.node, [f"INPUT -s {self.address(k)}" for k in self.everybody() if k != f.node])

    def do_cut_out(self, f):
        return self.filter(f.node, [f"OUTPUT -d {self.address(k)}" for k in self.everybody() if k != f.node])

    def do_cut_data(self, f):
        """Between two nodes, the connection for records only"""
        base.request("cut", f"node{f.node}", DATA_PORT, f"node{self.other(f)}")
        return lambda: base.request("heal", f"node{f.node}")

    def do_cut_data_in(self, f):
        peer = self.address(self.other(f))
        return self.filter(f.node, [f"INPUT -s {peer} -p tcp --{end} {DATA_PORT}" for end in ("sport", "dport")])

    # ---- clients -------------------------------------------------------------------------------------

    def tell_crew(self, f, what, *words):
        crew = self.crews[f.node]
        crew.tell(what, int(f.dice * crew.clients), *words)

    def do_client(self, f):
        self.tell_crew(f, "kill")

    def do_kill_locked(self, f):
        self.tell_crew(f, "kill-locked")

    def do_stop_client(self, f):
        self.tell_crew(f, "stop", int(f.seconds * 1000))

    def do_stop_locked(self, f):
        self.tell_crew(f, "stop-locked", int(f.seconds * 1000))
