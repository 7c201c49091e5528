# SPDX-License-Identifier: GPL-3.0-or-later
"""Each node connects to its own smbd, and tests its domain (doc/design/serving.md). The printed fixes are followed."""
import json
import re
import time

import pytest

from directory import ADMINISTRATOR, NSSWITCH_CONF, Directory
from fix_claims import tries
from harness import cotdb_status, say
from link import kept_off, where
from smb import Samba, smbd
from test_serving import facts

pytestmark = pytest.mark.long
LOGS = "cat /var/log/samba/log.*"
AD_RANGE = "idmap config AD : range = 10000-99999\n"
# Settings, and a word from what health then names as not tested
SETTINGS = (
    ("restrict anonymous = 2", "restrict anonymous"),
    ("server signing = mandatory\nserver min protocol = SMB3_11\nntlm auth = disabled\nsmb encrypt = desired", None),
    ("server smb encrypt = required", "anonymous sessions"),
    ("server max protocol = SMB2_02\nhosts deny = ALL\nhosts allow = 10.77.0.", None),
    ("valid users = smbuser", "valid users"),
    ("hosts deny = ALL\nhosts allow = 10.77.0.254", "hosts allow"),
    ("wide links = yes", "wide links"),
    ("root preexec = /bin/echo >>/var/log/samba/log.preexec", "root preexec"))


def health(c):
    return json.loads(c.run(1, "cotdb health --json").stdout)


def wait_problem(c, name, detail, *nodes):
    def found():
        return next((one for one in health(c)["problems"] if one["name"] == name and detail in one["detail"]
                     and one["nodes"] == [c.name(k) for k in nodes]), None)

    return c.wait(f"health reports {name}: {detail}", found, 30, 2)


def wait_state(c, test, state, *nodes, seconds=30):
    c.wait(f"{test} is {state} on {nodes}",
           lambda: all(facts(c, k).get(test, {}).get("state") == state for k in nodes), seconds, 1)


def configure(c, k, lines):
    """Before the shares, so that they inherit these lines"""
    text = smbd.SMB_CONF.replace(smbd.GLOBAL_CONF, f"{smbd.GLOBAL_CONF}{lines}\n")
    c.sh(k, f"cat >/run/new.conf <<'E'\n{text}E\ncp /run/new.conf /etc/samba/smb.conf\n"
            "smbcontrol $(cat /run/samba/smbd.pid) reload-config")


def expect_throughout(seconds, holds):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert holds()
        time.sleep(2)


def expect_no_log(c, k):
    """For two probes"""
    before = c.sh(k, LOGS)
    expect_throughout(15, lambda: c.sh(k, LOGS) == before)


def wait_left(c, k, start):
    assert [test["impact"] for test in facts(c, k)["tests"] if test["result"] == "fails"] == ["all"]
    c.wait(f"the addresses leave node{k}", lambda: all(where(c, one) == [3 - k] for one in smbd.ADDRESSES), 30, 1)
    say(f"measured: they have moved after {time.monotonic() - start:.0f} s")


@pytest.mark.seconds(600)
def test_settings():
    with Samba(1) as c:
        wait_state(c, "connect", "ok", 1)
        expect_no_log(c, 1)
        for lines, word in SETTINGS:
            def is_noticed():
                test = facts(c, 1)["connect"]
                assert test["why"] is None
                return word in str(test["not_tested"]) if word else test["not_tested"] is None

            configure(c, 1, lines)
            c.wait(repr(lines), is_noticed, 30, 1)
            assert not word or word in str(health(c)["not_tested"])
            if "preexec" in lines:
                c.wait_rest("the log is quiet for two probes", lambda: c.sh(1, LOGS), 30, rest=15)

        configure(c, 1, "smb ports = 4455\ninterfaces = 10.77.0.1/24\nbind interfaces only = yes")
        c.sh(1, "crm_resource -r c_smbd --restart", 120)
        assert ":445 " not in c.sh(1, "ss -Htln")
        wait_state(c, "connect", "ok", 1)
        assert facts(c, 1)["connect"]["not_tested"] is None


@pytest.mark.seconds(600)
@tries("health/connect-failed")
def test_refusal_and_hang():
    def probes(k):
        return len(c.sh(k, "ss -Htn state established 'sport >= 65280'").splitlines())

    with Samba(2, "--token", "3000") as c:
        wait_state(c, "connect", "ok", 1, 2)
        # smbd waits when it opens this module. It has to be a new one, because the others are in memory.
        for k in 1, 2:
            c.sh(k, f"cd {smbd.paths()['MODULESDIR']} && cp -a vfs /run && mkfifo /run/vfs/stuck.so && "
                    "mount --bind /run/vfs vfs")
            configure(c, k, "vfs objects = stuck")
        wait_problem(c, "connect-failed", "does not answer", 1, 2)
        expect_throughout(30, lambda: kept_off(c, 1) == kept_off(c, 2) == [])
        assert 1 < probes(1) <= 5, "probes go on, but do not pile up"
        assert cotdb_status(c, 1)["samba"]["connections"] == 0
        for k in 1, 2:
            configure(c, k, "")
        wait_state(c, "connect", "ok", 1, 2)
        assert probes(1) > 1, "the recovery is noticed while the old probes still hang"

        (victim,), start = where(c, smbd.ADDRESSES[0]), time.monotonic()
        configure(c, victim, "vfs objects = absent")
        wait_problem(c, "connect-failed", "refuses a tree connect", victim)
        wait_left(c, victim, start)
        assert "Samba's log" in wait_problem(c, "node-unfit", "refuses a tree connect", victim)["advice"]
        assert "absent.so" in c.sh(victim, LOGS)
        configure(c, victim, "")
        c.wait("it takes addresses again", lambda: kept_off(c, victim) == [], 60, 2)
        c.wait("the problem ends", lambda: all(one["name"] != "connect-failed" for one in health(c)["problems"]), 30, 1)

        c.sh(1, "crm_resource -r c_smbd --meta -p target-role -v Stopped && crm_resource --wait", 120)
        assert probes(1) == 0 and c.failures(1) == [] and c.fencings() == []


def restart_with(c, idmap):
    c.stop_samba()
    c.configure("idmap config * : backend = tdb2\n" + idmap)
    c.sh(1, "ctdb wipedb idmap2.tdb")
    for k in c.nodes:
        c.sh(k, "net cache flush")
    c.start_samba()


@pytest.mark.seconds(1200)
@tries("health/domain-unusable", "net ads join")
def test_domain():
    def nothing_moves():
        return kept_off(c, 1) == kept_off(c, 2) == []

    def wait_recovery():
        def has_recovered():
            assert nothing_moves()
            return all(facts(c, k)["domain"]["state"] == "ok" for k in c.nodes)

        c.wait("both nodes can use the domain again", has_recovered, 120, 3)
        assert all(c.logs_in(address) for address in smbd.ADDRESSES)

    with Directory(2, "--token", "3000") as c:
        c.join()
        c.start_samba()
        wait_state(c, "domain", "ok", 1, 2)
        sid = re.findall(r"S-[\d-]+", c.sh(1, "net getdomainsid"))[-1]
        assert "NSS" in str(health(c)["not_tested"])
        assert "autorid.tdb" not in c.sh(1, "ctdb getdbmap") or sid not in c.sh(1, "ctdb catdb autorid.tdb")
        assert c.logs_in(c.address(1)) and sid in c.sh(1, "ctdb catdb autorid.tdb")
        c.wait("NSS is tested", lambda: not health(c)["not_tested"], 30, 2)
        expect_no_log(c, 2)

        c.sh(1, "cotdb db backup /run/samba.tar && wbinfo --change-secret")
        expect_throughout(6, lambda: facts(c, 2)["domain"]["state"] == "ok")
        c.sh(1, "cotdb db restore /run/samba.tar --only 'SECRETS/*'")
        fix = wait_problem(c, "domain-unusable", "machine account is refused", 1, 2)["command"]
        c.sh(1, fix.replace("Administrator", ADMINISTRATOR))
        wait_recovery()

        c.cut_controller()
        wait_problem(c, "domain-unusable", "does not answer", 1, 2)
        assert [node["readiness"] for node in health(c)["nodes"]] == ["faulty"] * 2
        expect_throughout(60, nothing_moves)
        c.cut_controller(False)
        wait_recovery()

        (victim,), start = where(c, smbd.ADDRESSES[0]), time.monotonic()
        c.sh(victim, "sed -i 's/ winbind//' /etc/nsswitch.conf")
        assert "nsswitch.conf" in wait_problem(c, "domain-unusable", "NSS", victim)["advice"]
        wait_left(c, victim, start)
        c.write(victim, "/etc/nsswitch.conf", NSSWITCH_CONF)
        wait_state(c, "domain", "ok", victim)
        assert c.logs_in(c.address(victim)) and c.failures(1) == []

        restart_with(c, "")
        wait_state(c, "domain", "ok", 1, 2)
        assert sid not in c.sh(1, "ctdb catdb idmap2.tdb") and c.logs_in(c.address(1))
        c.wait("NSS is tested", lambda: not health(c)["not_tested"], 30, 2)

        restart_with(c, "idmap config AD : backend = rid\nidmap config AD : range = 10000-10001\n")
        wait_problem(c, "domain-unusable", "no id", 1, 2)
        assert not c.logs_in(c.address(1))
        for backend in "rid", "ad":     # the administrator has no uidNumber
            restart_with(c, f"idmap config AD : backend = {backend}\n{AD_RANGE}")
            wait_state(c, "domain", "ok", 1, 2)
            assert bool(health(c)["not_tested"]) == (backend == "ad")
