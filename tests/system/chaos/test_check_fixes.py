# SPDX-License-Identifier: GPL-3.0-or-later
"""The fixes of `cotdb check` for resources, databases and smb.conf are tried on two nodes with Samba. agent/fixes and
agent/fixes-served have those for the options of resources, and test_node_fixes.py those for corosync. A fix is
typed into both crmsh and pcs only if agent/fixes cannot type it on a file."""
import re
import shutil
import sys

import pytest

from fix_cases import NO_RETRY, Cases, lose_passdb, make
from fix_reader import BACKUP, Checker
from harness import base
from samba_servers import samba_servers
import disk, smbd       # of the sandbox, which harness.py knows the way to

sys.path.insert(0, base.SOURCE + "/tests/system/docs")
import page             # noqa: E402

CASES, OF_HEALTH = Cases("check"), Cases("health")
case = CASES.add
SMB_CONF = "/etc/samba/smb.conf"


# ---- resources ------------------------------------------------------------------------------------------------

@case("resources", "resource-blocked", "crm_resource --cleanup")
def _(r):
    r.c.set_monitor("p_ip1", "on-fail", "block")
    r.c.set_monitor("p_ip1", "interval", "2s", wait=True)
    holder = int(r.c.alias(smbd.where(smbd.ADDRESSES[0]))[4:])
    r.c.sh(holder, f"ip address del {smbd.ADDRESSES[0]}/24 dev eth0")
    r.do(r.fix("resource-blocked", "p_ip1"), "crm_resource .*")
    r.expect_mended("resource-blocked")
    r.c.set_monitor("p_ip1", "on-fail", "restart")
    r.c.set_monitor("p_ip1", "interval", "10s")


@case("resources", "promote-secondaries", "sysctl -w")
def _(r):
    """The interface's own setting is read-only"""
    holder, own = int(r.c.alias(smbd.where(smbd.ADDRESSES[0]))[4:]), "/proc/sys/net/ipv4/conf/eth0/promote_secondaries"
    r.c.sh(holder, f"echo 0 >/tmp/off && mount --bind -o ro /tmp/off {own} && "
                   "sysctl -w net.ipv4.conf.all.promote_secondaries=0")
    r.do(r.fix("promote-secondaries", r.c.name(holder)), "sysctl [^,]*", holder)
    r.expect_mended("promote-secondaries")
    r.c.sh(holder, "umount " + own)


@case("resources", "systemd-starts", "systemctl disable", "crm_resource -p")
def _(r):
    """No systemd runs in a node. Debian's systemctl changes the node's files without it, but can stop nothing."""
    shutil.copy("/usr/bin/systemctl", f"{base.SANDBOX}/nodes/node1/root/tmp/systemctl")
    offline = "/tmp/systemctl --root=/"
    r.c.sh(1, f"crm_resource -r p_smbd -d winbindd && {offline} enable smbd nmbd winbind ctdb")
    fix = r.fix("systemd-starts", "smbd nmbd winbind ctdb")
    r.enter(1, r.part(fix, "systemctl [^;]*").replace("systemctl", "SYSTEMD_OFFLINE=1 PATH=/tmp:$PATH systemctl")
            .replace(" --now", ""))
    r.c.settle()
    assert "winbindd" not in samba_servers(r.c, 1)
    r.do(fix, "crm_resource .*")
    r.c.settle()
    r.expect_mended("systemd-starts")
    assert "winbindd" in samba_servers(r.c, 1)


@case("resources", "old-resource", "crm resource stop", "crm_resource --wait", "crm configure delete")
def _(r):
    """Samba's init script, in a clone that an address still follows"""
    follow = """cibadmin --modify --allow-create --scope constraints --xml-text \\
        '<rsc_colocation id="l_follows" score="INFINITY" rsc="p_ip1" with-rsc="{}"/>'"""
    r.c.change("""cibadmin --create --scope resources --xml-text '<clone id="c_old">
        <primitive id="p_old" class="lsb" type="smbd"/></clone>'""", follow.format("c_old"), wait=True)
    fix = r.fix("old-resource", "p_old", "p_ip1", "move its constraints")
    r.c.sh(1, follow.format("c_smbd"))
    r.do(fix, "crm resource [^;]*")
    r.expect_mended("old-resource")
    assert "_old" not in r.c.sh(1, "cibadmin --query --scope configuration")
    r.c.clean_up()


def change_unnoticed(r, name, value):
    """After a refresh in maintenance, Pacemaker takes the new value to be in force"""
    r.c.set_meta("c_cotdb", "maintenance", "true")
    r.c.change(parameter(name, value), "crm_resource --refresh -r c_cotdb", wait=True)
    r.c.set_meta("c_cotdb", "maintenance", "false", wait=True)
    return r.fix("not-in-force", name, value)


@case("resources", "not-in-force", "crm_standby --update", "crm_standby --delete", "cotdb wait-serving")
def _(r):
    """The admin goes on to the next node as soon as the command returns, so this one has to serve by then"""
    fix = change_unnoticed(r, "lock_timeout", "8s")
    for k in r.everybody():
        r.do(fix, "crm_standby .*", NODE=r.c.name(k))
        assert r.can_work(k, r.address(k))
    r.expect_mended("not-in-force")


@case("resources", "not-in-force", "crm_resource --restart")
def _(r):
    for port in "4380", "4379":
        r.do(change_unnoticed(r, "port", port), "crm_resource .*")
        r.expect_mended("not-in-force")


@case("resources", "not-cloned", "crm configure clone")
def _(r):
    r.c.stop_resource("c_cotdb", wait=True)
    r.c.sh(1, "pcs resource unclone c_cotdb")
    r.c.start_resource("p_cotdb", wait=True)
    r.do(r.fix("not-cloned"), "crm [^;]*")
    for _ in range(4):      # pcs has removed the constraints with the clone
        for finding in [f for f in r.findings() if f["rule"] in ("not-ordered", "not-placed")][:1]:
            r.do(finding["cure"], "crm [^;]*")
    r.c.clean_up()      # smbd has failed without them, and NO_RETRY keeps it stopped
    r.expect_mended("not-cloned")
    r.c.settle()


@case("resources", "stop-timeout", "crm configure edit")
def _(r):
    r.c.sh(1, "cibadmin --delete --xpath '//primitive[@id=\"p_cotdb\"]//op[@name=\"stop\"]'")
    fix = r.fix("stop-timeout", "p_cotdb")
    operation = r.part(fix, "op stop [^']*")
    r.c.sh(1, f"""printf '#!/bin/sh\\nsed -i "s/op monitor/{operation} &/" "$1"\\n' >/tmp/editor
                  chmod +x /tmp/editor""")
    r.enter(1, "EDITOR=/tmp/editor " + r.part(fix, r"crm configure edit \w+"))
    r.expect_mended("stop-timeout")


@case("resources", "failover-blocked", "crm_simulate --live-check")
def _(r):
    """A cause that check does not know: node2 has no room for the address"""
    r.c.sh(1, f"""set -e; crm_attribute --node {r.c.name(1)} --utilization --name room --update 1
        crm_resource -r p_ip1 --utilization -p room -v 1; crm_attribute --name placement-strategy -v utilization""")
    r.c.settle()
    r.do(r.fix("failover-blocked", "p_ip1"), "crm_simulate .*", shows="room")
    r.c.sh(1, "crm_attribute --name placement-strategy --delete")
    r.expect_mended("failover-blocked")


@case("resources", "failover-unknown", "crm_simulate --live-check", "corosync-quorumtool")
def _(r):
    r.c.sh(1, "mount --bind /bin/false /usr/sbin/crm_simulate && crm_attribute --name note --update 1")
    fix = r.fix("failover-unknown")
    r.do(fix, "corosync-quorumtool", shows="Quorate")
    r.enter(1, "! " + r.part(fix, "crm_simulate [^,]*"))
    r.c.sh(1, "umount --lazy /usr/sbin/crm_simulate && crm_attribute --name note --delete")
    r.do(fix, "crm_simulate [^,]*", shows="p_ip1")
    r.expect_mended("failover-unknown")


# ---- settings -------------------------------------------------------------------------------------------------

def of_clone(name, value):
    command = "crm_resource -r c_cotdb --meta"
    return f"{command} -p {name} -v {value}", "remove " + name, f"{command} -d {name}"


def parameter(name, value):
    return f"crm_resource -r p_cotdb -p {name} -v {value}"


HOSTS = "crm_resource -r fencing -p pcmk_host_list -v"
FENCING = "cibadmin --query {0} >/tmp/fencing && cibadmin --delete {0}".format("--xpath '//primitive[@id=\"fencing\"]'")
# rule: the fault, words of the fix, and what they ask for
CIB_FAULTS = {
    "clone-node-max": of_clone("clone-node-max", "2"),
    "notify": of_clone("notify", "true"),
    "no-recovery-lock": ("crm_resource -r p_cotdb -d recovery_lock", "set recovery_lock",
                         parameter("recovery_lock", base.LOCK_FILE)),
    "unfenced unfenced-two-node": (parameter("allow_unfenced", "true"), "remove allow_unfenced",
                                   "crm_resource -r p_cotdb -d allow_unfenced"),
    "fence-grace": ("crm_attribute --name priority-fencing-delay -v 50s", "raise fence_grace",
                    parameter("fence_grace", "60s")),
    "node-unfenceable": (HOSTS + " $(hostname)", "pcmk_host_list", HOSTS + """ "$(crm_node -p | xargs)" """),
    "no-fencing-device": (FENCING, "class stonith", "cibadmin --create --scope resources --xml-file /tmp/fencing")}


@case("settings", "no-fencing-device", "crm_resource --meta")
def _(r):
    r.c.stop_resource("fencing", wait=True)
    r.do(r.fix("no-fencing-device", "the resource fencing is stopped"), "crm_resource .*")
    r.expect_mended("no-fencing-device")


@case("settings", " ".join(CIB_FAULTS) + " bad-parameter open-setting", "cibadmin --query")
def _(r):
    """In maintenance, so that Pacemaker acts only on what is left in the end"""
    manage = make(r, "maintenance")
    for rules, (fault, words, repair) in CIB_FAULTS.items():
        r.c.sh(1, fault)
        for rule in rules.split():
            r.fix(rule, words)
        r.c.sh(1, repair)
        r.expect_gone(*rules.split())
    r.c.sh(1, parameter("lock_timeout", "soon"))
    r.fix("bad-parameter", "lock_timeout", "ocf_cotdb_cotdbd")
    r.c.sh(1, "crm_resource -r p_cotdb -d lock_timeout")
    r.c.sh(1, """cibadmin --create --scope crm_config --xml-text '<cluster_property_set id="later" score="9">
        <rule id="later-rule" score="1"><date_expression id="later-date" operation="gt" start="2099-01-01"/></rule>
        <nvpair id="later-action" name="stonith-action" value="off"/></cluster_property_set>'""")
    r.do(r.fix("open-setting", "later"), "cibadmin --query", shows="2099-01-01")
    r.c.sh(1, """cibadmin --delete --xml-text '<cluster_property_set id="later"/>'""")
    manage()
    r.c.settle()
    r.expect_mended(*r.seen)


def configure(r, text, *nodes):
    for k in nodes or r.everybody():
        r.c.sh(k, f"cat >{SMB_CONF} <<'END'\n{smbd.DEVICE_IDS_CONF}{text}\nEND")


def restart_smbd(r):
    r.c.sh(1, "crm_resource --restart -r c_smbd", 200)


FILEID = "vfs objects = fileid\nfileid:algorithm = "
# rule: the fault, words of the fix, and what they leave in its place
SMB_FAULTS = {
    "smbd-socket": ("[global]\nctdbd socket = /run/other", "set 'ctdbd socket'", ""),
    "not-clustered": ("[global]\nctdb:brlock.tdb = no", "remove 'ctdb:NAME.tdb = no'", ""),
    "local-database": ("[global]\nctdb:share_info.tdb = no", "remove that setting", ""),
    "local-opens": ("[global]\nctdb:smbXsrv_open_global.tdb = no", "remove the setting", ""),
    "no-locking": ("[share]\nlocking = no", "remove 'locking = no'", ""),
    "fileid-local": (f"[share]\n{FILEID}hostname", "fileid:algorithm = fsname", f"[share]\n{FILEID}fsname"),
    "fileid-missing": (f"[global]\n{FILEID}fsname\n[share2]\nvfs objects = catia", "add fileid",
                       "".join(f"[{share}]\n{FILEID}fsname\n" for share in smbd.SHARES)),
    "root-clustered": ("", "fileid:nolock_paths = .",
                       "".join(f"[{share}]\nfileid:nolock_paths = .\n" for share in smbd.SHARES)),
    "root-local": (f"[inner]\npath = /clusterfs/share/inner\n{FILEID}fsname\nfileid:nolock_paths = .",
                   "remove the setting", ""),
    "share-unchecked": ("[home]\npath = %H", "a fixed directory", "[home]\npath = /clusterfs/share/%U")}


@case("settings", " ".join(SMB_FAULTS) + " smb-conf-unread", "testparm")
def _(r):
    manage, mended = make(r, "maintenance"), ""
    r.c.settle()
    for rule, (fault, words, repair) in SMB_FAULTS.items():
        configure(r, mended + fault)
        r.fix(rule, words)
        mended += repair + "\n"
        configure(r, mended)
        r.expect_gone(rule)
    configure(r, "[global]\nsecurity = tight", 1)
    r.do(r.fix("smb-conf-unread"), "testparm", shows="tight", may_fail=True)
    configure(r, mended)
    manage()
    r.c.clean_up()
    r.c.settle()
    restart_smbd(r)
    r.expect_mended(*r.seen)
    configure(r, "")
    restart_smbd(r)


@case("settings", "multichannel", "smbcontrol all reload-config")
def _(r):
    for value in "yes", "no":
        for k in r.everybody():
            r.c.sh(k, f"sed -i '/multi channel/d' {SMB_CONF}")
        fix = r.fix("multichannel", "support = no' in [global]", "set it to yes")
        configure(r, f"[global]\nserver multi channel support = {value}")
        r.do(fix, "smbcontrol [^;]*")
        r.expect_mended("multichannel")
    configure(r, "")


@case("settings", "databases-differ smbd-not-restarted")
def _(r):
    local = "[global]\nctdb:smbXsrv_open_global.tdb = no"
    configure(r, local, 2)
    restart_smbd(r)
    r.fix("databases-differ", "give all nodes the same", "restart smbd")
    configure(r, "", 2)
    r.fix("smbd-not-restarted", "restart smbd", ask=2)
    restart_smbd(r)
    r.expect_mended("databases-differ", "smbd-not-restarted", ask=2)


@case("settings", "database-lost database-copy", "cotdb db restore", "cotdb db diff")
def _(r):
    lose_passdb(r)
    fix = r.fix("database-lost", "passdb.tdb")
    r.do(fix, "cotdb db restore FILE", FILE=BACKUP)
    r.expect_mended("database-lost")
    r.acknowledge()
    for hour, decision in enumerate(("keep", "remove", "restore")):
        copy = f"passdb.tdb.1.replaced-20201218T0{hour}0000Z"
        r.c.sh(2, f"cd {disk.PLACE}/persistent && cp passdb.tdb.1 {copy} && pdbedit -u {smbd.USER} -f {decision}")
        fix = r.fix("database-copy", copy, "restore, keep or remove the file")
        r.do(fix, r"cotdb db diff \S+", 2, smbd.USER, may_fail=True)
        r.enter(2, f"cotdb db {decision} {copy}")
        r.expect_mended("database-copy")


@case("settings", "votes-unchecked", "cotdb check")
def _(r):
    r.seen.add("votes-unchecked")
    said = r.c.sh(1, "cotdb check --no-corosync").partition("[votes-unchecked]")[2]
    r.do(said, "cotdb check", shows="0 errors")
    r.expect_mended("votes-unchecked")


# name: its settings, and the path from its directory to /clusterfs
LOCK_SHARES = {
    "top": ("", ""),
    "linked": ("path = /clusterfs/share/up", ""),
    "bound": ("path = /run/outer", "inner/"),
    "reader": ("read only = yes", ""),
    "listed": (f"read only = yes\nwrite list = {smbd.USER}", ""),
    "admin": (f"admin users = {smbd.USER}", ""),
    "backup": ("read only = yes\nforce user = root", ""),
    "hidden": ("force user = root\nveto files = /a/.COT*", ""),
    "exact": ("case sensitive = yes\nveto files = /.COTDB/", "")}
AS_ROOT = {"admin", "backup"}
WRITERS = {"top", "linked", "bound", "listed", "exact"}
# a change to /clusterfs, and the shares that then expose the lock besides AS_ROOT
LOCK_RIGHTS = {
    "chmod 775 .": set(),
    "chmod 1777 .": set(),
    "chmod 644 .cotdb/lock": set(),
    f"chmod 1777 . && chown {smbd.USER} .cotdb": WRITERS,
    f"chown {smbd.USER} .": WRITERS,
    "chmod 755 .cotdb .cotdb/lock": WRITERS | {"reader"},
    f"chmod 770 . && chgrp {smbd.USER} .": WRITERS}
LOCK_RESET = "cd /clusterfs && chown 0:0 . .cotdb && chmod 755 . && chmod 700 .cotdb && chmod 600 .cotdb/lock"


def lock_shares_configure(r, vetoes):
    configure(r, "".join(f"[{name}]\npath = /clusterfs\nread only = no\n{settings}\n{vetoes.get(name, '')}\n"
                         for name, (settings, _) in LOCK_SHARES.items()))
    r.c.sh(1, "smbcontrol smbd reload-config && smbcontrol smbd ping")


def user_reaches_lock(r, share):
    """By reading the file, or by renaming its directory and back"""
    top = LOCK_SHARES[share][1]
    done = r.c.run(1, f"smbclient -s /dev/null -U {smbd.CREDENTIALS} //{r.address(1)}/{share} 2>&1 -c 'pwd; get "
                      f"{top}.cotdb/lock /dev/null; rename {top}.cotdb {top}moved; rename {top}moved {top}.cotdb'")
    assert "Current directory" in done.stdout, done
    return "getting file" in done.stdout or "renaming" not in done.stdout


def expect_exposed(r, shares):
    """check agrees with what a user can do. Returns the fix for each share."""
    fixes = {re.search(r"\[(.*)\]", f["text"])[1]: f["cure"] for f in r.findings() if f["rule"] == "lock-exposed"}
    assert set(fixes) == shares == {share for share in LOCK_SHARES if user_reaches_lock(r, share)}
    return fixes


@case("settings", "lock-exposed lock-unchecked", "cotdb check")
def _(r):
    """Only the CIB has the new path at first, so that the user does not disturb the daemons' lock. In the end that is
    moved as the manual says."""
    manage = make(r, "maintenance")
    r.c.sh(1, "mkdir /clusterfs/.cotdb && ln -s lock /clusterfs/.cotdb/lock && ln -s .. /clusterfs/share/up && "
              + parameter("recovery_lock", "/clusterfs/.cotdb/lock"))
    fix = r.fix("lock-unchecked", "symbolic links")
    r.c.sh(1, "rm /clusterfs/.cotdb/lock && touch /clusterfs/.cotdb/lock")
    assert "lock-unchecked" not in r.do(fix, "cotdb check")
    for k in r.everybody():
        r.c.sh(k, "mkdir -p -m 777 /run/outer /run/outer/inner && mount --bind /clusterfs /run/outer/inner")
    lock_shares_configure(r, {})
    for change, shares in LOCK_RIGHTS.items():
        r.c.sh(1, f"{LOCK_RESET} && {change}")
        fixes = expect_exposed(r, shares | AS_ROOT)
    r.fix("lock-exposed", "add /.cotdb/ to the share's 'veto files'")
    lock_shares_configure(r, {share: "veto files = " + fix.split()[1] for share, fix in fixes.items()})
    expect_exposed(r, set())
    configure(r, "")
    for k in r.everybody():
        r.c.sh(k, "umount --lazy /run/outer/inner")
    r.c.sh(1, f"{LOCK_RESET} && rm -r .cotdb share/up && " + parameter("recovery_lock", base.LOCK_FILE))
    manage()
    r.c.settle()

    inode = r.c.sh(1, "stat -c %i " + base.LOCK_FILE)
    for command in page.blocks(page.sections("doc/recovery-lock.md")["Move the recovery lock"])[0]:
        r.c.sh(1, command, 200)
    r.expect_mended("lock-exposed", "lock-unchecked")
    assert r.c.sh(1, f"test ! -e {base.LOCK_FILE} && stat -c %i /clusterfs/.cotdb/lock") == inode
    r.c.sh(1, "rm -r /clusterfs/.cotdb")
    r.c.wait("cotdb creates the directory again",
             lambda: r.c.run(1, "stat -c %a /clusterfs/.cotdb /clusterfs/.cotdb/lock").stdout == "700\n600\n", 60, 1)


# ---- problems of health that have check's fix, or one in words --------------------------------------------------

def advice(r, name, like):
    return r.read(1, name, like, "advice")["advice"]


@OF_HEALTH.add("settings", "config-error config-warning failover-blocked failover-quorum maintenance")
def _(r):
    for name, fault, command in (
            ("config-error", lambda: r.c.set_operation("p_cotdb", "stop", "on-fail", "block"), "cibadmin --modify"),
            ("config-warning", lambda: r.c.set_property("no-quorum-policy", "ignore"), "crm_attribute --name"),
            ("failover-blocked", lambda: r.c.sh(1, f"crm_resource -B -r p_ip1 -N {r.c.name(2)}"),
             "cibadmin --delete")):
        fault()
        r.do(advice(r, name, command), command + "[^;]*")
        r.expect_fixed(1, name)
    set_votes = "sed -i 's/two_node: ./two_node: {}/' /etc/corosync/corosync.conf"
    for k in r.everybody():
        r.c.sh(k, set_votes.format(0))
    r.c.sh(1, "corosync-cfgtool -R")
    fix = advice(r, "failover-quorum", "set two_node: 1")
    for k in r.everybody():
        r.c.sh(k, set_votes.format(1))
    r.do(fix, "corosync-cfgtool -R")
    r.expect_fixed(1, "failover-quorum")
    make(r, "maintenance")
    r.do(advice(r, "maintenance", "when the maintenance is finished"), "crm_attribute .*")
    r.expect_fixed(1, "maintenance")


@OF_HEALTH.add("settings", "resource-failed")
def _(r):
    r.c.sh(1, f"crm_attribute --lifetime reboot -N {r.c.name(2)} -n 'fail-count-p_ip1#start_0' -v INFINITY")
    r.do(advice(r, "resource-failed", "cleanup"), "crm_resource .*")
    r.expect_fixed(1, "resource-failed")


@OF_HEALTH.add("settings", "share-unusable node-unfit files-differ")
def _(r):
    r.c.sh(1, "mv /clusterfs/share /clusterfs/moved")
    assert not r.can_work(1, smbd.ADDRESSES[0])
    r.all_name("share-unusable", detail="share share: /clusterfs/share does not exist")
    advice(r, "share-unusable", "restore the directory")
    r.c.sh(1, "mv /clusterfs/moved /clusterfs/share")
    r.expect_fixed(1, "share-unusable")
    follower = 2 - r.c.daemon(1)["leader"]      # the leader has its lock open for writing
    r.c.sh(follower, "mount -o remount,bind,ro /clusterfs")
    advice(r, "node-unfit", "mount it for writing")
    r.c.sh(follower, "mount -o remount,bind,rw /clusterfs")
    r.expect_fixed(1, "node-unfit")
    configure(r, f"[share]\n{FILEID}fsname", 2)
    advice(r, "files-differ", "the same fileid settings")
    configure(r, "", 2)
    restart_smbd(r)
    r.expect_fixed(1, "files-differ")


@OF_HEALTH.add("settings", "storage-full")
def _(r):
    for k in r.everybody():
        for name in "archive", "tiny":
            r.c.sh(k, f"mount --mkdir -t tmpfs -o nr_inodes=2 none /run/{name} && touch /run/{name}/last")
    # The read-only share stays full, which is no problem
    configure(r, "[archive]\npath = /run/archive\n[tiny]\npath = /run/tiny\nread only = no")
    r.diagnose("storage-full", " 0 /run/tiny", lambda: [r.c.sh(k, "rm /run/tiny/last") for k in r.everybody()],
               detail="/run/tiny has run out of inodes")
    configure(r, "")


@pytest.mark.long
@pytest.mark.seconds(2400)
@pytest.mark.parametrize("group", ["resources", "settings"])
def test_fixes(cluster, group):
    c = cluster(2, "--samba", "--device-ids", "--token", "3000", "--timeout", "150")
    c.sh(1, NO_RETRY)
    for cases in CASES, OF_HEALTH:
        cases.run(group, Checker(c))
