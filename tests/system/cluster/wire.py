# SPDX-License-Identifier: GPL-3.0-or-later
"""wire.py: what can be read in a node's network. Run as a program there, it copies all packets to its output."""
import os
import socket
import subprocess
import sys
import tempfile

ETH_P_ALL, SO_RCVBUFFORCE = 3, 33
END, END_PORT = b"all before this was seen", 9


def copy_packets():
    with socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL)) as s:
        s.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 1 << 24)
        print("watching", file=sys.stderr, flush=True)
        while END not in (packet := s.recv(1 << 17)):
            sys.stdout.buffer.write(packet)


def traffic(c, k, action):
    """The bytes of all packets that node k sends or gets while action() runs"""
    from harness import base

    with tempfile.TemporaryFile() as packets:
        program = subprocess.Popen(base.enter(c.node(k), [sys.executable, "-ESB", os.path.realpath(__file__)], "-n"),
                                   stdout=packets, stderr=subprocess.PIPE, env=base.environment())
        program.stderr.readline()
        action()
        c.sh(k, f"bash -c 'echo {END.decode()} >/dev/udp/127.0.0.1/{END_PORT}'")
        errors = program.communicate(timeout=30)[1]
        assert program.returncode == 0, errors
        packets.seek(0)
        return packets.read()


def shows_record(c, giver, taker):
    """Whether the value of a record can be read in the taker's network, when it moves there from the giver"""
    secret = os.urandom(16).hex()

    def move():
        c.writekey(giver, "wire.tdb", "key", secret)
        assert c.readkey(taker, "wire.tdb", "key") == secret

    for k in giver, taker:
        c.sh(k, "ctdb attach wire.tdb")
    return secret.encode() in traffic(c, taker, move)


def shows_hash(c, user):
    """Whether the NT hash of a password that is set on node1 can be read in node2's network"""
    password = os.urandom(8).hex()
    packets = traffic(c, 2, lambda: c.sh(1, f"printf '{password}\\n{password}\\n' | smbpasswd -s -a {user}"))
    return bytes.fromhex(c.sh(2, f"pdbedit -Lw -u {user}").split(":")[3]) in packets


if __name__ == "__main__":
    copy_packets()
