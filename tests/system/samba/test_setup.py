# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup`: from a Pacemaker cluster to a share, and back."""
import shlex

import pytest

from fix_claims import tries
from setting_up import DISTRIBUTION_CONF, SETUP, answer, begin, expect_no_finding, expect_serves, expect_verified, \
    prepare_by_hand, refuses, smbclient, smbd, ssh_allow, state, undo, user_add

LISTENERS = "ss -Htln sport = :445"
DEVICE = shlex.quote("//primitive[@class='stonith']")
MODULES = "$(smbd -b | sed -n 's/^ *MODULESDIR: //p')/vfs"


def stops_before_writing(c, command, text):
    """For what setup sees only when cotdb runs"""
    assert text in answer(c, 1, command + " --yes", 1)["error"]["text"]
    assert not c.sh(1, LISTENERS)


@tries("check/no-resource")
def test_a_share_serves(cluster):
    c = begin(cluster, 2)
    assert "run cotdb setup" in c.run(1, "cotdb check").stdout
    assert "needs --name, --share and --address" in answer(c, 1, "cotdb setup --name FILES", 2)["error"]["text"]
    prepare_by_hand(c)
    said = c.sh(1, f"PATH=/usr/bin:/bin /usr/sbin/{SETUP} --yes", 280)      # as after a plain su
    print(said)
    assert "Next: " in said
    user_add(c)
    expect_serves(c, *smbd.ADDRESSES)
    expect_no_finding(c, 1)
    again = answer(c, 2, "cotdb setup")
    assert not again["changed"] and not again["kept"] and "by_hand" not in again


@pytest.mark.long
@pytest.mark.seconds(600)
def test_what_is_wrong_changes_nothing(cluster):
    c = begin(cluster, 2)
    refuses(c, f"{SETUP} --address {c.sh(2, 'hostname -i').strip()}", "is in use: .* answers for it on eth0")
    refuses(c, f"{SETUP} --address {c.sh(1, 'hostname -i').strip()}", "is in use: this node has it")
    refuses(c, SETUP + " --address 10.77.9.1", "10.77.9.1 is outside every subnet")
    refuses(c, SETUP + " --address 10.77.0.203/16", "does not match the subnet")
    refuses(c, SETUP + " --address 10.77.0.255", "broadcast address")
    for k in 1, 2:
        c.sh(k, f"ip address add fd77::{k}/64 dev eth0 nodad")
    refuses(c, SETUP + " --address fd77::2-3", "fd77::2 is in use: another machine")
    refuses(c, SETUP + " --share b=/var/lib/b", "/var/lib/b is on a local filesystem")
    refuses(c, SETUP + " --share b=/clusterfs/../tmp", "is on a local filesystem")
    c.sh(1, "touch /clusterfs/file")
    refuses(c, SETUP + " --share b=/clusterfs/file", "Not a directory")
    refuses(c, SETUP + " --voter nobody", "no such node")

    for change, back, text in (
            ("crm_attribute -n stonith-enabled -v false", "crm_attribute -n stonith-enabled -v true", "fencing is off"),
            (f"cibadmin --query --xpath {DEVICE} >/run/device && cibadmin --delete --xpath {DEVICE}",
             "cibadmin --create --scope resources -x /run/device", "there is no fencing device"),
            (f"mount -t tmpfs none {MODULES}", f"umount {MODULES}", "lacks Samba's module fileid; install"),
            (f"install -d -m 700 -o {smbd.USER} /clusterfs/.cotdb", "rmdir /clusterfs/.cotdb", "a directory of root's"),
            ("ln -s file /clusterfs/.cotdb.lock", "rm /clusterfs/.cotdb.lock", "a regular file of root's"),
            (f"install -o {smbd.USER} /dev/null /clusterfs/.cotdb.lock", "rm /clusterfs/.cotdb.lock", "file of root's"),
            (f"crm_standby -N {c.name(2)} -v on", f"crm_standby -N {c.name(2)} -D", "on standby"),
            ("crm configure primitive c_smbd ocf:pacemaker:Dummy meta target-role=Stopped",
             "crm -F configure delete c_smbd", "has a c_smbd already"),
            ("crm -F configure primitive old ocf:heartbeat:CTDB meta target-role=Stopped",
             "crm -F configure delete old", "runs ctdbd; use cotdb migrate"),
            ("mkdir /var/lib/ctdb/persistent; touch /var/lib/ctdb/persistent/passdb.tdb.0",
             "rm -r /var/lib/ctdb/persistent", "databases of ctdbd.*use cotdb migrate"),
            ("printf '[old]\\npath = /srv\\n' >>/etc/samba/smb.conf", "sed -i '/old/,$d' /etc/samba/smb.conf",
             r"file server already, with the share \[old\]"),
            (f"printf 'a\\na\\n' | smbpasswd -s -a {smbd.USER}", f"smbpasswd -x {smbd.USER}",
             "file server already, with the user " + smbd.USER)):
        c.sh(1, change)
        refuses(c, SETUP, text)
        c.sh(1, back)

    c.sh(2, "crm_resource --wait && ip link add other type veth && ip address add 10.77.0.205/29 dev other")
    c.sh(2, SETUP.replace("/24", "") + " --local --yes")
    refuses(c, SETUP, 'must be the same on all nodes.*eth0".*other"')
    c.sh(2, "ip link delete other && " + SETUP + " --local")
    before = state(c)
    assert "add --yes" in c.run(1, SETUP).stderr
    assert state(c) == before


@pytest.mark.long
@pytest.mark.seconds(900)
def test_interrupted_repeated_and_undone(cluster):
    name, path = "Büro & 'Co' $(id) #1", "/clusterfs/a b/<c>;#='$(id)&"
    odd = SETUP.replace("--share", f"--share {shlex.quote(f'{name}={path}')} --share")
    c = begin(cluster, 2)
    before = state(c)
    prepare_by_hand(c, odd)
    assert "run this command again to continue" in answer(c, 1, odd + " --yes --timeout 1ms", 4)["error"]["text"]
    c.wait_active()
    c.sh(1, "crm_resource --wait")
    assert not c.sh(1, LISTENERS)

    done = answer(c, 2, odd + " --yes")
    assert done["changed"] and done["health"]["code"] == 0
    user_add(c)
    expect_serves(c, *smbd.ADDRESSES, share=name)
    c.sh(2, "test -f " + shlex.quote(path + "/hello"))
    expect_no_finding(c, 1, 2)
    assert c.sh(2, "net conf getparm projects fileid:nolock_paths") == ".\n"
    c.sh(1, "cotdb verify -A /run/login --failover --yes", 300)

    c.sh(1, "net conf setparm projects comment mine")
    complete = state(c), c.sh(1, "net conf list")
    assert not answer(c, 1, odd)["changed"]
    refuses(c, odd + " --name OTHER", "set up as FILES already.*Rename the cluster")
    assert answer(c, 1, odd + " --address 10.77.0.203 --dry-run")["changed"]
    refuses(c, SETUP.replace("/projects", "/other"), "has the path /clusterfs/projects already")
    assert (state(c), c.sh(1, "net conf list")) == complete
    answer(c, 1, odd + " --share inner=/clusterfs/projects/inner --yes")
    assert "nolock" not in c.sh(2, "net conf showshare inner")
    expect_serves(c, *smbd.ADDRESSES, share="inner")

    outer = SETUP + " --share all=/clusterfs"
    refuses(c, outer, r"nolock_paths unsafe for the root of \[projects\]")
    for share in name, "projects":
        c.sh(1, f"net conf delparm {shlex.quote(share)} fileid:nolock_paths")
    c.sh(1, "net conf setparm global 'veto files' /secret && touch /clusterfs/secret && test -f /clusterfs/.cotdb/lock")
    answer(c, 1, outer + " --yes")
    listing = smbclient(c, smbd.ADDRESSES[0], "ls", "all").stdout
    assert "projects" in listing and ".cotdb" not in listing and "secret" not in listing

    c.sh(1, "mkdir /run/clusterfs/second && net conf delparm all fileid:nolock_paths")
    for k in 1, 2:
        c.sh(k, "mkdir -p /run/second")
    c.configure("primitive p_second ocf:heartbeat:Filesystem params device=/run/clusterfs/second directory=/run/second "
                "fstype=none options=bind force_clones=true", "clone c_second p_second meta interleave=true", wait=True)
    second = SETUP.replace("projects=/clusterfs/projects", "second=/run/second/a")
    refuses(c, second, "smbd does not depend on p_second")
    c.configure("order o_second Mandatory: c_second c_smbd")
    assert answer(c, 1, second + " --dry-run")["changed"]

    both = f'<rsc_location id="l_both" rsc-pattern="^(c_cotdb|c_second)$" score="1" node="{c.name(1)}"/>'
    c.sh(1, "cibadmin --create --scope constraints --xml-text " + shlex.quote(both))
    c.sh(1, "net conf setparm global 'vfs objects' acl_xattr")
    registry = c.sh(1, "net conf list")
    refuses(c, "cotdb setup --undo --local", "Pacemaker still has cotdb", 2)
    assert "The constraint l_both stays, because it also applies to c_second." in undo(c)["notes"]
    c.stop_resource("c_second", wait=True)
    c.sh(1, """set -e; cibadmin --query | grep l_both
        cibadmin --delete-all --force --xpath '/cib/configuration/*/*[@id="l_both" or @id="c_second"]'""")
    for k in 1, 2:
        assert c.sh(k, "ls /etc/samba; cat /etc/samba/smb.conf") == "smb.conf\n" + DISTRIBUTION_CONF
        assert not c.sh(k, LISTENERS) and not c.daemon(k) and "10.77.0.20" not in c.sh(k, "ip address")
    assert state(c)[0].partition("<resources")[2] == before[0].partition("<resources")[2]
    assert not answer(c, 1, "cotdb setup --undo")["changed"]

    prepare_by_hand(c)
    stops_before_writing(c, SETUP + " --name OTHER", "earlier setup as FILES")
    assert c.sh(1, "net conf list") == registry
    c.sh(1, "net conf setparm global realm AD.EXAMPLE.COM && net conf setparm global security ads")
    stops_before_writing(c, SETUP, "earlier setup for the domain AD.EXAMPLE.COM")
    c.sh(1, "net conf delparm global security && net conf delparm global realm")
    notes = "\n".join(answer(c, 1, SETUP + " --yes")["notes"])
    assert "[inner] from an earlier setup" in notes and "[projects]" not in notes
    assert c.sh(2, "net conf getparm global 'vfs objects'") == "acl_xattr fileid\n"
    assert smbclient(c, smbd.ADDRESSES[0], "ls hello", name).returncode == 0, "users and shares have been kept"
    assert not c.failures(1) and not c.fencings()


@pytest.mark.long
@pytest.mark.seconds(700)
@pytest.mark.parametrize("tool, load", [("crm", "crm configure load update"), ("pcs", "sh")])
def test_dry_run_can_be_loaded(cluster, tool, load):
    c = begin(cluster, 2)
    before = state(c)
    c.sh(1, f"{SETUP} --dry-run --output {tool} >/run/plan")
    assert state(c) == before
    c.sh(1, f"crm_attribute -n maintenance-mode -v true && {load} /run/plan && crm_attribute -n maintenance-mode -D",
         500)
    c.sh(1, "cibadmin --query --scope configuration >/run/cib && cotdb check --cib /run/cib")
    c.wait_active()
    assert c.sh(1, "stat -c %U:%a /clusterfs/.cotdb") == "root:700\n"


@pytest.mark.long
@pytest.mark.seconds(600)
def test_voter(cluster):
    c = begin(cluster, 3)
    c.configure(f"location l_fs c_fs -inf: {c.name(3)}", wait=True)
    refuses(c, SETUP, "will not serve|not mounted", 3)
    prepare_by_hand(c)
    assert answer(c, 1, SETUP + " --yes")["health"]["code"] == 0
    assert c.sh(3, "cat /etc/samba/smb.conf") == DISTRIBUTION_CONF and c.clone_on(1) == ["node1", "node2"]
    expect_no_finding(c, 1)

    voter = f"cotdb setup --voter {c.name(2).upper()}"
    assert f"Pacemaker: as a result, stop p_smbd, which runs on {c.name(2)}" in answer(c, 1, voter + " --yes")["plan"]
    c.wait("only node1 serves", lambda: not c.daemon(2), 60, 0.5)
    assert not answer(c, 1, voter)["changed"] and not answer(c, 1, "cotdb setup")["changed"]
    c.sh(1, f"""cibadmin --delete --xpath '//rsc_location[rule/expression/@value="{c.name(2)}"]'
        crm_resource --wait""")
    assert undo(c)["by_hand"]["nodes"] == [c.name(2)]
    assert "cotdb" not in state(c)[0]


@pytest.mark.long
@pytest.mark.seconds(600)
def test_active_and_passive(cluster):
    c = begin(cluster, 2, is_cloned=False)
    active, passive = (1, 2) if c.run(1, "mountpoint /clusterfs").returncode == 0 else (2, 1)
    refuses(c, SETUP, "run setup on the node that has p_fs", passive)
    c.sh(1, f"crm_resource --ban -r p_fs -N {c.name(passive)}")
    refuses(c, SETUP, "would not move an address.*cli-ban-p_fs|would not move an address.*crm resource clear", active)
    c.sh(1, "crm_resource --clear -r p_fs")
    prepare_by_hand(c, k=active)
    print(c.sh(active, SETUP + " --yes", 280))
    user_add(c)
    expect_serves(c, *smbd.ADDRESSES)
    active = int(c.alias(smbd.where(smbd.ADDRESSES[0]))[4:])
    assert not c.sh(3 - active, LISTENERS)
    # The later address is retried seldom, because each attempt would move the whole group
    assert [c.sh(1, f"crm_resource -r {one} --meta -g failure-timeout") for one in ("p_ip1", "p_ip2")] == \
        ["30s\n", "1h\n"]
    expect_verified(c)
    assert answer(c, 1, "cotdb verify -A /run/login --failover --yes", 9)["failover"] is None
    c.sh(1, f"crm_standby -N {c.name(active)} -v on")
    c.wait("the other node has the address", lambda: smbd.where(smbd.ADDRESSES[1]) == c.name(3 - active), 90, 0.5)
    assert smbclient(c, smbd.ADDRESSES[1], "ls hello").returncode == 0
    c.online(active, wait=True)
    # The mount has no stickiness of its own, so without the addresses Pacemaker would move it back
    assert f"Pacemaker: as a result, move p_fs, which runs on {c.name(3 - active)}" in answer(
        c, 3 - active, "cotdb setup --undo --dry-run")["plan"]
    c.standby(active, wait=True)
    undo(c, 3 - active)
    assert "cotdb" not in state(c)[0] and c.run(3 - active, "mountpoint /clusterfs").returncode == 0


@pytest.mark.long
def test_through_ssh(cluster):
    c = begin(cluster, 2)
    ssh_allow(c)
    c.sh(2, "printf '[old]\\npath = /srv\\n' >>/etc/samba/smb.conf")
    refuses(c, SETUP, f"{c.name(2)} is a file server already")
    c.sh(2, "sed -i '/old/,$d' /etc/samba/smb.conf")
    print(c.sh(1, SETUP + " --yes", 280))
    assert c.sh(2, "cat /etc/samba/smb.conf.before-cotdb") == DISTRIBUTION_CONF
    user_add(c)
    expect_serves(c, *smbd.ADDRESSES)
    assert "by_hand" not in answer(c, 1, "cotdb setup --undo --yes")
    assert c.sh(2, "cat /etc/samba/smb.conf") == DISTRIBUTION_CONF
