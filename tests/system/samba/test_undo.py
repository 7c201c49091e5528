# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup --undo` after a take-over: the server goes on alone with the cluster's users and shares."""
import re

import pytest

from setting_up import TAKE_OVER, answer, begin, health_problems, password_set, prepare_by_hand, refuses, \
    single_server, smbclient, smbd, ssh_allow, undo, write

CONF = """# the admin's own words
[global]
netbios name = OLD
private dir = /var/lib/samba/own
[office]
path = /clusterfs/share
[gone]
path = /clusterfs/share2
[printers]
printable = yes
path = /var/tmp
"""
USERS = "anna", "bert", "carl", "dora"


def old_server(c, k=1, conf=CONF):
    write(c, conf, k=k)
    c.sh(k, "mkdir -p /var/lib/samba/own")
    password_set(c, *USERS[:3], k=k)


def taken_over(cluster, conf=CONF):
    c = begin(cluster, 2)
    for k in 1, 2:
        c.sh(k, f"for user in {' '.join(USERS)}; do useradd -M $user; done")
    old_server(c, conf=conf)
    prepare_by_hand(c, TAKE_OVER)
    answer(c, 1, TAKE_OVER + " --yes")
    return c


def outcome(c, k, share, credentials):
    done = smbclient(c, f"10.77.0.{k}", "ls", share, credentials)
    return "ok" if done.returncode == 0 else re.search(r"NT_STATUS_(\w+)", done.stdout + done.stderr)[1]


def outcomes(c, k=1):
    logins = *(user + "%secret" for user in USERS), "bert%newer"
    return {(share, login): outcome(c, k, share, login) for share in ("office", "gone", "new") for login in logins}


def test_later_changes_stay(cluster):
    c = taken_over(cluster)
    password_set(c, "dora")
    password_set(c, "bert", password="newer")
    c.sh(1, """set -e; smbpasswd -x anna; net conf setparm office 'invalid users' carl; net conf delshare gone
        net conf addshare new /clusterfs/share3; net conf setparm new 'sync always' no
        sharesec new --replace "$(pdbedit -Lv dora | sed -n 's/^User SID: *//p'):DENIED/0/FULL,S-1-1-0:ALLOWED/0/FULL"
        net conf addshare named /clusterfs/share3; net conf setparm named 'invalid users' 'FILES\\bert'""")
    wanted = outcomes(c)
    assert set(wanted.values()) == {"ok", "LOGON_FAILURE", "ACCESS_DENIED", "BAD_NETWORK_NAME"}

    # It need not be run on the old server, which copies from its own disk after the cluster is gone
    plan = "\n".join(undo(c, 2)["plan"])
    assert re.search(r'"invalid users" of \[named\].*not carried back.*available = no', plan)
    assert "[gone] of the old smb.conf is left out" in plan and "if it was the old server" not in plan
    with single_server(c):
        assert outcomes(c) == wanted and outcome(c, 1, "named", "bert%newer") == "BAD_NETWORK_NAME"
    conf = c.sh(1, "cat /etc/samba/smb.conf")
    assert "netbios name = OLD" in conf and "[printers]" in conf and "cotdb" not in conf and "clustering" not in conf
    assert conf.count("sync always = no") == 1
    assert c.sh(1, "cat /etc/samba/smb.conf.before-undo") == CONF
    assert "anna" in c.sh(1, "pdbedit -L -b tdbsam:/var/lib/samba/own/passdb.tdb.before-undo")
    assert "cotdb" not in c.sh(1, "cibadmin --query --scope configuration")


@pytest.mark.long
@pytest.mark.seconds(600)
@pytest.mark.parametrize("how", ["standby", "ban"])
def test_an_old_server_that_has_missed_changes(cluster, how):
    c = taken_over(cluster)
    c.sh(1, "smbpasswd -x carl")
    if how == "standby":
        c.standby(1, at=2, wait=True)
        ssh_allow(c)
    else:
        c.sh(2, f"crm_resource --ban -r c_cotdb -N {c.name(1)}; crm_resource --wait", 200)
    c.sh(2, "smbpasswd -x anna")
    assert "may lack the latest users" in str(answer(c, 1, "cotdb setup --undo --dry-run")["plan"])
    answer(c, 2, "cotdb setup --undo --yes", 1 if how == "standby" else 0)
    assert "registry" not in c.sh(2, "cat /etc/samba/smb.conf")
    text, = answer(c, 1, "cotdb setup --local --undo --yes", 1)["problems"]
    assert "include = registry" in c.sh(1, "cat /etc/samba/smb.conf")

    # Neither that nor a damaged replica closes the way back
    c.sh(1, "cd /var/lib/cotdb/persistent; cp passdb.tdb.0 /run/whole; echo damaged >passdb.tdb.0")
    command = text.split("are deleted: ")[1] + " --yes"
    assert "to go back without copying anything" in c.run(1, command).stderr
    c.sh(1, "cp /run/whole /var/lib/cotdb/persistent/passdb.tdb.0 && " + command)
    assert c.sh(1, "pdbedit -L | cut -d: -f1 | sort").split() == ["anna", "bert"]
    assert c.sh(1, "cat /etc/samba/smb.conf") == CONF


@pytest.mark.long
@pytest.mark.seconds(600)
def test_an_old_server_that_cannot_be_asked(cluster):
    c = taken_over(cluster)
    warning = f"{c.name(1)}: if it was the old server, it keeps the cluster's smb.conf"
    c.standby(1, at=2, wait=True)
    assert warning in " ".join(answer(c, 2, "cotdb setup --undo --dry-run")["plan"])
    c.sandbox("stop", "node1")
    assert warning in " ".join(answer(c, 2, "cotdb setup --undo --dry-run")["plan"])


@pytest.mark.long
@pytest.mark.seconds(600)
def test_an_old_server_that_waits_for_a_database(cluster):
    c = taken_over(cluster)
    c.standby(1, at=2, wait=True)
    c.sh(2, "smbpasswd -x anna")
    c.standby(2, wait=True)
    c.online(1)
    c.wait("node1 is active without the newest users",
           lambda: "database-lost" in health_problems(c, 1) and c.run(1, "cotdb status").returncode == 0, 120, 1)
    plan = str(answer(c, 1, "cotdb setup --undo --dry-run")["plan"])
    assert "may lack the latest users" in plan and "copy the users" not in plan


@pytest.mark.long
@pytest.mark.seconds(600)
@pytest.mark.parametrize("case", ["behind", "newest", "no-ssh"])
def test_from_a_node_without_cotdb(cluster, case):
    c = taken_over(cluster)
    if case == "behind":
        c.standby(1, at=2, wait=True)
    c.sh(2, "smbpasswd -x anna")
    c.standby(2, wait=True)
    if case == "behind":
        c.online(1)
        c.wait("node1 is active without the newest users",
               lambda: "database-lost" in health_problems(c, 1) and c.run(1, "cotdb status").returncode == 0, 120, 1)
    if case != "no-ssh":
        ssh_allow(c)
    done = answer(c, 2, "cotdb setup --undo --yes", 1 if case == "behind" else 0)
    assert ("run this command there instead" in str(done["plan"])) == (case == "no-ssh")
    if case == "newest":
        assert c.sh(1, "pdbedit -L | cut -d: -f1 | sort").split() == ["bert", "carl"]
    else:
        assert "may lack the latest users" in answer(c, 1, "cotdb setup --local --undo --yes", 1)["problems"][0]
        assert "include = registry" in c.sh(1, "cat /etc/samba/smb.conf")


@pytest.mark.long
@pytest.mark.seconds(600)
def test_usershares_that_the_admin_has_turned_off(cluster):
    c = taken_over(cluster, CONF.replace("[office]", "usershare max shares = 5\n[office]"))
    c.sh(1, "net conf setparm global 'usershare max shares' 0")
    assert "usershares stay off" in str(undo(c)["plan"])
    assert c.sh(1, "testparm -s --parameter-name 'usershare max shares' 2>/dev/null").strip() == "0"


@pytest.mark.long
@pytest.mark.seconds(600)
def test_going_back_without_the_clusters_data(cluster):
    c = taken_over(cluster)
    c.sh(1, "smbpasswd -x anna; printf '[a]\\ncopy = none\\n' >>/etc/samba/smb.conf.before-cotdb")
    refuses(c, "cotdb setup --undo", "move /etc/samba/smb.conf.before-cotdb away, run this command again")
    c.sh(1, "mv /etc/samba/smb.conf.before-cotdb /run/old")
    undo(c)
    c.sh(1, "head -n -2 /run/old >/etc/samba/smb.conf")
    with single_server(c):
        assert outcome(c, 1, "office", "anna%secret") == "ok"


@pytest.mark.long
@pytest.mark.seconds(900)
@pytest.mark.parametrize("has_ssh", [True, False])
def test_a_pair_is_one_old_server(cluster, has_ssh):
    c = begin(cluster, 2, is_cloned=False)
    c.configure(f"location prefer p_fs 50: {c.name(1)}", wait=True)
    for k in 1, 2:
        c.sh(k, f"for user in {' '.join(USERS)}; do useradd -M $user; done")
        old_server(c, k)
    c.sh(2, "smbpasswd -d carl")
    write(c, "[global]\nusername map = /etc/samba/users\n[top]\npath = /clusterfs\nread only = no\n", "/run/more")
    for k in 1, 2:
        write(c, CONF + c.sh(1, "cat /run/more"), k=k)
        write(c, "anna = boss\n", "/etc/samba/users", k)
    if has_ssh:
        ssh_allow(c)
    else:
        prepare_by_hand(c, TAKE_OVER)
    text, = answer(c, 1, TAKE_OVER + " --yes", 1)["problems"]
    assert "differs" in text and "SID, users" in text and "smb.conf" not in text
    named = TAKE_OVER + " " + text.split(": add ")[1]
    assert f"give up the old server of {c.name(2)}" in str(answer(c, 1, named + " --dry-run")["plan"])
    refuses(c, f"{TAKE_OVER} --old-server {c.name(2)}", "run it on that node")

    if has_ssh:
        c.sh(1, f"tar -C /var/lib/samba -c own | ssh {c.name(2)} tar -C /var/lib/samba -x")
        assert "are one old server" in str(answer(c, 1, TAKE_OVER + " --yes")["plan"])
    else:
        answer(c, 1, named + " --yes")
    listing = smbclient(c, smbd.ADDRESSES[0], "ls", "top", "boss%secret").stdout
    assert "blocks available" in listing and ".cotdb" not in listing
    c.sh(1, "net conf delparm top 'veto files'; chmod 777 /clusterfs")
    assert "lock-exposed" in c.run(1, "cotdb check").stdout
    c.sh(1, "net conf setparm top 'veto files' /.cotdb/; smbpasswd -x bert")
    sid = c.sh(1, "net getlocalsid").split()[-1]
    undo(c)
    for k in 1, 2:
        assert c.sh(k, "pdbedit -L | cut -d: -f1 | sort").split() == ["anna", "carl"]
        assert c.sh(k, "net getlocalsid").split()[-1] == sid


@pytest.mark.long
@pytest.mark.seconds(600)
@pytest.mark.parametrize("private_dirs", [("one",), ("one", "one"), ("one", "two")], ids="-".join)
def test_users_on_the_shared_disk(cluster, private_dirs):
    c = begin(cluster, 2, is_cloned=False)

    def mount_on(k):
        c.sh(1, f"crm_resource --move -r {top} --node {c.name(k)}; crm_resource --wait; crm_resource --clear -r {top}",
             200)

    def users(k):
        return c.sh(k, "pdbedit -L | cut -d: -f1 | sort").split()

    c.sh(1, "crm_attribute --type rsc_defaults --name resource-stickiness --update 100")
    top = "p_fs"
    mount_on(1)
    for k in 1, 2:
        c.sh(k, "useradd -M anna; useradd -M bert")
    for k, name in enumerate(private_dirs, 1):
        write(c, CONF.replace("/var/lib/samba/own", "/clusterfs/" + name), k=k)
    c.sh(1, "mkdir /clusterfs/one")
    password_set(c, "anna", "bert")
    c.sh(1, "cp -a /clusterfs/one /clusterfs/two")
    prepare_by_hand(c, TAKE_OVER)
    answer(c, 1, f"{TAKE_OVER} --old-server {c.name(1)} --yes")
    c.sh(1, "smbpasswd -x anna")
    top = "g_files"
    mount_on(2)
    refuses(c, "cotdb setup --undo", "not mounted there")
    answer(c, 2, "cotdb setup --undo --yes")
    top = "p_fs"
    if len(private_dirs) == 1:
        refuses(c, "cotdb setup --local --undo", "move the mount there")
    else:
        assert users(2) == ["bert"]
        c.sh(2, "smbpasswd -x bert")
    mount_on(1)
    answer(c, 1, "cotdb setup --local --undo --yes")
    assert users(1) == ([] if private_dirs == ("one", "one") else ["bert"])
