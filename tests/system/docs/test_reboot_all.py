# SPDX-License-Identifier: GPL-3.0-or-later
"""Types "Update and reboot all nodes" of doc/upgrades.md, with and without a new Samba, while clients are at work."""
import concurrent.futures

import pytest

from typist import HOSTS, Admin, Samba, page, smbd
from harness import say
from keeping import OPTIONS, Holder, kept_on, wait_keeping
from link import where
from operating import cotdb, spread
from other_version import expect_updated, install_build, version
from smb2 import OK

HEADING = "Update and reboot all nodes"


class Site(Admin):
    """The sandbox's own file server under the page's names, and an apt that offers a new Samba or none"""

    def __init__(self, offers_samba):
        Samba.__init__(self, len(HOSTS), "--names", ",".join(HOSTS), "--writable-usr", *OPTIONS)
        self.task, self.has_pcs = HEADING, False
        self.outdated = {1, 2, 3} if offers_samba else set()

    def type(self, host, command):
        k, action = HOSTS.index(host) + 1, command.removeprefix("apt update").removeprefix(" && ")
        if command.startswith("cotdb "):
            return super().type(host, command)
        say(f"{host}# {command}    (in the sandbox's way)")
        if action == "reboot":
            self.sandbox("stop", host)
            self.switch_on(host)
        elif action in ("apt install samba", "apt upgrade") and k in self.outdated:
            install_build(self, k)
            self.outdated.remove(k)
        else:
            assert action in ("", "apt list --upgradable samba", "apt upgrade")
        return "samba" if k in self.outdated else ""


def empty_with_clients(c, k, command):
    """Each address of the node has an idle client, and one that closes its file only when that has gone"""
    addresses = [address for address in smbd.ADDRESSES if where(c, address) == [k]]
    wait_keeping(c, *addresses)
    idle, working = ([Holder(c, address, has_file=has_file) for address in addresses] for has_file in (False, True))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        typed = pool.submit(c.type, c.name(k), command)
        try:
            c.wait("the idle clients are let go", lambda: all(client.is_ended() for client in idle), 60)
            for address, client in zip(addresses, working):
                assert where(c, address) != [k] and not typed.done()
                assert client.works() and client.has_lock(k % c.n + 1)
        finally:
            closed = [client.smb.close(client.file) for client in working]
        assert "by force" not in typed.result() and set(closed) <= {OK}
    c.wait("no client is left", lambda: all(client.is_ended() for client in working) and
           not any(f"node{k}" in kept_on(c, k, address) for address in addresses), 20)
    return len(working)


@pytest.mark.long
@pytest.mark.seconds(900)
@pytest.mark.parametrize("offers_samba", [False, True], ids=["same-samba", "new-samba"])
def test_procedure(cluster, offers_samba):
    question, for_samba, for_each, at_last = ([page.PROMPT.fullmatch(line).groups() for line in block]
                                              for block in page.blocks(page.sections("doc/upgrades.md")[HEADING]))
    c = Site(offers_samba).__enter__()
    old, n_waited_for = version(c, 1), 0
    if "samba" in [c.type(*line) for line in question][-1]:
        for line in for_samba:
            c.type(*line)
    for k, host in enumerate(HOSTS, 1):
        direct = Holder(c, c.address(k), has_file=False)
        n_waited_for += empty_with_clients(c, k, for_each[0][1])
        assert direct.smb.echo() == OK
        for _, command in for_each[1:]:
            c.type(host, command)
        assert direct.is_ended() and cotdb(c, k, "addresses")["staying_empty"] == []
    for line in at_last:
        c.type(*line)
    assert n_waited_for >= len(smbd.ADDRESSES) and max(spread(c)) == 1
    assert [(c.boots(k), version(c, k) != old) for k in (1, 2, 3)] == [(2, offers_samba)] * 3
    assert all(Holder(c, address).works() for address in smbd.ADDRESSES)
    expect_updated(c, 1, 2, 3)
