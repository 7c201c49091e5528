# SPDX-License-Identifier: GPL-3.0-or-later
"""growth_shares.py: how long `cotdb setup` takes with 400 and with 4,000 shares, each time on two new nodes"""
import argparse
import os
import statistics
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../system/samba")
from harness import Cluster                                                     # noqa: E402
from setting_up import OPTIONS, TAKE_OVER, mount, ssh_allow                     # noqa: E402

SIZES = 400, 4000
# Takes write-through from each share in one transaction, as release 0.7 has left them
WRITE_THROUGH_DELETE = """{ printf 'Windows Registry Editor Version 5.00\\n\\n'; for share in $(ls /clusterfs/all); do
    printf '[HKLM\\\\SOFTWARE\\\\Samba\\\\smbconf\\\\%s]\\n"sync always"=-\\n\\n' $share; done
    } >/run/shares.reg && net registry import /run/shares.reg"""
WRITING_THROUGH = "net conf list | awk '/sync always = yes/ { n++ } END { print n + 0 }'"


def timed(c: Cluster, command: str) -> float:
    begin = time.monotonic()
    c.sh(1, command, 900)
    return time.monotonic() - begin


def measure(shares: int) -> dict[str, float]:
    """Seconds, by step"""
    with Cluster(2, *OPTIONS) as c:
        mount(c)
        ssh_allow(c)
        c.sh(1, f"""set -e; mkdir /clusterfs/all; cd /clusterfs/all; seq -f share%g {shares} | xargs mkdir
            for share in *; do printf '[%s]\\npath = %s\\nvalid users = @users\\n' $share $PWD/$share; done \\
                >/etc/samba/smb.conf""")
        times = {"plan": timed(c, TAKE_OVER + " --dry-run"), "run": timed(c, TAKE_OVER + " --yes"),
                 "a later run without changes": timed(c, "cotdb setup")}
        c.sh(1, WRITE_THROUGH_DELETE, 1800)
        left = int(c.sh(1, WRITING_THROUGH))
        c.wait("health knows all", lambda: c.run(1, "cotdb health").returncode in (0, 1), 120, 1)
        times["a later run that changes each share"] = timed(c, "cotdb setup --yes")
        if int(c.sh(1, WRITING_THROUGH)) != left + shares or \
                len(c.sh(2, "net conf listshares").split()) != shares + 1:
            sys.exit("growth: the registry is not what setup was to make")
        times["--undo"] = timed(c, "cotdb setup --undo --yes")
        return times


def report(pairs: list[list[dict[str, float]]], sizes: tuple[int, int], what: str) -> None:
    for step in pairs[0][0]:
        few, many = (statistics.median(pair[i][step] for pair in pairs) for i in (0, 1))
        ratios = [pair[1][step] / pair[0][step] for pair in pairs]
        print(f"{step}: {few:.1f} s for {sizes[0]} {what}, {many:.1f} s for {sizes[1]}: "
              f"{statistics.median(ratios):.1f} times ({min(ratios):.1f} to {max(ratios):.1f})")


def main(args: argparse.Namespace) -> None:
    report([[measure(shares) for shares in SIZES] for _ in range(args.rounds)], SIZES, "shares")
