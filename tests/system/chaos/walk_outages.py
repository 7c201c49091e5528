# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_outages.py: the steps that break what smbd needs to serve a client, while the cluster itself stays healthy."""
import contextlib
import subprocess
import threading
import time

from crowd import Crowd
from directory import ADDRESS, DOMAIN, NSSWITCH_CONF, Directory
from domain_faults import delete_name, name_ages, register_name, shift_clock
from faults import NotNow
from harness import base
from node_faults import smbd_child_crash, syslog_resume, syslog_stall
from schedule import Fault
from walk_admin import LINK_UP_S
from walk_replicas import Undo
from walk_storage import BACKUP, MINOR, SHARES, VOLUME, StorageAdmin
import smbd        # of the sandbox, which harness.py knows the way to

VISITOR, PASSWORD = "visitor", "Visitor-12345"
FILLER, SMBD_LOG = VOLUME + "/filler", "/var/log/samba/log.smbd"
STALLS_S = (25, 25, 25), (80, 80)       # below share_fault_delay, and above it
MOST_PROCESSES = 20                     # of smbd; the walk's own clients need about half
KEYTAB_CREATE = "rm -f /etc/krb5.keytab; net ads keytab create -P --option='kerberos method=system keytab'"
VISIT_EVERY_S, NAME_BACK_S = 4, 120
BETWEEN_STALLS_S = 17                   # enough for a node to take addresses again


def join_domain(c: Directory) -> str:
    """Returns the login of an ordinary domain user"""
    c.join()
    register_name(c)
    c.add_user(VISITOR, PASSWORD)
    for k in c.nodes:
        c.sh(k, "net cache flush")      # it has ids from before the join
    c.start_samba()
    return f"{DOMAIN}/{VISITOR}%{PASSWORD}"


def address_of(s: Fault) -> str:
    return smbd.ADDRESSES[int(s.dice * 1000) % 2]


class OutageAdmin(StorageAdmin):
    def holder(self, s: Fault) -> int:
        """The node with the service address that the step's dice choose"""
        return min(self.watch.holders.get(address_of(s), []), default=1)

    def use_conf(self, k: int, text: str) -> Undo:
        undo = self.breaks(k, "smb.conf", lambda: self.write_conf(k, self.smb_conf), outlives_boot=True)
        self.write_conf(k, text)
        return undo

    def do_switch(self, s: Fault) -> Undo:
        """The clients' switch restarts. corosync has moved to a network of its own before."""
        def undo() -> None:
            base.request("switch-on")
            time.sleep(LINK_UP_S)
            self.move_to(0)

        self.undo[s] = undo
        self.move_to(1)
        base.request("switch-off")
        return undo

    # ---- the domain ---------------------------------------------------------------------------------

    def do_controller_cut(self, s: Fault) -> Undo:
        self.c.cut_controller(True, s.node)
        return lambda: self.c.cut_controller(False, s.node)

    do_controller_silent = do_controller_cut        # the step has no node, so it affects all

    def do_nss(self, s: Fault) -> Undo:
        def write(text: str) -> None:
            self.run(s.node, f"cd /etc && printf '{text}' >nsswitch.new && mv nsswitch.new nsswitch.conf")

        undo = self.breaks(s.node, "nsswitch.conf", lambda: write(NSSWITCH_CONF), outlives_boot=True)
        write(NSSWITCH_CONF.replace(" winbind", ""))
        return undo

    def visit_by_kerberos(self, k: int, repair: Undo) -> Undo:
        """The walk's other clients use NTLM. This one goes on after the repair until it gets in."""
        def visit() -> None:
            is_last = False
            while not (is_last or self.ending.wait(VISIT_EVERY_S)):
                begin, is_last = time.monotonic(), is_repaired.is_set()
                gets_in = self.c.logs_in_by_kerberos(k)
                self.watch.note(begin, "visit", k, self.address(k) + "/kerberos", "ok" if gets_in else "refused")
                is_last &= gets_in

        def undo() -> None:
            is_repaired.set()
            repair()

        is_repaired = threading.Event()
        threading.Thread(target=visit, daemon=True).start()
        return undo

    def do_clock(self, s: Fault) -> Undo:
        undo = self.breaks(s.node, "clock", lambda: shift_clock(self.c, s.node, 0), outlives_boot=True)
        shift_clock(self.c, s.node, 600 if s.dice < 0.5 else -600)
        return self.visit_by_kerberos(s.node, undo)

    def do_keytab(self, s: Fault) -> Undo:
        """The machine password changes, and the admin forgets one node's keytab"""
        others = [k for k in self.everybody() if k != s.node]
        self.c.sh(s.node, KEYTAB_CREATE)
        self.c.sh(others[0], "wbinfo --change-secret")
        for k in others:
            self.c.sh(k, KEYTAB_CREATE)
        return self.visit_by_kerberos(s.node, self.set_everywhere(s, "kerberos method = system keytab"))

    def do_dns_name(self, s: Fault) -> Undo:
        """As by scavenging. It is cotdb that has to undo this."""
        def await_name() -> None:
            try:
                base.until(lambda: name_ages(self.c), NAME_BACK_S, "name", VISIT_EVERY_S)
            except TimeoutError:
                self.watch.note(time.monotonic(), "nameless", 0)

        delete_name(self.c)
        return await_name

    # ---- smbd ---------------------------------------------------------------------------------------

    def set_everywhere(self, s: Fault, lines: str) -> Undo:
        text = self.smb_conf.replace("[global]\n", f"[global]\n{lines}\n", 1)
        return self.everywhere(s, lambda one: self.use_conf(one.node, text))

    def do_smbd_full(self, s: Fault) -> Undo:
        """More clients want a service address than its node may have, and they would follow it"""
        with contextlib.ExitStack() as undo:
            undo.callback(self.set_everywhere(s, f"max smbd processes = {MOST_PROCESSES}"))
            undo.enter_context(Crowd(self.c, address_of(s), MOST_PROCESSES, self.login))
            return undo.pop_all().close

    def do_probes_refused(self, s: Fault) -> Undo:
        """Only the clients are allowed, and not the node itself"""
        return self.set_everywhere(s, f"hosts deny = ALL\nhosts allow = {ADDRESS}")

    def do_smbd_start_hangs(self, s: Fault) -> Undo:
        """smbd dies, and its successor waits for a reader of its log"""
        def repair() -> None:
            self.run(s.node, f"exec 3<>{SMBD_LOG}; rm {SMBD_LOG}; setsid timeout 60 cat <&3 >/dev/null 2>&1 &")

        undo = self.breaks(s.node, "log of smbd", repair, outlives_boot=True)
        self.run(s.node, f"mv {SMBD_LOG} {SMBD_LOG}.old; mkfifo {SMBD_LOG} && kill -KILL $(cat /run/samba/smbd.pid)")
        return undo

    def do_smbd_crash(self, s: Fault) -> None:
        """Of a process that has none of the walk's clients"""
        smbd_child_crash(self.c, s.node)

    def do_syslog_stalled(self, s: Fault) -> Undo:
        """cotdb has much to log meanwhile"""
        def repair() -> None:
            syslog_resume(self.c, s.node)
            self.run(s.node, "ctdb setdebug NOTICE")

        undo = self.breaks(s.node, "syslog", repair)
        syslog_stall(self.c, s.node)
        self.run(s.node, "ctdb setdebug DEBUG")
        return undo

    # ---- VFS modules --------------------------------------------------------------------------------

    def do_module(self, s: Fault) -> Undo:
        """smb.conf names a module that is not installed. A damaged file would not do: smbd has it in memory."""
        return self.use_conf(s.node, self.smb_conf.replace("vfs objects = fileid", "vfs objects = fileid absent"))

    def do_every_module(self, s: Fault) -> Undo:
        return self.everywhere(s, self.do_module)

    # ---- mounts -------------------------------------------------------------------------------------

    def do_other_mount_stalled(self, s: Fault) -> Undo:
        undo = self.breaks(s.node, "mount " + BACKUP.path, lambda: self.run(s.node, f"{BACKUP.unmount}; true"))
        BACKUP.start(self.c.node(s.node))
        self.run(s.node, BACKUP.signal("STOP"))
        return undo

    def drop_mount_lists(self, s: Fault) -> Undo:
        return self.use_conf(s.node, self.unfiltered_conf)

    def do_unfiltered_mount_stalled(self, s: Fault) -> Undo:
        """The same with an smb.conf of release 0.4, where fileid looks at all mounts"""
        undos = [self.everywhere(s, self.drop_mount_lists), self.do_other_mount_stalled(s)]
        return lambda: [undo() for undo in reversed(undos)]

    def do_minor_stalled(self, s: Fault) -> Undo:
        return self.stall(s.node, MINOR)

    def do_minor_stalls_again(self, s: Fault) -> None:
        """The stall follows an address, as if one of its clients caused it"""
        for i, seconds in enumerate(STALLS_S[s.dice >= 0.5]):
            time.sleep(BETWEEN_STALLS_S if i else 0)
            undo = self.stall(k := self.holder(s), MINOR)
            self.log(f"{MINOR.path} stalls on node{k} for {seconds} s")
            time.sleep(seconds)
            undo()

    def do_both_mounts_dead(self, s: Fault) -> Undo:
        undos = [self.lose_mount(s.node, mount.kill, mount) for mount in (SHARES, MINOR)]
        return lambda: [undo() for undo in undos]

    # ---- a full filesystem --------------------------------------------------------------------------

    def read_and_delete(self, k: int) -> None:
        begin, said = time.monotonic(), ""
        with contextlib.suppress(subprocess.TimeoutExpired):
            said = self.c.smbclient(k, f"get old{k} -; del old{k}", 20, self.login).stdout
        is_gone = f"old{k}" not in self.on_one(f"ls {VOLUME}/{smbd.SHARE}").split()
        self.watch.note(begin, "tidied", k, *["read"] * ("old data" in said), *["deleted"] * is_gone)

    def do_shares_full(self, s: Fault) -> Undo:
        """Each old file has a second link, so that the filesystem is still full when the next node deletes its file"""
        def undo() -> None:
            for k in self.everybody():
                with contextlib.suppress(NotNow):
                    self.read_and_delete(k)
            free()

        free = self.breaks(1, "shares' filesystem", lambda: self.on_one(f"rm -f {FILLER}*"), outlives_boot=True)
        for k in self.everybody():
            self.run(k, f"cd {VOLUME} && umask 0 && echo old data >old{k} && ln -f old{k} {smbd.SHARE}/")
        self.run(1, f"""sync -f {VOLUME}
            fallocate -l $(( $(df -B1 --output=avail {VOLUME} | tail -1) - 1048576 )) {FILLER} || exit
            for i in 1 2 3; do dd if=/dev/zero of={FILLER}$i bs=4k; sync -f {VOLUME}; done""")
        return undo
