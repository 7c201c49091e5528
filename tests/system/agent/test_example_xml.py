# SPDX-License-Identifier: GPL-3.0-or-later
"""The sandbox makes the same XML of doc/examples/cotdb.crm as crmsh does, so tests run what users get."""
import os
import shlex
import subprocess
import xml.etree.ElementTree as ET

import harness  # noqa: F401
import cib
import example
import smbd


def plain(element):
    """Without the order of a resource's parts, which means nothing, and the ids that crmsh invents"""
    has_name = element.tag in ("primitive", "clone", "resource_ref") or element.tag.startswith("rsc_")
    parts = [plain(part) for part in element]
    return (element.tag, sorted(pair for pair in element.items() if has_name or pair[0] != "id"),
            parts if element.tag in ("rsc_order", "rsc_colocation", "resource_set") else sorted(parts))


def test_like_crmsh(tmp_path):
    statements = smbd.crm_all({"pacemaker": True, "filesystem": None, "params": {"tunables": "A=1 B=2"}})
    statements[0] = example.primitive("p_fs", {"device": "a", "directory": "/b"}, {"OCF_CHECK_LEVEL": "20"})
    statements.append("configure location l_node p_ip1 -inf: fs1".split())
    file = tmp_path / "cib.xml"
    file.write_bytes(subprocess.check_output(["cibadmin", "--empty"]))
    subprocess.run("crm --force configure load update -".split(), check=True, text=True,   # the host lacks our agents
                   input="".join(shlex.join(words[1:]) + "\n" for words in statements),
                   env={**os.environ, "CIB_file": str(file), "HOME": str(tmp_path)})
    for ours in ET.fromstring(cib.xml(statements)):
        assert plain(ours) == plain(ET.parse(file).find("configuration/" + ours.tag))
