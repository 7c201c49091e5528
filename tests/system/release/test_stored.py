# SPDX-License-Identifier: GPL-3.0-or-later
"""Today's code starts on what each release has stored, with all records (stored.py)."""
import pathlib
import random
import re
import shlex
import sys

import pytest

import release
import stored
from harness import base, cotdb_status, expect_equal
from load import dump, expect_values, values_of
from stored import NODES

sys.path.insert(0, release.HERE + "/../samba")
from operating import client, engines, places                                   # noqa: E402
from setting_up import answer, begin, expect_verified, prepare_by_hand, smbclient, smbd, state, user_add  # noqa: E402

DBS = "one.tdb", "two.tdb"
SIZES = 1, 100, 5000
BACKUP = "/clusterfs/backup"
# The first release that has each of these
WITH_LOG, WITH_BACKUP, WITH_WITNESS, WITH_SETUP = "0.3", "0.3", "0.4", "0.4"
SETUP = f"cotdb setup --name FILES --share {smbd.SHARE}=/clusterfs/projects --address 10.77.0.201-202/24"
OTHER = "crm configure primitive p_ip9 IPaddr2 params ip=10.77.0.160 cidr_netmask=24"


def changes(turn):
    """[(node, database, key, value or None)] of commits that add, change and delete records"""
    draw = random.Random(turn)
    return [change for k, db in zip(NODES, DBS) for change in (
        *((k, db, f"{key}.{size}", draw.randbytes(size)) for size in SIZES for key in ("all", turn)),
        (k, db, f"{turn}.{SIZES[0]}", None))]


def commit(c, turn):
    for k, db, key, value in changes(turn):
        c.sh(k, f"ctdb pstore {db} {key} 0x{value.hex()}" if value else f"ctdb pdelete {db} {key}")


def expect_content(c, what, *turns):
    for db in DBS:
        last = {key.encode(): value for turn in turns for _, of, key, value in changes(turn) if of == db}
        for k in NODES:
            c.sh(k, f"ctdb attach {db} persistent")
            expect_values(values_of(dump(c, k, db)), {key: value for key, value in last.items() if value},
                          f"{what}: {db} on node{k} after {turns}")


# ---- what a release is made to store ----

def set_up(c, k=1):
    c.sh(1, "crm_attribute --type rsc_defaults --name resource-stickiness --update 100")
    prepare_by_hand(c, SETUP, k)
    answer(c, k, SETUP + " --yes")
    user_add(c)
    for line in smbd.SHARE_CONF.splitlines():       # for durable handles
        c.sh(1, shlex.join(["net", "conf", "setparm", "global", *line.split(" = ")]))


def set_up_by_hand(c, version):
    """With the resources of that release's manual, on the sandbox's filesystem"""
    path = "README" if version == "0.1" else "doc/examples/cotdb.crm"
    page = release.git("show", f"{release.COMMITS[version]}:{path}", stdout=-1, text=True, check=True).stdout
    page = page.replace("\\\n", "").replace("192.0.2.1", "10.77.0.20")
    statements = re.findall(r"(?m)^(?: +crm configure )?((?:primitive|clone|order|colocation|location) .*)", page)
    for k in NODES:
        c.sh(k, "printf '[global]\\nclustering = yes\\ninclude = registry\\n' >/etc/samba/smb.conf")
    pathlib.Path(c.host_run(1), "manual.crm").write_text(
        "".join(line + "\n" for line in statements if line.split()[1] not in ("p_dlm", "p_fs", "c_fs")))
    c.sh(1, "crm configure load update /run/manual.crm && crm_resource --wait", 300)
    c.sh(1, "install -d -m 777 /clusterfs/projects && net conf setparm global 'netbios name' FILES && "
            f"net conf addshare {smbd.SHARE} /clusterfs/projects writeable=y && crm_resource --restart -r c_smbd", 300)
    user_add(c)


def crash_save(c, version, unwritten):
    """A sandbox keeps its page cache. So one database is put back, as if none of its pages had been written since."""
    for k in NODES:
        c.sandbox("pause", f"node{k}")
    written = {file: file.read_bytes() for file in unwritten}
    for file, data in unwritten.items():
        assert pathlib.Path(f"{file}.wal").exists()
        file.write_bytes(data)
    stored.save(f"{version}-crashed", {})
    for file, data in written.items():
        file.write_bytes(data)
    for k in NODES:
        c.sandbox("resume", f"node{k}")


def work(c, version):
    if version >= WITH_SETUP:
        set_up(c)
        c.sh(1, OTHER + " && crm_resource --wait")
    else:
        set_up_by_hand(c, version)
    c.sh(1, "echo stored >/clusterfs/projects/hello")
    expect_content(c, version)
    commit(c, "first")
    unwritten = {}
    if version >= WITH_BACKUP:
        c.sh(1, f"cotdb db backup {BACKUP}")
    if version >= WITH_LOG:
        unwritten = {file: file.read_bytes()
                     for file in pathlib.Path(base.SANDBOX).glob(f"nodes/*/var/lib/cotdb/persistent/{DBS[0]}.?")}
    commit(c, "second")
    crash_save(c, version, unwritten)


# ---- the databases ----

def daemons_start(c):
    lock, = re.findall(r"(?m)^\./(.*lock)$", c.sh(1, "cd /clusterfs && find . -name '*lock'"))
    c.sandbox("daemon", "--param", f"recovery_lock=/clusterfs/{lock}")


def daemons_stop(c):
    for k in NODES:
        c.sh(k, "cotdb --timeout=30 supervisor stop")
    c.sh(1, "find /clusterfs -mindepth 1 -delete")


@pytest.mark.seconds(600)
def test_files(cluster):
    c = cluster(len(NODES), "--no-pacemaker", "--bare", "--install")
    for version in release.COMMITS:
        for name in f"{version}-stopped", f"{version}-crashed":
            stored.load(c, name)
            generation = int(re.search(r"(?m)^generation (\d+)", c.sh(1, "cat /var/lib/cotdb/state/generation"))[1])
            daemons_start(c)
            assert c.generation(1) > generation
            expect_content(c, name, "first", "second")
            expect_equal([cotdb_status(c, k)["copies"] for k in NODES], [[], []], f"{name}: there is no saved file")
            if name.endswith("crashed"):
                commit(c, "third")
                expect_content(c, name, "first", "second", "third")
            elif version >= WITH_BACKUP:
                c.sh(2, f"cotdb db restore {BACKUP}")
                expect_content(c, f"the backup of {version}", "first")
            daemons_stop(c)


@pytest.mark.seconds(600)
def test_witness(cluster):
    """Nodes with new disks learn from it that the databases are not empty"""
    c = cluster(len(NODES), "--no-pacemaker", "--bare", "--install")
    for version in (version for version in release.COMMITS if version >= WITH_WITNESS):
        stored.load(c, f"{version}-crashed")
        for k in NODES:
            c.sh(k, "rm -rf /var/lib/cotdb")
        daemons_start(c)
        for db in DBS:
            assert any(db in text and "is not served" in text for text in cotdb_status(c, 1)["warnings"]), version
        daemons_stop(c)


# ---- the CIB and the registry ----

def expect_converges_unnoticed(c):
    holder = client(smbd.ADDRESSES[0], "file")
    before = engines(c), places(c), holder.reclaims, len(holder.events)
    done = answer(c, 1, "cotdb setup --yes")
    print(*done["plan"], sep="\n")
    assert not done["kept"] and "as a result" not in str(done["plan"])
    c.sh(1, "crm_resource --wait")
    holder.write(0, b"after")
    assert (engines(c), places(c), holder.reclaims, len(holder.events)) == before
    holder.disconnect()
    assert "p_ip[0-9]" not in state(c)[0] and '"-100"' not in state(c)[0]
    assert not answer(c, 2, "cotdb setup")["changed"]
    assert c.sh(1, "cotdb check").endswith("0 errors, 0 warnings\n")
    expect_verified(c)


def begin_with_user(cluster, **how):
    c = begin(cluster, len(NODES), **how)
    c.sh(1, f"printf 'username = {smbd.USER}\\npassword = {smbd.PASSWORD}\\n' >/run/login")
    return c


@pytest.mark.long
@pytest.mark.seconds(900)
@pytest.mark.parametrize("version", release.COMMITS)
def test_cluster(cluster, version):
    c = begin_with_user(cluster)
    stored.made_by(c, version, "stopped", lambda: work(c, version))
    for k in NODES:
        c.sh(k, "cotdb wait-serving", 200)
    for address in smbd.ADDRESSES:
        assert "stored" in smbclient(c, address, "get hello -", smbd.SHARE).stdout
    assert c.failures(1) == [] and c.fencings() == []
    if version >= WITH_SETUP:
        expect_converges_unnoticed(c)
        assert "p_ip9" not in str(answer(c, 1, "cotdb setup --undo --dry-run")["plan"])
        assert "cotdb-managed" not in c.sh(1, "crm configure show p_ip9")


@pytest.mark.long
@pytest.mark.seconds(900)
def test_pair_of_0_4(cluster):
    """Its CIB blocks a failover until setup has converted it"""
    c = begin_with_user(cluster, is_cloned=False)
    stored.made_by(c, "0.4", "pair", lambda: set_up(c, 1 if c.run(1, "mountpoint /clusterfs").returncode == 0 else 2))
    assert "failover-blocked" in c.run(1, "cotdb check").stdout
    expect_converges_unnoticed(c)

    active = places(c)[smbd.ADDRESSES[0]]
    c.sh(1, f"crm_resource --ban -r c_cotdb -N {active}; crm_resource --wait", 200)
    assert places(c)[smbd.ADDRESSES[0]] != active
    other = client(smbd.ADDRESSES[0], "other")
    other.write(0, b"moved")
    other.disconnect()
