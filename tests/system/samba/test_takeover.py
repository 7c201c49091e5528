# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup --take-over`: a single server becomes a cluster, which grants nothing that the server refused."""
import json
import re
import shlex
import sys

import pytest

from harness import SOURCE
from setting_up import answer, begin, expect_no_finding, expect_serves, prepare_by_hand, refuses, smbclient, \
    ssh_allow, smbd, \
    user_add

sys.path.append(SOURCE + "/tests/system/release")
import release      # noqa: E402

TAKE_OVER = "cotdb setup --name FILES --address 10.77.0.201-202 --take-over"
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


def write(c, text, path="/etc/samba/smb.conf"):
    c.sh(1, f"printf %s {shlex.quote(text)} >{path}")


def undo(c):
    c.sh(2, answer(c, 1, "cotdb setup --undo --yes")["by_hand"]["command"] + " --yes")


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
    return "ACCESS_DENIED" in smbclient(c, smbd.ADDRESSES[1], commands, share, credentials).stdout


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
    write(c, RESTRICTED + """[denied]\npath = /clusterfs/share3\n[-dash]\npath = /clusterfs/share3\n[homes]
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
    lines = answer(c, 1, TAKE_OVER + " --continuous old --dry-run")["plan"]
    assert sum("sync always = yes" in line for line in lines) == 1
    plan = "\n".join(line for line in lines if not line.startswith("registry:"))
    for name in "[homes]", "[holiday]", "interfaces = lo", "passdb backend", "netbios name", "vfs objects", \
            "multi channel":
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
    expect_no_finding(c, 1, 2)
    assert not answer(c, 1, TAKE_OVER)["changed"]

    # The cluster's databases outlast an undo
    c.sh(1, """set -e; sharesec denied --replace S-1-1-0:ALLOWED/0/FULL; net conf delparm payroll 'valid users'
        net conf setparm global 'guest ok' yes; net conf addshare more /clusterfs/share3""")
    undo(c)
    prepare_by_hand(c, TAKE_OVER)
    stops_before_smbd(c, "permissions for [denied]")
    c.sh(1, "sharesec denied --delete")
    for text in '"valid users" of [payroll]', '"guest ok" of [global]', "[more]":
        stops_before_smbd(c, text)
    c.sh(1, "net conf delshare payroll && net conf delshare more && net conf delparm global 'guest ok'")
    answer(c, 1, TAKE_OVER + " --yes")
    expect_restricted(c)
    assert is_denied(c, "denied", "ls")

    c.sh(1, f"printf 'newer\\nnewer\\n' | smbpasswd -s {smbd.USER} && net conf delshare old")
    databases = "net conf list; net getlocalsid; pdbedit -Lw"
    newer = c.sh(1, databases)
    undo(c)
    prepare_by_hand(c, TAKE_OVER)
    stops_before_smbd(c, "which differ from the old server's")
    assert c.sh(1, databases) == newer


@pytest.mark.long
def test_refusals(cluster):
    c = begin(cluster, 1)
    write(c, "include = /etc/samba/rights.%U\n", "/etc/samba/more")
    write(c, f"{SHARE}[twin]\ncopy = data\n", "/run/shares")
    c.sh(1, "net conf import /run/shares")
    for text, problem in [
        ("[local]\npath = /srv\n", "/srv is on a local filesystem"),
        (SHARE + "include = /etc/samba/rights.%U\n", r"\[data\] has .include = /etc/samba/rights.%U"),
        (SHARE + "INCLUDE= /etc/samba/more\n", "rights.%U"),
        ("config file = /etc/samba/smb.conf.%m\n" + SHARE, "config file"),
        ("interfaces = lo\nbind interfaces only = yes\n" + SHARE, "bind interfaces only"),
        ("[ipc$]\nhosts deny = all\n" + SHARE, r"\[ipc\$\]"),
        ("registry shares = yes\n", r"\[twin\] has .copy = data"),
        ("default service = data\n[off]\npath = /srv\navailable = no\n" + SHARE, r"\[off\].*default service"),
        ("username map = /etc/samba/users\n" + SHARE, "username map"),
        ("netbios name = OLD\n" + SHARE + "invalid users = old\\bob\n", r"\[data\] has .invalid users"),
        (SHARE + "valid users = @staff-%h\n", r"\[data\] has .valid users"),
        (SHARE + 'valid users = ""\n', r"\[data\] has .valid users.*admits nobody"),
        ("Allow Hosts = ,\n" + SHARE, r"\[global\] has .allow hosts.*admits nobody"),
        (SHARE + "vfs objects = acl_tdb\n", "acl_tdb"),
        (SHARE + 'invalid users = "a,b"\n', r"invalid users. of \[data\].*would be"),
        ("[a\\b]\npath = /clusterfs/share\n", r"\[a\\b\]|trial"),
        ("[gone]\npath = /clusterfs/gone\n", r"\[gone\].*does not exist"),
        ("[each]\npath = /clusterfs/%U\n", r"\[each\]"),
        (SHARE + "[twin]\ncopy = data\n[DATA]\nvalid users = root\n", r"\[twin\] has .copy = data.*further down"),
        (SHARE + "copy = nothing\n", "copy = nothing"),
        ("domain logons = yes\n" + SHARE, "standalone"),
    ]:
        write(c, "[global]\n" + text)
        refuses(c, TAKE_OVER, problem)
    c.sh(1, "for i in $(seq 4097); do printf '[s%d]\\npath = /clusterfs/share\\n' $i; done >/etc/samba/smb.conf")
    problems = answer(c, 1, TAKE_OVER + " --yes", 1)["problems"]
    assert len(problems) == 1 and "at most 4096" in problems[0]
    c.sh(1, "sed -i '601,$d' /etc/samba/smb.conf")
    assert any(line.startswith("registry: [s300]") for line in answer(c, 1, TAKE_OVER + " --dry-run")["plan"])

    # Samba's defaults count as the admin's choice if they are written down
    write(c, RESTRICTED + "posix locking = yes\n[global]\nserver multi channel support = yes\n")
    refuses(c, TAKE_OVER + " --continuous payroll", "posix locking = yes")
    plan = str(answer(c, 1, TAKE_OVER + " --continuous public --dry-run")["plan"])
    assert "multi channel support = no" in plan and "sync always = yes" in plan
    assert not c.sh(1, "ls /tmp | grep -x 'cotdb-......' || :")


@pytest.mark.long
def test_groups_that_restrict(cluster):
    c = begin(cluster, 2)
    write(c, "[global]\n" + SHARE + 'invalid users = root, @interns\nread list = "+auditors"\n')
    c.sh(1, f"groupadd -g 7001 interns; groupadd -g 7002 auditors; usermod -aG interns {smbd.USER}")
    warnings = [step for step in answer(c, 1, TAKE_OVER + " --dry-run")["plan"] if "restricts access" in step]
    assert [step.split()[3] for step in warnings] == ["root", "interns", "auditors"]
    ssh_allow(c)
    refuses(c, TAKE_OVER, f"group auditors restricts access, but {c.name(2)} lacks it")
    c.sh(2, "groupadd -g 7001 interns; groupadd -g 7002 auditors")
    refuses(c, TAKE_OVER, "group interns restricts access")
    c.sh(2, f"usermod -aG interns {smbd.USER}")
    assert "restricts access" not in str(answer(c, 1, TAKE_OVER + " --dry-run")["plan"])


def findings(c, k):
    """The text and fix of those about a take-over, by rule and section"""
    rules = "share-widened", "write-list-unused", "registry-copy", "restriction-lost"
    return {(one["rule"], re.search(r"\[(.*?)\]", one["text"])[1]): (one["text"], one["cure"])
            for one in json.loads(c.run(k, "cotdb check --json").stdout)["findings"] if one["rule"] in rules}


def fix(c, k, rule, section, which=0):
    c.sh(k, re.findall(r"net conf [^;,]*", findings(c, k)[rule, section][1])[which])


@pytest.mark.long
@pytest.mark.seconds(1500)
def test_check_finds_what_0_4_has_widened(cluster):
    old = release.old_release("0.4")
    c = begin(cluster, 2)
    write(c, RESTRICTED + f"""[on purpose]\npath = /clusterfs/share\nwrite list = {smbd.USER}
        [always]\npath = /clusterfs/share\nwrite list = {smbd.USER}\nread only = no
        [closed]\npath = /clusterfs/share\nvalid users = ,\n[top]\npath = /clusterfs\nveto files = "*.key"
        [each]\npath = /clusterfs/share\ninclude = /etc/samba/rights.%U\n[global]\nsmb encrypt = if_required\n""")
    users_add(c)
    for k in 1, 2:
        c.sandbox("install", f"node{k}", old)
    prepare_by_hand(c, TAKE_OVER)
    answer(c, 1, TAKE_OVER + " --yes")
    assert not is_denied(c, "public", "put /etc/hostname a", "%") and not is_denied(c, "payroll", "ls", INTERN)
    for k in 1, 2:
        c.standby(k, at=k, wait=True)
        c.sandbox("install", f"node{k}", release.new_release())
        c.online(k, at=k, wait=True)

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
    c.sh(2, findings(c, 2)["write-list-unused", "always"][1].split("otherwise ")[1].replace("SHARE", "always"))
    assert not findings(c, 1) and not findings(c, 2)
    assert "server smb encrypt = if_required" in c.sh(2, "net conf showshare global")
    expect_restricted(c)
