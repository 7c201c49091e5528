# SPDX-License-Identifier: GPL-3.0-or-later
"""With the libnftables of Debian 11, which is too old for keep_connections, the message does not blame the kernel."""
import glob
import os

import pytest

from keeping import FORWARDER, IPV4, begin, row
from linux_clients import linux
from test_kept_setup import expect_obstacle


@pytest.mark.long
def test_message_names_nftables(cluster):
    linux.build.packages("apt")
    apt = linux.qemu.apt_options("bullseye", os.environ["TMPDIR"])
    old, = glob.glob(linux.qemu.unpacked(["libnftables1"], apt=apt) + "/usr/lib/*/libnftables.so.1")
    c = begin(2)
    c.shared_file("libnftables").write_bytes(open(old, "rb").read())
    c.sh(2, f"mount --bind /clusterfs/libnftables $(ldd {FORWARDER} | awk '/libnftables/ {{print $3}}') && "
            "kill $(pgrep -x cotdb-forward)")
    expect_obstacle(c, "nftables is too old")
    assert "Linux" not in row(c, 2, IPV4)["forward_error"] and not row(c, 1, IPV4)["move_keeps"]
