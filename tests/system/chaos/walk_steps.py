# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_steps.py: what the admin does when, and which faults come: a function of the seed and of the number of nodes.

A walk is a row of rounds. In a round the admin makes some *settings*; then he *acts*, or *faults* come, more often
those that the settings are meant for; each step is undone after its time, in whatever order that gives. Then he puts
everything back, and the cluster has to become whole. Some rounds have an *opening* before all that, which leaves nodes
with old replicas, and some only *break* a mount, a disk or an smb.conf. Between these rounds come the *outages*, each
alone in its round. They are dealt like cards, so that an hour's walk meets every kind. What each step is:
walk_admin.py, walk_replicas.py, walk_storage.py, walk_outages.py and faults.py."""
import collections, itertools, random

from schedule import Fault, length

NONE, OWN, ANY = "none", "own", "any"       # which engines a step may end: none, that of its node, or any
Kind = collections.namedtuple("Kind", "weight least_s most_s ends has_node meant_for", defaults=[()])

SETTINGS = {            # they last for about the rest of the round
    "maintenance": Kind(10, 0, 0, NONE, False, ("stop-stack", "stop-pacemaker", "refresh", "cut", "power")),
    "node-maintenance": Kind(6, 0, 0, NONE, True, ("stop-stack", "stop-pacemaker", "cut", "engine-and-supervisor")),
    "unmanage": Kind(5, 0, 0, NONE, False, ("engine-and-supervisor", "stop-engine", "reload", "refresh")),
    "disable-fencing": Kind(6, 0, 0, NONE, False, ("cut", "power", "pause")),
    "no-fencing": Kind(6, 0, 0, NONE, False, ("cut", "power")),
    "slow-fencing": Kind(3, 0, 0, NONE, False, ("cut", "power", "pause")),
    "fabric-fencing": Kind(6, 0, 0, NONE, False, ("pacemaker", "cut", "pause")),
    "token": Kind(7, 0, 0, NONE, False, ("short-pause",)),
    "add-link": Kind(2, 0, 0, NONE, False, ("engine", "cut")),
    "tunable": Kind(6, 0, 0, NONE, False, ("power", "cut")),
}
ACTS = {
    "standby": Kind(6, 2, 15, OWN, True), "stop-pacemaker": Kind(6, 1, 20, OWN, True),
    "stop-stack": Kind(8, 1, 20, OWN, True), "stop-cluster": Kind(2, 1, 10, ANY, False),
    "cleanup": Kind(3, 0, 0, NONE, False), "refresh": Kind(4, 0, 0, NONE, False),
    "reload": Kind(4, 2, 10, NONE, False), "reconfigure": Kind(2, 2, 15, ANY, False),
    "short-pause": Kind(6, 0, 0, NONE, True), "smbd": Kind(2, 0, 0, OWN, True),
}
FAULTS = {kind: Kind(*row, True) for kind, row in {
    "power": (8, 0, 0, OWN), "cut": (8, 4, 25, OWN), "pause": (5, 2, 20, OWN), "corosync": (2, 0, 0, OWN),
    "cut-in": (2, 1, 12, ANY), "cut-out": (2, 1, 12, ANY), "cut-data": (2, 1, 14, ANY), "pacemaker": (3, 0, 0, OWN),
    "engine": (4, 0, 0, OWN), "supervisor": (2, 0, 0, OWN), "engine-and-supervisor": (3, 0, 0, OWN),
    "stop-engine": (2, 1, 14, OWN), "stop-supervisor": (1, 1, 14, OWN), "worker": (1, 0, 0, OWN),
    "pacemaker-helper": (1, 0, 0, OWN), "lock-helper": (1, 0, 0, OWN), "hang-lock": (1, 1, 12, OWN),
    "floors-helper": (1, 0, 0, OWN), "hang-floors": (1, 1, 12, OWN),
}.items()}
SHARE_BREAKS = {kind: Kind(weight, 5, 60, NONE, not kind.startswith("every-")) for kind, weight in {
    "mount-dead": 2, "mount-stalled": 2, "unmounted": 2, "mount-read-only": 1,
    "every-mount-dead": 1, "every-mount-stalled": 2, "every-unmounted": 1,
    "conf-path": 1, "conf-name": 1, "conf-access": 1, "conf-file-ids": 1,
}.items()}
DISK_BREAKS = {
    "full-disk": Kind(1, 5, 60, OWN, True), "failed-disk": Kind(1, 5, 60, OWN, True),
    "every-full-disk": Kind(1, 5, 60, ANY, False),
}
FAULTS |= SHARE_BREAKS | DISK_BREAKS
# Never beside other steps: without the lock's file, nothing keeps an old replica out (doc/design/floors.md)
LOCK_BREAKS = {"lock-unmounted": Kind(1, 5, 60, OWN, True), "every-lock-unmounted": Kind(1, 5, 60, ANY, False)}
BREAKS = SHARE_BREAKS | DISK_BREAKS | LOCK_BREAKS
ALONE = {               # of 100 rounds, so many are this and nothing else
    "replace-link": Kind(4, 12, 20, NONE, False),
    "every-engine": Kind(2, 0, 0, ANY, False), "every-power": Kind(1, 0, 0, ANY, False),
}
OPENINGS = {            # of 100 other rounds, so many begin with this; it needs a whole cluster
    "in-turn": Kind(6, 1, 15, ANY, True),
    "new-disk": Kind(3, 0.5, 5, OWN, True), "new-disk-alone": Kind(3, 1, 15, ANY, True),
    "old-disk": Kind(3, 0.5, 5, OWN, True), "old-disk-alone": Kind(3, 1, 15, ANY, True),
}
DOMAIN_OUTAGES = {
    "controller-silent": Kind(1, 48, 60, NONE, False), "controller-cut": Kind(1, 48, 100, NONE, True),
    "nss": Kind(1, 48, 60, NONE, True), "clock": Kind(1, 48, 100, NONE, True), "keytab": Kind(1, 48, 60, NONE, True),
    "dns-name": Kind(1, 20, 30, NONE, False),
}
OUTAGES = DOMAIN_OUTAGES | {        # their node is chosen when they begin: one that has a service address
    "module": Kind(1, 48, 100, NONE, True), "every-module": Kind(1, 48, 60, NONE, False),
    "other-mount-stalled": Kind(1, 48, 60, NONE, True), "unfiltered-mount-stalled": Kind(1, 48, 60, NONE, True),
    "minor-stalled": Kind(1, 75, 90, NONE, True), "minor-stalls-again": Kind(1, 0, 0, NONE, False),
    "both-mounts-dead": Kind(1, 48, 60, NONE, True), "shares-full": Kind(1, 48, 60, NONE, False),
    "smbd-full": Kind(1, 85, 95, NONE, True), "probes-refused": Kind(1, 40, 50, NONE, False),
    "smbd-start-hangs": Kind(1, 40, 50, OWN, True), "smbd-crash": Kind(1, 0, 0, NONE, True),
    "syslog-stalled": Kind(1, 30, 40, NONE, True),
    "switch": Kind(1, 12, 20, NONE, False),     # longer than the interval of an address's monitor
}
SERVICE_BREAKS = SHARE_BREAKS | OUTAGES     # they leave corosync, Pacemaker and the engines alone
KINDS = {**SETTINGS, **ACTS, **FAULTS, **BREAKS, **ALONE, **OPENINGS, **OUTAGES}
TROUBLE = {*FAULTS, *BREAKS, *OUTAGES, "every-engine", "every-power", "in-turn"}
BREAK_SHARE = 0.2       # of the rounds are one break, which lasts long enough for health to have to notice it
BREAK_S = 48, 60
CALM_SHARE = 0.3        # of the other rounds have no fault
BARE_SHARE = 0.5        # of the openings are the whole round
MEANT_SHARE = 0.6       # of the acts and faults are what a setting is meant for


class Round:
    """rest_s: from its last step until everything is put back"""

    def __init__(self, steps, rest_s):
        self.steps, self.rest_s = steps, rest_s

    def __str__(self):
        return ", ".join(f"+{s.at:.1f} {s}" for s in self.steps)

    def moves(self):
        """[(seconds to wait first, step, whether it is undone)]. Steps take time, which delays all that follow."""
        rows = [(s.at, s, False) for s in self.steps] + [(s.at + s.seconds, s, True) for s in self.steps if s.seconds]
        rows.sort(key=lambda row: row[0])
        return [(at - before, s, is_end) for (at, s, is_end), before in zip(rows, [0] + [row[0] for row in rows])]


def draw(rng, kinds):
    return rng.choices(list(kinds), [KINDS[kind].weight for kind in kinds])[0]


def step(rng, at, kind, node):
    row = KINDS[kind]
    return Fault(at, kind, node if row.has_node else None, length(rng, row[:3]), rng.random())


def one_round(rng, nodes):
    if rng.random() < BREAK_SHARE:
        only = step(rng, 0, draw(rng, BREAKS), rng.randint(1, nodes))
        only.seconds = rng.uniform(*BREAK_S)
        return Round([only], rng.uniform(1, 3))
    if rng.uniform(0, 100) < sum(row.weight for row in ALONE.values()):
        return Round([step(rng, 0, draw(rng, ALONE), None)], rng.uniform(1, 3))
    opening, settings, steps, at = [], [], [], 0.0
    if rng.uniform(0, 100) < sum(row.weight for row in OPENINGS.values()):
        opening = [step(rng, 0, draw(rng, OPENINGS), rng.randint(1, nodes))]
        if rng.random() < BARE_SHARE:
            return Round(opening, rng.uniform(1, 3))
    possible = [*ACTS] if rng.random() < CALM_SHARE else [*ACTS, *FAULTS]
    useful = [kind for kind, row in SETTINGS.items() if set(row.meant_for) & set(possible)]
    for _ in range(rng.choice((0, 1, 1, 1, 2, 2, 3))):
        kind = draw(rng, [kind for kind in useful if kind not in (s.kind for s in settings)])
        settings.append(step(rng, at, kind, rng.randint(1, nodes)))
        at += rng.uniform(0, 1)
    at += rng.choice((0, 3, 3, 4))
    for _ in range(rng.choice((1, 1, 2, 2, 3, 4))):
        meant = [(kind, s.node) for s in settings for kind in KINDS[s.kind].meant_for if kind in possible]
        kind, node = rng.choice(meant) if meant and rng.random() < MEANT_SHARE else (draw(rng, possible), None)
        steps.append(step(rng, at, kind, node or rng.randint(1, nodes)))
        at += rng.choice((0, rng.uniform(0, 1), rng.uniform(1, 8)))
    has_fault = any(s.kind in FAULTS for s in steps)
    for s in settings:      # mostly until corosync has noticed the fault, and cotdb has waited for a while
        s.seconds = at - s.at + (rng.uniform(10, 22) if has_fault and rng.random() < 0.8 else rng.uniform(0.1, 8))
    return Round(opening + settings + steps, rng.uniform(0.5, 3 if settings else 10))


def rounds(seed, nodes, has_domain=False):
    """Endless. Every second round is an outage until each kind has come, and then every fourth."""
    rng, dealer = random.Random(f"walk {seed} {nodes}"), random.Random(f"outages {seed} {nodes}")
    kinds = [kind for kind in OUTAGES if has_domain or kind not in DOMAIN_OUTAGES]
    yield one_round(rng, nodes)
    for between in itertools.chain([1], itertools.repeat(3)):
        for kind in dealer.sample(kinds, len(kinds)):
            yield from (one_round(rng, nodes) for _ in range(between))
            yield Round([step(dealer, 0, kind, None)], dealer.uniform(1, 3))
