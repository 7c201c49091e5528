# SPDX-License-Identifier: GPL-3.0-or-later
"""Where Samba's programs use a node's own databases instead of the cluster's, cotdb does not rely on them."""
import json
import re

import pytest

from directory import ADMINISTRATOR, REALM, Directory


def own_account_make(c, name):
    """Node 1 joins by itself, with /run/own.conf"""
    c.sh(1, f"sed '/clustering/d; s/netbios name.*/netbios name = {name}/' /etc/samba/smb.conf >/run/own.conf")
    join = f"net ads join -s /run/own.conf -U {ADMINISTRATOR} --no-dns-updates"
    c.wait("node1 joins the domain", lambda: c.run(1, join).returncode == 0, 30, 1)


@pytest.mark.long
def test_testjoin():
    """The fault in doc/samba-faults.md"""
    with Directory(1) as c:
        own_account_make(c, "CLUSTER")
        has_fault = c.sh(1, "net --version").split()[1].startswith("4.17.")
        assert (c.run(1, "net ads testjoin --no-pass").returncode == 0) == has_fault
        assert "Failed to set machine account" in c.output(1, "net ads testjoin -P 2>&1", [1])
        c.join()
        c.sh(1, "net ads testjoin -P")


@pytest.mark.long
def test_addresses_on_a_node_with_its_own_account():
    """Such as one that only votes. Its own name must not get the service addresses."""
    with Directory(1) as c:
        own_account_make(c, "VOTER")
        c.sh(1, "cp /run/own.conf /etc/samba/smb.conf")
        dns = json.loads(c.sh(1, "cotdb addresses remove 10.77.0.202 --yes --json", 200))["dns"]
        assert (dns["state"], dns["name"]) == ("unknown", None)
        assert c.fails(1, f"getent hosts voter.{REALM}") and c.sh(1, f"getent hosts dc.{REALM}")


def test_registry_before_clustering(cluster):
    def registry_and_findings(lines):
        c.sh(1, f"(printf '[global]\\n{lines}\\n'; cat /run/rest) >/etc/samba/smb.conf")
        found = json.loads(c.run(1, "cotdb check --json").stdout)["findings"]
        return c.sh(1, "net conf getparm global 'server string'").strip(), \
            [one["cure"] for one in found if one["rule"] == "local-database"]

    c = cluster(1, "--samba", "--token", "3000")
    c.sh(1, """set -e; cp /etc/samba/smb.conf /run/rest; net conf setparm global 'server string' shared
        net conf setparm global 'server string' local -s /dev/null
        net conf setparm global clustering yes -s /dev/null""")
    for lines in "include = registry", "clustering = yes\\nconfig backend = registry":
        registry, fixes = registry_and_findings(lines)
        assert registry == "local" and len(fixes) == 1
    assert registry_and_findings("\\n".join(re.findall("'([a-z]+ = [a-z]+)'", fixes[0]))) == ("shared", [])
