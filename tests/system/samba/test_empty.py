# SPDX-License-Identifier: GPL-3.0-or-later
"""`addresses empty` and `rolling-restart` end a connection when it loses nothing; `balance --gentle` ends none."""
import concurrent.futures
import contextlib
import shlex
import threading

import pytest

from keeping import IPV4, Holder, begin, kept_on, resets
from link import where
from operating import configuration, cotdb, engines, refusal, spread
from smb import base, smbd
from smb2 import DELETE, DIRECTORY, OK, Connection, sockets_made
from test_other_ports import SERVER, from_outside, in_node
import smb3

SECOND = smbd.ADDRESSES[1]
DELETE_ON_CLOSE, BATCH = 0x1000, 9
PROBE_PORT = 65500      # above SMB_PROBE_PORT_MIN of lib/smbd/probe.h


def opened(client, name, **how):
    status, handle = client.smb.open(name, smb3.SHARE_ALL, **how)
    assert status == OK, hex(status)
    return handle


def browser(c):
    """As an idle Explorer: directories with a notify, and a pipe"""
    client = Holder(c, IPV4, has_file=False)
    client.watch("")
    client.watch("watched")
    assert client.smb.tree_connect("IPC$") == OK
    opened(client, "srvsvc")
    return client


def waiter(c):
    """Its open waits for an oplock that a client of node2 does not give up"""
    other = Holder(c, c.address(2), has_file=False)
    opened(other, "cached", oplock=BATCH)
    client = Holder(c, IPV4, has_file=False)
    client.open_pending("cached")
    client.other = other
    return client


def left(emptied):
    assert emptied["unknown"] is None, emptied
    return sorted(([file.rpartition("/")[2] for file in one["files"]], one["locks"], one["is_kept"])
                  for one in emptied["left"])


def others(c):
    return [one["other_connections"] for one in cotdb(c, 1, "addresses")["addresses"]]


def wait_ended(c, *clients):
    c.wait("the clients are reset", lambda: all(client.is_ended() for client in clients), 20)


@contextlib.contextmanager
def contended(c, name, *nodes):
    """The file's record keeps moving between these nodes"""
    def work(rival):
        while not is_over.is_set():
            assert rival.open(name) == OK and rival.lock(1 << 20, 1) in smb3.CONFLICTS and rival.close() == OK

    is_over = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        rivals = [pool.submit(work, Connection(c, k)) for k in nodes]
        try:
            yield
        finally:
            is_over.set()
    for rival in rivals:
        rival.result()


def wait_no_user(c):
    c.wait("the last session has ended", lambda: smbd.USER not in c.sh(1, "smbstatus -b"), 20)


def check_own_probe(c):
    """node1 has no client left. Its probe is logged in only for a moment, unless it hangs; these sessions stay."""
    def local_client(port):
        unconnected, = sockets_made(base.enter(c.node(1), []), 1)
        unconnected.bind(("127.0.0.1", port))
        return Holder(c, "127.0.0.1", unconnected, has_file=False)

    def still_there(code):
        return left(cotdb(c, 1, "addresses empty --gentle --grace 1s --yes", code)["emptied"])

    wait_no_user(c)
    probe = local_client(PROBE_PORT)
    assert still_there(0) == []
    user = local_client(0)
    probe.open()
    assert still_there(1) == [([], 0, False), ([probe.name], 1, False)]
    for client in probe, user:
        client.smb.socket.close()


def check_unknown_records(c):
    """node1 has no client left, but a record that it cannot read might show one"""
    def unknown(code):
        return cotdb(c, 1, "addresses empty --gentle --grace 1s --yes", code)["emptied"]["unknown"]

    wait_no_user(c)
    assert unknown(0) is None
    for database in "smbXsrv_session_global.tdb", "brlock.tdb", "locking.tdb":       # each is read before the previous
        c.writekey(1, database, "k" * 24, "of a later Samba")
        assert unknown(1) == f"cannot read {database}: a record has an unknown format"
    assert "unknown format" in cotdb(c, 1, f"addresses remove {IPV4} --dry-run")["clients"]["unknown"]
    assert "a record of locking.tdb has an unknown format" in " ".join(cotdb(c, 1, "top --timeout=30s")["notes"])


def test_only_clients_that_lose_nothing_are_ended(cluster):
    c = begin(3)
    free = Holder(c, SECOND, has_file=False), browser(c)
    holder, deleter = Holder(c, IPV4), Holder(c, IPV4, has_file=False)
    opened(deleter, "doomed", access=DELETE, options=DIRECTORY | DELETE_ON_CLOSE)
    direct, waiting = Holder(c, c.address(1)), waiter(c)
    with contended(c, holder.name, 2, 3):
        report = cotdb(c, 2, f"addresses empty {c.name(1)} --gentle --grace 6s --yes", 1)
    assert "still has clients" in report["error"]["text"] and report["emptied"]["forced"] == 0
    assert left(report["emptied"]) == sorted([([], 0, True), (["doomed"], 0, True), ([holder.name], 1, True),
                                              ([direct.name], 1, False)])
    assert {(one["client"], one["user"]) for one in report["emptied"]["left"] if one["files"]} == \
        {("10.77.0.254", smbd.USER)}
    wait_ended(c, *free)
    assert not any(client.is_ended() for client in (holder, deleter, direct, waiting))
    assert holder.works() and spread(c)[0] == 0 and resets(c, 2) == []

    waiting.other.smb.socket.close()
    assert holder.smb.close(holder.file) == OK and direct.smb.close(direct.file) == OK
    report = cotdb(c, 1, "addresses empty --grace 5s --yes")
    assert report["emptied"]["forced"] == 2 and report["emptied"]["is_empty"]
    wait_ended(c, holder, deleter)
    assert kept_on(c, 2, IPV4) == {} and direct.smb.echo() == OK
    report = cotdb(c, 1, "addresses empty --gentle --grace 1s --yes", 1)
    assert left(report["emptied"]) == [([], 0, False)] and report["emptied"]["left"][0]["uses_node_address"]
    said = c.output(1, "cotdb addresses empty --gentle --grace 1s --yes 2>&1", [1])
    assert f"at the node's own address {c.address(1)} " in said and "close" not in said, said

    for client in direct, waiting:
        client.smb.socket.close()
    check_own_probe(c)
    check_unknown_records(c)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_questions_and_interrupts(cluster):
    def at_terminal(answers, options=""):
        command = shlex.quote(f"cotdb addresses empty --grace 4s {options}")
        return c.run(1, f"printf '{answers}' | script -qec {command} /dev/null", 200)

    c = begin(2)
    before, holder, reader = configuration(c), Holder(c, IPV4), Holder(c, SECOND, has_file=False)
    opened(reader, "plain")
    plan = c.sh(1, "cotdb addresses empty --dry-run")
    assert f"Move {IPV4} from {c.name(1)} to {c.name(2)}, which keeps 1 connection." in plan and "after 120 s" in plan
    assert cotdb(c, 1, f"addresses remove {IPV4} --dry-run")["clients"]["with_locks"] == 1

    command = c.start(1, "echo $$; exec cotdb addresses empty --yes")
    pid = command.stdout.readline()
    assert "s for these clients:" in next(line for line in command.stdout if "waiting up to" in line)
    lines = command.stdout.readline() + command.stdout.readline()
    assert f"10.77.0.254 (user {smbd.USER}) at {IPV4}" in lines and f"1 lock; /clusterfs/share/{holder.name}" in lines
    c.sh(1, f"kill -INT {pid}")
    assert command.wait(60) == 1 and configuration(c) == before and holder.works()

    done = at_terminal("yes\\nno\\n")
    assert done.returncode == 1 and "keeps serving them" in done.stdout and holder.works() and not reader.is_ended()
    done = at_terminal("yes\\nyes\\n")
    assert done.returncode == 0 and "reset by force: 2" in done.stdout, done.stdout
    wait_ended(c, holder, reader)
    assert [SECOND in text for text in resets(c, 1)] == [True, False], "the client without a lock goes first"

    c.configure(f"location l_home p_ip1 inf: {c.name(2)}", wait=True)
    assert "would not leave" in refusal(c, 1, f"addresses empty {c.name(2)} --yes")
    assert "no cluster node" in refusal(c, 1, "addresses empty absent --yes")
    c.delete("l_home", wait=True)

    c.set_parameter("p_cotdb", "keep_connections", "false", wait=True)
    holder = Holder(c, IPV4)
    for command in "addresses empty", "rolling-restart":
        assert "resets 1 connection" in refusal(c, 2, command + " --gentle --yes")
    assert "emptied" not in cotdb(c, 2, "addresses empty --yes")
    wait_ended(c, holder)


@pytest.mark.long
@pytest.mark.seconds(600)
def test_balance_resets_nobody(cluster):
    c = begin(2)
    holders = [Holder(c, address) for address in smbd.ADDRESSES]
    with in_node(c, 1, SERVER), from_outside(IPV4, "2049"):
        with from_outside(SECOND, "2049"):
            c.wait("they are counted", lambda: others(c) == [1, 1], 20, 0.5)
            assert "keeps 1 connection, and resets 1 to other ports." in c.sh(1, "cotdb addresses balance --dry-run")
            assert cotdb(c, 1, "addresses balance --gentle --yes")["moves"] == []
            assert "other ports" in refusal(c, 1, "addresses empty --gentle --yes")
        c.configure("primitive p_follower ocf:pacemaker:Dummy", "colocation l_follower inf: p_follower p_ip2",
                    wait=True)
        c.wait("one has gone", lambda: others(c) == [1, 0], 20, 0.5)
        assert cotdb(c, 1, "addresses balance --gentle --yes")["moves"] == []
        c.delete("l_follower", wait=True)
        unit = c.sh(2, "sed -n 's/^Exec[A-Za-z]*=//p' /usr/lib/systemd/system/cotdb-balance.service")
        c.sh(2, "set -e\n" + unit, 200)
    assert [where(c, address) for address in smbd.ADDRESSES] == [[1], [2]]
    assert all(holder.works() and holder.has_lock(2) for holder in holders)


@pytest.mark.long
@pytest.mark.seconds(900)
def test_rolling_restart(cluster):
    c = begin(3)
    before, holder = (configuration(c), engines(c)), Holder(c, IPV4)
    assert "--allow-outage" in refusal(c, 2, "rolling-restart --gentle --allow-outage --yes", 2)
    report = cotdb(c, 2, f"rolling-restart {c.name(1)} --gentle --grace 2s --yes", 1)
    assert left(report["nodes"][0]["emptied"]) == [([holder.name], 1, True)]
    assert (configuration(c), engines(c)) == before and holder.works()

    # It closes its file when it is named
    command = c.start(2, "cotdb rolling-restart --gentle --yes")
    next(line for line in command.stdout if f"1 lock; /clusterfs/share/{holder.name}" in line)
    assert holder.works() and holder.has_lock(2) and holder.smb.close(holder.file) == OK
    said = command.communicate(timeout=600)[0]
    assert command.returncode == 0, said
    assert all(a != b for a, b in zip(engines(c), before[1]))
    assert holder.is_ended() and max(spread(c)) == 1 and configuration(c) == before[0]
    assert resets(c, 1) == []
