# SPDX-License-Identifier: GPL-3.0-or-later
"""cotdb in the sandbox: as a clone under Pacemaker, configured as in the example, or
(without Pacemaker) started directly; and asking its supervisors how they are."""
import json, shlex, socket

import cib
import example
import filesystem
from base import LOCK_FILE, die, run_in

RESOURCE, CLONE = "p_cotdb", "c_cotdb"


def parameters(conf):
    """The daemon's options: the sandbox's own choice, then those of --param."""
    chosen = {"recovery_lock": LOCK_FILE, "log_file": "/var/log/cotdb.log"}
    if not conf["pacemaker"]:
        chosen["allow_unfenced"] = "true"       # nobody fences
    if real := filesystem.of(conf):
        chosen.update(real.parameters())
    chosen.update(conf["params"])
    return chosen


def command_line(conf):
    return ["/usr/sbin/cotdbd"] + [f"--{k}={v}" for k, v in parameters(conf).items()]


def crm_commands(conf):
    return [example.primitive(RESOURCE, parameters(conf)), example.statement(CLONE)]


def configure(commands, node):
    """All commands in one change of the CIB: else Pacemaker starts the primitive on one node alone
    before it hears of the clone."""
    done = run_in(node, "cibadmin", "--modify", "--allow-create", "--scope", "configuration", "--xml-pipe", timeout=120,
                  text=cib.xml(commands))
    if done.returncode:
        die(f"cibadmin refuses the configuration: {done.stdout}{done.stderr}")


def start_directly(conf, node):
    argv = command_line(conf)
    done = run_in(node, *argv)
    if done.returncode:
        die(f"{node['name']}: {shlex.join(argv)}: {done.stdout}{done.stderr}")


def supervisor_says(node, question="status", timeout=2):
    """The supervisor's answer (a dict, see daemon/common/ipc.h), None when there is none."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as s:
        s.settimeout(timeout)
        try:
            s.connect(f"/proc/{node['init']}/root/run/cotdb/supervisor.socket")
            s.send(question.encode())
            return json.loads(s.recv(65536))
        except (OSError, ValueError):
            return None


def active_together(nodes):
    """Whether the daemons of all these nodes are active, in one generation."""
    answers = [supervisor_says(n) for n in nodes]
    return all(a and a["state"] == "active" for a in answers) and \
        len({a["generation"] for a in answers}) <= 1
