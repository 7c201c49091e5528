# SPDX-License-Identifier: GPL-3.0-or-later
"""system_log.py: prints what programs send to the system log."""
import socket

with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as log:
    log.bind("/dev/log")
    while True:
        print(log.recv(65536).decode(errors="replace").rstrip(), flush=True)
