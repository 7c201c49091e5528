# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup --join`, with Samba's domain controller."""
import pytest

from setting_up import OPTIONS, SETUP, answer, expect_no_finding, expect_serves, health_problems, \
    killed_after_one_change, mount, prepare_by_hand, refuses, smbclient, smbd, user_add
from directory import ADDRESS, ADMINISTRATOR, DOMAIN, NSSWITCH_CONF, PASSWORD, REALM, Directory

pytestmark = pytest.mark.long
BARE = [option for option in OPTIONS if option != "--samba"]
JOIN = f"--join {REALM.lower()} -A /run/admin"


class BeforeSetup(Directory):
    """Only the name server is the domain's"""

    def stop_samba(self):
        pass

    def configure(self, lines):
        for k in self.nodes:
            self.sh(k, "rm /etc/krb5.conf")
        mount(self)


def credentials(c, user="Administrator", password=PASSWORD):
    c.write(1, "/run/admin", f"username = {user}\npassword = {password}\n")


def expect_member(c):
    for address in smbd.ADDRESSES:
        done = smbclient(c, address, "put /etc/hostname member", credentials=f"{DOMAIN}/{ADMINISTRATOR}")
        assert done.returncode == 0, done.stdout + done.stderr
    known = c.sh(1, f"getent ahostsv4 files.{REALM.lower()}").splitlines()
    assert {line.split()[0] for line in known} == set(smbd.ADDRESSES)
    expect_no_finding(c, 2)
    assert not answer(c, 1, f"{SETUP} {JOIN}")["changed"] and not answer(c, 2, "cotdb setup")["changed"]


@pytest.mark.seconds(900)
def test_join():
    with BeforeSetup(2, *BARE) as c:
        join = f"{SETUP} {JOIN}"
        credentials(c)
        refuses(c, f"{join} --join other.{REALM}", "finds no domain controller")
        c.sh(1, "sed -i 's/ winbind//' /etc/nsswitch.conf")
        refuses(c, join, "add winbind to passwd and group")
        c.write(1, "/etc/nsswitch.conf", NSSWITCH_CONF)
        prepare_by_hand(c, join)
        assert "exists already" not in str(answer(c, 1, join + " --dry-run")["plan"])
        credentials(c, password="wrong")
        refuses(c, join, "check the user and password")

        # This user may search the directory, but not add an account
        c.sh(1, f"samba-tool user add plain {PASSWORD} -s /dev/null -H ldap://{ADDRESS} -U {ADMINISTRATOR}")
        credentials(c, "plain")
        assert "net ads join has failed" in answer(c, 1, join + " --yes", 1)["error"]["text"]
        problems = health_problems(c, 1)
        assert join in str(problems["setup-unfinished"]) and "target-role" not in str(problems)

        typed = c.start(1, f"script -qec '{SETUP} --join {REALM.lower()} --yes' /dev/null")
        said = ""
        while "Password for" not in said:
            said += typed.stdout.read(1) or pytest.fail(said)
        said += typed.communicate(PASSWORD + "\n", 280)[0]
        assert typed.returncode == 0 and PASSWORD not in said, said
        expect_member(c)

        credentials(c)
        c.sh(1, "cotdb verify -A /run/admin", 120)
        c.sh(1, "net ads leave -A /run/admin")
        assert "to join again" in str(answer(c, 1, "cotdb setup --dry-run")["notes"])
        c.sh(2, answer(c, 1, "cotdb setup --undo --yes")["by_hand"]["command"] + " --yes")
        prepare_by_hand(c, join)
        answer(c, 1, f"iconv -t utf-16 /run/admin | {join.replace('/run/admin', '/dev/stdin')} --yes")
        c.sh(2, "net ads testjoin -P")


@pytest.mark.seconds(900)
def test_a_restore_keeps_the_newer_machine_password():
    with BeforeSetup(2, *BARE) as c:
        def works():
            """By the check that the restore recommends, and for a user with a ticket"""
            return [c.run(1, command, 200).returncode == 0
                    for command in ("wbinfo --check-secret", "cotdb verify -A /run/admin --kerberos")]

        credentials(c)
        prepare_by_hand(c, f"{SETUP} {JOIN}")
        answer(c, 1, f"{SETUP} {JOIN} --yes")
        c.sh(1, "cotdb db backup /run/samba.tar && wbinfo --change-secret")
        assert "--only 'SECRETS/*'" in c.sh(1, "cotdb db restore /run/samba.tar")
        assert works() == [True, True]
        assert "wbinfo --check-secret" in c.sh(1, "cotdb db restore /run/samba.tar --only 'SECRETS/*'")
        assert works() == [False, False]
        assert "to join again" in str(answer(c, 1, "cotdb setup --dry-run")["notes"])
        assert answer(c, 1, f"cotdb setup {JOIN} --yes")["changed"]
        assert works() == [True, True]


@pytest.mark.seconds(1200)
def test_join_later_in_place_of_another_server():
    with BeforeSetup(2, *BARE) as c:
        credentials(c)
        old = "net -s /run/old/conf"
        c.sh(1, "mkdir /run/old")
        c.write(1, "/run/old/conf", f"[global]\nnetbios name = FILES\nworkgroup = {DOMAIN}\nrealm = {REALM}\n"
                "security = ads\n" + "".join(f"{one} = /run/old\n" for one in (
                    "private dir", "lock directory", "state directory", "cache directory")))
        c.sh(1, f"{old} ads join --no-dns-updates -A /run/admin && {old} ads dns register files.{REALM} 10.77.0.99 -P")

        c.sh(2, "sed -i 's/ winbind//' /etc/nsswitch.conf")
        prepare_by_hand(c)
        answer(c, 1, SETUP + " --yes")
        c.sh(1, "net conf setparm global 'server role' standalone")
        user_add(c)
        join = "cotdb setup " + JOIN
        there = answer(c, 1, join + " --yes", 1)["by_hand"]["command"]
        refuses(c, there, "add winbind to passwd and group", 2)
        c.write(2, "/etc/nsswitch.conf", NSSWITCH_CONF)
        c.sh(2, there)

        asked = c.run(1, join)
        assert "add --yes" in asked.stderr
        for step in "account FILES$ exists already", "restart smbd", "10.77.0.99":
            assert step in asked.stdout
        c.sh(1, f"{old} ads testjoin")
        expect_serves(c, *smbd.ADDRESSES)

        changes = []
        while change := killed_after_one_change(c, join):
            assert change not in changes or "--patch" in change, "each run gets further"
            changes.append(change)
        print(*changes, sep="\n")
        assert "ads join" in changes[1] and "winbindd" in changes[-2]
        c.sh(1, "crm_resource --wait", 120)
        expect_member(c)
        expect_serves(c, *smbd.ADDRESSES)

        c.sh(1, "crm_resource -r p_smbd -p winbindd -v false; crm_resource --wait", 200)
        assert "does not run winbindd" in str(answer(c, 1, join + " --dry-run")["kept"])
        c.sh(1, "crm_resource -r p_smbd -p winbindd -v true; crm_resource --cleanup; cotdb wait-serving", 300)

        whole = sorted(c.sh(1, "net conf list").splitlines())
        for damage in ("net conf delparm global 'idmap config * : backend'; net conf delparm global workgroup",
                       "net conf delparm global 'idmap config * : range'; net conf delparm global security",
                       f"net ads dns register files.{REALM} {smbd.ADDRESSES[0]} -P",
                       "crm_resource -r p_smbd -d winbindd"):
            c.sh(1, damage)
            assert answer(c, 1, join + " --yes")["changed"], damage
            assert sorted(c.sh(1, "net conf list").splitlines()) == whole
            c.sh(1, "cotdb verify -A /run/admin", 200)

        # This also empties the name in DNS, which still belongs to the deleted account
        c.sh(1, f"samba-tool computer delete FILES -s /dev/null -H ldap://{ADDRESS} -U {ADMINISTRATOR}")
        done = answer(c, 1, join + " --yes")
        assert done["changed"]
        note, = (note for note in done["notes"] if "machine account could not" in note)
        assert sorted(c.sh(1, "net conf list").splitlines()) == whole
        c.sh(1, note.rpartition(": ")[2].replace(" -P", f" -U {ADMINISTRATOR}"))
        c.sh(1, "cotdb verify -A /run/admin", 200)


@pytest.mark.seconds(900)
def test_a_member_is_renamed():
    """As in doc/domain.md"""
    with BeforeSetup(2, *BARE) as c:
        credentials(c)
        prepare_by_hand(c, f"{SETUP} {JOIN}")
        answer(c, 1, f"{SETUP} {JOIN} --yes")
        sid = c.sh(1, "net getlocalsid").split()[-1]
        c.sh(1, f"net --netbiosname=DATA setlocalsid {sid} && net conf setparm global 'netbios name' DATA")
        answer(c, 1, f"cotdb setup {JOIN} --yes")
        c.sh(1, "cotdb rolling-restart --yes", 400)
        assert c.sh(2, "net getlocalsid").split()[-3:] == ["DATA", "is:", sid]
        c.sh(1, "cotdb verify -A /run/admin --kerberos && cotdb verify -A /run/admin && cotdb health", 400)
