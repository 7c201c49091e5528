# SPDX-License-Identifier: GPL-3.0-or-later
"""run.py: one chaos run, for seeded.py: its clients, a round of faults, and the checks."""
import os, shutil, subprocess, sys, time

import check_bank, check_handles, check_records, schedule, seeded, tdb_file
from faults import Faults, NotNow
from handles import HISTORY, HandleClients
from harness import PATIENCE, base, build, say
from history import read_folder
from seeded import Failure
import disk        # of the sandbox, which harness.py knows the way to

CLIENTS = 4             # of each node
FOLDER = "/var/log/chaos"
BANK, ACCOUNTS = "chaos-bank.tdb", 8    # as transfers.c has them
WHOLE_S, ONLINE_S, END_S, ONCE_S = 60, 10, 20, 60


def bank_line(rows):
    """What a file says of the bank, as history.py reads it (the records: transfers.c)"""
    def row(key, otherwise):
        number, writer = rows.get(key, bytes(tdb_file.HEADER_SIZE) + otherwise)[tdb_file.HEADER_SIZE:].decode().split()
        return int(number), writer

    sequence = rows.get(b"__db_sequence_number__\0", bytes(32))[tdb_file.HEADER_SIZE:]
    accounts = [row(f"account{n}".encode(), f"{check_bank.BALANCE_AT_FIRST} -".encode()) for n in range(ACCOUNTS)]
    words = [int.from_bytes(sequence, sys.byteorder), row(b"tail", b"0 -")[1], *(f"{b}/{w}" for b, w in accounts)]
    return " ".join(map(str, words))


class Crew:
    """The clients of one node, on and on over its boots. A crew can be started when the node's daemon
    answers: before that its root may not be in its place."""
    started = 0

    def __init__(self, cluster, k, clients, program=build.BUILD + "/tests/system/chaos/crew"):
        self.c, self.k, self.clients = cluster, k, clients
        self.proc, self.host_folder = None, f"{base.SANDBOX}/nodes/node{k}{FOLDER}"
        os.makedirs(self.host_folder + "/history")
        shutil.copy(program, self.host_folder + "/crew")

    def command(self, boots, clients):
        Crew.started += 1
        words = [FOLDER + "/crew", self.k, boots, Crew.started, FOLDER + "/history", clients]
        return f"exec {' '.join(map(str, words))} 2>>{FOLDER}/errors"

    def tick(self):
        """Starts the crew where there is none"""
        if self.proc and self.proc.poll() is None:
            return
        node = self.c.node(self.k)
        if node["state"] == "on" and self.c.daemon(self.k):
            argv = base.enter(node, ["sh", "-c", self.command(node["boots"], self.clients)])
            self.proc = subprocess.Popen(argv, stdin=-1, stdout=-1, text=True, env={**os.environ, "PATH": base.PATH})

    def tell(self, *words):
        if not self.proc or self.proc.poll() is not None:
            raise OSError(f"node{self.k} has no clients")
        self.proc.stdin.write(" ".join(map(str, words)) + "\n")
        self.proc.stdin.flush()

    def end(self):
        """What its clients wait for that do not end"""
        try:
            return self.proc.communicate(timeout=END_S * PATIENCE)[0] if self.proc else ""
        except (subprocess.TimeoutExpired, BrokenPipeError) as e:
            return f"the clients of node{self.k} do not end: {e}\n"

    def once(self, what):
        done = self.c.run(self.k, self.command(self.c.boots(self.k), what), timeout=ONCE_S * PATIENCE)
        if done.returncode:
            raise Failure(f"a client of node{self.k} cannot do what it should ({what}):\n" +
                          base.read(self.host_folder + "/errors")[-1000:])


class Chaos(seeded.Run):
    name, rounds = "chaos", staticmethod(schedule.rounds)

    def __init__(self, cluster, args):
        self.c = cluster
        self.crews = {k: Crew(cluster, k, CLIENTS) for k in range(1, cluster.n + 1)}
        self.folder = f"{base.SANDBOX}/nodes"
        self.log_file = open(f"{self.folder}/node1{FOLDER}/history/faults", "w", buffering=1)
        self.faults = Faults(cluster, self.crews, self.log)
        self.kept = set()       # (node, path) of copies that were kept aside
        self.handles = args.handles and HandleClients(self.crews[1].host_folder, args.seed, cluster.n)
        self.tick()

    def log(self, text):
        text = " ".join(text.split("\n")).rstrip()
        self.log_file.write(f"{time.monotonic_ns()} {text}\n")
        say("  " + text)

    def tick(self):
        for crew in self.crews.values():
            crew.tick()

    def is_whole(self):
        self.tick()
        return self.c.active() and all(crew.proc and crew.proc.poll() is None for crew in self.crews.values())

    def all_have_bank(self):
        """An active node may still be fetching it, from a disk that the next round replaces"""
        try:
            for k in self.crews:
                self.faults.run(k, f"timeout 5 ctdb attach {BANK} persistent")
        except NotNow:
            return False
        return True

    def unserved(self, since):
        return self.handles.unserved(since) if self.handles else []

    def wait_whole(self):
        begin = time.monotonic()
        online_at = begin + ONLINE_S

        def is_whole():
            nonlocal online_at
            if time.monotonic() >= online_at:
                self.faults.help_up()
                online_at = time.monotonic() + ONLINE_S
            return self.is_whole() and not self.unserved(begin) and self.all_have_bank()

        try:
            base.until(is_whole, WHOLE_S * PATIENCE, "end of the recovery", 0.1)
        except TimeoutError as e:
            says = "\n".join(f"node{k}: {self.c.node(k)['state']} {self.c.daemon(k)}" for k in self.crews)
            if unserved := self.unserved(begin):
                says += "\nSMB clients that are not served: " + " ".join(unserved)
            raise Failure(f"not all nodes are active and serve the bank again: {e}\n{says}")
        self.log(f"all are active, {time.monotonic() - begin:.1f} s after the faults have ended")

    def look_for_kept(self):
        """Copies of the bank that nodes have kept aside, into the history"""
        for k in self.crews:
            for path, rows in tdb_file.dump(self.c.node(k), f"{disk.PLACE}/persistent/{BANK}.*replaced-*").items():
                if (k, path) not in self.kept:
                    self.kept.add((k, path))
                    self.log(f"node{k} has kept {os.path.basename(path)}")
                    with open(f"{self.folder}/node{k}{FOLDER}/history/kept", "a") as f:
                        f.write(f"{time.monotonic_ns()} {k} {bank_line(rows)}\n")

    def one_round(self, r, number):
        self.log(f"round {number}: {r}")
        begin = time.monotonic()
        todo = [(f.at, f, lambda f: self.faults.do(f, r.anchor)) for f in r.faults]
        todo += [(f.at + f.seconds, f, self.faults.end) for f in r.faults if f.seconds]
        for at, fault, act in sorted(todo, key=lambda t: t[0]):
            while time.monotonic() < begin + at:
                self.tick()
                time.sleep(max(0.0, min(0.2, begin + at - time.monotonic())))
            act(fault)
        time.sleep(r.rest_s)
        self.faults.heal()
        self.wait_whole()
        self.look_for_kept()

    def finish(self):
        waiting = "".join(crew.end() for crew in self.crews.values())
        if waiting:
            raise Failure("all nodes are active, and clients wait:\n" + waiting)
        for what in "all", "look":
            for crew in self.crews.values():
                crew.once(what)
        say("every client could do everything on every record")

    def end(self):
        for crew in self.crews.values():
            crew.end()
        if self.handles:
            self.handles.end()

    def check(self, is_finished):
        return check(self.folder, self.c.n if is_finished else None)


def check(folder, nodes):
    """The kinds of violations in the histories below the folder, with their numbers; prints them. nodes: how many tell
    in the end what they have; None: it has not come to that"""
    history = read_folder(folder)
    results = [check_records.check(history), check_bank.check(history, nodes)]
    for path in f"{folder}/node1{FOLDER}/{HISTORY}", f"{folder}/node1/chaos/{HISTORY}":    # in a sandbox; kept
        if os.path.exists(path):
            results.append(check_handles.check(base.read(path).splitlines()))
    violations = seeded.violations_of(*results)
    if history.slow:
        time_ns, ms, record, client = max(history.slow, key=lambda s: s[1])
        say(f"the longest that a client waited: {ms} ms, {client} for {record}, until {time_ns / 1e9:.3f}")
    return seeded.tell(violations, [(t, "fault: " + text) for t, text in history.faults])
