# SPDX-License-Identifier: GPL-3.0-or-later
"""sick.py: starts and stops that hang on one node"""
import contextlib

AGENTS = {"p_smbd": "cotdb/smbd", "p_cotdb": "cotdb/cotdbd", "p_fs": "heartbeat/Filesystem"}


def is_pending(c, k, resource, action="start"):
    """Whether Pacemaker waits for that action on node k"""
    path = f"//node_state[@uname='{c.name(k)}']//lrm_rsc_op[@operation_key='{resource}_{action}_0'][@op-status='-1']"
    return c.run(k, f'cibadmin --query --xpath "{path}"').returncode == 0


@contextlib.contextmanager
def log_stalled(c, k, program):
    """The program's next start hangs, as on a stalled disk: its log is a FIFO that has no reader until the end."""
    log = f"/var/log/samba/log.{program}"
    c.sh(k, f"rm -f {log}; mkfifo {log}")
    yield
    c.sh(k, f"exec 3<>{log}; rm {log}; setsid cat <&3 >/dev/null 2>&1 &")


@contextlib.contextmanager
def agent_held(c, k, resource, action="start"):
    """The agent's action waits until the end of the block"""
    agent = "/usr/lib/ocf/resource.d/" + AGENTS[resource]
    c.sh(k, f"""set -e; touch /run/held; cp -p {agent} /run/agent
        sed -i '1a while [ "$1" = {action} ] && [ -e /run/held ]; do sleep 0.2; done' /run/agent
        mount --bind /run/agent {agent}""")
    yield
    c.sh(k, f"umount --lazy {agent}; rm /run/held /run/agent")


def kill(c, k, program):
    c.sh(k, f"kill -KILL $(cat /run/samba/{program}.pid)")
