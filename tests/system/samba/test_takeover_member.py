# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup --take-over` of a domain member: each user keeps their ids and rights, there and back."""
import re
import sys

import pytest

from directory import DOMAIN, PASSWORD, REALM
from harness import SOURCE, build
from members import LATER, LOCAL_USER, TOP, USERS, Member, Members, expect_same
from setting_up import SETUP, TAKE_OVER, answer, expect_no_finding, killed_after_one_change, prepare_by_hand, \
    refuses, single_server, smbclient, smbd, ssh_allow, undo, write
from test_setup_domain import BARE, JOIN, expect_member

sys.path.append(SOURCE + "/tests/system/docs")
import page     # noqa: E402

LONG = pytest.mark.long


def served(server):
    """Fills the old server, and returns its answers"""
    with server.alone():
        server.fill()
        before = server.answers(1)
    for action in "connect", "privilege", "read own", "write own", "read acl", "write acl":
        kinds = {said for key, said in before.items() if f"] {action}" in key}
        assert "ok" in kinds and len(kinds) > 1, f"{action} decides nothing: {kinds}"
    for user in USERS:
        assert before[f"{user} by kerberos [open] connect"] == before[f"{user} by ntlm [open] connect"] == "ok"
    assert before[f"./{LOCAL_USER} by ntlm [open] connect"] == "ok"
    return before


def addresses_of(c, name):
    return {line.split()[0] for line in c.sh(1, f"getent ahostsv4 {name}.{REALM}").splitlines()}


def expect_stranger(answers):
    """A user who is in no group, and has no file"""
    reads = [said for key, said in answers.items() if "[open] read own" in key]
    assert reads and "ok" not in reads


@pytest.mark.seconds(900)
@pytest.mark.parametrize("backend, seed, name", [
    ("tdb", 1, "FILES"), pytest.param("tdb2", 2, None, marks=LONG), pytest.param("autorid", 3, "FILES", marks=LONG),
    pytest.param("rid", 4, "OLD", marks=LONG), pytest.param("ad", 5, "FILES", marks=LONG)])
def test_there_and_back(backend, seed, name):
    if name is None:
        build.packages("sshd")      # a node may miss what is installed after its start
    with Members(2, *BARE) as c:
        server = Member(c, backend, seed, name, "kerberos method = secrets and keytab\n" if name is None else "")
        keytab = c.sh(1, "cat /etc/krb5.keytab | cksum")
        before = served(server)
        command = TAKE_OVER if name == "FILES" else f"{TAKE_OVER} {JOIN}"
        if name != "FILES":
            refuses(c, TAKE_OVER, "needs a machine account of its own; add --join")
        if name is None:
            ssh_allow(c)
        else:
            prepare_by_hand(c, command)
        done = answer(c, 1, command + " --yes")
        assert done["health"]["code"] == 0
        assert {"FILES": "clients need no change", "OLD": r"clients must change \\OLD to \\FILES",
                None: "cannot be kept"}[name] in "\n".join(done["plan"])
        assert addresses_of(c, "files") == set(smbd.ADDRESSES)
        assert name == "FILES" or addresses_of(c, server.name) == {"10.77.0.1"}

        first = server.answers(2, LATER[:1], "FILES")
        expect_stranger(first)
        for k in 2, 1:
            expect_same(before, server.answers(k, name="FILES"))
        expect_no_finding(c, 1, 2, asks_kinds=True)
        assert not answer(c, 1, command)["changed"]

        # The domain accepts the previous password, too
        c.sh(2, "wbinfo --change-secret && wbinfo --change-secret")
        assert c.sh(1, "wbinfo --change-secret >/dev/null; cat /etc/krb5.keytab | cksum") == keytab
        done = undo(c)
        assert "WARNING" not in str(done["plan"]) and "No controller" not in str(done["notes"])
        assert c.sh(1, "ls /etc/samba | grep before || :") == "", "it has its old smb.conf"
        with server.alone():
            second = server.answers(1, LATER[1:])
            expect_stranger(second)
            expect_same(before, server.answers(1))
            expect_same(first, server.answers(1, LATER[:1]))
            assert second["ids of " + LATER[1]][0] != first["ids of " + LATER[0]][0]
            if name == "FILES":
                c.sh(1, re.search("run this there: (.*)", "\n".join(done["notes"]))[1])
                assert "10.77.0.1" in addresses_of(c, "files") and smbd.ADDRESSES[0] not in addresses_of(c, "files")
        assert "IDMAP" not in c.sh(2, "net cache list")


@LONG
@pytest.mark.seconds(2400)
@pytest.mark.parametrize("name", ["FILES", "OLD"])
def test_interrupted_after_each_step(name):
    """It is run again after each step, and undone after the first of each kind"""
    with Members(1, *BARE) as c:
        server = Member(c, "tdb", 6, name)
        before = served(server)
        command = TAKE_OVER if name == "FILES" else f"{TAKE_OVER} {JOIN}"
        kinds = set()
        for _ in range(200):
            if (change := killed_after_one_change(c, command)) is None:
                break
            print(change, end="", flush=True)
            kind = re.sub(r"(net conf setparm) (?!global cotdb:).*|(net ads join|cibadmin).*|--update.*", r"\1\2",
                          change.strip())
            if kind not in kinds:
                kinds.add(kind)
                undo(c)
                with server.alone():
                    expect_same(before, server.answers(1))
        else:
            pytest.fail("setup does not come to an end")
        assert any("cotdb:copied" in kind for kind in kinds) and ("net ads join" in kinds) == (name != "FILES")
        expect_same(before, server.answers(1, name="FILES"))
        assert addresses_of(c, "files") == set(smbd.ADDRESSES)


@LONG
@pytest.mark.seconds(900)
def test_what_a_member_is_refused():
    with Members(1, *BARE) as c:
        def advice_helps(settings, text, fix, command=TAKE_OVER):
            c.sh(1, f"cp /run/conf /etc/samba/smb.conf; printf '[global]\\n%s\\n' '{settings}' >>/etc/samba/smb.conf")
            refuses(c, command, text)
            c.sh(1, f"sed -i '$ {fix}' /etc/samba/smb.conf")
            assert answer(c, 1, command + " --dry-run")["changed"]

        server = Member(c, "tdb", 7)
        c.sh(1, "cp /etc/samba/smb.conf /run/conf")
        renamed = f"{TAKE_OVER} {JOIN}".replace("FILES", "DATA")
        advice_helps("kerberos method = system keytab", 'change that to "secrets and keytab"', "s/system/secrets and/")
        advice_helps("netbios aliases = SCANS", "belongs to the old machine account", "d", renamed)
        advice_helps(f"idmap config {DOMAIN} : backend = nss", "cannot tell that each node gives", "d")
        advice_helps("idmap config * : script = /bin/true", "cannot tell that each node gives", "d")
        advice_helps("idmap:script = /bin/true", "cannot tell that each node gives", "d")
        advice_helps("idmap config * : range =", "do not get their ids from winbindd", "d")
        refuses(c, TAKE_OVER.replace("FILES", c.name(1).split(".")[0]), "cannot have a node's own name")
        refuses(c, f"{TAKE_OVER} --join other.test", f"is a member of {REALM}; give --join that domain")
        with server.alone():
            refuses(c, TAKE_OVER, "the old winbindd is running on .*; stop it first")
        c.sh(1, "cd /var/lib/samba; cp winbindd_idmap.tdb /run/whole; truncate -s 1000 winbindd_idmap.tdb")
        refuses(c, TAKE_OVER, "cannot read .*winbindd_idmap.tdb.*; restore that file")
        c.sh(1, "cp /run/whole /var/lib/samba/winbindd_idmap.tdb")

        c.sandbox("client", "samba-tool", "computer", "delete", "FILES", "-s", c.directory + "/dc/etc/smb.conf")
        refuses(c, TAKE_OVER, "does not accept the old server's machine account.*add --join")
        done = answer(c, 1, f"{TAKE_OVER} {JOIN} --yes")
        # The name in DNS belonged to the account that is gone
        register = re.search("in place of -P: (.*) -P", "\n".join(done["notes"]))[1]
        c.sh(1, register + " -A /run/admin")
        assert addresses_of(c, "files") == set(smbd.ADDRESSES)
        assert server.answers(1, USERS[:1])[f"{USERS[0]} by kerberos [open] connect"] == "ok"


@LONG
@pytest.mark.seconds(900)
def test_a_former_member_joins():
    """It has a machine password in its own secrets.tdb, and ids in its cache"""
    with Members(2, *BARE) as c:
        server = Member(c, "tdb", 8)
        with server.alone():
            old_uid, _ = server.ids(1, USERS[0])
        c.sh(1, "mv /etc/samba/smb.conf /run/old")
        prepare_by_hand(c, f"{SETUP} {JOIN}")
        answer(c, 1, f"{SETUP} {JOIN} --yes")
        assert server.ids(1, USERS[0])[0] == server.ids(2, USERS[0])[0] != old_uid
        assert "database-left-behind" in c.run(1, "cotdb check").stdout
        c.sh(1, "net conf setparm global 'cotdb:reviewed winbindd_idmap.tdb' yes")
        expect_member(c)


@LONG
@pytest.mark.seconds(1200)
def test_a_second_take_over():
    """The cluster's databases outlast an undo, and the old server goes on without them"""
    with Members(1, *BARE) as c:
        server = Member(c, "tdb", 9)
        served(server)
        answer(c, 1, TAKE_OVER + " --yes")
        undo(c)
        with server.alone():
            c.sh(1, f"""set -e; net sam delmem finance {LOCAL_USER}; wbinfo --change-secret; wbinfo --change-secret
                install -m 600 -o '{DOMAIN}\\{LATER[0]}' /dev/null {TOP}/later""")
            server.files.append("later")
            users = *USERS, *LATER, "./" + LOCAL_USER
            before = server.answers(1, users)
        text = answer(c, 1, TAKE_OVER + " --yes", 1)["error"]["text"]
        assert "group_mapping.tdb has records from an earlier setup" in text and not c.sh(1, "ss -Htln sport = :445")
        c.sh(1, "cotdb db backup /run/earlier.tar && " + re.search(r"ctdb wipedb \w+\.tdb", text)[0])
        answer(c, 1, TAKE_OVER + " --yes")
        expect_same(before, server.answers(1, users))

        # Without an undo, the cluster's are the newer ones
        c.sh(1, f"net sam addmem audit {LOCAL_USER}; wbinfo --change-secret; wbinfo --change-secret")
        newer = server.answers(1, users)
        assert newer != before
        c.sh(1, "crm -w resource stop c_smbd && crm -F configure delete c_smbd p_smbd", 200)
        answer(c, 1, TAKE_OVER + " --yes")
        expect_same(newer, server.answers(1, users))

        # ... also for an undo while setup holds the smbd that it brings back
        c.sh(1, "crm -w resource stop c_smbd && crm -F configure delete c_smbd p_smbd", 200)
        while "cibadmin" not in killed_after_one_change(c, TAKE_OVER):
            pass
        assert "copy the users" in str(undo(c)["plan"])
        with server.alone():
            expect_same(newer, server.answers(1, users))


@LONG
@pytest.mark.seconds(900)
def test_homes_and_a_node_that_is_a_member_too():
    build.packages("sshd")
    with Members(2, *BARE) as c:
        server = Member(c, "tdb", 10, settings="template homedir = /var/lib/home/%U\n")
        c.sh(1, "printf '[homes]\\nvalid users = %%S, %%D%%w%%S\\nread only = no\\n' >>/etc/samba/smb.conf")
        with server.alone():
            c.sh(1, f"install -d -m 700 -o '{DOMAIN}\\anna' /var/lib/home/anna && echo hers >/var/lib/home/anna/file")
        write(c, f"[global]\nworkgroup = {DOMAIN}\nrealm = {REALM}\nsecurity = ads\n"
              "idmap config * : range = 500000-599999\n", k=2)
        c.sh(2, f"net ads join -U Administrator%{PASSWORD} --no-dns-updates")
        ssh_allow(c)
        command = f"{TAKE_OVER} --old-server {c.name(1)}"
        own = f"cat /etc/samba/smb.conf; net getlocalsid; net ads testjoin -P; id -u '{DOMAIN}\\bert'"
        with single_server(c, 2, has_winbindd=True):
            before = c.sh(2, own)
            refuses(c, command, f"the old winbindd is running on {c.name(2)}")

        assert re.search(r'\[homes\] is not taken over: .* in /var/lib/home, .*correct "template homedir"',
                         "\n".join(answer(c, 1, command + " --dry-run")["plan"]))
        c.sh(1, "cp -a /var/lib/home /clusterfs/ && sed -i s,/var/lib/home,/clusterfs/home, /etc/samba/smb.conf")
        assert answer(c, 1, command + " --yes")["health"]["code"] == 0
        for k in 1, 2:
            assert "hers" in smbclient(c, c.address(k), "get file -", "anna", f"{DOMAIN}/anna%{PASSWORD}").stdout
            assert server.ids(k, "bert")[0] < 500000
        undo(c)
        with single_server(c, 2, has_winbindd=True):
            assert c.sh(2, own) == before


@LONG
@pytest.mark.seconds(900)
def test_the_manuals_steps_by_hand():
    with Members(2, *BARE) as c:
        server = Member(c, "tdb", 11)
        before = served(server)
        conf = c.sh(1, "cat /etc/samba/smb.conf") + \
            "[global]\nclustering = yes\nvfs objects = acl_xattr fileid\nfileid:algorithm = fsname\n"
        for k in 1, 2:
            write(c, conf, k=k)
        resources = page.blocks(page.sections("doc/by-hand.md")["The resources by hand"])[0]
        of_cotdb, of_smbd, _ = "\n".join(resources).split("\n\n")
        copy, = page.blocks(page.sections("doc/takeover.md")["What setup cannot take over"])
        write(c, "\n".join(copy), "/run/copy")
        c.sh(1, f"set -e\n{of_cotdb}\ncrm_resource --wait; cotdb recovery --wait 2min; bash -e /run/copy", 280)
        for k in 1, 2:
            c.sh(k, "net cache flush")
        c.sh(1, of_smbd.replace("ocf:cotdb:smbd", "ocf:cotdb:smbd params winbindd=true") + "\ncrm_resource --wait", 280)
        for k in 2, 1:
            c.sh(k, "cotdb wait-serving", 200)
            expect_same(before, server.answers(k))
