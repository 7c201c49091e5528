# SPDX-License-Identifier: GPL-3.0-or-later
"""The healthy never wait for the sick: an address serves on one node while a start hangs on the other, and a node does
not leave its users to one that has only an engine."""
import pytest

import sick
from link import kept_off, plug
from operating import client, places
from smb import Samba, smbd

ADDRESS = smbd.ADDRESSES[0]
OPTIONS = "--samba", "--token", "3000"


@pytest.fixture
def samba(cluster, tmp_path):
    def begin(*options):
        cluster(2, *OPTIONS, *options)
        c = Samba(2)
        c.conf = smbd.write_client(str(tmp_path))
        c.settle()
        return c
    return begin


def home_of(c):
    """The node that has the address, and the other"""
    k = int(c.alias(places(c)[ADDRESS])[4:])
    return k, 3 - k


def expect_served_meanwhile(c, ill, well, resource):
    c.wait(f"the start of {resource} hangs", lambda: sick.is_pending(c, ill, resource), 30, 0.5)
    c.wait("the other node has both addresses",
           lambda: places(c) == dict.fromkeys(smbd.ADDRESSES, c.name(well)), 10, 0.5)
    assert c.smbclient(ADDRESS, "ls").returncode == 0
    assert sick.is_pending(c, ill, resource), "the address has waited for the start"


def recover(c):
    smbd.all_serve(120)
    c.settle()


def test_a_restart_of_smbd_hangs(samba):
    c = samba()
    ill, well = home_of(c)
    # The agents up to release 0.5 give the attribute this delay
    c.sh(1, "attrd_updater --name smbd-p_smbd --update-delay --delay 600")
    c.sh(well, "crm_resource --force-check -r p_smbd")
    with sick.log_stalled(c, ill, "smbd"):
        sick.kill(c, ill, "smbd")
        expect_served_meanwhile(c, ill, well, "p_smbd")


@pytest.mark.long
@pytest.mark.seconds(900)
def test_other_starts_hang(samba):
    c = samba()
    ill, well = home_of(c)
    with sick.log_stalled(c, ill, "winbindd"):
        sick.kill(c, ill, "winbindd")
        expect_served_meanwhile(c, ill, well, "p_smbd")
    for resource in "p_cotdb", "p_fs":
        recover(c)
        ill, well = home_of(c)
        with sick.agent_held(c, ill, resource):
            c.sh(ill, f"crm_resource --fail -r p_fs -N {c.name(ill)}")
            expect_served_meanwhile(c, ill, well, resource)
    recover(c)

    # Even an address that is pinned to a joining node stays until that serves
    well, ill = home_of(c)
    c.standby(ill, wait=True)
    c.configure(f"location l_home p_ip1 inf: {c.name(ill)}", wait=True)
    holder = client(ADDRESS, "file")
    with sick.log_stalled(c, ill, "smbd"):
        c.online(ill)
        expect_served_meanwhile(c, ill, well, "p_smbd")
        holder.write(0, b"meanwhile")
        assert holder.reclaims == 0
    c.wait("it comes when smbd serves", lambda: places(c).get(ADDRESS) == c.name(ill), 60, 0.5)
    assert c.fencings() == []


@pytest.mark.long
@pytest.mark.seconds(600)
def test_the_stop_of_a_dead_smbd_hangs(samba):
    """Whether the keeper or the monitor has noticed the failure"""
    c = samba()
    c.set_monitor("p_smbd", "interval", "2s", wait=True)
    for signal in "KILL", "STOP":
        ill, well = home_of(c)
        with sick.agent_held(c, ill, "p_smbd", "stop"):
            c.sh(ill, f"kill -{signal} $(cat /run/samba/smbd.pid)")
            c.wait("the stop hangs", lambda: sick.is_pending(c, ill, "p_smbd", "stop"), 60, 0.5)
            c.wait("the address has moved", lambda: places(c).get(ADDRESS) == c.name(well), 10, 0.5)
            assert c.smbclient(ADDRESS, "ls").returncode == 0 and sick.is_pending(c, ill, "p_smbd", "stop")
        recover(c)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_an_engine_alone_takes_no_users(samba):
    c = samba("--disk", "200", "--param", "ctdb_moves=true")
    for k in 1, 2:
        c.sh(k, plug("pub0"))
    c.sh(1, f"crm_resource --ban -r c_smbd -N {c.name(2)} && crm_resource --wait", 200)
    c.sh(1, "cotdb addresses add 192.0.2.11/24 --interface pub0", 200)
    holder = client(ADDRESS, "file")
    engine = c.daemon(1)["engine_pid"]

    refused = c.run(1, "ctdb stop")
    assert refused.returncode != 0 and "the last active node that serves" in c.sh(1, "cat /var/log/cotdb.log")

    c.sh(1, "ip link set pub0-cable down; cat /dev/zero >/var/lib/cotdb/filler; true")
    c.wait("node1 says why it stays", lambda: "stays active only" in c.run(1, "cotdb status").stdout, 10, 0.5)
    c.wait_rest("and nothing changes", lambda: (c.daemon(1)["engine_pid"], kept_off(c, 1)), 20, 5)
    holder.write(0, b"meanwhile")
    assert (c.daemon(1)["engine_pid"], kept_off(c, 1), holder.reclaims) == (engine, [], 0)

    c.sh(2, "crm_resource --clear -r c_smbd")
    c.wait("node1 leaves when node2 serves", lambda: c.daemon(1)["reason"] == "no-space", 60, 0.5)
    assert smbd.answers(c.node(2))
    c.wait("the address follows", lambda: places(c).get(ADDRESS) == c.name(2), 30, 0.5)
    assert c.smbclient(ADDRESS, "ls").returncode == 0
