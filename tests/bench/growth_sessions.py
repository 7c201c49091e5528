# SPDX-License-Identifier: GPL-3.0-or-later
"""growth_sessions.py: many SMB sessions over three nodes, on cotdb and on Debian's ctdbd

Both clusters are up all the time, and get their sessions in turns. Each session is a process of smbd, so the machine's
memory is what ends it."""
import json
import os
import re
import statistics
import subprocess
import tempfile

from harness import TOOL, base
from meter import memory_kib
import smbd

HERE = os.path.dirname(os.path.realpath(__file__))
NODES, STEP = 3, 100
DAEMONS = "cotdb-engine", "ctdbd"
LEAVE_KIB = 3 << 20         # of the machine's memory


class Server:
    """One of them, in a process and a sandbox of its own, and the client that keeps its sessions"""

    def __init__(self, name, directory):
        self.name, self.directory, self.rates = name, f"{directory}/{name}", []
        os.mkdir(self.directory)
        self.env = {**os.environ, "SANDBOX_DIR": self.directory + "/sandbox", "TMPDIR": self.directory}
        self.options = ["--conf", smbd.write_client(self.directory), "--user", smbd.CREDENTIALS]
        self.uncs = [f"//10.77.0.{k}/{smbd.SHARE}" for k in range(1, NODES + 1)]
        self.proc = subprocess.Popen([HERE + "/../system/samba/smb.py", name, str(NODES)], env=self.env, stdin=-1,
                                     stdout=-1, text=True)
        if "serving\n" not in self.proc.stdout:
            raise SystemExit(f"growth: {name} did not start")
        self.client = self.start("sessions.py", stdin=-1)

    def start(self, program, *args, **options):
        return subprocess.Popen([TOOL, "client", f"{HERE}/../system/samba/{program}", *self.options, *args, *self.uncs],
                                env=self.env, stdout=-1, text=True, **options)

    def connect(self, n):
        self.client.stdin.write(f"{n}\n")
        self.client.stdin.flush()
        line = self.client.stdout.readline()
        if not line:
            raise SystemExit(f"growth: {self.name} takes no more sessions")
        self.rates.append(n / float(line))

    def opens(self, seconds):
        """Clients that open and close a file of their own, one for each node: how often in a second"""
        out = self.start("load.py", "--own", f"--seconds={seconds}", stdin=-3).communicate()[0]
        return json.loads(out.split("\n")[1])["per_second"]

    def memory(self):
        """KiB of the daemons, beside the pages of files"""
        with open(self.directory + "/sandbox/conf.json") as f:
            cgroup = json.load(f)["cgroup"]
        pids = [pid for k in range(1, NODES + 1) for pid in base.read(f"{cgroup}/node{k}/cgroup.procs").split()]
        return sum(memory_kib(pid) for pid in pids if base.read(f"/proc/{pid}/comm").strip() in DAEMONS)

    def end(self):
        self.client.stdin.close()
        self.client.wait(120)
        self.proc.stdin.close()
        self.proc.wait(120)


def free_kib():
    return int(re.search(r"MemAvailable:\s+(\d+)", base.read("/proc/meminfo")).group(1))


def in_turns(servers, rounds, work):
    """Medians of what work(server) says"""
    rows = {s.name: [] for s in servers}
    for i in range(rounds):
        for s in servers if i % 2 == 0 else reversed(servers):
            rows[s.name].append(work(s))
    return {name: statistics.median(row) for name, row in rows.items()}


def report(what, values, unit=""):
    cotdb, ctdbd = values["cotdb"], values["ctdbd"]
    ratio = f", ratio {cotdb / ctdbd:.2f}" if ctdbd else ""
    print(f"{what}: cotdb {cotdb:.1f}{unit}, ctdbd {ctdbd:.1f}{unit}{ratio}", flush=True)


def main(args):
    with tempfile.TemporaryDirectory(prefix="growth-") as directory:
        servers = []
        try:
            for name in "ctdbd", "cotdb":
                servers.append(Server(name, directory))
            report("opens a second without sessions", in_turns(servers, args.rounds, lambda s: s.opens(args.seconds)))
            before, free, done = {s.name: s.memory() for s in servers}, free_kib(), 0
            while done < args.sessions and free_kib() > LEAVE_KIB:
                for s in servers if done // STEP % 2 == 0 else reversed(servers):
                    s.connect(STEP)
                done += STEP
            report(f"{done} sessions, made in a second", {s.name: statistics.median(s.rates) for s in servers})
            report("... the last hundred", {s.name: s.rates[-1] for s in servers})
            report("memory of the daemons for each",
                {s.name: (s.memory() - before[s.name]) / done for s in servers}, " KiB")
            print(f"memory of the machine for each: {(free - free_kib()) / done / 2 / 1024:.1f} MiB", flush=True)
            report("opens a second beside them", in_turns(servers, args.rounds, lambda s: s.opens(args.seconds)))
        finally:
            for s in servers:
                s.end()
