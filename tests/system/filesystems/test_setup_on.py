# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup` on GlusterFS, which Pacemaker mounts, and on CephFS, which is in fstab."""
import os
import sys

import pytest

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)) + "/../samba")
from setting_up import SETUP, answer, begin, prepare_by_hand, user_add         # noqa: E402

pytestmark = [pytest.mark.long, pytest.mark.seconds(900)]


@pytest.mark.parametrize("kind", ["glusterfs", "cephfs"])
def test_setup(cluster, kind):
    c = begin(cluster, 2, "--filesystem", kind)
    prepare_by_hand(c)
    assert answer(c, 1, SETUP + " --yes")["health"]["code"] == 0
    user_add(c)
    c.sh(1, "cotdb verify -A /run/login --failover --yes", 300)
    assert c.sh(2, "cotdb check").endswith("0 errors, 0 warnings\n")
