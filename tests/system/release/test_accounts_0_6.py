# SPDX-License-Identifier: GPL-3.0-or-later
"""A node of release 0.6 and one of today's agree on which of them has the wrong Unix accounts."""
import json
import sys

import pytest

import release

sys.path.insert(0, release.HERE + "/../samba")
import ldap_accounts as ldap                                                    # noqa: E402
from operating import OPTIONS, moves_counted, spread                            # noqa: E402
from setting_up import health_problems, password_set                            # noqa: E402

FILE = "/var/lib/cotdb/state/accounts"


@pytest.mark.long
@pytest.mark.seconds(1500)
def test_mixed_cluster(cluster):
    old = release.old_release("0.6")
    c = cluster(2, *OPTIONS, "--writable-usr")

    def memory(k):
        return json.loads(c.sh(k, "cat " + FILE))

    def look(k, command):
        """Without a change of that file, a node looks only once a minute"""
        c.sh(k, command + " && touch /etc/passwd", 200)

    def wait_agreed():
        c.wait("health has no difference",
               lambda: not any("account" in name for k in (1, 2) for name in health_problems(c, k)), 80, 1)
        c.wait("neither node is wrong", lambda: not (memory(1)["is_wrong"] or memory(2)["is_wrong"]), 30, 1)
        c.wait("each has an address", lambda: c.run(1, "cotdb addresses balance --yes", 200) and spread(c) == [1, 1],
               60, 2)

    ldap.serve(c, ldap.group("sales", 6001), ldap.group("finance", 6002), ldap.user("alice", 5010, 6001))
    for k in 1, 2:
        ldap.connect(c, k, "alice", 3600)
        c.sh(k, "useradd -M -N -u 2001 -g users payroll")
    password_set(c, "alice", "payroll")
    c.wait("both remember the users", lambda: all({"user alice", "user payroll"} <= set(memory(k)["ids"]) and
                                                  not memory(k)["is_new"] for k in (1, 2)), 60, 1)
    before = memory(2)
    # On a running node, the installation would hide sssd's files
    c.sandbox("stop", "node2")
    c.sandbox("install", "node2", old)
    c.sandbox("start", "node2")
    c.sandbox("wait")
    ldap.connect(c, 2, "alice", 3600)
    look(2, "cotdb wait-serving")
    assert c.sh(2, "cotdb version") != c.sh(1, "cotdb version")
    wait_agreed()
    assert memory(2) == before == memory(1)

    with moves_counted(c) as moves:
        ldap.apply(c, ldap.change("uid=alice", "replace", "gidNumber", 6002))
        look(1, "sss_cache -E")
        c.wait("health has a note", lambda: "alice" in str(json.loads(c.run(1, "cotdb health --json").stdout)["notes"]),
               30, 1)
        assert "accounts-differ" not in health_problems(c, 1)
        assert memory(1)["ids"]["user alice"] == "5010:6002" and not memory(1)["is_wrong"]
        look(2, "sss_cache -E")
        wait_agreed()
    assert not moves and memory(2) == memory(1)

    for changed, addresses in (1, [0, 2]), (2, [2, 0]):
        c.sh(changed, "usermod -u 2002 payroll")
        c.wait(f"node{changed} has given up its address", lambda: spread(c) == addresses, 40, 0.5)
        c.sh(changed, "usermod -u 2001 payroll")
        wait_agreed()
