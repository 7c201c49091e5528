# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_admin.py: how each step of the admin is made and undone; the faults are those of faults.py. What cannot be done
now is passed over, as there. put_back() undoes whatever is left, and may be called again and again."""
import contextlib, json, re, shlex, subprocess, time
import xml.etree.ElementTree as ET

from faults import Faults, NotNow
from harness import PATIENCE, base, daemon
import cluster as sandbox, conf as sandbox_conf

TOKEN_MS, LONG_TOKENS_MS = 3000, (6000, 30000, 30000)
SHORT_PAUSE = 0.5       # a pause that corosync tolerates, as a part of its token
MONITOR_S = 50          # the time-out that `cotdb check` advises for the longest token
STOP_S = 30             # then the admin goes on, and so does the stop
LINK_UP_S = 5           # between two changes of corosync's links
RELOADED = "log_level=info", "lock_timeout=8s", "service_addresses=10.77.0.210", "tunables=VacuumInterval=5"
FORGET_PROBES = "cibadmin --delete-all --force --xpath '//lrm_rsc_op[@id=\"p_cotdb_last_failure_0\"][@rc-code=\"0\"]'"
RESTARTED = "encrypt=false", "transport=cpg"
TUNABLES = "RecoveryDropAllIPs 3", "RecoveryDropAllIPs 3", "VacuumInterval 1"
PACEMAKER = "pacemakerd pacemaker-controld pacemaker-fenced pacemaker-based pacemaker-execd pacemaker-attrd " \
            "pacemaker-schedulerd"


def pick(step, choices):
    return choices[int(step.dice * len(choices))]


class Admin(Faults):
    def __init__(self, cluster, log):
        super().__init__(cluster, {}, log)
        self.token_ms, self.links = TOKEN_MS, [0]
        self.is_reloaded = True             # all nodes are known to run with these
        self.first_cib = self.nvpairs(self.run(1, "cibadmin --query"))

    # ---- the CIB ------------------------------------------------------------------------------------

    @staticmethod
    def nvpairs(cib):
        return {pair.get("id"): pair.attrib for pair in ET.fromstring(cib).iterfind("configuration//nvpair")}

    def configure(self, command):
        """On a node that has quorum, where the change outlives a split"""
        self.on_one(f'test "$(timeout 3 crm_node --quorum)" = 1 && timeout 6 {command}')

    def setting(self, command, value, undo="--delete"):
        self.configure(f"{command} --update {value}")
        return lambda: self.configure(f"{command} {undo}")

    def parameter(self, assignment, resource=daemon.RESOURCE, options=""):
        name, value = assignment.split("=", 1)
        command = f"crm_resource --resource {resource} {options}"
        self.configure(f"{command} --set-parameter {name} --parameter-value {value}")
        return lambda: self.configure(f"{command} --delete-parameter {name}")

    def do_maintenance(self, s):
        return self.setting("crm_attribute --name maintenance-mode", "true")

    def do_node_maintenance(self, s):
        return self.setting(f"crm_attribute --node {self.c.name(s.node)} --name maintenance", "true")

    def do_standby(self, s):
        return self.setting(f"crm_attribute --node {self.c.name(s.node)} --name standby", "on")

    def do_disable_fencing(self, s):
        return self.setting("crm_attribute --name stonith-enabled", "false", "--update true")

    def do_unmanage(self, s):
        return self.parameter("is-managed=false", daemon.CLONE, "--meta")

    def do_reload(self, s):
        """A parameter that needs no restart, as doc/operations.md has it for Pacemaker 2.1.5. With Pacemaker 3 it
        restarts cotdb if a cleanup came before."""
        def undo():
            self.configure(FORGET_PROBES)
            take_back()

        self.configure(FORGET_PROBES)
        take_back = self.parameter(pick(s, RELOADED))
        return undo

    def do_reconfigure(self, s):
        return self.parameter(pick(s, RESTARTED))

    def do_cleanup(self, s):
        self.configure("crm_resource --cleanup")

    def do_refresh(self, s):
        self.configure("crm_resource --refresh" + pick(s, ("", f" --resource {daemon.CLONE}")))

    def restore_cib(self):
        """Whether it was as at first"""
        cib = self.nvpairs(self.on_one('test "$(timeout 3 crm_node --quorum)" = 1 && timeout 6 cibadmin --query'))
        ours = {"maintenance-mode", "maintenance", "standby", "stonith-enabled", "is-managed",
                *(assignment.split("=")[0] for assignment in RELOADED + RESTARTED)}
        changed = [id for id, pair in cib.items() if pair["name"] in ours and pair != self.first_cib.get(id)]
        for id in changed:
            self.log(f"{id} is put back")
            pair = ET.tostring(ET.Element("nvpair", self.first_cib.get(id, {"id": id})), "unicode")
            self.configure(f"cibadmin {'--modify' if id in self.first_cib else '--delete'} --xml-text '{pair}'")
        return not changed

    # ---- services -----------------------------------------------------------------------------------

    def stop_service(self, service, nodes):
        for k in nodes:
            self.run(k, "true")
        stops = [self.c.start(k, f"timeout {STOP_S} systemctl stop {service}") for k in nodes]
        for k, stop in zip(nodes, stops):
            stop.communicate(timeout=2 * STOP_S)
            if stop.returncode:
                self.log(f"{service} has not stopped on node{k} yet")

        def start():
            for k in nodes:
                self.run(k, "systemctl start pacemaker")
        return start

    def do_stop_pacemaker(self, s):
        return self.stop_service("pacemaker", [s.node])

    def do_stop_stack(self, s):
        return self.stop_service("corosync", [s.node])

    def do_stop_cluster(self, s):
        """As `crm cluster stop --all`: corosync has its quorum until Pacemaker has stopped everywhere"""
        self.stop_service("pacemaker", self.everybody())
        return self.stop_service("corosync", self.everybody())

    def do_pacemaker(self, s):
        """It crashes, and is started again"""
        self.run(s.node, f"kill -KILL $(pidof {PACEMAKER})")

    def do_smbd(self, s):
        """One of its processes crashes"""
        self.kill(self.one_of(s, self.processes(s.node, "smbd")))

    def do_tunable(self, s):
        """Until the engines end"""
        self.log(pick(s, TUNABLES))
        for k in self.everybody():
            self.run(k, f"timeout 5 ctdb setvar {pick(s, TUNABLES)}")

    def do_fabric_fencing(self, s):
        sandbox.set_fencing("fabric")
        return lambda: sandbox.set_fencing("0")

    # ---- corosync -----------------------------------------------------------------------------------

    def corosync_conf(self):
        text = sandbox_conf.corosync_conf(base.load_conf(), TOKEN_MS)
        text = text.replace(f" token: {TOKEN_MS}\n", f" token: {self.token_ms}\n")
        text = re.sub(r"    interface \{\n.*?\}\n", lambda m: "".join(
            m[0].replace("linknumber: 0", f"linknumber: {n}") for n in self.links), text, flags=re.S)
        for k in self.everybody():
            addresses = self.address(k), base.spare_address(k)
            text = text.replace(f"        ring0_addr: {addresses[0]}\n",
                                "".join(f"        ring{n}_addr: {addresses[n]}\n" for n in self.links))
        return text

    def reload_corosync(self, token_ms=None, links=None):
        self.token_ms, self.links, self.is_reloaded = token_ms or self.token_ms, links or self.links, False
        is_for_all = self.c.active()
        for k in self.everybody():
            node = self.c.node(k)
            root = self.root(node) if node["init"] else base.folder(k)
            base.write(root + "/etc/corosync/corosync.conf", self.corosync_conf())
        self.on_one("timeout 8 corosync-cfgtool -R")
        self.is_reloaded = is_for_all and self.c.active()

    def do_token(self, s):
        self.undo[s] = undo = lambda: self.reload_corosync(token_ms=TOKEN_MS)
        self.reload_corosync(token_ms=pick(s, LONG_TOKENS_MS))
        return undo

    def do_add_link(self, s):
        self.undo[s] = undo = lambda: self.reload_corosync(links=[0])
        self.reload_corosync(links=[0, 1])
        return undo

    def move_to(self, link):
        for links in [0, 1], [link]:
            self.reload_corosync(links=links)
            time.sleep(LINK_UP_S)

    def do_replace_link(self, s):
        """corosync moves to the other network, and the nodes no longer reach each other on the first"""
        def undo():
            base.request("heal")
            self.move_to(0)
        self.undo[s] = undo
        self.move_to(1)
        for k in self.everybody():
            base.request("cut", f"node{k}", 0)
        return undo

    def do_short_pause(self, s):
        """As of a virtual machine that moves to another host"""
        seconds = SHORT_PAUSE * self.token_ms / 1000 * (1 - s.dice / 3)
        self.log(f"node{s.node} stands still for {seconds:.1f} s")
        resume = self.do_pause(s)
        time.sleep(seconds)
        resume()

    # ---- the end of a round -------------------------------------------------------------------------

    def put_back(self):
        """Whether nothing was left to do"""
        is_done = True
        for node in base.request("status"):
            k = node["number"]
            with contextlib.suppress(NotNow):
                if node["state"] == "off" or node["is_isolated"]:
                    is_done = False
                    self.log(f"node{k} is " + ("switched on" if node["state"] == "off" else "unfenced"))
                    base.request("on", f"node{k}", "force")
                    continue
                for service in "corosync", "pacemaker":     # pacemakerd may outlive corosync, and waits for it
                    if self.run(k, f"systemctl is-active {service} || true") != "active\n":
                        is_done = False
                        self.log(f"{service} is started on node{k}")
                        self.run(k, f"systemctl start {service}")
        try:
            is_done &= self.restore_cib()
            if not self.is_reloaded:
                self.reload_corosync()
        except (NotNow, OSError, subprocess.SubprocessError):
            return False
        return is_done and self.is_reloaded

    def acknowledge(self):
        """What health goes on warning of until an admin has seen it (see cotdb(8)): failures that Pacemaker remembers,
        and saved files. Whether Pacemaker has to act."""
        is_any = False
        for _ in range(PATIENCE):
            try:
                for k in self.everybody():
                    self.keep_copies(k)
                if re.search("<failure |fail-count=", self.on_one("timeout 5 crm_mon -1f --output-as=xml")):
                    is_any = True
                    self.configure("crm_resource --cleanup")
                    self.log("failures are cleaned up")
                break
            except NotNow as e:
                self.log(f"not everything is acknowledged: {str(e)[:200]}")
        return is_any

    def keep_copies(self, k):
        for copy in json.loads(self.run(k, "cotdb status --json")).get("copies", []):
            if not copy["is_acknowledged"]:
                self.run(k, "cotdb db keep " + shlex.quote(copy["path"]))
                self.log(f"{copy['file']} is kept on node{k}")

    def clean_up(self):
        """Pacemaker does not try a start again that has failed, nor a fencing after ten failures"""
        with contextlib.suppress(NotNow):
            self.configure("crm_resource --cleanup")
            self.log("failures are cleaned up")
