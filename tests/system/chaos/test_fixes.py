# SPDX-License-Identifier: GPL-3.0-or-later
"""Every command that `cotdb health` prints is tried. A case makes the problem, runs the command as it is printed, and
sees the problem go and an SMB client work. It also checks what health and `cotdb metrics` say meanwhile."""
import contextlib
import os
import re
import sys

import pytest

from faults import FILLER, SLOWEST_FENCING_S, NotNow
from fix_cases import NO_RETRY, Cases, lose_passdb, make, online, standby
from fix_reader import LONG_TIMEOUTS, Reader, health
from harness import base, cotdb_status
from walk_replicas import WIPE
import disk, smbd       # of the sandbox, which harness.py knows the way to

sys.path.append(os.path.dirname(os.path.realpath(__file__)) + "/../samba")
import setting_up  # noqa: E402

# Neither cotdb nor Pacemaker repairs anything by itself before a case is over
PATIENT = "hang_timeout=10min peer_timeout=80s state_timeout=20min fence_grace=10min restart_window=20s"
NODES = {"samba": 2, "processes": 2, "databases": 2, "network": 3, "nodes": 3}
CASES = Cases("health")
case = CASES.add


def wait_failed(r, resource, *nodes):
    r.c.wait(f"the start of {resource} has failed", lambda: {f"node{k}" for k in nodes} <= {
        f["node"] for f in r.c.failures(nodes[0]) if f["op_key"] == resource + "_start_0"}, 30, 1)
    r.c.sh(nodes[0], "crm_resource --wait")


def fail_start(r, resource, spoil, mend, *nodes):
    """Returns what removes the cause"""
    standby(r, *nodes)
    for k in nodes:
        r.c.sh(k, spoil)
    online(r, *nodes)
    wait_failed(r, resource, *nodes)
    return lambda: [r.c.sh(k, mend) for k in nodes]


def fail_smbd(r, *nodes):
    return fail_start(r, "p_smbd", "mount --bind /bin/false /usr/sbin/smbd", "umount /usr/sbin/smbd", *nodes)


def fail_cotdb(r, *nodes):
    state = disk.PLACE + "/state"
    return fail_start(r, "p_cotdb", f"mv {state} {state}.aside && touch {state}",
                      f"rm {state} && mv {state}.aside {state}", *nodes)


def hold_lock(r, k):
    """A client that is suspended while it has a chain lock"""
    r.c.copy_program("tests/system/cluster/hold-lock", k, "/tmp/hold-lock")
    holder = r.c.start(k, "/tmp/hold-lock held.tdb key late & echo $! >/tmp/holder; wait $!")
    assert holder.stdout.readline() == "locked\n"
    return holder


# ---- Samba and its addresses --------------------------------------------------------------------------------

@case("samba", "smbd-disabled")
def _(r):
    r.c.stop_resource("c_smbd", wait=True)
    r.follow("smbd-disabled", ask=2)


@case("samba", "address-disabled address-down", "crm_resource --meta")
def _(r):
    """It is critical only when all addresses are stopped"""
    r.c.stop_resource("p_ip1", wait=True)
    r.named(2, "address-disabled", detail="p_ip1")
    r.c.stop_resource("p_ip2", wait=True)
    problem = r.read(2, "address-down", detail="p_ip1")
    r.type(1, problem)
    r.follow("address-disabled", ask=2, detail="p_ip2")
    r.expect_fixed(2, "address-down")


@case("samba", "settings-differ")
def _(r):
    def put_back():
        r.c.sh(2, "cp /tmp/conf /etc/samba/smb.conf && cp /tmp/passwd /etc/passwd")

    r.c.sh(2, "cp /etc/samba/smb.conf /tmp/conf && cp /etc/passwd /tmp/passwd")
    for change, name, detail in (
            ("'1a locking = no' /etc/samba/smb.conf", "config-warning", "[no-locking]"),
            ("'1a vfs objects = fileid' /etc/samba/smb.conf", "files-differ", "file ids"),
            ("'s/.share4.$/[other]/' /etc/samba/smb.conf", "share-unusable", "share4: not configured"),
            ("'s,/clusterfs/share3,/tmp,' /etc/samba/smb.conf", "settings-differ", "share3"),
            ("'s/1000000-/1500000-/' /etc/samba/smb.conf", "settings-differ", "1500000"),
            (f"'s/:{smbd.UID}:/:5001:/' /etc/passwd", "accounts-differ", "1 difference"),
            ("'1a hosts deny = 192.0.2.99' /etc/samba/smb.conf", "settings-differ", "hosts deny"),
            ("'/^.share2.$/a valid users = nobody' /etc/samba/smb.conf", "settings-differ", "share2: the")):
        put_back()
        r.expect_content()
        r.c.sh(2, "sed -i " + change)
        r.all_name(name, 2, detail)
    r.diagnose("settings-differ", "valid users = nobody", on=2, then=put_back)


@case("samba", "no-smbd")
def _(r):
    r.follow("no-smbd", first=fail_smbd(r, 1, 2))


@case("samba", "smbd-down")
def _(r):
    r.follow("smbd-down", first=fail_smbd(r, 2))


@case("samba", "samba-restart-due")
def _(r):
    """Another file with the same version, as after a security update of Debian 12"""
    r.c.sh(2, "cp /usr/sbin/smbd /run/smbd && mount --bind /run/smbd /usr/sbin/smbd")
    r.follow("samba-restart-due", about=2, detail="were replaced")


@case("samba", "smbd-suspended")
def _(r):
    r.c.sh(2, "kill -STOP $(cat /run/samba/smbd.pid)")
    r.follow("smbd-suspended", on=2)


@case("samba", "winbindd-down")
def _(r):
    manage = make(r, "node-maintenance", 2)
    r.c.settle()
    r.named(1, "maintenance", 2)
    resume = r.stop(*r.processes(2, "cotdb-smbd-keeper"))       # or it ends smbd, and so the problem, at once
    r.kill(*r.processes(2, "winbindd"))
    r.diagnose("winbindd-down", "p_smbd", then=lambda: (resume(), manage()))
    r.c.clean_up()


@case("samba", "address-down")
def _(r):
    agent = "/usr/lib/ocf/resource.d/heartbeat/IPaddr2"
    broken = f"sed '1a test $1 = start && exit 1' {agent} >/tmp/agent && chmod +x /tmp/agent"
    r.c.set_meta("p_ip1", "failure-timeout", "24h")     # or the address would come back without the fix
    r.c.change(*(f"crm_resource --ban -r p_ip1 -N {r.c.name(k)}" for k in (1, 2)), wait=True)
    r.named(1, "address-down", detail=smbd.ADDRESSES[0])
    for k in 1, 2:
        r.c.sh(k, f"{broken} && mount --bind /tmp/agent {agent}")
    r.c.sh(1, "crm_resource --clear -r p_ip1")
    wait_failed(r, "p_ip1", 1, 2)
    r.follow("address-down", first=lambda: [r.c.sh(k, "umount --lazy " + agent) for k in (1, 2)])


@case("samba", "address-duplicate")
def _(r):
    address, holder = smbd.ADDRESSES[0], smbd.where(smbd.ADDRESSES[0])
    other = 1 if holder != r.c.name(1) else 2
    r.c.sh(other, f"ip address add {address}/24 dev eth0")
    r.diagnose("address-duplicate", holder, then=lambda: r.c.sh(other, f"ip address del {address}/24 dev eth0"))


@case("samba", "interface-down")
def _(r):
    for k in 1, 2:
        r.c.sh(k, "ip link add pub0 up type veth peer name cable && ip link set cable up")
    r.c.sh(1, """crm configure load update - <<'END'
primitive p_ip3 IPaddr2 params ip=192.0.2.11 cidr_netmask=24 nic=pub0 op monitor interval=10s timeout=20s
colocation l_ip3_smbd inf: p_ip3 c_smbd
location l_ip3_link p_ip3 rule -inf: cotdb-link-p_ip3 eq down
END
crm_resource --wait""")
    r.c.sh(2, "ip link set cable down")
    r.diagnose("interface-down", "NO-CARRIER", on=2, then=lambda: r.c.sh(2, "ip link set cable up"))
    r.c.stop_resource("p_ip3", wait=True)
    r.c.sh(1, """cibadmin --delete-all --force --xpath '//constraints/*[@rsc="p_ip3"]|//primitive[@id="p_ip3"]'""")


# ---- cotdb's processes --------------------------------------------------------------------------------------

@case("processes", "process-suspended")
def _(r):
    for kind, program in (("stop-supervisor", "cotdbd"), ("hang-lock", "cotdb-reclock"), ("stop-worker", "tdb-worker"),
                          ("hang-floors", "cotdb-floors")):
        undo = make(r, kind, 2)
        r.follow("process-suspended", on=2, about=2, detail=program)
        undo()      # for the supervisor's children


@case("processes", "helper-restarted", "tail -n")
def _(r):
    """The nodes have a log_file"""
    for kind, program in (("worker", "tdb-worker"), ("lock-helper", "reclock"), ("pacemaker-helper", "pacemaker"),
                          ("floors-helper", "floors")):
        make(r, kind, 2)
        problem = r.read(1, "helper-restarted", about=2, detail=program)
        assert f"{program} exited on {r.c.name(2)}" in r.c.sh(1, "cotdb events")
    r.type(2, problem)
    r.expect_fixed(1, "helper-restarted")


@case("processes", "engine-restarted", "tail -n")
def _(r):
    make(r, "engine", 2)
    r.named(1, "engine-restarted", 2)
    r.c.wait_active(seconds=15)
    make(r, "every-engine")
    r.follow("engine-restarted", about=1)
    r.c.clean_up()


@case("processes", "lock-held")
def _(r):
    holder = hold_lock(r, 2)
    r.expect_content()      # nobody waits yet
    with holder, r.c.start(1, "ctdb attach held.tdb && ctdb -t 100 readkey held.tdb key") as waiter:
        try:
            r.follow("lock-held", on=2, about=2, detail="held.tdb")
        except BaseException:
            r.c.run(2, "kill -KILL $(cat /tmp/holder)")
            raise
    assert waiter.returncode == 0


ABANDON = """
import ctypes as c, sys
class Key(c.Structure):
    _fields_ = ("p", c.c_char_p), ("n", c.c_size_t)
tdb = c.CDLL("libtdb.so.1")
tdb.tdb_open.restype = c.c_void_p
db = c.c_void_p(tdb.tdb_open(sys.argv[1].encode(), 0, 4096 | 2048, 2, 0))    # mutexes, Jenkins hash; O_RDWR
sys.exit(tdb.tdb_chainlock(db, Key(b"key", 3)) or tdb.tdb_close(db))"""


@case("processes", "lock-held", "stonith_admin --reboot")
def _(r):
    """The holder unmaps its mutex before it ends"""
    r.c.sh(2, f"ctdb attach left.tdb && ctdb writekey left.tdb key value && python3 -c '{ABANDON}' "
              "$(ctdb getdbstatus left.tdb | sed -n 's/^path: //p')")
    with r.c.start(1, "ctdb -t 100 readkey left.tdb key") as waiter:
        r.named(1, "lock-held", 2, "has ended")
        assert all("kill" not in r.c.output(k, "cotdb status", (0, 3)) for k in (1, 2))
        r.follow("lock-held")
    assert waiter.returncode == 0


@case("processes", "recovery-lock")
def _(r):
    undos = [make(r, "hang-lock", k) for k in (1, 2)]
    r.follow("recovery-lock", first=lambda: [undo() for undo in undos])

    def is_taken():
        with open("/proc/locks") as f:
            line = next((line for line in f if f" WRITE {r.held.pid} " in line), None)
        if line and "->" in line:       # it waits; the lock is free for a moment when the leader loses it
            for k in 1, 2:
                with contextlib.suppress(NotNow):
                    make(r, "lock-helper", k)
        return line and "->" not in line

    let_go = make(r, "hold-lock")
    try:
        r.c.wait("a process outside the cluster has the lock", is_taken, 10, 1)
        r.named(1, "recovery-lock")
    finally:
        let_go()


@case("processes", "node-draining")
def _(r):
    r.c.sh(2, "cotdb drain")
    r.follow("node-draining", on=2)


@case("processes", "pacemaker-down")
def _(r):
    manage = make(r, "maintenance")
    resume = r.stop(*r.processes(1, "pacemaker-based"))
    report = health(r.c, 1, "")
    resume()
    assert report["code"] != 0 and any("Pacemaker" in what for what in report["unknown"])
    r.c.sh(2, "crm_resource --wait && systemctl stop pacemaker")
    r.follow("pacemaker-down", on=2)
    manage()


@case("processes", "slow-recovery")
def _(r):
    """The sweep waits for the chain lock"""
    holder = hold_lock(r, 1)
    standby(r, 2)
    r.c.wait("a minute of recovery", lambda: any(p["name"] == "slow-recovery" for p in r.problems(1)), 60, 5)
    r.diagnose("slow-recovery", "WAITS on " + r.c.name(1), may_fail=True,
               then=lambda: (r.c.sh(1, "kill -CONT $(cat /tmp/holder)"), holder.wait(30), online(r, 2)))


@case("processes", "daemon-down")
def _(r):
    r.follow("daemon-down", first=fail_cotdb(r, 2))


@case("processes", "node-inactive", "cotdb status")
def _(r):
    """A full disk keeps node2 out, and only Pacemaker's monitor hears why"""
    r.c.set_monitor("p_cotdb", "interval", "2s", wait=True)
    free = make(r, "full-disk", 2)
    r.c.sh(1, f"pdbedit -u {smbd.USER} -f Full")
    r.wait(1, "node1 names the disk", lambda: any(
        p["name"] == "node-inactive" and "free" in (p["detail"] or "") for p in r.problems(1)))
    r.diagnose("node-inactive", disk.PLACE, on=2, may_fail=True, then=free)
    r.c.set_monitor("p_cotdb", "interval", "10s")
    r.c.clean_up()


@case("processes", "cluster-down")
def _(r):
    mend = fail_cotdb(r, 1, 2)
    r.diagnose("cluster-down", "p_cotdb", then=lambda: (mend(), r.c.clean_up()))


@case("processes", "cluster-down", "crm_resource --meta")
def _(r):
    r.c.stop_resource("c_cotdb", wait=True)
    r.follow("cluster-down")


# ---- databases and their disks ------------------------------------------------------------------------------

def leave_node2_behind(r):
    """It runs alone, and has missed a commit"""
    standby(r, 2)
    r.c.sh(1, f"printf '{smbd.PASSWORD}\\n{smbd.PASSWORD}\\n' | smbpasswd -s {smbd.USER}")
    standby(r, 1)
    online(r, 2)


@case("databases", "database-copy")
def _(r):
    copy = "passdb.tdb.0.replaced-20201218T174000Z"
    r.c.sh(1, f"cd {disk.PLACE}/persistent && cp passdb.tdb.0 {copy} && pdbedit -u {smbd.USER} -f Renamed")
    assert r.named(2, "database-copy", 1)["command"] == "cotdb db diff " + copy
    assert r.c.run(1, "cotdb check").stdout.count("[database-copy]") == 1
    r.diagnose("database-copy", smbd.USER, ask=2, on=1, may_fail=True, then=lambda: r.c.sh(1, "cotdb db keep " + copy))


@case("databases", "low-space")
def _(r):
    r.c.sh(2, f"fallocate -l $(( $(df -B1 --output=avail {disk.PLACE} | tail -1) - (24 << 20) )) {FILLER}")
    r.diagnose("low-space", disk.PLACE, on=2, then=lambda: r.c.sh(2, "rm " + FILLER))
    for kind, directory in ("full-disk", disk.PLACE), ("full", "/run"):  # the engine may exit while it is asked
        undo = make(r, kind, 2)
        r.named(2, "low-space", 2, directory)
        r.wait(1, "node1 names node2", lambda: any(
            r.c.name(2) in p["nodes"] and p["name"] != "config-warning" for p in r.problems(1)), 10)
        undo()
    r.c.wait_active()
    r.c.clean_up()


@case("databases", "database-lost", "cotdb db restore", "cotdb db show")
def _(r):
    lose_passdb(r)
    r.named(1, "database-lost", detail="passdb.tdb", field="since")
    assert re.search(r'(?m)^cotdb_database_served{database="passdb.tdb".* 0$', r.c.sh(2, "cotdb metrics"))
    r.follow("database-lost", like="db restore")
    r.type(1, r.read(1, "database-copy", "db show passdb.tdb.0"), shows="damaged", may_fail=True)
    r.acknowledge()


@case("databases", "loss-accepted", "cotdb accept-loss")
def _(r):
    leave_node2_behind(r)
    r.follow("database-lost", ask=2, like="accept-loss", serving=(2,))
    r.follow("loss-accepted", ask=2, serving=(2,))
    online(r, 1)
    r.c.wait_active()
    r.acknowledge()


@case("databases", "data-awaited")
def _(r):
    """Without a witness"""
    standby(r, 2, 1)
    r.c.shared_file(os.path.basename(base.LOCK_FILE)).unlink()
    online(r, 2)
    r.follow("data-awaited", ask=2, like="accept-loss", serving=(2,))
    online(r, 1)
    r.c.wait_active()
    r.acknowledge()


@case("databases", "data-awaited", "cotdb begin")
def _(r):
    """A new cluster"""
    standby(r, 2, 1)
    r.c.shared_file(os.path.basename(base.LOCK_FILE)).unlink()
    for k in 1, 2:
        r.c.sh(k, WIPE)
    online(r, 2)
    problem = r.read(2, "data-awaited", "begin")
    r.named(2, "cluster-down")
    r.type(2, problem)
    r.c.wait_active(2)
    smbd.add_user(r.c.node(2))
    r.expect_fixed(2, "data-awaited", serving=(2,))
    online(r, 1)


@case("databases", "disk-unwritable")
def _(r):
    """Only the last active node stays with such a disk. dmesg shows the whole machine, so any text will do."""
    state = disk.PLACE + "/state"
    standby(r, 1)
    r.c.sh(2, f"mount --bind -o ro {state} {state}")
    r.follow("disk-unwritable", ask=2, first=lambda: r.c.sh(2, "umount " + state), serving=(2,))
    online(r, 1)


# ---- the network ----------------------------------------------------------------------------------------------

@case("network", "link-stalled")
def _(r):
    heal = make(r, "cut-data-in", 3)        # from node1
    r.named(2, "link-stalled", detail=r.c.name(3))
    r.diagnose("link-stalled", "): no answer", may_fail=True, then=heal)


@case("network", "long-wait")
def _(r):
    """For the record of a file that was last used on node3"""
    client, put = f"smbclient -U {smbd.CREDENTIALS} -t 100 //127.0.0.1/{smbd.SHARE}", "put /etc/hostname far"
    r.c.sh(3, f"{client} -c '{put}'")
    waiter = r.c.start(1, client)       # it connects first, since it gives that up after 20 s in spite of -t
    print("!echo connected", file=waiter.stdin, flush=True)
    assert any("connected" in line for line in waiter.stdout)
    heal = make(r, "cut-data", 3)
    print(put, file=waiter.stdin, flush=True)
    r.named(2, "link-stalled", detail=r.c.name(3))
    r.diagnose("long-wait", "WAITS", may_fail=True, then=heal)
    said = waiter.communicate(timeout=30)[0]
    assert "putting file" in said and "NT_STATUS" not in said, said


@case("network", "daemon-down")
def _(r):
    """A firewall makes the start fail"""
    standby(r, 3)
    heal = r.filter(3, [f"INPUT -p tcp --{end} 4379" for end in ("sport", "dport")])
    online(r, 3)
    wait_failed(r, "p_cotdb", 3)
    r.follow("daemon-down", first=heal)


@case("network", "corosync-stalled")
def _(r):
    """Before any case that changes a link: knet then resets its MTU, and would find the filter's"""
    heals = [r.filter(k, ["INPUT -p udp -m length --length 1401:65535"]) for k in r.everybody()]
    r.c.run(1, "timeout 3 crm_attribute --name note --update $(head -c 3000 /dev/urandom | base64 -w 0)")
    r.named(2, "corosync-stalled", about=2)     # health reports any node, but status only its own
    assert "corosync delivers no messages" in r.c.run(2, "cotdb status").stdout
    r.diagnose("corosync-stalled", "mtu", then=lambda: [heal() for heal in heals])


@case("network", "corosync-link-down")
def _(r):
    r.reload_corosync(links=[0, 1])
    r.diagnose("corosync-link-down", "disconnected", may_fail=True,
               then=r.filter(3, [f"INPUT -d {base.spare_address(3)}"]))
    r.reload_corosync(links=[0])


@case("network", "node-blocked")
def _(r):
    """A new generation waits for each member's floors"""
    resume = make(r, "hang-floors", 2)
    make(r, "engine", 3)
    r.diagnose("node-blocked", r.c.name(2), may_fail=True, then=resume)
    r.c.clean_up()


# ---- whole nodes ----------------------------------------------------------------------------------------------

@case("nodes", "node-standby")
def _(r):
    before_ms = cotdb_status(r.c, 1)["active_ms"]
    standby(r, 3)
    r.named(3, "node-standby", 3)
    status = cotdb_status(r.c, 1)
    assert status["active_ms"] > before_ms + status["recovery"]["since_ms"], "node1 has served all the time"
    r.follow("node-standby", about=3)
    r.c.sh(1, f"crm node standby {r.c.name(3)} reboot && crm_resource --wait", 120)
    r.follow("node-standby", about=3)


@case("nodes", "node-emptied")
def _(r):
    r.c.sh(3, "cotdb addresses empty --until-reboot --yes", 300)
    r.follow("node-emptied", about=3)


@case("nodes", "node-banned")
def _(r):
    r.c.sh(1, "ctdb ban 600 -n 2 && crm_resource --wait")
    r.follow("node-banned")


@case("nodes", "node-down")
def _(r):
    r.c.sh(3, "systemctl stop corosync")
    r.follow("node-down", on=3, about=3, detail="offline")


@case("nodes", "no-quorum")
def _(r):
    for k in 3, 2:
        r.c.sh(k, "systemctl stop corosync")
    r.diagnose("no-quorum", "Activity blocked", may_fail=True,
               then=lambda: [r.c.sh(k, "systemctl start pacemaker") for k in (2, 3)])


@case("nodes", "fencing-failed")
def _(r):
    r.c.sandbox("fencing", SLOWEST_FENCING_S)
    r.c.kill(3, hold=True)
    r.named(1, "fencing-pending", 3)
    repair = make(r, "no-fencing")
    r.named(1, "fencing-failed", 3)
    assert r.states(1) == ["online", "online", "lost"]
    r.follow("fencing-failed", serving=(1, 2))
    r.named(1, "node-down", 3, "fenced")
    repair()
    r.c.sandbox("start", "node3")


@case("nodes", "fencing-pending")
def _(r):
    """Pacemaker does not know what has happened to the daemon"""
    r.c.set_monitor("p_cotdb", "interval", "1h")
    r.wait(1, "all monitors are changed", lambda: r.c.sh(1, "cibadmin -Q").count('id="p_cotdb_monitor_3600000"') == 3)
    make(r, "engine-and-supervisor", 3)
    r.follow("fencing-pending", like="stonith_admin")


@case("nodes", "node-unresponsive")
def _(r):
    make(r, "stop-engine", 3)
    r.named(3, "node-unresponsive", 3)
    r.follow("node-unresponsive", about=3)


@case("nodes", "fencing-failed", "cotdb confirm-off")
def _(r):
    """The node is scrapped before it is fenced, so this case comes last"""
    make(r, "no-fencing")
    r.c.kill(3, hold=True)
    r.read(1, "fencing-failed")
    make(r, "remove", 3)
    r.follow("fencing-failed", like="confirm-off", serving=(1, 2))
    r.read(1, "failover-quorum", "set two_node: 1", "advice")
    r.wait(1, "all that is left is the missing two_node", lambda: r.is_content(*LONG_TIMEOUTS, "failover-quorum"))
    assert r.states(1) == ["online", "online"]
    for k in 1, 2:
        r.c.sh(k, "sed -i '/two_node/d; s/provider: corosync_votequorum/&\\ntwo_node: 1/' /etc/corosync/corosync.conf")
    r.c.sh(1, "corosync-cfgtool -R")


# ---- a cluster that setup has begun -------------------------------------------------------------------------

@case("setup", "setup-unfinished smbd-disabled", "cotdb setup")
def _(r):
    command = f"cotdb setup --name files --share {smbd.SHARE}=/clusterfs/share --address 10.77.0.201-202/24"
    setting_up.prepare_by_hand(r.c, command)
    # setup is killed when it has configured Pacemaker, and is about to write the registry
    r.c.sh(1, "mkdir /tmp/bin && install -m 755 /dev/stdin /tmp/bin/net <<'END'\n#!/bin/sh\n"
              'cibadmin -Q | grep -q type=.smbd || exec /usr/bin/net "$@"\nkill -9 $(cat /tmp/setup)\nEND')
    assert r.c.run(1, f"echo $$ >/tmp/setup; PATH=/tmp/bin:$PATH exec {command} --yes", 400).returncode != 0
    problem = r.read(2, "setup-unfinished", "cotdb setup")
    assert r.read(2, "smbd-disabled")["command"] == problem["command"]
    r.type(1, problem)
    setting_up.user_add(r.c)
    r.c.sh(1, f"chown {smbd.USER} /clusterfs/share")
    for name in "setup-unfinished", "smbd-disabled":
        r.expect_fixed(1, name)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_fix_of_setup(cluster):
    CASES.run("setup", Reader(setting_up.begin(cluster, 2)))


@pytest.mark.long
@pytest.mark.seconds(1200)
@pytest.mark.parametrize("group", NODES)
def test_fixes(cluster, group):
    c = cluster(NODES[group], "--samba", "--device-ids", "--token", "3000", "--timeout", "150", "--disk", "300",
                "--spare-network", "--param", "ctdb_moves=true",
                *(word for param in PATIENT.split() for word in ("--param", param)))
    c.sh(1, NO_RETRY)
    CASES.run(group, Reader(c))
