# SPDX-License-Identifier: GPL-3.0-or-later
"""growth_mappings.py: how long `cotdb setup` takes with 10,000 and 100,000 id mappings, each time on two new nodes"""
import argparse

from growth_shares import report, timed
from harness import Cluster
from setting_up import OPTIONS, TAKE_OVER, mappings_write, mount, ssh_allow, write

SIZES = 10_000, 100_000
CONF = "[global]\nidmap config * : range = 100000-999999\n[data]\npath = /clusterfs/share\n"


def measure(mappings: int) -> dict[str, float]:
    """Seconds, by step"""
    with Cluster(2, *OPTIONS) as c:
        mount(c)
        ssh_allow(c)
        write(c, CONF)
        mappings_write(c, 100_000, mappings)
        times = {"plan": timed(c, TAKE_OVER + " --dry-run"), "run": timed(c, TAKE_OVER + " --yes")}
        c.sh(2, f"test $(net idmap dump | grep -c '^UID ') = {mappings}")
        c.sh(2, "net sam createlocalgroup later")
        times["--undo"] = timed(c, "cotdb setup --undo --yes")
        c.sh(1, f"test $(net idmap dump | grep -c '^UID ') = {mappings}")
        return times


def main(args: argparse.Namespace) -> None:
    report([[measure(mappings) for mappings in SIZES] for _ in range(args.rounds)], SIZES, "mappings")
