# SPDX-License-Identifier: GPL-3.0-or-later
"""The statements of example.py as the XML that crmsh makes of them, since crmsh takes seconds of a processor for that.
Only the syntax that the example and the tests use is known. agent/example-xml compares the result with crmsh's."""
import re
from xml.etree.ElementTree import Element, SubElement, tostring

from base import die

SETS = {"params": "instance_attributes", "meta": "meta_attributes"}


def child(parent: Element, tag: str, suffix: str, **attributes: str) -> Element:
    return SubElement(parent, tag, {"id": f"{parent.get('id')}-{suffix}", **attributes})


def add_pairs(parent: Element, tag: str, pairs: dict[str, str]) -> None:
    if pairs:
        group = child(parent, tag, tag)
        for name, value in pairs.items():
            child(group, "nvpair", name, name=name, value=value)


def add_parts(resource: Element, words: list[str]) -> None:
    """Adds the words that follow params, meta and op."""
    starts = [i for i, word in enumerate(words) if word in (*SETS, "op")]
    for part in (words[begin:end] for begin, end in zip(starts, [*starts[1:], len(words)])):
        pairs = dict(word.split("=", 1) for word in part if "=" in word)
        if part[0] in SETS:
            add_pairs(resource, SETS[part[0]], pairs)
            continue
        if resource.find("operations") is None:
            SubElement(resource, "operations")
        own = {name: pairs.pop(name) for name in ("interval", "timeout", "on-fail") if name in pairs}
        op = SubElement(resource.findall("operations")[0], "op", own, name=part[1],
                        id=f"{resource.get('id')}-{part[1]}-{own['interval']}")
        add_pairs(op, SETS["params"], pairs)


def add_resources(constraint: Element, words: list[str], roles: tuple[str, str]) -> None:
    """Two resources have these roles, and more make sets. Parentheses enclose a set without an order. An action may
    follow a resource after a colon, and the constraint's options come last."""
    constraint.attrib.update(word.partition("=")[::2] for word in words if "=" in word)
    words = [word for word in words if "=" not in word]
    if len(words) == 2:
        for role, word in zip(roles, words):
            constraint.attrib.update(zip((role, role + "-action"), word.split(":")))
        return
    for i, text in enumerate(re.findall(r"\(.*?\)|[^() ][^(]*", " ".join(words))):
        group = child(constraint, "resource_set", str(i), **({"sequential": "false"} if text[0] == "(" else {}))
        for name, *action in (word.split(":") for word in text.strip("()").split()):
            SubElement(group, "resource_ref", id=name)
            group.attrib.update(zip(["action"], action))


def score(word: str) -> str:
    return word.rstrip(":").replace("inf", "INFINITY")


def xml(statements: list[list[str]]) -> str:
    """For `cibadmin --modify --scope configuration`."""
    root = Element("configuration")
    resources, constraints = SubElement(root, "resources"), SubElement(root, "constraints")
    for _, kind, name, first, *rest in statements:
        if kind == "primitive":
            agent = dict(zip(("class", "provider", "type"), first.split(":")))
            add_parts(SubElement(resources, kind, agent, id=name), rest)
        elif kind == "clone":
            clone, cloned = SubElement(resources, kind, id=name), resources.findall(f"*[@id='{first}']")[0]
            add_parts(clone, rest)
            resources.remove(cloned)
            clone.append(cloned)
        elif kind == "order":
            add_resources(SubElement(constraints, "rsc_order", id=name, kind=first[:-1]), rest, ("first", "then"))
        elif kind == "colocation":
            add_resources(SubElement(constraints, "rsc_colocation", id=name, score=score(first)), rest,
                          ("rsc", "with-rsc"))
        elif kind == "location" and len(rest) == 2:
            SubElement(constraints, "rsc_location", id=name, rsc=first, score=score(rest[0]), node=rest[1])
        elif kind == "location" and len(rest) == 5 and rest[0] == "rule":
            rule = child(SubElement(constraints, "rsc_location", id=name, rsc=first), "rule", "rule",
                         score=score(rest[1]))
            child(rule, "expression", "expression", attribute=rest[2], operation=rest[3], value=rest[4])
        else:
            die(f"cib.py cannot translate the {kind} {name}")
    return tostring(root, "unicode")
