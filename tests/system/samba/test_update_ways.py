# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb rolling-restart` makes a new Samba take effect in the mildest way, and stops nothing that could not start."""
import re

import pytest

from harness import cotdb_check
from operating import OPTIONS, SETTLE, configuration, copy_through, cotdb, engines, refusal, smbd
from other_version import expect_updated, pretend_build, pretend_version
import disk

RESTART = "rolling-restart --yes --allow-outage"
ENGINE = "/usr/libexec/cotdb/cotdb-engine"
# smbd may go on without p_first, but not start
START_ONLY = '<rsc_order id="o_first" first="p_first" then="c_smbd" symmetrical="false"/>'
NODES = 1, 2


def starts(c, prefix):
    """Pacemaker's records of the last start or stop of these resources"""
    return c.sh(1, f"cibadmin --query --xpath \"//lrm_resource[starts-with(@id, '{prefix}')]/*[@interval='0']\"")


def settings(c):
    return re.sub(r'.* name="restart_stamp".*\n', "", configuration(c))


def check_refusals(c):
    """It leaves another build installed on both nodes"""
    before, second = starts(c, "p_"), c.name(2)
    pretend_build(c, 1)
    assert "install the same version on all nodes" in refusal(c, 1, RESTART)
    c.sh(2, "mount --bind /bin/false /usr/sbin/winbindd")
    assert "its winbindd cannot be run" in refusal(c, 1, RESTART)
    c.sh(2, "umount --lazy /usr/sbin/winbindd")
    c.sh(2, "mount --bind /bin/false /usr/sbin/smbd")
    assert f"installed on {second} does not run" in refusal(c, 1, RESTART)
    c.sh(2, "umount --lazy /usr/sbin/smbd; mount --bind /bin/false /usr/bin/testparm")
    pretend_build(c, 2)
    assert f"{second} cannot read Samba's configuration" in refusal(c, 1, RESTART)
    c.sh(2, "umount --lazy /usr/bin/testparm")
    cotdb(c, 2, "wait-serving")
    assert "--allow-outage" in refusal(c, 1, "rolling-restart --yes")
    assert f"{second} is not named" in refusal(c, 1, f"{RESTART} {c.name(1)}")
    c.set_attribute("maintenance", "true", 2)
    assert f"{second} cannot be restarted, because it is in maintenance" in refusal(c, 1, RESTART)
    c.set_attribute("maintenance", "false", 2, wait=True)
    assert "Restart Samba on all nodes together" in c.sh(1, f"cotdb {RESTART} --dry-run", 120)
    assert starts(c, "p_") == before


def check_together(c):
    before = engines(c), starts(c, "p_ip"), settings(c)
    report = copy_through(c, smbd.ADDRESSES, lambda: cotdb(c, 1, RESTART))
    assert (report["samba"]["way"], report["samba"]["result"], report["nodes"]) == ("together", "restarted", [])
    assert (engines(c), starts(c, "p_ip"), settings(c)) == before


def check_obstacles(c):
    """Faults that the running nodes tolerate"""
    def is_refused(words):
        said = c.run(1, f"cotdb {RESTART} --dry-run", 300).stderr
        return "might not start again" in said and words in said

    c.set_parameter("p_cotdb", "cache_time", "never", wait=True)
    assert is_refused("cache_time")
    c.set_parameter("p_cotdb", "cache_time", "5min", wait=True)
    c.sh(2, f"fallocate -l $(( $(df -B1 --output=avail {disk.PLACE} | tail -1) - (24 << 20) )) {disk.PLACE}/filler")
    c.wait("a disk is low on free space", lambda: is_refused("low-space"), 60, 1)
    c.sh(2, f"rm {disk.PLACE}/filler")
    c.sh(2, "cp /etc/samba/smb.conf /run/conf; sed -i 's,path = /clusterfs,&/gone,' /etc/samba/smb.conf")
    c.wait("the shares are missing", lambda: is_refused("fails a test"), 60, 1)
    c.sh(2, "cp /run/conf /etc/samba/smb.conf")
    for k in NODES:
        cotdb(c, k, "wait-serving")
    c.clean_up("p_cotdb", wait=True)    # a monitor may have reported the refused reload


def check_new_release(c):
    """The command is killed as soon as it has begun."""
    c.sh(2, f"cp {ENGINE} /run/engine && mount --bind /run/engine {ENGINE}")     # for check_cotdb_too()
    c.sh(1, "ctdb attach old.tdb")
    c.writekey(1, "old.tdb", "key", "old-format")
    assert c.readkey(2, "old.tdb", "key") == "old-format"
    c.configure("primitive p_needy ocf:pacemaker:Dummy", "order o_needy Mandatory: c_smbd p_needy", wait=True)
    for k in NODES:
        pretend_version(c, k)
    c.configure("primitive p_first ocf:pacemaker:Dummy meta target-role=Stopped", wait=True)
    c.change(f"cibadmin --create --scope constraints --xml-text '{START_ONLY}'", wait=True)
    assert re.search("would not (re)?start p_smbd", refusal(c, 1, RESTART))
    c.delete("o_first")
    check_obstacles(c)
    plan = cotdb(c, 1, "rolling-restart --yes", 1)["samba"]
    assert (plan["way"], plan["also_stops"]) == ("new-release", ["p_needy"])
    c.delete("o_needy", wait=True)
    before = settings(c), starts(c, "p_ip")
    c.sh(1, f"""setsid cotdb {RESTART} >/run/said &
        until grep -q 'All nodes: restarting' /run/said; do kill -0 $! || exit; sleep 0.1; done
        kill -KILL -$! && ! wait $! && {SETTLE}""", 300)
    c.sh(1, "ctdb attach old.tdb")
    assert not c.readkey(1, "old.tdb", "key") and (settings(c), starts(c, "p_ip")) == before


def check_cotdb_too(c):
    were = engines(c)
    c.sh(2, f"umount --lazy {ENGINE} && rm /run/engine")
    for k in NODES:
        pretend_build(c, k)
    report = copy_through(c, smbd.ADDRESSES, lambda: cotdb(c, 1, RESTART))
    assert (report["samba"]["way"], [node["name"] for node in report["nodes"]]) == ("together", [c.name(2)])
    assert [now == was for now, was in zip(engines(c), were)] == [True, False]


def check_changed_meanwhile(c):
    """Samba is installed while the question is open. Its node then reboots, and the fix is followed."""
    were, second = engines(c), c.name(2)
    c.sh(1, "mkfifo /run/answer; "
            "setsid script -qefc 'cotdb rolling-restart' /run/asked <>/run/answer >/dev/null 2>&1 &")
    c.wait("it asks", lambda: "after the other" in c.run(1, "cat /run/asked").stdout, 120, 1)
    for k in NODES:
        pretend_build(c, k)
    c.sh(1, "echo yes >/run/answer")
    c.wait("it refuses", lambda: "changed since the plan" in c.sh(1, "cat /run/asked"), 120, 1)
    assert engines(c) == were
    c.standby(2, wait=True)
    c.online(2, wait=True)
    c.wait("it names the fix",
           lambda: "put it on standby" in c.run(1, "cotdb rolling-restart --dry-run", 120).stderr, 120, 1)
    c.standby(2, wait=True)
    cotdb(c, 1, RESTART)
    c.clean_up("p_smbd")
    c.online(2)
    cotdb(c, 1, f"wait-serving {second}")


def check_node_by_node(c):
    for k in NODES:
        c.sh(k, r"printf '[global]\nallow unsafe cluster upgrade = yes\n' >>/etc/samba/smb.conf")
        pretend_build(c, k)
    report = copy_through(c, smbd.ADDRESSES, lambda: cotdb(c, 1, "rolling-restart --yes"))
    assert report["samba"]["way"] == "node-by-node"


@pytest.mark.long
@pytest.mark.seconds(1800)
def test_ways(cluster):
    c = cluster(2, *OPTIONS, "--disk", "300")
    check_refusals(c)
    for check in check_together, check_new_release, check_cotdb_too, check_changed_meanwhile, check_node_by_node:
        check(c)
        expect_updated(c, *NODES)
    assert "restart_stamp" not in cotdb_check(c, 1) and "restart_stamp" in configuration(c)
