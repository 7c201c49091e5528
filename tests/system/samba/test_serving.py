# SPDX-License-Identifier: GPL-3.0-or-later
"""Each node tests what it serves, and one that alone cannot serve loses its addresses (doc/design/serving.md).

The shares are on FUSE mounts, whose daemons can be killed and stopped. The mounts cache attributes for an hour."""
import contextlib
import json
import time

import pytest

from crowd import Crowd
from harness import cotdb_status
from link import kept_off, no_link, where
from smb import Samba
from smb2 import OK, Connection

ADDRESSES = "10.77.0.201", "10.77.0.202"
MOUNT = ("mkdir -p /run/data && (bindfs -f -o attr_timeout=3600,entry_timeout=3600,negative_timeout=3600 "
         "/run/clusterfs/data /run/data </dev/null >/dev/null 2>&1 & echo $! >/run/bindfs.pid) && "
         "until grep -q ' /run/data ' /proc/mounts; do kill -0 $(cat /run/bindfs.pid) || exit; sleep 0.05; done")
SHARES = "[docs]\npath = /run/data/docs\nread only = no\nvfs objects = fileid\n"
ONLY_DOCS_COUNTS = "[global]\ncotdb:optional mounts = /clusterfs\n"
# EXT4_IOC_SHUTDOWN, without a flush
SHUT_DOWN = """python3 -c 'import fcntl, os, struct, sys
fcntl.ioctl(os.open(sys.argv[1], 0), 0x8004587D, struct.pack("I", 2))' """
# COTDB_CONTROL_SERVING, through libcotdb
ASK = """python3 -c '
import ctypes as c, sys
lib, h = c.CDLL("libcotdb.so.1"), c.c_void_p()
class Control(c.Structure):
    _fields_ = [("pnn", c.c_uint32), ("opcode", c.c_uint32), ("rest", c.c_uint64 * 3)]
class Reply(c.Structure):
    _fields_ = [("status", c.c_int32), ("data", c.c_char_p), ("rest", c.c_uint64 * 3)]
r = Reply()
assert lib.cotdb_connect(c.byref(h), None, 20000) == 0
assert lib.cotdb_control(h, c.byref(Control(int(sys.argv[1]), 0x434F001C)), c.byref(r)) == 0 and r.status == 0
print(r.data.decode())' """


def facts(c, k):
    """Of node k, as node1 gets them"""
    return json.loads(c.sh(1, ASK + str(k - 1)))


def group(c, k, share):
    return next((g for g in facts(c, k).get("shares", []) if share in g["names"]), {})


def wait_state(c, state, *nodes, share="docs"):
    c.wait(f"[{share}] is {state} on {nodes}", lambda: all(group(c, k, share).get("state") == state for k in nodes),
           60, 0.5)


def configure(c, k, text):
    c.sh(k, f"cat >>/etc/samba/smb.conf <<'END'\n{text}\nEND\nsmbcontrol smbd reload-config")


@pytest.fixture
def begin():
    """begin(3): so many nodes, on which [docs] works"""
    def cluster(n, *options, settings=ONLY_DOCS_COUNTS):
        c = stack.enter_context(Samba(n, "--device-ids", "--token", "3000", *options))
        c.sh(1, "install -d -o smbuser /clusterfs/data/docs && touch /clusterfs/data/docs/marker")
        for k in range(1, n + 1):
            c.sh(k, MOUNT)
            configure(c, k, settings + SHARES)
        wait_state(c, "ok", *range(1, n + 1))
        return c

    with contextlib.ExitStack() as stack:
        yield cluster


def signal(c, name, *nodes):
    for k in nodes:
        c.sh(k, f"kill -{name} $(cat /run/bindfs.pid)")


def places(c):
    return [where(c, address) for address in ADDRESSES]


def wait_served_without(c, k):
    c.wait(f"the addresses leave node{k}", lambda: all(len(p) == 1 and k not in p for p in places(c)), 60, 0.5)
    for address in ADDRESSES:
        assert "marker" in c.sh(k, f"smbclient -U smbuser%secret //{address}/docs -c ls")


def wait_taken_again(c, k):
    wait_state(c, "ok", k)
    c.wait(f"node{k} takes addresses again", lambda: kept_off(c, k) == [], 60, 0.5)


def test_dead_mount(begin):
    c = begin(2)
    victim, = where(c, ADDRESSES[0])
    signal(c, "KILL", victim)
    wait_served_without(c, victim)
    why = "/run/data has failed (Transport endpoint is not connected)"
    assert [n["why"] for n in cotdb_status(c, 3 - victim)["not_serving"]] == [why]
    for command in "cotdb addresses", "cotdb events", "cotdb status":
        said = c.run(3 - victim, command).stdout
        assert why in " ".join(said.split()) and "no link" not in said.lower()


@pytest.mark.long
@pytest.mark.seconds(600)
def test_stalls_and_empty_mount_point(begin):
    c = begin(3)
    before = places(c)
    victim, = before[0]

    signal(c, "STOP", 1, 2, 3)
    wait_state(c, "hangs", 1, 2, 3)
    c.wait("the stall outlasts the grace",
           lambda: all(facts(c, k)["storage"][0]["for_ms"] > 20000 for k in (1, 2, 3)), 60, 2)
    assert int(c.sh(victim, "pgrep -c --older 10 cotdb-watch")) <= 4, "probes do not pile up"
    assert places(c) == before and [kept_off(c, k) for k in (1, 2, 3)] == [[], [], []]

    signal(c, "CONT", *{1, 2, 3} - {victim})
    wait_served_without(c, victim)
    signal(c, "CONT", victim)
    wait_taken_again(c, victim)

    victim, = where(c, ADDRESSES[0])
    c.sh(victim, "umount -l /run/data && mkdir /run/data/docs")
    wait_state(c, "not-mounted", victim)
    wait_served_without(c, victim)
    c.sh(victim, "rmdir /run/data/docs && " + MOUNT)
    wait_taken_again(c, victim)

    # A probe that hangs does not keep the node from stopping
    signal(c, "STOP", victim)
    wait_state(c, "hangs", victim)
    c.sh(victim, f"crm_standby --node {c.name(victim)} --update on && crm_resource --wait", timeout=120)
    assert c.output(victim, "pgrep cotdb-watch", (0, 1)) == ""
    signal(c, "CONT", victim)
    assert c.fencings() == [] and c.failures(1) == []


@pytest.mark.long
def test_fault_of_some_shares(begin):
    """[share] works all the time"""
    def stays_for(k, seconds):
        c.wait(f"the fault has lasted for {seconds} s", lambda: any(
            s["state"] == "failed" and s["for_ms"] > seconds * 1000 for s in facts(c, k)["storage"]), 60, 2)
        assert where(c, ADDRESSES[0]) == [k]
        assert "docs: /run/data " in " ".join(c.run(k, "cotdb health").stdout.split())

    c = begin(2, "--param", "share_fault_delay=1h", settings="")
    first, = where(c, ADDRESSES[0])
    with Crowd(c, ADDRESSES[0]) as crowd:
        signal(c, "KILL", first)
        stays_for(first, 18)
        configure(c, first, "[docs]\ncotdb:optional = yes")
        c.wait("it is optional", lambda: group(c, first, "docs").get("is_optional"), 30, 0.5)
        c.sh(1, "crm_resource -r p_cotdb -p share_fault_delay -v 12s && crm_resource --wait")
        stays_for(first, 40)
        assert crowd.lost == 0
        configure(c, first, "[docs]\ncotdb:optional = no")
        wait_served_without(c, first)

        c.sh(first, "umount -l /run/data && " + MOUNT)
        wait_taken_again(c, first)
        signal(c, "KILL", 3 - first)
        stays_for(3 - first, 20)


@pytest.mark.long
def test_disks_that_give_up(begin):
    """Nobody writes, and the flags of an ext4 that has aborted need not change"""
    def is_ok_after_two_probes():
        start = time.monotonic()
        c.wait("the probes answer",
               lambda: all(s["age_ms"] + 4000 < (time.monotonic() - start) * 1000 for s in facts(c, 2)["storage"]),
               60, 0.5)
        return group(c, 2, "work")["state"] == "ok"

    c = begin(2, "--disk", "300")
    c.sh(2, "truncate -s 16M /run/image && mkfs.ext4 -q /run/image && mkdir /run/disk && "
            "mount -o loop /run/image /run/disk")
    configure(c, 2, "[work]\npath = /run/disk\nread only = no\n[archive]\npath = /run/disk")
    wait_state(c, "ok", 2, share="work")
    times = c.sh(2, "! cat /dev/zero >/run/disk/filler && stat -c '%x %y %z' /run/disk")
    assert is_ok_after_two_probes(), "a full disk is no fault"
    c.sh(2, "fsfreeze --freeze /run/disk")
    try:
        assert is_ok_after_two_probes(), "nor is a snapshot"
    finally:
        c.sh(2, "fsfreeze --unfreeze /run/disk")
    assert c.sh(2, "stat -c '%x %y %z' /run/disk") == times

    c.sh(2, "mount -o remount,errors=remount-ro,abort /run/disk")
    c.wait("[work] is unusable", lambda: group(c, 2, "work")["state"] in ("read-only", "failed"), 30, 0.5)
    # Before Linux 6.15, it may refuse reads too
    assert (group(c, 2, "archive")["state"] == "ok") == (c.run(2, "head -c 1 /run/disk/filler").returncode == 0)
    assert "work: /run/disk " in " ".join(c.run(1, "cotdb health").stdout.replace(", archive", "").split())
    c.sh(2, SHUT_DOWN + "/run/disk")
    wait_state(c, "failed", 2, share="archive")

    c.sh(2, "mount -o remount,errors=remount-ro,abort /var/lib/cotdb")
    c.wait("node2 says why it is out", lambda: "cannot write to /var/lib/cotdb" in c.run(2, "cotdb status").stdout,
           30, 0.5)
    assert c.fencings() == []


@pytest.mark.long
def test_facts(begin):
    c = begin(2)
    c.wait("the users are known", lambda: facts(c, 2).get("users") == {"smbuser": 5000}, 30, 0.5)
    c.wait("and the SID, which needs the name from smb.conf", lambda: facts(c, 2)["sid"], 30, 0.5)
    one, two = facts(c, 1), facts(c, 2)
    assert one["settings"] == two["settings"] and one["settings"]["netbios name"] == "CLUSTER"
    assert two["sid"] == c.sh(1, "net getlocalsid").split()[-1]
    assert group(c, 1, "docs") == group(c, 2, "docs")

    # The file ids are those of smbd
    modules = {"plain": "", "name": "fileid", "gluster": "glusterfs_fuse", "id": "fileid\nfileid:algorithm = fsid",
               "host": "fileid\nfileid:algorithm = hostname"}
    configure(c, 1, "".join(f"[{name}]\ncopy = docs\nvfs objects = {m}\n" for name, m in modules.items()))
    wait_state(c, "ok", 1, share="host")
    for name in modules:
        user = Connection(c, 1, name)
        assert user.open(name) == OK
        file, = json.loads(c.sh(1, "smbstatus --locks --json"))["open_files"].values()
        # smbstatus of Samba 4.17 prints only the low 32 bits
        assert (file["fileid"]["devid"] - int(group(c, 1, name)["device_id"], 16)) % 2 ** 32 == 0, name
        assert user.close() == OK

    # Changes of an included file, of the registry and of the CIB are noticed
    configure(c, 2, "[global]\nregistry shares = yes\ninclude = /etc/samba/%h.conf")
    c.wait("smb.conf is read", lambda: facts(c, 2)["config"]["outdated_ms"] is None, 30, 0.5)
    c.sh(2, "printf '[typo]\\npath = /run/data/dosc\\n' >/etc/samba/$(hostname -s).conf")
    wait_state(c, "missing", 2, share="typo")
    c.sh(1, "net conf addshare added /run/data/docs")
    wait_state(c, "ok", 2, share="added")
    assert "smbd-version" not in [f["rule"] for f in facts(c, 2)["findings"]]
    for k in 1, 2:      # as if the package had been upgraded under the running smbd
        c.sh(k, "echo 4.0.0 >/run/cotdb/samba-version")
    c.sh(1, "crm_attribute --name no-quorum-policy --update ignore")
    c.wait("a finding comes", lambda: "no-quorum-ignore" in [f["rule"] for f in facts(c, 2)["findings"]], 30, 0.5)
    assert any(f["rule"] == "smbd-version" and f"4.0.0 on {c.name(1)}" in f["text"] for f in facts(c, 2)["findings"])

    # What is old says so, and another process takes over
    c.sh(2, "kill -STOP $(pgrep -o cotdb-watch)")
    c.wait("the facts grow old", lambda: (facts(c, 2)["age_ms"] or 0) > 3000, 30, 0.5)
    c.wait("they are fresh again", lambda: (facts(c, 2)["age_ms"] or 9999) < 1500, 60, 0.5)
    wait_state(c, "missing", 2, share="typo")
    assert kept_off(c, 2) == []


@pytest.mark.long
def test_alternative_name_of_interface(cluster):
    c = cluster(1, "--samba")
    c.sh(1, "crm_resource -r p_ip1 --meta -p target-role -v Stopped && crm_resource --wait")
    c.sh(1, "crm_resource -r p_ip1 -p nic -v enp0s18")
    c.wait("there is no such interface", lambda: no_link(c, 1, ADDRESSES[0]), 30, 0.2)
    c.sh(1, "ip link property add dev eth0 altname enp0s18")
    c.wait("it is found by that name", lambda: not no_link(c, 1, ADDRESSES[0]), 30, 0.2)
