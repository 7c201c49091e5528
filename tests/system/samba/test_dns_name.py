# SPDX-License-Identifier: GPL-3.0-or-later
"""The name that setup has entered in the domain's DNS outlasts the zone's scavenging, what an admin has made of it is
left alone, and health reports a name that is gone."""
import itertools

import pytest

from directory import ADDRESS, ADMINISTRATOR
from domain_faults import ZONE, age_name, delete_name, make_name_static, name_ages, scavenge
from fix_claims import tries
from link import kept_off, where
from setting_up import SETUP, answer, prepare_by_hand, smbd, wait_problems
from test_dns import FOREIGN, dns
from test_serving import facts
from test_setup_domain import BARE, JOIN, BeforeSetup, credentials

pytestmark = pytest.mark.long
NAME, FRESH = "files", dict.fromkeys(smbd.ADDRESSES, 0)
SETTING = "global 'cotdb:dns name'"
CHANGES = itertools.count()


def look(c):
    """A change of the configuration stands in for the hour after which the nodes look at the name's age"""
    def digest(now):
        return now["digests"]["globals"].get("test:change")

    def has_looked(k):
        now = facts(c, k)
        return (digest(now) != before and now["dns_name"]["outdated_ms"] is None and
                now["dns_name"]["age_ms"] < now["config"]["age_ms"])

    before = digest(facts(c, 1))
    c.sh(1, f"net conf setparm global test:change {next(CHANGES)}")
    c.wait("both nodes have looked", lambda: all(map(has_looked, c.nodes)), 90, 1)


def wait_name(c, name=NAME):
    c.wait("the name has the service addresses", lambda: name_ages(c, name) == FRESH, 120, 3)
    wait_problems(c, 2, seconds=90)


@pytest.mark.seconds(1500)
@tries("health/dns-name")
def test_name_is_renewed():
    with BeforeSetup(2, *BARE) as c:
        c.sandbox("client", "samba-tool", "dns", "zoneoptions", ADDRESS, ZONE, "--aging=1", "-s", c.conf,
                  "-U", ADMINISTRATOR)
        credentials(c)
        prepare_by_hand(c, f"{SETUP} {JOIN}")
        assert answer(c, 1, f"{SETUP} {JOIN} --yes")["health"]["status"] == "ok"
        places = [where(c, one) for one in smbd.ADDRESSES]

        age_name(c, 15, NAME)
        look(c)
        assert [facts(c, k)["dns_name"]["state"] for k in c.nodes] == ["renewed", "ok"]
        assert scavenge(c, NAME) == FRESH

        # As after a holiday in which the cluster was off. Nothing prompts the nodes here.
        age_name(c, 15, NAME)
        assert scavenge(c, NAME) == {}
        wait_name(c)

        # An address that the admin has taken out stays out
        dns(c, "delete", NAME, "A", smbd.ADDRESSES[1])
        age_name(c, 2, NAME)
        look(c)
        assert name_ages(c, NAME) == {smbd.ADDRESSES[0]: 0}

        # net would make the admin's record a dynamic one
        dns(c, "add", NAME, "A", FOREIGN)
        age_name(c, 2, NAME)
        look(c)
        assert "make all its records static" in wait_problems(c, 2, "dns-name")["dns-name"]["advice"]
        assert name_ages(c, NAME) == {smbd.ADDRESSES[0]: 2, FOREIGN: None}
        make_name_static(c, NAME)
        wait_problems(c, 2, seconds=90)
        dns(c, "delete", NAME, "A", FOREIGN)
        look(c)
        assert name_ages(c, NAME) == {smbd.ADDRESSES[0]: None}

        # A name that cotdb has not registered is only tested
        c.sh(1, f"net conf delparm {SETTING}")
        delete_name(c, NAME)
        look(c)
        problem = wait_problems(c, 2, "dns-name")["dns-name"]
        assert problem["detail"] == f"{NAME}.{ZONE} has no address in DNS" and name_ages(c, NAME) == {}
        c.sh(2, problem["command"])
        wait_name(c)
        age_name(c, 2, NAME)
        look(c)
        assert set(name_ages(c, NAME).values()) == {2}

        # That is how release 0.5 has left it
        assert answer(c, 1, "cotdb setup --yes")["plan"] == [f"renew {NAME}.{ZONE} in DNS from now on"]
        wait_name(c)
        assert kept_off(c, 1) == kept_off(c, 2) == [] and [where(c, one) for one in smbd.ADDRESSES] == places

        # The other node takes the duty over
        c.standby(1, wait=True)
        delete_name(c, NAME)
        c.sh(2, "net conf delparm global test:change")
        c.wait("node2 registers the name", lambda: name_ages(c, NAME) == FRESH, 120, 3)
        c.online(1, wait=True)

        if "dns hostname =" in c.sh(1, "testparm -sv 2>/dev/null"):     # from Samba 4.21 on
            c.sh(1, f"cotdb wait-serving && net conf setparm global 'dns hostname' data.{ZONE}", 200)
            assert f"data.{ZONE}" in wait_problems(c, 2, "dns-name", seconds=90)["dns-name"]["detail"]
            answer(c, 1, "cotdb setup --yes")
            wait_name(c, "data")
            assert answer(c, 1, "cotdb addresses add 10.77.0.211 --yes")["dns"]["name"] == f"data.{ZONE}"
