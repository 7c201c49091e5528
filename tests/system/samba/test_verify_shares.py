# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb verify` says what it has proved and what not: for each kind of share, for nodes that differ, hang or are gone,
and for wrong logins."""
import json
import re
import shlex

import pytest

from verifying import LOGIN, account_write, configure, expect_proved, files, found, smbd, verify

pytestmark = pytest.mark.long

ODD = "Büro $(x) 'a'"
KINDS = f"""
[homes]
path = /clusterfs/homes/%S
read only = no
[printer]
path = /clusterfs/spool
printable = yes
[hidden]
path = /clusterfs/share
read only = no
browsable = no
[{ODD}]
path = /clusterfs/share
read only = no
[sealed]
path = /clusterfs/share
read only = no
server smb encrypt = required
[dfs]
path = /clusterfs/share
read only = no
msdfs root = yes
[uncached]
path = /clusterfs/share
read only = no
oplocks = no
[archive]
path = /clusterfs/share
[off]
path = /nowhere
available = no
[others-write]
path = /clusterfs/share
write list = root
[closed]
path = /clusterfs/share
valid users = root
[top]
path = /clusterfs
read only = no
"""
# Types at the prompt, and prints all that the terminal has shown
TERMINAL = """
import os, pty, sys
pid, fd = pty.fork()
if not pid:
    os.execvpe("cotdb", ["cotdb", "verify", "-U", "smbuser", "share"], {**os.environ, "TERM": "xterm"})
shown = b""
while b"Password for smbuser: " not in shown:
    shown += os.read(fd, 1000)
os.write(fd, b"secret\\n")
try:
    while True:
        shown += os.read(fd, 1000)
except OSError:
    sys.stdout.buffer.write(shown)
"""


def check_kinds(c):
    c.sh(1, "install -d -m 1777 /clusterfs/spool; chmod 755 /clusterfs")
    spooled = c.sh(1, "stat -c %y /clusterfs/spool")
    configure(c, (1, 2, 3), KINDS)
    report = verify(c)
    assert (report["result"], found(report)) == ("unknown", {
        "no-file-share": ["off", "printer"], "no-oplocks": ["uncached"], "read-only": ["archive"], "no-home": ["homes"],
        "write-denied": ["others-write", "top"], "access-denied": ["closed"]})
    assert c.sh(1, "stat -c %y /clusterfs/spool") == spooled
    for k in 1, 2, 3:
        c.sh(k, "install -d -o smbuser /clusterfs/homes/smbuser; sed -i '/^smbuser:/s,:/:,:/home/x:,' /etc/passwd")
    expect_proved(verify(c, f"HOMES hid* sealed dfs top/share2 {shlex.quote(ODD)}"),
                  ["homes", "hidden", "sealed", "dfs", "top/share2", ODD])
    assert verify(c, "archive uncached")["result"] == "ok"
    for word in "printer", "nowhere":
        assert c.run(1, f"cotdb verify {LOGIN} {word}").returncode == 2


def check_differences(c):
    configure(c, (1, 2))
    c.sh(3, "install -d -o smbuser /run/local")
    configure(c, (3,), "[share]\npath = /run/local\n[share2]\nread only = yes\n[share3]\nlocking = no\n"
                       "[share4]\nfake oplocks = yes\n[extra]\npath = /clusterfs/share\nread only = no")
    assert found(verify(c)) == {"not-shared": ["share"], "access-differs": ["share2"], "lock-not-refused": ["share3"],
                                "oplock-not-broken": ["share4"], "share-missing": ["extra"]}
    assert c.sh(3, "ls /run/local") == ""
    configure(c, (1,), "[share2]\navailable = no")
    configure(c, (3,))
    assert found(verify(c)) == {"share-missing": ["share2"]}


def check_logins(c):
    configure(c, (1, 2, 3), settings="server smb encrypt = required")
    expect_proved(verify(c))
    shown = c.sh(1, f"python3 -c {shlex.quote(TERMINAL)}")
    assert "secret" not in shown and re.search(r"Testing shares \[#+\] 1/1.*OK:", shown, re.S)
    account_write(c, password="wrong")
    report = verify(c)
    assert [one["name"] for one in report["findings"]] == ["login-not-tried", "login-refused", "login-refused"]
    configure(c, (1, 2, 3), settings="map to guest = bad user")
    account_write(c, user="nemo")
    assert "login-refused" in found(verify(c))
    account_write(c)
    # Only the node's name, which stands for another of its addresses, gets a client in
    c.sh(3, "ip address add 10.77.0.103/24 dev eth0")
    c.sh(1, f"ip address add 10.77.0.101/24 dev eth0; ip route add 10.77.0.103 dev eth0 src 10.77.0.101; "
            f"{{ echo 10.77.0.103 {c.name(3)}; grep -vw {c.name(3)} /etc/hosts; }} >/run/hosts; cp /run/hosts /etc")
    configure(c, (3,), settings="hosts deny = 10.77.0.1")
    expect_proved(verify(c))


def check_many(c):
    """Storage that hangs for many shares costs only a few timeouts, and a kill leaves no file."""
    many = "".join(f"[many{i}]\npath = /clusterfs/share\nread only = no\n" for i in range(40))
    configure(c, (1, 2), many)
    configure(c, (3,), many.replace("read only = no", "read only = no\npreexec = flock /run/gate true"))
    with c.start(3, "flock /run/gate sh -c 'echo held; cat'") as gate:
        assert gate.stdout.readline() == "held\n"
        names = found(verify(c, "--timeout 8s 'many*'"))
    assert set(names) == {"no-answer", "given-up"} and len(names["no-answer"]) < 8
    assert len(names["no-answer"] + names["given-up"]) == 40
    configure(c, (3,), many)
    c.sh(1, f"cotdb verify {LOGIN} & until ls /clusterfs/share | grep -q cotdb-verify; do kill -0 $!|| exit; done; "
            "kill -KILL $!")
    c.wait("smbd has deleted the files", lambda: not files(c), 10)


def check_lost_lock(c):
    """The finding names the request that has timed out, and not the close that follows it."""
    rule = "INPUT -p tcp --dport 445 -m string --algo bm --hex-string '|fe534d42 4000 0100 00000000 0a00|' -j DROP"
    c.sh(3, "iptables -A " + rule)
    report = verify(c, "--timeout 8s share")
    c.sh(3, "iptables -D " + rule)
    assert [one["text"] for one in report["findings"]] == \
        [f"No answer through {c.name(3)} within 8 s, while locking a file."]
    c.wait("smbd has deleted the file", lambda: not files(c), 30, 0.5)


def check_fewer_nodes(c):
    configure(c, (1, 2, 3))
    c.sh(3, "smbcontrol smbd shutdown")
    c.wait("smbd has ended", lambda: not smbd.answers(c.node(3)), 10)
    assert found(verify(c, "share")) == {"unreachable": []}
    c.sh(3, "cotdb supervisor stop")
    c.wait("the node has left", lambda: [n["state"] for n in json.loads(c.sh(1, "cotdb nodes --json"))["nodes"]]
           == ["active", "active", "absent"], 20)
    report = verify(c, "share")
    assert (report["result"], report["shares"][0]["result"], found(report)) == \
        ("unknown", "unknown", {"node-inactive": []})


def test_shares(cluster):
    c = cluster(3, "--no-pacemaker", "--samba", "--device-ids", "--token", "3000")
    account_write(c)
    for check in check_kinds, check_differences, check_logins, check_many, check_lost_lock, check_fewer_nodes:
        check(c)
        assert not files(c)


def test_one_node(cluster):
    c = cluster(1, "--no-pacemaker", "--samba")
    account_write(c)
    report = verify(c)
    assert (report["result"], found(report)) == ("ok", {"one-node": []})
