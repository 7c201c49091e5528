# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup --take-over` with the distributions' smb.conf, with DFS proxies, and with shares that were copied."""
import re
import sys

import pytest

from harness import SOURCE, build
from setting_up import TAKE_OVER, answer, begin, password_set, prepare_by_hand, single_server, \
    smbclient, smbd, undo, write

sys.path.append(SOURCE + "/tests/system/docs")
import page     # noqa: E402

# The settings that RHEL, Fedora and SUSE ship between them
STOCK = r"""[global]
workgroup = SAMBA
security = user
passdb backend = tdbsam
printing = cups
printcap name = cups
printcap cache time = 750
load printers = yes
cups options = raw
map to guest = Bad User
include = /etc/samba/usershares.conf
logon path = \\%L\profiles\.msprofile
logon home = \\%L\%U\.9xprofile
logon drive = P:
usershare allow guests = Yes
[homes]
valid users = %S, %D%w%S
browsable = No
read only = No
inherit acls = Yes
[profiles]
path = %H
read only = No
create mask = 0600
[printers]
path = /var/tmp
printable = Yes
[print$]
path = /var/lib/samba/drivers
write list = @printadmin root
force group = @printadmin
"""
OWN = "[annas]\npath = /clusterfs/home/anna\nvalid users = anna\n"
PROXIES = r"""[moved]
msdfs root = yes
msdfs proxy = \10.77.0.1\annas
[with-path]
path = /var/tmp
msdfs root = yes
msdfs proxy = \10.77.0.1\annas
"""
AS_ROOT = "-s /dev/null -U root%secret //10.77.0.1/office"
LOST = "may have lost Windows ACLs"


def users_add(c):
    for k in range(1, c.n + 1):
        c.sh(k, "mkdir -p /clusterfs/home; useradd -M -b /clusterfs/home -u 5001 anna; "
                "useradd -M -b /clusterfs/home -u 5002 bert")
    c.sh(1, "cd /clusterfs/home; install -d -o anna anna; install -d -o bert bert; echo hers >anna/file")
    password_set(c, "anna", "bert")


def readers(c, address, share, file="file"):
    said = {user: smbclient(c, address, f"get {file} -", share, user + "%secret").stdout for user in ("anna", "bert")}
    assert all("hers" in text or "ACCESS_DENIED" in text for text in said.values()), said
    return [user for user, text in said.items() if "hers" in text]


def expect_only_anna(c, address):
    for share in "anna", "moved", "with-path":
        assert readers(c, address, share) == ["anna"], share


@pytest.mark.long
def test_stock_conf_and_proxies(cluster):
    c = begin(cluster, 2)
    write(c, STOCK + PROXIES + OWN)
    users_add(c)
    with single_server(c):
        expect_only_anna(c, "10.77.0.1")
    prepare_by_hand(c, TAKE_OVER)
    assert answer(c, 1, TAKE_OVER + " --yes")["health"]["code"] == 0
    for k in 1, 2:
        expect_only_anna(c, f"10.77.0.{k}")
    assert c.sh(1, "cotdb check").endswith("0 errors, 0 warnings\n")
    assert not answer(c, 1, TAKE_OVER)["changed"]

    # After a change, --undo writes a new smb.conf, and closes each share that would mean something else there
    c.sh(1, "net conf addshare each '/clusterfs/home/%D'")
    closed = [line for line in undo(c)["plan"] if "available = no" in line]
    assert len(closed) == 1 and '"path" of [each]' in closed[0], closed
    with single_server(c):
        expect_only_anna(c, "10.77.0.1")


def test_where_the_domain_variable_is_refused(cluster):
    """For a server's own users, %D stays its old name. So after a change of name, [excluded] would admit bob."""
    c = begin(cluster, 1)
    shares = {"stock": "valid users = %S, %D%w%S", "alone": "valid users = %D%w%S",
              "excluded": "invalid users = %S %D\\bob", "each": "path = /clusterfs/share/%D/%U",
              "host": "valid users = %h"}
    for settings, refused in [("netbios name = OLD", ["alone", "excluded", "each", "host"]),
                              ("netbios name = files", ["host"]),
                              ("netbios name = OLD\nsecurity = domain\nworkgroup = OFFICE", ["excluded", "host"])]:
        write(c, f"[global]\n{settings}\n" + "".join(f"[{name}]\npath = /clusterfs/share\n{line}\n"
                                                     for name, line in shares.items()))
        problems = answer(c, 1, TAKE_OVER + " --dry-run", 1)["problems"]
        assert re.findall(r"\[(\w+)\] has .*depends on the server's name", "\n".join(problems)) == refused


def warnings(c):
    return [line for line in answer(c, 1, TAKE_OVER + " --dry-run")["plan"] if line.startswith("Warning")]


def test_copy_keeps_windows_acls(cluster):
    build.packages("rsync")
    c = begin(cluster, 1)
    conf = "[global]\nvfs objects = acl_xattr\nacl_xattr:ignore system acls = yes\n" \
           "[office]\npath = {}/samba/office\nread only = no\nadmin users = root\n"
    write(c, conf.format("/srv"))
    users_add(c)
    password_set(c, "root")
    c.sh(1, "mount -t tmpfs none /srv && mkdir -p -m 777 /srv/samba/office")
    with single_server(c):
        c.sh(1, f"smbclient {AS_ROOT} -c 'mkdir payroll; put /clusterfs/home/anna/file payroll/file'")
        for name in "payroll", "payroll/file":
            c.sh(1, f"smbcacls {AS_ROOT} {name} --set ACL:anna:ALLOWED/0/FULL")
        assert readers(c, "10.77.0.1", "office", "payroll/file") == ["anna"]
    write(c, conf.format("/clusterfs"))

    c.sh(1, "rsync -a /srv/samba/ /clusterfs/samba/")
    with single_server(c):
        assert readers(c, "10.77.0.1", "office", "payroll/file") == ["anna", "bert"]
        c.sh(1, f"smbclient {AS_ROOT} -c 'mkdir newer' && smbcacls {AS_ROOT} newer --set ACL:bert:ALLOWED/0/FULL")
    warning, = warnings(c)
    assert LOST in warning and warning.endswith("[office] (2 of 3 examined)")

    command, = [line for block in page.blocks(page.read("doc/takeover.md")) for line in block if "rsync" in line]
    c.sh(1, command)
    assert warnings(c) == []
    c.wait("its workers have ended", lambda: c.fails(1, "pidof samba-dcerpcd rpcd_lsad rpcd_classic"), 30, 0.2)
    answer(c, 1, TAKE_OVER + " --yes")
    assert readers(c, smbd.ADDRESSES[0], "office", "payroll/file") == ["anna"]


def test_each_kind_of_acl_is_recognized(cluster):
    c = begin(cluster, 1)
    kinds = {"named": "acl_xattr\nacl_xattr:security_acl_name = user.acl", "ndr": "nfs4acl_xattr", "posix": "catia"}
    write(c, "".join(f"[{name}]\npath = /clusterfs/{name}\nread only = no\nvfs objects = {modules}\n"
                     for name, modules in kinds.items()))
    for name, attribute in zip(kinds, ["user.acl", "security.nfs4acl_ndr", "user.other"]):
        c.sh(1, f"""mkdir /clusterfs/{name} && cd /clusterfs/{name} && touch file &&
            python3 -c 'import os; os.setxattr("file", "{attribute}", b"x")'""")
    assert warnings(c) == []
    c.sh(1, f"cd /clusterfs; for name in {' '.join(kinds)}; do cp $name/file copy; mv copy $name/file; done")
    c.sh(1, "cd /clusterfs/ndr; seq 1000 | xargs touch")
    warning, = warnings(c)
    assert LOST in warning and "[named] (1 of 1 examined), [ndr] (" in warning and "[posix]" not in warning
    assert int(warning.split()[-2]) <= 200


@pytest.mark.long
def test_slow_filesystem_is_not_passed_over(cluster):
    build.packages("strace")
    c = begin(cluster, 1)
    write(c, "[slow]\npath = /clusterfs/share\nvfs objects = acl_xattr\n")
    c.sh(1, "cd /clusterfs/share; seq 100 | xargs touch")
    delay = "strace -f --seccomp-bpf -o /dev/null -e trace=lgetxattr -e inject=lgetxattr:delay_enter=1s "
    assert answer(c, 1, delay + TAKE_OVER + " --dry-run")["plan"].count(
        "Warning: the filesystem is too slow to check for lost Windows ACLs in [slow]") == 1
