# SPDX-License-Identifier: GPL-3.0-or-later
"""commands.py: every subcommand of Debian's ctdb: how it is tried, what it does on cotdb, and where that is not what it
does on ctdbd.

    ROWS        one for each subcommand of this release, in the order in which they are tried
    same(...)   two answers, without what differs from run to run
"""
import re
import subprocess
from typing import NamedTuple

# That of the command, as 4.17
RELEASE = re.match(r"\d+\.\d+", subprocess.run(["ctdb", "version"], stdout=-1, text=True, check=True).stdout)[0]
STATES = {
    "healthy": "all nodes are active",
    "away": "another node is taken out of service by `ctdb disable`, `stop` or `ban`; cotdb has `ctdb_moves=true`",
    "frozen": "a recovery is in progress, and the databases are frozen; on cotdb: no quorum",
    "starting": "the daemon has started, and its first recovery is not over; on cotdb: the recovery lock is busy",
    "off": "no daemon runs on the node",
}
# In the network of the test's own nodes: of none of them; one that moves with smbd, and the first node has; a client's
ADDRESS, MOVES, CLIENT = "10.77.0.99", "10.77.0.98", "10.77.0.97"


class Row(NamedTuple):
    name: str
    tries: list                 # arguments
    does: str                   # on cotdb
    differs: dict = {}          # "[RELEASE] STATE...[: ARGUMENTS]" -> how it differs from ctdbd
    changes: bool = False       # other tries would notice: in the states that last, it comes after them
    since: str = "4.17"         # the first release that has it


# Why some answers are others
NO_VIEW = "a node that is not active is UNHEALTHY, and knows no leader"
READS = "works, since persistent databases can be read"
AT_ONCE = "fails at once; ctdbd waits"
NOTHING_TO_END = "succeeds, since there is nothing to undo; ctdbd waits"
STEP = "fails with a different exit code"
NO_EVENTS = "fails"
REFUSED = "fails"
MOVES_ONLY = "fails without `ctdb_moves=true`"
NOT_HERE = "the interface is known only while the node has the address"

A, P = "volatile.tdb", "persistent.tdb"
BACKUP = "/tmp/healthy/backup"      # the tries of a state run in /tmp/STATE
ALL_ROWS = [
    Row("version", ["version"], "prints the release of the command"),
    Row("attach", [f"attach {A}", f"attach {P} persistent", "attach replicated.tdb replicated", "attach gone.tdb"],
        "attaches a database on all nodes",
        {f"frozen: attach {P} persistent": READS, "frozen: attach replicated.tdb replicated": READS}),
    Row("status", ["status", "status -Y"], "prints the nodes and their state, the generation and the leader",
        {"frozen starting": NO_VIEW}),
    Row("nodestatus", ["nodestatus", "nodestatus all", "nodestatus all -Y"],
        "prints the state of nodes; the exit code reflects it",
        {"frozen": NO_VIEW, "away": "a disabled node is also shown as STOPPED"}),
    Row("uptime", ["uptime"], "prints when the daemon started, and the time of the last recovery"),
    Row("ping", ["ping", "ping -n 1"], "checks that a daemon answers",
        {"away": "no daemon runs on a stopped node"}),
    Row("runstate", ["runstate", "runstate running", "runstate setup first_recovery"],
        "prints the daemon's run state"),
    Row("getvar", ["getvar VacuumInterval", "getvar NoSuchThing"], "prints a tunable"),
    Row("setvar", ["setvar VacuumInterval 10", "setvar NoSuchThing 1"], "sets a tunable until the engine exits"),
    Row("listvars", ["listvars"], "prints all tunables"),
    Row("statistics", ["statistics", "statistics -Y"], "prints counters"),
    Row("statisticsreset", ["statisticsreset"], "sets the counters to 0"),
    Row("stats", ["stats"], "prints the counters of the last intervals"),
    Row("ip", ["ip", "ip -v", "ip -Y", "ip all"], "prints the service addresses, and which node has them",
        {"starting: ip -v": NOT_HERE}),
    Row("ipinfo", [f"ipinfo {MOVES}", f"ipinfo {ADDRESS}"], "prints which node has an address, and on which interface",
        {"starting": NOT_HERE}),
    Row("ifaces", ["ifaces", "ifaces -Y"],
        "prints the interfaces that have a service address, or have lost the link for one",
        {"starting": NOT_HERE}),
    Row("setifacelink", ["setifacelink eth0 up"], "fails: the kernel knows whether an interface has a link",
        {"healthy frozen starting": REFUSED}),
    Row("process-exists", ["process-exists 1"], "checks whether a process is a client of the daemon"),
    Row("writekey", [f"writekey {A} key value", "writekey no.tdb key value"], "writes a record of a volatile database"),
    Row("readkey", [f"readkey {A} key", f"readkey {A} nokey"], "reads a record"),
    Row("catdb", [f"catdb {A}", f"catdb {P}"], "prints all records of a database, wherever they are",
        {f"frozen: catdb {P}": READS}),
    Row("cattdb", [f"cattdb {A}"], "prints the records in this node's file"),
    Row("deletekey", [f"deletekey {A} key"], "deletes a record"),
    Row("pushrecord", [f"pushrecord {A} pushed value"], "writes a record, which then goes to all nodes (from 4.25 on)",
        changes=True, since="4.25"),
    Row("pstore", [f"pstore {P} key value"], "writes a record of a persistent database"),
    Row("pfetch", [f"pfetch {P} key", f"pfetch {P} nokey"], "reads a record of a persistent database"),
    Row("ptrans", [f"ptrans {P} /dev/null"], "commits a list of keys and values to a persistent database"),
    Row("getdbseqnum", [f"getdbseqnum {P}"], "prints the sequence number of a persistent database",
        {"frozen starting": READS}),
    Row("pdelete", [f"pdelete {P} key"], "deletes a record of a persistent database"),
    Row("getdbmap", ["getdbmap", "getdbmap -Y"], "prints the attached databases"),
    Row("getdbstatus", [f"getdbstatus {A}", f"getdbstatus {P}", "getdbstatus no.tdb"],
        "prints whether a database is healthy"),
    Row("dbstatistics", [f"dbstatistics {A}"], "prints counters of a database"),
    Row("setdbreadonly", [f"setdbreadonly {A}"], "lets nodes have read-only copies of records"),
    Row("setdbsticky", [f"setdbsticky {A}"], "keeps busy records on a node for a while"),
    Row("backupdb", [f"backupdb {P} backup"], "writes a backup of a database",
        {"frozen": READS}),
    Row("dumpdbbackup", [f"dumpdbbackup {BACKUP}"],
        "prints a backup; one made by `backupdb` has the empty record `__cotdb_checksum__`"),
    Row("restoredb", [f"restoredb {BACKUP}"], "replaces a database with a backup",
        {"frozen": STEP}, changes=True),
    Row("wipedb", [f"wipedb {P}", f"wipedb {A}"],
        "deletes all records of a database, except the sequence number of a persistent one",
        {"frozen": STEP}, changes=True),
    Row("detach", ["detach gone.tdb"], "detaches a database that nobody uses, on all nodes"),
    Row("tstore", ["tstore /tmp/none.tdb key value"], "writes into a TDB file, without the daemon"),
    Row("tfetch", ["tfetch /tmp/none.tdb key"], "reads a TDB file, without the daemon"),
    Row("getcapabilities", ["getcapabilities", "getcapabilities -Y"],
        "prints the node's roles: every node has all of them"),
    Row("pnn", ["pnn"], "prints the node's number: corosync's nodeid minus 1"),
    Row("leader", ["leader"], "prints the pnn of the leader",
        {"frozen starting": NO_VIEW}),
    Row("getpid", ["getpid"], "prints the process id of the engine"),
    Row("getreclock", ["getreclock"], "prints the path of the recovery lock"),
    Row("getdebug", ["getdebug"], "prints the log level"),
    Row("setdebug", ["setdebug NOTICE"], "sets the log level"),
    Row("listnodes", ["listnodes", "listnodes -Y"], "prints the addresses in `/etc/ctdb/nodes`, without the daemon"),
    Row("reloadnodes", ["reloadnodes"],
        "changes nothing: the nodes are those of corosync's nodelist; fails if `/etc/ctdb/nodes` differs",
        changes=True),
    Row("dumpmemory", ["dumpmemory"], "prints the engine's memory use"),
    Row("rddumpmemory", ["rddumpmemory"], "prints the same as `dumpmemory`: there is no recovery daemon"),
    Row("lvs", ["lvs list", "lvs leader", "lvs status"], "runs a ctdb script that cotdb does not use"),
    Row("natgw", ["natgw list", "natgw leader", "natgw status"], "runs a ctdb script that cotdb does not use"),
    Row("event", ["event status legacy monitor"],
        "fails: Pacemaker runs event scripts, through ocf:cotdb:events",
        {"healthy frozen starting": NO_EVENTS}),
    Row("scriptstatus", ["scriptstatus", "scriptstatus startup"],
        "lists nothing, and exits with 0: `crm_mon` shows a failing script",
        {"healthy frozen starting": "lists nothing"}),
    Row("gratarp", [f"gratarp {MOVES} eth0"], "announces an address to the node's neighbours",
        {"starting": "works only if the node has the address"}),
    Row("tickle", [f"tickle {CLIENT}:1 {MOVES}:445"], "sends a TCP packet, without the daemon"),
    Row("addtickle", [f"addtickle {CLIENT}:1 {MOVES}:445"],
        "adds a connection that is to be reset when its address moves"),
    Row("gettickles", [f"gettickles {MOVES}", f"gettickles {MOVES} 445 -Y", f"gettickles {ADDRESS}"],
        "prints the connections that `addtickle` has added, and those of smbd's clients"),
    Row("deltickle", [f"deltickle {CLIENT}:1 {MOVES}:445"], "removes a connection that `addtickle` has added"),
    Row("checktcpport", ["checktcpport 1"], "says whether a port is in use, without the daemon"),
    Row("addip", [f"addip {ADDRESS}/24 eth0"], "fails: addresses are Pacemaker resources",
        {"healthy frozen starting": REFUSED}, changes=True),
    Row("moveip", [f"moveip {MOVES} 1"], "fails: Pacemaker moves addresses", changes=True),
    Row("delip", [f"delip {ADDRESS}", f"delip {MOVES}"], "fails: addresses are Pacemaker resources",
        {f"healthy frozen starting: delip {MOVES}": REFUSED}, changes=True),
    Row("reloadips", ["reloadips"],
        "prints an error and changes nothing, but exits with 0: addresses are Pacemaker resources",
        {"frozen starting": AT_ONCE}, changes=True),
    Row("ipreallocate", ["ipreallocate"],
        "moves nothing; with `ctdb_moves=true`, waits until nodes on standby have no service address",
        {"frozen starting": AT_ONCE}, changes=True),
    Row("sync", ["sync"], "is another name for `ipreallocate`",
        {"frozen starting": AT_ONCE}, changes=True),
    Row("recover", ["recover"], "begins a new generation, at most every 5 s",
        {"frozen starting": AT_ONCE}, changes=True),
    Row("disable", ["disable"], "puts the node on standby in Pacemaker, if `ctdb_moves=true`",
        {"healthy": MOVES_ONLY, "frozen starting": AT_ONCE}, changes=True),
    Row("enable", ["enable"], "undoes `disable`",
        {"frozen starting": NOTHING_TO_END}, changes=True),
    Row("stop", ["stop"], "like `disable`, until `continue`",
        {"healthy": MOVES_ONLY, "frozen starting": AT_ONCE}, changes=True),
    Row("continue", ["continue"], "ends any standby, but not a ban",
        {"frozen starting": NOTHING_TO_END}, changes=True),
    Row("ban", ["ban 60"], "takes the node out of service for a time",
        {"healthy": MOVES_ONLY, "frozen starting": AT_ONCE}, changes=True),
    Row("unban", ["unban"], "undoes `ban`",
        {"frozen starting": NOTHING_TO_END}, changes=True),
    # Late, since ctdbd may begin a recovery or an election for them
    Row("setlmasterrole", ["setlmasterrole off", "setlmasterrole on"],
        "cannot take the role away: every active node has it",
        {"healthy frozen starting: setlmasterrole off": "`off` fails"}, changes=True),
    Row("setleaderrole", ["setleaderrole off", "setleaderrole on"], "cannot take the role away: every node may lead",
        {"healthy frozen starting: setleaderrole off": "`off` fails"}, changes=True),
    Row("shutdown", ["shutdown"], "does what `stop` does",
        {"healthy": MOVES_ONLY, "frozen starting": AT_ONCE}, changes=True),
]
ROWS = [row for row in ALL_ROWS if [*map(int, row.since.split("."))] <= [*map(int, RELEASE.split("."))]]


# Another node is taken out of service, and brought back. BACK, GONE: wait until all are healthy, or two are active
BACK, GONE = "nodestatus all >/dev/null", "status | grep -q ^Size:2$"
AWAY = ["disable -n 1", "nodestatus all", "enable -n 1", BACK,
        "stop -n 1", GONE, "status", "status -Y", "nodestatus 1", "ping -n 1", "reloadips", "ipreallocate", "recover",
        "continue -n 1", BACK,
        "ban 60 -n 1", "nodestatus all -Y", "unban -n 1"]


# Where many tries wait, they go side by side. Those of one chain go in order: each is about what the one before did.
CHAINS = [("addtickle", "gettickles", "deltickle")]
# Of those that change something, these notice no other chain
CHANGING_CHAINS = [("restoredb", "wipedb"), ("addip", "delip"), ("moveip",)]


def chain(names):
    return [text for row in ROWS if row.name in names for text in row.tries]


def stages(state):
    """The arguments of all tries in this state. Stages follow each other, and the chains of a stage go side by side."""
    if state == "away":
        return [[AWAY]]
    if state in ("healthy", "off"):
        return [[chain([row.name for row in ROWS])]]
    others = [row for row in ROWS if not any(row.name in names for names in CHAINS + CHANGING_CHAINS)]
    return [[*map(chain, CHAINS), *([text] for row in others if not row.changes for text in row.tries)],
            [*map(chain, CHANGING_CHAINS)],
            [chain([row.name for row in others if row.changes])]]


# Failures that are no refusals of the daemon: the command finds out by itself, and prints why
OWN_REASONS = re.compile("|".join([
    "No such tunable", "No database matching", "does not know about IP", r"PID \d+ does not exist",
    "not in required run state", r"Node \d+ has status", "not configured on node", "Database access is still active",
    "cannot be detached when recovery is active", "Failed to open TDB file", "nodes file .* not found",
    "Failed to initialize event client"]))

LINES = [(re.compile(a), b) for a, b in [
    (r"\d{4}/\d\d/\d\d [\d:.]+", "DATE"),
    (r"^rsn: \d+", "rsn: N"),
    (r"Destin?ation", "Destination"),       # 4.17 misspells it
    (r"\w\w\w \w\w\w [ \d]\d \d\d:\d\d:\d\d \d{4}", "DATE"),
    (r"\(\d{3} \d\d:\d\d:\d\d\)", "(AGE)"),
    (r"\d+\.\d{3,}", "N.N"),
    (r"\(\d+ clients\)", "(N clients)"),
    (r"^(Generation|Leader):\d+", r"\1:N"),
    (r"/[\w./-]*/(volatile|persistent|state)/", r"FOLDER/"),
    (r"/[\w./-]*\.lock\b", "LOCK"),
]]
# What these print are numbers that no two runs share
NUMBERS = "statistics", "dbstatistics"
RECORDS = "catdb", "cattdb", "dumpdbbackup"
WHOLE = {"version": "RELEASE", "dumpmemory": "TEXT", "rddumpmemory": "TEXT", "getpid": "N", "getdbseqnum": "N"}


def same(arguments, text):
    """What is printed, without numbers, times and places that differ from run to run."""
    name = arguments.split()[0]
    if name == "stats":         # which may not have begun yet
        return []
    if name == "leader":
        return [re.sub(r"\d+", "N", text).strip()]
    if name in WHOLE and text:
        return [WHOLE[name]]
    if name == "dumpdbbackup":
        text, n = re.subn(r'key\(19\) = "__cotdb_checksum__\\00"\n(.+\n){3}data\(0\) = ""\n', "", text)
        text = re.sub(r"(?<=Dumped )\d+", lambda count: str(int(count[0]) - n), text)
    lines = text.rstrip("\n").split("\n") if text else []
    for pattern, to in LINES:
        lines = [pattern.sub(to, line) for line in lines]
    if name in NUMBERS:
        lines = [re.sub(r"\b\d+\b", "N", re.sub(r" +", " ", line)) for line in lines]
        lines = [line for line in lines if "Count:" not in line and "Hot Keys" not in line]
    if name in RECORDS:         # in the order of their keys
        about = [line for line in lines if line.startswith("Dump")]
        blocks = "\n".join(line for line in lines if line not in about).split("\n\n")
        lines = about + "\n\n".join(sorted(filter(None, map(str.strip, blocks)))).split("\n")
    return sorted(lines) if name == "getdbmap" else lines
