# SPDX-License-Identifier: GPL-3.0-or-later
"""sandbox demo: starts three nodes, and runs one of the demos on them."""
import build
import cluster
import demo_database
import demo_samba
import demo_share
import smbd
from base import SANDBOX, die
from narration import heading, say


def demo(args: list[str]) -> None:
    is_down = cluster.option(args, "--down", False)
    if args not in ([], ["--database"], ["--samba"]) and sorted(args) != ["--no-tickles", "--samba"]:
        die("demo [--database | --samba [--no-tickles]] [--down]")
    options = ["3", "--bare", "--install"]
    if "--database" not in args:
        build.packages("sandbox", "samba", *([] if build.READY else ["build"]))
        options.append("--samba")
    if "--samba" in args and smbd.has_persistent_handles():
        options.append("--persistent-handles")
    heading("Three nodes with corosync, Pacemaker and fencing")
    cluster.up(options)
    try:
        if "--database" in args:
            next_steps = demo_database.steps()
        elif "--samba" in args:
            next_steps = demo_samba.steps("--no-tickles" not in args)
        else:
            next_steps = demo_share.steps()
    except BaseException:
        print(f"\nThe demo failed. The cluster is left as it is, in {SANDBOX}: look at it with "
              "`tools/sandbox status`,\nend it with `tools/sandbox down`.", flush=True)
        raise
    if is_down:
        cluster.down()
        heading("Everything is cleaned up")
    else:
        heading("The cluster stays up until `sudo tools/sandbox down`")
        say(next_steps)
