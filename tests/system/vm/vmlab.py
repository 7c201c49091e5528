# SPDX-License-Identifier: GPL-3.0-or-later
"""vmlab.py: a cluster whose nodes each have a kernel, for tests with real cluster filesystems and the DLM.

    with lab_up(3, "gfs2") as lab:          # corosync, Pacemaker with fencing, dlm_controld, /mnt/gfs2
        lab.cotdb_start("/mnt/gfs2/lock")
        lab.kill(lab.wait_holder())

Nodes are numbered from 1. The configuration and the fence agent are those of the sandbox. A process can have one lab.
The lab of a test that fails leaves its logs in $TESTS_LOGS, or else in $TMPDIR.
"""
import concurrent.futures
import contextlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import time
from typing import Any, Callable, ContextManager, Iterable, Iterator, TypeVar
from xml.etree import ElementTree
from xml.sax.saxutils import quoteattr

import machines
import qemu
from machines import CLUSTER_NET, CannotStart, Machines, base

sys.path.append(base.SOURCE + "/tests/system/cluster")

import build, conf, example, fix_claims, smbd                                   # noqa: E401, E402
from harness import Cluster, expect, expect_equal, say, skip                    # noqa: E402, F401
from inside import PCMK_ENV                                                     # noqa: E402

PACKAGES = "dlm-controld", "gfs2-utils", "ocfs2-tools"
TOKEN_MS = 4000     # with consensus below cotdb's peer_timeout
# By default the token goes round 30 times after each message. That takes a quarter of a machine's time, at real-time
# priority, which three machines on two slow processors cannot spare.
IDLE_ROUNDS = 1
NAME = "sandbox"    # of the cluster, in conf.COROSYNC_CONF; GFS2 mounts only in the cluster that it was made for

FORMAT = {
    "gfs2": f"mkfs.gfs2 -q -O -K -p lock_dlm -t {NAME}:gfs2 -j 3 -J 8 /dev/vda",
    "ocfs2": f"mkfs.ocfs2 -q -F -x -N 3 -b 4096 -C 4096 -J size=8M --cluster-stack=o2cb --cluster-name={NAME} /dev/vdb",
}
MOUNT = {"gfs2": "mount -t gfs2 -o noatime /dev/vda /mnt/gfs2",
         "ocfs2": "mount -t ocfs2 -o noatime /dev/vdb /mnt/ocfs2"}
# o2cb takes a node for dead after dead_threshold heartbeats of 2 s each. Its default is 31.
O2CB_START = f"""modprobe -a ocfs2_stack_o2cb ocfs2_dlmfs ocfs2 && mount -t ocfs2_dlmfs dlmfs /dlm &&
    echo o2cb >/sys/fs/ocfs2/cluster_stack && o2cb register-cluster {NAME} &&
    cd /sys/kernel/config/cluster/{NAME} && echo 7 >heartbeat/dead_threshold && echo 10000 >idle_timeout_ms"""

# Pacemaker asks for the metadata several times at its start, and gives up after 10 s. Python can take that long here.
FENCE_AGENT = """#!/bin/sh
options=$(cat)
case $options in *action=metadata*) exec cat /usr/share/fence_sandbox.xml ;; esac
echo "$options" | "$0.py"
"""

CLONE = """<clone id="c_{name}">
  <meta_attributes id="{name}-meta"><nvpair id="{name}-interleave" name="interleave" value="true"/></meta_attributes>
  <primitive id="p_{name}" class="ocf" provider="cotdb" type="{name}">
    <instance_attributes id="{name}-params">{params}</instance_attributes>
    <operations>
      <op id="{name}-start" name="start" interval="0" timeout="120s"/>
      <op id="{name}-stop" name="stop" interval="0" timeout="120s"/>
      <op id="{name}-monitor" name="monitor" interval="10s" timeout="60s" on-fail="fence"/>
    </operations>
  </primitive>
</clone>"""


def files_write(root: str, numbers: range) -> None:
    """What all machines have on top of the host's files: cotdb, the fence agent, and their configuration."""
    if build.READY:
        shutil.copytree(build.READY + "/usr", root + "/usr", symlinks=True)
    else:
        build.packages("build")
        build.build(root)
    shutil.copytree(base.HERE + "/usr", root + "/usr", dirs_exist_ok=True)
    agent = root + "/usr/sbin/fence_sandbox"
    base.write(root + "/usr/share/fence_sandbox.xml", qemu.output(agent, "-o", "metadata"))
    os.rename(agent, agent + ".py")
    base.write(agent, FENCE_AGENT, 0o755)
    names = [f"node{k}" for k in numbers]
    cluster = dict(n=len(names), names=names, ids=numbers, has_names=True, pacemaker=True, ipv6=False, crypto=False)
    etc = {
        "hosts": "127.0.0.1 localhost\n" + "".join(f"{CLUSTER_NET}.{k} node{k}\n" for k in numbers),
        "resolv.conf": "",
        "corosync/corosync.conf": conf.corosync_conf(cluster, TOKEN_MS).replace(
            "totem {", f"totem {{\n    seqno_unchanged_const: {IDLE_ROUNDS}"),
        "corosync/authkey": os.urandom(128).hex(),
        # With the sandbox's short dc-deadtime, slow nodes hold one election after another
        "cib.xml": re.sub(r'(?<="dc-deadtime" value=")\w+', "10s", conf.CIB).format(
            names=" ".join(names), schema=conf.newest_schema(), delay=example.property_of("transition-delay")),
        "ctdb/nodes": "".join(f"{CLUSTER_NET}.{k}\n" for k in numbers),
        # dlm_controld fences through Pacemaker (dlm_stonith), which starts after the filesystems are mounted
        "dlm/dlm.conf": "enable_startup_fencing=0\nprotocol=tcp\n",
        "ocfs2/cluster.conf": f"cluster:\n\tname = {NAME}\n\theartbeat_mode = local\n\tnode_count = {len(names)}\n" +
        "".join(f"\nnode:\n\tname = node{k}\n\tcluster = {NAME}\n\tnumber = {k}\n\tip_address = {CLUSTER_NET}.{k}\n"
                "\tip_port = 7777\n" for k in numbers),
    }
    smbd.write_node(root + "/")
    for name, text in etc.items():
        os.makedirs(os.path.dirname(f"{root}/etc/{name}"), exist_ok=True)
        base.write(f"{root}/etc/{name}", text, 0o400 if name.endswith("authkey") else 0o644)


def at_once(work: Callable[[int], Any], numbers: Iterable[int]) -> list:
    with concurrent.futures.ThreadPoolExecutor() as pool:
        return list(pool.map(work, numbers))


class Lab:
    """For use in the lab's network namespace. Where nodes can be named, none means all."""

    # These need nothing of a sandbox but run()
    sh: Callable = Cluster.sh
    readkey: Callable = Cluster.readkey
    writekey: Callable = Cluster.writekey
    expect_moves: Callable = Cluster.expect_moves

    def __init__(self, directory: str, n: int, filesystems: Iterable[str] = ()) -> None:
        self.directory, self.numbers, self.filesystems = directory, range(1, n + 1), list(filesystems)
        self.fencings: list[tuple[int, float]] = []     # see Machines

    def run(self, k: int, command: str, timeout: float = 120) -> Any:
        done = machines.run(k, command, timeout)
        fix_claims.note_command(k, command, done.stdout)
        return done

    def spawn(self, k: int, name: str, command: str) -> None:
        """Start a shell command and go on; log(k, name) is its output."""
        self.sh(k, f"setsid -f sh -c {shlex.quote(command)} >>/var/log/{name} 2>&1")

    def wait(self, what: str, test: Callable[[], Any], seconds: float, step: float = 0.5) -> Any:
        return Cluster.wait(self, what, test, seconds, step)    # type: ignore[arg-type]

    def wait_sh(self, k: int, what: str, command: str) -> None:
        self.wait(f"node{k}: {what}", lambda: self.run(k, command).returncode == 0, 40, 1)

    def others(self, k: int) -> list[int]:
        return [other for other in self.numbers if other != k]

    def log(self, k: int, name: str = "cotdb.log") -> str:
        """A file of the node's /var/log; empty if there is none yet."""
        path = f"{self.directory}/node{k}/{name}"
        return base.read(path) if os.path.exists(path) else ""

    # ---- nodes -----------------------------------------------------------------------------------

    def machines_make(self) -> Machines:
        """FOLDER/files is laid over the host's /, and FOLDER/nodeK is the /var/log of the k-th."""
        files_write(self.directory + "/files", self.numbers)
        return Machines(self.directory, {k: machines.disk_formatted() for k in self.numbers},
                        machines.HERE + "/guest/init", [], layers=[self.directory + "/files", qemu.programs(PACKAGES)])

    def power_on(self, k: int) -> None:
        def answers() -> bool:
            if machines.power("state", k) == "on":
                return self.run(k, "true", 1).returncode == 0
            console = self.log(k, "console")
            if "as init process" in console:    # the kernel works, so the fault is ours
                sys.exit(f"expected: node{k} boots")
            raise CannotStart("QEMU ends with: " + " ".join(console.strip().splitlines()[-2:]))
        machines.plug(k, True)
        machines.power("on", k)
        self.wait(f"node{k} has booted", answers, 100, 0.5)
        if "ocfs2" in self.filesystems:
            self.sh(k, O2CB_START)

    def corosync_start(self, k: int) -> None:
        # It raises the priority of its whole process group. Without these rights it does not fill and lock 200 MB.
        self.sh(k, "setsid --wait setpriv --bounding-set -ipc_lock,-sys_resource corosync")
        self.wait_sh(k, "quorum", "corosync-quorumtool -s | grep -q '^Quorate: *Yes'")

    def cluster_join(self, k: int) -> None:
        self.corosync_start(k)
        self.sh(k, "modprobe dlm && dlm_controld")
        self.wait_sh(k, "dlm_controld runs", "dlm_tool status | grep -q 'quorate 1'")
        for name in self.filesystems:
            self.sh(k, MOUNT[name])

    def pacemaker_start(self, k: int) -> None:
        """Waits by the log: to start one of Pacemaker's tools again and again would take half of the node's time."""
        def joins() -> int:
            return len(re.findall(r"State transition \w+ -> S_(IDLE|NOT_DC)", self.log(k, "pacemaker/pacemaker.log")))
        before = joins()
        variables = " ".join(f"{name}={value}" for name, value in PCMK_ENV.items())
        self.spawn(k, "pacemakerd.out", f"{variables} exec pacemakerd")
        self.wait(f"node{k}: Pacemaker runs", lambda: joins() > before, 80)
        # On a busy host, the fencer of 2.1.5 may give up on the CIB. Fail here, and not at the first fencing.
        self.wait_sh(k, "the fencer has its device", "stonith_admin --list-registered | grep -qw fencing")

    def start(self) -> None:
        at_once(self.power_on, self.numbers)
        at_once(self.cluster_join, self.numbers)
        at_once(self.pacemaker_start, self.numbers)
        # The agent's start waits only seconds for other nodes, which on a busy host can be too short
        self.sh(1, "crm_attribute -n start-failure-is-fatal -v false")

    def filesystem_add(self, name: str) -> None:
        """Make it, and mount it now and at each boot."""
        self.filesystems.append(name)
        if name == "ocfs2":
            at_once(lambda k: self.sh(k, O2CB_START), self.numbers)
        self.sh(1, FORMAT[name])
        at_once(lambda k: self.sh(k, MOUNT[name]), self.numbers)

    def boot(self, *numbers: int) -> None:
        """Bring back nodes that are off. Pacemaker starts cotdb there."""
        for step in self.power_on, self.cluster_join, self.pacemaker_start:
            at_once(step, numbers)
        self.settle(numbers[0])

    def kill(self, k: int) -> None:
        machines.power("kill", k)
        say(f"node{k} has lost power")

    def fenced(self) -> set[int]:
        return {k for k, _ in self.fencings}

    def fencing_delay(self, seconds: int) -> None:
        """How long fence_sandbox waits before it acts, even if it is waiting already."""
        # A node may be fenced as soon as another one has the new value, and then it does not answer
        at_once(lambda k: self.run(k, f"cd /run/sandbox && echo {seconds} >new && mv new fencing", 15), self.numbers)

    # ---- cotdb -----------------------------------------------------------------------------------

    def clone_add(self, agent: str, **params: str) -> None:
        pairs = "".join(f'<nvpair id="{agent}-{name}" name="{name}" value={quoteattr(value)}/>'
                        for name, value in params.items())
        self.sh(1, "cibadmin --create -o resources -X " + shlex.quote(CLONE.format(name=agent, params=pairs)))

    def cotdb_add(self, lock: str, **params: str) -> None:
        """Configure cotdb in Pacemaker, and return at once."""
        say(f"recovery_lock={lock}")
        self.clone_add("cotdbd", **{"recovery_lock": lock, "log_file": "/var/log/cotdb.log", **params})

    def cotdb_start(self, lock: str, **params: str) -> None:
        """The same, but return when all nodes are active."""
        self.cotdb_add(lock, **params)
        self.settle()
        self.wait_active()

    def cotdb_remove(self) -> None:
        """Pacemaker stops a resource that is no longer configured; then it is made to forget its failures."""
        self.sh(1, """cibadmin --delete -X '<clone id="c_cotdbd"/>'""")
        for k in self.numbers:
            self.wait_sh(k, "cotdb has stopped", "! pidof cotdbd")
        self.sh(1, "crm_resource --cleanup")
        self.settle()

    def cotdb_purge(self) -> None:
        """Afterwards it is as if cotdb had never run, and nobody had been fenced."""
        self.cotdb_remove()
        at_once(lambda k: self.sh(k, "rm -rf /var/lib/cotdb /run/cotdb && mv /var/log/cotdb.log /var/log/purged.log"),
                self.numbers)
        self.sh(1, "rm -f /mnt/gfs2/lock /mnt/ocfs2/lock")
        self.fencings.clear()

    def settle(self, k: int = 1) -> None:
        """Wait until Pacemaker has nothing left to do, as node k sees it."""
        self.sh(k, "crm_resource --wait", 300)

    def failures(self) -> dict[int, str]:
        """The nodes on which an action of Pacemaker has failed, each with the agent's reason."""
        found = ElementTree.fromstring(self.sh(1, "crm_mon -1 --output-as=xml")).iter("failure")
        return {int(f.attrib["node"].removeprefix("node")): f.attrib["exitreason"] for f in found}

    def generations_begun(self, k: int) -> int:
        return self.log(k).count("generation is active")

    def status(self, k: int) -> dict:
        """`cotdb status`; empty if the daemon does not answer."""
        return json.loads(self.run(k, "cotdb status --output-as=json", 30).stdout or "{}")

    def wait_active(self, *numbers: int) -> None:
        def are_active() -> bool:
            found = at_once(self.status, numbers or self.numbers)
            return all(s.get("is_active") for s in found) and len({s["generation"] for s in found}) == 1
        self.wait(f"nodes {list(numbers or self.numbers)} active in one generation", are_active, 60, 2)

    def holders(self, *numbers: int) -> list[int]:
        """Empty unless all of these daemons answer: a silent one may hold the lock, too."""
        locks = {k: self.status(k).get("recovery_lock", {}) for k in numbers or self.numbers}
        return [k for k, lock in locks.items() if lock.get("is_held_here")] if all(locks.values()) else []

    def wait_holder(self, *numbers: int) -> int:
        found = self.wait("a holder of the recovery lock", lambda: self.holders(*numbers), 40)
        expect_equal(found, found[:1], f"node{found[0]} alone holds it")
        return found[0]


AnyLab = TypeVar("AnyLab", bound=Lab)


def logs_keep(lab: Lab) -> None:
    kept = tempfile.mkdtemp(prefix=f"vm-{os.path.basename(sys.argv[0])}-", dir=os.environ.get("TESTS_LOGS"))
    for k in lab.numbers:
        shutil.copytree(f"{lab.directory}/node{k}", f"{kept}/node{k}")
        for name in "console", "cotdb.log":
            print(f"--- node{k}/{name}", *lab.log(k, name).splitlines()[-10:], sep="\n")
    print(f"the nodes' logs are in {kept}", flush=True)


@contextlib.contextmanager
def started(kind: type[AnyLab], n: int, *filesystems: str) -> Iterator[AnyLab]:
    """The process ends with 77 on a host that cannot run the machines."""
    try:
        if subprocess.call(["unshare", "--net", "true"], stderr=subprocess.DEVNULL):
            raise CannotStart("this needs root, with the right to make namespaces")
        build.packages("sandbox", "samba", "vm", "cifs")
        os.umask(0o022)     # Pacemaker's and Samba's users read the files that are made here
        with tempfile.TemporaryDirectory(prefix="cotdb-lab-") as directory:
            lab = kind(directory, n)
            lab.fencings = lab.machines_make().fencings
            try:
                begin = time.monotonic()
                lab.start()
                for name in filesystems:
                    lab.filesystem_add(name)
                say(f"the nodes are up after {time.monotonic() - begin:.0f} s; their logs are in {directory}")
                yield lab
            except CannotStart:
                raise
            except (Exception, SystemExit):
                logs_keep(lab)
                raise
            finally:
                for k in lab.numbers:
                    machines.power("kill", k)
    except CannotStart as e:
        skip(f"the virtual machines cannot start: {e}")


def lab_up(n: int, *filesystems: str) -> ContextManager[Lab]:
    """A running cluster without cotdb."""
    return started(Lab, n, *filesystems)
