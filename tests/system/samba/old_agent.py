# SPDX-License-Identifier: GPL-3.0-or-later
"""old_agent.py: Debian's ctdbd under the real ocf:heartbeat:CTDB, and its way to cotdb by doc/migration.md.

No node has systemd, so Samba's daemons are run by their init scripts (lsb:smbd) where the guides have systemd:smb."""
import shutil
import threading
import time

from migration import Manual, base, smbd
from smb import Samba
from harness import expect, expect_equal, say

ADDRESS = smbd.ADDRESSES[0]
SIDS = "S-1-5-13,S-1-3-1"       # well known, so winbindd maps them without a domain; smbd itself does not
FILESYSTEM = """
primitive fs Filesystem params device=/run/clusterfs directory=/clusterfs fstype=none options=bind \
    op monitor interval=20s timeout=40s
"""
CTDB = """
primitive ctdb ocf:heartbeat:CTDB params ctdb_recovery_lock=/clusterfs/ctdb.lock {} \
    op monitor interval=10 timeout=30 op start timeout=90 interval=0 op stop timeout=100 interval=0
"""
SERVICES = {"nmb": "nmbd", "winbind": "winbind", "smb": "smbd"}


def services(*names):
    return "".join(f"primitive {name} lsb:{SERVICES[name]} op monitor interval=60 timeout=60 "
                   "op start timeout=60 interval=0 op stop timeout=60 interval=0\n" for name in names)


class Gap(threading.Thread):
    """A client that logs in again and again; it prints the longest time in which it could not."""

    def __init__(self, c):
        super().__init__(daemon=True)
        self.c, self.has_to_end, self.longest = c, threading.Event(), 0.0

    def run(self):
        last = time.monotonic()
        while True:
            is_last = self.has_to_end.wait(0.5)
            if self.c.smbclient(ADDRESS, "ls", 3).returncode == 0:
                self.longest, last = max(self.longest, time.monotonic() - last), time.monotonic()
                if is_last:
                    return

    def end(self):
        self.has_to_end.set()
        self.join(60)
        say(f"SMB was away for {self.longest:.1f} s")


class OldAgent(Samba):
    """Two nodes. is_pcs: the admin types what the manual says for pcs."""

    def __init__(self, is_pcs=False):
        super().__init__(2, "--bare", "--install", "--token", "3000")
        self.is_pcs, self.manual = is_pcs, Manual(self, "Where Pacemaker runs ctdbd")

    def etc(self, k):
        return f"{base.SANDBOX}/nodes/node{k}/root/etc"

    def configure(self, resources, smb_conf=smbd.DEVICE_IDS_CONF, files=None):
        for k in 1, 2:
            for name in "functions", "notify.sh", "ctdb.conf", "script.options":
                shutil.copy("/etc/ctdb/" + name, self.etc(k) + "/ctdb")
            # by default ctdbd waits for ten seconds after each recovery
            for name, text in {"ctdb.tunables": "RerecoveryTimeout=1\n", **(files or {})}.items():
                base.write(f"{self.etc(k)}/ctdb/{name}", text)
            # Debian 13's event scripts would ask systemd
            base.write(self.etc(k) + "/ctdb/rc.local", '_service() { "/etc/init.d/${1%.service}" "$2"; }\n', 0o755)
            base.write(self.etc(k) + "/samba/smb.conf", smb_conf)
            self.sh(k, "mkdir -p /run/samba /etc/ctdb/events/notification")
        self.sh(1, f"crm configure load update - <<'END'\n{resources}\nEND\ncrm_resource --wait", 300)

    def add_user(self, name, password):
        self.sh(2, f"printf '{password}\\n{password}\\n' | smbpasswd -s -a {name}")

    def fill(self):
        """A user, and id mappings that an empty database would not make again"""
        self.add_user(smbd.USER, smbd.PASSWORD)
        self.sh(2, "wbinfo --allocate-gid && wbinfo --allocate-gid")
        self.ids, self.settings = self.mapped(2), self.effective(1)
        expect_equal(self.ids.count("gid 1000"), 2, "winbindd has given out ids")
        self.serves("on ctdbd")

    def mapped(self, k):
        return self.sh(k, f"net cache flush && wbinfo --sids-to-unix-ids {SIDS}")

    def effective(self, k):
        """Samba's settings, but for the socket, which is the default"""
        return sorted(line for line in self.sh(k, "testparm -s").splitlines() if "ctdbd socket" not in line)

    def serves(self, what, credentials=smbd.CREDENTIALS):
        for where in ADDRESS, 1, 2:
            self.wait(f"{what}: {credentials.split('%')[0]} logs in at {where}",
                      lambda: self.smbclient(where, "ls", 20, credentials).returncode == 0, 30, 0.5)    # noqa: B023
        for k in 1, 2:
            expect_equal(self.mapped(k), self.ids, f"{what}: the ids on node{k} are the same")
            expect_equal(self.effective(k), self.settings, f"{what}: and so are Samba's settings")
        expect_equal(self.fencings(), [], "nobody was fenced")
        expect_equal(self.failed(), [], "no action has failed")

    def failed(self):
        """While cotdb waits for other nodes its monitor says OCF_DEGRADED, which crm_mon lists, too"""
        return [f for f in self.failures(1) if f["exitcode"] != "190"]

    def type(self, begin, k=1):
        command = self.manual.next(begin).replace("/root/", "/etc/")       # root's home is not the node's own
        if self.is_pcs:
            command = command.replace("cotdb migrate >", "cotdb migrate --output=pcs >")
            command = command.replace("crm resource start", "pcs resource enable")
        return self.sh(k, command, 400)

    def prepare(self):
        self.before = self.resources()
        line = self.manual.lines[0]
        self.type("cotdb migrate --smb-conf")
        self.sh(2, line)
        self.type("cotdb migrate >")

    def switch(self):
        gap = Gap(self)
        gap.start()
        print(self.type("sh /root/"), end="")
        self.sh(1, "crm_resource --wait", 200)
        self.serves("on cotdb")
        gap.end()
        said = self.type("cotdb check")
        print(said, end="")
        expect("0 errors" in said and "[not-" not in said and "[address-retry]" not in said,
               "cotdb check misses nothing")
        self.type("crm_mon")
        expect(ADDRESS in self.sh(1, "cotdb addresses"), "cotdb follows the address")
        expect_equal([self.output(k, "pidof ctdbd", (0, 1)) for k in (1, 2)], ["", ""], "ctdbd is gone")

    def resources(self):
        return sorted(self.sh(1, "crm_resource --list-raw").split())

    def go_back(self):
        self.add_user("news", "new")
        self.type("sh /root/")
        expect_equal(self.manual.lines, [], "that was all of the manual")
        expect_equal(self.resources(), self.before, "the old resources are there")
        self.serves("on ctdbd again", "news%new")
