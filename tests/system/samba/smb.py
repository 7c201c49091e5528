#!/usr/bin/python3 -ESB
# SPDX-License-Identifier: GPL-3.0-or-later
"""smb.py: clusters that serve SMB, and clients of them.

    with Samba(3, "--no-pacemaker") as c:   # smbd and winbindd on cotdb
    with Ctdbd(3) as c:                     # the same on Debian's ctdbd, to compare with

Clients run outside the nodes, on their network: c.client(...). As a program for the benchmarks, so that two clusters
can be up at once, each in its SANDBOX_DIR: smb.py plain|ctdbd|cotdb N [OPTION of sandbox up...]: makes one,
prints "serving", and ends it when its input ends. There both daemons have their real-time priority."""
import json
import os
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path.insert(0, HERE + "/../cluster")
from harness import TOOL, Cluster, say  # noqa: E402
import base  # noqa: E402
import smbd  # noqa: E402


class Samba(Cluster):
    """Of cotdb, with Samba on it"""

    def __init__(self, n, *options):
        super().__init__(n, *options, "--samba")

    def __enter__(self):
        self.tmp = tempfile.mkdtemp(prefix="smb-client-")
        self.conf = smbd.write_client(self.tmp)
        return super().__enter__()

    def __exit__(self, *args):
        try:
            return super().__exit__(*args)
        finally:
            shutil.rmtree(self.tmp, ignore_errors=True)

    def wait_mounted(self):
        """Nothing else waits for a real filesystem on nodes without cotdb and Pacemaker"""
        if base.load_conf().get("filesystem"):
            mounted = "mountpoint -q /clusterfs && test -d /clusterfs/" + smbd.SHARE
            for k in range(1, self.n + 1):
                self.wait("the share is mounted", lambda k=k: self.run(k, mounted).returncode == 0, 120, 1)

    def address(self, k):
        return f"10.77.0.{k}"

    def unc(self, k, share=smbd.SHARE):
        return f"//{self.address(k)}/{share}"

    def argv(self, *argv):
        return [TOOL, "client", *argv]

    def client(self, *argv, timeout=60):
        """Run a client program: the finished process."""
        return subprocess.run(self.argv(*argv), stdin=-3, stdout=-1, stderr=-2, text=True, errors="replace",
                              timeout=timeout)

    def start_client(self, *argv, **options):
        return subprocess.Popen(self.argv(*argv), text=True, stdin=-1, stdout=-1, stderr=-2, **options)

    def smbclient(self, where, commands, timeout=60, credentials=smbd.CREDENTIALS):
        """where: a node's number, or an address"""
        unc = f"//{self.address(where) if isinstance(where, int) else where}/{smbd.SHARE}"
        return self.client("timeout", str(timeout), "smbclient", "-s", self.conf, "-U", credentials,
                           unc, "-c", commands, timeout=timeout + 5)

    def smbstatus(self, k):
        """Its JSON, without the nodes' own probes"""
        status = json.loads(self.sh(k, "smbstatus --json"))
        probes = {key for key, session in status["sessions"].items() if session["username"] in ("", "nobody")
                  or session["uid"] == -1}
        return {**status, "sessions": {key: one for key, one in status["sessions"].items() if key not in probes},
                "tcons": {key: one for key, one in status["tcons"].items() if one["service"] not in ("", "IPC$")}}

    def empty_share(self, share):
        """The files are moved out, since a new file could get the inode of a deleted one, and with it Samba's record.
        If that has a lease in the middle of a break, as after smb2.lease, smbd creates the file, tries again, and
        reports a name collision: see delay_for_oplock_fn() in source3/smbd/open.c."""
        fs = base.load_conf()["fs"]
        aside = tempfile.mkdtemp(prefix="left-", dir=fs)
        for name in os.listdir(f"{fs}/{share}"):
            os.rename(f"{fs}/{share}/{name}", f"{aside}/{name}")

    def smbtorture(self, test, nodes, share=smbd.SHARE, seconds=120, options=()):
        """Run one smbtorture test or suite in a share of these nodes; all that it printed."""
        with tempfile.TemporaryDirectory(dir=self.tmp) as folder:
            base.write(folder + "/unclist", "".join(self.unc(k, share) + "\n" for k in nodes))
            with open(folder + "/out", "w+", errors="replace") as out:
                run = subprocess.Popen(
                    self.argv("setpriv", "--pdeathsig", "KILL", "timeout", "-k", "5", str(seconds), "smbtorture",
                              "-s", self.conf, "-U", smbd.CREDENTIALS, "--option=torture:samba3=yes",
                              f"--basedir={folder}", *[f"--unclist={folder}/unclist"] * (len(nodes) > 1),
                              *options, self.unc(nodes[0], share), test), stdin=-3, stdout=out, stderr=out)
                run.wait(seconds + 30)
                out.seek(0)
                return out.read()


class Ctdbd(Samba):
    """Of Debian's ctdbd, with the same Samba on it: the daemons in the same nodes, at their default
    paths, with default tunables; no public addresses and no event scripts."""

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
[failover]
	disabled = true
"""
    # The last one is for Debian's 4.25, which does not make it
    FOLDERS = "/run/ctdb/volatile /var/lib/ctdb/persistent /var/lib/ctdb/state /run/samba/ctdb"

    def __init__(self, n, *options):
        super().__init__(n, "--no-pacemaker", "--bare", *options)

    def __enter__(self):
        super().__enter__()
        try:
            self.wait_mounted()
            self.start_daemons()
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def start_daemons(self):
        for k in range(1, self.n + 1):
            etc = f"{base.SANDBOX}/nodes/node{k}/root/etc/ctdb"
            for sub in "events/legacy", "events/notification":
                os.makedirs(f"{etc}/{sub}", exist_ok=True)
            shutil.copy("/etc/ctdb/functions", etc)
            base.write(etc + "/ctdb.conf", self.CONF)
            base.write(etc + "/notify.sh", "#!/bin/sh\nexit 0\n", 0o755)
            self.sh(k, f"mkdir -p {self.FOLDERS} && ctdbd")
        self.wait("ctdbd healthy on all nodes", self.are_healthy, 60, 0.2)
        smbd.start_directly([self.node(k) for k in range(1, self.n + 1)])
        say("Samba serves on ctdbd")

    def are_healthy(self):
        done = self.run(1, "timeout 5 ctdb status")
        return done.returncode == 0 and done.stdout.count(" OK") >= self.n and "NORMAL" in done.stdout

    def dump(self):
        for k in range(1, self.n + 1):
            subprocess.run(["tail", "-n", "15", f"{base.SANDBOX}/nodes/node{k}/var/log/ctdb.log"], stderr=-3)


class RealtimeCtdbd(Ctdbd):
    """With the priority that ctdbd has by default, where the machine grants it: without it ctdbd would not start."""

    def start_daemons(self):
        if self.run(1, "chrt --fifo 1 true").returncode == 0:
            self.CONF = self.CONF.replace("realtime scheduling = false", "realtime scheduling = true")
        else:
            print("    unreliable: this machine denies ctdbd its real-time priority", file=sys.stderr)
        super().start_daemons()


class Plain(Samba):
    """Debian's Samba as it is without a cluster, on node1. Other nodes only serve the filesystem."""

    def __init__(self, n=1, *options):
        super().__init__(n, "--no-pacemaker", "--bare", *options)

    def __enter__(self):
        super().__enter__()
        self.wait_mounted()
        conf = f"{base.SANDBOX}/nodes/node1/root/etc/samba/smb.conf"
        base.write(conf, base.read(conf).replace("clustering = yes", "clustering = no"))
        smbd.start_directly([self.node(1)])
        return self


CLUSTERS = {"plain": Plain, "ctdbd": Ctdbd,
            "cotdb": lambda n, *options: Samba(n, "--no-pacemaker", *options)}

if __name__ == "__main__":
    realtime = ["--realtime"] * (sys.argv[1] == "cotdb")
    with {**CLUSTERS, "ctdbd": RealtimeCtdbd}[sys.argv[1]](int(sys.argv[2]), *realtime, *sys.argv[3:]):
        print("serving", flush=True)
        sys.stdin.read()
