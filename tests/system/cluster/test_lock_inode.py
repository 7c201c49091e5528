# SPDX-License-Identifier: GPL-3.0-or-later
"""A node finds the recovery lock taken, but its file has another inode number than the leader's. It is kept out, and
health says why on every node."""
import pytest

from base import LOCK_FILE

RULE = "the inode number must be the same on all nodes"
HOLD = f"import fcntl, signal; f = open('{LOCK_FILE}', 'w'); fcntl.lockf(f, fcntl.LOCK_EX); print(1); signal.pause()"


@pytest.mark.long
@pytest.mark.parametrize("nodes, active", [(3, [1, 3]), (2, [1]), (3, [1])], ids=["not-shared", "unclear", "undecided"])
def test_health_names_the_rule(cluster, nodes, active):
    c = cluster(nodes, "--bare", "--install")
    c.sh(2, "mount -t tmpfs other /clusterfs")
    holder = c.start(2, f'python3 -uc "{HOLD}"')
    assert holder.stdout.readline() == "1\n"
    c.standby(*(k for k in range(1, nodes + 1) if k not in active))
    c.sandbox("daemon", "--no-wait")
    c.begin_without_others(*active)
    c.set_meta("p_cotdb", "failure-timeout", "1h")
    c.online(2)
    for k in 1, 2:
        c.wait(f"health on node{k} names the rule",
               lambda: RULE in " ".join(c.run(k, "cotdb health").stdout.split()), 60, 0.5)
        print(c.run(k, "cotdb health").stdout)
    assert c.active(*active) and not c.active(2)
