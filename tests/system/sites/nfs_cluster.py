# SPDX-License-Identifier: GPL-3.0-or-later
"""nfs_cluster.py: a cluster from `cotdb setup` to which doc/nfs.md adds NFS, and Linux clients that rival for locks"""
# reads: tests/system/sites/nfs_client.py
import concurrent.futures
import contextlib
import pathlib
import shlex
import subprocess

from harness import build
import linux
import page
import setting_up

FIRST, SECOND = "10.77.0.201", "10.77.0.202"
EXPORTS = "/clusterfs/.cotdb/exports.conf"
PAGE = page.sections("doc/nfs.md")
STEPS = PAGE["Add it to a cluster"]
WITH_PCS = {"nfs.crm": "nfs.pcs", "crm configure load update": "sh"}


@contextlib.contextmanager
def disk(directory):
    """An ext4 of its own, because Ganesha needs file handles, and serves no tmpfs"""
    image, place = directory / "image", directory / "fs"
    place.mkdir()
    subprocess.run(["mkfs.ext4", "-q", image, "200M"], check=True)
    subprocess.run(["mount", "-o", "loop", image, place], check=True)
    try:
        yield str(place)
    finally:
        subprocess.run(["umount", "--lazy", place], check=True)


def typed(c, command):
    command = command.replace("editor ", "sed -i 's/192.0.2.1/10.77.0.20/' ")
    print("#", command, flush=True)
    return c.sh(1, "cd /tmp; " + command, 300)


def exports_of_page(is_gluster=False):
    (lines,) = (block for block in page.blocks(STEPS) if block[0] == "EXPORT {")
    text = "\n".join(lines).replace("192.0.2.", "10.77.0.") + "\n"
    return text.replace("FSAL { Name = VFS; }", page.blocks(PAGE["GlusterFS"])[0][0]) if is_gluster else text


def begin(cluster, n, *options, has_pcs=False):
    """The host has the packages, and the nodes have no systemd"""
    build.packages("nfs")
    is_gluster = "glusterfs" in options
    c = setting_up.begin(cluster, n, *options)
    setting_up.prepare_by_hand(c)
    setting_up.answer(c, 1, setting_up.SETUP + " --yes")
    setting_up.write(c, exports_of_page(is_gluster), EXPORTS)
    for host, command in page.commands(PAGE["GlusterFS"]) * is_gluster + page.commands(STEPS):
        for words, instead in WITH_PCS.items() if has_pcs else ():
            command = command.replace(words, instead)
        said = typed(c, command) if host == "fs1" else ""
        assert "cotdb check" not in command or said.endswith("0 errors, 0 warnings\n"), said
    wait_served(c)
    return c


def holder(c, resource, at=1):
    """The number of the node that runs it, or 0"""
    name = c.run(at, f"crm_resource --locate --quiet --resource {resource}").stdout.strip()
    return int(c.alias(name)[4:]) if name else 0


def wait_served(c, at=1, seconds=60):
    c.wait("each address has its server", lambda: all(
        holder(c, f"p_ip{i}_nfs", at) == holder(c, f"p_ip{i}", at) != 0 for i in (1, 2)), seconds, 1)


def move(c, resource, to, at=1):
    c.sh(at, f"crm_resource --move -r {resource} --node {c.name(to)} && crm_resource --wait && "
             f"crm_resource --clear -r {resource}", 300)


class Program:
    """nfs_client.py in a machine"""

    def __init__(self, c, machine, role, path):
        self.machine, self.role, self.log = machine, role, f"/run/{role}.log"
        self.pid = machine.sh(f"python3 -ESB /run/client.py {role} {path} >{self.log} 2>&1 & echo $!").strip()
        c.wait(f"the {role} client has asked for {path}", self.lines, 90, 1)

    def lines(self):
        return self.machine.sh(f"cat {self.log}").splitlines()


class Clients:
    """Two machines. Each holds a lock through the first address, and tries to get the other's through the second."""

    def __init__(self, c):
        self.c = c
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.machines = list(pool.map(self.boot, [linux.kernel()] * 2))
        one, other = self.machines
        self.busy, self.idle = Program(c, one, "busy", "/mnt/1/busy"), Program(c, other, "idle", "/mnt/1/idle")
        self.rivals = Program(c, other, "rival", "/mnt/2/busy"), Program(c, one, "rival", "/mnt/2/idle")
        self.expect_kept("at first")

    @staticmethod
    def boot(kernel):
        """The page's command, but without mount.nfs"""
        machine = linux.boot(kernel)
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
