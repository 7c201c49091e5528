# SPDX-License-Identifier: GPL-3.0-or-later
"""Unix accounts from LDAP, which each node's sssd caches for its own time."""
import json

import pytest

import ldap_accounts as ldap
from fix_claims import tries
from operating import OPTIONS, cotdb, moves_counted, spread
from setting_up import SETUP, accounts_mend, answer, begin, password_set, prepare_by_hand, smbclient, wait_problems

ACCOUNTS = (ldap.group("sales", 6001), ldap.group("finance", 6002, "bob"), ldap.group("trainees", 6003, "carol"),
            ldap.user("alice", 5010, 6001), ldap.user("bob", 5011, 6001), ldap.user("carol", 5012, 6001))
DELAY = "net conf setparm global 'cotdb:account cache seconds' {}"
LONG = 3600


def office(cluster, *cache_seconds):
    """Only finance may enter the directory `books`"""
    c = begin(cluster, 2, "--writable-usr")
    ldap.serve(c, *ACCOUNTS)
    for k, seconds in enumerate(cache_seconds, 1):
        ldap.connect(c, k, "alice", seconds)
    prepare_by_hand(c)
    answer(c, 1, SETUP + " --yes")
    c.sh(1, f"""set -e; install -d -m 2770 -g finance /clusterfs/projects/books; {DELAY.format(45)}
        net conf setparm projects 'valid users' '@sales @finance @trainees'""")
    password_set(c, "alice", "bob", "carol")
    wait_agreed(c)
    assert spread(c) == [1, 1]
    return c


def wait_agreed(c):
    def have_agreed():
        reports = [json.loads(c.sh(k, "cat /var/lib/cotdb/state/accounts")) for k in (1, 2)]
        return not any(one["is_new"] or one["is_wrong"] for one in reports)

    wait_problems(c, 1)
    c.wait("both nodes are old", have_agreed, 40, 0.5)


def health(c, k=1):
    return json.loads(c.output(k, "cotdb health --json", range(4)))


def wait_note(c, text):
    """Until a note has that text, or with None until there is no note. Health must never be critical."""
    def has_note():
        report = health(c)
        assert report["status"] != "critical", report["problems"]
        return report["status"] == "ok" and (text in str(report["notes"]) if text else not report["notes"])

    c.wait(f"health is OK, with the note {text}", has_note, 30, 1)


def enters(c, k, user):
    return smbclient(c, f"10.77.0.{k}", "ls books/*", credentials=user + "%secret").returncode == 0


def change_after_refresh(c, *entries):
    """node2's cache has all of its time ahead"""
    c.sh(2, "sss_cache -E && id alice bob carol && getent group sales finance trainees")
    ldap.apply(c, *entries)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_everyday_changes_move_no_address(cluster):
    """The node whose cache expired first gave up its address, although it had the right answer"""
    c = office(cluster, 2, 25)
    with moves_counted(c) as moves:
        change_after_refresh(c, ldap.change("uid=alice", "replace", "gidNumber", 6002))
        wait_note(c, "the user alice has gid")
        assert "Note: " in c.sh(2, "cotdb health")
        wait_note(c, None)
        assert enters(c, 1, "alice") and enters(c, 2, "alice")

        # With the first change these take longer than the delay, which begins anew for each
        change_after_refresh(c, ldap.change("cn=finance", "add", "memberUid", "carol"),
                             ldap.change("cn=finance", "delete", "memberUid", "bob"))
        wait_note(c, f"carol is in the group finance on {c.name(1)}")
        wait_note(c, None)
        assert [enters(c, k, user) for user in ("bob", "carol") for k in (1, 2)] == [False, False, True, True]

        ldap.apply(c, ldap.user("dave", 5013, 6002))
        password_set(c, "dave")
        change_after_refresh(c, ldap.deletion("uid=bob"), ldap.deletion("cn=trainees"))
        missing = wait_problems(c, 1, "account-missing", "settings-differ")["account-missing"]
        assert missing["command"] == "sss_cache -E"
        wait_note(c, None)
        assert enters(c, 1, "dave") and enters(c, 2, "dave")
    assert not moves and spread(c) == [1, 1]


@pytest.mark.long
@pytest.mark.seconds(600)
@tries("sss_cache -E")
def test_a_difference_that_lasts(cluster):
    c = office(cluster, 2, LONG)
    with moves_counted(c) as moves:
        change_after_refresh(c, ldap.change("uid=alice", "replace", "gidNumber", 6002),
                             ldap.change("cn=finance", "add", "memberUid", "carol"))
        wait_note(c, "carol is in the group finance")
        assert [enters(c, k, user) for user in ("alice", "carol") for k in (1, 2)] == [True, False, True, False]
        problem = wait_problems(c, 2, "accounts-differ", seconds=60)["accounts-differ"]
        assert problem["severity"] == "critical"
        note, = [text for text in answer(c, 1, "cotdb setup --dry-run")["notes"] if "Unix accounts" in text]
        assert note.endswith(problem["command"]) and "gpasswd" not in note and "usermod" not in note
        for k in 1, 2:
            c.sh(k, problem["command"])
        wait_problems(c, 1)
        wait_note(c, None)
        assert enters(c, 2, "alice") and enters(c, 2, "carol")

        # Only the local user gets a command, and not its group
        change_after_refresh(c, ldap.change("cn=finance", "add", "memberUid", "payroll"),
                             ldap.change("cn=finance", "delete", "memberUid", "carol"))
        c.sh(1, "useradd -M -N -u 2001 -g sales payroll")
        password_set(c, "payroll")
        wait_problems(c, 1, "account-missing", "settings-differ")
        notes = answer(c, 1, "cotdb setup --dry-run")["notes"]
        assert "carol" in str(notes) and accounts_mend(c, notes) == 1
        wait_problems(c, 1)
    assert not moves and spread(c) == [1, 1]


@pytest.mark.long
@pytest.mark.seconds(600)
def test_other_uids_and_new_nodes_count_at_once(cluster):
    c = office(cluster, 2, 2)
    ldap.apply(c, *(ldap.change(f"uid={name}", "add", "description", uid)
                    for uid, name in enumerate(("alice", "bob", "carol"), 7010)))
    ldap.connect(c, 2, "alice", 2, "ldap_user_uid_number = description\n")
    c.wait("node2 has given up its address", lambda: spread(c) == [2, 0], 40, 0.5)
    problems = wait_problems(c, 1, "accounts-differ", "settings-differ", "failover-blocked")
    assert "the user alice has uid 7010" in problems["accounts-differ"]["users"]
    assert problems["accounts-differ"]["command"] == "sss_cache -E"
    assert f"cause: {c.name(2)} cannot serve p_ip" in problems["failover-blocked"]["detail"]

    def expect_gets_none():
        c.sh(2, "rm /var/lib/cotdb/state/accounts")
        c.wait("node2 is new, and wrong", lambda: c.run(2, """grep -c '"is_\\(new\\|wrong\\)": *true' \\
            /var/lib/cotdb/state/accounts""").stdout == "2\n", 30, 0.5)
        c.wait("node1 has both addresses", lambda: spread(c) == [2, 0], 40, 0.5)
        c.run_to_end(1, "cotdb addresses balance --yes", 200)
        assert spread(c) == [2, 0] and health(c)["status"] == "critical"

    expect_gets_none()
    ldap.connect(c, 2, "alice", LONG)
    wait_agreed(c)
    change_after_refresh(c, ldap.change("cn=finance", "add", "memberUid", "carol"))
    wait_note(c, "carol is in the group finance")
    expect_gets_none()
    c.sh(2, "sss_cache -E")
    wait_agreed(c)
    cotdb(c, 1, "addresses balance --yes")
    assert spread(c) == [1, 1]


def test_members_that_a_cache_happens_to_know(cluster):
    """With a realm they all counted, so health was critical for good, and a new node got no address"""
    c = cluster(2, *OPTIONS, "--writable-usr")
    ldap.serve(c, *ACCOUNTS)
    for k, user in (1, "alice"), (2, "bob"):
        ldap.connect(c, k, user, LONG, ldap.AS_ACTIVE_DIRECTORY)
        assert c.sh(k, "getent group sales") == f"sales:*:6001:{user}\n"
        c.sh(k, "sed -i -e '1a realm = EXAMPLE.ORG' -e '/^.share.$/a write list = @sales' /etc/samba/smb.conf")
    c.sh(2, "rm /var/lib/cotdb/state/accounts; touch /etc/passwd")
    for k in 1, 2:
        c.wait("the group is compared", lambda: "group sales" in c.run(k, "cat /var/lib/cotdb/state/accounts").stdout,
               80, 1)
    wait_agreed(c)
    assert not health(c)["notes"] and spread(c) == [1, 1]


def test_users_in_ldapsam_are_named_as_not_tested(cluster):
    """Health compared none of them, and did not say so"""
    c = cluster(2, *OPTIONS)
    assert "passdb backend" not in str(health(c)["not_tested"])
    for k in 1, 2:
        c.sh(k, "sed -i 's,= tdbsam,= ldapsam:ldap://127.0.0.1,' /etc/samba/smb.conf")
    c.wait("health names them", lambda: "(passdb backend = ldapsam)" in str(health(c)["not_tested"]), 20, 0.5)
