# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in what `cotdb check` names as cures."""
import json
import re


def findings(c, k, options=""):
    return json.loads(c.run(k, f"cotdb check {options} --output-as=json", 120).stdout)["findings"]


def command_of(finding, shell):
    """What an admin types who uses that shell, "crm" or "pcs"; None: the cure has no command."""
    crm, _, pcs = finding["cure"].partition("; with pcs: ")
    is_pcs = pcs and (shell == "pcs" or "crm configure edit" in crm)        # an editor is for people
    found = re.search(r"\b(pcs|crm|cibadmin|crm_attribute|crm_resource|corosync-cfgtool) .*", pcs if is_pcs else crm)
    return found and found[0]
