# SPDX-License-Identifier: GPL-3.0-or-later
"""parts.py: the parts into which the tests outside --full are divided, and which of them a changed file can affect."""
import re
from fnmatch import fnmatchcase

from selection import Test, is_in

FULL, ROTATION = "full", "rotation"
PART_MINUTES, ALL_MINUTES = 90, 300     # the most for one part, and for all together
# Directories and titles, where * stands for any text. The longest one that fits a test decides.
MEMBERS = {
    "databases": """bench chaos cluster ctdb filesystems model sim
        samba/accept-loss samba/answers* samba/compare samba/deletions samba/doubt samba/faults samba/handle-ids
        samba/impatient samba/kept-out samba/kill samba/local-opens samba/lock-waits samba/logins samba/old-records
        samba/questions samba/recall samba/restore-ids samba/root* samba/run-files samba/second-site samba/secrets""",
    "setup": """agent docs chaos/check-fixes chaos/node-fixes chaos/veto-fixes filesystems/setup-on
        samba/accounts samba/active-passive samba/check samba/left-behind samba/local-state samba/migrate* samba/rename
        samba/setup* samba/share-kinds samba/takeover* samba/undo""",
    "serving": """monitoring sites agent/smbd* chaos/verify-fixes filesystems/verify-updates
        samba/accounts-directory samba/acls-bypassed samba/address* samba/admission samba/busy-clients
        samba/changed-parameters samba/clocks samba/crashes samba/cures samba/desktops samba/directory samba/dns*
        samba/domain-homes samba/empty samba/file-ids samba/health-returns samba/idmap samba/kept* samba/keytabs
        samba/link samba/linux-* samba/mount-list samba/multichannel samba/no-failed-actions samba/old-nftables
        samba/other-ports samba/pair-failover samba/probes samba/restart-order samba/rolling-restart samba/serving
        samba/sick-node samba/slow-* samba/stay-empty samba/streams samba/switch-restart samba/syslog samba/top*
        samba/update-ways samba/verify* samba/witness""",
    "systems": """debian lint packages release support docs/operations samba/4-25* samba/handles samba/packages vm/gfs2
        vm/lro""",
    ROTATION: """cross vm ctdb/answers docs/try-it packages/bookworm samba/4-25-domain samba/4-25-linux
        samba/4-25-members unit""",
}
PARTS = [name for name in MEMBERS if name != ROTATION]
NO_CODE = re.compile(r"doc/(?!examples/).*\.(md|svg|in|\d)|(.*/)?README|COPYING|HACKING|NEWS|SECURITY"
                     r"|tests/(results|times)")
# The parts that run again after a change of code whose path begins like this. After any other, all do.
AFFECTS = {
    ("daemon/", "tools/bench/"): ["databases"],
    ("tools/check/", "tools/migrate/", "tools/setup/"): ["setup"],
    ("tools/nfs_conf/", "tools/operate/", "tools/smb_probe/", "tools/verify/"): ["serving"],
    ("agent/",): ["setup", "serving"],
    ("debian/", "packaging/"): ["systems"],
    ("tests/", "tools/sandbox", "tools/install-", "tools/release", "."): [],
}


def fits(title: str, pattern: str) -> bool:
    return is_in(title, [pattern]) or fnmatchcase(title, pattern)


def of(test: Test) -> str | None:
    """FULL, its part, or ROTATION"""
    if test.tier != "long":
        return FULL if test.tier in ("short", "full") else None
    found = [(len(pattern), part) for part, text in MEMBERS.items() for pattern in text.split()
             if fits(test.title, pattern)]
    return max(found)[1] if found else None


def is_code(path: str) -> bool:
    return not NO_CODE.fullmatch(path)


def affects(path: str, part: str) -> bool:
    some = next((parts for places, parts in AFFECTS.items() if path.startswith(places)), PARTS)
    return is_code(path) and part in (FULL, *some)
