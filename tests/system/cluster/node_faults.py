# SPDX-License-Identifier: GPL-3.0-or-later
"""node_faults.py: faults that concern few of a node's users. c is a harness.Cluster, and k a node's number.

A sandbox's cotdb logs to a file. For a stalled syslog to reach it, start the sandbox with `--param log_file=`.
Samba sends its errors there too, and waits, unless smb.conf has `logging = file`."""
import shlex

SYSLOG_FILE = "/var/log/syslog"
PID_FILE = "/run/syslog/pid"
# The nodes share the host's /dev, so this one gets an overlay
OWN_DEV = """set -e; mkdir -p /run/syslog/upper /run/syslog/work /run/syslog/dev; cd /run/syslog
ln -s /run/syslog/socket upper/log
mount -t overlay none -o lowerdir=/dev,upperdir=$PWD/upper,workdir=$PWD/work dev
for d in shm pts; do mount --rbind /dev/$d dev/$d; done
mount --rbind dev /dev"""
DAEMON = f"""
import os, socket
s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
s.bind("/run/syslog/socket")
os.chmod("/run/syslog/socket", 0o666)
out = open("{SYSLOG_FILE}", "ab", 0)
if pid := os.fork():
    raise SystemExit(print(pid))
os.setsid()
for fd in 0, 1, 2:
    os.dup2(out.fileno(), fd)
while True:
    out.write(s.recv(65536) + b"\\n")
"""
# Each line has a new socket, so it is the daemon's queue that is full
FILL = """
import contextlib, socket
with contextlib.suppress(BlockingIOError):
    while True:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as s:
            s.sendto(b"<14>filler: a line", "/run/syslog/socket")
"""


def python(program):
    return "python3 -c " + shlex.quote(program)


def syslog_start(c, k):
    """Gives the node a syslog daemon that writes SYSLOG_FILE, until its next boot"""
    c.sh(k, f"[ ! -e {PID_FILE} ] || exit 0\n{OWN_DEV}\n{python(DAEMON)} >{PID_FILE}")


def syslog_stall(c, k):
    """The node's syslog daemon stops reading, and its queue is full"""
    syslog_start(c, k)
    c.sh(k, f"kill -STOP $(cat {PID_FILE})")
    c.wait(f"node{k}'s syslog daemon is stopped",
           lambda: c.sh(k, f"ps -o state= -p $(cat {PID_FILE})").strip() == "T", 10)
    c.sh(k, python(FILL))


def syslog_resume(c, k):
    """Does nothing if the node has booted since"""
    c.sh(k, f"[ ! -e {PID_FILE} ] || kill -CONT $(cat {PID_FILE})")


def smbd_child_crash(c, k, pid=None, signal="SEGV"):
    """Crashes a child of smbd, waits until smbd has collected it, and returns its pid. Without a pid it is the child of
    a connection that is made for this, so that no client notices. Three within an hour make health warn of
    smbd-crashed, until smbd is restarted."""
    return int(c.sh(k, python(f"""
import os, signal, socket, subprocess, time
pid, deadline = {pid}, time.monotonic() + 50

def pause(what):
    assert time.monotonic() < deadline, what
    time.sleep(0.05)

if pid is None:
    s = socket.create_connection(("10.77.0.{k}", 445))
    ss = ["ss", "-Htnp", "dst", "10.77.0.{k}:%d" % s.getsockname()[1]]
    main = int(open("/run/samba/smbd.pid").read())
    while pid is None:
        pause("smbd has started no child")
        pids = [int(part.split(",")[0]) for part in subprocess.check_output(ss, text=True).split("pid=")[1:]]
        pid = next((one for one in pids if one != main), None)
with open("/proc/%d/coredump_filter" % pid, "w") as f:       # a core file stays small
    f.write("0")
os.kill(pid, signal.SIG{signal})
while os.path.exists("/proc/%d" % pid):
    pause("the child has not ended")
print(pid)""")))
