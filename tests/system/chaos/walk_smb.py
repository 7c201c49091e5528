# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_smb.py: how long the walk's SMB clients wait. Like macOS, the less patient of the desktops, they reset a
connection whose server is silent for 45 s."""
import socket

import smb3

# For a node that does not even acknowledge. TCP repeats a segment after about 13 s and 26 s, so a connection outlasts
# the restart of a switch. It stays below the wait for which check_health.py asks for a verdict.
UNACKNOWLEDGED_MS = 32000


def connect(address: str, unconnected: socket.socket | None = None) -> smb3.Connection:
    smb = smb3.Connection(address, unconnected, silence_s=smb3.MACOS_SILENCE_S)
    smb.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, UNACKNOWLEDGED_MS)
    return smb
