# SPDX-License-Identifier: GPL-3.0-or-later
"""migration.py: a cluster of Debian's ctdbd with users, shares and id mappings; cotdb is installed on its nodes."""
import os
import re
import struct
import sys

from smb import Ctdbd, Samba, smbd
from harness import SOURCE, expect
from backup import backup
import base
import daemon

PERSISTENT = "/var/lib/ctdb/persistent"
SHARE = "registered"
FIRST_UID = 1100000


def mappings(count):
    """What idmap_tdb2 keeps of so many users: {key: value}"""
    rows = {b"IDMAP_VERSION\0": struct.pack("<I", 2), b"USER HWM\0": struct.pack("<I", FIRST_UID + count),
            b"GROUP HWM\0": struct.pack("<I", FIRST_UID)}
    for i in range(count):
        sid, uid = b"%s\0" % sid_of(i).encode(), b"UID %d\0" % (FIRST_UID + i)
        rows |= {sid: uid, uid: sid}
    return rows


def sid_of(i):
    return f"S-1-5-21-1-2-3-{1000 + i}"


class Old(Ctdbd):
    # by default ctdbd waits for ten seconds after each recovery, and five for a leader
    CONF = Ctdbd.CONF.replace("[database]", "\tleader timeout = 3\n[database]")
    TUNABLES = "RerecoveryTimeout = 1\n"

    def __init__(self, n, *options):
        Samba.__init__(self, n, "--bare", "--install", *options)

    def start_daemons(self):
        for k in self.nodes():
            etc = f"{base.SANDBOX}/nodes/node{k}/root/etc/ctdb"
            os.makedirs(etc, exist_ok=True)
            base.write(etc + "/ctdb.tunables", self.TUNABLES)
            base.write(os.path.dirname(etc) + "/samba/smb.conf",
                       smbd.DEVICE_IDS_CONF + "\n[global]\nregistry shares = yes\n")
        if base.load_conf()["pacemaker"]:
            daemon.configure(smbd.crm_filesystem(), self.node(1))
            self.wait("the cluster filesystem is mounted", lambda: all(
                self.run(k, "mountpoint -q /clusterfs").returncode == 0 for k in self.nodes()), 60, 0.2)
        super().start_daemons()

    def are_healthy(self, *nodes):
        """That they have recovered is enough here: there are no services for them to monitor."""
        command = "timeout 5 ctdb runstate startup running && ctdb status | grep -q NORMAL"
        return all(self.run(k, command).returncode == 0 for k in nodes or self.nodes())

    def nodes(self):
        return range(1, self.n + 1)

    def fill(self, count):
        """Users, a share in the registry, and id mappings"""
        self.sid = self.sh(1, "net getlocalsid")    # of secrets.tdb, where a domain's member has its password, too
        self.sh(1, "printf 'old\\nold\\n' | smbpasswd -s -a games")
        self.sh(1, f"net conf addshare {SHARE} /clusterfs/{smbd.SHARE} writeable=y guest_ok=n")
        maps = self.sh(1, "ctdb attach idmap2.tdb persistent; ctdb getdbmap")
        db_id = re.search(r"dbid:(\S+) name:idmap2.tdb", maps)[1]
        with open(f"{base.SANDBOX}/nodes/node1/root/etc/idmap2.bak", "wb") as f:
            f.write(backup("idmap2.tdb", int(db_id, 16), mappings(count)))
        self.sh(1, "ctdb restoredb /etc/idmap2.bak")

    def has_all(self, count, k, what):
        """Users, the share and the mappings, as Samba's tools on node k see them"""
        names = {line.split(":")[0] for line in self.sh(k, "pdbedit -L").splitlines()}
        expect(names >= {"games", smbd.USER}, f"{what}: the users are there")
        expect(self.sh(k, "net getlocalsid") == self.sid, "the cluster's SID is the same")
        expect(f"path = /clusterfs/{smbd.SHARE}" in self.sh(k, f"net conf showshare {SHARE}"), "the share is there")
        for i in {0, count // 2, count - 1}:
            found = self.sh(k, f"dbwrap_tool --persistent idmap2.tdb fetch {sid_of(i)} string")
            expect(f"UID {FIRST_UID + i}" in found, f"and the id mapping {i}")

    def log_in(self, unc, user, password):
        """With the password of before"""
        done = self.client("timeout", "20", "smbclient", "-s", self.conf, "-U", f"{user}%{password}", unc, "-c", "ls")
        return done.returncode == 0

    def stop_samba(self, k):
        self.sh(k, "pkill -x smbd; pkill -x winbindd; while pgrep -x 'smbd|winbindd'; do sleep 0.1; done >/dev/null")

    def stop_ctdbd(self, k):
        self.sh(k, "ctdb shutdown; while pgrep -x ctdbd; do sleep 0.1; done >/dev/null")


class Manual:
    """The commands of some sections of doc/migration.md in their order; a test says where it runs each."""

    def __init__(self, c, *headings):
        self.c = c
        with open(f"{SOURCE}/doc/migration.md", encoding="utf-8") as f:
            sections = dict(re.findall(r"^## ([^\n]*)\n(.*?)(?=^## |\Z)", f.read(), re.M | re.S))
        self.lines = [line for heading in headings for line in re.findall(r"^    (\S.*)$", sections[heading], re.M)]

    def next(self, begin):
        if not self.lines or not self.lines[0].startswith(begin):
            sys.exit(f"expected: the manual goes on with {begin!r}, not {self.lines[:1]}")
        return self.lines.pop(0)

    def run(self, *begins, k=1, timeout=300):
        """The next commands, which begin so, typed in node k; what the last one printed"""
        out = ""
        for begin in begins:
            # root's home is not the node's own
            out = self.c.sh(k, self.next(begin).replace("/root/", "/etc/"), timeout)
        return out
