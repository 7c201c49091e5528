# SPDX-License-Identifier: GPL-3.0-or-later
"""server.py: runs in each machine, and connects it with the lab outside.

It runs the lab's commands, and forwards the requests of the sandbox's fence agent to the lab's power switch. Each
connection carries one request and one answer, both a line of JSON. The ports are those of machines.py.
"""
import json
import socket
import socketserver
import subprocess
import tempfile
import threading


class Command(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        if not (line := self.rfile.readline()):     # only a probe of the port
            return
        command = json.loads(line)
        # Files, because a daemon that the command starts may keep a pipe open for ever
        with tempfile.TemporaryFile("w+", errors="replace", dir="/run") as out, \
                tempfile.TemporaryFile("w+", errors="replace", dir="/run") as err:
            code = subprocess.call(command, shell=True, stdin=subprocess.DEVNULL, stdout=out, stderr=err)
            out.seek(0)
            err.seek(0)
            self.wfile.write(json.dumps([code, out.read(), err.read()]).encode() + b"\n")


class Fencing(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        # Over the cluster's network, so a machine that is cut off cannot fence
        with socket.create_connection(("10.77.0.254", 98), timeout=20) as switch:
            switch.sendall(self.rfile.readline())
            self.wfile.write(switch.makefile("rb").readline())


threading.Thread(target=socketserver.ThreadingUnixStreamServer("/run/sandbox/ctl", Fencing).serve_forever,
                 args=[None], daemon=True).start()
socketserver.ThreadingTCPServer(("", 99), Command).serve_forever(None)
