# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb top` names a hot file and who uses it, and who holds a lock and who waits for it."""
import json
import os
import re
import subprocess
import sys

from harness import TOOL, cotdb_status
from top_terminal import HOT, Terminal, hot_clients

HERE = os.path.dirname(os.path.realpath(__file__))
# The second client waits for the first one's lock until the input ends
BYTE_RANGE = """
import sys, threading, hot_clients
first, second = hot_clients.connect(0), hot_clients.connect(1)
assert first.lock(first.open("locked", 7)[1], 0) == 0
threading.Thread(target=second.lock, args=[second.open("locked", 7)[1], 0, 2], daemon=True).start()
sys.stdin.read()
"""
# Each file is closed again before the other node opens it
IN_TURN = """
import os, sys, threading, time, hot_clients
both = hot_clients.connect(0), hot_clients.connect(1)
threading.Thread(target=lambda: (sys.stdin.read(), os._exit(0))).start()
while True:
    for name in range(6):
        for one in both:
            hot_clients.touch(one, f"turn{name}")
    time.sleep(0.1)
"""


def report(c, command="cotdb"):
    return json.loads(c.sh(1, f"{command} top --json --timeout=30s"))


def check_report(c):
    names = [c.name(k) for k in (1, 2, 3)]
    found = c.wait("the report has the share",
                   lambda: (r := report(c))["records"] and "share" in r["records"][0] and r, 5)
    first = next(record for record in found["records"] if record["database"] == "locking.tdb")
    assert (first["share"], first["path"], found["records"][0]["path"]) == ("share", HOT, HOT)
    assert first["inode"] == c.shared_file(f"share/{HOT}").stat().st_ino
    assert first["users"] == ["smbuser"]
    sessions = json.loads(c.sh(1, "smbstatus -jp"))["sessions"].values()
    assert set(first["clients"]) == {session["remote_machine"] for session in sessions
                                     if session["username"] == "smbuser"}
    assert sorted(node["name"] for node in first["nodes"]) == sorted(names)
    assert len(first["processes"]) == 3, "the other clients are not named"
    assert "nolock_paths" in " ".join(found["advice"])
    assert [node["name"] for node in found["nodes"]] == names
    assert all(node["received_per_second"] > 0 and node["call_latency"]["mean_us"] > 0 for node in found["nodes"])
    assert "locking.tdb" in [db["name"] for db in found["databases"]]
    assert f"Key:{first['key']}" in c.sh(2, "ctdb dbstatistics locking.tdb")
    assert re.search(r'^cotdb_hottest_record_moves_per_second\{database="locking.tdb",.*\} [1-9]',
                     c.sh(3, "cotdb metrics"), re.M)
    text = c.sh(2, "cotdb top --timeout=30s")
    assert HOT in text and "\033" not in text, "without a terminal it prints one report"


def check_without_samba(c):
    found = c.wait("without Samba's tools the report has the path",
                   lambda: (r := report(c, "env PATH=/nowhere $(command -v cotdb)"))["records"]
                   and "path" in r["records"][0] and r, 5)
    assert found["records"][0]["directory"] == "/clusterfs/share" and "share" not in found["records"][0]
    assert "smbstatus" in " ".join(found["notes"])


def check_terminal(c):
    terminal = Terminal(c, 2)
    c.wait("the file is first on the terminal", lambda: f"[share] {HOT}" in terminal.first_record(), 3)
    terminal.resize(6, 30)
    c.wait("the display fits a smaller window",
           lambda: len(lines := terminal.lines()) == 6 and max(map(len, lines)) == 30, 3)
    terminal.quit(b"q")
    terminal = Terminal(c, 3)
    c.wait("it runs again", terminal.first_record, 3)
    terminal.quit(b"\x03")


def check_locks(c):
    def lock(member, value):
        return next((w for w in report(c)["waits"] if w.get(member) == value), {})

    def nodes(processes):
        return [process["node"] for process in processes]

    with subprocess.Popen([TOOL, "client", "env", "-C", HERE, sys.executable, "-Bc", BYTE_RANGE], stdin=-1), \
            c.start(2, "net g_lock do mine 100000 'echo held; cat'") as holder:
        assert holder.stdout.readline() == "held\n"
        waiter = c.start(3, "net g_lock do mine 100000 true")
        found = c.wait("a lock has a waiter", lambda: (w := lock("key_text", "mine")).get("waiters") and w, 5)
        assert (nodes(found["holders"]), nodes(found["waiters"])) == ([c.name(2)], [c.name(3)])
        assert c.sh(2, f"cat /proc/{found['holders'][0]['pid']}/comm") == "net\n"
        found = c.wait("a file has a waiter", lambda: lock("path", "locked"), 5)
        assert [(p["node"], p["users"]) for p in found["waiters"]] == [(c.name(2), ["smbuser"])]
        assert "unknown format" not in " ".join(report(c)["notes"])
        print(c.sh(1, "cotdb top --once"))
    assert waiter.wait(60) == 0


def check_closed_files(c):
    def files():
        found = [r for r in report(c)["records"] if r["database"] == "locking.tdb"]
        inodes = {path.stat().st_ino: path.name for path in c.shared_file("share").glob("turn*")}
        found = [(r.get("path"), inodes[r["inode"]]) for r in found if r["inode"] in inodes]
        return len(found) >= 4 and found

    with subprocess.Popen([TOOL, "client", "env", "-C", HERE, sys.executable, "-Bc", IN_TURN], stdin=-1):
        found = c.wait("the files are hot", files, 30)
    assert all(shown == name for shown, name in found), found


def check_hung_node(c):
    engine = cotdb_status(c, 3)["node"]["pid"]
    c.sh(3, f"kill -STOP {engine}")
    found = report(c)
    c.sh(3, f"kill -CONT {engine}")
    assert [node["state"] for node in found["nodes"]] == ["active", "active", "no-answer"]


def test_top(cluster):
    c = cluster(3, "--no-pacemaker", "--samba", "--device-ids", "--token", "3000")
    with hot_clients(6, 3):
        check_report(c)
        check_without_samba(c)
        check_terminal(c)
    check_closed_files(c)
    check_locks(c)
    check_hung_node(c)
