# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup` on a cluster that it has made, or begun to make: it mends what is missing, and leaves the rest."""
import collections
import re
import time

import pytest

from fix_claims import tries
from setting_up import DISTRIBUTION_CONF, SETUP, answer, begin, expect_no_finding, expect_serves, expect_verified, \
    health_problems, killed_after_one_change, prepare_by_hand, refuses, share_add, smbclient, smbd, ssh_allow, state, \
    user_add
from operating import engines, places

pytestmark = pytest.mark.long
SETTLE = "crm_resource --wait"
PARTS = "cibadmin --query --scope resources; cibadmin --query --scope constraints; net conf list"


def set_up(cluster, command=SETUP, **options):
    c = begin(cluster, 2, **options)
    if options:
        c.configure(f"location prefer p_fs 50: {c.name(1)}", wait=True)
    ssh_allow(c)
    answer(c, 1, command + " --yes")
    user_add(c)
    return c


def made(c):
    """All that setup has made, in any order"""
    lines = c.sh(1, "crm configure show | grep -v last-lrm-refresh | tr -d '()\\\\'; net conf list || :").splitlines()
    return collections.Counter([word for line in lines for word in line.split()] + state(c)[1:])


def constraints(c):
    return re.findall(r'<rsc_\w+ [^>]*?\bid="([lo]_.*?)"', c.sh(1, "cibadmin --query --scope constraints"))


def delete(*ids):
    """As an admin does it. crmsh also takes a resource out of its constraints."""
    stops = "".join(f"crm_resource -r {one} --meta -p target-role -v Stopped; " for one in ids)
    return f"{stops}{SETTLE}; crm -F configure delete {' '.join(ids)}"


def expect_mended(c, damage, command=SETUP, k=1, is_verified=True):
    whole = made(c)
    c.sh(k, damage, 200)
    assert made(c) != whole, damage
    c.sh(1, SETTLE, 200)
    with_mount = 1 if c.run(1, "mountpoint /clusterfs").returncode == 0 else 2
    print(damage, *answer(c, with_mount, command + " --yes")["plan"], sep="\n    ")
    now = made(c)
    assert (now - whole, whole - now) == ({}, {}), damage
    if is_verified:
        expect_verified(c)


@pytest.mark.seconds(900)
def test_interrupted_after_each_step(cluster):
    c = begin(cluster, 2)
    ssh_allow(c)
    changes = []
    while change := killed_after_one_change(c, SETUP):
        assert change not in changes or "--patch" in change, "each run gets further"
        changes.append(change)
        assert SETUP in str(health_problems(c, 1)["setup-unfinished"])
        if "netbios name" in change:
            refuses(c, "cotdb setup", "unfinished; continue it with: " + SETUP)
    assert [change.split()[0] for change in changes] == \
        ["crm_attribute", "ssh", "mkdir", "mkdir", "cibadmin",
         *["net"] * (6 + ("getwd cache" in c.sh(1, "net conf list"))), "cibadmin"]
    assert "setup-unfinished" not in health_problems(c, 1)
    user_add(c)
    expect_verified(c, options="--failover --yes")
    expect_no_finding(c, 1)


@pytest.mark.seconds(1500)
def test_settings_and_constraints_taken_away(cluster):
    c = set_up(cluster)
    before = engines(c), places(c)
    for one in constraints(c):
        expect_mended(c, f"cibadmin --delete --xpath '//constraints/*[@id=\"{one}\"]'", "cotdb setup")
    expect_mended(c, "crm_attribute --name transition-delay --delete")
    expect_mended(c, "crm_resource -r p_ip1 --meta -d cotdb-managed; crm_resource -r p_smbd --meta -d cotdb-managed")
    expect_mended(c, "net conf delshare projects")
    expect_mended(c, "net conf delparm projects path")
    expect_mended(c, "rm -r /clusterfs/projects")
    expect_mended(c, "net conf delparm global clustering; net conf delparm global 'netbios name'")
    assert (engines(c), places(c)) == before, "nothing has restarted or moved"
    expect_mended(c, "rm /etc/samba/smb.conf")
    expect_mended(c, "cp /etc/samba/smb.conf.before-cotdb /etc/samba/smb.conf", k=2)

    whole = made(c)
    c.sh(1, "net conf delparm global 'vfs objects'; net conf delparm global fileid:algorithm")
    done = answer(c, 1, SETUP + " --dry-run")
    assert not done["changed"] and "must not change while smbd runs" in done["kept"][0]
    c.stop_resource("c_smbd", wait=True)
    assert "[global] vfs objects = fileid; fileid:algorithm = fsname" in c.run(1, SETUP + " --yes", 200).stdout
    c.sh(1, f"crm_resource -r c_smbd --meta -d target-role; {SETTLE}", 120)
    answer(c, 1, SETUP)
    assert made(c) == whole
    expect_verified(c, options="--failover --yes")


@pytest.mark.seconds(1500)
@pytest.mark.parametrize("is_pair", [False, True])
def test_resources_taken_away(cluster, is_pair):
    c = set_up(cluster, is_cloned=False) if is_pair else set_up(cluster)
    # In a group, the first address would come back as a later one, and those have another failure-timeout
    expect_mended(c, delete("p_ip2" if is_pair else "p_ip1"))
    expect_mended(c, delete("p_ip2", "p_ip1"))
    expect_mended(c, delete("p_smbd") if is_pair else delete("c_smbd", "p_smbd"), "cotdb setup")
    expect_mended(c, delete("c_cotdb", "p_cotdb"))
    if is_pair:
        expect_mended(c, delete("g_files"))
        for one in constraints(c):
            expect_mended(c, f"cibadmin --delete --xpath '//constraints/*[@id=\"{one}\"]'", "cotdb setup")
    expect_no_finding(c, 1)


@pytest.mark.seconds(900)
def test_an_interrupted_repair_keeps_the_admins_settings(cluster):
    c = set_up(cluster)
    c.sh(1, delete("c_smbd", "p_smbd"), 200)
    c.sh(1, "net conf setparm global 'vfs objects' acl_xattr; net conf setparm projects 'read only' yes")
    registry = c.sh(1, "net conf list")
    while killed_after_one_change(c, "cotdb setup"):
        pass
    assert c.sh(1, "net conf list") == registry
    assert smbclient(c, smbd.ADDRESSES[0], "ls").returncode == 0

    more = "cotdb setup --share more=/clusterfs/more"
    assert "crm_attribute" in killed_after_one_change(c, more)
    plan = answer(c, 1, "cotdb setup --yes")["plan"]
    assert plan == ["give up whatever else the interrupted command was to do: " + more]

    c.sh(1, """set -e; net conf delparm projects fileid:nolock_paths; touch /clusterfs/a.key
        net conf setparm global 'veto files' '"*.key"'""")
    answer(c, 1, "cotdb setup --share all=/clusterfs --yes")
    listing = smbclient(c, smbd.ADDRESSES[0], "ls", "all").stdout
    assert "projects" in listing and ".cotdb" not in listing and "a.key" not in listing
    assert c.sh(1, "stat -c %U:%a /clusterfs/.cotdb") == "root:700\n"
    assert "lock-exposed" not in c.sh(1, "chmod 777 /clusterfs && cotdb check")


@pytest.mark.seconds(600)
def test_a_pair_with_a_second_filesystem(cluster):
    c = set_up(cluster, is_cloned=False)
    for k in 1, 2:
        c.sh(k, "mkdir -p /run/second /run/clusterfs/second")
    c.sh(1, f"""set -e; echo 'primitive p_second Filesystem params device=/run/clusterfs/second directory=/run/second \
        fstype=none options=bind force_clones=true\nclone c_second p_second' | crm -F configure load update -
        net conf delshare projects; {share_add("a", "/run/second")}; {share_add("b", "/clusterfs/projects")}
        {SETTLE}""")
    done = answer(c, 1, "cotdb setup --yes")
    assert not done["kept"] and not done["plan"]
    expect_mended(c, "cibadmin --delete --xpath '//*[@id=\"l_storage_cotdb\"]'", "cotdb setup", is_verified=False)

    # smbd cannot start on node1. The admin prefers that node, so all returns there when the failure is cleared.
    c.sh(1, f"""set -e; crm resource meta p_smbd delete failure-timeout; crm resource stop p_smbd; {SETTLE}
        crm configure location best g_files 5000: {c.name(1)}; cp /etc/samba/smb.conf.before-cotdb /etc/samba/smb.conf
        crm resource start p_smbd; {SETTLE}""", 300)
    assert set(places(c).values()) == {c.name(2)}
    plan = answer(c, 2, "cotdb setup --dry-run")["plan"]
    assert f"Pacemaker: as a result, move p_fs, which runs on {c.name(2)}" in plan


@pytest.mark.seconds(900)
def test_what_is_the_admins_stays(cluster):
    c = begin(cluster, 2)
    ssh_allow(c)
    other = "crm configure primitive {} IPaddr2 params ip={} cidr_netmask=24 meta resource-stickiness=100; " + SETTLE
    c.sh(1, other.format("p_ip1", "10.77.0.160"))
    answer(c, 1, SETUP + " --yes")
    user_add(c)
    c.sh(1, other.format("p_ip9", "10.77.0.161"))
    refuses(c, "cotdb setup --address 10.77.0.161", "the resource p_ip9 has it")
    others = "crm_resource -QW -r p_ip1; crm_resource -QW -r p_ip9"
    where = c.sh(1, others)

    c.stop_resource("c_cotdb", wait=True)
    c.set_parameter("p_cotdb", "recovery_lock", "/clusterfs/mine")
    c.set_monitor("p_smbd", "timeout", "45s")
    c.sh(1, """set -e; crm -F configure rename p_ip2 vip; crm -F configure rename p_smbd samba
        crm -F configure rename c_smbd samba-clone
        cibadmin --modify --xml-text '<rsc_colocation id="l_ip_apart" score="-7"/>'""", 300)
    refuses(c, SETUP, "cotdb is stopped")
    c.start_resource("c_cotdb", wait=True)
    c.sh(1, """set -e
        cibadmin --replace --xml-text '<rsc_order id="o_ips" kind="Optional" first="vip" then="samba-clone"/>'
        net conf setparm projects 'read only' yes; sed -i 1d /etc/samba/smb.conf""", 200)
    done = answer(c, 1, SETUP + " --yes")
    assert [step for step in done["plan"] if "update the constraints" not in step] == []
    for kept in "p_cotdb has recovery_lock=/clusterfs/mine", "samba has its own monitor", "constraint l_ip_apart", \
            "constraint o_ips", "[projects] read only = yes", "your changes to /etc/samba/smb.conf":
        assert kept in "\n".join(done["kept"])
    assert "smbd-samba" in c.sh(1, PARTS) and "smbd-p_smbd" not in c.sh(1, PARTS)
    theirs = c.sh(1, PARTS)
    assert not answer(c, 1, SETUP)["changed"] and c.sh(1, PARTS) == theirs
    assert "ACCESS_DENIED" in smbclient(c, smbd.ADDRESSES[0], "put /etc/hostname a").stdout

    before = places(c)
    answer(c, 1, "cotdb setup --share more=/clusterfs/more --yes")
    answer(c, 1, "cotdb setup --address 10.77.0.203 --yes")
    expect_serves(c, *smbd.ADDRESSES, "10.77.0.203", share="more")
    assert before.items() < places(c).items()

    answer(c, 1, "cotdb setup --undo --yes")
    assert c.sh(1, others) == where and not re.search("cotdb|samba|vip", state(c)[0]) and not places(c)


def smbd_unit_inactive(c, k):
    """The sandbox's systemctl takes any smbd for an active unit, even the `smbd -b` that cotdb-check runs"""
    c.sh(k, """set -e; sed '1a [ "$*" != "is-active smbd" ] || { echo inactive; exit 3; }' /usr/bin/systemctl >/run/ctl
        chmod +x /run/ctl; mount --bind /run/ctl /usr/bin/systemctl""")


@pytest.mark.seconds(900)
def test_a_node_is_replaced(cluster):
    c = begin(cluster, 2)
    smbd_unit_inactive(c, 2)
    prepare_by_hand(c)
    answer(c, 1, SETUP + " --yes")
    user_add(c)

    def replace():
        c.sh(2, "systemctl stop corosync; rm -rf /var/lib/pacemaker/cib/* /var/lib/cotdb/* /etc/samba/smb.conf*", 200)
        c.sh(2, f"printf '{DISTRIBUTION_CONF}' >/etc/samba/smb.conf")
        assert f"{c.name(2)} is offline" in str(answer(c, 1, "cotdb setup --dry-run")["notes"])
        assert "p_smbd has failed there" in c.run(2, "systemctl start pacemaker; cotdb wait-serving", 300).stderr

    def expect_whole():
        c.sh(1, f"cotdb wait-serving {c.name(2)}", 300)
        assert not answer(c, 1, "cotdb setup")["changed"]
        expect_verified(c)

    replace()
    assert answer(c, 1, "cotdb setup --yes", 1)["by_hand"] == {"nodes": [c.name(2)], "command": "cotdb setup --local"}
    c.sh(2, "cotdb setup --local --yes")
    expect_whole()
    replace()
    answer(c, 2, "cotdb setup --yes")
    expect_whole()
    replace()
    ssh_allow(c)
    assert answer(c, 1, SETUP + " --yes")["changed"]
    expect_whole()


@pytest.mark.seconds(600)
def test_a_filesystem_of_an_earlier_cluster(cluster):
    c = set_up(cluster)
    answer(c, 1, "cotdb setup --undo --yes")
    for k in 1, 2:
        c.sh(k, "rm -rf /var/lib/cotdb/*")
    c.sh(1, "touch /clusterfs/.cotdb.lock")
    assert "with the lock /clusterfs/.cotdb/lock" in str(answer(c, 1, SETUP + " --dry-run")["plan"])
    c.sh(1, "mv /clusterfs/.cotdb/lock /clusterfs/.cotdb.lock && rmdir /clusterfs/.cotdb")      # as release 0.4 has it
    assert "run cotdb accept-loss" in answer(c, 1, SETUP + " --yes", 1)["error"]["text"]
    c.sh(1, "cotdb accept-loss --yes")
    assert not answer(c, 1, SETUP + " --yes")["kept"]
    user_add(c)
    expect_mended(c, delete("c_cotdb", "p_cotdb"))
    c.sh(1, "test ! -e /clusterfs/.cotdb && net conf delparm projects fileid:nolock_paths")
    assert "veto files = /.cotdb.lock/" in str(answer(c, 1, "cotdb setup --share all=/clusterfs --dry-run")["plan"])


@tries("check/address-waits")
def test_the_start_order_of_release_0_5_is_replaced(cluster):
    c = set_up(cluster)
    today = c.sh(1, PARTS)
    c.sh(1, """crm configure load update - <<'END'
order o_ips Optional: c_smbd ( p_ip1 p_ip2 )
END""", 200)
    c.delete("l_ip1_ready", "l_ip2_ready")

    # The agent of release 0.1 sets no node attribute, so the rules would take the addresses from its node
    c.sh(2, "crm_resource -r p_smbd --meta --set-parameter maintenance -v true; " + SETTLE, 200)
    c.sh(2, "attrd_updater --name smbd-p_smbd --delete")
    c.wait("the CIB has lost it", lambda: c.sh(1, "cibadmin --query --scope status").count('name="smbd-p_smbd"') == 1,
           10, 0.5)
    assert "constraint" not in str(answer(c, 1, "cotdb setup --dry-run")["plan"])
    c.sh(2, "attrd_updater --name smbd-p_smbd --update 1; "
            "crm_resource -r p_smbd --meta --delete-parameter maintenance; " + SETTLE, 200)

    (found,) = answer(c, 1, "cotdb check")["findings"]
    assert (found["rule"], found["cure"]) == ("address-waits", "cotdb setup")
    history = f"{SETTLE}; cibadmin --query --scope status | grep -o 'call-id=\"[0-9]*\"' | sort"
    before = c.sh(1, history, 200)
    done = answer(c, 1, found["cure"] + " --yes")
    assert done["plan"] == ["Pacemaker: add the constraints l_ip1_ready, l_ip2_ready",
                            "Pacemaker: update the constraints o_ips"] and not done["kept"]
    assert c.sh(1, history, 200) == before, "Pacemaker has done nothing"
    assert sorted(c.sh(1, PARTS).splitlines()) == sorted(today.splitlines())
    expect_no_finding(c, 1)


@pytest.mark.seconds(600)
def test_it_changes_a_cluster_as_the_other_commands_do(cluster):
    c = begin(cluster, 2)
    prepare_by_hand(c)
    answer(c, 1, SETUP + " --yes")
    before = c.sh(1, PARTS)

    hold = f"cotdb-temporary-{int(time.time()) + 600}-1-0"
    c.configure(f"location {hold} p_ip1 0: {c.name(1)}")
    for command in "cotdb setup --address 10.77.0.203", "cotdb setup --undo":
        refuses(c, command, "another cotdb command is at work")
    assert answer(c, 1, "cotdb setup --yes")["plan"] == []
    c.delete(hold)

    c.sh(1, "ip link add pub0 type veth peer name cable && ip link set pub0 up && ip link set cable up")
    failed = answer(c, 1, "cotdb setup --address 10.78.0.1/24 --interface pub0 --yes", 1)
    assert f"{c.name(2)} has no interface pub0" in failed["error"]["text"]
    assert sorted(c.sh(1, PARTS).splitlines()) == sorted(before.splitlines())
    assert "setup-unfinished" not in health_problems(c, 1)
    answer(c, 1, "cotdb setup --address 10.77.0.203 --yes")
    expect_no_finding(c, 1)
