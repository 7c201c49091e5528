# SPDX-License-Identifier: GPL-3.0-or-later
"""moves_run.py: `chaos --moves`, in which service addresses move with keep_connections while nodes fail.

Each address has busy and idle SMB clients, each with a lock. A client that has ended is replaced after the round, so
connections pile up on all nodes. The violations are:

    reset       a client has ended, although the round has harmed no node
    hangs       a client has neither an answer nor a reset, when the cluster has been whole for SETTLE_S
    lock        a client works, and a rival gets its lock
    leftover    a node's tables or smbds have a connection that no client has, or lack one; or it has further tables
    arp         two nodes have answered one question for an address
"""
import contextlib
import random
import re
import sys
import threading
import time

from harness import PATIENCE, base, say
import schedule
import seeded
from faults import Faults, NotNow
from schedule import Fault, Round
from violation import Violation

sys.path.append(base.SOURCE + "/tests/system/samba")
import keeping                                                                  # noqa: E402
from keeping import Holder, smbd                                                # noqa: E402
from smb import Samba                                                           # noqa: E402

HARMFUL = {**{kind: schedule.HARD[kind] for kind in ("power", "cut", "engine", "stop-engine", "restart")},
           "forwarder": (4, 0, 0)}
HARMLESS = {"stop-briefly": (1, 0.5, 3)}
SERVED = re.compile(r"\.2\d\d:445 +10\.77\.0\.254:(\d+)")      # a client's port at a service address
WHOLE_S, SETTLE_S, BUSY_S, MOST_CLIENTS = 60, 15, 0.1, 24


def rounds(seed, nodes):
    """Endless. One node is spared, because clients get no tickle if all nodes forget them."""
    rng = random.Random(f"moves {seed} {nodes}")
    numbers = range(1, nodes + 1)
    while True:
        anchor, faults = rng.choice(numbers), []
        for _ in range(rng.randint(1, 4)):
            faults.append(Fault(rng.uniform(0, 6), "move", rng.choice(numbers), 0, rng.random()))
        kinds = rng.choice((HARMFUL, HARMFUL, HARMLESS))
        victim = rng.choice([k for k in numbers if k != anchor])
        kind, seconds = schedule.choose(rng, kinds)
        at = max(0.0, rng.choice(faults).at + rng.uniform(-1, 1.5))     # around a move
        faults.append(Fault(at, kind, victim, seconds, rng.random()))
        yield Round(anchor, sorted(faults, key=lambda fault: fault.at), rng.uniform(0.5, 3))


class MoveFaults(Faults):
    def do_move(self, f):
        """To that node, unless it has the address"""
        resource = keeping.RESOURCES[smbd.ADDRESSES[int(f.dice * len(smbd.ADDRESSES))]]
        self.run(f.node, " || ".join(f"crm_resource --move -r {resource} -N {self.c.name(k)}"
                                     for k in (f.node, self.other(f))))

    def do_forwarder(self, f):
        self.kill(*self.processes(f.node, "cotdb-forward"))


class Client(Holder):
    """A busy one writes all the time"""

    def __init__(self, c, address, is_busy):
        super().__init__(c, address)
        self.address, self.is_busy, self.has_ended, self.answered = address, is_busy, False, time.monotonic()
        self.smb.socket.settimeout(None)
        if is_busy:
            threading.Thread(target=self.work, daemon=True).start()

    def work(self):
        while self.works():
            self.answered = time.monotonic()
            time.sleep(BUSY_S)
        self.has_ended = True

    def is_gone(self):
        return self.has_ended if self.is_busy else self.is_ended()

    def __str__(self):
        return f"the {'busy' if self.is_busy else 'idle'} client of {self.address} at port {self.port}"


class Moves(seeded.Run):
    name, rounds, cluster = "chaos", staticmethod(rounds), Samba

    def __init__(self, cluster, args):
        self.c, self.clients, self.story, self.violations = cluster, [], [], []
        self.faults, self.is_over = MoveFaults(cluster, {}, self.log), threading.Event()
        self.counts = {"clients": 0, "ended": 0, "kept at the end of a round": 0, "answers to ARP": 0}
        self.asker = threading.Thread(target=self.arp_ask, args=[keeping.arp_socket(cluster)], daemon=True)
        self.asker.start()

    def log(self, text):
        self.story.append((time.monotonic_ns(), text))
        say("  " + " ".join(text.split()))

    def violation(self, kind, text):
        self.log(f"VIOLATION {kind}: {text}")
        self.violations.append(Violation(kind, text, time.monotonic_ns()))

    def arp_ask(self, s):
        while not self.is_over.is_set():
            for address in smbd.ADDRESSES:
                nodes = keeping.arp_answers(s, address, 0.05)
                self.counts["answers to ARP"] += len(nodes)
                if len(nodes) > 1:
                    self.violation("arp", f"the nodes {nodes} have answered for {address}")

    def is_whole(self):
        with contextlib.suppress(NotNow, ValueError):
            if self.c.active():
                self.faults.on_one("crm_resource --wait --timeout 5s")
                return all(keeping.row(self.c, k, address).get("move_keeps") for k in self.faults.everybody()
                           for address in smbd.ADDRESSES) and all(map(smbd.answers, base.request("status")))
        return False

    def wait_whole(self):
        for _ in range(WHOLE_S * PATIENCE // 10):
            self.faults.help_up()
            with contextlib.suppress(TimeoutError):
                return base.until(self.is_whole, 10, "whole cluster", 0.5)
        raise seeded.Failure("not all nodes serve and keep connections again")

    def node_faults(self, k, served):
        """served: {node: the ports of its clients}"""
        rules, found = self.c.sh(k, "nft list ruleset"), []
        others = set().union(*(ports for node, ports in served.items() if node != k))
        for name, wanted in ("own_ip", served[k]), ("known_ip", others), ("others_ip", others), ("held_ip", set()):
            for text in re.findall(rf"(?s)(?:set|map) {name} \{{(.*?)\n\t\}}", rules) or [""]:
                if (ports := set(map(int, re.findall(r"10\.77\.0\.254 \. (\d+) \.", text)))) != wanted:
                    found.append(f"{name} of node{k} has {sorted(ports)} instead of {sorted(wanted)}")
        if len(tables := re.findall(r"table \w+ cotdb\w+", rules)) != 2:
            found.append(f"node{k} has {tables}")
        return [("leftover", text) for text in found]

    def faults_found(self, since):
        served = {k: set(map(int, SERVED.findall(self.c.sh(k, "ss -Htn state established"))))
                  for k in self.faults.everybody()}
        alive = [client for client in self.clients if not client.is_gone()]
        ports = set().union(*served.values())
        return [*(("hangs", str(client)) for client in alive
                  if client.port not in ports or client.is_busy and client.answered < since),
                *(("leftover", f"an smbd has the port {port}") for port in ports - {client.port for client in alive}),
                *(one for k in served for one in self.node_faults(k, served))]

    def examine(self, is_harmless):
        since = time.monotonic()
        try:
            base.until(lambda: not self.faults_found(since), SETTLE_S * PATIENCE, "rest", 1)
        except TimeoutError:
            for kind, text in self.faults_found(since):
                self.violation(kind, text)
            raise seeded.Failure("the connections have not come to rest") from None
        for client in list(self.clients):
            has_lock = client.has_lock(1)
            if client.is_gone() or not client.is_busy and not client.works():
                self.clients.remove(client)
                self.counts["ended"] += 1
                if is_harmless:
                    self.violation("reset", str(client))
            elif not has_lock:
                self.violation("lock", str(client))
        self.counts["kept at the end of a round"] += sum(
            sum(keeping.kept_on(self.c, 1, address).values()) for address in smbd.ADDRESSES)

    def one_round(self, r, number):
        for address in smbd.ADDRESSES * (len(self.clients) < MOST_CLIENTS):
            self.clients += [Client(self.c, address, is_busy) for is_busy in (True, False)]
            self.counts["clients"] += 2
        self.examine(is_harmless=True)
        self.log(f"round {number}: {r}")
        begin, fenced = time.monotonic(), self.c.fencings()
        todo = [(f.at, f, lambda f: self.faults.do(f, r.anchor)) for f in r.faults]
        todo += [(f.at + f.seconds, f, self.faults.end) for f in r.faults if f.seconds]
        for at, fault, act in sorted(todo, key=lambda one: one[0]):
            time.sleep(max(0.0, begin + at - time.monotonic()))
            act(fault)
        time.sleep(r.rest_s)
        self.faults.heal()
        self.wait_whole()
        time.sleep(keeping.PROOF_S)     # a connection may be given up until then
        self.examine(all(f.kind not in HARMFUL for f in r.faults) and self.c.fencings() == fenced)

    def finish(self):
        if not self.counts["kept at the end of a round"]:
            raise seeded.Failure("no connection was kept")

    def end(self):
        self.is_over.set()
        self.asker.join()

    def check(self, is_finished):
        return seeded.tell(seeded.violations_of((self.violations, self.counts)), self.story)
