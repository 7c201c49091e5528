# SPDX-License-Identifier: GPL-3.0-or-later
"""link.py: interfaces whose cable can be pulled, and where the addresses on them are."""
import json
import re


def plug(name):
    """The command that makes an interface; it has a link while NAME-cable is up."""
    return f"ip link add {name} up type veth peer name {name}-cable && ip link set {name}-cable up"


def migrate(c, public_addresses, more=""):
    """From a ctdbd with these addresses, as doc/migration.md says. more: for crmsh, before anything has an address"""
    c.sh(1, f"""set -e; mkdir -p /tmp/old/events/legacy; cd /tmp/old; cp /etc/ctdb/nodes .
printf '[cluster]\\ncluster lock = /run/clusterfs/.lock\\n[logging]\\nlocation = file:/var/log/cotdb.log\\n' >ctdb.conf
cat >public_addresses <<'END'\n{public_addresses}\nEND
for s in 10.interface 50.samba; do install -m 755 /dev/null events/legacy/$s.script; done
cotdb migrate --config=/tmp/old >/tmp/pacemaker.sh
sh /tmp/pacemaker.sh
crm configure load update - <<'END'\n{more}\nEND
crm resource start c_smbd""", timeout=200)
    c.wait_active()
    c.wait("smbd runs everywhere",
           lambda: c.run(1, "attrd_updater --query --all --name smbd-p_smbd").stdout.count('value="1"') == c.n, 60, 0.5)


def where(c, address):
    return [k for k in range(1, c.n + 1) if c.sh(k, f"ip -o address show to {address}")]


def wait_on(c, what, addresses, *nodes):
    """Until each of the addresses is on one of the nodes, and on no other"""
    c.wait(what, lambda: all(where(c, a) in [[k] for k in nodes] for a in addresses), 30, 0.2)


def kept_off(c, k, asked=None):
    """The resources for which the CIB has node k's attribute; None if the CIB cannot be read"""
    path = f"//node_state[@uname='{c.name(k)}']"
    state = c.run(asked or k, f'cibadmin --query --xpath "{path}"')
    if state.returncode:
        return None
    return sorted(re.findall(r'name="cotdb-link-([^"]*)" value="down"', state.stdout))


def no_link(c, k, address):
    """{name of a node: interface} by `cotdb addresses` of node k"""
    rows = json.loads(c.sh(k, "cotdb addresses --output-as=json"))["addresses"]
    return {n["name"]: n["interface"] for row in rows if row["address"] == address for n in row["no_link_on"]}


class Watch:
    """What the kernel of a node reports about its addresses from now on"""

    def __init__(self, c, k):
        self.file = c.host_run(k) + "/seen"
        c.sh(k, "TZ=UTC setsid ip -ts -o monitor address >/run/seen 2>&1 </dev/null &")
        probe = "ip address add 127.0.0.9/32 dev lo && ip address del 127.0.0.9/32 dev lo"
        c.wait(f"node{k} is watched", lambda: c.sh(k, probe) == "" and "127.0.0.9" in self.text(), 10)
        self.begin = 0

    def text(self):
        with open(self.file, errors="replace") as f:
            return f.read()

    def forget(self):
        self.begin = len(self.text())

    def events(self, address):
        """[(time in ISO 8601's form, whether it was added)]"""
        lines = [line for line in self.text()[self.begin:].splitlines() if f" {address}/" in line]
        return [(line[1:line.index("]")], "Deleted" not in line) for line in lines]
