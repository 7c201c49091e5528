# SPDX-License-Identifier: GPL-3.0-or-later
"""upgrade.py: a cluster of an old release is upgraded to today's code node by node, and back, as an admin does it,
while clients on all nodes go on. In each state the nodes work together in both directions, and nothing is lost."""
import os
import re
import sys

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
import release                                                                  # noqa: E402
from harness import Cluster, expect_equal, say                                  # noqa: E402
from large_record import LargeRecord                                            # noqa: E402
from load import Load                                                           # noqa: E402

NODES = 1, 2, 3
SPREAD = 6


def expect_works(c, number):
    """Between all nodes, whatever they run. number: makes names that are new"""
    c.expect_moves(*NODES, db=f"moves{number}.tdb")
    LargeRecord(c, f"moves{number}.tdb").visit(*NODES * 2, NODES[0])
    for k in NODES:
        c.sh(k, f"ctdb attach spread{number}.tdb; for i in $(seq {k} {len(NODES)} {SPREAD}); do "
                f"ctdb writekey spread{number}.tdb key$i value$i || exit 1; done")
    for k in NODES:
        keys = len(re.findall(r"^key\(", c.sh(k, f"ctdb catdb spread{number}.tdb"), re.M))
        expect_equal(keys, SPREAD, f"node{k} traverses the records of all nodes")
        expect_equal(c.ctdb_nodes(k), {n - 1: "OK" for n in NODES}, f"ctdb status of node{k}")
        c.sh(k, "cotdb status && for n in 0 1 2; do "
                "ctdb ping -n $n && ctdb getdbmap -n $n && ctdb getvar VacuumInterval -n $n || exit 1; done")
        c.sh(k, f"ctdb pstore commits.tdb node{k} {number}")
    for k in NODES:
        values = [c.sh(k, f"ctdb pfetch commits.tdb node{n}").strip() for n in NODES]
        expect_equal(values, [str(number)] * len(NODES), f"node{k} has what all nodes have committed")


def there_and_back(version):
    old, new = release.old_release(version), release.new_release()
    os.environ["SANDBOX_INST"] = old
    with Cluster(len(NODES)) as c:
        c.sh(1, "ctdb attach stored.tdb persistent && ctdb attach commits.tdb persistent")
        load = Load(c, old + "/crew")
        steps = [(name, inst, k) for name, inst in (("new", new), (version, old)) for k in NODES]
        expect_works(c, 0)
        for number, (name, inst, k) in enumerate(steps, 1):
            load.replace(k, inst)
            say(f"node{k} runs release {name}")
            expect_works(c, number)
            load.expect_stored(k)
            copies = c.sh(k, "cd /var/lib/cotdb/persistent && find . -name '*.replaced-*'").split()
            expect_equal(copies, [], f"node{k} has kept no copy: all that it had was served when it came back")
        load.end()
        expect_equal(c.fencings(), [], "nobody was fenced")
        expect_equal(c.failures(1), [], "Pacemaker saw no failure")
