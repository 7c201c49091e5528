# SPDX-License-Identifier: GPL-3.0-or-later
"""A node is cut off, and stays alive and unfenced while the others serve. Clients of all nodes compete for old and new
files, and none may be open twice (share_modes.py)."""
import time

import pytest

from harness import PATIENCE, SOURCE, say

pytestmark = pytest.mark.long

NODES = 1, 2, 3
KEPT = 18       # files; the node that is cut off is the lmaster of a third of them


class Cut:
    """Returns when the survivors have served for a while"""

    def __init__(self, c, k):
        from share_modes import Client, names_by_clock      # not while tests are collected: these need Samba
        from smb2 import sockets_outside

        sockets = sockets_outside(c)
        self.c, self.k, self.holds = c, k, []
        self.others = [n for n in NODES if n != k]
        self.keeper = Client(c, k, self.holds, sockets)
        early, late, self.rivals = ([Client(c, n, self.holds, sockets) for n in nodes]
                                    for nodes in (NODES * 3, NODES * 2, self.others * (KEPT // 2)))
        self.clients = early + late + self.rivals
        for client in early:
            client.start(names_by_clock(f"early{k}."))
        self.wait_answers("clients of all nodes compete", early, 20)
        self.kept = []
        for n in range(KEPT):
            assert self.keeper.open(f"kept{k}.{n}")
            self.kept.append(self.keeper.connection.file)

        c.sandbox("cut", f"node{k}")
        for n, client in enumerate(self.rivals):
            client.start(lambda n=n: f"kept{k}.{n}")
        # The early ones soon wait for a record on the other side
        for client in late:
            client.start(names_by_clock(f"late{k}."))
        self.wait_answers("the survivors serve new files", [x for x in late if x.k != k], 100)
        assert sum(x.granted for x in late) and sum(x.refused for x in late)
        assert all(c.daemon(n)["reason"].startswith("fencing-") for n in self.others)
        assert self.keeper.connection.smb.echo() == 0, "the node is alive"

    def wait_answers(self, what, clients, more):
        goals = {x: x.answers() + more for x in clients}
        self.c.wait(what, lambda: all(x.answers() >= goal for x, goal in goals.items()), 20)

    def end(self, nodes):
        """The overlaps, after all clients of these nodes have been served again"""
        from share_modes import overlaps

        served = [x for x in self.clients if x.k in nodes]
        self.wait_answers("all clients continue on their connections", served, 10)
        for client in self.clients:
            client.ending.set()
        for client in served:
            client.result.result(20 * PATIENCE)
        found = overlaps(self.holds)
        say(f"{len(self.holds)} opens, {sum(x.refused for x in self.clients)} refused, {len(found)} overlaps")
        return found


@pytest.fixture
def samba(cluster, monkeypatch):
    monkeypatch.syspath_prepend(SOURCE + "/tests/system/samba")
    from smb import Samba

    def start(*options):
        cluster(3, "--samba", "--token", "3000", *options)
        c = Samba(3)
        c.sh(1, "crm_attribute --name no-quorum-policy --update freeze")    # or Pacemaker stops its smbd
        c.sandbox("fencing", "fails")
        return c
    return start


# With local opens, a node that is cut off can open its cached files without asking anybody
@pytest.mark.parametrize("options, healed, fenced", [([], 1, 2), (["--local-opens"], 3, 1)], ids=["usual", "local"])
def test_healed_then_fenced(samba, options, healed, fenced):
    c = samba(*options)
    say(f"node{healed} is cut off, and comes back")
    cut = Cut(c, healed)
    c.sandbox("heal")
    c.wait_active()
    assert not cut.end(NODES)
    assert [cut.keeper.connection.smb.write(handle, 0, b"mine") for handle in cut.kept] == [0] * KEPT
    c.sandbox("wait")

    say(f"node{fenced} is cut off, and is fenced")
    cut = Cut(c, fenced)
    alive_until = time.monotonic()
    c.sandbox("fencing", 0)
    c.sh(cut.others[0], f"stonith_admin --fence {c.name(fenced)}")      # Pacemaker may have given up
    for hold in cut.holds:
        if hold.node == fenced:
            hold.until = min(hold.until, alive_until)
    assert not cut.end(cut.others)
    assert all(x.granted for x in cut.rivals)


def test_check_finds_a_false_confirmation(samba):
    """An admin confirms the fencing of a node that is alive. Then its files are open twice."""
    c = samba()
    cut = Cut(c, 3)
    c.sh(1, f"stonith_admin --confirm {c.name(3)}")
    assert {first.name for first, _ in cut.end(cut.others)} >= {f"kept3.{n}" for n in range(KEPT)}
