# SPDX-License-Identifier: GPL-3.0-or-later
"""persistent.py: clusters for smbtorture's suites about persistent handles, which Samba has from 4.25 on.

Some of these tests ask smbd to run a script that stops its node, and another one that starts it again
(source3/smbd/smb2_ioctl_smbtorture.c). In between they make that smbd exit without any cleanup, and reclaim the handle
on the next node. The scripts run as the client's user, so they only pass the request on to this process. With ctdbd it
does what Samba's own tests do: `ctdb stop` and `ctdb continue`. With cotdb the node loses power."""
import os
import threading

from smb import CLUSTERS, base, say, smbd
import torture

NODES = 3       # the tests count on it: they take the nodes in turn, and must not come back to the one that is stopped
CONTENDED = "smb2.persistent-open-reconnect-contended.reconnect-contended"
STOPPING = ["smb2.persistent-open-failover.failover-reconnect", CONTENDED + "-failover"]       # they have to run alone
# The first one gets the first share, whose directory it expects in the shares so and ca_so, too
SUITES = ["smb2.persistent-open", CONTENDED, CONTENDED + "-two", CONTENDED + "-oplock", CONTENDED + "-replay",
          "smb2.durable-v2-open.persistent-open-oplock", "smb2.durable-v2-open.persistent-open-lease", *STOPPING]

CONF = """
[global]
smb3 directory leases = yes
smb3 share cap:CLUSTER = yes
smbd:FSCTL_SMBTORTURE = yes
smbd:suicide mode = yes
clusteredmember:stop_node = /clusterfs/pass-on stop
clusteredmember:start_node = /clusterfs/pass-on start
""" + "".join(f"\n[{share}]\npath = /clusterfs/{smbd.SHARE}\nread only = no\n" for share in ("so", "ca_so")) \
    + "".join(f"\n[{share}]\ncontinuous availability = yes\n" for share in ("ca_so", *smbd.SHARES))
PASS_ON = """#!/bin/sh
echo "$@" >/clusterfs/request && read -r _ </clusterfs/done
"""


def on_ctdbd(c, verb, k, done):
    c.sh(k, "ctdb stop" if verb == "stop" else "ctdb continue")
    if verb == "start":
        c.wait("ctdbd healthy on all nodes", c.are_healthy, 15, 0.2)
    done()


def on_cotdb(c, verb, k, done):
    if verb == "stop":
        done()      # smbd has to answer the client
        c.wait("smbd has left its client", lambda: not c.sh(k, "ss -Htn state established sport = 445"), 5)
        c.kill(k)
    else:
        c.sandbox("start", f"node{k}")
        c.wait_active(seconds=15)
        c.sh(k, "mkdir -p /run/samba && smbd -D && winbindd -D")
        # No listing: the client that waits for this has the share's directory open for deletion, which rules one out
        c.wait("its smbd answers", lambda: c.smbclient(k, "quit").returncode == 0, 10, 0.2)
        done()


def serve(c, act):
    fs = base.load_conf()["fs"]
    try:
        while True:
            verb, pnn = base.read(fs + "/request").split()
            say(f"{verb} node{int(pnn) + 1}")
            act(c, verb, int(pnn) + 1, lambda: base.write(fs + "/done", "\n"))
    except SystemExit as e:     # which a thread would keep to itself; the client's time runs out, and its test fails
        say(str(e))


def run(side, suites, log):
    """{test: result} of these suites on a new cluster. side: ctdbd or cotdb"""
    with CLUSTERS[side](NODES, "--persistent-handles") as c:
        fs = base.load_conf()["fs"]
        base.write(fs + "/pass-on", PASS_ON, 0o755)
        for pipe in fs + "/request", fs + "/done":
            os.mkfifo(pipe)
            os.chown(pipe, smbd.UID, smbd.UID)
        for k in range(1, NODES + 1):
            conf = f"{base.folder(k)}/root/etc/samba/smb.conf"
            base.write(conf, base.read(conf) + CONF)
            c.sh(k, "smbcontrol smbd reload-config")
        threading.Thread(target=serve, args=(c, on_ctdbd if side == "ctdbd" else on_cotdb), daemon=True).start()
        results = torture.run_all(c, NODES, [suite for suite in suites if suite not in STOPPING], log)
        for suite in [suite for suite in suites if suite in STOPPING]:
            results |= torture.run_all(c, NODES, [suite], log)
        return results
