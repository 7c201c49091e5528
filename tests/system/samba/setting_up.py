# SPDX-License-Identifier: GPL-3.0-or-later
"""setting_up.py: a Pacemaker cluster as an admin has it before `cotdb setup`, and what the tests of setup expect."""
import contextlib
import json
import re
import shlex

from harness import base, build, daemon
import filesystem
import smbd

OPTIONS = "--bare", "--install", "--samba", "--token", "3000"
TAKE_OVER = "cotdb setup --name FILES --address 10.77.0.201-202 --take-over"
SETUP = "cotdb setup --name files --share projects=/clusterfs/projects --address 10.77.0.201-202/24"
DISTRIBUTION_CONF = "[global]\nworkgroup = WORKGROUP\n[homes]\nread only = yes\n[print$]\npath = /var/lib/samba\n"
SPY = """#!/bin/sh
name=${0##*/}
PATH=${PATH#*:} "$name" "$@"
code=$?
case "$name $*" in
cibadmin*--patch* | crm_attribute*--update* | crm_resource*--set-parameter* | mkdir*" -m "* | ssh*--yes* | \\
"net conf setparm"* | "net ads join"*)
    echo "$name $*" >/run/change
    kill -9 $PPID ;;
esac
exit $code
"""


def mount(c, is_cloned=True):
    real = filesystem.of(base.load_conf())
    for k in range(1, c.n + 1):
        c.sh(k, f"printf %s {shlex.quote(DISTRIBUTION_CONF)} >/etc/samba/smb.conf")
    commands = real.crm_commands() if real else smbd.crm_filesystem()
    if commands:
        daemon.configure(commands if is_cloned else commands[:1], c.node(1))
        c.sh(1, "crm_resource --wait", 200)


def begin(cluster, n, *options, is_cloned=True):
    c = cluster(n, *OPTIONS, *options)
    mount(c, is_cloned)
    return c


def answer(c, k, command, code=0):
    done = c.run(k, command + " --json", 400)
    assert done.returncode == code, done.stdout + done.stderr
    return json.loads(done.stdout)


def prepare_by_hand(c, command=SETUP, k=1):
    """The nodes have no sshd"""
    by_hand = answer(c, k, command + " --yes", 1)["by_hand"]
    for name in by_hand["nodes"]:
        assert answer(c, int(c.alias(name)[4:]), by_hand["command"] + " --yes")["changed"]


def ssh_allow(c):
    """Root's ssh gets from each node to all others"""
    build.packages("sshd")
    nodes = range(1, c.n + 1)
    keys = "".join(c.sh(k, """set -e; ssh-keygen -q -t ed25519 -N '' -f /run/key; cat /run/key.pub
        printf '%s\\n' 'IdentityFile /run/key' 'UserKnownHostsFile /dev/null' 'StrictHostKeyChecking no' \\
            >/etc/ssh/ssh_config""") for k in nodes)
    for k in nodes:
        c.sh(k, f"""set -e; mkdir -p /run/sshd; echo {shlex.quote(keys)} >/run/allowed
            id sshd || useradd --system sshd    # a node has its own users, and may be older than the package
            /usr/sbin/sshd -f /dev/null -h /run/key -o AuthorizedKeysFile=/run/allowed -o UsePAM=yes""")


def killed_after_one_change(c, command):
    """Runs setup on node1, and kills it when it has changed one thing. Returns that, or None if it has finished."""
    c.sh(1, f"""set -e; mkdir -p /run/spies; rm -f /run/change; cd /run/spies
        printf %s {shlex.quote(SPY)} >spy; chmod +x spy
        for name in cibadmin crm_attribute crm_resource mkdir net ssh; do ln -sf spy $name; done""")
    done = c.run(1, f"PATH=/run/spies:$PATH {command} --yes", 400)
    change = c.run(1, "cat /run/change").stdout
    assert change or done.returncode == 0, done.stdout + done.stderr
    return change or None


def health_problems(c, k):
    return {one["name"]: one for one in json.loads(c.run(k, "cotdb health --json").stdout)["problems"]}


def wait_problems(c, k, *names, seconds=40):
    """Until health knows all, and has just these problems, which it returns by name"""
    def poll_health():
        report = json.loads(c.run(k, "cotdb health --json").stdout)
        found = {one["name"]: one for one in report["problems"]}
        print(report["status"], [(one["name"], one["detail"], one["users"]) for one in found.values()],
              report["unknown"], flush=True)
        return not report["unknown"] and set(found) == set(names) and [found]

    return c.wait(f"health reports {names}", poll_health, seconds, 1)[0]


def accounts_mend(c, texts):
    """Types the commands with which setup mends Unix accounts. Returns how many of its texts have some."""
    pattern = re.compile(r"Unix accounts differ: .*; run this on (\S+): (.*)")
    found = [match for text in texts if (match := pattern.search(text))]
    for match in found:
        print(match[0])
        c.sh(int(c.alias(match[1])[4:]), match[2])
    return len(found)


def write(c, text, path="/etc/samba/smb.conf", k=1):
    c.sh(k, f"printf %s {shlex.quote(text)} >{path}")


def password_set(c, *users, password="secret", k=1):
    for user in users:
        c.sh(k, f"printf '{password}\\n{password}\\n' | smbpasswd -s -a {user}")


def undo(c, k=1):
    """Also on the nodes that ssh does not reach"""
    done = answer(c, k, "cotdb setup --undo --yes")
    for name in done.get("by_hand", {}).get("nodes", []):
        done["plan"] += answer(c, int(c.alias(name)[4:]), done["by_hand"]["command"] + " --yes")["plan"]
    return done


@contextlib.contextmanager
def single_server(c, k=1, has_winbindd=False):
    """The node's own smbd, outside Pacemaker"""
    c.sh(k, "mkdir -p /run/samba")
    if has_winbindd:
        c.sh(k, "winbindd -D </dev/null >/dev/null 2>&1")
        c.wait("winbindd answers", lambda: c.run(k, "wbinfo --ping").returncode == 0, 60, 0.2)
    c.sh(k, "smbd -D </dev/null >/dev/null 2>&1")
    c.wait("smbd listens", lambda: c.sh(k, "ss -Htln sport = :445"), 60, 0.2)
    yield
    c.sh(k, "kill $(cat /run/samba/smbd.pid /run/samba/winbindd.pid /run/samba/samba-dcerpcd.pid) || :")
    c.wait("they have ended", lambda: c.fails(k, "pidof smbd winbindd samba-dcerpcd"), 30, 0.2)


def mappings_write(c, first, n, k=1):
    """A winbindd_idmap.tdb with n uids, and as few hash chains as Samba gives it"""
    c.sh(k, shlex.join(["/usr/bin/python3", "-c", f"""
import os, struct, tdb
db = tdb.Tdb("/var/lib/samba/winbindd_idmap.tdb", 0, tdb.NOSYNC | tdb.NOLOCK, os.O_RDWR | os.O_CREAT, 0o644)
for uid in range({first}, {first + n}):
    db[b"UID %d\\0" % uid] = b"S-1-5-21-1-2-3-%d\\0" % uid
    db[b"S-1-5-21-1-2-3-%d\\0" % uid] = b"UID %d\\0" % uid
for key, number in (b"USER HWM", {first + n}), (b"GROUP HWM", {first}), (b"IDMAP_VERSION", 2):
    db[key + b"\\0"] = struct.pack("<I", number)
"""]), 300)


def state(c):
    """All that setup may change without cotdb"""
    files = "cd /etc/samba; tail -v -n 99 *; ls /run/clusterfs"
    return [c.sh(1, "cibadmin --query --scope configuration"), *(c.sh(k, files) for k in range(1, c.n + 1))]


def refuses(c, command, text, k=1):
    before = state(c)
    problems = answer(c, k, command + " --yes", 1)["problems"]
    assert any(re.search(text, problem) for problem in problems), problems
    assert state(c) == before


def user_add(c):
    smbd.add_user(c.node(1))
    c.sh(1, f"printf 'username = {smbd.USER}\\npassword = {smbd.PASSWORD}\\n' >/run/login")


def smbclient(c, address, commands, share="projects", credentials=smbd.CREDENTIALS):
    return c.run(1, shlex.join(["smbclient", "-s", "/dev/null", "-U", credentials, f"//{address}/{share}", "-c",
                                commands]))


def expect_serves(c, *addresses, share="projects"):
    """What is written through one address is read through all"""
    done = smbclient(c, addresses[0], "put /etc/hostname hello", share)
    assert done.returncode == 0, done.stdout + done.stderr
    for address in addresses:
        assert c.name(1) in smbclient(c, address, "get hello -", share).stdout


def share_add(share, path, options=""):
    """The commands of doc/shares.md"""
    return "; ".join([f"net conf addshare {share} {shlex.quote(path)} {options}", *(
        shlex.join(["net", "conf", "setparm", share, *line.split(" = ")]) for line in smbd.SHARE_CONF.splitlines())])


def expect_no_finding(c, *numbers, asks_kinds=False):
    """asks_kinds: except for the question about shares that were taken over"""
    for k in numbers:
        said = c.run(k, "cotdb check").stdout
        if asks_kinds:
            said, n = re.subn(r"(?m)^.* \[share-kind\]\n.*\n", "", said)
            assert n > 0, said
        assert said == "0 errors, 0 warnings\n", said


def expect_verified(c, k=1, options=""):
    c.sh(k, f"cotdb verify -A /run/login {options}", 300)
