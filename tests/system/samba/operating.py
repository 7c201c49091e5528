# SPDX-License-Identifier: GPL-3.0-or-later
"""operating.py: what the tests of `cotdb rolling-restart` and `cotdb addresses add|remove|balance` share"""
import collections
import concurrent.futures
import contextlib
import json
import random
import re
import threading
import types

from harness import TOOL    # it also makes the sandbox's modules importable
import smb2
import smb3
import smbd
from holder import DURABLE, Holder

OPTIONS = "--samba", "--token", "3000"
SETTLE = "crm_resource --wait"
SERVED = "cibadmin --query --xpath \"//node_state[@uname='{}']//nvpair[@name='smbd-p_smbd']\""
BLOCK = 4096
OUTSIDE = types.SimpleNamespace(argv=lambda *argv: [TOOL, "client", *argv],     # where the clients run
                                address="10.77.0.{}".format)


def cotdb(c, k, arguments, code=0):
    """The JSON of a command that has to end with this code"""
    done = c.run(k, f"cotdb --json {arguments}", 400)
    assert done.returncode == code, done.stdout + done.stderr
    return json.loads(done.stdout)


def refusal(c, k, arguments, code=1):
    """Why the command fails. It must not have written to the configuration."""
    before = epoch(c, k)
    text = cotdb(c, k, arguments, code)["error"]["text"]
    assert epoch(c, k) == before
    return text


def epoch(c, k):
    return c.sh(k, "cibadmin --query --no-children").split(' epoch="')[1].split('"')[0]


def configuration(c):
    return c.sh(1, "cibadmin --query --scope configuration")


def engines(c):
    return [(c.daemon(k) or {}).get("engine_pid") for k in range(1, c.n + 1)]


def places(c):
    """{address: node}, by the nodes' interfaces"""
    lines = [(line.split()[3].split("/")[0], c.name(k)) for k in range(1, c.n + 1)
             for line in c.sh(k, "ip -o address show to 10.77.0.192/27").splitlines()]
    assert len(dict(lines)) == len(lines)
    return dict(lines)


def spread(c):
    counts = collections.Counter(places(c).values())
    return [counts[c.name(k)] for k in range(1, c.n + 1)]


@contextlib.contextmanager
def moves_counted(c):
    """Yields a Counter that afterwards says how often the nodes' kernels have added each service address."""
    def log_until(k, mark):
        c.wait("ip monitor has caught up", lambda: mark in c.sh(
            k, f"ip address add {mark} dev lo && ip address delete {mark} dev lo && cat /run/moves"), 30)
        return c.sh(k, "cat /run/moves")

    counts = collections.Counter()
    pids = {k: c.sh(k, ": >/run/moves; setsid ip -o monitor address >/run/moves 2>&1 </dev/null & echo $!")
            for k in range(1, c.n + 1)}
    for k in pids:
        log_until(k, "127.0.9.1/32")
    yield counts
    for k, pid in pids.items():
        counts.update(re.findall(r"^\d+: \S+ +inet (10\.77\.0\.2\d\d)/", log_until(k, "127.0.9.2/32"), re.M))
        c.sh(k, f"kill {pid}")


def at_risk(report):
    """How many clients have open files that are not persistent, and {file: locks} of those that the report names"""
    clients = report["clients"]
    assert clients["unknown"] is None, clients
    return clients["with_open_files"], {one["file"].split("/")[-1]: one["locks"] for one in clients["list"]}


def client(address, name, locks=1):
    """It has the file open by a durable handle, which it reclaims, but never opens anew. events: what it has met."""
    events = []
    holder = Holder(lambda: smb3.Connection(address, smb2.socket_outside(OUTSIDE)), smbd.CREDENTIALS, smbd.SHARE,
                    events.append)
    assert holder.open(name, smb3.SHARE_NONE, DURABLE) and all(map(holder.lock, range(locks)))
    holder.events = events
    return holder


def copy_through(c, addresses, work):
    """A client of each address copies a file to another while work() runs. Returns what that has returned."""
    data, is_over = random.randbytes(64 * BLOCK), threading.Event()

    def copy(source, target):
        blocks = 0
        while blocks < 64 or not is_over.wait(0.05):
            offset = blocks % 64 * BLOCK
            block = source.read(offset, BLOCK)
            assert block == data[offset:offset + BLOCK]
            target.write(blocks * BLOCK, block)
            blocks += 1
        return blocks * BLOCK

    pairs = [(client(address, f"from-{address}"), client(address, f"to-{address}")) for address in addresses]
    for source, _ in pairs:
        for offset in range(0, len(data), BLOCK):
            source.write(offset, data[offset:offset + BLOCK])
    with concurrent.futures.ThreadPoolExecutor(len(pairs)) as pool:
        copies = [pool.submit(copy, *pair) for pair in pairs]
        try:
            result = work()
        finally:
            is_over.set()
    for (source, target), done in zip(pairs, copies):
        size = done.result()
        for holder in source, target:
            assert not holder.lock(0), "it has kept its lock"
            assert holder.reclaims > 0 and not [event for event in holder.events if event.startswith("error")]
            holder.close()
            holder.disconnect()
        assert c.shared_file(f"{smbd.SHARE}/{target.name}").read_bytes() == (data * (size // len(data) + 1))[:size]
    return result
