# SPDX-License-Identifier: GPL-3.0-or-later
"""After a plain `cotdb setup`, no secret can be read between the nodes. It refuses a corosync that does not encrypt."""
import re

import pytest

from setting_up import SETUP, answer, base, begin, expect_no_finding, expect_serves, health_problems, \
    killed_after_one_change, prepare_by_hand, refuses, smbd, user_add
from wire import shows_hash, traffic

CONF = "/etc/corosync/corosync.conf"
REFUSAL = "corosync does not encrypt.*"


def shows_signing_key(c):
    """Whether smbstatus on node1 makes node2 send the key of a live session so that it can be read. With that option,
    smbclient prints its keys (cli_session_dump_keys() in source3/libsmb/cliconnect.c)."""
    client = c.start(2, f"smbclient -s /dev/null -U {smbd.CREDENTIALS} --option='debug encryption=yes' "
                        "//10.77.0.2/projects")
    packets = traffic(c, 1, lambda: c.wait("node1 lists the session",
                                           lambda: smbd.USER in c.sh(1, "smbstatus --processes"), 10))
    said = client.communicate("exit\n", timeout=30)[0]
    print(said)
    return bytes.fromhex(re.search(r"Signing Key +\[0000\]((?: +[0-9A-F]{2}){16})", said)[1]) in packets


def refusal_follow(c):
    refuses(c, SETUP, REFUSAL + "corosync-keygen.*corosync-cfgtool -R.*--plain-corosync")
    fix = " ".join(answer(c, 1, SETUP + " --dry-run", 1)["problems"])
    for k in 1, 2:
        for name, value in re.findall(r"(crypto_\w+): (\w+)", fix):
            c.sh(k, f"sed -i 's/{name}:.*/{name}: {value}/' {CONF}")
    c.sh(1, "corosync-cfgtool -R")


def test_nothing_leaks(cluster):
    c = begin(cluster, 2, "--no-crypto")
    refusal_follow(c)
    prepare_by_hand(c)
    answer(c, 1, SETUP + " --yes")
    user_add(c)
    expect_no_finding(c, 1)
    assert (shows_signing_key(c), shows_hash(c, smbd.USER)) == (False, False)

    c.set_parameter("p_cotdb", "encrypt", "false", wait=True)
    for k in 1, 2:
        c.sh(k, "cotdb wait-serving", 200)
    user_add(c)
    assert (shows_signing_key(c), shows_hash(c, smbd.USER)) == (True, True)


@pytest.mark.long
def test_cipher_is_not_named(cluster):
    """Up to 3.1.10, corosync then does not encrypt, even if it signs"""
    c = begin(cluster, 2)
    for name in "crypto_cipher", "crypto_hash":
        for k in 1, 2:
            c.sh(k, f"sed -i /{name}/d {CONF}")
        c.sh(1, "corosync-cfgtool -R")
        refuses(c, SETUP, REFUSAL + "crypto_cipher: aes256")


@pytest.mark.long
@pytest.mark.seconds(600)
def test_a_site_with_udpu(cluster):
    c = begin(cluster, 2, "--no-crypto")
    for k in 1, 2:
        c.sandbox("stop", f"node{k}")
        base.write(base.folder(k) + CONF, base.read(base.folder(k) + CONF).replace("knet\n", "udpu\n"))
    for k in 1, 2:
        c.sandbox("start", f"node{k}")
    c.sandbox("wait")
    c.sh(1, "crm_resource --wait", 200)
    refuses(c, SETUP, REFUSAL + "transport: knet.*--plain-corosync")

    command = SETUP + " --plain-corosync"
    prepare_by_hand(c, command)
    assert killed_after_one_change(c, command)
    assert command in c.sh(1, "crm_attribute --query --name cotdb-setup-unfinished")
    while "cibadmin" not in killed_after_one_change(c, command):
        pass
    answer(c, 1, SETUP + " --yes")      # Pacemaker has the resources, so the option is no longer needed
    assert answer(c, 2, "cotdb setup --share more=/clusterfs/more --yes")["changed"]
    user_add(c)
    expect_serves(c, *smbd.ADDRESSES)
    assert not shows_hash(c, smbd.USER)
    c.wait("health warns", lambda: "crypto-off" in str(health_problems(c, 1)), 60, 1)
