# SPDX-License-Identifier: GPL-3.0-or-later
"""A second share of files that only Windows ACLs protect: setup does not make one, and check reports one."""
import json

import pytest

from fix_claims import tries
from setting_up import SETUP, answer, begin, password_set, prepare_by_hand, smbclient

ADDRESS = "10.77.0.201"
MODULES = "'vfs objects' 'acl_xattr fileid'"
ONLY_ACLS = "'acl_xattr:ignore system acls' yes"


def findings(c):
    return [one["text"] for one in json.loads(c.run(1, "cotdb check --json").stdout)["findings"]
            if one["rule"] == "acls-bypassed"]


def carol_reads(c, share):
    done = smbclient(c, ADDRESS, "get plans -", share, "carol%secret")
    assert "merger" in done.stdout or "ACCESS_DENIED" in done.stdout, done
    return "merger" in done.stdout


@pytest.mark.long
@pytest.mark.seconds(600)
@tries("check/acls-bypassed")
def test_a_second_share(cluster):
    c = begin(cluster, 2)
    for k in 1, 2:
        c.sh(k, "useradd -u 4001 -N alice && useradd -u 4002 -N carol")
    prepare_by_hand(c)
    answer(c, 1, SETUP + " --yes")
    password_set(c, "alice", "carol")
    c.sh(1, f"""set -e; net conf setparm projects {MODULES}; net conf setparm projects {ONLY_ACLS}
        net conf setparm projects 'acl_xattr:default acl style' windows
        chown alice /clusterfs/projects; chmod 0777 /clusterfs/projects; echo merger >/run/plans
        smbcacls -s /dev/null //{ADDRESS}/projects / -U alice%secret --set 'ACL:alice:ALLOWED/OI|CI/FULL'
        smbclient -s /dev/null //{ADDRESS}/projects -U alice%secret -c 'put /run/plans plans'""")
    assert not carol_reads(c, "projects") and not findings(c)

    for path in "/clusterfs/projects", "/clusterfs/projects/sub", "/clusterfs":
        problems = answer(c, 1, f"cotdb setup --share other={path} --yes", 1)["problems"]
        assert any("[other] would let all users past the Windows ACLs of [projects]" in one for one in problems)
    assert "other" not in c.sh(1, "net conf listshares")
    answer(c, 1, "cotdb setup --share beside=/clusterfs/projects2 --yes")

    c.sh(1, "net conf addshare other /clusterfs/projects")
    assert carol_reads(c, "other") and "[other] ignores the ACLs of [projects]" in findings(c)[0]
    c.sh(1, f"net conf setparm other {MODULES}")
    assert carol_reads(c, "other") and findings(c)
    c.sh(1, "net conf setparm other 'cotdb:reviewed acls' yes")
    assert not findings(c)
    c.sh(1, f"net conf delparm other 'cotdb:reviewed acls' && net conf setparm other {ONLY_ACLS}")
    assert not carol_reads(c, "other") and not findings(c)
