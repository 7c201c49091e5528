# SPDX-License-Identifier: GPL-3.0-or-later
"""typist.py: a sandbox as the pages describe a cluster, and an admin who types what they say.

The hosts have the pages' names and, but for the network, their addresses. A command is run as it stands in the page, in
the node that its prompt names, and has to succeed. What cannot be done in a sandbox is in STAND_INS, with what is done
instead."""
import os
import re
import shlex
import shutil
import sys

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path[:0] = [HERE, HERE + "/../cluster", HERE + "/../samba"]
import page                                                                     # noqa: E402
from smb import Samba, smbd                                                     # noqa: E402
from life import Life                                                           # noqa: E402
from harness import base, expect, expect_equal, say                             # noqa: E402
import example                                                                  # noqa: E402

HOSTS = ["fs1", "fs2", "fs3"]
NETWORK = "192.0.2.", "10.77.0."        # of the pages, and the sandbox's
USER, PASSWORD, UID = "alice", "secret", 5010
COROSYNC_CONF = "/etc/corosync/corosync.conf"
WANTED = "/etc/systemd/system/multi-user.target.wants"


class Admin(Samba, Life):
    def __init__(self, *options, hosts=HOSTS):
        super().__init__(len(hosts), "--names", ",".join(hosts), "--bare", "--install", *options)
        self.task = None                # the heading of what is being typed
        self.has_pcs = False            # which of the two tools is used

    def path(self, host, path):
        """A file of a node as the host reaches it, whether the node is on or not."""
        node = self.node(HOSTS.index(host) + 1)
        return base.folder(node["number"]) + ("/root" if node["state"] == "on" else "") + path

    def switch_on(self, *hosts):
        for host in hosts:
            self.sandbox("start", host)
        self.sandbox("wait", *hosts, "--no-daemon", "--timeout", 180, timeout=200)

    def for_tool(self, command):
        """A command for pcs may have that for crmsh in a comment."""
        pcs, _, crmsh = command.partition("  # crmsh: ")
        return pcs.strip() if self.has_pcs or not crmsh else crmsh

    def type(self, host, command, may_end=(0,)):
        """Who types on a node that is off has switched all on before."""
        command = self.for_tool(command).replace(*NETWORK)
        for pattern, stand_in in STAND_INS:
            found = re.fullmatch(pattern, command)
            if found:
                say(f"{host}# {command}    (in its place: {stand_in.__name__})")
                return stand_in(self, host, *found.groups())
        off = [n["name"] for n in base.request("status") if n["state"] == "off"]
        if host in off:
            self.switch_on(*off)
        say(f"{host}# {command}")
        done = self.run(HOSTS.index(host) + 1, "cd /tmp; " + command, timeout=400)
        expect(done.returncode in may_end, f"it ends with {' or '.join(map(str, may_end))}"
               + f", not {done.returncode}\n{done.stdout}{done.stderr}" * (done.returncode not in may_end))
        return done.stdout

    def configure_by_hand(self):
        """doc/by-hand.md; what it says of every node is done there, the rest is typed on one."""
        blocks = page.blocks(page.sections("doc/by-hand.md")["First configuration"])
        smb_conf = next("\n".join(b) + "\n" for b in blocks if b[0] == "[global]")
        for k, host in enumerate(HOSTS, 1):
            base.write(self.path(host, "/etc/samba/smb.conf"), smb_conf)
            self.sh(k, f"useradd -M -u {UID} {USER}")
            os.makedirs(self.path(host, WANTED))
            for name in "smbd", "nmbd", "ctdb":     # as Debian's packages do
                os.symlink(f"/lib/systemd/system/{name}.service", self.path(host, f"{WANTED}/{name}.service"))
        self.sh(1, "rm -r /run/clusterfs/share*")       # the sandbox's own
        for line in [line for b in blocks if b[0] != "[global]" for line in b]:
            command, _, comment = map(str.strip, line.partition("  #"))
            if self.has_pcs:
                command = comment.partition("with pcs: ")[2] or command.replace("cotdb.crm", "cotdb.pcs")
            for host in HOSTS if command.startswith("systemctl") else HOSTS[:1]:
                self.type(host, command)
        for k in range(1, self.n + 1):
            expect_equal(self.sh(k, "cotdb check"), "0 errors, 0 warnings\n", "cotdb check has no complaint")
        self.sh(1, "echo hello >/clusterfs/share/hello")
        self.serves()
        expect_equal(self.sh(2, "cat /clusterfs/share/hello"), "hello\n", "the share is in what all nodes have")

    def serves(self, *numbers):
        """Each of these nodes gives the user's files, and an address leads to one of them."""
        def listed(where):
            done = self.smbclient(where, "ls", credentials=f"{USER}%{PASSWORD}")
            return done.returncode == 0 and "hello" in done.stdout
        numbers = numbers or range(1, self.n + 1)
        self.wait_active(*numbers)
        for where in [*numbers, *("10.77.0.11", "10.77.0.12")]:
            self.wait(f"{USER} sees the files at {where}", lambda: listed(where), 60, 0.3)


# ---- in place of what cannot be done in a sandbox ----------------------------------------------------------------

def disable(c, host, services):
    """No node has systemd: its part of the work."""
    for name in services.split():
        os.unlink(c.path(host, f"{WANTED}/{name}.service"))


def install(c, host):
    """The same build once more, into the running node; refused where the daemon runs, as a package would be."""
    c.sandbox("install", host, base.load_conf()["inst"])


def shut_down(c, host):
    c.off(HOSTS.index(host) + 1)


def switch_on(c, host):
    c.switch_on(host)


def copy(c, host, files, to, directory):
    """No node has an sshd."""
    for file in files.split():
        shutil.copy2(c.path(host, file), c.path(to, directory))


def same_packages(c, host):
    """There are no newer ones."""


def pacemaker_started(c, host):
    """Its unit requires corosync's, and the admin waits until crm_mon shows the node."""
    c.sh(HOSTS.index(host) + 1, "systemctl start corosync && systemctl start pacemaker")
    c.sandbox("wait", host, "--no-daemon")


def edit(c, host):
    (edit_token if c.task == "Virtual machines that pause" else edit_nodelist)(c, host)


def edit_token(c, host):
    token = next(b[0] for b in page.blocks(page.sections("doc/nodes.md")[c.task]) if b[0].startswith("token:"))
    path = c.path(host, COROSYNC_CONF)
    base.write(path, re.sub(r"token: \d+", token, base.read(path)))


def edit_nodelist(c, host):
    """The node of the page's example is taken out of corosync.conf, or put in if it is not there, and two_node set as
    the page says."""
    blocks = page.blocks(page.sections("doc/nodes.md")["Add a node"])
    entry = "\n".join(next(b for b in blocks if b[0] == "node {"))
    entry, path = entry.replace(*NETWORK), c.path(host, COROSYNC_CONF)
    name = re.search("name: (.*)", entry).group(1)
    text, is_out = re.subn(r" *node \{[^}]*name: " + name + r"\n[^}]*\}\n", "", base.read(path))
    if not is_out:
        text = text.replace("nodelist {\n", f"nodelist {{\n{entry}\n")
    base.write(path, re.sub("two_node: .", f"two_node: {int(text.count('ring0_addr') == 2)}", text))


def for_installed_agent(text):
    """Adds to each address what the pages say for the IPaddr2 that is installed."""
    return text.replace("nic=eth0", "nic=eth0" + "".join(f" {k}={v}" for k, v in example.link_check_off().items()))


def change_example(c, host, name):
    """As the example says for a filesystem without DLM, which a sandbox cannot have: its nodes share a directory."""
    path = c.path(host, "/tmp/" + name)
    text = base.read(path)
    dlm = re.search(r"^(?:primitive|pcs -f \S+ resource create) p_dlm .*?[^\\]\n", text, re.M | re.S).group()
    policy = re.search(r"^.*property .*no-quorum-policy=freeze\n| \\\n +no-quorum-policy=freeze", text, re.M).group()
    for old, new in ((policy, ""), (dlm, ""), ("g_fs p_dlm p_fs", "g_fs p_fs"),
                     ("device=/dev/shared/files directory=/clusterfs fstype=gfs2",
                      f"device={smbd.STORE} directory=/clusterfs fstype=none options=bind")):
        expect(old in text, f"the example has {old.splitlines()[0]}")
        text = text.replace(old, new)
    base.write(path, for_installed_agent(text).replace(*NETWORK))


def set_up(c, host, arguments):
    """No node has an sshd, so setup prints a command for the others. Its question is answered by --yes."""
    k, command = HOSTS.index(host) + 1, f"cotdb setup {arguments} --yes"
    output = c.run(k, command, timeout=400).stderr
    there = re.search(r"Run this there:\n +(.*)", output)
    expect(there, "it says what to run on the other nodes" + f"\n{output}" * (not there))
    for other in {*range(1, c.n + 1)} - {k}:
        c.sh(other, there[1] + " --yes", 120)
    output = c.sh(k, command, 400)
    say(output)
    expect("cotdb health: ok" in output.lower(), "then it ends with a healthy cluster")


def prepared_by_hand(c, host):
    """What the page has in place of setup, for a cluster that is configured by hand"""
    copy(c, HOSTS[0], "/etc/samba/smb.conf", host, "/etc/samba/")
    c.sh(HOSTS.index(host) + 1, "crm_resource --wait; crm_resource --cleanup -r p_smbd && cotdb wait-serving", 400)


def verified(c, host, user, options):
    """The password is in a file, and the question is answered by --yes."""
    login = f"printf 'username = {user}\\npassword = {PASSWORD}\\n' >/run/login"
    say(c.sh(HOSTS.index(host) + 1, f"{login}; cotdb verify -A /run/login {options} --yes", 400))


def password_typed(c, host, user):
    c.sh(HOSTS.index(host) + 1, f"printf '{PASSWORD}\\n{PASSWORD}\\n' | smbpasswd -s -a {shlex.quote(user)}")


def client_outside(c, host, user, address, commands):
    done = c.smbclient(address, commands, credentials=f"{user}%{PASSWORD}")
    expect(done.returncode == 0, f"{user} sees the share at {address}" + f": {done.stdout}" * done.returncode)


STAND_INS = [
    (r"systemctl disable --now (smbd .*)", disable),
    (r"apt install \./cotdb_.*", install),
    (r"apt install (?:pacemaker|corosync).*", same_packages),
    (r"systemctl start pacemaker", pacemaker_started),
    (r"poweroff", shut_down),
    (r"systemctl disable --now pacemaker corosync", shut_down),
    (r"systemctl enable --now corosync pacemaker", switch_on),
    (r"scp (.+) (\w+):(\S+)", copy),
    (r"editor " + COROSYNC_CONF, edit),
    (r"editor ((?:cotdb|mount).(?:crm|pcs))", change_example),
    (r"cotdb setup", prepared_by_hand),
    (r"cotdb setup (.*)", set_up),
    (r"cotdb verify -U (\w+) (--failover)", verified),
    (r"smbpasswd -a (\w+)", password_typed),
    (r"smbclient -U (\w+) //([0-9.]+)/share -c (\w+)", client_outside),
]
assert smbd.SHARE == "share"    # which smbclient of smb.py asks for, and the pages' example has
