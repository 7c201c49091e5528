# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup --take-over`: a single server becomes a cluster, which grants nothing that the server refused."""
import json
import re
import sys

import pytest

from fix_claims import tries
from harness import SOURCE
from setting_up import TAKE_OVER, answer, begin, expect_no_finding, expect_serves, password_set, prepare_by_hand, \
    refuses, smbclient, smbd, undo, user_add, wait_problems, write

sys.path.append(SOURCE + "/tests/system/release")
import stored       # noqa: E402

SHARE = "[data]\npath = /clusterfs/share\n"
INTERN = "intern%secret"
RESTRICTED = f"""[global]
map to guest = bad user
[public]
path = /clusterfs/share
guest ok = yes
write list = {smbd.USER}
[base]
path = /clusterfs/share2
read only = no
[payroll]
copy = base
path = /clusterfs/share3
valid users = {smbd.USER}
"""


def stops_before_smbd(c, text):
    """For what setup sees only when cotdb runs"""
    assert text in answer(c, 1, TAKE_OVER + " --yes", 1)["error"]["text"]
    assert not c.sh(1, "ss -Htln sport = :445")


def users_add(c):
    user_add(c)
    for k in 1, 2:
        c.sh(k, "useradd -M -u 2345 intern")
    c.sh(1, "chmod 777 /clusterfs/share*; printf 'secret\\nsecret\\n' | smbpasswd -s -a intern")


def is_denied(c, share, commands, credentials=smbd.CREDENTIALS):
    done = smbclient(c, smbd.ADDRESSES[1], commands, share, credentials)
    assert done.returncode == 0 or "ACCESS_DENIED" in done.stdout, done
    return "ACCESS_DENIED" in done.stdout


def expect_restricted(c):
    for share in "public", "payroll":
        expect_serves(c, *smbd.ADDRESSES, share=share)
    assert smbclient(c, smbd.ADDRESSES[1], "get hello -", "public", "%").returncode == 0
    assert is_denied(c, "public", "del hello", "%")
    assert smbclient(c, smbd.ADDRESSES[1], "ls", "base", INTERN).returncode == 0
    assert is_denied(c, "payroll", "ls", INTERN)


@pytest.mark.long
def test_takeover(cluster):
    c = begin(cluster, 2)
    write(c, RESTRICTED + """[denied]\npath = /clusterfs/share3\nsync always = no
        [-dash]\npath = /clusterfs/share3\n[homes]
        [global]\nworkgroup = OLD\nvfs objects = catia\ninterfaces = lo\nserver string = -x\nsmb encrypt = if_required
        log level = 1 auth_audit:3\npassdb backend = tdbsam:/var/lib/samba/users.tdb
        idmap config * : backend = tdb2\nidmap config * : range = 3000-7999\nusershare max shares = 5
        [old]\npath = /clusterfs/share\nwriteable = yes\n""")
    users_add(c)
    c.sh(1, """set -e; sharesec denied --replace S-1-1-0:DENIED/0/FULL; mkdir -p -m 1770 /var/lib/samba/usershares
        net usershare add holiday /clusterfs/share2 '' S-1-1-0:F""")
    user_sid = f"pdbedit -v {smbd.USER} | grep '^User SID'"
    sid = c.sh(1, user_sid)
    prepare_by_hand(c, TAKE_OVER)
    done = answer(c, 1, TAKE_OVER + " --continuous old --dry-run")
    lines = done["plan"]
    assert sum("posix locking = no" in line for line in lines) == 1
    assert all(("sync always = no" if "[denied]" in line else "sync always = yes") in line
               for line in lines if "path = " in line)
    question, = (line for line in done["kept"] if "--smb-only" in line)
    assert "[payroll]" in question and "[old]" not in question
    plan = "\n".join(line for line in lines if not line.startswith("registry:"))
    for name in "[homes]", "[holiday]", "interfaces = lo", "passdb backend", "netbios name", "vfs objects", \
            "multi channel", "each waits for the disk":
        assert name in plan
    answer(c, 1, TAKE_OVER + " --yes --timeout 1ms", 4)
    assert "health: ok" in c.sh(1, TAKE_OVER + " --yes", 280)
    expect_restricted(c)
    expect_serves(c, *smbd.ADDRESSES, share="old")
    assert c.sh(2, user_sid) == sid
    assert is_denied(c, "-dash", "put /etc/hostname a") and is_denied(c, "denied", "ls")
    for address in smbd.ADDRESSES:
        assert "BAD_NETWORK_NAME" in smbclient(c, address, "ls", "holiday").stdout
    settings = c.sh(2, "net conf list")
    for line in ("workgroup = OLD", "catia fileid", "log level = 1 auth_audit:3", "backend = tdb2", "3000-7999",
                 "encrypt = if_required"):
        assert line in settings
    assert "interfaces" not in settings
    expect_no_finding(c, 1, 2, asks_kinds=True)
    assert not answer(c, 1, TAKE_OVER)["changed"]

    # The cluster's databases outlast an undo, and the old server goes on without them
    undo(c)
    c.sh(1, """set -e; sharesec denied --replace S-1-1-0:DENIED/0/READ
        sed -i '/^valid users/d' /etc/samba/smb.conf; sed -i '/^map to guest/d' /etc/samba/smb.conf
        printf '[old]\\navailable = no\\n' >>/etc/samba/smb.conf""")
    prepare_by_hand(c, TAKE_OVER)
    stops_before_smbd(c, "permissions for [denied]")
    c.sh(1, "sharesec denied --delete")
    for text in '"valid users" of [payroll]', '"map to guest" of [global]', "[old]":
        stops_before_smbd(c, text)
    c.sh(1, "net conf delshare payroll && net conf delshare old && net conf delparm global 'map to guest'")
    answer(c, 1, TAKE_OVER + " --yes")
    assert is_denied(c, "denied", "ls") and not is_denied(c, "payroll", "ls", INTERN)

    # After a take-over that has failed, the old server is the newer one
    undo(c)
    c.sh(1, f"printf 'newer\\nnewer\\n' | smbpasswd -s {smbd.USER}")
    databases = "testparm -s; net getlocalsid; pdbedit -Lw"
    newer = c.sh(1, databases)
    prepare_by_hand(c, TAKE_OVER)
    stops_before_smbd(c, "which differ from the old server's")
    assert "from before the take-over" in str(undo(c)["plan"]) and c.sh(1, databases) == newer
    prepare_by_hand(c, TAKE_OVER)
    stops_before_smbd(c, "delete them with pdbedit")
    c.sh(1, f"pdbedit -x {smbd.USER} && pdbedit -x intern")
    answer(c, 1, TAKE_OVER + " --yes")
    assert smbclient(c, smbd.ADDRESSES[1], "ls", "base", f"{smbd.USER}%newer").returncode == 0

    # The users keep their SIDs under another name, too
    undo(c)
    renamed = TAKE_OVER.replace("FILES", "DATA")
    prepare_by_hand(c, renamed)
    c.sh(1, re.search("net conf delparm global '.*?'", answer(c, 1, renamed + " --yes", 1)["error"]["text"])[0])
    answer(c, 1, renamed + " --yes")
    assert c.sh(2, user_sid) == sid


@pytest.mark.long
def test_continuous(cluster):
    """Samba's defaults count as the admin's choice if they are written down"""
    c = begin(cluster, 1)
    write(c, RESTRICTED + "posix locking = yes\n[global]\nserver multi channel support = yes\n")
    refuses(c, TAKE_OVER + " --continuous payroll", "posix locking = yes")
    plan = str(answer(c, 1, TAKE_OVER + " --continuous public --dry-run")["plan"])
    assert "multi channel support = no" in plan and "sync always = yes" in plan
    assert not c.sh(1, "ls /tmp | grep -x 'cotdb-......' || :")


def left_out(c, share):
    return [line for line in answer(c, 1, TAKE_OVER + " --dry-run")["plan"]
            if line.startswith(f"[{share}] is not taken over")]


@pytest.mark.seconds(400)
@tries("health/home-local", "usermod --home")
def test_debians_smb_conf(cluster):
    c = begin(cluster, 2)
    for k in 1, 2:
        c.sh(k, "cp /usr/share/samba/smb.conf /etc/samba/smb.conf; mkdir -p /var/lib/homes")
    c.sh(1, "useradd -m -b /var/lib/homes -u 5001 anna && echo hers >~anna/file")
    password_set(c, "anna")
    problems = answer(c, 1, TAKE_OVER + " --yes", 1)["problems"]
    advice = re.search(r"\[homes\] is not taken over: .*/var/lib/homes/anna.*to move them: (.*)", "\n".join(problems))
    c.sh(1, advice[1])
    c.sh(2, "useradd -M -b /clusterfs/home -u 5001 anna")
    assert not left_out(c, "homes") and left_out(c, "printers")
    prepare_by_hand(c, TAKE_OVER)
    assert answer(c, 1, TAKE_OVER + " --yes")["health"]["code"] == 0
    c.sh(1, "cmp /usr/share/samba/smb.conf /etc/samba/smb.conf.before-cotdb")
    for k in 1, 2:
        for share in "anna", "homes":
            assert "hers" in smbclient(c, f"10.77.0.{k}", "get file -", share, "anna%secret").stdout

    for k in 1, 2:
        c.sh(k, "useradd -m -b /var/lib/homes -u 5002 bert")
    password_set(c, "bert")
    assert "ACCESS_DENIED" in smbclient(c, smbd.ADDRESSES[0], "ls", "anna", "bert%secret").stdout
    problem = wait_problems(c, 2, "home-local")["home-local"]
    assert (problem["severity"], problem["users"]) == ("critical", "bert") and "usermod --home" in problem["advice"]
    c.sh(1, "usermod --move-home --home /clusterfs/home/bert bert")
    assert "has home" in wait_problems(c, 2, "home-local", "accounts-differ")["accounts-differ"]["users"]
    c.sh(2, "usermod --home /clusterfs/home/bert bert")
    wait_problems(c, 2)

    # With a local home, [homes] would not be taken over now. But it was, so deleting it counts.
    c.sh(1, "usermod --move-home --home /var/lib/homes/bert bert; net conf delshare homes")
    assert "[homes] of the old smb.conf is left out" in str(answer(c, 1, "cotdb setup --undo --dry-run")["plan"])


@pytest.mark.long
@pytest.mark.seconds(600)
@pytest.mark.parametrize("interfaces", ["eth0", "10.77.0.1/24"])
def test_username_map_and_interfaces(cluster, interfaces):
    c = begin(cluster, 2)
    for k in 1, 2:
        c.sh(k, "ip link add other type veth && ip address add 10.88.0.1/24 dev other && ip link set other up")
    write(c, f"intern = {smbd.USER}\n", "/etc/samba/users")
    write(c, f"""[global]\nusername map = /etc/samba/users\ninterfaces = {interfaces}\nbind interfaces only = yes
        [all]\npath = /clusterfs\nread only = no\nadmin users = intern
        [closed]\npath = /clusterfs/share\ninvalid users = intern\n""")
    users_add(c)
    prepare_by_hand(c, TAKE_OVER)
    assert answer(c, 1, TAKE_OVER + " --yes")["health"]["code"] == 0
    assert c.sh(2, "stat -c %U:%a /clusterfs/.cotdb /clusterfs/.cotdb/username.map") == "root:700\nroot:600\n"
    expect_no_finding(c, 1, 2, asks_kinds=True)
    for k in 1, 2:
        c.standby(3 - k, at=k, wait=True)
        for address in smbd.ADDRESSES:
            assert "ACCESS_DENIED" in smbclient(c, address, "ls", "closed", f"{smbd.USER}%secret").stdout
            listing = smbclient(c, address, "ls", "all", INTERN).stdout
            assert "share2" in listing and ".cotdb" not in listing
        assert "CONNECTION_REFUSED" in c.run(k, "smbclient -s /dev/null -N -L 10.88.0.1").stderr
        c.online(3 - k, at=k, wait=True)
        c.sh(3 - k, "cotdb wait-serving", 200)
    assert not c.failures(1)
    old = c.sh(1, "cat /etc/samba/smb.conf.before-cotdb")
    undo(c)
    assert c.sh(1, "cat /etc/samba/smb.conf") == old


def findings(c, k):
    """The text and fix of those about a take-over, by rule and section"""
    rules = "share-widened", "write-list-unused", "registry-copy", "restriction-lost"
    return {(one["rule"], re.search(r"\[(.*?)\]", one["text"])[1]): (one["text"], one["cure"])
            for one in json.loads(c.run(k, "cotdb check --json").stdout)["findings"] if one["rule"] in rules}


def fix(c, k, rule, section, which=0):
    c.sh(k, re.findall(r"net conf [^;,]*", findings(c, k)[rule, section][1])[which])


@pytest.mark.long
@pytest.mark.seconds(1500)
@tries("check/share-widened", "check/write-list-unused", "check/registry-copy", "check/restriction-lost")
def test_check_finds_what_0_4_has_widened(cluster):
    def take_over():
        prepare_by_hand(c, TAKE_OVER)
        answer(c, 1, TAKE_OVER + " --yes")

    c = begin(cluster, 2)
    write(c, RESTRICTED + f"""[on purpose]\npath = /clusterfs/share\nwrite list = {smbd.USER}
        [always]\npath = /clusterfs/share\nwrite list = {smbd.USER}\nread only = no
        [closed]\npath = /clusterfs/share\nvalid users = ,\n[top]\npath = /clusterfs\nveto files = "*.key"
        [each]\npath = /clusterfs/share\ninclude = /etc/samba/rights.%U\n[global]\nsmb encrypt = if_required\n""")
    users_add(c)
    stored.made_by(c, "0.4", "widened", take_over)
    assert not is_denied(c, "public", "put /etc/hostname a", "%") and not is_denied(c, "payroll", "ls", INTERN)

    assert set(findings(c, 1)) == {("share-widened", "public"), ("share-widened", "on purpose"),
                                   ("registry-copy", "payroll"), ("restriction-lost", "each"),
                                   ("restriction-lost", "global"), ("restriction-lost", "closed"),
                                   ("restriction-lost", "top")}
    assert set(findings(c, 2)) == {("write-list-unused", "public"), ("write-list-unused", "on purpose"),
                                   ("write-list-unused", "always"), ("registry-copy", "payroll"),
                                   ("restriction-lost", "top")}
    assert "rights.%U" in findings(c, 1)["restriction-lost", "each"][0]
    c.wait("the other node's health has them", lambda: all(
        rule in c.run(2, "cotdb health --json").stdout for rule in ("share-widened", "registry-copy")), 150, 2)

    fix(c, 1, "share-widened", "public")
    fix(c, 1, "share-widened", "on purpose", 1)
    fix(c, 2, "registry-copy", "payroll")
    fix(c, 1, "restriction-lost", "each")
    fix(c, 1, "restriction-lost", "closed")
    c.sh(1, "net conf setparm top 'veto files' '*.key/.cotdb.lock/'")
    fix(c, 1, "restriction-lost", "global")
    c.sh(2, findings(c, 2)["write-list-unused", "always"][1].split("otherwise ")[1])
    assert not findings(c, 1) and not findings(c, 2)
    assert "server smb encrypt = if_required" in c.sh(2, "net conf showshare global")
    expect_restricted(c)
