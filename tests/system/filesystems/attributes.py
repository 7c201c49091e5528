# SPDX-License-Identifier: GPL-3.0-or-later
"""attributes.py: what the witness relies on in a filesystem, without cotdb. Prints the figures of
doc/design/witness.md."""
import json
import os
from typing import Any

import probe
from harness import expect_equal, say
from sites import NET, NODES, Site, at_once


def ask(site: Site, k: int, words: str) -> Any:
    command = f"/usr/bin/python3 -ESB {os.path.realpath(probe.__file__)} {site.directory}/probe {words}"
    return json.loads(site.nodes.sh(k, command, 600))


def are_shared(site: Site) -> None:
    say(f"measured: a table may have {ask(site, 1, 'room')} bytes")
    one, two = at_once(lambda k: ask(site, k, "duel" if k == 1 else f"duel {NET}.1"), (1, 2))
    expect_equal(one["stale"] + two["stale"], [], "each node reads at once what the other has written")
    expect_equal(sorted(one["won"] + two["won"]), list(range(2 * probe.ROUNDS)),
                 f"only one node creates each attribute ({len(one['won'])} and {len(two['won'])})")


def outlive_the_writer(site: Site) -> None:
    say(f"measured: a write takes {ask(site, 1, 'create 1000'):.3f} s")
    site.kill(1)
    say(f"measured: after the last writer is lost, a write takes {ask(site, 2, 'create 1001'):.1f} s")
    expect_equal(ask(site, 2, "read")[-2:], [1000, 1001], "the lost node's attribute is there")
    site.wait_fenced(1)
    site.boot(1)
    expect_equal(ask(site, 1, "read")[-1:], [1001], "it is back, and reads what was written meanwhile")


def outlive_all(site: Site) -> None:
    at_once(lambda k: site.nodes.sh(k, "sync"), NODES)      # for Pacemaker's files
    ask(site, 1, "create 2000")
    site.kill(*NODES)
    site.boot(2, 3)
    expect_equal(ask(site, 2, "read")[-1:], [2000], "after a power loss of all, it is there without its writer")
    site.wait_fenced(1)
    site.boot(1)
