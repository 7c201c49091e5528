# SPDX-License-Identifier: GPL-3.0-or-later
"""nfs_locks.py: Linux clients that hold and want locks through different NFS servers, and what they outlast"""
import collections
import concurrent.futures
import pathlib
import shlex

from nfs_cluster import FIRST, SECOND, STEPS, holder, move, wait_served
import linux
import page
import setting_up


class Program:
    """nfs_client.py in a machine"""

    def __init__(self, c, machine, role, path):
        self.machine, self.role, self.log = machine, role, f"/run/{role}-{pathlib.Path(path).name}.log"
        self.pid = machine.sh(f"python3 -ESB /run/client.py {role} {path} >{self.log} 2>&1 & echo $!").strip()
        c.wait(f"the {role} client has asked for {path}", self.lines, 90, 1)

    def lines(self):
        return self.machine.sh(f"cat {self.log}").splitlines()


class Clients:
    """Two machines. Each holds a lock through the first address, and tries to get the other's through the second."""

    def __init__(self, c, machines=()):
        """Without machines, it boots them in the sandbox. Linux 6.12.117 has room for an owner of 20 bytes in the
        refusal of a lock (decode_lock_denied_maxsz in fs/nfs/nfs4xdr.c), but ganesha_unknown_owner has 21."""
        self.c = c
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.machines = list(pool.map(self.mount, machines or pool.map(linux.boot, [linux.kernel("6.1")] * 2)))
        one, other = self.machines
        self.busy, self.idle = Program(c, one, "busy", "/mnt/1/busy"), Program(c, other, "idle", "/mnt/1/idle")
        self.rivals = Program(c, other, "rival", "/mnt/2/busy"), Program(c, one, "rival", "/mnt/2/idle")
        self.expect_kept("at first")

    @staticmethod
    def mount(machine):
        """The page's command, but without mount.nfs"""
        text = (pathlib.Path(__file__).parent / "nfs_client.py").read_text()
        machine.sh(f"printf %s {shlex.quote(text)} >/run/client.py; modprobe nfsv4")
        for k, address in enumerate([FIRST, SECOND], 1):
            command = page.commands(STEPS)[-1][1].replace("192.0.2.11", address).replace("/mnt", f"/mnt/{k}")
            machine.sh(f"mkdir -p /mnt/{k}; " + command.replace(
                "-o ", f"-i -o addr={address},clientaddr={machine.address},"))
        return machine

    def expect_kept(self, when):
        """A rival gets no answer during the grace period, so its next refusal shows that the lock was reclaimed"""
        programs = self.busy, *self.rivals
        before = [len(program.lines()) for program in programs]

        def have_gone_on():
            lines = [program.lines() for program in programs]
            assert [set(some) for some in lines[1:]] == [{"refused"}] * 2, f"{when}: {[one[-3:] for one in lines]}"
            assert all(line.isdigit() for line in lines[0][1:]), f"{when}: {lines[0][-9:]}"
            return all(len(some) > n + 3 for some, n in zip(lines, before))

        self.c.wait(f"{when}: the holder writes, and both rivals are refused", have_gone_on, 90, 2)

    def expect_smb_refused(self):
        """Linux's SMB client would grant the lock by itself if it had a lease"""
        machine = self.machines[1]
        setting_up.user_add(self.c)
        machine.sh("mkdir /mnt/smb")
        machine.mount(f"//{SECOND}/projects", place="/mnt/smb")
        assert machine.sh("python3 -ESB /run/client.py rival /mnt/smb/busy 2>/dev/null | head -n 1; umount /mnt/smb") \
            == "refused\n"

    def finish(self, at=1):
        """All acknowledged records are in the file, and the rivals can get a lock that is free"""
        for program in self.busy, self.idle:
            program.machine.sh(f"kill -USR1 {program.pid}")
            self.c.wait(f"the {program.role} client still writes", lambda: program.lines()[-1] == "done", 30, 1)
            records = self.c.sh(at, f"cat /clusterfs/projects/{program.role}").split()
            assert list(map(int, records)) == list(map(int, program.lines()[1:-1]))
        self.c.wait("the rivals get the locks", lambda: all(one.lines()[-1] == "locked" for one in self.rivals), 30, 1)


class Appenders:
    """Both machines append to one file under a lock, each through another address"""

    def __init__(self, clients):
        self.c = clients.c
        self.programs = [Program(self.c, machine, "append", f"/mnt/{k}/append")
                         for k, machine in enumerate(clients.machines, 1)]

    def lines(self):
        lines = [program.lines() for program in self.programs]
        assert not any(line.startswith("Traceback") for some in lines for line in some), [one[-9:] for one in lines]
        return lines

    def expect_going_on(self, when):
        before = self.lines()
        self.c.wait(f"{when}: both clients append",
                    lambda: all(len(now) > len(then) + 2 for now, then in zip(self.lines(), before)), 90, 2)

    def finish(self, at=1):
        for program in self.programs:
            program.machine.sh(f"kill -USR1 {program.pid}")
        self.c.wait("the appends end", lambda: all(some[-1] == "done" for some in self.lines()), 30, 1)
        acknowledged = collections.Counter(line for some in self.lines() for line in some[:-1])
        found = collections.Counter(self.c.sh(at, "cat /clusterfs/projects/append").splitlines())
        assert found == acknowledged, f"lost: {list(acknowledged - found)}, unexpected: {list(found - acknowledged)}"
        return found.total()


def planned_work(c, clients):
    """Each lock's holder and its rival are on different nodes"""
    clients.expect_smb_refused()
    spare = 6 - holder(c, "p_ip1") - holder(c, "p_ip2")
    move(c, "p_ip1", spare)
    assert holder(c, "p_ip1_nfs") == spare
    clients.expect_kept("after a move")
    c.sh(1, "cotdb rolling-restart --yes", 600)
    wait_served(c)
    clients.expect_kept("after a rolling restart")
    assert (c.failures(1), c.fencings()) == ([], [])


def node_loss(c, clients, lose, fencing_s):
    """lose() hits node1"""
    move(c, "p_ip2", 2)
    move(c, "p_ip1", 1)
    clients.expect_kept("before the loss")
    c.set_property("stonith-timeout", f"{2 * fencing_s}s")
    c.sandbox("fencing", fencing_s)
    lose()
    c.wait("node1 is fenced", c.fencings, 2 * fencing_s, 1)
    c.wait("another node has its address", lambda: holder(c, "p_ip1_nfs", 2) > 1, 60, 1)
    clients.expect_kept("after the loss")
    clients.finish(at=2)
