# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb check` reports the id mappings and share permissions of a former single server that the cluster lacks or
contradicts. Its fixes and those of doc/by-hand.md are typed."""
import json
import re
import shlex
import sys
import time

import pytest

from directory import DOMAIN, PASSWORD, REALM, Directory
from fix_claims import tries
from harness import SOURCE, base
from setting_up import TAKE_OVER, answer, begin, password_set, prepare_by_hand, single_server, smbclient, smbd, write

sys.path += [SOURCE + "/tests/system/release", SOURCE + "/tests/system/docs"]
import page         # noqa: E402
import stored       # noqa: E402

STATE = "/var/lib/samba"
IDMAP, SHARES = "winbindd_idmap.tdb", "share_info.tdb"
OF_DOMAIN = "S-1-5-21-1-2-3"
RANGE = "[global]\nidmap config * : backend = {}\nidmap config * : range = {}\n"
MANY = """import struct, sys, tdb
n, db = int(sys.argv[2]), tdb.Tdb(sys.argv[1], 0, tdb.NOSYNC | tdb.NOLOCK, 0o102)
for i in range(n):
    sid, uid = b"S-1-5-21-1-2-3-%d\\0" % i, b"UID %d\\0" % (2000000 + i)
    db[sid], db[uid] = uid, sid
for key, value in (b"USER HWM", 2000000 + n), (b"GROUP HWM", 2000000), (b"IDMAP_VERSION", 2):
    db[key + b"\\0"] = struct.pack("<I", value)
"""


def findings(c, k=1):
    """By the name of the file"""
    found = json.loads(c.run(k, "cotdb check --json", 120).stdout)["findings"]
    assert "smb-conf-unread" not in str(found)
    found = {re.search(r"\w+\.tdb", one["text"])[0]: one for one in found if one["rule"] == "database-left-behind"}
    print(*found.values(), sep="\n", flush=True)
    return found


def counts(finding):
    return tuple(map(int, re.search(r"(\d+) lacking, (\d+) contradicted", finding["text"]).groups()))


def fix(c, finding):
    """Types its commands, but for the one that ends it. Returns what the first has printed."""
    said = c.sh(1, re.search(r"cotdb db [^;]*", finding["cure"])[0], 120)
    if everywhere := re.search("on every node: ([^;]*)", finding["cure"]):
        for k in range(1, c.n + 1):
            c.sh(k, everywhere[1])
    return said


def typed(word):
    """The block of the manual that has this word"""
    section = page.sections("doc/by-hand.md")["A node that ran a single Samba"]
    return next(block for block in page.blocks(section) if word in block[0])


def conf_add(c, text):
    for k in range(1, c.n + 1):
        c.sh(k, f"printf %s {shlex.quote(text)} >>/etc/samba/smb.conf")


def winbindd_start(c):
    c.sh(1, "mkdir -p /run/samba; winbindd -D </dev/null >/dev/null 2>&1")
    c.wait("winbindd answers", lambda: c.run(1, "wbinfo -p").returncode == 0, 30, 0.2)


def winbindd_stop(c):
    c.sh(1, "kill $(cat /run/samba/winbindd.pid) $(pidof samba-dcerpcd)")
    c.wait("winbindd has ended", lambda: c.fails(1, "pidof winbindd samba-dcerpcd"), 30, 0.2)


def old(command):
    """A command of Samba's for the node's own files"""
    return command + " --configfile=/run/old.conf"


def old_mappings(c, *lines):
    c.sh(1, f"rm -f {STATE}/{IDMAP}; printf '%s\\n' {shlex.join(lines)} | {old('net idmap restore')}")


def start(cluster, backend="tdb"):
    """smbd is stopped, so that only the test gives out ids"""
    c = cluster(1, "--samba", "--token", "3000")
    c.stop_resource("c_smbd", wait=True)
    conf_add(c, RANGE.format(backend, "2000000-2999999"))
    write(c, RANGE.format(backend, "2000000-2999999"), "/run/old.conf")
    return c


# ---- with users ----

@pytest.mark.seconds(900)
def test_member_made_by_hand():
    with Directory(2) as c:
        def run_as(user, k, commands):
            return c.smbclient(k, commands, credentials=f"{DOMAIN}/{user}%{PASSWORD}").stdout

        def readers(owner):
            return [(user, k) for user in users for k in c.nodes
                    if "private" in run_as(user, k, f"get {owner}/file -")]

        users = "bob", "carol", "newcomer"
        for user in users:
            c.add_user(user, PASSWORD)
        c.configure(RANGE.format("tdb", "10000-99999") + f"[{smbd.SHARE}]\ndirectory mask = 0700\n")
        base.write(c.tmp + "/private", "private")
        c.sh(1, f"chmod 1777 /clusterfs/{smbd.SHARE}")
        for k in c.nodes:
            c.sh(k, "net cache flush")
        c.sh(1, "sed -i.cluster '/clustering/d; s/netbios name.*/netbios name = OLD/' /etc/samba/smb.conf")
        c.join()
        with single_server(c, has_winbindd=True):
            for user in "bob", "carol":
                assert "NT_STATUS" not in run_as(user, 1, f"mkdir {user}; put {c.tmp}/private {user}/file")
        c.sh(1, "mv /etc/samba/smb.conf.cluster /etc/samba/smb.conf")
        c.join()
        c.start_samba()

        assert "private" in run_as("newcomer", 2, "get bob/file -"), "it has got bob's uid"
        carol = c.sh(1, f"stat -c %u /clusterfs/{smbd.SHARE}/carol").strip()
        assert c.fails(2, f"wbinfo --uid-to-sid {carol}"), "and node2 remembers that"
        found = findings(c)
        assert set(found) == {IDMAP} and min(counts(found[IDMAP])) > 0 and not findings(c, 2)
        before = {line for line in c.sh(1, "net idmap dump").splitlines() if "HWM" not in line}
        assert "its UID 10000 now belongs to" in fix(c, found[IDMAP])
        assert before <= set(c.sh(2, "net idmap dump").splitlines())
        assert c.sh(2, f"wbinfo --uid-to-sid {carol}").strip() == c.sh(2, f"wbinfo -n carol@{REALM}").split()[0]
        assert readers("carol") == [("carol", 1), ("carol", 2)]

        found = findings(c)[IDMAP]
        assert counts(found)[0] == 0 and "UID 10000" in fix(c, found)
        c.sh(1, typed("chown")[0].replace("/home/", f"/{smbd.SHARE}/"))
        assert readers("bob") == [("bob", 1), ("bob", 2)]
        conf_add(c, "[global]\n" + re.search("set '(.*?)' in", found["cure"])[1] + "\n")
        assert not findings(c)


@pytest.mark.long
@pytest.mark.seconds(1500)
def test_taken_over_by_0_6(cluster):
    """It copied the groups with their gids, which winbindd then gave to Everyone and Authenticated Users"""
    def readers():
        # The intern is first: smbd checks access for the SID that a node has last cached for the gid
        return [(user, k) for user in ("intern", "payroll") for k in (1, 2) if "salaries" in smbclient(
            c, f"10.77.0.{k}", "get finance/list -", "office", f"{user}%secret").stdout]

    def take_over():
        write(c, RANGE.format("tdb", "90000-99999") + "[office]\npath = /clusterfs/share\n")
        password_set(c, "payroll", "intern")
        # Without smbd, so that finance gets the first gid, which the cluster will give to Everyone
        winbindd_start(c)
        c.sh(1, """set -e; net sam createlocalgroup finance; net sam addmem finance payroll
            for name in Administrators Users Guests; do net sam createbuiltingroup $name; done
            cd /clusterfs/share; chmod 755 .
            install -d -m 2770 -g "$(wbinfo -Y "$(wbinfo -n finance | cut -d' ' -f1)")" finance
            umask 007; echo salaries >finance/list; sharesec office --replace S-1-1-0:ALLOWED/0/READ""")
        winbindd_stop(c)
        with single_server(c, has_winbindd=True):
            assert readers() == [("payroll", 1)]
        prepare_by_hand(c, TAKE_OVER)
        answer(c, 1, TAKE_OVER + " --yes")

    c = begin(cluster, 2)
    for k in 1, 2:
        c.sh(k, """useradd -M -N -u 2001 payroll; useradd -M -N -u 2002 intern
            printf 'passwd: files winbind\\ngroup: files winbind\\nhosts: files\\n' >/etc/nsswitch.conf""")
    stored.made_by(c, "0.6", "left-behind", take_over)
    found = findings(c)
    assert set(found) == {IDMAP} and counts(found[IDMAP])[1] == 0 and not findings(c, 2)

    c.set_parameter("p_smbd", "winbindd", "true", wait=True)
    for k in 1, 2:
        c.sh(k, "cotdb wait-serving", 200)
    assert ("intern", 2) in readers()
    found = findings(c)[IDMAP]
    assert counts(found)[1] > 0
    fix(c, found)
    assert counts(findings(c)[IDMAP])[0] == 0
    for sid in re.findall(r"GID \d+ (\S+)", c.sh(1, "net idmap dump | grep '^GID 9000[0-3] '")):
        c.sh(1, typed("idmap delete")[0].replace("S-1-1-0", sid))
    c.sh(1, typed("restore")[0])
    for k in 1, 2:
        c.sh(k, typed("restore")[1])
    c.sh(1, "cotdb rolling-restart --yes", 400)
    assert readers() == [("payroll", 1), ("payroll", 2)] and not findings(c)

    # The take-over has copied the share's permissions, so other ones are the admin's
    c.sh(1, "sharesec office --replace S-1-1-0:ALLOWED/0/CHANGE")
    assert not findings(c)
    c.sh(1, "sharesec office --delete")
    found = findings(c)[SHARES]
    c.sh(1, "net conf setparm global 'cotdb:copied databases' yes")
    assert not findings(c)
    c.sh(1, "net conf delparm global 'cotdb:copied databases'")
    assert findings(c)
    c.sh(1, found["cure"].split("to end this finding, ")[1])
    assert not findings(c)


def test_builtin_group_has_the_gid(cluster):
    def reads(gid):
        c.sh(1, f"cd /clusterfs/{smbd.SHARE}; echo salaries >list; chown 0:{gid} list; chmod 640 list")
        said = smbclient(c, "10.77.0.1", "get list -", smbd.SHARE, "intern%secret").stdout
        assert "salaries" in said or "ACCESS_DENIED opening" in said
        return "salaries" in said

    def owners(dump, groups):
        return dict(re.findall(r"^GID (\d+) (\S+)", dump, re.M)) | {
            gid: sid for sid, gid in re.findall(r"SID +: (\S+)\s+Unix gid +: (\d+)", groups)}

    def look_up():
        said = [c.sh(1, line) for line in typed("touch")]
        return owners(*said[1:3]), owners(*said[3:])

    def users_gid():
        return c.sh(1, "wbinfo -Y S-1-5-32-545").strip()

    c = start(cluster)
    groups = {"S-1-5-32-544": "Administrators", "S-1-5-32-545": "Users", "S-1-5-32-546": "Guests"}
    c.sh(1, "".join(f"net groupmap delete sid={sid}; " for sid in groups) + "net cache flush")
    c.sh(1, "useradd -M -N -u 2002 intern")
    password_set(c, "intern")
    old_mappings(c, *(f"GID {2000000 + i} {OF_DOMAIN}-{i}" for i in range(1, 20) if i != 2),
                 "GID 2000000 S-1-1-0", "GROUP HWM 2000020")
    c.sh(1, f"groupadd -g 2000002 old; {old('net groupmap add ntgroup=staff unixgroup=old type=local rid=3000')}")
    c.sh(1, "groupdel old")
    c.start_resource("c_smbd", wait=True)
    smbclient(c, "10.77.0.1", "ls", smbd.SHARE, "intern%secret")
    c.sh(1, "net sam addmem 'BUILTIN\\Users' intern")
    gid = users_gid()
    assert reads(gid)

    said = fix(c, findings(c)[IDMAP])
    assert f"its GID {gid} now belongs to S-1-5-32-545" in said
    assert "GID 2000002" not in said, "the manual says that the restore omits local groups"
    found, (before, now) = findings(c)[IDMAP], look_up()
    named = re.findall(r"GID (\d+)", found["cure"])
    assert {gid, "2000000", "2000002"} <= set(named) and len(named) == counts(found)[1]
    assert set(named) == {one for one in before if now.get(one) != before[one]}

    members, delete, create = typed("listmem")
    listed = c.sh(1, members)
    holders = [now[one] for one in named]
    for sid in holders:
        c.sh(1, delete.replace("S-1-5-32-545", sid) if sid in groups
             else typed("idmap delete")[0].replace("S-1-1-0", sid))
    c.sh(1, "\n".join(["set -e", *typed("restore")]))
    for sid in groups.keys() & holders:
        c.sh(1, create.replace("Users", groups[sid]))
    assert not findings(c) and c.sh(1, f"wbinfo -G {gid}").strip() == before[gid]
    assert "intern" in listed and c.sh(1, members) == listed
    assert not reads(gid) and reads(users_gid())


# ---- the files alone ----

@tries("check/database-left-behind")
def test_before_smbd_has_a_resource(cluster):
    c = cluster(1, "--token", "3000")
    ids, share = RANGE.format("tdb", "2000000-2999999"), "[office]\npath = /clusterfs\n"
    write(c, ids + share, "/run/old.conf")
    old_mappings(c, f"UID 2000000 {OF_DOMAIN}-1000", "USER HWM 2000001", "GROUP HWM 2000000")
    c.sh(1, old("sharesec office --replace S-1-5-32-544:ALLOWED/0/FULL"))
    write(c, ids + share)
    assert not findings(c), "Samba still uses these files"

    write(c, ids + "clustering = yes\n")
    assert set(findings(c)) == {IDMAP, SHARES}, "the share may come later"
    conf_add(c, share)
    found = findings(c)
    assert "smbd" not in c.sh(1, "cibadmin --query --scope resources") and IDMAP not in c.sh(1, "cotdb db list")
    for name in IDMAP, SHARES:
        assert counts(found[name]) == (1, 0)
        fix(c, found[name])
    assert not findings(c) and f"UID 2000000 {OF_DOMAIN}-1000" in c.sh(1, "net idmap dump")
    assert "S-1-5-32-544:ALLOWED" in c.sh(1, "sharesec --view office")


def test_share_permissions(cluster):
    c = start(cluster)
    restricted, other = smbd.SHARES[:2]
    write(c, "".join(f"[{share}]\npath = /\n" for share in (restricted, other, "gone")), "/run/old.conf")
    for share, entry in (restricted, "S-1-1-0:ALLOWED/0/FULL"), ("gone", "S-1-1-0:ALLOWED/0/READ"):
        c.sh(1, old(f"sharesec {share} --replace {entry}"))
    assert not findings(c), "one is the default, and the cluster does not have the other share"

    for share in restricted.upper(), other:
        c.sh(1, old(f"sharesec {share} --replace S-1-5-32-544:ALLOWED/0/FULL"))
    c.sh(1, f"sharesec {other} --replace S-1-5-11:ALLOWED/0/READ")
    found = findings(c)[SHARES]
    assert counts(found) == (1, 1) and f"[{other}]" in found["text"]
    fix(c, found)
    c.start_resource("c_smbd", wait=True)
    assert "ACCESS_DENIED" in smbclient(c, "10.77.0.1", "ls", restricted).stdout
    assert smbclient(c, "10.77.0.1", "ls", other).returncode == 0

    found = findings(c)[SHARES]
    assert counts(found) == (0, 1) and other in fix(c, found)
    _, before, now = (c.sh(1, line.replace("projects", other)) for line in typed("projects"))
    assert "S-1-5-32-544:ALLOWED" in before and "S-1-5-11:ALLOWED" in now


def test_leftovers(cluster):
    c = start(cluster)
    c.sh(1, f"touch {STATE}/autorid.tdb")
    old_mappings(c, "USER HWM 2000000", "GROUP HWM 2000000")
    assert not findings(c), "no id was given out"

    old_mappings(c, "GID 2000000 S-1-1-0", "GROUP HWM 2000001")
    assert counts(findings(c)[IDMAP]) == (1, 0)
    write(c, "[global]\n", "/etc/samba/smb.conf.before-cotdb")
    assert not findings(c), "the node had no shares"

    old_mappings(c, f"UID 2000000 {OF_DOMAIN}-1000", "USER HWM 2000001", "GROUP HWM 2000000")
    assert counts(findings(c)[IDMAP]) == (1, 0)
    write(c, RANGE.format("autorid", "2000000-2999999") + "[data]\npath = /clusterfs/share\n",
          "/etc/samba/smb.conf.before-cotdb")
    assert not findings(c), "the old server no longer used that file"
    c.sh(1, "rm /etc/samba/smb.conf.before-cotdb")

    conf_add(c, "idmap config * : range = 3000000-3999999\n")
    found = findings(c)[IDMAP]
    assert "another backend or range" in found["text"] and "restore" not in found["cure"]
    conf_add(c, RANGE.format("tdb2", "2000000-2999999"))
    fix(c, findings(c)[IDMAP])
    assert not findings(c) and f"UID 2000000 {OF_DOMAIN}-1000" in c.sh(1, "net idmap dump")

    old_mappings(c, *(f"UID {2000100 + i} {OF_DOMAIN}-{i}" for i in range(99)), "USER HWM 2000199")
    c.sh(1, f"for i in $(seq 0 98); do echo UID $((2000200 + i)) {OF_DOMAIN}-$i; done | net idmap restore")
    assert re.match(r"contradicted: (UID 20001\d\d, )+\.\.\.; see what differs", findings(c)[IDMAP]["cure"])

    c.sh(1, f"truncate -s 900 {STATE}/{IDMAP}")
    assert "was not compared" in findings(c)[IDMAP]["text"]


@pytest.mark.long
@pytest.mark.parametrize("backend", ["tdb", "tdb2", "autorid"])
def test_ids_of_winbindd(cluster, backend):
    def ids():
        return c.sh(1, f"net cache flush && wbinfo -Y S-1-5-1000 && wbinfo -Y S-1-5-13 && wbinfo -U {uid}")

    c, name = start(cluster, backend), {"tdb": IDMAP, "tdb2": "idmap2.tdb", "autorid": "autorid.tdb"}[backend]
    c.sh(1, "net groupmap cleanup; cd /etc/samba; mv smb.conf cluster.conf; cp /run/old.conf smb.conf; net cache flush")
    winbindd_start(c)
    c.sh(1, "net sam createlocalgroup finance")
    if backend == "autorid":
        uid = 2500500
        c.sh(1, f"net idmap set range 5 {OF_DOMAIN}")
    else:
        uid = c.sh(1, "wbinfo --allocate-uid").split()[-1]
        c.sh(1, f"echo UID {uid} {OF_DOMAIN}-500 | net idmap restore")
    before, group = ids(), c.sh(1, "net groupmap list verbose | grep 'Unix gid'").split()[-1]
    winbindd_stop(c)
    c.sh(1, "mv /etc/samba/cluster.conf /etc/samba/smb.conf")

    found = findings(c)
    assert set(found) == {name} and counts(found[name])[1] == 0
    fix(c, found[name])
    assert not findings(c)
    c.start_resource("c_smbd", wait=True)
    assert ids() == before and int(c.sh(1, "wbinfo --allocate-gid").split()[-1]) > int(group)


@pytest.mark.long
def test_range_of_another_domain(cluster):
    c = start(cluster, "autorid")
    for net, domain in (old, OF_DOMAIN), (str, "S-1-5-21-7-7-7"):
        c.sh(1, net("net idmap set config 'minvalue:2000000 rangesize:100000 maxranges:10'"))
        c.sh(1, net(f"net idmap set range 5 {domain}"))
    found = findings(c)["autorid.tdb"]
    assert counts(found) == (0, 1) and OF_DOMAIN in fix(c, found)
    c.sh(1, "\n".join(["set -e", typed("idmap delete")[1], *typed("restore")]).replace(IDMAP, "autorid.tdb"))
    c.start_resource("c_smbd", wait=True)
    assert not findings(c) and c.sh(1, "wbinfo -G 2500500").strip() == OF_DOMAIN + "-500"


@pytest.mark.long
@pytest.mark.seconds(900)
def test_time_is_linear(cluster):
    def seconds(step):
        begun = time.monotonic()
        result = step()
        return time.monotonic() - begun, result

    c, took = start(cluster), {}
    for n in 10000, 100000:
        c.sh(1, f"rm -f {STATE}/{IDMAP}; /usr/bin/python3 -c {shlex.quote(MANY)} {STATE}/{IDMAP} {n}", 400)
        first, found = seconds(lambda: findings(c)[IDMAP])
        assert counts(found) == (n - sum(took), 0)
        restore, _ = seconds(lambda found=found: fix(c, found))
        second, found = seconds(lambda: findings(c))
        assert not found
        took[n] = first, restore, second
    print(took)
    assert all(many < 15 * few + 1 for few, many in zip(*took.values()))
