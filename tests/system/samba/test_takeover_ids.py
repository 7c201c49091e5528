# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup --take-over` and `--undo` of a standalone server whose local groups have their gids from winbindd."""
import collections
import sys

import pytest

from directory import NSSWITCH_CONF
from harness import SOURCE
from setting_up import TAKE_OVER, answer, begin, expect_no_finding, mappings_write, password_set, prepare_by_hand, \
    refuses, single_server, smbclient, ssh_allow, undo, write

sys.path.append(SOURCE + "/tests/system/release")
import stored       # noqa: E402

CONF = "[global]\nidmap config * : range = 90000-199999\n[office]\npath = /clusterfs/share\n"
WELL_KNOWN = "S-1-1-0 S-1-5-2 S-1-5-11 S-1-5-32-544 S-1-5-32-545"


def group_add(c, k, group, member):
    """With a file that only its members can read"""
    c.sh(k, f"""set -e; net sam createlocalgroup {group}; net sam addmem {group} {member}; cd /clusterfs/share
        echo {group} >{group}; chmod 060 {group}; chgrp $(wbinfo -Y $(wbinfo -n {group} | cut -d' ' -f1)) {group}""")


def readers(c, k, name):
    return [user for user in ("payroll", "intern")
            if smbclient(c, f"10.77.0.{k}", f"get {name} -", "office", user + "%secret").stdout.startswith(name)]


def machines(cluster):
    c = begin(cluster, 2)
    for k in 1, 2:
        c.sh(k, "useradd -M -N -u 2001 payroll; useradd -M -N -u 2002 intern")
        write(c, NSSWITCH_CONF, "/etc/nsswitch.conf", k)
    return c


def old_server(c):
    write(c, CONF)
    password_set(c, "payroll", "intern")
    with single_server(c, has_winbindd=True):
        group_add(c, 1, "finance", "payroll")
        assert readers(c, 1, "finance") == ["payroll"]
    return c


def expect_one_sid_for_each_gid(c, k):
    gids = c.sh(k, f"for sid in $(printf '%s\\n' {WELL_KNOWN} $(net groupmap list | grep -o 'S-1-[-0-9]*') | sort -u); "
                "do wbinfo --sid-to-gid $sid; done").split()
    assert len(gids) > 5 and collections.Counter(gids).most_common(1)[0][1] == 1, gids


def test_local_groups_keep_their_gids(cluster):
    c = old_server(machines(cluster))
    c.sh(1, "cd /var/lib/samba; touch wins.dat private/vendor.tdb")
    assert "--join cannot be used with" in answer(c, 1, TAKE_OVER + " --join ad.test --yes", 2)["error"]["text"]
    c.sh(2, "sed -i 's/ winbind//' /etc/nsswitch.conf")
    prepare_by_hand(c, TAKE_OVER)
    refuses(c, TAKE_OVER, "the old server needs winbindd; add winbind to nsswitch.conf on " + c.name(2))
    write(c, NSSWITCH_CONF, "/etc/nsswitch.conf", 2)
    c.sh(2, "cotdb setup --local --take-over --yes")
    plan = "\n".join(answer(c, 1, TAKE_OVER + " --yes")["plan"])
    assert "run winbindd on all nodes" in plan and "/var/lib/samba/wins.dat is not taken over" in plan
    assert f"does not know these files, and leaves them on {c.name(1)}: /var/lib/samba/private/vendor.tdb\n" in plan

    group_add(c, 2, "trainees", "intern")
    for k in 2, 1:
        assert readers(c, k, "finance") == ["payroll"] and readers(c, k, "trainees") == ["intern"]
        expect_one_sid_for_each_gid(c, k)
    expect_no_finding(c, 1, 2, asks_kinds=True)

    assert "WARNING" not in str(undo(c)["plan"])
    with single_server(c, has_winbindd=True):
        group_add(c, 1, "audit", "payroll")
        assert [readers(c, 1, name) for name in ("finance", "trainees", "audit")] == \
            [["payroll"], ["intern"], ["payroll"]]
        expect_one_sid_for_each_gid(c, 1)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_many_mappings_and_a_second_server(cluster):
    c = begin(cluster, 2)
    ssh_allow(c)
    for k in 1, 2:
        write(c, CONF + "[global]\nnetbios name = OLD\n", k=k)
        c.sh(k, "net setlocalsid S-1-5-21-7-8-9")
        mappings_write(c, 90000, 50000 + k, k)
    refuses(c, TAKE_OVER, "differs from .* in its users, id mappings,")
    dump = "net idmap dump | grep '^UID ' | sort | cksum"
    before = c.sh(1, dump)
    answer(c, 1, f"{TAKE_OVER} --old-server {c.name(1)} --yes")
    assert c.sh(2, dump) == before and c.sh(2, "wbinfo --uid-to-sid 140000") == "S-1-5-21-1-2-3-140000\n"
    undo(c)
    assert c.sh(1, dump) == c.sh(2, dump) == before


@pytest.mark.long
@pytest.mark.seconds(1500)
@pytest.mark.parametrize("has_winbindd", [False, True])
def test_undo_of_what_0_6_has_taken_over(cluster, has_winbindd):
    """That cluster has the groups, but not the id mappings"""
    def take_over():
        facts = {"mappings": old_server(c).sh(1, "net idmap dump | sort")}
        prepare_by_hand(c, TAKE_OVER)
        answer(c, 1, TAKE_OVER + " --yes")
        return facts

    c = machines(cluster)
    mappings = stored.made_by(c, "0.6", "groups", take_over)["mappings"]
    c.sh(1, "cotdb wait-serving", 200)
    assert "winbindd" not in str(answer(c, 1, TAKE_OVER + " --dry-run")["plan"])
    if has_winbindd:
        c.sh(1, "crm_resource -r p_smbd -p winbindd -v true && crm_resource --wait", 200)
        c.sh(2, "cotdb wait-serving", 200)
        finance = c.sh(1, "stat -c %g /clusterfs/share/finance")
        assert any(c.sh(2, f"wbinfo --sid-to-gid S-1-5-{rid}") == finance for rid in range(12, 21)), "it is given twice"
    assert ("has given gids of local groups to others" in str(undo(c)["plan"])) == has_winbindd
    assert has_winbindd or c.sh(1, "net idmap dump | sort") == mappings
    gid = c.sh(1, "stat -c %g /clusterfs/share/finance").strip()
    assert "GID" in c.sh(1, "net idmap dump") and f"GID {gid} " not in c.sh(1, "net idmap dump")
    with single_server(c, has_winbindd=True):
        expect_one_sid_for_each_gid(c, 1)
        assert readers(c, 1, "finance") == ["payroll"]


@pytest.mark.long
@pytest.mark.seconds(600)
def test_a_second_setup_that_does_not_take_over(cluster):
    """The old server has gone on since the undo, so check compares its databases again"""
    c = old_server(machines(cluster))
    prepare_by_hand(c, TAKE_OVER)
    answer(c, 1, TAKE_OVER + " --yes")
    undo(c)
    with single_server(c, has_winbindd=True):
        c.sh(1, "wbinfo --sid-to-gid S-1-5-4")
        password_set(c, "intern", password="newer")
    prepare_by_hand(c, TAKE_OVER)
    text = answer(c, 1, TAKE_OVER + " --yes", 1)["error"]["text"]
    assert "such as intern" in text and "without --take-over" not in text
    answer(c, 1, TAKE_OVER.replace("--take-over", "--share office=/clusterfs/share --yes"))
    assert "database-left-behind" in c.run(1, "cotdb check").stdout
