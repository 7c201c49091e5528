# SPDX-License-Identifier: GPL-3.0-or-later
"""meter.py: what a sandbox's nodes use: time of the processors, memory, bytes on the wire"""
import contextlib
import os
import re
import subprocess
import tempfile
from collections.abc import Iterator

from harness import base

KINDS = {"cotdb": r"cotdb", "corosync": r"corosync$", "ctdbd": r"ctdb"}     # how the names of processes begin


def processes(node, kind="cotdb"):
    """{pid: name} of a node (a row of request("status"))"""
    found = {}
    for pid in map(int, base.read(node["cgroup"] + "/cgroup.procs").split()):
        try:
            name = base.read(f"/proc/{pid}/comm").strip()
        except OSError:
            continue                # it has ended
        if re.match(KINDS[kind], name):
            found[pid] = name
    return found


def used_us(pids):
    """What these processes have used so far, but for those that have ended"""
    total = 0
    for pid in pids:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            for task in os.listdir(f"/proc/{pid}/task"):
                total += int(base.read(f"/proc/{pid}/task/{task}/schedstat").split()[0])
    return total / 1000


def processor_us(nodes, kind="cotdb", but=("cotdb-bench",)):
    """What the processes of this kind have used so far"""
    return used_us(pid for node in nodes for pid, name in processes(node, kind).items() if name[:15] not in but)


def wire_bytes(nodes):
    """What they have sent so far"""
    return sum(int(re.search(r"eth0:(.*)", base.read(f"/proc/{node['init']}/net/dev")).group(1).split()[8])
               for node in nodes)


def engine_pid(node):
    return next(pid for pid, name in processes(node).items() if name == "cotdb-engine")


def memory_kib(pid, field="RssAnon"):
    """Of a process, beside the pages of files"""
    return int(re.search(field + r":\s+(\d+)", base.read(f"/proc/{pid}/status")).group(1))


class Used:
    """What is used between its making and end()"""

    def __init__(self, nodes):
        self.nodes = nodes
        self.begin = self.now()

    def now(self):
        return [processor_us(self.nodes), processor_us(self.nodes, "corosync"), wire_bytes(self.nodes)]

    def end(self):
        """Microseconds of cotdb, of corosync, bytes"""
        return [now - then for now, then in zip(self.now(), self.begin)]


@contextlib.contextmanager
def memory_directory() -> Iterator[str]:
    """A new tmpfs: a sandbox is not allowed in those that there are"""
    with tempfile.TemporaryDirectory(prefix="cotdb-bench-") as directory:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "bench", directory], check=True)
        try:
            yield directory
        finally:
            subprocess.run(["umount", "--lazy", directory])
