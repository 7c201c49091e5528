# SPDX-License-Identifier: GPL-3.0-or-later
"""Every node gives a user the same rights: setup, health and the addresses when the Unix accounts differ."""
import pytest

from fix_claims import tries
from operating import places
from setting_up import DISTRIBUTION_CONF, TAKE_OVER, accounts_mend, answer, begin, password_set, prepare_by_hand, \
    smbclient, smbd, ssh_allow, state, wait_problems, write

CONF = "[global]\n[office]\npath = /clusterfs/office\nread only = no\ninvalid users = @guests\n"
USERS = "useradd -M -N -u 2001 -G finance payroll; useradd -M -N -u 2002 -G trainees intern"
RIGHT = f"groupadd -g 3001 finance; groupadd -g 3002 trainees; groupadd -g 3003 guests; {USERS}"
SWAPPED = f"groupadd -g 3002 finance; groupadd -g 3001 trainees; groupadd -g 3003 guests; {USERS}"


def old_server(cluster, second):
    """Only its directory's owner keeps the file from the intern, and no share names that group"""
    c = begin(cluster, 2)
    c.sh(1, RIGHT + "; usermod -aG sudo intern")
    c.sh(2, second)
    write(c, CONF)
    c.sh(1, """set -e; mkdir -p /clusterfs/office/2026; install -d -m 2770 -g finance /clusterfs/office/2026/private
        echo salaries >/clusterfs/office/2026/private/list""")
    password_set(c, "payroll", "intern")
    return c


def readers(c, address):
    return [user for user in ("payroll", "intern") if
            "salaries" in smbclient(c, address, "get 2026/private/list -", "office", user + "%secret").stdout]


def expect_private(c, *addresses):
    assert [readers(c, address) for address in addresses] == [["payroll"]] * len(addresses)


def wait_addresses_on(c, k):
    c.wait(f"node{k} has both addresses", lambda: list(places(c).values()) == [c.name(k)] * 2, 40, 0.5)


@pytest.mark.seconds(500)
@tries("health/accounts-differ")
def test_other_ids(cluster):
    c = old_server(cluster, SWAPPED)
    ssh_allow(c)
    before = state(c)
    problems = answer(c, 1, TAKE_OVER + " --yes", 1)["problems"]
    assert state(c) == before and "finance" in str(problems) and "sudo" not in str(problems)
    assert accounts_mend(c, problems) == 1
    assert answer(c, 1, TAKE_OVER + " --yes")["health"]["code"] == 0
    expect_private(c, "10.77.0.1", "10.77.0.2")

    # The node that has changed is the wrong one, although it was the old server
    assert set(places(c).values()) == {c.name(1), c.name(2)}
    c.sh(1, "groupmod -g 3005 finance && groupmod -g 3001 trainees")
    assert readers(c, "10.77.0.1") == ["intern"]
    problem = wait_problems(c, 2, "accounts-differ")["accounts-differ"]
    assert problem["severity"] == "critical" and "finance" in problem["users"] and "finance" not in problem["detail"]
    wait_addresses_on(c, 2)
    expect_private(c, *smbd.ADDRESSES)

    c.standby(2, wait=True)
    wait_addresses_on(c, 1)
    assert "group finance" in wait_problems(c, 1, "accounts-differ", "node-standby")["accounts-differ"]["users"]
    assert accounts_mend(c, answer(c, 1, "cotdb setup --dry-run")["notes"]) == 0
    c.online(2, wait=True)
    wait_addresses_on(c, 2)
    assert accounts_mend(c, answer(c, 1, "cotdb setup --dry-run")["notes"]) == 1
    wait_problems(c, 1)
    expect_private(c, "10.77.0.1")


@pytest.mark.long
def test_a_systems_own_group_stays(cluster):
    c = old_server(cluster, RIGHT + "; groupmod -g 871 finance; groupadd -g 870 backups")
    c.sh(1, "groupmod -g 870 finance; chgrp finance /clusterfs/office/2026/private")
    ssh_allow(c)
    text, = answer(c, 1, TAKE_OVER + " --yes", 1)["problems"]
    assert "gid 870 belongs to backups" in text and "give finance a gid that is free on all nodes" in text
    for k in 1, 2:
        c.sh(k, "groupmod -g 3001 finance; chgrp finance /clusterfs/office/2026/private")
    answer(c, 1, TAKE_OVER + " --yes")
    expect_private(c, "10.77.0.1", "10.77.0.2")


@pytest.mark.long
@pytest.mark.seconds(600)
@tries("health/account-missing")
def test_without_ssh_and_day_two(cluster):
    c = old_server(cluster, "groupadd -g 3001 printing; useradd -M -N -u 2001 -G printing intern")
    prepare_by_hand(c, TAKE_OVER)
    problems = answer(c, 1, TAKE_OVER + " --yes", 1)["problems"]
    assert not places(c) and not c.sh(2, "ss -Htln sport = :445")
    assert accounts_mend(c, problems) == 1
    assert answer(c, 1, TAKE_OVER + " --yes")["health"]["code"] == 0
    expect_private(c, "10.77.0.1", "10.77.0.2")
    before = places(c)

    c.sh(1, "useradd -M -u 2003 -G finance late")
    password_set(c, "late")
    problem = wait_problems(c, 1, "account-missing", "settings-differ")["account-missing"]
    assert (problem["severity"], problem["nodes"]) == ("warning", [c.name(2)])
    c.sh(1, "net conf setparm global 'map to guest' 'bad user'; net conf setparm office 'guest ok' yes")
    assert smbclient(c, "10.77.0.2", "ls", "office", "late%secret").returncode == 0
    assert "map to guest" in wait_problems(c, 1, "accounts-differ", "settings-differ")["accounts-differ"]["detail"]
    assert accounts_mend(c, answer(c, 2, "cotdb setup --dry-run")["notes"]) == 1
    wait_problems(c, 1)

    c.sh(2, "gpasswd -a intern guests")
    assert "intern is in the group guests" in wait_problems(c, 1, "accounts-differ")["accounts-differ"]["users"]
    assert accounts_mend(c, answer(c, 1, "cotdb setup --share more=/clusterfs/more --yes", 1)["problems"]) == 1
    wait_problems(c, 1)
    assert places(c) == before, "users and members are added node by node, which moves nothing"

    # Ids may change, if they do on all nodes
    for k in 1, 2:
        c.sh(k, "usermod -u 2013 late")
    wait_problems(c, 1)
    c.sh(1, "net conf setparm global 'username map' /etc/samba/users; echo 'intern = boss' >/etc/samba/users")
    assert "username map" in wait_problems(c, 1, "settings-differ")["settings-differ"]["detail"]
    assert places(c) == before


@pytest.mark.long
@pytest.mark.seconds(900)
def test_a_node_that_is_added_later(cluster):
    c = old_server(cluster, RIGHT)
    c.sh(1, "gpasswd -a intern guests")
    c.sh(2, "gpasswd -a intern guests")
    prepare_by_hand(c, TAKE_OVER)
    answer(c, 1, TAKE_OVER + " --yes")
    cluster_conf = c.sh(2, "cat /etc/samba/smb.conf")

    def replace(conf):
        c.sh(2, "systemctl stop corosync; rm -rf /var/lib/pacemaker/cib/* /var/lib/cotdb/* /etc/samba/smb.conf*", 200)
        write(c, conf, k=2)
        c.sh(2, "gpasswd -d intern guests; systemctl start pacemaker")
        c.wait_active(2)

    replace(DISTRIBUTION_CONF)
    c.sh(2, "userdel payroll")
    for command in "cotdb setup --local --yes", "cotdb setup --yes":
        problems = answer(c, 2, command, 1)["problems"]
        assert c.sh(2, "cat /etc/samba/smb.conf") == DISTRIBUTION_CONF
    assert "payroll" in str(problems) and "guests" in str(problems) and accounts_mend(c, problems) == 1
    answer(c, 2, "cotdb setup --yes")
    expect_private(c, "10.77.0.2")

    # A node that is prepared in another way gets no address either
    replace(cluster_conf)
    assert "Unix accounts" in c.run(2, "cotdb wait-serving --timeout 40s", 100).stderr
    assert smbclient(c, "10.77.0.2", "ls", "office", "intern%secret").returncode == 0
    c.run(1, "cotdb addresses balance --yes", 200)
    c.sh(1, f"crm_resource --move -r p_ip1 --node {c.name(2)}; crm_resource --wait; crm_resource --clear -r p_ip1")
    assert set(places(c).values()) == {c.name(1)}
    c.sh(2, "gpasswd -a intern guests && cotdb wait-serving", 200)
    c.sh(1, "cotdb addresses balance --yes", 200)
    assert set(places(c).values()) == {c.name(1), c.name(2)}


def test_a_continued_line_of_the_username_map(cluster):
    """bob was boss on one node only, and health was OK"""
    c = cluster(2, "--samba", "--token", "3000")
    for k in 1, 2:
        c.sh(k, "useradd -MN -u 3001 boss; useradd -MN -u 3002 bob")
        c.sh(k, "groupadd -g 3001 managers; groupadd -g 3002 deputies")
    password_set(c, "boss", "bob")
    c.sh(1, "install -d -m 700 -o boss /clusterfs/share/boss; gpasswd -a bob deputies")
    for k in 1, 2:
        write(c, "boss = @managers \\ \r\n  @depu\\\n  ties\n", "/etc/samba/users", k)
        c.sh(k, "sed -i '1a username map = /etc/samba/users' /etc/samba/smb.conf")
    assert "bob is in the group deputies" in wait_problems(c, 1, "accounts-differ")["accounts-differ"]["users"]
    assert [smbclient(c, f"10.77.0.{k}", "ls boss/*", "share", "bob%secret").returncode for k in (1, 2)] == [0, 1]
