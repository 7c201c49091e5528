# SPDX-License-Identifier: GPL-3.0-or-later
"""cib_compare.py: whether different tools have made the same configuration."""
# Names of parts that the tools choose themselves, and what is the default
UNNAMED = ("nvpair", "op", "rule", "expression", "meta_attributes", "instance_attributes", "operations", "resource_set")
DEFAULTS = {"first-action": "start", "then-action": "start", "boolean-op": "and", "rsc-role": "Started",
            "with-rsc-role": "Started"}


def plain(element):
    """An element without what the tools may do as they like: order, ids of parts, defaults, INFINITY's spelling."""
    attributes = {name: value.replace("inf", "INFINITY") if value in ("inf", "-inf") else value
                  for name, value in element.attrib.items()
                  if DEFAULTS.get(name) != value and not (name == "id" and element.tag in UNNAMED)}
    # pcs adds reload-agent from the meta-data
    within = [plain(e) for e in element if isinstance(e.tag, str) and e.get("name") != "reload-agent"]
    return element.tag, sorted(attributes.items()), within if element.tag == "resource_set" else sorted(within)
