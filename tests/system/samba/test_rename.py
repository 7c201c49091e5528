# SPDX-License-Identifier: GPL-3.0-or-later
"""The server's SID decides whom its permissions mean. Health notices another one, and the manual's rename keeps it."""
import sys

import pytest

from fix_claims import tries
from harness import SOURCE
from setting_up import SETUP, answer, begin, prepare_by_hand, refuses, smbclient, smbd, user_add, wait_problems

sys.path.append(SOURCE + "/tests/system/docs")
import page     # noqa: E402


def denying_cluster(cluster):
    c = begin(cluster, 2)
    prepare_by_hand(c)
    answer(c, 1, SETUP + " --yes")
    user_add(c)
    sid = c.sh(1, f"pdbedit -Lv {smbd.USER} | sed -n 's/^User SID: *//p'").strip()
    c.sh(1, f"sharesec projects --replace {sid}:DENIED/0/FULL,S-1-1-0:ALLOWED/0/FULL")
    assert gets_in(c) == [False, False]
    return c


def gets_in(c):
    tries = [smbclient(c, f"10.77.0.{k}", "put /etc/hostname file") for k in (1, 2)]
    assert all(done.returncode == 0 or "ACCESS_DENIED" in done.stdout for done in tries), tries
    return [done.returncode == 0 for done in tries]


@pytest.mark.long
@pytest.mark.seconds(600)
def test_as_the_manual_says(cluster):
    c = denying_cluster(cluster)
    refuses(c, "cotdb setup --name DATA", '"Rename the cluster" in domain.md')
    for _, command in page.commands(page.sections("doc/domain.md")["Rename the cluster"]):
        c.sh(1, command + " --yes" * command.endswith("rolling-restart"), 400)
    assert c.sh(2, "net getlocalsid").startswith("SID for domain DATA") and gets_in(c) == [False, False]
    wait_problems(c, 2)
    assert not answer(c, 1, "cotdb setup --name DATA")["changed"]


@pytest.mark.seconds(500)
@tries("health/sid-changed", "net setlocalsid")
def test_by_hand(cluster):
    c = denying_cluster(cluster)
    c.sh(1, "net conf setparm global 'netbios name' DATA")
    assert wait_problems(c, 2, "sid-changed")["sid-changed"]["severity"] == "critical"
    c.standby(2, wait=True)
    c.online(2, wait=True)
    c.sh(2, "cotdb wait-serving", 200)
    assert gets_in(c) == [False, True]

    # The SID alone is not enough: the smbd that has started with the wrong one keeps it
    fix = wait_problems(c, 2, "sid-changed")["sid-changed"]["command"]
    assert fix.startswith("net setlocalsid S-1-5-21-")
    c.wait("smbd is older than a change that is noticed late", lambda: any(
        one["program"] == "smbd" and one["age_ms"] > 4000 for one in answer(c, 2, "cotdb status")["processes"]), 20, 1)
    c.sh(1, fix)
    problem = c.wait("health knows the new SID", lambda: "smbd still has" in (
        one := wait_problems(c, 1, "sid-changed")["sid-changed"])["detail"] and one, 30, 1)
    assert gets_in(c) == [False, True] and problem["nodes"] == [c.name(2)]
    c.sh(1, problem["command"] + " --yes", 400)
    assert gets_in(c) == [False, False]
    wait_problems(c, 1)
