# SPDX-License-Identifier: GPL-3.0-or-later
"""made_of.py: the sources of a program that was built here, and the Debian packages that others need"""
import functools
import os
import re
import subprocess
from pathlib import Path

DPKG = "/var/lib/dpkg/status"
SYSTEM = "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64", "/usr/libexec", "/etc/ld.so.cache"


@functools.cache
def includes(build: str, source: str) -> set[str]:
    """The absolute paths of a C file and its headers, from what the compiler has left for make. Empty if unknown."""
    directory, found = Path(build, os.path.dirname(source), ".deps"), set()
    for pattern in f"{Path(source).stem}.P*o", f"*-{Path(source).stem}.P*o":
        for rules in directory.glob(pattern):
            found |= set(re.findall(r"[^\s\\:]+\.(?:c|h|def)\b", rules.read_text()))
    return {os.path.realpath(os.path.join(build, path)) for path in found if not path.startswith("/usr/")}


@functools.cache
def program(path: str, top: str, build: str) -> tuple[set[str], set[str]] | None:
    """The compiler with its options, and the files below top that a program or library is compiled from. Its debug data
    names the objects that the linker has taken. None without debug data, or if an object's headers are unknown."""
    dump = subprocess.run(["readelf", "--debug-dump=info", "--dwarf-depth=1", path], capture_output=True, text=True)
    values = re.findall(r"DW_AT_(name|producer) *: (?:\(.*?\): )?(.*)", dump.stdout)
    units = {os.path.realpath(os.path.join(build, value)) for what, value in values if what == "name"}
    # The two files that the build writes itself have the commit and the version
    ours = [os.path.relpath(unit, top) for unit in units - {build + "/git_commit.c"} if unit.startswith(top + "/")]
    if not ours or not all(includes(build, unit) for unit in ours):
        return None
    files = {os.path.relpath(file, top) for unit in ours for file in includes(build, unit)
             if file != build + "/config.h"}
    return {value for what, value in values if what == "producer"}, files


@functools.cache
def compiler() -> str:
    """What it says of its version. It need not be from a package."""
    return subprocess.run("${CC:-gcc} --version", shell=True, capture_output=True, text=True).stdout


def installed_at() -> float:
    """When packages were last installed. Without dpkg: when a program or library was."""
    return max(os.stat(path).st_mtime for path in ([DPKG] if os.path.exists(DPKG) else SYSTEM) if os.path.exists(path))


def installed_packages() -> dict[str, tuple[str, str]]:
    """{name: (version, what it depends on)}. The package "essential" depends on those that Debian calls so.
    Without dpkg it stands for the whole system."""
    if not os.path.exists(DPKG):
        return {"essential": (str(installed_at()), "")}
    fields = "${db:Status-Status}\t${Package}\t${Version}\t${Essential}\t${Pre-Depends}, ${Depends}\n"
    lines = subprocess.run(["dpkg-query", "--show", "-f", fields], stdout=-1, text=True, check=True).stdout
    rows = [line.split("\t")[1:] for line in lines.splitlines() if line.startswith("installed\t")]
    return {**{name: (version, needs) for name, version, _, needs in rows},
            "essential": ("", ",".join(row[0] for row in rows if row[2] == "yes"))}


def versions(names: list[str], installed: dict[str, tuple[str, str]]) -> list[tuple[str, str]]:
    """Of these packages and all that they need. Of alternatives, the first that is installed counts."""
    found, waiting = {}, [*names, "essential"]
    while waiting:
        name = next((word for word in re.findall(r"(?:^|\|) *([^\s:]+)", waiting.pop()) if word in installed), None)
        if name and name not in found:
            found[name], needs = installed[name]
            waiting += needs.split(",")
    return sorted(found.items())
