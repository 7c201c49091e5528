# SPDX-License-Identifier: GPL-3.0-or-later
"""A move keeps a client that is busy on a slow link, and still resets it if the network does not let it stay."""
import os
import re

import pytest

from keeping import IPV4, Holder, begin, kept_on, move, resets, sources_filtered
from slow_link import SlowLink
from test_admission import expect_throughout

MB = 10**6
IN_FLIGHT = 100_000     # more bytes than the distant clients' link and its queue hold
DISTANT_PROOF_S = 10    # FORWARD_PROOF_MS and FORWARD_DISTANCE_MS, and the time until an event reports a failure


def test_upload_with_one_long_write(cluster):
    c = begin(2)
    link = SlowLink(c, "2mbit")
    with link.transfer("put", "up", 3 * MB) as upload:
        move(c, IPV4, 2)
        expect_throughout(5, lambda: upload.poll() is None)
        assert upload.wait(60) == 0
    assert link.is_whole("up") and resets(c, 1) == []


@pytest.mark.long
@pytest.mark.seconds(600)
def test_lost_packet_behind_a_long_queue(cluster):
    """Its retransmission waits in the router for seconds, and meanwhile only later packets arrive."""
    c = begin(2)
    link = SlowLink(c, "1mbit", queue_ms=6000)
    with link.transfer("put", "up", 30 * MB) as upload:
        c.wait("the queue is long", lambda: link.queued_s() > 3.5, 40, 0.5)
        c.sandbox("client", "nft", "add table bridge loss { chain in { type filter hook postrouting priority 0; "
                  "oifname v2 ip saddr 10.78.0.2 limit rate 1/hour burst 1 packets drop; }; }")
        move(c, IPV4, 2)
        expect_throughout(DISTANT_PROOF_S, lambda: upload.poll() is None)
    assert resets(c, 1) == []


@pytest.mark.long
@pytest.mark.seconds(3000)
def test_distant_clients_that_lose_packets(cluster):
    """MOVES in the environment makes it longer. The address leaves the clients' node for either of two others."""
    c, moves = begin(3), int(os.environ.get("MOVES", 6))
    link = SlowLink(c, "1mbit", queue_ms=300)
    with link.long_and_lossy(300, 0.01):
        idle, size = Holder(c, IPV4, link.sockets.pop()), 4 * MB * moves
        assert float(re.search(r" minrtt:([0-9.]+)", c.sh(1, f"ss -Htni dport :{idle.port}"))[1]) > 295
        with link.transfer("put", "up", size) as upload, link.transfer("get", "down", size) as download:
            for number in range(moves):
                move(c, IPV4, (2, 3, 2, 1, 3)[number % 5])
                before = link.carried()
                expect_throughout(DISTANT_PROOF_S, lambda: upload.poll() is None and download.poll() is None)
                assert resets(c, 1) == [], number
                c.wait("both transfers go on",
                       lambda: all(now - then > IN_FLIGHT for now, then in zip(link.carried(), before)), 20, 0.5)
            assert idle.works() and kept_on(c, 1, IPV4) == {"node1": 3}


@pytest.mark.long
@pytest.mark.seconds(600)
def test_either_direction_is_cut(cluster):
    """The router's queue still delivers packets for two seconds after the move."""
    c = begin(2)
    link = SlowLink(c, "1mbit", queue_ms=2000)
    for verb in "put", "get":
        for k, source in (1, IPV4), (2, "10.78.0.2"):
            move(c, IPV4, 1)
            before = len(resets(c, 1))
            with link.transfer(verb, f"{verb}-{k}", 30 * MB) as client:
                expect_throughout(4, lambda: client.poll() is None)     # the queue fills
                with sources_filtered(c, k, source):
                    move(c, IPV4, 2)
                    c.wait(f"the {verb} is reset", lambda: client.poll() is not None, 20)
            c.wait("an event says why", lambda: len(resets(c, 1)) > before, 10, 0.5)
            assert "no answer from the client" in resets(c, 1)[-1]
