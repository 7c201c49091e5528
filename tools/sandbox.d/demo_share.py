# SPDX-License-Identifier: GPL-3.0-or-later
"""sandbox demo: `cotdb setup` makes a file server. A client at each service address keeps a file open, while a node
loses power and the addresses are balanced again. The tables show what the clients have reported."""
import contextlib
import os
import subprocess
import time
from collections.abc import Iterator

import cluster
import daemon
import smbd
from base import SANDBOX, SELF, die, request, until
from clients import Client
from narration import heading, must_type, node, say
from timeline import noticed_and_fenced

ADDRESSES = [*smbd.ADDRESSES, "10.77.0.203"]
PATIENCE_S = 120
WRITES = 10         # of each client, before and after an event
ROW = "{:13} {:16} {:>12}   {:12} {}"
NEXT_STEPS = f"""To reach the share:
sudo tools/sandbox client smbclient -U {smbd.CREDENTIALS} //{ADDRESSES[0]}/{smbd.SHARE}"""


def set_up(addresses: str, *options: str) -> str:
    """Makes a file server with one user. Returns the path of an smb.conf for its clients."""
    heading("One command makes them a file server")
    first, *others = request("status")
    for one in first, *others:
        smbd.sh(one, "rm /etc/samba/smb.conf")      # the sandbox's own has shares
    daemon.configure(smbd.crm_filesystem(), first)
    smbd.sh(first, "crm_resource --wait")
    say("The nodes share /clusterfs. They have no sshd, so node2 and node3 first run `cotdb setup --local`.")
    for one in others:
        smbd.sh(one, "cotdb setup --local --yes")
    must_type("node1", "cotdb", "setup", "--name", "FILES", "--share", f"{smbd.SHARE}=/clusterfs/{smbd.SHARE}",
              "--address", addresses, *options, "--yes", last_lines=3)
    cluster.daemon_is_configured()
    say(f"node1# smbpasswd -a {smbd.USER}")
    smbd.add_user(first)
    os.makedirs(SANDBOX + "/client", exist_ok=True)
    return smbd.write_client(SANDBOX + "/client")


def file_of(address: str) -> str:
    return f"ledger-{address.rpartition('.')[2]}"


def read_elsewhere(conf: str, address: str) -> str:
    """What smbclient gets of the file of that address's client, from another node than the client's."""
    home = smbd.where(address)
    other = next(one for one in ADDRESSES if smbd.where(one) != home)
    return subprocess.run([*SELF, "client", "smbclient", "-s", conf, "-U", smbd.CREDENTIALS, f"//{other}/{smbd.SHARE}",
                           "-c", f"get {file_of(address)} -"], stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=PATIENCE_S).stdout


def wait_writing(clients: dict[str, Client]) -> None:
    now = time.time()
    for client in clients.values():
        client.wait_works(now, PATIENCE_S, WRITES)


def expect_exclusive(conf: str) -> None:
    for address in ADDRESSES:
        if "NT_STATUS_SHARING_VIOLATION" not in (answer := read_elsewhere(conf, address)):
            die(f"another node has not refused {file_of(address)}: {answer[:200]}")
    say("Another node refuses each of these files to smbclient: NT_STATUS_SHARING_VIOLATION")


@contextlib.contextmanager
def observed(clients: dict[str, Client]) -> Iterator[float]:
    """Yields the time, and afterwards shows what has happened to each client since then."""
    before = {address: smbd.where(address) for address in clients}
    begin = time.time()
    yield begin
    wait_writing(clients)
    say(ROW.format("CLIENT OF", "ADDRESS ON", "LONGEST WAIT", "CONNECTION", "EXCLUSIVE OPEN"))
    for address, client in clients.items():
        now = smbd.where(address)
        say(ROW.format(address, now if now == before[address] else f"{before[address]} -> {now}",
                       f"{client.pause(begin):.2f} s", "reset" if client.times("lost", begin) else "kept",
                       "lost; it has opened the file again" if client.times("opened", begin) else "kept"))


def lose_power(clients: dict[str, Client]) -> dict:
    """Returns the node, as it was before."""
    lost = node(smbd.where(ADDRESSES[0]))
    heading(f"{lost['name']} loses power")
    with observed(clients) as begin:
        request("off", lost["name"])
        until(lambda: clients[ADDRESSES[0]].times("opened", begin), PATIENCE_S, "failover of the client", 0.1)
        noticed, fenced = noticed_and_fenced(begin, lost, node(smbd.where(ADDRESSES[0])))
        say(f"corosync notices it after {noticed:.2f} s, and Pacemaker has it fenced after {fenced:.2f} s.")
    return lost


def balance(clients: dict[str, Client], lost: dict) -> None:
    heading(f"{lost['name']} comes back, and gets an address again")
    cluster.wait([lost["name"]], PATIENCE_S, lost["boots"] + 1)
    smbd.sh(node(lost["name"]), f"cotdb wait-serving --timeout {PATIENCE_S} && crm_resource --wait", 2 * PATIENCE_S)
    with observed(clients):
        must_type("node1", "cotdb", "addresses", "balance", "--yes")


def compare(conf: str, clients: dict[str, Client]) -> None:
    heading("The clients close their files")
    total = 0
    for address, client in clients.items():
        client.end()
        if read_elsewhere(conf, address) != "".join(f"{number:07}\n" for number in range(client.count())):
            die(f"{file_of(address)} is not what its client has written")
        total += client.count()
    say(f"Another node has all {total} lines that they wrote. On real nodes, a write survives a power loss only\n"
        "once it is synced. doc/handles.md has that setting, and the one that keeps open files too.")


def steps() -> str:
    """Returns what to try next."""
    conf = set_up(f"{ADDRESSES[0]}-203", "--keep-connections")
    heading("A client at each address opens a file exclusively, and adds a line every 0.05 s")
    clients = {address: Client(conf, address, appends_to=file_of(address)) for address in ADDRESSES}
    wait_writing(clients)
    expect_exclusive(conf)
    balance(clients, lose_power(clients))
    expect_exclusive(conf)
    compare(conf, clients)
    return NEXT_STEPS
