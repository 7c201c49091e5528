# SPDX-License-Identifier: GPL-3.0-or-later
"""members.py: a generated member of a real domain on node1, as it is before `cotdb setup --take-over`.

    with Members(2, *BARE) as c:
        server = Member(c, "tdb", seed=1)
        with server.alone():
            server.fill()
            before = server.answers(1)
"""
import json
import os
import random
import shlex

from directory import DOMAIN, PASSWORD, REALM
from setting_up import single_server, write
from test_setup_domain import BeforeSetup, credentials

CLIENT = os.path.dirname(os.path.realpath(__file__)) + "/member_client.py"
DEFAULT = "idmap config * : backend = {}\nidmap config * : range = {}\n"
OF_DOMAIN = DEFAULT.format("tdb", "3000-7999") + f"idmap config {DOMAIN} : range = 10000-99999\n"
IDMAP = {"tdb": DEFAULT.format("tdb", "10000-99999"),
         "tdb2": DEFAULT.format("tdb2", "10000-99999"),
         "autorid": DEFAULT.format("autorid", "200000-999999"),
         "rid": OF_DOMAIN + f"idmap config {DOMAIN} : backend = rid\n",
         "ad": OF_DOMAIN + f"idmap config {DOMAIN} : backend = ad\n"}
USERS, LATER = ("anna", "bert", "carl"), ("dora", "emil")     # those of LATER have never logged in
GROUPS = "sales", "legal"
LOCAL_USER, LOCAL_GROUPS = "scanner", ("finance", "audit")
BUILTIN = "BUILTIN\\Administrators", "BUILTIN\\Backup Operators"
SHARES = "open", "guarded", "listed"
WRITE, READ, FULL = "0x2", "0x1200a9", "0x1f01ff"
TOP = "/clusterfs/office"
DIRECTORY_FILL = f"""
import sys
from samba import auth, param, samdb
settings = param.LoadParm()
settings.load(sys.argv[1])
sam = samdb.SamDB(session_info=auth.system_session(), lp=settings)
sam.modify_ldif(f"dn: CN=Domain Users,CN=Users,{{sam.domain_dn()}}\\nchangetype: modify\\nadd: gidNumber\\n"
                "gidNumber: 10513\\n")
for number, user in enumerate({USERS + LATER}):
    sam.newuser(user, "{PASSWORD}", uidnumber=20000 + number)
for number, (group, members) in enumerate(zip({GROUPS}, ({USERS[:2]}, {USERS[1:]}))):
    sam.newgroup(group, gidnumber=21000 + number, nisdomain="ad")
    sam.add_remove_group_members(group, list(members))
"""


class Members(BeforeSetup):
    def __enter__(self):
        super().__enter__()
        try:
            self.sandbox("client", "/usr/bin/python3", "-c", DIRECTORY_FILL, self.directory + "/dc/etc/smb.conf")
            credentials(self)
            for k in self.nodes:
                self.sh(k, f"useradd -M -N -u 2001 {LOCAL_USER}")
        except BaseException as error:
            self.__exit__(type(error), error, error.__traceback__)
            raise
        return self


class Member:
    """Joins node1. Without a name, the server has the node's own."""

    def __init__(self, c, backend, seed, name="FILES", settings=""):
        self.c, self.random, self.files = c, random.Random(seed), ["public"]
        self.name = name or c.name(1).split(".")[0].upper()
        named = f"netbios name = {name}\n" if name else ""
        shares = "".join(f"[{share}]\npath = {TOP}\nread only = no\n" for share in SHARES)
        write(c, f"[global]\nworkgroup = {DOMAIN}\nrealm = {REALM}\nsecurity = ads\nvfs objects = acl_xattr\n" +
              named + IDMAP[backend] + settings + shares +
              f"valid users = +{DOMAIN}\\{self.random.choice(GROUPS)}\n")
        c.wait("node1 joins", lambda: c.run(1, "net ads join -A /run/admin --no-dns-updates").returncode == 0, 60, 1)
        c.sh(1, f"net ads dns register {self.name}.{REALM} 10.77.0.1 -P; install -d -m 1777 {TOP}")

    def alone(self):
        return single_server(self.c, has_winbindd=True)

    def sid(self, name):
        return self.c.sh(1, shlex.join(["wbinfo", "--name-to-sid", name])).split()[0]

    def fill(self):
        """Local and BUILTIN groups, a file for each user and group, Windows ACLs, share permissions and a privilege"""
        pick, sample = self.random.choice, self.random.sample
        users = [f"{DOMAIN}\\{user}" for user in sample(USERS, len(USERS))]
        groups = [f"{DOMAIN}\\{group}" for group in GROUPS]
        commands = [["smbpasswd", "-s", "-a", LOCAL_USER], ["net", "sam", "createbuiltingroup", BUILTIN[1][8:]]]
        commands += [["net", "sam", "createlocalgroup", group] for group in LOCAL_GROUPS]
        commands += [["net", "sam", "addmem", group, member] for group, member in zip(
            (*LOCAL_GROUPS, BUILTIN[1], BUILTIN[0], LOCAL_GROUPS[0]),
            (users[0], pick(groups), users[1], users[2], LOCAL_USER))]
        commands += [["net", "sam", "rights", "grant", pick((users[0], LOCAL_GROUPS[0])), "SeSecurityPrivilege"]]
        for command in commands:
            self.c.sh(1, f"printf '{PASSWORD}\\n{PASSWORD}\\n' | " + shlex.join(command))
        sids = {name: self.sid(name) for name in (*users, *groups, *BUILTIN)}
        sids |= {name: self.sid(f"{self.name}\\{name}") for name in LOCAL_GROUPS}
        script = ["touch public; chmod 666 public"]
        for number, (name, sid) in enumerate(sids.items()):
            self.files.append(f"own{number}")
            script.append(f"install -m 600 -o $(wbinfo -S {sid}) /dev/null own{number}" if name in users else
                          f"install -m 060 -g $(wbinfo -Y {sid}) /dev/null own{number}")
        acls = [f"(A;;{FULL};;;{sids[users[0]]})"]      # the random ones may let nobody write
        for _ in range(3):
            denied, *allowed = sample(list(sids.values()), 4)
            acls.append(f"(D;;{WRITE};;;{denied})" + "".join(f"(A;;{pick((READ, FULL))};;;{sid})" for sid in allowed))
        for number, entries in enumerate(acls):
            self.files.append(f"acl{number}")
            script += [f"install -m 666 -o $(wbinfo -S {sids[users[2]]}) /dev/null acl{number}",
                       f"smbcacls -s /dev/null --use-kerberos=off -U '{users[2]}%{PASSWORD}' //10.77.0.1/open "
                       f"acl{number} --sddl --set 'D:P{entries}'"]
        script.append(f"sharesec guarded --replace {sids[users[1]]}:DENIED/0/FULL,"
                      f"{sids[LOCAL_GROUPS[0]]}:ALLOWED/0/FULL,S-1-5-11:ALLOWED/0/READ")
        self.c.sh(1, f"set -e; cd {TOP}; " + "; ".join(script))

    def answers(self, k, users=(*USERS, "./" + LOCAL_USER), name=None):
        """What they may do through node k, in a new order each time; the owners of their new files; and their ids"""
        c = self.c
        done = c.client("env", f"KRB5_CONFIG={c.directory}/krb5.conf", "unshare", "--mount", "/usr/bin/python3", "-B",
                        CLIENT, c.address(k), f"{name or self.name}.{REALM}".lower(), ",".join(SHARES),
                        ",".join(self.files), *self.random.sample(users, len(users)), timeout=280)
        assert done.returncode == 0, done.stdout
        answers = json.loads(done.stdout.splitlines()[-1])
        answers["new files"] = c.sh(k, f"cd {TOP} && stat -c '%n %u %g %a' new-* && rm new-*")
        for user in users:
            if not user.startswith("./"):
                answers["ids of " + user] = self.ids(k, user)
        return answers

    def ids(self, k, user):
        """The uid, and all gids"""
        uid, *gids = map(int, self.c.sh(k, f"id -u '{DOMAIN}\\{user}'; id -G '{DOMAIN}\\{user}'").split())
        return [uid, sorted(set(gids))]


def expect_same(before, after):
    assert {key: (answer, after.get(key)) for key, answer in before.items() if after.get(key) != answer} == {}
