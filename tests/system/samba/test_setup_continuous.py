# SPDX-License-Identifier: GPL-3.0-or-later
"""What `cotdb setup` does for clients whose address moves: it turns multichannel off, and has --continuous. With Samba
4.25 (long-4-25-continuous), the shares also get persistent handles."""
import struct

import pytest

from harness import build
from other_version import pretend_build
from setting_up import SETUP, answer, begin, health_problems, killed_after_one_change, prepare_by_hand, refuses, \
    smbd, user_add
import smb3
from holder import DURABLE, PERSISTENT, PLAIN
from share_clients import client, writes_through

pytestmark = pytest.mark.long
CONTINUOUS = "cotdb setup --continuous PROJECTS --share accounts=/clusterfs/accounts --continuous accounts"
RESTART = "restart smbd on all nodes"
CONF, MULTICHANNEL = "/etc/samba/smb.conf", "server multi channel support"
IOCTL, QUERY_INTERFACES = 11, 0x1401fc
OBSTACLES = ("projects", "kernel oplocks", "yes"), ("global", "posix locking", "yes"), ("global", "strict sync", "no")


def has_multichannel():
    """Whether node2 tells a new client its interfaces"""
    holder = client("projects", PLAIN)
    status = holder.smb.call(IOCTL, struct.pack("<H2xI16s20xII5x", 57, QUERY_INTERFACES, b"\xff" * 16, 65536, 1))
    holder.close()
    holder.disconnect()
    return status == smb3.SUCCESS


def expect_multichannel_off(c):
    assert not has_multichannel()
    c.sh(1, f"net conf delparm global '{MULTICHANNEL}'; smbcontrol all reload-config")      # as release 0.4 left it
    c.wait("smbd has Samba's default", has_multichannel, 30, 0.5)
    assert "[multichannel]" in c.sh(1, "cotdb check")
    for choose, forget in (f"sed -i '/clustering/a {MULTICHANNEL} = yes' {CONF}", f"sed -i /multi/d {CONF}"), \
            (f"net conf setparm global '{MULTICHANNEL}' yes", f"net conf delparm global '{MULTICHANNEL}'"):
        c.sh(1, choose)
        done = answer(c, 1, "cotdb setup --dry-run")
        assert not done["changed"] and f"{MULTICHANNEL} = yes" in str(done["kept"])
        assert "[multichannel]" not in c.sh(1, "cotdb check")
        c.sh(1, forget)
    assert answer(c, 1, "cotdb setup --yes")["plan"] == [f"registry: [global] {MULTICHANNEL} = no"]
    assert not has_multichannel()


def expect_obstacles_refused(c):
    c.sh(1, "; ".join(f"net conf setparm {section} '{name}' {value}" for section, name, value in OBSTACLES))
    c.sh(1, f"cp {CONF} /run/; sed -i '/clustering/a ctdb:smbXsrv_open_global.tdb = no' {CONF}; "
            rf"printf '[file]\npath = /clusterfs/projects\n' >>{CONF}")
    registry = c.sh(1, "net conf list")
    problems = str(answer(c, 1, CONTINUOUS + " --continuous file --continuous typo --yes", 1)["problems"])
    for text in *(f"{name} = {value}" for _, name, value in OBSTACLES), "open_global.tdb = no", \
            "[file] is in smb.conf", "typo: there is no such":
        assert text in problems
    assert c.sh(1, "net conf list") == registry
    c.sh(1, "cp /run/smb.conf /etc/samba/")
    c.sh(1, "; ".join(f"net conf delparm {section} '{name}'" for section, name, _ in OBSTACLES))


def expect_write_through(c):
    c.sh(1, "net conf setparm projects 'sync always' no")
    connected = client("projects", PLAIN)
    assert not writes_through(c, connected)
    done = answer(c, 1, CONTINUOUS + " --yes")
    print(*done["plan"], *done["notes"], sep="\n")
    assert RESTART not in str(done["plan"]) and "still lose their open files and locks" in str(done["notes"])
    assert writes_through(c, connected)
    durable = client("accounts", DURABLE)
    assert writes_through(c, durable)
    durable.disconnect()
    assert not durable.lock(0), "it has reclaimed its handle, with the lock"
    for holder in connected, durable:
        holder.close()
        holder.disconnect()


def expect_persistent(c):
    """As after an upgrade of Samba"""
    c.sh(1, "net conf delparm global 'persistent handles'")
    assert not answer(c, 1, "cotdb setup --dry-run")["changed"]
    plan = answer(c, 1, CONTINUOUS + " --dry-run")["plan"]
    print(*plan, sep="\n")
    assert RESTART in str(plan) and "experimental" in str(plan)
    while "persistent handles" not in killed_after_one_change(c, CONTINUOUS):
        pass
    assert not c.sh(2, "ss -Htln sport = :445"), "no smbd that has started without the setting sees it"
    assert "experimental" in str(answer(c, 1, CONTINUOUS + " --yes")["notes"])
    more = " --share more=/clusterfs/more --continuous more --yes"
    assert RESTART not in str(answer(c, 1, "cotdb setup" + more)["plan"])
    holders = [client(share, PERSISTENT) for share in ("projects", "accounts", "more")]
    answer(c, 1, "cotdb setup --undo --yes")        # which stops cotdb on all nodes
    answer(c, 1, SETUP + more)
    for holder in holders:
        assert not holder.lock(0) and holder.reclaims == 1
        holder.disconnect()


@pytest.mark.seconds(1200)
def test_new_and_existing_shares(cluster):
    build.packages("strace")
    c = begin(cluster, 2)
    prepare_by_hand(c)
    refuses(c, SETUP + " --continuous typo", "there is no such file share")
    answer(c, 1, SETUP + " --yes")
    user_add(c)
    expect_multichannel_off(c)
    expect_obstacles_refused(c)
    if smbd.has_persistent_handles():
        c.sh(1, "net conf setparm global 'persistent handles' no")
    expect_write_through(c)
    if smbd.has_persistent_handles():
        expect_persistent(c)
    again = answer(c, 2, CONTINUOUS + " --dry-run")
    assert not again["changed"] and not again["kept"]
    assert c.sh(1, "cotdb check --timeout 2min", 200) == "0 errors, 0 warnings\n"
    if smbd.has_persistent_handles():
        c.sh(1, "net conf delparm global 'persistent handles'")
        pretend_build(c, 2)
        c.wait("node2 has noticed the update", lambda: "samba-restart-due" in health_problems(c, 1), 60, 1)
        refuses(c, CONTINUOUS, "run cotdb rolling-restart first")
