# SPDX-License-Identifier: GPL-3.0-or-later
"""sandbox - a real cluster of several nodes on one machine, with cotdb on it

  sandbox up N [OPTIONS]    make and start N nodes with corosync, Pacemaker, fencing and the
                            daemon's clone; wait until the daemon is active on all
      --names NAME,...        their host names, as fs7,fs12,fs3 (node1,node2,...)
      --ids ID,...            their nodeids in corosync (1,2,...)
      --no-nodelist-names     no `name:` in corosync.conf, as crmsh 4.4 writes it
      --bare                  without the daemon (`sandbox daemon` starts it later)
      --no-pacemaker          corosync alone; the daemon is started directly (nobody fences)
      --install               have cotdb in the nodes although --bare is given
      --samba                 and the host's smbd and winbindd on it, with one share (with --bare:
                              only their configuration)
      --persistent-handles    with --samba: the share is continuously available. This needs Samba
                              4.25, as in `tests/in-release trixie-backports`
      --realtime              corosync, and so cotdb, has real-time priority as on a real node
      --device-ids            with --samba: no module fileid, and so one record of a share's root for all nodes
      --local-opens           with --samba: each node keeps smbXsrv_open_global.tdb to itself
      --param NAME=VALUE      option of the daemon (several times)
      --fs DIR                the directory that stands for the cluster filesystem
      --filesystem KIND       a real one instead, with the settings of doc/filesystems.md: glusterfs or
                              cephfs (mounted), vfs_glusterfs or vfs_ceph (with --samba: through Samba's
                              modules). --token is then 3000, and --timeout 300
      --fs-defaults           with --filesystem: it keeps its own defaults, which lose writes
      --disk MB               a disk of this size for each node's /var/lib/cotdb
      --preload LIBRARY       every program in the nodes loads this shared library first
      --token MS              corosync's token (1000)   --ipv6          addresses fd77::K
      --no-crypto             corosync does not encrypt
      --writable-usr          packages can be installed in a node
      --spare-network         each node has 10.79.0.K, too, on eth1, which `cut` leaves alone
      --boot-delay S          of a power cycle (3)      --timeout S     to wait at most (90)
  sandbox daemon [NODE...] [--param NAME=VALUE] [--timeout S] [--no-wait]
                            start the daemon on a cluster made with --bare --install
  sandbox install NODE DIR  have the cotdb that is installed below DIR in NODE, where its daemon is
                            stopped (crm node standby): so releases meet in one cluster
  sandbox demo [--database | --samba [--no-tickles]] [--down]
                            make a file server with `cotdb setup`, and show what its clients keep
                            through a node's power loss and a balance of the addresses
      --database              instead: cotdb without Samba; records move, and a node is killed
      --samba                 instead: the time of each step of a failover, and persistent handles
      --down                  end the cluster afterwards
      --no-tickles            for comparison: the clients' network drops the ACKs by which cotdb makes
                              them reconnect; the idle client is given up after 30 s each time
  sandbox status            nodes: state, boots, memory, CPU time used, daemon, cut peers
  sandbox wait [NODE...] [--boots K] [--timeout S] [--no-daemon]
                            wait until the NODEs (default: all that are not off) are online, with
                            quorum, in the eyes of every running node, with the daemon active if
                            it is configured (--no-daemon: even if not), and each of the NODEs
                            was started at least K times
  sandbox exec [--net] NODE CMD...
                            run CMD inside NODE: cotdb, cotdb-bench, ctdb, crm, crm_mon, sh, ...
                            --net: with the host's files, only the network is the node's
  sandbox client CMD...     run CMD outside the nodes, on their network
  sandbox linux [--kernel 6.1|6.12] [//ADDRESS/SHARE [MOUNT_OPTIONS]]
                            start a virtual machine on that network, and mount the share on its /mnt
                            with the kernel's SMB client; with --samba, try //10.77.0.201/share. The
                            first one is linux1. `sandbox exec linux1 CMD...` runs the host's programs
                            in it, without input and for 10 minutes at most, and then prints the output
  sandbox kill NODE... [--hold]
                            power off, all at once; --hold: fencing does not switch them on again
  sandbox stop NODE         clean shutdown (Pacemaker, the daemon, corosync, then off)
  sandbox start NODE        switch on
  sandbox reboot NODE       power cycle
  sandbox pause NODE        freeze every process of NODE;  sandbox resume NODE
  sandbox cut NODE [PEER...] [--port P]
                            drop all packets (--port: of that TCP port) between NODE and the PEERs
                            (default: all others)
  sandbox heal [NODE]       undo every cut (of NODE)
  sandbox fencing SECONDS|fails|fabric
                            from now on fencing takes so long (0: as usual), or fails;
                            what is going on, too. fabric: it succeeds and ends no process, as with
                            fence_scsi. The node is "isolated" and can fence no other until
                            `sandbox start NODE` or its next boot; it still reaches /clusterfs
  sandbox down              end everything and delete SANDBOX_DIR

NODE is a host's name, or nodeK for the K-th node, whatever its name and nodeid are. The project's tests
use names that tell nothing of the order (tests/system/cluster/harness.py).

Every node has its own pid, mount, uts, ipc and net namespaces; its own /etc, /var/lib and
/var/cache laid over the host's, and /var/log (all kept over reboots, on the host in
SANDBOX_DIR/nodes/nodeK); /run, /tmp and /dev/shm (new at every boot); /usr with cotdb as built from
this checkout laid over the host's; the rest is the host's filesystem. SANDBOX_DIR/nodes/nodeK/run is
the node's /run as seen from the host while the node is on, so programs outside reach for instance
nodes/node1/run/ctdb/ctdbd.socket (the daemon sees their pid as 0).

There is no systemd in a node, but `systemctl start|stop corosync|pacemaker` does there what their units do.

/clusterfs is one directory shared by all nodes, and Samba's shares are in it. With --samba a Filesystem
resource of Pacemaker mounts it, as in a real cluster: device=/run/clusterfs, fstype=none,
options=bind. With --samba and --bare that is yours to configure, and /clusterfs is empty until then.

With --filesystem, /clusterfs is the GlusterFS volume or the CephFS named "files", and the directory of --fs
holds its servers' data. Servers and mounts come back when their machine boots. GlusterFS has a brick on
each of the first three nodes; with --samba Pacemaker mounts it. Ceph's monitor, OSD and MDSs (a and b)
run on one more machine, "storage", which exec, kill, start, reboot, pause, resume and cut accept as a
NODE or PEER. ceph-fuse mounts it from fstab before Pacemaker starts; with vfs_ceph nothing is mounted.

SANDBOX_DIR (default /tmp/cotdb-sandbox) holds all state: several sandboxes with different
SANDBOX_DIRs run side by side. SANDBOX_BUILD: the build directory (default build/ of the checkout).
SANDBOX_INST: an installed tree to use instead of building. Missing packages are installed with apt, or named.
"""
import os, sys

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))

import cluster                                                                  # noqa: E402
from base import SANDBOX, die, request, until                                   # noqa: E402
from cluster import option                                                      # noqa: E402


def power(cmd, args):
    if cmd == "kill" and args:
        hold = option(args, "--hold", False)
        return args and request("off", *args, *["hold"] * bool(hold))
    if cmd == "start" and len(args) == 1:
        return request("on", args[0], "force")
    if cmd == "stop" and len(args) == 1:
        request("stop", args[0])
        return until(lambda: request("state", args[0]) == "off" and "off", 90, "clean shutdown", 0.1)
    if cmd == "cut":
        port = int(option(args, "--port", "0"))
        return args and request("cut", args[0], port, *args[1:])
    if cmd in ("reboot", "pause", "resume") and len(args) == 1 or cmd == "heal" and len(args) < 2:
        return request(cmd, *args)
    return None


def main(args):
    """What is left to print, or None. Tests call this, too."""
    cmd, args = args[0] if args else "help", args[1:]
    if cmd == "_node":
        from inside import node_main
        return node_main(int(args[0]))
    if cmd == "_supervise":
        from power import supervise
        return supervise()
    if cmd == "_linux":
        import linux
        return linux.Client(args[0]).power(args[1])
    if cmd in ("help", "--help", "-h"):
        return print(__doc__, end="")
    if os.getuid():
        die("this needs root (sudo tools/sandbox ...)")
    if cmd == "up":
        cluster.up(args)
    elif cmd == "daemon":
        params, timeout = cluster.take_params(args), float(option(args, "--timeout", "90"))
        timeout = 0 if option(args, "--no-wait", False) else timeout
        return f"active after {cluster.start_daemon(timeout, params, args):.1f} s"
    elif cmd == "demo":
        from demo import demo
        demo(args)
    elif cmd == "down" and not args:
        cluster.down()
    elif cmd == "status" and not args:
        return cluster.report()
    elif cmd == "wait":
        timeout, boots = float(option(args, "--timeout", "60")), int(option(args, "--boots", "0"))
        no_daemon = option(args, "--no-daemon", False)
        return f"online after {cluster.wait(args, timeout, boots, no_daemon):.1f} s"
    elif cmd == "linux":
        import linux
        return linux.start(option(args, "--kernel", ""), args)
    elif cmd == "exec" and len(args) > 1 and os.path.exists(f"{SANDBOX}/{args[0]}.console"):
        import linux
        linux.Client(args[0]).exec(args[1:])
    elif cmd == "exec" and len(args) > 1:
        net = option(args, "--net", False) if args[0] == "--net" else None
        cluster.exec_in(args[0], args[1:], "-n" if net else None)
    elif cmd == "install" and len(args) == 2:
        from install import install
        return install(*args)
    elif cmd == "fencing" and len(args) == 1:
        cluster.set_fencing(args[0])
    elif cmd == "client" and args:
        cluster.client(args)
    else:
        return power(cmd, args) or die("what? sandbox --help tells the commands")
    return None


if __name__ == "__main__":
    try:
        if text := main(sys.argv[1:]):
            print(text)
    except (TimeoutError, OSError) as e:
        die(str(e))
    except KeyboardInterrupt:
        sys.exit(130)
