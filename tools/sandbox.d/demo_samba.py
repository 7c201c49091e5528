# SPDX-License-Identifier: GPL-3.0-or-later
"""sandbox demo --samba: Debian's smbd on cotdb, with all that an SMB cluster has under Pacemaker: the
cluster filesystem below, cotdb, smbd, and two addresses above. One client copies files through one of
the addresses, another one is idle, and the address moves: its node dies, or an admin wants it.
Where Samba has persistent handles, a third client keeps an open, locked file through the power loss."""
import time

import cluster, daemon, smbd
from base import die, find, load_conf, request, stamp, until
from clients import Client
from demo_share import set_up
from moves import ADDRESS, PAUSE, RESOURCE, STEPS, drop_tickles, watch
from narration import heading, must_type, say, seconds, type_in

PATIENCE = 30       # seconds until a client has to work again


def adapt() -> None:
    say("The nodes share one kernel, so Samba must not use its notifications: what works then works by cotdb.\n"
        "The demo also takes its times from a log file, for which cotdb restarts.")
    settings = [("global", *line.split(" = ")) for line in smbd.NO_KERNEL_CONF.splitlines()]
    if load_conf()["persistent_handles"]:
        settings += [("global", "persistent handles", "yes"), (smbd.SHARE, "continuous availability", "yes")]
        must_type("node1", "net", "conf", "delparm", smbd.SHARE, "fileid:nolock_paths")
    for setting in settings:
        must_type("node1", "net", "conf", "setparm", *setting)
    must_type("node1", "crm", "resource", "param", daemon.RESOURCE, "set", "log_file", "/var/log/cotdb.log")
    must_type("node1", "crm_resource", "--wait")


def show() -> None:
    smbd.all_serve(90)
    type_in("node1", "crm_mon", "-1")
    say("What one node writes to /clusterfs, the others have, and so has the share:")
    type_in("node1", "sh", "-c", f"echo 'written by node1' >/clusterfs/{smbd.SHARE}/hello")
    type_in("node3", "cat", f"/clusterfs/{smbd.SHARE}/hello")
    type_in("node2", "smbclient", "-U", smbd.CREDENTIALS, f"//{smbd.ADDRESSES[0]}/{smbd.SHARE}", "-c", "ls")


def power_off(node, _other):
    say(f"{stamp()}  power off: tools/sandbox kill {node}")
    request("off", node)


def told(row):
    """The steps that happened, in their order."""
    steps = [(t, text) for step, text in STEPS.items() if (t := row[step]) is not None]
    for t, text in sorted(steps):
        say(f"{text:55} {seconds(t)}")
    say(f"{PAUSE:55} {seconds(row['pause'])}")
    if row["idle looked"] is None:
        say(f"The idle client has not noticed within {PATIENCE} s that its connection is gone.")


def lose_power(copier, idle):
    heading(f"Clients use {ADDRESS}, and the node that has it loses power")
    say("One client copies files to the share, reads them back and compares them. Another one is idle.")
    victim = find(request("status"), smbd.where(ADDRESS))
    type_in(victim["name"], "smbstatus", "--brief")
    row = watch(copier, idle, power_off, PATIENCE)
    say(f"{'power off':55} {seconds(0.0)}")
    told(row)
    cluster.wait([victim["name"]], 90, victim["boots"] + 1)
    smbd.all_serve(90)
    say(f"{stamp()}  {victim['name']} was fenced, started again, and serves")
    type_in(victim["name"], "crm_mon", "-1")
    return row


def rival_is_refused(name: str) -> None:
    say("Another client tries to read that file:")
    done = type_in(name, "smbclient", "-U", smbd.CREDENTIALS, f"//127.0.0.1/{smbd.SHARE}", "-c", "get ledger /dev/null")
    if "NT_STATUS_SHARING_VIOLATION" not in done.stdout:
        die("the other client has not been refused with a sharing violation")


def lose_power_with_open_file(conf: str) -> None:
    heading("A client keeps its open, locked file while its node loses power")
    if not load_conf()["persistent_handles"]:
        return say("That takes persistent handles, which came with Samba 4.25. This one is older; to see it:\n"
                   "  sudo tests/in-release trixie-backports tools/sandbox demo --samba")
    say("The share has `continuous availability = yes`. The client opens the file \"ledger\" once, with a\n"
        "persistent handle and without sharing, locks it, and appends a line 20 times a second.")
    holder = Client(conf, ADDRESS, holds=True)
    holder.wait_works(0, 60, 20)
    nodes = request("status")
    victim = next(n for n in nodes if n["name"] == smbd.where(ADDRESS))
    other = next(n["name"] for n in nodes if n is not victim)
    type_in(other, "smbstatus", "--locks")
    rival_is_refused(other)
    begin = time.time()
    power_off(victim["name"], other)
    back = until(lambda: holder.times("reclaimed", begin), 4 * PATIENCE, "reclaim of the handle")[0]
    say(f"{stamp()}  the client has its handle again, on {smbd.where(ADDRESS)}, and repeats its last write")
    holder.wait_works(back, PATIENCE, 20)
    pause = holder.pause(begin)
    type_in(other, "smbstatus", "--locks")
    rival_is_refused(other)
    lines, differ = holder.end()
    if differ or not lines:
        die("the file or its lock is not as the client left it")
    say(f"One write took {pause:.2f} s, and none failed. The client has read all {lines} lines back over the same\n"
        "handle, and still had its lock.")
    cluster.wait([victim["name"]], 90, victim["boots"] + 1)
    smbd.all_serve(90)
    say(f"{stamp()}  {victim['name']} was fenced, started again, and serves")


def move(copier, idle, what, act, *undo):
    heading(f"The address moves because an admin wants it: {what}")
    node = smbd.where(ADDRESS)
    row = watch(copier, idle, act, PATIENCE)
    say(f"{'its node has given up the address':55} {seconds(0.0)}")
    told(row)
    type_in(node, "crm_resource", "--wait", "--timeout", "60s")      # causes.py in tests/system/samba says why
    type_in(node, "crm", *undo, *[node] * (undo[0] == "node"))
    type_in(node, "crm_resource", "--wait", "--timeout", "60s")
    smbd.all_serve(90)
    return row


def move_resource(copier: Client, idle: Client) -> dict[str, float | None]:
    return move(copier, idle, "crm resource move",
                lambda node, other: type_in(node, "crm", "resource", "move", RESOURCE, other),
                "resource", "clear", RESOURCE)


def put_on_standby(copier: Client, idle: Client) -> dict[str, float | None]:
    return move(copier, idle, "crm node standby",
                lambda node, other: type_in(node, "crm", "node", "standby", node), "node", "online")


def copy_and_move(conf: str) -> None:
    copier, rows = Client(conf, ADDRESS), {}
    copier.wait_works(0, 60, 10)
    for name, cause in ("power off", lose_power), ("resource move", move_resource), ("node standby", put_on_standby):
        idle = Client(conf, ADDRESS, is_idle=True)      # a new one: without tickles the last one has not noticed yet
        idle.wait_works(0, 60)
        rows[name] = cause(copier, idle)
        idle.end()
    (files, differ), copied = copier.end(), copier.count()
    heading("What the clients saw")
    say(f"{'':55} " + " ".join(f"{name:>13}" for name in rows))
    idle_again = [minus(row["idle looked"], row["there"]) for row in rows.values()]
    for text, times in (PAUSE, [row["pause"] for row in rows.values()]), \
            ("the idle client works again, after the move", idle_again):
        cells = [f"not in {PATIENCE} s" if t is None else seconds(t) for t in times]
        say(f"{text:55} " + " ".join(f"{cell:>13}" for cell in cells))
    say(f"{copied} files copied to the share, read back and compared, the last {files} once more at the end: "
        f"{differ} differ.")
    if differ or not files:
        die("a file was not what was written")


def minus(a, b):
    return None if a is None or b is None else a - b


TRY_NEXT = f"""What to try next:
  sudo tools/sandbox client smbclient -U {smbd.CREDENTIALS} //{smbd.ADDRESSES[0]}/{smbd.SHARE}
  sudo tools/sandbox exec node1 smbstatus
  sudo tools/sandbox exec node2 net conf list
  sudo tools/sandbox exec node1 pkill -9 smbd             # Pacemaker starts it again
  sudo tools/sandbox exec node1 crm node standby node1    # its address moves
"""


def steps(with_tickles: bool) -> str:
    """After `up --bare --samba`; what to try next."""
    conf = set_up(",".join(smbd.ADDRESSES))
    adapt()
    show()
    if not with_tickles:
        heading("Without tickles")
        say("From now on the clients' network drops the ACKs by which the node that gets an address makes\n"
            f"its clients connect again. They have to notice by themselves; each is given {PATIENCE} s for that.")
        drop_tickles()
    copy_and_move(conf)
    lose_power_with_open_file(conf)
    return TRY_NEXT
