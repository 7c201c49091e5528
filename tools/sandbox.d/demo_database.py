# SPDX-License-Identifier: GPL-3.0-or-later
"""sandbox demo --database: cotdb without Samba. It is put under Pacemaker with the commands that an admin would type,
records move between the nodes, and a node is killed meanwhile and comes back."""
import re
import shlex
import subprocess
import threading
import time

import cluster
import daemon
from base import die, enter, environment, load_conf, request, run_in, stamp, until
from narration import heading, must_type, node, say, seconds, type_in
from timeline import noticed_and_fenced

NODES = 3
VICTIM, SURVIVORS = "node3", ["node1", "node2"]


def configure() -> None:
    heading("cotdb under Pacemaker")
    say("The daemon is a primitive with its options as parameters, cloned to all nodes. A monitor\n"
        "that fails fences the node: what its clients had written may not be used twice.")
    for command in daemon.crm_commands(load_conf()):
        must_type("node1", "crm", *command)
    cluster.daemon_is_configured()
    took = cluster.wait([], 90)
    say(f"active on all nodes {took:.1f} s after the last command")
    attributes_wait()
    type_in("node1", "crm_mon", "-1", "-A")
    type_in("node2", "cotdb", "status")
    type_in("node3", "ctdb", "status")


def attributes_wait() -> None:
    """Each node's attributes reach the CIB a moment after it is active."""
    def are_shown() -> bool:
        done = run_in(node("node1"), "crm_mon", "-1", "-A")
        return done.stdout.count("cotdb-generation") == NODES and "Starting" not in done.stdout
    try:
        until(are_shown, 10, "node attributes", 0.2)
    except TimeoutError:
        pass                            # crm_mon shows what is there


def moves() -> None:
    heading("A record moves")
    type_in("node1", "ctdb", "attach", "demo.tdb")
    type_in("node1", "ctdb", "writekey", "demo.tdb", "greeting", "hello from node1")
    for name in "node2", "node3":
        type_in(name, "ctdb", "attach", "demo.tdb")
        type_in(name, "ctdb", "readkey", "demo.tdb", "greeting")
    type_in("node3", "ctdb", "writekey", "demo.tdb", "greeting", "hello from node3")
    type_in("node1", "ctdb", "readkey", "demo.tdb", "greeting")


# ---- work -------------------------------------------------------------------------------------------

class Ring:
    """cotdb-bench ring, one client on each node; its progress is printed as it goes."""

    def __init__(self, duration_s: int, *options: str) -> None:
        self.argv = ["cotdb-bench", "ring", "--nodes", str(NODES), "--seconds", str(duration_s), "--progress", *options]
        say(f"on each node# {shlex.join(self.argv)}")
        self.clients: list[subprocess.Popen[str]] = []
        self.line = ""
        for k in range(1, NODES + 1):
            self.join(f"node{k}")
        self.reader = threading.Thread(target=self.progress_show, daemon=True)
        self.reader.start()

    def join(self, name: str) -> None:
        """Starts a client on that node. Only the first one's output is shown."""
        output = subprocess.DEVNULL if self.clients else subprocess.PIPE
        self.clients.append(subprocess.Popen(enter(node(name), self.argv), stdin=subprocess.DEVNULL, stdout=output,
                                             stderr=output, text=True, env=environment()))

    def progress_show(self) -> None:
        """One line a second"""
        shown_at = 0.0
        for text in self.clients[0].stderr or ():
            if text.startswith("ring:"):
                self.line = text
                if time.monotonic() - shown_at >= 1:
                    shown_at = time.monotonic()
                    say(f"{stamp()}  {text}")
            elif text.strip():
                say(text)

    def end(self) -> int | None:
        """Waits for the result, and prints it. Returns the longest time without progress in ms. The demo ends unless
        the records hold what was counted."""
        text = "".join(self.clients[0].stdout or ())
        codes = [client.wait(60) for client in self.clients]
        self.reader.join(10)
        say(text)
        if codes[0] != 0:
            die("the ring has failed, or the records do not hold what the clients counted")
        gap = re.search(r"longest gap without progress: (\d+) ms", text)
        return int(gap[1]) if gap else None


def work() -> None:
    heading("Records go round")
    say("Each client locks the same record in turn, adds one to it, and passes a token on; so the\n"
        "record moves to another node with every step.")
    Ring(5).end()


# ---- a node dies ---------------------------------------------------------------------------------

def survivors_active(generation: int) -> bool:
    answers = [daemon.supervisor_says(node(name)) for name in SURVIVORS]
    return all(a and a["state"] == "active" and a["generation"] > generation for a in answers)


def kill() -> tuple[float, float, float]:
    """The seconds until the loss was noticed, the node was fenced, and the others were active again."""
    say(f"{stamp()}  power off: tools/sandbox kill {VICTIM}")
    generation = daemon.supervisor_says(node(SURVIVORS[0]))["generation"]
    begin = time.time()
    request("off", VICTIM)
    until(lambda: survivors_active(generation), 60, "new generation of the survivors")
    active = time.time() - begin
    say(f"{stamp()}  active again without {VICTIM}")
    detected, fenced = noticed_and_fenced(begin, node(VICTIM), node(SURVIVORS[0]))
    return detected, fenced, active


def dead_and_back() -> None:
    heading(f"{VICTIM} loses power while the work continues, is fenced, and comes back")
    ring = Ring(30, "--keep-going")
    until(lambda: ring.line, 30, "progress of the ring")
    time.sleep(3)                       # some work to be seen before
    detected, fence, active = kill()
    cluster.wait([VICTIM], 60, 2)
    say(f"{stamp()}  {VICTIM} was started again and is active; its client joins")
    ring.join(VICTIM)
    gap_ms = ring.end()
    heading("What that took")
    say(f"power off                                      0.00 s\n"
        f"corosync has noticed (its token is 1 s)       {seconds(detected)}\n"
        f"Pacemaker has the node fenced                 {seconds(fence)}\n"
        f"cotdb is active in a new generation           {seconds(active)}")
    say(f"So: detection {detected:.2f} s, fencing {fence - detected:.2f} s, recovery {active - fence:.2f} s.")
    if gap_ms is not None:
        say(f"The clients on the other nodes waited for {gap_ms / 1000:.2f} s, because the record that all "
            "of them want\nwas lost with the node; what only they use continues meanwhile. No count "
            "of a node that lived was lost.")
    type_in("node1", "stonith_admin", "--history", VICTIM, "-V")
    type_in("node3", "cotdb", "status")


TRY_NEXT = """What to try next:
  sudo tools/sandbox exec node1 cotdb status
  sudo tools/sandbox exec node2 crm_mon -A
  sudo tools/sandbox exec node1 cotdb-bench ring --help
  sudo tools/sandbox exec node1 pkill -9 cotdb-engine    # nobody is fenced for that
  sudo tools/sandbox pause node2                         # all of it hangs: fenced
  sudo tools/sandbox --help
"""


def steps() -> str:
    """Returns what to try next."""
    configure()
    moves()
    work()
    dead_and_back()
    return TRY_NEXT
