# SPDX-License-Identifier: GPL-3.0-or-later
"""Each fix that health, check and verify can print has a test that tries it, or is listed here with the reason. The
same holds for each command in a fix or in a reason for waiting. No cluster runs: the tests claim what they try, and
check their claims when they run."""
# reads only: tests/system/agent/fixes.py tools/cotdb/health/* tools/picture/* tools/check/* tools/verify/*
import runpy

import fix_texts
import test_check_fixes, test_fixes, test_node_fixes, test_verify_fixes, test_veto_fixes

AGENT_FIXES = runpy.run_path(str(fix_texts.TOP / "tests/system/agent/fixes.py"))
CASES = [(cases.kind, case) for cases in (test_fixes.CASES, test_check_fixes.CASES, test_check_fixes.OF_HEALTH,
                                          test_node_fixes.CASES, test_veto_fixes.CASES, test_verify_fixes.CASES)
         for case in cases]

# Tests that need a cluster of their own kind
ELSEWHERE = {
    "filesystems/test_verify_updates.py": ("verify/lost-updates", "check/filesystem-caches", "check/filesystem-monitor",
                                           "check/mount-vanishes", "gluster volume set"),
    "monitoring/test_addresses.py": ("ip address show",),
    "samba/long-addresses": ("check/smbd-address",),
    "samba/long-keytabs": ("net ads keytab", "create -P"),
    "samba/long-packages": ("check/smbd-version",),
    "samba/test_accounts.py": ("health/accounts-differ", "health/account-missing"),
    "samba/test_accounts_directory.py": ("sss_cache -E",),
    "samba/test_admission.py": ("health/connect-failed", "health/domain-unusable", "net ads join"),
    "samba/test_clocks.py": ("health/clocks-differ",),
    "samba/test_cures.py": ("smbcontrol smbd reload-config",),
    "samba/test_dns_name.py": ("health/dns-name",),
    "samba/test_crashes.py": ("health/smbd-crashed",),
    "samba/test_idmap.py": ("health/idmap-missing",),
    "samba/test_kept_firewall.py": ("check/firewall-saved", "check/firewall-unchecked", "sed -i", "nft --check"),
    "samba/test_kept_setup.py": ("check/cannot-keep", "verify/not-kept", "verify/keeping-untested",
                                 "verify/transfer-failed"),
    "samba/test_left_behind.py": ("check/database-left-behind",),
    "samba/test_mount_list.py": ("umount --lazy",),
    "samba/test_rename.py": ("health/sid-changed", "net setlocalsid"),
    "samba/test_rolling_restart.py": ("health/share-limited", "verify/share-limited"),
    "samba/test_setup.py": ("check/no-resource",),
    "samba/test_setup_again.py": ("check/address-waits",),
    "samba/test_switch_restart.py": ("check/address-retry", "check/address-link-check"),
    "samba/test_setup_continuous.py": ("check/no-durable-handles",),
    "samba/test_takeover.py": ("check/share-widened", "check/write-list-unused", "check/registry-copy",
                               "check/restriction-lost", "health/home-local", "usermod --home"),
    "samba/test_streams.py": ("health/stream-ids-differ", "check/stream-ids-differ"),
    "samba/test_verify_domain.py": ("verify/name-unresolved", "net ads dns"),
    "samba/test_verify_write_once.py": ("verify/delete-denied", "verify/reopen-denied", "verify/files-recycled"),
    "sites/test_nfs.py": ("check/nfs-locks", "check/nfs-exposes", "check/nfs-unchecked"),
    "sites/test_nfs_operate.py": ("health/nfs-down", "health/scripts-failing", "check/failure-spreads",
                                  "check/nfs-directories", "crm_resource --cleanup", "crm_resource --constraints"),
    "sites/test_nfs_exports.py": ("check/nfs-exports", "check/nfs-ignored", "check/nfs-setting"),
    "vm/long-lro": ("check/lro-on", "ethtool -K"),
    "vm/long-systemd-watchdog": ("check/watchdog-timeout",),
    "samba/test-migrate": ("cotdb migrate",)}

CANNOT_RUN = {
    "crm cluster start": "it needs ssh and systemd in the nodes; the same fix's cotdb confirm-off is tried",
    "journalctl --since": "no node has a journal; with a log_file, health prints tail instead, which is tried",
    "klist": "it belongs to the admin's own Kerberos tools",
    "check/fileid-source": "it needs a shared disk",
    "findmnt": "only the fix of fileid-source has it",
    "veto/starting": "it lasts for a moment, and the fix is to wait",
    "verify/client-failed": "only a bug causes it",
    "cotdb report": "only the fix of client-failed has it"}

# Advice without a command, which no test follows
IN_WORDS = """
    check/fencing-names check/fileid-partly check/globally-unique check/handles-announced check/in-bundle
    check/local-opens-directory check/local-opens-persistent check/loopback-address check/low-space
    check/no-persistent-handles check/node-remote check/nodeid-made check/nodeid-too-high
    check/one-server check/promotable check/schema check/several-resources check/watchdog-two-node
    health/database-large health/floors-unwritten health/mixed-versions health/node-untested
    verify/file-left verify/no-shares""".split()


def claims():
    """Names and commands"""
    return {f"{kind}/{name}" for kind, case in CASES for name in case.names} | \
        {command for _, case in CASES for command in case.commands} | \
        {"check/" + rule for rule in AGENT_FIXES["SERVED_RULES"]} | \
        AGENT_FIXES["FILE_COMMANDS"] | AGENT_FIXES["SERVED_COMMANDS"]


def excuses():
    return {*CANNOT_RUN, *IN_WORDS, *(one for tried in ELSEWHERE.values() for one in tried)}


def tried_with(name):
    return {one for tried in ELSEWHERE.values() if name in tried for one in tried}


def printed_commands():
    return set().union(*map(fix_texts.commands, [*fix_texts.fixes().values(), *fix_texts.other_texts()]))


def test_each_fix_is_tried():
    assert set(fix_texts.fixes()) - claims() - excuses() == set()


def test_each_command_is_tried():
    """A text may name only the beginning of a command, such as crm_mon"""
    known = claims() | excuses()
    assert {one for one in printed_commands() if not any(other.startswith(one) for other in known)} == set()


def test_each_problem_has_its_own_command_tried():
    for name, command in fix_texts.PROBLEM_COMMANDS.items():
        typed = {one for kind, case in CASES if kind == "health" and name in case.names for one in case.commands}
        assert bool(fix_texts.commands(command)) == bool(command), f"fix_texts.COMMAND does not know {command}"
        assert fix_texts.commands(command) <= typed | set(CANNOT_RUN) | tried_with("health/" + name), name


def test_lists_are_current():
    fixes = fix_texts.fixes()
    assert excuses() - set(fixes) - printed_commands() == set(), "nothing prints these"
    own = {one for name, command in fix_texts.PROBLEM_COMMANDS.items()      # each problem needs a try of its own
           for one in fix_texts.commands(command) & tried_with("health/" + name)}
    assert (excuses() & claims()) - own == set(), "these are tried"
    assert [name for name in IN_WORDS if fix_texts.commands(fixes[name])] == [], "these have a command"
    assert [path for path in ELSEWHERE if not (fix_texts.TOP / "tests/system" / path).exists()] == []
