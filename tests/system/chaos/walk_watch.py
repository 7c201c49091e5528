# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_watch.py: writes into a walk's history what the nodes do, as their files show it. It polls from outside, so it
sees nodes that are cut off or paused, and the fencer's log outlives the reset that its history does not."""
import contextlib, os, re, threading, time
import xml.etree.ElementTree as ET

from harness import base, daemon
from walk_history import event_of
import smbd        # of the sandbox, which harness.py knows the way to

POLL_S = 0.25
REQUEST = re.compile(r"Client ([\w-]+)\S* wants to fence \(\w+\) ([\w.-]+)")
FAILED = re.compile(r"Result of monitor operation for (p_cotdb|p_smbd) on \S+: (?!ok|ocf_degraded|cancelled)", re.I)


class Tail:
    """The lines that were added to a file"""

    def __init__(self, path):
        self.file, self.rest = open(path, "rb"), b""

    def read(self):
        whole, _, self.rest = (self.rest + self.file.read()).rpartition(b"\n")
        return whole.decode(errors="replace")


def settings_of(cib, numbers):
    """Those that spare nodes"""
    def has(where, name, value):
        return where.find(f".//nvpair[@name='{name}'][@value='{value}']") is not None

    options, clone = cib.find("configuration/crm_config"), cib.find(f".//clone[@id='{daemon.CLONE}']")
    return [*["disable-fencing"] * has(options, "stonith-enabled", "false"),
            *["maintenance"] * has(options, "maintenance-mode", "true"),
            *["unmanage"] * (clone is not None and has(clone, "is-managed", "false")),
            *(f"node-maintenance:{numbers[node.get('uname')]}" for node in cib.iterfind("configuration/nodes/node")
              if has(node, "maintenance", "true"))]


class Watch(threading.Thread):
    def __init__(self, path):
        super().__init__(daemon=True)
        self.history = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
        self.numbers = {name: k for k, name in enumerate(base.load_conf()["names"], 1)}
        self.pacemakers, self.rings = ({k: Tail(f"{base.folder(k)}/var/log/{name}/{name}.log")
                                        for k in self.numbers.values()} for name in ("pacemaker", "corosync"))
        self.power, self.clients = Tail(base.SANDBOX + "/log"), Tail(path)
        self.cibs = {}          # node: (when the file was written, its settings)
        self.served = {}        # client: when it sent the last request that was answered
        self.holders = {}       # service address: the nodes that have it
        self.ending = threading.Event()

    def note(self, begin, what, node, *words, end=None):
        line = " ".join(map(str, [f"{begin:.4f} {end or time.monotonic():.4f}", what, node or 0, *words]))
        os.write(self.history, line.encode() + b"\n")

    def poll_cib(self, since, k):
        path = base.folder(k) + "/var/lib/pacemaker/cib/cib.xml"
        written, settings = self.cibs.get(k, (None, None))
        try:
            if (now_written := os.stat(path).st_mtime_ns) == written:
                return
            self.cibs[k] = now_written, settings_of(ET.parse(path).getroot(), self.numbers)
        except (OSError, ET.ParseError):
            self.cibs[k] = None, []
        if self.cibs[k][1] != settings:
            self.note(since, "cib", k, *self.cibs[k][1])

    def poll_addresses(self, since):
        """The kernel lists the routes piece by piece, and may skip one while others change. So it is asked twice."""
        routes = {}
        for node in base.request("status"):
            with contextlib.suppress(OSError):      # the node is off
                routes[node["number"]] = "".join(base.read(f"/proc/{node['init']}/net/fib_trie") for _ in range(2))
        for address in smbd.ADDRESSES:
            holders = [k for k, text in routes.items() if f"-- {address}\n" in text]
            if holders != self.holders.get(address):
                self.holders[address] = holders
                self.note(since, "address", 0, address, *holders)

    def poll(self, since):
        self.poll_addresses(since)
        for k in self.numbers.values():
            self.poll_cib(since, k)
            ring, pacemaker = self.rings[k].read(), self.pacemakers[k].read()
            for members in re.findall(r"\[QUORUM\] Members\[\d+\]:(.*)", ring):
                self.note(since, "ring", k, *members.split())
            if "A processor failed" in ring:
                self.note(since, "token-lost", k)
            for client, target in REQUEST.findall(pacemaker):
                self.note(since, "request", k, client, self.numbers[target])
            for resource in FAILED.findall(pacemaker):
                self.note(since, "failed", k, resource)
        for how, target in re.findall(r"^\S+ (?!host:)\S+: (reboot|off|isolate) (\S+)", self.power.read(), re.M):
            self.note(since, "fenced", self.numbers[target], how)
        for e in map(event_of, self.clients.read().splitlines()):
            if e.what == "smb" and e.words[1] != "login" and e.words[3] in ("ok", "refused"):
                self.served[e.words[0].partition(".")[0]] = e.begin
            elif e.what == "visit" and e.words[0].endswith("/kerberos") and e.words[1] == "ok":
                self.served.pop("visit:" + e.words[0], None)        # it comes only during some steps
            elif e.what in ("visit", "work"):
                if e.words[1] == "ok" or f"{e.what}:{e.words[0]}" not in self.served:
                    self.served[f"{e.what}:{e.words[0]}"] = e.begin

    def run(self):
        since, is_last = time.monotonic(), False
        while not is_last:
            is_last, begin = self.ending.wait(POLL_S), time.monotonic()
            self.poll(since)
            since = begin

    def end(self):
        self.ending.set()
        self.join()
        self.note(time.monotonic(), "end", 0)
