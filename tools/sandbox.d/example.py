# SPDX-License-Identifier: GPL-3.0-or-later
"""Pacemaker's configuration as users get it: doc/examples/cotdb.crm, which tools/layout writes. Reading that file
needs no build, so it also serves a sandbox of packages or of another release.

A statement is a list of words, as they would follow the command crm."""
import shlex

from base import SOURCE, die, read

FILE = "doc/examples/cotdb.crm"
IP_AGENT = "/usr/lib/ocf/resource.d/heartbeat/IPaddr2"


def statements() -> list[list[str]]:
    lines = read(f"{SOURCE}/{FILE}").replace("\\\n", " ").splitlines()
    return [["configure", *shlex.split(line)] for line in lines if line and not line.startswith("#")]


def constraints() -> list[list[str]]:
    return [words for words in statements() if words[1] in ("order", "colocation", "location")]


def statement(name: str) -> list[str]:
    return next((words for words in statements() if words[2] == name), None) or die(f"{FILE} has no {name}")


def property_of(name: str) -> str:
    return dict(word.split("=") for words in statements() if words[1] == "property" for word in words[2:])[name]


def primitive(name: str, params: dict[str, str], monitor: dict[str, str] | None = None) -> list[str]:
    """The primitive with these parameters in place of its own, and these changes to its monitor."""
    words = statement(name)
    parts: list[list[str]] = []
    for word in words[4:]:
        if word in ("params", "op", "meta"):
            parts.append([])
        parts[-1].append(word)
    words[4:] = ["params", *map("=".join, params.items())]
    for part in parts:
        if part[:2] == ["op", "monitor"]:
            part[2:] = map("=".join, {**dict(word.split("=") for word in part[2:]), **(monitor or {})}.items())
        if part[0] != "params":
            words += part
    return words


def link_check_off() -> dict[str, str]:
    """What the example and the manual add to an address, if the IPaddr2 that is installed has that parameter."""
    return {"check_link_status": "false"} if 'name="check_link_status"' in read(IP_AGENT) else {}


def address(name: str, ip: str) -> list[str]:
    """A service address, changed as the example says for the IPaddr2 that is installed."""
    return primitive(name, {"ip": ip, "cidr_netmask": "24", **link_check_off()})


def mount(params: dict[str, str]) -> list[list[str]]:
    """p_fs and its clone, for a filesystem that needs no DLM."""
    return [primitive("p_fs", params), ["p_fs" if word == "g_fs" else word for word in statement("c_fs")]]


def without_mount(words: list[str]) -> list[str]:
    """A constraint as the example says to change it where Pacemaker does not mount the filesystem."""
    return shlex.split(shlex.join(words).replace(shlex.join(["(", "c_fs", ")"]), "").replace(" c_fs ", " "))
