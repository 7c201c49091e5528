# SPDX-License-Identifier: GPL-3.0-or-later
"""keep_connections beside the host's firewall: the commands of doc/service-addresses.md and of `cotdb check`, typed."""
import json
import shlex
import sys

import pytest

from fix_claims import tries
from harness import SOURCE
from keeping import IPV4, PROOF_S, Holder, begin, move, resets, tables
from test_admission import expect_throughout
import build
import smb3

sys.path += [SOURCE + "/tests/system/docs", SOURCE + "/tests/system/vm"]
import page     # noqa: E402
import qemu     # noqa: E402

pytestmark = [pytest.mark.long, pytest.mark.seconds(600)]

[SAVE], [UFW_LINE], [IPTABLES_RULE, NFT_RULE] = page.blocks(
    page.sections("doc/service-addresses.md")["The firewall with kept connections"])
DEBIAN, FEDORA = "/etc/nftables.conf", "/etc/sysconfig/nftables.conf"
SITE = "nft 'table inet site { chain input { type filter hook input priority 0; tcp dport 2224 drop; }; }'"
HANG_S = 5


def findings(c, k, rule="firewall-saved"):
    found = json.loads(c.run(k, "cotdb check --json", 120).stdout)["findings"]
    return [one for one in found if one["rule"] == rule]


def files_found(c, k=1):
    return sorted(one["text"].rpartition(": ")[2] for one in findings(c, k))


def command_of(finding):
    return finding["cure"].partition(": ")[2]


def write(c, path, text):
    c.sh(1, f"mkdir -p $(dirname {shlex.quote(path)}) && printf %s {shlex.quote(text)} >{shlex.quote(path)}")


def restart_works(c, k, path=DEBIAN):
    """What nftables.service does. Returns whether the site's rules are back."""
    c.sh(k, "nft flush ruleset")
    is_loaded = c.run(k, f"cd / && nft -f {path}").returncode == 0
    assert is_loaded == ("tcp dport 2224 drop" in c.sh(k, "nft list ruleset"))
    return is_loaded


@tries("check/firewall-saved", "sed -i", "nft --check")
def test_saved_firewall(cluster):
    c = begin(2)
    holder = Holder(c, IPV4)
    move(c, IPV4, 2)
    for k in 1, 2:
        c.sh(k, f"{SITE}; {SAVE}")
        assert c.sh(k, f"nft -f {DEBIAN} && nft list ruleset").count("tcp dport 2224 drop") == 1    # Debian's reload
        assert len(tables(c, k)) == 2 and restart_works(c, k)
    assert findings(c, 1) == []
    right = c.sh(2, f"cat {DEBIAN}")

    c.sh(2, f"nft list ruleset >{DEBIAN}")
    assert not restart_works(c, 2) and files_found(c, 2) == [DEBIAN]
    c.set_attribute("touched", "1", 2)      # after a change of the CIB, the daemons check at once
    finding, = c.wait("node1 reports it, too", lambda: findings(c, 1), 150, 1)
    assert finding["node"] == c.name(2) and finding["text"].endswith(f"on {c.name(2)}: {DEBIAN}")
    assert "[firewall-saved]" in c.run(1, "cotdb health").stdout
    c.sh(2, command_of(finding))
    assert "flush ruleset\n" + c.sh(2, f"cat {DEBIAN}") == right and restart_works(c, 2) and findings(c, 2) == []
    assert holder.works() and holder.has_lock(2)

    # Without cotdb-forward, the file can still fail at a boot, while its interface is missing
    c.sh(2, f"nft list ruleset >{DEBIAN}")
    c.set_parameter("p_cotdb", "keep_connections", "false", wait=True)
    c.wait("cotdb's tables are gone", lambda: not tables(c, 2), 30, 0.5)
    finding, = findings(c, 2)
    c.sh(2, command_of(finding))
    assert "tcp dport 2224 drop" in c.sh(2, f"unshare --net sh -c 'nft -f {DEBIAN} && nft list ruleset'")


@tries("check/firewall-unchecked")
def test_includes(cluster):
    """nft is the judge: check finds the saved file if, and only if, nft reads it"""
    c = begin(2)
    saved = "/etc/nft d/saved.nft"
    c.sh(1, f"{SITE}; mkdir '/etc/nft d' '/etc/nft d/directory.nft'; nft list ruleset >'{saved}'")
    c.sh(1, f"cp '{saved}' '/etc/nft d/.hidden'")
    write(c, "/etc/between.nft", 'include "nft d/saved.nft"\n')
    for text, is_read in [(f'include "{saved}"\n', True),
                          ('include "/etc/nft d/*.nft"\n', True),
                          ('include "nft ?/[r-t]aved.nft"\n', True),
                          ('include "./etc/nft d/saved.nft"\n', True),
                          ('define a = "#"; include \\\n\t"between.nft"\n', True),
                          (f'# include "{saved}"\n', False),
                          ('include "/etc/nft d/*hidden"\ninclude "/nowhere/*"\n', False),
                          ('table inet cotdb_site { comment "table inet cotdb_1 {"; }\n', False)]:
        write(c, DEBIAN, text)
        judged = c.run(1, f"cd / && nft --check -f {DEBIAN}")
        assert (judged.returncode != 0, "saved.nft:" in judged.stderr) == (is_read, is_read), text + judged.stderr
        assert [path.replace("/./", "/") for path in files_found(c)] == [saved] * is_read, text

    # The fix keeps a link, and the file's mode
    c.sh(1, f"rm {DEBIAN}; chmod 600 '{saved}'; ln -s saved.nft \"/etc/nft d/it's\"")
    write(c, FEDORA, 'include "/etc/nft d/it*"\n')
    c.sh(1, command_of(*findings(c, 1)))
    assert findings(c, 1) == [] and restart_works(c, 1, FEDORA)
    assert c.sh(1, f"stat -c %a '{saved}'; readlink '/etc/nft d/'it*").split() == ["600", "saved.nft"]

    # sed would delete the site's rules along with a table on one line
    name = tables(c, 1)[0]
    write(c, FEDORA, name + ' { flags owner; }\ninclude "nft d/saved.nft"\n')
    finding, = findings(c, 1)
    assert finding["cure"].startswith("delete each block") and not restart_works(c, 1, FEDORA)
    c.sh(1, f"sed -i 1d {FEDORA}")
    assert findings(c, 1) == [] and restart_works(c, 1, FEDORA)

    c.sh(1, "mkfifo '/etc/nft d/fifo.nft'")
    write(c, FEDORA, 'include "nft d/*.nft"\n')
    finding, = findings(c, 1, "firewall-unchecked")
    assert finding["text"].endswith("fifo.nft: not a regular file")
    c.sh(1, "rm '/etc/nft d/fifo.nft'")
    assert findings(c, 1, "firewall-unchecked") == []


def ufw(c):
    """Debian's, in this node only. Returns the commands that turn it on, and that add the page's rule."""
    build.packages("apt")
    root = qemu.programs(["ufw"])
    c.sh(1, f"cp -r {root}/etc {root}/usr / && cp /usr/share/ufw/ufw.conf /usr/share/ufw/iptables/*.rules /etc/ufw")
    allow = "".join(f"ufw allow from {source}; " for source in (c.address(2), "any to any port 445 proto tcp"))
    return (f"set -e; {allow} ufw --force enable",
            f"sed -i '/^# End required lines/a {UFW_LINE}' /etc/ufw/before.rules && ufw reload")


def iptables(c):
    return ("iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT && "
            "iptables -A INPUT -p tcp -m addrtype ! --dst-type LOCAL -j DROP", IPTABLES_RULE)


def nft(c):
    return ("nft 'table inet filter { chain input { type filter hook input priority 0; "
            "ct state established,related accept; meta l4proto tcp fib daddr type != local drop; }; }'", NFT_RULE)


def echo_is_answered(holder):
    holder.smb.socket.settimeout(HANG_S)
    try:
        return holder.smb.call(0x0D, b"\4\0\0\0") == 0
    except TimeoutError:
        return False


@pytest.mark.parametrize("firewall", [ufw, iptables, nft], ids=lambda one: one.__name__)
def test_connection_tracking_forgets(cluster, firewall):
    build.packages("conntrack")
    c = begin(2, "--writable-usr")
    turn_on, add_rule = firewall(c)
    c.sh(1, turn_on, 120)
    without, with_rule = Holder(c, IPV4), Holder(c, IPV4)
    move(c, IPV4, 2)
    # The probes of the proof would make the connections known again
    expect_throughout(PROOF_S, lambda: not without.is_ended())
    assert without.works() and with_rule.works()

    c.sh(1, "conntrack -F")
    assert not echo_is_answered(without) and without.server() == [1] and resets(c, 1) == []

    c.sh(1, add_rule, 120)
    c.sh(1, "conntrack -F")
    assert echo_is_answered(with_rule) and with_rule.works() and with_rule.has_lock(2)
    c.wait("the hanging connection goes on", without.is_ended, 30)      # that is, its answer can be read
    assert smb3.HEADER.unpack_from(without.smb.receive(int.from_bytes(without.smb.receive(4), "big")))[3] == 0


def test_connection_recovers_without_the_rule(cluster):
    build.packages("conntrack")
    c = begin(2)
    c.sh(1, iptables(c)[0])
    holder = Holder(c, IPV4)
    move(c, IPV4, 2)
    expect_throughout(PROOF_S, lambda: not holder.is_ended())
    c.sh(1, "conntrack -F")
    assert holder.works() and holder.has_lock(2)    # within the client's timeout of 60 s
