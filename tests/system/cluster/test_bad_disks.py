# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk loses or refuses writes, or a reader keeps a replica locked: no commit is lost, and no node is fenced."""
import pathlib
import subprocess

import pytest

DIR = "/var/lib/cotdb/persistent"
SLOW = "--token", "3000"


def put(c, k, value):
    return c.run(k, f"ctdb attach kept.tdb persistent && timeout 50 ctdb pstore kept.tdb key {value}").returncode == 0


def serves(c, k, value):
    c.wait(f"node{k} serves {value}", lambda: c.run(k, "timeout 5 ctdb pfetch kept.tdb key").stdout.strip() == value,
           30, 0.5)


def standby(c, k, state):
    c.sh(k, f"crm_standby -N {c.name(k)} -v {state}")
    c.wait(f"standby of node{k} is {state}", lambda: (c.daemon(k) is None) == (state == "on"), 30, 0.5)


def log(c, k):
    return c.sh(k, "cat /var/log/cotdb.log")


@pytest.fixture
def failing_sync(tmp_path):
    source = pathlib.Path(__file__).with_name("failing-sync.c")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", tmp_path / "failing.so", source], check=True)
    return "--preload", str(tmp_path / "failing.so")


@pytest.mark.long
@pytest.mark.parametrize("is_open", [False, True])
def test_a_lost_write_is_not_passed_on(cluster, is_open):
    c = cluster(3, *SLOW)
    assert put(c, 1, "password-old") and put(c, 1, "password-new")
    standby(c, 3, "on")
    standby(c, 1, "on")
    if is_open:
        standby(c, 1, "off")
        serves(c, 1, "password-new")
    c.sh(1, f"LC_ALL=C sed s/password-new/password-old/g {DIR}/kept.tdb.0 >/tmp/bad && "
            f"dd if=/tmp/bad of={DIR}/kept.tdb.0 conv=notrunc")
    c.sh(3, f"rm {DIR}/*")
    standby(c, 1, "off")
    standby(c, 3, "off")
    for k in 3, 2, 1:
        serves(c, k, "password-new")
    c.sh(1, f"grep -q password-old {DIR}/kept.tdb.0.damaged-*")
    assert c.fencings() == []


def test_the_last_sync_of_a_transaction_fails(cluster, failing_sync):
    c = cluster(1, "--no-pacemaker", *failing_sync)
    c.sh(1, f"printf '6 {DIR}/kept.tdb.0' >/var/lib/failing")     # two come before libtdb's four
    assert not put(c, 1, "new")
    assert "failed to remove recovery magic" in log(c, 1)


@pytest.mark.long
def test_a_generation_that_is_not_on_disk_is_not_accepted(cluster, failing_sync):
    c = cluster(3, *SLOW, *failing_sync)
    path = c.sh(2, "find /var/lib/cotdb -name generation").strip()
    c.sh(2, f"printf '1 {path}.tmp' >/var/lib/failing")
    standby(c, 3, "on")
    c.wait("node2 gives up", lambda: "reason=restart-limit" in log(c, 2), 30, 0.5)
    c.wait("node1 commits", lambda: put(c, 1, "new"), 30, 0.5)
    assert c.fencings() == []


@pytest.mark.long
@pytest.mark.parametrize("has_written", [False, True])
def test_a_node_with_a_read_only_disk_leaves(cluster, has_written):
    c = cluster(2, *SLOW, "--disk", "300")
    assert put(c, 1, "first") and put(c, 1, "old")
    if not has_written:
        standby(c, 2, "on")
        standby(c, 2, "off")
        serves(c, 2, "old")
    c.sh(2, "mount -o remount,errors=remount-ro,abort /var/lib/cotdb; ! touch /var/lib/cotdb/x")
    c.wait("node1 commits", lambda: put(c, 1, "new"), 20, 0.5)
    c.wait("node2 says why it is out", lambda: f"cannot write to {DIR}" in c.run(2, "cotdb status").stdout, 20, 0.5)
    # A monitor may have run since, and Pacemaker lists its "degraded" among the failures
    assert c.fencings() == [] and [f for f in c.failures(1) if f["exitcode"] != "190"] == []


@pytest.mark.long
def test_a_node_whose_file_was_removed_leaves_and_returns(cluster):
    c = cluster(2, "--no-pacemaker", *SLOW)
    assert put(c, 1, "old")
    c.sh(2, f"rm {DIR}/kept.tdb.1")
    c.wait("node1 commits", lambda: put(c, 1, "new"), 20, 0.5)
    serves(c, 2, "new")


@pytest.mark.long
def test_stalled_readers_get_no_node_fenced(cluster):
    c = cluster(3, "--samba", *SLOW)
    c.shared_file("ids").write_text("".join(f"UID {1100000 + i} S-1-5-21-1-2-3-{i}\n" for i in range(1, 3000)))
    c.sh(1, "wbinfo --allocate-uid && net idmap restore </clusterfs/ids", timeout=200)
    engine = c.daemon(2)["engine_pid"]
    c.sh(2, "for i in 1 2 3 4; do setsid sh -c 'net idmap dump | sleep 300' >/dev/null 2>&1 & done")
    c.wait("four readers stall",
           lambda: c.sh(2, "for p in $(pidof net); do cat /proc/$p/wchan; done").count("pipe_write") == 4, 20, 0.5)
    c.run(1, "timeout 5 wbinfo --allocate-uid")
    c.wait("the wait is reported", lambda: "(net)" in c.run(2, "cotdb status").stdout, 20, 0.5)
    assert len(c.sh(2, "pidof net").split()) == 4
    standby(c, 3, "on")
    c.wait("ids are allocated", lambda: c.run(1, "timeout 5 wbinfo --allocate-uid").returncode == 0, 30, 0.5)
    assert c.fencings() == [] and c.daemon(2)["engine_pid"] == engine
