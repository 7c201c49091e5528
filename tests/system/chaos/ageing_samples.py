# SPDX-License-Identifier: GPL-3.0-or-later
"""ageing_samples.py: what cotdb's processes and files use, as series for check_ageing.py. It reads them from
outside."""
import collections
import contextlib
import os
import re
import subprocess
from pathlib import Path

DIRECTORIES = "/run/cotdb", "/run/ctdb", "/var/lib/cotdb"   # not the log, which is logrotate's to bound

# KiB of the files that fill for longer than an hour, and then begin anew. Only what is above that counts.
RINGS = {r".*\.wal": 2 * 4096, "events": 512}       # WAL_BYTES twice (wal.c cuts it there); JOURNAL_EVENTS slots


def beyond_databases(paths):
    """A worker opens a database when it first has to wait there, which may be late. So each is free once."""
    return len(paths) - len({path for path in paths if re.search(r"/volatile/.*\.tdb\.\d+$", path)})


def descriptors(pid):
    for number in os.listdir(f"/proc/{pid}/fd"):
        with contextlib.suppress(FileNotFoundError):
            yield os.readlink(f"/proc/{pid}/fd/{number}")


def of_process(pid):
    """Its own memory: the pages of mapped databases are counted with the files"""
    status = dict(re.findall(r"(?m)^(\w+):\s*(\d+)", Path(f"/proc/{pid}/status").read_text()))
    maps = Path(f"/proc/{pid}/maps").read_text(errors="replace").splitlines()
    return {"KiB": int(status["RssAnon"]) + int(status["VmSwap"]), "threads": int(status["Threads"]),
            "descriptors": beyond_databases([*descriptors(pid)]),
            "mappings": beyond_databases([line.split(maxsplit=5)[-1] for line in maps])}


def of_processes(pids):
    """Of each of cotdb's among them, and the sums for each program"""
    values = collections.Counter()
    parents = subprocess.check_output(["ps", "-e", "-o", "ppid="], text=True).split()       # of zombies, too
    for pid in pids:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError, KeyError):     # it has ended
            program = os.path.basename(os.readlink(f"/proc/{pid}/exe"))
            if program.startswith("cotdb") and program != "cotdb":      # the command comes and goes
                for what, value in of_process(pid).items():
                    values[f"{program}[{pid}] {what}"] = value
                    values[f"{program} {what}"] += value
                values[f"{program} processes"] += 1
                values[f"{program} child processes"] += parents.count(str(pid))
    return values


def of_files(root):
    """The space of each file, and the sums for each directory"""
    values = collections.Counter()
    for top in DIRECTORIES:
        for directory, directories, files in os.walk(root + top):
            values[f"{top} files"] += len(directories) + len(files)
            for name in files:
                with contextlib.suppress(FileNotFoundError):
                    ring = sum(kib for pattern, kib in RINGS.items() if re.fullmatch(pattern, name))
                    kib = max(0, os.lstat(f"{directory}/{name}").st_blocks // 2 - ring)
                    values[f"{directory.removeprefix(root)}/{name} KiB"] = kib
                    values[f"{top} KiB"] += kib
    return values


def of_node(node, with_processes):
    """node: a row of the sandbox's status"""
    values = of_files(f"/proc/{node['init']}/root")
    if with_processes:
        values.update(of_processes(Path(node["cgroup"], "cgroup.procs").read_text().split()))
    return {f"node{node['number']} {name}": value for name, value in values.items()}
