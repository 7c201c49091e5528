# SPDX-License-Identifier: GPL-3.0-or-later
"""All that verify can find, each with its fix. Scripts rely on the names."""
from __future__ import annotations

from typing import NamedTuple

FAILED, UNKNOWN, NOTE = "failed", "unknown", "note"

FILE_IDS = ("Give these nodes the same clustering, vfs objects and fileid settings in smb.conf (compare testparm -s), "
            "so that a file has one ID on all of them. With fileid:algorithm = fsname, mount the same source on each. "
            "See doc/filesystems.md.")
HEALTH = "Run cotdb health, and read smbd's log on that node."

# name: severity, text, fix. Each further line of a fix is a command.
TABLE = {
    "node-inactive": (UNKNOWN, "{node} was not tested: it is {state}.", "{fix}"),
    "unreachable": (FAILED, "No SMB server answers through {route}: {status}.",
                    "Run cotdb health. Check that smbd runs and listens there (bind interfaces only), and that "
                    "TCP port {port} is open to this node."),
    "login-refused": (FAILED, "The login through {route} has failed: {status}.", "{fix}"),
    "login-not-tried": (UNKNOWN, "No login was tried through {routes}, so that the account is not locked.",
                        "Correct the login, and run verify again."),
    "name-unresolved": (FAILED, "The cluster's name {host} does not resolve: {status}.",
                        "Check /etc/resolv.conf. If the domain's DNS lacks the name, run:\n"
                        "net ads dns register {host} {addresses} --force -P"),
    "name-untested": (NOTE, "Users may not find the cluster as {host}: {reason}.", ""),
    "one-node": (NOTE, "Only {node} was tested, with two connections. Nothing is proved across nodes.", ""),
    "shares-unlisted": (UNKNOWN, "Cannot list the shares of {route}: {status}. It may have some that were not tested.",
                        "Check that samba-dcerpcd can start there, or name the shares: cotdb verify -U USER SHARE..."),
    "no-shares": (UNKNOWN, "There is no share to test.", "Add a share to smb.conf on all nodes."),
    "no-file-share": (NOTE, "Not tested: {reason}.", ""),
    "share-missing": (FAILED, "Clients cannot connect through {routes}: NT_STATUS_BAD_NETWORK_NAME.",
                      "On those nodes, check that smb.conf has the share (testparm -s), that its filesystem is "
                      "mounted, and that its path exists."),
    "no-home": (UNKNOWN, "This user has no home directory.",
                "Give the user one (getent passwd USER) and create it on the cluster filesystem, or run verify as "
                "another user."),
    "access-denied": (UNKNOWN, "This user may not enter, so nothing is proved.",
                      "Run verify as a user who may, or name only the other shares. If this user should have access, "
                      "check valid users, hosts allow and the directory's permissions."),
    "write-denied": (UNKNOWN, "This user may not create a file here, so only listing is proved.",
                     "Name a directory in which the user may write, as in cotdb verify -U USER SHARE/DIRECTORY, or "
                     "run verify as another user."),
    "read-only": (NOTE, "Read-only for all users: only listing was tested.", ""),
    "write-untested": (NOTE, "Only listing was tested, because a test file might stay for good: {reason}.", ""),
    "delete-denied": (UNKNOWN, "This user may create files here, but not delete them. The tests have stopped, and "
                      "{file} is left.",
                      "Delete it as root on a node. If the share is meant to keep all files, name only the other "
                      "shares from now on."),
    "reopen-denied": (UNKNOWN, "This user may create files here, but not open them again, so locks were not tested.",
                      "If the share is meant as a drop box, name only the other shares. Otherwise check create mask, "
                      "inherit owner and the directory's ACL."),
    "files-recycled": (NOTE, "The test files may now be in the share's recycle bin.",
                       "Add cotdb-verify-*.tmp to the share's recycle:exclude."),
    "access-differs": (FAILED, "The user's rights depend on the node: {rights}.",
                       "Compare the share's settings (testparm -s) and the user's ids (id USER) on these nodes, and "
                       "check that each has mounted the filesystem."),
    "no-answer": (FAILED, "No answer through {route} within {seconds:g} s, while {step}.",
                  "Check that the share's filesystem answers on that node, and run cotdb health. If it is only slow, "
                  "raise --timeout."),
    "given-up": (UNKNOWN, "Not tested through {route}, where {count} shares have not answered.",
                 "Repair those, or name only the other shares."),
    "share-limited": (UNKNOWN, "Not tested through {route}, where it cannot be used. It is optional, or only some "
                      "nodes have its filesystem.",
                      "If that node should serve it, mount its filesystem there. Otherwise name the other shares."),
    "request-failed": (FAILED, "{status} through {route}, while {step}.", "{fix}"),
    "not-shared": (FAILED, "A new file is missing on another node ({pairs}).",
                   "Mount the cluster filesystem on these nodes, and give the share the same path on it everywhere."),
    "open-not-refused": (FAILED, "A file that is open exclusively can be opened through another node ({pairs}).",
                         FILE_IDS),
    "lock-not-refused": (FAILED, "Two clients get the same byte-range lock ({pairs}).",
                         "Remove locking = no from smb.conf, if it is there. " + FILE_IDS),
    "oplock-not-broken": (FAILED, "A client keeps caching a file that another one opens ({pairs}).",
                          "Remove fake oplocks = yes from smb.conf, if it is there. " + FILE_IDS),
    "no-oplocks": (NOTE, "No oplock was granted, so none had to be broken.", ""),
    "lost-updates": (FAILED, "Updates are lost: a client that holds a lock does not read what the previous holder "
                     "wrote.", "{fix}"),
    "file-left": (UNKNOWN, "The test file {file} may be left.", "Delete it when the share works again."),
    "client-failed": (UNKNOWN, "The test itself has failed: {status}.",
                      "Run verify again. If this repeats, report it with cotdb report and Samba's version."),
    "failover-not-tried": (UNKNOWN, "No address was moved: {reason}.", "{fix}"),
    "failover-failed": (FAILED, "The failover of {address} has failed: {reason}.",
                        "See crm_mon -1rf for failed actions and fail counts, and run cotdb health."),
    "not-kept": (FAILED, "The connections to {address} have not stayed through its move: {reason}.",
                 "Run cotdb check. The network has to let each node send from the clients' and the service addresses; "
                 "see doc/service-addresses.md. If it cannot, empty the nodes that keep connections, and then turn "
                 "keep_connections off."),
    "partly-kept": (NOTE, "Not all connections to {address} have stayed: {reason}. These clients may be switched off, "
                    "or on a network that does not allow it.", ""),
    "keeping-untested": (UNKNOWN, "It is not proved that connections stay: {address} had no client outside the two "
                         "nodes.", "Connect a client on another machine to a service address, and run verify again."),
    "transfer-failed": (FAILED, "A kept connection to {address} does not carry data through {node}, although it did "
                        "before the move: {status}, while {step}.",
                        "Run cotdb check, which reports network cards that merge packets. Check that all nodes have "
                        "the same MTU, and that no firewall drops large packets between them. Until that is repaired, "
                        "empty the nodes that keep connections, and turn keep_connections off; see "
                        "doc/service-addresses.md."),
    "transfer-untested": (NOTE, "Only small packets were tested through the kept connections to {address}, because "
                          "{reason}. To test large ones, copy a large file to and from a client that was connected "
                          "before the move.", ""),
    "constraint-left": (FAILED, "Cannot remove the constraint {id}, which bans {resource} from {node} until {end}.",
                        "Run:\n{command}"),
}

LOGIN_FIXES = {
    "NT_STATUS_LOGON_FAILURE": "Check the password, and the name: DOMAIN/USER in a domain. If other nodes accept them, "
                               "compare passdb backend and id USER on the nodes.",
    "NT_STATUS_ACCOUNT_LOCKED_OUT": "Unlock the account, or use another one.",
    "NT_STATUS_ACCOUNT_DISABLED": "Enable the account, or use another one.",
    "NT_STATUS_PASSWORD_EXPIRED": "Change the password.",
    "NT_STATUS_PASSWORD_MUST_CHANGE": "Change the password.",
    "NT_STATUS_NO_LOGON_SERVERS": "Check that winbindd runs on that node and reaches the domain: wbinfo --ping-dc",
    "NT_STATUS_NTLM_BLOCKED": "Add --kerberos.",
    "logged in as guest": "Check the user's name: Samba does not know it, and has applied map to guest.",
}
KERBEROS_FIX = "Check the password or the ticket (klist), /etc/krb5.conf, the clocks, and the join: wbinfo -t"
REQUEST_FIXES = {
    "NT_STATUS_DISK_FULL": "Free space on the share's filesystem, or raise the user's quota.",
    "NT_STATUS_MEDIA_WRITE_PROTECTED": "The share's filesystem is read-only on that node: mount it for writing.",
    "NT_STATUS_OBJECT_NAME_NOT_FOUND": "Check that the directory exists, and that veto files allows *.tmp.",
    "NT_STATUS_OBJECT_PATH_NOT_FOUND": "Check that the directory exists.",
    "NT_STATUS_INSUFFICIENT_RESOURCES": "Check the share's max connections.",
}


class Finding(NamedTuple):
    name: str
    severity: str
    text: str
    fix: str


def finding(name: str, **values: object) -> Finding:
    severity, text, fix = TABLE[name]
    return Finding(name, severity, text.format(**values), fix.format(**values))


def verdict(findings: list[Finding]) -> str:
    severities = {one.severity for one in findings}
    return FAILED if FAILED in severities else UNKNOWN if UNKNOWN in severities else "ok"


class Findings:
    """Each finding once, with the shares that have it"""

    def __init__(self) -> None:
        self.shares: dict[Finding, list[str]] = {}

    def add(self, one: Finding, share: str | None = None) -> None:
        self.shares.setdefault(one, []).extend([] if share is None else [share])

    def verdict(self) -> str:
        return verdict(list(self.shares))

    def in_order(self) -> list[tuple[Finding, list[str]]]:
        """The worst last, where they stay on the screen"""
        return sorted(((one, sorted(shares)) for one, shares in self.shares.items()),
                      key=lambda pair: [NOTE, UNKNOWN, FAILED].index(pair[0].severity))
