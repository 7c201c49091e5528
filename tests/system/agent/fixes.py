# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands in what `cotdb check` names as fixes."""
import json
import re

# What long-fixes and long-fixes-served try. Each checks that when it runs, and chaos/fix-list relies on it. Commands
# are shortened as by fix_texts.commands().
FILE_COMMANDS = {
    "cibadmin --modify", "crm_attribute --delete", "crm_attribute --name", "crm_attribute --type",
    "crm_resource --meta", "crm configure clone", "crm configure colocation", "crm configure delete",
    "crm configure location", "crm configure monitor", "crm configure order", "crm configure set",
    "pcs constraint colocation", "pcs constraint delete", "pcs constraint location", "pcs constraint order",
    "pcs resource clone", "pcs resource delete", "pcs resource group", "pcs resource op", "pcs resource update"}
FILE_RULES = {
    "address-retry", "address-waits",
    "clone-max-open", "clone-max-smbd", "fencing-disabled", "filesystem-monitor", "monitor-on-fail", "no-link-rule",
    "no-monitor", "no-quorum-dlm", "no-quorum-ignore", "no-stickiness", "not-cloned", "not-interleaved", "not-ordered",
    "not-placed", "old-resource", "remote-allowed", "start-retry", "start-timeout", "stop-on-fail", "stop-timeout",
    "unmanaged"}
SERVED_COMMANDS = {"cibadmin --delete", "crm_resource --cleanup", "crm_standby --delete", "attrd_updater --refresh"}
SERVED_RULES = {
    "address-nowhere", "clone-max", "clone-max-open", "clone-max-smbd", "failover-blocked", "failover-suspended",
    "fencing-disabled", "monitor-on-fail", "monitor-timeout", "no-link-rule", "no-monitor", "no-quorum-dlm",
    "no-quorum-ignore", "no-stickiness", "not-interleaved", "not-ordered", "not-placed", "remote-allowed",
    "resource-failed", "start-retry", "start-timeout", "stop-on-fail", "stop-timeout", "unmanaged"}


def findings(c, k, options=""):
    return json.loads(c.run(k, f"cotdb check {options} --output-as=json", 120).stdout)["findings"]


def command_of(finding, shell):
    """What an admin types who uses that shell, "crm" or "pcs"; None: the fix has no command."""
    crm, _, pcs = finding["cure"].partition("; with pcs: ")
    is_pcs = pcs and (shell == "pcs" or "crm configure edit" in crm)        # an editor is for people
    found = re.search(r"(\(pcs|\b(pcs|crm|crm_attribute|crm_resource|crm_standby|cibadmin|corosync-cfgtool)) .*",
                      pcs if is_pcs else crm)
    return found and found[0]
