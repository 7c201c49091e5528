# SPDX-License-Identifier: GPL-3.0-or-later
"""share_clients.py: clients that show what a share's settings do to their locks and writes."""
import re

import smb2
from operating import OUTSIDE
from setting_up import smbd
import smb3
from holder import Holder


def client(share, kind, address="10.77.0.2", name=None):
    """A client with a locked file. Setup does not run on node2."""
    holder = Holder(lambda: smb3.Connection(address, smb2.socket_outside(OUTSIDE)), smbd.CREDENTIALS, share)
    assert holder.open(name or kind, smb3.SHARE_NONE, kind) and holder.lock(0)
    return holder


def writes_through(c, holder):
    pid, = re.findall(rf"^{holder.share} +\d+:(\d+)", c.sh(2, "smbstatus --shares"), re.M)
    c.start(2, f"echo $$ >/run/tracer; exec strace -f -qq -o /run/syncs -e trace=fsync -p {pid}")
    tracers = f"cat /proc/{pid}/task/*/status | sed -n 's/^TracerPid://p'"
    c.wait("strace is attached", lambda: "0" not in c.sh(2, tracers).split(), 30)
    holder.write(0, b"data")
    c.sh(2, "kill $(cat /run/tracer)")
    c.wait("strace is detached", lambda: set(c.sh(2, tracers).split()) == {"0"}, 30)
    return "fsync" in c.sh(2, "cat /run/syncs")
