# SPDX-License-Identifier: GPL-3.0-or-later
"""After the plain `cotdb setup`, what smbd has acknowledged survives the loss of its node."""
import contextlib
import os
import sys

import pytest

from harness import say

sys.path.append(os.path.dirname(os.path.realpath(__file__)) + "/../samba")
from setting_up import answer, begin, prepare_by_hand, user_add                 # noqa: E402
import linux                                                                    # noqa: E402
import outages                                                                  # noqa: E402
import smbd                                                                     # noqa: E402
import users                                                                    # noqa: E402
import written                                                                  # noqa: E402

SETUP = "cotdb setup --name FILES --share share=/clusterfs/share --address 10.77.0.201-202/24"
ADDRESS = smbd.ADDRESSES[0]
NODES = {"cephfs": 2, "glusterfs": 3}   # two bricks have no quorum without the first
COPY_BYTES = 200 << 20

pytestmark = [pytest.mark.long, pytest.mark.seconds(1500)]


def set_up(cluster, kind):
    """Returns the cluster, and the node that has the address"""
    c = begin(cluster, NODES[kind], "--filesystem", kind)
    prepare_by_hand(c, SETUP)
    answer(c, 1, SETUP + " --yes")
    user_add(c)
    return c, holders(c, outages.numbers(c))[0]


def holders(c, numbers):
    return [k for k in numbers if f" {ADDRESS}/" in c.sh(k, "ip -o address")]


def power_cut(c, lost):
    """Returns the node that has the address afterwards"""
    c.kill(lost, hold=True)
    return c.wait("the address has moved", lambda: holders(c, set(outages.numbers(c)) - {lost}), 300, 1)[0]


@pytest.mark.parametrize("kind", NODES)
def test_copy_goes_on(cluster, kind):
    c, home = set_up(cluster, kind)
    with contextlib.ExitStack() as stack:
        def fail_over():
            power_cut(c, home)
            return stack.enter_context(users.logged_in(ADDRESS))

        written.expect_copy_survives(stack.enter_context(users.logged_in(ADDRESS)), fail_over)


@pytest.mark.parametrize("kind", NODES)
def test_linux_copies(cluster, kind):
    """With the default options of the mount. The file has no zeros, which is what a lost write leaves."""
    kernel = linux.kernel()
    c, home = set_up(cluster, kind)
    client = linux.boot(kernel)
    client.mount(f"//{ADDRESS}/{smbd.SHARE}")
    content = f"yes 0123456789abcdef | head -c {COPY_BYTES}"
    client.sh(f"{content} >/run/file; (cp /run/file /mnt/copy; echo exit code $?) >/run/said 2>&1 &")
    # The size may be ahead of the data
    c.wait("a part has arrived", lambda: c.run(home, "od -An -j 12M -N 1 -c /clusterfs/share/copy").stdout.strip()
           not in ("", r"\0"), 300, 0.1)
    assert client.sh("cat /run/said") == "", "the copy still runs"
    heir = power_cut(c, home)
    said = c.wait("cp has ended", lambda: "exit code" in (text := client.sh("cat /run/said")) and text, 900, 2)
    compared = c.run(heir, f"{content} | cmp - /clusterfs/share/copy", 600)
    say(f"measured: {said.strip()}; {compared.stdout + compared.stderr or 'the file is whole'}")
    assert compared.returncode == 0 or not said.endswith("exit code 0\n")
