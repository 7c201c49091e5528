# SPDX-License-Identifier: GPL-3.0-or-later
"""What happens in the life of a healthy cluster leaves nothing among crm_mon's failed actions."""
import pytest

pytestmark = pytest.mark.long


def expect_clean(c, after):
    for k in 1, 2:
        c.wait(f"node{k} serves after {after}", lambda: c.run(
            k, "timeout 10 smbclient -U smbuser%secret //127.0.0.1/share -c ls").returncode == 0, 120, 1)
    c.sh(1, "crm_resource --wait", 120)
    assert c.failures(1) == [], after


def standby(c, k):
    c.sh(k, f"crm_standby -N {c.name(k)} -v on")
    c.wait(f"node{k} is on standby", lambda: not c.daemon(k) and f"node{k}" not in c.clone_on(k), 60, 0.5)


def online(c, k):
    c.sh(k, f"crm_standby -N {c.name(k)} -D")


def monitored_while(c, k, reason):
    """Until the wait has outlasted several monitors"""
    def has_waited():
        says = c.daemon(k) or {}
        return says.get("reason") == reason and says["since_ms"] > 8000

    c.wait(f"node{k} waits: {reason}", has_waited, 90, 0.5)


@pytest.mark.seconds(600)
def test_start_standby_and_reboot(cluster):
    c = cluster(2, "--samba", "--token", "3000", "--param", "recovery_lock=", "--param", "fence_grace=60s")
    c.set_monitor("p_cotdb", "interval", "1s")
    expect_clean(c, "the first start")

    standby(c, 2)
    standby(c, 1)
    online(c, 2)
    monitored_while(c, 2, "cold-start")
    c.wait("crm_mon says why smbd has not started", lambda: c.failures(2), 60, 0.5)
    assert all(f["op_key"].startswith("p_smbd_start") and c.name(1) in f["exitreason"] and ".." not in f["exitreason"]
               for f in c.failures(2)), c.failures(2)
    online(c, 1)
    expect_clean(c, "a staggered start")

    c.sandbox("stop", "node2")
    c.sandbox("start", "node2")
    c.wait_active(seconds=100)
    expect_clean(c, "a reboot")

    c.sh(1, "crm_attribute -n stonith-timeout -v 60s")
    c.sandbox("fencing", 35)    # as with SBD; a whole monitor of smbd falls into that
    c.kill(2)
    monitored_while(c, 1, "fencing-pending")
    c.sandbox("wait", "node2", "--boots", 3, "--timeout", 100)
    expect_clean(c, "a power loss")
