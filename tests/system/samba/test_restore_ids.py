# SPDX-License-Identifier: GPL-3.0-or-later
"""No restore gives an id twice or leaves a SID without one, as winbindd sees it; and what else Samba makes of one."""
import json
import re

import pytest
from backup import backup

DATABASES = {"tdb": "winbindd_idmap.tdb", "tdb2": "idmap2.tdb", "autorid": "autorid.tdb"}
A, B, C, D = "S-1-5-13", "S-1-5-14", "S-1-5-15", "S-1-5-1000"


def start(cluster, nodes):
    return cluster(nodes, "--samba", "--no-pacemaker", "--token", "3000")


def use_backend(c, backend):
    """With another range, because the builtin groups have gids of the first one"""
    for k in 1, 2:
        c.sh(k, f"sed -i 's/: backend = .*/: backend = {backend}/; s/: range = .*/: range = 2000000-2999999/' "
                "/etc/samba/smb.conf; smbcontrol winbindd shutdown")
        c.wait("winbindd has stopped", lambda k=k: c.fails(k, "pidof winbindd"), 30)
        c.sh(k, "winbindd -D")
        c.wait("winbindd allocates ids", lambda k=k: c.run(k, "wbinfo --allocate-gid").returncode == 0, 30)


def gids(c, *sids):
    """Each SID has a gid of its own, which leads back to it. Asks the node that does not restore."""
    ids = c.sh(2, "net cache flush" + "".join(f" && wbinfo --sid-to-gid {sid}" for sid in sids)).split()
    assert c.sh(2, "net cache flush" + "".join(f" && wbinfo --gid-to-sid {gid}" for gid in ids)).split() == list(sids)
    return ids


def restore(c, arguments):
    return json.loads(c.sh(1, f"cotdb --json db restore {arguments}"))


def go_back(database, file):
    """The command that loses all that is not in the file, including the counters"""
    return f"ctdb wipedb {database} && ctdb restoredb {file}"


def ranges_have_one_domain(c):
    c.sh(1, "net idmap set range 5 S-1-5-21-1-1-1 && net idmap set range 6 S-1-5-21-3-3-3 && "
            f"ctdb backupdb autorid.tdb /tmp/ranges && {go_back('autorid.tdb', '/tmp/new')} && "
            "net idmap set range 5 S-1-5-21-2-2-2")
    assert restore(c, "/tmp/ranges --missing")["skipped"] == [
        "S-1-5-21-1-1-1: its range 5 now belongs to S-1-5-21-2-2-2"]
    assert c.fails(2, "net idmap get range S-1-5-21-1-1-1")
    assert c.sh(2, "wbinfo -G 2500500 && wbinfo -G 2600500").split() == ["S-1-5-21-2-2-2-500", "S-1-5-21-3-3-3-500"]
    restore(c, "/tmp/ranges")
    c.sh(2, "net idmap set range 7 S-1-5-21-2-2-2")
    assert gids(c, "S-1-5-21-1-1-1-500", "S-1-5-21-2-2-2-500") == ["2500500", "2700500"]


def restoredb_keeps_counters(c, database):
    def next_ids():
        """The user that it adds is in no backup"""
        added = c.sh(2, "printf 'pw\\npw\\n' | pdbedit -t -a -u games")
        return [int(re.search(r"User SID: .*-(\d+)", added)[1]),
                *(int(c.sh(2, f"wbinfo --allocate-{kind}").split()[-1]) for kind in ("uid", "gid"))]

    names = database, "passdb.tdb"
    c.sh(1, " && ".join(f"ctdb backupdb {name} /tmp/{name}.early" for name in names))
    first = next_ids()
    reader = 'import sys, tdb; db = tdb.Tdb(sys.argv[1]); db.read_lock_all(); print("held"); sys.stdin.read()'
    with c.start(1, f"exec /usr/bin/python3 -uc '{reader}' /var/lib/cotdb/persistent/passdb.tdb.0") as process:
        assert process.stdout.readline() == "held\n"
        assert c.fails(1, "ctdb restoredb /tmp/passdb.tdb.early"), "the counter cannot be read"
    assert "games" in c.sh(2, "pdbedit -L")
    c.sh(1, " && ".join(f"ctdb restoredb /tmp/{name}.early" for name in names))
    assert "games" not in c.sh(2, "pdbedit -L")
    assert next_ids() == [one + 1 for one in first]

    # A backup's higher counters are restored
    c.sh(2, "pdbedit -x -u games")
    c.sh(1, " && ".join(f"ctdb backupdb {name} /tmp/{name}.late && {go_back(name, f'/tmp/{name}.early')} && "
                        f"ctdb restoredb /tmp/{name}.late" for name in names))
    assert next_ids() == [one + 2 for one in first]


@pytest.mark.parametrize("backend", ["tdb", *(pytest.param(b, marks=pytest.mark.long) for b in ("tdb2", "autorid"))])
def test_winbindd(cluster, backend):
    c, database = start(cluster, 2), DATABASES[backend]
    daily = f"/tmp/daily --database {database}"
    use_backend(c, backend)
    c.sh(1, f"ctdb backupdb {database} /tmp/new")
    # autorid maps these SIDs when it starts; the test needs some that have no id yet
    rows = {bytes.fromhex(r["key_hex"]): bytes.fromhex(r["value_hex"])
            for r in json.loads(c.sh(1, "cotdb --json db show /tmp/new"))["records"]}
    sids = {sid.encode() + b"\0" for sid in (A, B, C, D)}
    c.shared_file("new").write_bytes(backup(database, 1, {k: v for k, v in rows.items() if not sids & {k, v}}))
    c.sh(1, "cp /clusterfs/new /tmp/new && " + go_back(database, "/tmp/new"))
    a, b = gids(c, A, B)
    c.sh(1, "cotdb db backup /tmp/daily")

    # Ids that were given out after the backup go to nobody else
    later, = gids(c, C)
    uid = c.sh(2, "wbinfo --allocate-uid")
    restore(c, "/tmp/daily")
    assert gids(c, D) != [later] and c.sh(2, "wbinfo --allocate-uid") != uid
    assert gids(c, A, B, C, D)[:2] == [a, b]

    restoredb_keeps_counters(c, database)

    # The mappings were lost, and another SID has taken A's id
    for option in "--missing", f"--only {A} {B}", "--only 'GID *'":
        c.sh(1, go_back(database, "/tmp/new"))
        assert gids(c, C) == [a]
        assert restore(c, f"{daily} {option}")["skipped"] == [f"{A}: its GID {a} now belongs to {C}"]
        assert gids(c, D, A, C, B)[2:] == [a, b]
    restore(c, daily)
    assert gids(c, A, B, C, D)[:2] == [a, b]

    # Release 0.3 left empty records
    c.sh(1, go_back(database, "/tmp/new"))
    c.sh(1, f"ctdb pstore {database} 0x{C.encode().hex()}00 x && ctdb pdelete {database} 0x{C.encode().hex()}00")
    assert "1 empty records" in c.sh(1, "cotdb db diff /tmp/new")
    restore(c, "/tmp/new --missing")
    gids(c, C)
    if backend == "autorid":
        ranges_have_one_domain(c)


@pytest.mark.long
def test_the_other_kinds(cluster):
    c = start(cluster, 1)
    c.sh(1, "net setauthuser -U bob%Planted && cd /tmp && cp /var/lib/cotdb/persistent/secrets.tdb.0 s && tdbbackup s")
    assert "Planted" not in c.sh(1, "cotdb db show /tmp/s.bak")
    assert "Planted" in c.sh(1, "cotdb db show /tmp/s.bak --secrets")

    c.sh(1, "net groupmap add rid=3001 unixgroup=games ntgroup=old && "
            "net groupmap add rid=3002 unixgroup=news ntgroup=free && cotdb db backup /tmp/daily && "
            "net groupmap delete ntgroup=old && net groupmap delete ntgroup=free && "
            "net groupmap add rid=3003 unixgroup=games ntgroup=new")
    assert restore(c, "/tmp/daily --missing")["skipped"] == [], "a database of Samba's was not recognised"
    assert sorted(re.findall(r"(\w+) \(.*-300\d\)", c.sh(1, "net groupmap list"))) == ["free", "new"]


@pytest.mark.long
def test_groups_share_ids_with_other_databases(cluster):
    """A local group takes the next RID and the next gid, without a record in the databases that count them"""
    c = start(cluster, 1)
    group = "net sam createlocalgroup staffers"
    others = f"wbinfo --sid-to-gid {A} && printf 'pw\\npw\\n' | smbpasswd -sa games"
    c.sh(1, "wbinfo --allocate-gid && cotdb db backup /tmp/new && tar xf /tmp/new -C /tmp")
    lose = f"for d in idmap2 passdb group_mapping; do {go_back('$d.tdb', '/tmp/$d.tdb.bak')}; done; net cache flush"
    for before, after, conflicts in [(group, others, {"group_mapping.tdb"}),
                                     (others, group, {"idmap2.tdb", "passdb.tdb"})]:
        c.sh(1, f"set -e; {lose}; {before}; cotdb db backup /tmp/daily; {lose}; {after}")
        done = restore(c, "/tmp/daily --missing")["databases"]
        assert {one["database"] for one in done if one["skipped"]} == conflicts
        assert sum(one["added"] for one in done) == 0
    assert c.sh(1, f"net cache flush; wbinfo -G $(wbinfo --sid-to-gid {A})").strip() == A


@pytest.mark.long
def test_ten_times_the_shares(cluster):
    """Counts instructions, which no other load disturbs"""
    def instructions(n):
        c.sh(1, rf"cd /tmp && printf '[Project%05d]\npath = /tmp\n' $(seq {n}) >shares && net conf import shares && "
                "ctdb backupdb registry.tdb all && ctdb restoredb none", 300)
        text = c.sh(1, "valgrind --tool=cachegrind --cache-sim=no --cachegrind-out-file=/tmp/counts "
                       "cotdb --timeout=5min db restore /tmp/all --missing 2>&1", 300)
        assert sorted(c.sh(1, "net conf listshares").split()) == [f"Project{i + 1:05}" for i in range(n)]
        return int(re.search(r"I +refs: +([\d,]+)", text)[1].replace(",", ""))

    c = start(cluster, 1)
    c.sh(1, "net conf list && ctdb backupdb registry.tdb /tmp/none")
    assert instructions(100) * 13 > instructions(1000)
