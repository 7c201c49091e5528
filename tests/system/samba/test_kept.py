# SPDX-License-Identifier: GPL-3.0-or-later
"""With keep_connections, a connection stays with its smbd when its address moves, or is reset with an event that says
why (doc/design/kept-connections.md)."""
import socket

import pytest

from keeping import (FORWARDER, IPV4, IPV6, PROOF_S, Holder, add_ipv6, arp_answers, arp_socket, begin, far_sockets,
                     kept_on, move, network, resets, row, sources_filtered, tables, wait_keeping)
from link import where
from smb import smbd
from smb2 import OK, socket_outside
from test_admission import configure, expect_throughout
import smb3
import test_serving

# As firewalld's: it tracks connections strictly, and is loaded after a flush
FIREWALL = """nft -f - <<'END'
flush ruleset
table inet wall { chain input { type filter hook input priority 10
    ct state established,related accept; ct state invalid drop; icmp type destination-unreachable drop; }; }
END"""


def kept_holder(c, on=1, address_on=2):
    wait_keeping(c, IPV4)
    move(c, IPV4, on)
    holder = Holder(c, IPV4)
    move(c, IPV4, address_on)
    assert holder.works() and holder.server() == [on]
    return holder


def expect_reset(c, holder, why, asked=2):
    c.wait("the idle client is reset", holder.is_ended, 60)
    c.wait(f"an event says: {why}", lambda: any(why in text for text in resets(c, asked)), 20, 0.5)
    c.wait("its lock is free", lambda: not holder.has_lock(asked), 60, 0.5)


def answering_arp(c, address):
    with arp_socket(c) as s:
        return arp_answers(s, address, 1)


def test_a_lock_stays_through_a_move(cluster):
    c = begin(2)
    holder = kept_holder(c)
    assert holder.has_lock(2) and kept_on(c, 2, IPV4) == {"node1": 1}
    assert Holder(c, IPV4).server() == [2] and answering_arp(c, IPV4) == [2]
    assert c.sh(1, f"ip route get {IPV4}").split()[0] != "local"
    c.sh(2, f"ctdb deltickle 10.77.0.254:{holder.port} {IPV4}:445")
    expect_throughout(PROOF_S, lambda: not holder.is_ended())
    assert holder.works() and resets(c, 1) == []
    assert f"{c.name(1)} keeps 1 of the connections to {IPV4}." in c.sh(2, "cotdb addresses")
    assert " (1 kept) " in c.run(2, "cotdb health").stdout
    assert f'cotdb_node_kept_connections{{node="{c.name(1)}",pnn="0"}} 1\n' in c.sh(2, "cotdb metrics")


@pytest.mark.long
@pytest.mark.seconds(600)
def test_routed_clients_and_further_moves(cluster):
    c = begin(3)
    add_ipv6(c)
    far = far_sockets(c)
    wait_keeping(c, IPV4, IPV6)
    move(c, IPV6, 1)
    holders = [Holder(c, address, far[address].pop()) for address in (IPV4, IPV6)] + [Holder(c, IPV4)]
    for k in 2, 3, 1, 2:
        for n in 1, 2, 3:
            c.sh(n, FIREWALL)
        for address in IPV4, IPV6:
            move(c, address, k)
        expect_throughout(PROOF_S, lambda: not any(holder.is_ended() for holder in holders))
        c.sh(1, "ip route flush cache; ip -6 route flush cache")     # it has to learn the MTU again
        assert [(holder.works(), holder.has_lock(3)) for holder in holders] == [(True, True)] * len(holders)
        assert [holder.server() for holder in holders[:3]] == [[1]] * 3 and answering_arp(c, IPV4) == [k]
        assert "mtu 1280" in c.sh(1, "ip route get 10.78.0.2") and "mtu 1280" in c.sh(1, "ip route get fd78::2")
        holders.append(Holder(c, IPV6, far[IPV6].pop()) if k == 2 else Holder(c, IPV4))
        assert holders[-1].server() == [k]
    assert kept_on(c, 3, IPV4) == {"node1": 3, "node3": 1} and resets(c, 1) == []


@pytest.mark.long
@pytest.mark.seconds(600)
def test_engines_that_stop_or_die(cluster):
    c = begin(2, "--param", "hang_timeout=60s", "--param", "peer_timeout=60s", "--param", "state_timeout=90s")
    c.set_monitor("p_cotdb", "interval", "1h")
    c.set_monitor("p_smbd", "interval", "1h", wait=True)

    # The new node's engine has not heard of the connection when the address arrives
    engine = c.daemon(2)["engine_pid"]
    c.sh(2, f"kill -STOP {engine}")
    late = socket_outside(c)
    late.connect((IPV4, 445))
    c.wait("smbd has reported it", lambda: row(c, 1, IPV4)["connections"] == 1, 10)
    move(c, IPV4, 2)
    c.sandbox("client", "ip", "neighbour", "flush", "all")
    late.sendall(b"\0")
    with socket_outside(c) as new:
        new.connect((IPV4, 445))
        c.wait("the new node accepts", lambda: c.sh(2, f"ss -Htn state established dport :{new.getsockname()[1]}"), 10)
    late.setblocking(False)
    for _ in range(2):
        with pytest.raises(BlockingIOError):
            late.recv(1)
        assert answering_arp(c, IPV4) == [2]
    c.sh(2, f"kill -CONT {engine}")
    c.wait("the byte arrives", lambda: "bytes_received:1 " in c.sh(1, f"ss -Htni dport :{late.getsockname()[1]}"), 30)
    late.close()

    for stopped in 1, 2:
        move(c, IPV4, 1)
        holder, engine = Holder(c, IPV4), c.daemon(stopped)["engine_pid"]
        assert holder.works()
        c.sh(stopped, f"kill -STOP {engine}")
        move(c, IPV4, 2)
        c.sandbox("client", "ip", "neighbour", "flush", "all")
        assert holder.smb.call(0x0D, b"\4\0\0\0") == 0     # ECHO needs no database
        c.sh(stopped, f"kill -CONT {engine}")
        expect_throughout(PROOF_S, lambda: not holder.is_ended())
        assert holder.works() and holder.has_lock(2)
    assert resets(c, 1) == []

    forwarders = [(k, c.sh(k, "pidof cotdb-forward").strip()) for k in (1, 2)]
    for k, pid in forwarders:
        c.sh(k, f"kill -STOP {pid}")
    assert Holder(c, IPV4).works() and holder.works(), "no engine waits for its cotdb-forward"
    for k, pid in forwarders:
        c.sh(k, f"kill -CONT {pid}")

    # The tickles outlast a cotdb-forward that is slow to let the kernel answer
    move(c, IPV4, 1)
    forwarder, lost = forwarders[1][1], Holder(c, IPV4)
    c.wait("node2 knows it", lambda: f":{lost.port}" in c.sh(2, f"ctdb gettickles {IPV4}") and
           f" {lost.port} " in c.sh(2, "nft list ruleset"), 10)
    c.sh(2, f"kill -STOP {forwarder}")
    move(c, IPV4, 2)
    with sources_filtered(c, 1, IPV4):
        c.sh(1, f"kill $(ss -Htnp dport :{lost.port} | grep -oP 'pid=\\K[0-9]+')")
        expect_throughout(3, lambda: not lost.is_ended())
        c.sh(2, f"kill -CONT {forwarder}")
        c.wait("the idle client is reset", lost.is_ended, 10)
    holder = kept_holder(c)

    c.sh(2, f"kill -KILL {engine}")
    assert holder.smb.call(0x0D, b"\4\0\0\0") == 0
    c.wait("node2 has a new engine", lambda: c.active_anew(2, engine), 30)
    c.wait("its predecessor's table is gone", lambda: holder.works() and len(tables(c, 2)) == 2, 30, 0.5)
    c.settle()
    assert holder.works() and holder.has_lock(1)

    holder = kept_holder(c)
    c.sh(1, f"kill -KILL {c.daemon(1)['engine_pid']}")
    expect_reset(c, holder, "that node has stopped, or is lost")


@pytest.mark.long
@pytest.mark.seconds(600)
def test_lost_nodes(cluster):
    c = begin(3)
    holder = kept_holder(c)
    c.sandbox("fencing", "17")      # longer than an address may be nowhere without it

    # The answer to this notify is not acknowledged for as long, so TCP seldom repeats it
    move(c, IPV4, 1)
    busy = Holder(c, IPV4, has_file=False)
    busy.watch("watched")
    move(c, IPV4, 2)
    expect_throughout(PROOF_S, lambda: not holder.is_ended())
    rival = Holder(c, c.address(1), has_file=False)
    c.kill(2)
    assert rival.smb.open("watched\\new", smb3.SHARE_ALL)[0] == OK
    c.wait("it is repeated", lambda: "backoff:" in c.sh(1, f"ss -Htni dport :{busy.port}"), 10, 0.5)
    c.wait("another node has the address", lambda: (row(c, 3, IPV4).get("node") or {}).get("name") in (
        c.name(1), c.name(3)), 90, 0.5)
    c.sandbox("fencing", "0")
    c.sandbox("wait", "node2", "--boots", "2", "--timeout", "200", timeout=220)
    wait_keeping(c, IPV4)
    move(c, IPV4, 2)
    expect_throughout(PROOF_S, lambda: not holder.is_ended())
    assert holder.works() and holder.has_lock(3) and holder.server() == busy.server() == [1]
    c.kill(1, hold=True)
    expect_reset(c, holder, "that node has stopped, or is lost")


@pytest.mark.long
@pytest.mark.seconds(900)
def test_reset_in_doubt(cluster):
    c = begin(2)
    before = [network(c, k).count("\n") - 2 for k in (1, 2)]

    holder = kept_holder(c)
    move(c, IPV4, 1)
    with sources_filtered(c, 1, IPV4):
        move(c, IPV4, 2)
        expect_reset(c, holder, "no answer from the client")

    holder = kept_holder(c)
    expect_throughout(PROOF_S, lambda: not holder.is_ended())
    c.sh(2, f"mount --bind /usr/bin/false {FORWARDER} && kill $(pgrep -x cotdb-forward)")
    c.wait("its smbd ends", lambda: holder.is_ended() and not holder.has_lock(2), 20, 0.5)
    c.sh(2, f"umount {FORWARDER}")

    holder = kept_holder(c)
    c.stop_resource("p_ip1")
    expect_reset(c, holder, "no node has taken the address")
    c.start_resource("p_ip1", wait=True)

    # The client has lost its connection, and makes another from the same port
    holder = kept_holder(c)
    holder.smb.socket.setsockopt(socket.IPPROTO_TCP, 19, 1)     # TCP_REPAIR: it closes without a packet
    holder.smb.socket.close()
    again = socket_outside(c)
    again.bind(("", holder.port))
    assert Holder(c, IPV4, again).works()
    c.wait("the old smbd has ended", lambda: holder.server() == [2] and not holder.has_lock(2), 30, 0.5)

    # Its client is on the node that gets the address
    move(c, IPV4, 1)
    with c.start(2, f"exec smbclient -s /dev/null -U {smbd.CREDENTIALS} //{IPV4}/{smbd.SHARE}"):
        c.wait("it is connected", lambda: c.sh(1, "ss -Htn state established dst 10.77.0.2 sport :445"), 20, 0.2)
        c.wait("smbd has reported it", lambda: "10.77.0.2:" in c.sh(2, f"ctdb gettickles {IPV4}"), 20, 0.2)
        move(c, IPV4, 2)
        c.wait("an event says why", lambda: any("the client runs on" in text for text in resets(c, 2)), 20, 0.5)

    holder = kept_holder(c)
    expect_throughout(PROOF_S, lambda: not holder.is_ended())
    with sources_filtered(c, 1, IPV4):      # so smbd's FIN does not arrive
        c.standby(1, wait=True)
        c.wait("the idle client is reset", holder.is_ended, 20)
    assert tables(c, 1) == [] and not row(c, 2, IPV4)["move_keeps"]
    c.wait("an event says why", lambda: any("has stopped" in text for text in resets(c, 2)), 20, 0.5)
    c.online(1, wait=True)

    holder = kept_holder(c)
    c.set_parameter("p_cotdb", "keep_connections", "false", wait=True)
    c.wait("the idle client is reset", holder.is_ended, 20)
    assert [network(c, k).count("\n") for k in (1, 2)] == before
    holder = Holder(c, IPV4)
    move(c, IPV4, 1)
    c.wait("without the parameter a move resets", holder.is_ended, 20)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_faults_of_the_old_node(cluster):
    c = begin(2, "--param", "share_fault_delay=12s")
    holder = Holder(c, IPV4)
    configure(c, 1, "vfs objects = absent")
    c.wait("a node that admits nobody loses its address", lambda: where(c, IPV4) == [2], 60, 1)
    expect_throughout(15, lambda: not holder.is_ended())
    assert holder.works() and holder.has_lock(2) and resets(c, 1) == []

    configure(c, 1, "")
    c.sh(1, "install -d -o smbuser /clusterfs/data/docs")
    for k in 1, 2:
        c.sh(k, test_serving.MOUNT)
        test_serving.configure(c, k, test_serving.ONLY_DOCS_COUNTS + test_serving.SHARES)
    test_serving.wait_state(c, "ok", 1, 2)
    assert holder.works()
    test_serving.signal(c, "KILL", 1)
    expect_reset(c, holder, "/run/data has failed")
