# SPDX-License-Identifier: GPL-3.0-or-later
"""Generated servers give each user the same access after `cotdb setup --take-over`, or are refused by name.
`python3 -c 'import smb_confs; print(smb_confs.Generator(SEED).server())'` shows one."""
import collections
import json
import pathlib

import pytest

from harness import say
from setting_up import TAKE_OVER, accounts_mend, answer, begin, ssh_allow, undo
from smb_confs import ACCOUNTS, Generator

FORGET = "rm -rf /var/lib/cotdb/* /var/lib/samba/*.tdb* /var/lib/samba/private/* /clusterfs/.cotdb"


def begin_with_programs(cluster, n):
    c = begin(cluster, n)
    for name in "same_access.py", "smb_confs.py":
        c.shared_file(name).write_text(pathlib.Path(__file__).with_name(name).read_text())
    return c


def step(c, k, name, seed):
    return json.loads(c.sh(k, f"python3 -B /clusterfs/same_access.py {name} {seed}", 280))


def expect_named(seed, problems):
    obstacles = Generator(seed).server().obstacles
    assert all(any(word in problem for word in obstacles) for problem in problems), (seed, problems)


def expect_same(what, before, after, counts):
    assert "smbd" not in before, what
    differences = [f"{key}: {before.get(key)} -> {after.get(key)}" for key in {**before, **after}
                   if before.get(key) != after.get(key)]
    assert not differences, "\n".join([what, *differences])
    counts["granted"] += sum(text.startswith("ok") for text in before.values())
    counts["denied"] += sum(not text.startswith(("ok", "[")) for text in before.values())


def trials(cluster, seeds):
    """Each plan is served by a second smbd on the same node. Returns how many seeds were not refused."""
    c = begin_with_programs(cluster, 1)
    counts = collections.Counter()
    for seed in seeds:
        say(f"seed {seed}")
        result = step(c, 1, "trial", seed)
        if "refused" in result:
            expect_named(seed, result["refused"])
            continue
        expect_same(f"seed {seed}", result["before"], result["after"], counts)
        counts["taken"] += 1
    print(len(seeds), "seeds:", dict(counts))
    assert min(counts["granted"], counts["denied"]) > 5 * counts["taken"]
    return counts["taken"]


def take_over(c, seed, counts):
    """False: it is refused for an obstacle of smb.conf"""
    problems = json.loads(c.run(1, TAKE_OVER + " --dry-run --json", 200).stdout).get("problems", [])
    obstacles = [text for text in problems if "Unix accounts differ" not in text]
    expect_named(seed, obstacles)
    counts["mended"] += accounts_mend(c, problems)
    return not obstacles and answer(c, 1, TAKE_OVER + " --yes")


def clusters(cluster, seeds):
    """Each server becomes a cluster of two nodes, and a server again"""
    c = begin_with_programs(cluster, 2)
    ssh_allow(c)
    c.sh(2, f"groupdel staff; {ACCOUNTS} cp /etc/passwd /etc/group /etc/shadow /etc/gshadow /run")
    counts = collections.Counter()
    for seed in seeds:
        server = Generator(seed).server()
        say(f"seed {seed}: {server.differences} {server.changes}")
        step(c, 1, "write", seed)
        c.sh(2, "; ".join(["cp /run/passwd /run/group /run/shadow /run/gshadow /etc", *server.differences]))
        before = step(c, 1, "alone", seed)
        if take_over(c, seed, counts):
            for k in 1, 2:
                expect_same(f"seed {seed}, node{k}", before, step(c, k, "serving", seed), counts)
            for change in server.changes:
                c.sh(2, change)
            changed = step(c, 2, "serving", seed) if server.changes else before
            counts["changed"] += changed != before
            undo(c)
            expect_same(f"seed {seed}, after --undo", changed, step(c, 1, "alone", seed), counts)
            counts["taken"] += 1
        for k in 1, 2:
            c.sh(k, FORGET)
    print(len(seeds), "seeds:", dict(counts))
    return counts


def test_a_few_keep_their_access(cluster):
    assert trials(cluster, [*range(5, 10), 57])


@pytest.mark.long
@pytest.mark.seconds(3000)
def test_200_keep_their_access(cluster):
    assert trials(cluster, range(200)) > 160


@pytest.mark.long
@pytest.mark.seconds(3000)
def test_20_through_both_nodes_and_back(cluster):
    counts = clusters(cluster, range(20))
    assert counts["taken"] > 15 and counts["mended"] > 8 and counts["changed"] > 8
