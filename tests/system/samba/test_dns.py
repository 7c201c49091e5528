# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb addresses add` and `remove` keep the cluster's name in the DNS of Samba's domain controller."""
import ipaddress, json, re

import pytest

from directory import ADDRESS, ADMINISTRATOR, REALM, Directory
from smb import smbd

pytestmark = pytest.mark.long
ZONE, NEW, NEW_6, FOREIGN = REALM.lower(), "10.77.0.211", "fd77::211", "192.0.2.7"


def dns(c, action, name, *record):
    """As the domain's administrator, by RPC"""
    done = c.client("samba-tool", "dns", action, ADDRESS, ZONE, name, *record, "-s", c.conf, "-U", ADMINISTRATOR)
    assert done.returncode == 0 or (action == "query" and "does not exist" in done.stdout), done.stdout
    return done.stdout


def records(c):
    return {str(ipaddress.ip_address(value)) if kind != "TXT" else kind
            for kind, value in re.findall(r"^ +(A|AAAA|TXT): (\S+)", dns(c, "query", "cluster", "ALL"), re.M)}


def addresses(c, words):
    return json.loads(c.sh(1, f"cotdb addresses {words} --yes --json", 200))["dns"]


@pytest.mark.seconds(600)
def test_dns():
    with Directory(2) as c:
        c.join()
        c.start_samba()
        first = set(smbd.ADDRESSES)

        # The answer of a wildcard is no record of the name
        dns(c, "add", "*", "A", "192.0.2.99")
        said = c.sh(1, f"cotdb addresses add {NEW} --dry-run")
        assert re.search(rf"Then add .*{NEW} to cluster\.{ZONE} in DNS", said), said
        assert records(c) == set()
        assert addresses(c, f"add {NEW}")["state"] == "same"
        assert records(c) == first | {NEW}
        dns(c, "delete", "*", "A", "192.0.2.99")

        # An address that the admin has taken out stays out
        dns(c, "delete", "cluster", "A", smbd.ADDRESSES[1])
        assert addresses(c, "add 10.77.0.212")["state"] == addresses(c, "remove 10.77.0.212")["state"] == "same"
        assert records(c) == {smbd.ADDRESSES[0], NEW}
        c.sh(1, f"net ads dns register cluster.{ZONE} {' '.join(first)} {NEW} -P")

        dns(c, "add", "cluster", "A", FOREIGN)
        assert addresses(c, f"add {NEW_6}/64 --interface eth0")["foreign"] == [FOREIGN]
        assert records(c) == first | {NEW, NEW_6, FOREIGN}
        assert addresses(c, f"remove {NEW_6} --dry-run")["stale"] == [NEW_6]
        assert c.fails(1, f"cotdb addresses remove {NEW_6} </dev/null")      # not confirmed
        assert NEW_6 in records(c)
        assert addresses(c, f"remove {NEW_6}")["state"] == "same"
        assert records(c) == first | {NEW, FOREIGN}
        dns(c, "delete", "cluster", "A", FOREIGN)

        # net would delete a record of another type
        dns(c, "add", "cluster", "TXT", "kept")
        assert f"own tools to remove {NEW} from" in c.sh(1, f"cotdb addresses remove {NEW} --yes", 200)
        assert records(c) == first | {NEW, "TXT"}
        dns(c, "delete", "cluster", "TXT", "kept")
        dns(c, "delete", "cluster", "A", NEW)

        c.cut_controller()
        silent = addresses(c, f"add {NEW}")
        c.cut_controller(False)
        assert silent["state"] == "unknown" and records(c) == first
        c.sh(1, silent["command"])
        assert records(c) == first | {NEW}

        assert addresses(c, f"remove {NEW} {' '.join(first)}")["state"] == "same"
        assert records(c) == set()

        # A new machine account may not change the records of the old one
        assert addresses(c, f"add {NEW}")["state"] == "same"
        c.sh(1, f"net ads leave -U {ADMINISTRATOR}")
        c.join()
        refused = addresses(c, f"add {smbd.ADDRESSES[0]}")
        assert (refused["state"], refused["missing"]) == ("differs", smbd.ADDRESSES[:1])
        c.sh(1, refused["command"].replace(" -P", f" -U {ADMINISTRATOR}"))
        assert records(c) == {NEW, smbd.ADDRESSES[0]}
