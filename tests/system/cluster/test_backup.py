# SPDX-License-Identifier: GPL-3.0-or-later
"""cotdb db backup, the commands that take its file, and what an admin sees of them at a terminal."""
import configparser
import json
import os
import re
import shlex
import struct
import subprocess

import pytest
from backup import backup

UNITS = os.path.normpath(os.path.dirname(os.path.realpath(__file__)) + "/../../../packaging/systemd")
DIR = "/var/lib/cotdb/persistent"
ALL = "/clusterfs/all.tar"
ODD = "-a b$(touch ran)'\x9b31m.tdb"     # the daemon refuses ESC in a name, but not CSI
SHARES = b"HKLM\\SOFTWARE\\SAMBA\\SMBCONF"
BAR = r"\r%s[^\r]* \[[# ]+\] +\d+%%"


def put(c, name, rows):
    c.shared_file("one").write_bytes(backup(name, 1, rows))
    c.sh(1, "cotdb db restore /clusterfs/one --database=" + shlex.quote(name))


def db(c, k, arguments):
    return json.loads(c.sh(k, f"cotdb db {arguments} --json"))


def records(c, k, file):
    """{database: {key: value}} of a backup"""
    return {one["database"]: {bytes.fromhex(r["key_hex"]): bytes.fromhex(r["value_hex"]) for r in one["records"]}
            for one in db(c, k, f"show {file} --secrets")["databases"]}


def live(c, k):
    c.sh(k, "cotdb db backup /tmp/live.tar")
    return records(c, k, "/tmp/live.tar")


def refused(c, command, why, code=1):
    done = c.run(1, command)
    assert done.returncode == code and why in done.stderr, done.stdout + done.stderr


def restart(c, meanwhile):
    for k in 1, 2:
        c.sh(k, "cotdb --timeout=30 supervisor stop")
    for k in 1, 2:
        meanwhile(k)
    c.sandbox("daemon")
    c.wait_active(1, 2)


def unit_command(name):
    """A command of the service, for a shell"""
    unit = configparser.ConfigParser(interpolation=None)
    unit.read(UNITS + "/cotdb-backup.service")
    variables = unit["Service"]["Environment"].replace("/var/", "/tmp/")       # /var/backups is the host's
    return f"export {variables}; " + unit["Service"][name].replace("$$", "$")


def shares(*names):
    """As Samba's registry has them: keys in upper case, and their names as they were typed"""
    return {SHARES + b"\0": struct.pack("<I", len(names)) + b"".join(name.encode() + b"\0" for name in names),
            **{SHARES + b"\\" + name.upper().encode() + b"\0": bytes(4) for name in names}}


ROWS = {"passdb.tdb": {b"USER_alice\0": b"a", b"USER_bob\0": b"b"}, "registry.tdb": shares("one", "Büro"),
        "locking_persistent.tdb": {b"handle": b"open"}, "no-suffix": {b"key": b"value"}, "empty.tdb": {},
        ODD: {b"key": b"value"}}


def all_are_saved(c):
    """Also those that no client has attached since the start"""
    for name, rows in ROWS.items():
        put(c, name, rows)

    def timer_is_skipped(k):
        assert c.run(k, unit_command("ExecCondition")).returncode == 1

    restart(c, timer_is_skipped)
    answer = db(c, 2, f"backup {ALL}")
    assert {one["database"]: one["records"] for one in answer["databases"]} == {n: len(r) for n, r in ROWS.items()}
    assert c.shared_file("all.tar").stat().st_mode & 0o777 == 0o600
    assert records(c, 1, ALL) == ROWS


def standard_tools_read_it(c):
    assert c.sh(1, f"mkdir /tmp/x && cd /tmp/x && tar xf {ALL} && b2sum -c B2SUMS").count("OK") == len(ROWS) + 1
    put(c, "passdb.tdb", {b"USER_carol\0": b"c"})
    c.sh(1, "ctdb restoredb /tmp/x/passdb.tdb.bak")
    assert live(c, 2) == ROWS


def nothing_changes_after_a_refusal(c):
    put(c, "passdb.tdb", {b"USER_carol\0": b"c"})
    put(c, "registry.tdb", shares("one"))
    before, whole = live(c, 1), c.shared_file("all.tar").read_bytes()
    for damaged, why in (whole[:-1024], "truncated"), (whole.replace("Büro".encode(), b"Buero"), "at registry.tdb.bak"):
        c.shared_file("bad.tar").write_bytes(damaged)
        for command in "show", "diff", "restore", "restore --database passdb.tdb":
            refused(c, f"cotdb db {command} /clusterfs/bad.tar", why)
    refused(c, f"cotdb db restore {ALL} --only alice alcie", "'alcie' matches no record")
    refused(c, f"cotdb db restore {ALL} --only carol", "'carol' matches no record")
    refused(c, f"cotdb db diff {ALL} --only alcie", "'alcie' matches no record")
    refused(c, f"cotdb db restore {ALL} --database other.tdb", "has no database")
    assert live(c, 1) == before


def nothing_changes_after_a_failure(c):
    """Of saving the live records, or of the commit"""
    before, files = live(c, 1), c.sh(1, f"ls {DIR} | grep -e replaced -e part")
    c.shared_file("long").write_bytes(backup("passdb.tdb", 1, {b"USER_" + b"k" * 65000: b"no daemon takes this key"}))
    c.sh(1, "ctdb attach volatile.tdb")
    refused(c, f"trap '' XFSZ; ulimit -f 4; cotdb db restore {ALL} --database passdb.tdb", "cannot save the current")
    refused(c, "cotdb db restore /clusterfs/long", "nothing was changed")
    refused(c, "cotdb db restore /clusterfs/long --database volatile.tdb", "is volatile")
    assert (live(c, 1), c.sh(1, f"ls {DIR} | grep -e replaced -e part")) == (before, files)
    c.sh(1, f"mkdir {DIR}/passdb.tdb.0.part")
    refused(c, f"cotdb db restore {ALL}", "1 of 5 databases were not restored")
    c.sh(1, f"rmdir {DIR}/passdb.tdb.0.part")
    assert live(c, 2) == {**ROWS, "passdb.tdb": before["passdb.tdb"]}
    put(c, "registry.tdb", before["registry.tdb"])


def parts_come_back(c):
    only, = db(c, 1, f"diff {ALL} --only carol")["databases"]
    assert (only["database"], only["only_served"]) == ("passdb.tdb", 1)
    c.sh(1, f"LC_ALL=C cotdb db restore {ALL} --only ALICE büro")
    now = live(c, 2)
    assert now["passdb.tdb"].keys() == {b"USER_alice\0", b"USER_carol\0"}
    assert now["registry.tdb"] == ROWS["registry.tdb"]
    assert db(c, 1, f"restore {ALL} --database PassDB.tdb")["deleted"] == 1
    assert live(c, 2) == ROWS


def kinds_are_respected(c):
    c.shared_file("own").write_bytes(backup("no-suffix", 1, {b"other": b"value"}))
    c.shared_file("new").write_bytes(backup("new.tdb", 1, {b"other": b"value"}))
    c.sh(1, f"cp {DIR}/passdb.tdb.0 /tmp/old.tdb; cp /tmp/old.tdb /tmp/registry.tdb.0; "
            f"cp {DIR}/no-suffix.0 /tmp/passdb.tdb")
    for arguments, why, code in [("/clusterfs/own --missing", "merges", 2), ("/clusterfs/new", "creates", 2),
                                 ("/clusterfs/own --only other", "merges", 2),
                                 ("/tmp/old.tdb", "--database passdb.tdb", 2),
                                 ("/tmp/registry.tdb.0", "holds users", 1), ("/tmp/passdb.tdb", "unknown kind", 1),
                                 ("/tmp/old.tdb --database secrets.tdb", "holds users", 1)]:
        refused(c, "cotdb db restore " + arguments, why, code)
    assert live(c, 2) == ROWS
    assert db(c, 1, "restore /clusterfs/own --missing --database no-suffix")["added"] == 1
    c.sh(1, f"tar czf - /tmp/x | cotdb db restore /dev/stdin && cotdb db restore {ALL} --missing")
    assert live(c, 2) == ROWS


def earlier_backups_stay(c):
    whole = c.shared_file("all.tar").read_bytes()
    refused(c, f"ulimit -f 4; cotdb db backup {ALL}", "File too large")
    refused(c, f"cotdb db backup {DIR}/passdb.tdb.0", "is not a backup")
    refused(c, f"ln -s {ALL} /tmp/link; cotdb db backup /tmp/link", "is not a backup")
    refused(c, "cotdb db backup /none/all.tar", "cannot create")
    assert c.shared_file("all.tar").read_bytes() == whole and ".tmp" not in c.sh(1, "ls /clusterfs")

    old = [f"cotdb-{c.name(1)}-{year}0101T000000Z.tar" for year in (2001, 2002, 2003)]
    others = ["cotdb-other-20000101T000000Z.tar", old[0] + ".gz", "notes"]
    c.sh(1, f"mkdir /tmp/d && cd /tmp/d && touch -d 2001-01-01 {' '.join(old + others)} {old[2]}.abcdef.tmp")
    refused(c, "ulimit -f 4; cotdb db backup /tmp/d --keep 1", "File too large")
    new = os.path.basename(db(c, 1, "backup /tmp/d --keep 2")["file"])
    assert sorted(c.sh(1, "ls /tmp/d").split()) == sorted([new, old[2], *others])

    c.sh(1, unit_command("ExecCondition"))
    c.sh(1, unit_command("ExecStart"))
    assert c.sh(1, "stat -c %a /tmp/backups/cotdb /tmp/backups/cotdb/*") == "700\n600\n"


def the_configuration_is_saved(c):
    """With all that it includes; a restore leaves it alone, and its commands print it"""
    saved = {"smb.conf": "[global]\n INC lude = /clusterfs/shares\ninclude = registry\n; include = /etc/passwd \\\n"
                         "include = \\ \r\n /clusterfs/for.%m\ninclude = /clusterfs/none\ninclude = /clusterfs/fifo\n",
             "shares": "[s]\npath = /s\ninclude = /etc/samba/smb.conf\nconfig file = /clusterfs/$(a b)*\x9b",
             "for.pc1": "", "for.pc2": "comment = 2\n", "$(a b)*\x9b": "odd\0"}
    for name, text in saved.items():
        c.shared_file(name).write_bytes(text.encode())
    c.sh(1, "mkfifo /clusterfs/fifo; mkdir -p /etc/samba; mv /clusterfs/smb.conf /etc/samba/")
    answer = db(c, 1, "backup /tmp/c.tar")
    assert [one["path"] for one in answer["not_saved"]] == ["/clusterfs/none", "/clusterfs/fifo"]
    said = c.sh(1, "cotdb db backup /tmp/c.tar")
    assert "saved /etc/samba/smb.conf" in said and "/clusterfs/none was NOT saved: No such file" in said
    c.sh(1, "echo '[new]' >/etc/samba/smb.conf")
    restored = c.sh(1, "cotdb db restore /tmp/c.tar")
    assert c.sh(1, "cat /etc/samba/smb.conf") == "[new]\n" and "\x9b" not in said + restored
    shown = {}
    for one, command in zip(answer["configuration"], re.findall("cotdb db show .*", restored)):
        c.sh(1, f"bash -c {shlex.quote(command)} >/clusterfs/out")
        shown[os.path.basename(one["path"])] = c.shared_file("out").read_bytes().decode()
    assert shown == saved

    c.sh(1, "mkdir /tmp/many && cd /tmp/many && touch $(seq 1100) && truncate -s 3M /tmp/large && "
            "printf 'include = /tmp/large\\ninclude = /tmp/many/%%m' >/etc/samba/smb.conf")
    answer = db(c, 1, "backup /tmp/c.tar")
    assert len(answer["configuration"]) == 999
    assert [re.search("too (large|many)", one["why"])[1] for one in answer["not_saved"]] == ["large", "many"]
    c.sh(1, "echo >/etc/samba/smb.conf")


def at_terminal(c, command):
    """What it writes to one; a carriage return is a \\r"""
    c.sh(1, f"TERM=xterm script -qec {shlex.quote(command)} /dev/null >/clusterfs/screen")
    return c.shared_file("screen").read_bytes().decode()


def progress_is_shown(c):
    put(c, "passdb.tdb", {b"USER_carol\0": b"c"})
    for command, label in [("db backup /tmp/p.tar", "saving"), (f"db restore {ALL}", "restoring passdb.tdb"),
                           ("migrate --back /tmp/back", "saving"),
                           ("migrate --databases /clusterfs/one --replace", "restoring passdb.tdb")]:
        screen = at_terminal(c, "cotdb " + command)
        assert re.search(BAR % label, screen), screen
        assert not re.search("\033(?!\\[K)|\x9b", screen), "a name has sent an escape sequence"
        assert not re.search(r"\d%\033\[K(?!\r)", screen), "a bar was left on the screen"
    assert "\033" not in at_terminal(c, "cotdb db backup /tmp/p.tar --json")
    assert c.sh(1, "TERM=xterm cotdb db backup /tmp/p.tar 2>&1 >/dev/null") == ""


def offered_commands_can_be_pasted(c):
    file = shlex.quote(f"{DIR}/{ODD}.0")
    c.sh(1, f"rm {DIR}/*.replaced-*; cp {file} {file}.replaced-20261218T174000Z")
    command, = re.findall("cotdb db diff .*", c.sh(1, "cotdb status"))
    assert "has the same records" in c.sh(1, f"cd /tmp && bash -c {shlex.quote(command)} && test ! -e ran")
    log = c.sh(1, "cat /var/log/cotdb.log")
    assert "touch ran" in log and "\x9b" not in log


def root_is_asked_for(c):
    for command in ("status", "check", "ping", "drain", "supervisor stop", "supervisor start", "supervisor wait",
                    "supervisor status", "status --socket=/none", "db list", "db backup /tmp/nobody.tar",
                    f"db restore {ALL}", "db keep passdb.tdb.0.replaced-20261218T174000Z",
                    "migrate --back /tmp/nobody"):
        done = c.run(1, f"setpriv --reuid=65534 --regid=65534 --clear-groups cotdb {command} 2>&1")
        assert done.returncode != 0 and re.search("root|Permission denied", done.stdout), (command, done.stdout)


def a_lost_database_is_a_failure(c):
    whole = c.shared_file("all.tar").read_bytes()
    restart(c, lambda k: c.sh(k, f"printf garbage | dd of={DIR}/registry.tdb.{k - 1} conv=notrunc status=none"))
    refused(c, f"cotdb db backup {ALL}", "registry.tdb is not served")
    assert c.shared_file("all.tar").read_bytes() == whole
    refused(c, f"cotdb db restore {ALL} --missing", "no node has a good replica of registry.tdb")
    assert "USER_alice" not in c.sh(1, "ctdb catdb passdb.tdb"), "which comes before it, and is unchanged"
    c.sh(1, f"cotdb db restore {ALL}")
    assert live(c, 2) == ROWS


def a_new_cluster_takes_it(c):
    restart(c, lambda k: c.sh(k, "rm -rf /var/lib/cotdb/* /clusterfs/.cotdb.lock"))     # the lock file has the floors
    refused(c, "cotdb db backup /tmp/none.tar", "no persistent database")
    assert sum(one["only_in_copy"] for one in db(c, 1, f"diff {ALL}")["databases"]) == 7
    skipped = {one["database"] for one in db(c, 1, f"restore {ALL}")["skipped"]}
    assert skipped == {"locking_persistent.tdb", "no-suffix", ODD}
    assert live(c, 2) == {name: rows for name, rows in ROWS.items() if name not in skipped}
    c.sh(1, f"cotdb db restore {ALL} --database=locking_persistent.tdb")
    commands = c.sh(1, f"cotdb db restore {ALL}").partition("NOT restored. To restore them, run:")[2]
    c.sh(1, "bash -ec " + shlex.quote(commands))
    assert live(c, 2) == ROWS


def a_bad_replica_is_no_source(c):
    """With an empty record, even --missing writes all records again"""
    rows = {b"UID 1\0": b"S-1-5-1234\0", b"S-1-5-1234\0": b"UID 1\0"}
    put(c, "idmap2.tdb", rows)
    c.sh(1, "ctdb pstore idmap2.tdb gone x && ctdb pdelete idmap2.tdb gone")
    c.sh(1, f"for at in $(grep -abo S-1-5-1234 {DIR}/idmap2.tdb.0 | cut -d: -f1); do printf S-1-5-6666 | "
            f"dd of={DIR}/idmap2.tdb.0 bs=1 seek=$at conv=notrunc status=none; done")
    refused(c, "cotdb db restore /clusterfs/one --missing", "does not match its checksum")
    assert live(c, 2)["idmap2.tdb"] == rows
    restart(c, lambda k: None)
    c.wait("node1 has fetched it", lambda: c.run(1, "cotdb db restore /clusterfs/one --missing").returncode == 0, 20)
    assert live(c, 1)["idmap2.tdb"] == rows


def test_backup_and_restore(cluster):
    c = cluster(2, "--no-pacemaker", "--token", "3000", "--param", "log_level=info")
    c.wait_active(1, 2)
    for step in (all_are_saved, standard_tools_read_it, nothing_changes_after_a_refusal,
                 nothing_changes_after_a_failure, parts_come_back, kinds_are_respected, earlier_backups_stay,
                 the_configuration_is_saved, progress_is_shown, offered_commands_can_be_pasted, root_is_asked_for,
                 a_lost_database_is_a_failure, a_new_cluster_takes_it, a_bad_replica_is_no_source):
        step(c)


def test_systemd_accepts_the_units(tmp_path):
    for name in "cotdb-backup.service", "cotdb-backup.timer":  # it looks for cotdb, which is not installed
        with open(f"{UNITS}/{name}") as f:
            (tmp_path / name).write_text(f.read().replace("ExecStart=cotdb", "ExecStart=true"))
    done = subprocess.run(["systemd-analyze", "verify", "--man=no", *map(str, tmp_path.iterdir())], capture_output=True,
                          text=True, check=False)
    assert done.returncode == 0 and "cotdb-backup" not in done.stderr, done.stderr


@pytest.mark.long
def test_a_transaction_lock_that_was_left_behind(cluster):
    """By a Samba process that was killed"""
    c = cluster(1, "--samba", "--token", "3000")
    put(c, "own.tdb", {b"old": b"1"})
    db_id = next(one["db_id"] for one in db(c, 1, "list")["databases"] if one["name"] == "own.tdb")
    c.run(1, f"net g_lock do transaction_db_{db_id} 10000 'kill -9 $PPID'")
    assert live(c, 1)["own.tdb"] == {b"old": b"1"}
    c.shared_file("other").write_bytes(backup("own.tdb", 1, {b"new": b"2"}))
    done = c.run(1, "cotdb db restore /clusterfs/other --timeout=1")
    assert done.returncode == 4, done.stderr
    c.sh(1, done.stderr.partition("with: ")[2])
    c.sh(1, "cotdb db restore /clusterfs/other")
    assert live(c, 1)["own.tdb"] == {b"new": b"2"}


@pytest.mark.long
def test_beside_commits(cluster):
    """Each commit changes all records, so a backup that is no snapshot has two values."""
    c = cluster(2, "--no-pacemaker", "--token", "3000")
    c.wait_active(1, 2)
    for value in "ab":
        c.shared_file(value).write_bytes(backup("busy.tdb", 1, {b"%d" % i: value.encode() for i in range(2000)}))
    c.sh(1, "cotdb db restore /clusterfs/a --database busy.tdb")
    writer = c.start(2, "until [ -e /clusterfs/end ]; do for v in b a; do cotdb db restore /clusterfs/$v >/dev/null || "
                        f"exit; rm {DIR}/*.replaced-*; done; done")
    seen = [set(live(c, 1)["busy.tdb"].values()) for _ in range(40)]
    compared = c.sh(1, "for i in $(seq 100); do cotdb db diff /clusterfs/a | grep Different; done; true")
    c.shared_file("end").touch()
    assert writer.wait(60) == 0, writer.stdout.read()
    assert {frozenset(values) for values in seen} == {frozenset([b"a"]), frozenset([b"b"])}
    assert set(re.findall(r"\d+", compared)) == {"2000"}, "cotdb_each() has seen a part of a commit"


@pytest.mark.long
def test_a_large_database_and_a_backup_that_hangs(cluster):
    c = cluster(1, "--no-pacemaker", "--token", "3000")
    c.wait_active(1)
    put(c, "large.tdb", {b"%d" % i: bytes(100000) for i in range(2000)})
    c.sh(1, "ulimit -d 16384; cotdb db backup /clusterfs/large.tar")       # 200 MB of records in 16 MiB of memory

    def stopped_in_the_middle():
        """Its process, and the pid of that"""
        process = c.start(1, "cotdb db backup /clusterfs/next.tar & pid=$!\n"
                             "until [ -n \"$(find /clusterfs/ -name 'next.tar.*.tmp' -size +1M)\" ]; do :; done\n"
                             "kill -STOP $pid; echo $pid; wait $pid")
        return process, int(process.stdout.readline())

    process, pid = stopped_in_the_middle()
    refused(c, "cotdb db backup /clusterfs/second.tar --timeout=1", "within --timeout", 4)
    c.sh(1, "ctdb -T 100 -t 60 pstore large.tdb key value", 120)           # it waits, but not for ever
    c.sh(1, f"kill -CONT {pid}")
    assert process.wait(60) == 1 and "stalled" in process.stdout.read()

    process, pid = stopped_in_the_middle()
    c.sh(1, f"kill -TERM {pid}; kill -CONT {pid}")
    process.wait(60)
    assert not re.search("next|second", c.sh(1, "ls /clusterfs"))
    c.sh(1, "ctdb pstore large.tdb key other")


@pytest.mark.long
def test_id_mappings_that_are_too_many_for_one_wipe(cluster):
    c = cluster(1, "--no-pacemaker", "--token", "3000")
    c.wait_active(1)
    put(c, "idmap2.tdb", {b"UID 1\0": b"S-1\0", b"S-1\0": b"UID 1\0"})
    put(c, "idmap2.tdb", {b"GID %d\0" % i: bytes(1 << 20) for i in range(260)})
    diff = db(c, 1, "diff /clusterfs/one --timeout=1min")
    assert (diff["records"], diff["empty_mappings"], diff["is_partial"]) == ([], 0, False)


@pytest.mark.long
def test_id_mappings_of_more_than_64_mib(cluster):
    c = cluster(1, "--no-pacemaker", "--token", "3000")
    c.wait_active(1)
    first = {b"GROUP HWM\0": struct.pack("<I", 70), b"IDMAP_VERSION\0": struct.pack("<I", 2)}
    rows = {**first, **{b"GID %d\0" % i: b"S-%d\0" % i + bytes(1 << 20) for i in range(66)}}
    put(c, "own.tdb", {b"UID 1\0": b"S-1\0"})

    # The database is lost, and its restore ends after the first commit, at a key that is too long
    c.sh(1, f"cotdb --timeout=30 supervisor stop && printf garbage | dd of={DIR}/own.tdb.0 conv=notrunc status=none")
    c.sandbox("daemon")
    c.wait_active(1)
    c.shared_file("bad").write_bytes(backup("own.tdb", 1, {**rows, b"A" * 65000: b"x"}))
    refused(c, "cotdb db restore /clusterfs/bad", "only partly restored")
    served = c.sh(1, "ctdb catdb own.tdb")
    assert all(key[:-1].decode() in served for key in first) and "GID" not in served

    # One commit wipes it, and has all records
    c.sh(1, "ctdb pstore own.tdb gone x")
    c.shared_file("good").write_bytes(backup("own.tdb", 1, rows))
    assert not db(c, 1, "restore /clusterfs/good")["has_empty_mappings"]
    diff = db(c, 1, "diff /clusterfs/good")
    assert (diff["records"], diff["empty_mappings"], diff["is_partial"]) == ([], 0, False)


@pytest.mark.long
def test_a_restore_fails_between_its_parts(cluster):
    """At its last key, which is too long. The same command finishes it, and so does a restore of all records."""
    c = cluster(1, "--no-pacemaker", "--token", "3000")
    c.wait_active(1)
    put(c, "own.tdb", {b"old": b"1"})
    c.shared_file("small").write_bytes(backup("own.tdb", 1, {b"small": b"2"}))

    def restore(file, options):
        return f"cotdb db restore /clusterfs/{file} --database own.tdb {options}"

    def fail(options, fill):
        rows = {fill + b"%d" % i: fill * (1 << 20) for i in range(62)}
        c.shared_file("large").write_bytes(backup("own.tdb", 1, {**rows, b"z" * 65000: b"x"}))
        done = c.run(1, restore("large", options))
        assert done.returncode == 1 and re.search(r"only partly restored: [1-9]\d of \d+ changes", done.stderr), done
        c.sh(1, "test -f " + done.stderr.partition("are saved in ")[2].split()[0])
        c.shared_file("large").write_bytes(backup("own.tdb", 1, rows))

    def is_partial():
        return db(c, 1, "diff /clusterfs/small")["is_partial"]

    fail("--missing", b"a")
    refused(c, "cotdb db backup /tmp/live.tar", "only partly restored")
    c.sh(1, restore("small", "--missing"))
    assert is_partial(), "another merge does not finish it"
    c.sh(1, restore("large", "--missing"))
    assert not is_partial()
    assert [db(c, 1, f"diff /clusterfs/{file}")["only_in_copy"] for file in ("one", "small", "large")] == [0, 0, 0]

    fail("--missing", b"b")
    fail("", b"A")
    c.shared_file("large").write_bytes(c.shared_file("small").read_bytes())
    c.sh(1, restore("large", "--missing"))
    assert is_partial(), "nor does that merge finish the restore that came after it"
    c.sh(1, restore("small", ""))
    assert live(c, 1) == {"own.tdb": {b"small": b"2"}}


@pytest.mark.long
def test_a_merge_loads_only_databases_with_ids(cluster):
    c = cluster(1, "--no-pacemaker", "--token", "3000")
    c.wait_active(1)
    put(c, "xattr.tdb", {b"%d" % i: bytes(10000) for i in range(3000)})
    put(c, "own.tdb", {b"GID 5\0": b"S-1-5-13\0", b"S-1-5-13\0": b"GID 5\0"})
    groups = {b"UNIXGROUP/S-1-5-32-%d\0" % gid: struct.pack("<II", gid, 4) + b"name\0" for gid in (5, 6)}
    c.shared_file("groups").write_bytes(backup("group_mapping.tdb", 1, groups))
    done = json.loads(c.sh(1, "ulimit -d 16384; cotdb db restore /clusterfs/groups --only name --json"))
    assert (done["added"], done["skipped"]) == (1, ["S-1-5-32-5: its GID 5 now belongs to S-1-5-13"])
    assert db(c, 1, "restore /clusterfs/one --missing")["added"] == 0, "own.tdb is sampled, and then merged into"
