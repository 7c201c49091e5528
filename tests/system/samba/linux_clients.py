# SPDX-License-Identifier: GPL-3.0-or-later
"""linux_clients.py: takes the Linux kernel's SMB client through the events of doc/handles.md, and compares what its
programs lose (vm/guest/programs.py) with the page's table. All kernels and columns go through an event together, on
two nodes from `cotdb setup`."""
import concurrent.futures
import contextlib
import os
import re
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path += [HERE + "/../cluster", HERE + "/../docs", HERE + "/../../support"]
from harness import SOURCE, Cluster, base, build, expect_equal, say             # noqa: E402
import debian_root                                                              # noqa: E402
import in_release                                                               # noqa: E402
import linux                                                                    # noqa: E402
import node_events                                                              # noqa: E402
import page                                                                     # noqa: E402
import setting_up                                                               # noqa: E402
import smbd                                                                     # noqa: E402

SECTION = page.sections("doc/handles.md")["Linux clients"]
ADVISED = re.search(r"mount -t cifs -o \S+?,(\S+)", SECTION)[1]
# The table's columns: share and mount options
COLUMNS = {"ordinary": ("ordinary", ""), "through": ("through", ADVISED), "persistent": ("persistent", ""),
           "advised": ("persistent", ADVISED)}
# Each has its own connection. After each event the rivals wait until the old handles expire, by default for 60 s.
EVERY_MOUNT = "nosharesock,handletimeout=30000"
TABLE = {event: dict(zip(COLUMNS, cells, strict=True)) for event, *cells in page.table(SECTION, "event")}
BYSTANDER = "another node loses power"
OWN, RIVAL = smbd.ADDRESSES
PORT, NEWNS = 97, 0x20000


def run(*argv, **options):
    return subprocess.run(argv, check=True, stdout=-1, text=True, timeout=120, **options).stdout


@contextlib.contextmanager
def ext4():
    """A directory on a new ext4, which shows what has not been synced. The mount ends with the test's processes."""
    assert linux.libc.unshare(NEWNS) == 0
    run("mount", "--make-rslave", "/")
    with tempfile.TemporaryDirectory() as directory:
        with tempfile.NamedTemporaryFile(dir="/dev/shm") as image:
            run("mkfs.ext4", "-q", "-b", "4096", image.name, "512M")
            run("mount", "-o", "loop,noauto_da_alloc", image.name, directory)
        try:
            yield directory
        finally:
            run("umount", "--lazy", directory)


def unsynced(path):
    """The first and the last byte of each range that is only in memory"""
    return [(int(first), int(last)) for first, last in
            re.findall(r"(?m)^ *\d+: *(\d+)\.\. *(\d+):.*delalloc", run("filefrag", "-v", "-b1", path))]


def git(directory, *args):
    return subprocess.run(["git", f"--git-dir={directory}/git/.git", *args], stdout=-1, stderr=-2, text=True,
                          timeout=60)


class Lab(Cluster):
    setup_options, mount_options = "", EVERY_MOUNT

    def __init__(self, fs):
        super().__init__(2, *setting_up.OPTIONS, "--fs", fs)
        self.columns = list(COLUMNS)[:None if smbd.has_persistent_handles() else 2]
        self.clients, self.directories, self.round = {}, {}, 0

    def set_up(self):
        shares = sorted({COLUMNS[column][0] for column in self.columns})
        command = f"cotdb setup --yes --name files --address {OWN}/24 --address {RIVAL}/24{self.setup_options}"
        command += "".join(
            f" --share {share}=/clusterfs/{share}" + f" --continuous {share}" * (share != "ordinary")
            for share in shares)
        setting_up.mount(self)
        self.sh(2, "cotdb setup --local --yes", 200)
        self.sh(1, command, 400)
        if {"persistent", "through"} <= set(shares):      # this leaves what setup makes with an older Samba
            self.sh(1, "net conf delparm through 'continuous availability'")
        smbd.add_user(self.node(1))
        say(self.sh(1, "smbd -V").strip())
        self.sh(1, """set -e; mkdir /clusterfs/template; cd /clusterfs/template
            printf %8d 0 >counter; printf old | tee shared >quiet
            git init -q --template= git; cd git
            git config user.name Test; git config user.email test@example.org; git config maintenance.auto false
            echo old >file; git add file; git commit -qm before; echo newer >file""")
        for share in shares:     # the names fill several answers
            self.sh(1, f"cd /clusterfs/{share} && mkdir many && cd many && seq -f %0200g 400 | xargs touch")

    def client_add(self, client):
        places = [(f"/run/{column}-{address}", address, *COLUMNS[column])
                  for column in self.columns for address in (OWN, RIVAL)]
        # Early writeback lets a small copy stand for one that is larger than the client's cache
        client.sh(f"""set -e; mkdir {' '.join(place for place, *_ in places)}; cd /proc/sys/vm
            echo 100 >dirty_expire_centisecs; echo 100 >dirty_writeback_centisecs
            python3 -ESB {SOURCE}/tests/system/vm/guest/programs.py {PORT} >/dev/console 2>&1 &""")
        for place, address, share, options in places:
            client.mount(f"//{address}/{share}", f"{self.mount_options},{options}".lstrip(","), place)
        self.wait(f"the programs of {client.name}", lambda: client.listens(PORT), 60, 0.5)
        self.clients[client.sh("uname -r").strip()] = client

    def on_clients(self, command):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda client: client.sh(command), self.clients.values()))

    def step(self, step):
        """{(kernel, column): {word: what happened}} so far in this round"""
        def ask(kernel):
            places = {column: [f"/run/{column}-{address}/{self.directories[kernel, column].name}"
                               for address in (OWN, RIVAL)] for column in self.columns}
            return self.clients[kernel].ask([step, places], PORT)

        with concurrent.futures.ThreadPoolExecutor() as pool:
            return {(kernel, column): seen for kernel, answer in zip(self.clients, pool.map(ask, self.clients))
                    for column, seen in answer.items()}

    def power_loss(self, *nodes):
        """The nodes share the host's memory, so this has to discard what the copies' node has not synced"""
        copies = {key: directory / "copy" for key, directory in self.directories.items() if self.own in nodes}
        super().power_loss(*nodes)
        for path in copies.values():
            with open(path, "r+b") as file:
                for first, last in unsynced(path):
                    os.pwrite(file.fileno(), bytes(last + 1 - first), first)

    def connections(self):
        """ss's lines for the connections that the event is to hit"""
        return self.sh(self.own, f"ss -Htnp state established src {OWN}:445")

    def crash_smbd(self, undo):
        self.sh(self.own, "kill -KILL " + " ".join(re.findall(r"pid=(\d+)", self.connections())))

    def drop(self, undo, *matches):
        for verb, call in ("-A", self.sh), ("-D", lambda *args: undo.callback(self.sh, *args)):
            call(self.own, " && ".join(f"iptables {verb} INPUT -p tcp -d {OWN} {match} -j DROP" for match in matches))

    def reset(self, undo):
        """The clients stay away until their rivals have worked, which other events leave to chance"""
        with contextlib.ExitStack() as away:
            self.drop(away, "--syn")
            pids = ",".join(re.findall(r"pid=(\d+)", self.connections()))
            assert pids, "the clients have smbds"
            self.on_clients(f"ss -K dst {OWN}")
            self.wait("their smbds have ended", lambda: self.fails(self.own, f"ps -p {pids}"), 20, 0.2)
            self.step("meanwhile")
            self.wait("the rivals have written", lambda: all(
                (directory / "shared").read_text() == "new" and int((directory / "counter").read_text()) > 2
                for directory in self.directories.values()), 15, 0.2)

    def forget(self, undo):
        """ss stands for the client's timeout, which is three minutes. The server hears nothing of it."""
        undo.callback(self.sh, self.own, f"ss -K state established src {OWN}:445")
        peers = re.findall(r":445 +(\S+):(\d+)", self.connections())
        self.drop(undo, *(f"-s {address} --sport {port}" for address, port in peers))
        self.on_clients(f"ss -K dst {OWN}")

    def forget_and_change_node(self, undo):
        """A route and NAT stand for a name that now resolves to the other node"""
        address = base.address(base.load_conf(), self.other)
        undo.callback(self.sh, self.own, f"ss -K state established src {OWN}:445")
        undo.callback(self.sh, self.other, "iptables -t nat -F")
        undo.callback(self.sh, self.other, f"ss -K state established src {address}:445")
        undo.callback(self.on_clients, f"ip route delete {OWN}")
        self.sh(self.other, f"iptables -t nat -A PREROUTING -p tcp -d {OWN} -j DNAT --to {address}")
        self.on_clients(f"ip route add {OWN} via {address} && ss -K dst {OWN}")

    EVENTS = {"smbd crashes": crash_smbd, "its connection is reset": reset,
              "its network breaks unnoticed, and it comes back to another node": forget_and_change_node,
              "its network breaks unnoticed, and it comes back to the same node": forget}

    def prepare(self, event):
        """Both nodes serve, and the programs are at work in new directories"""
        node_events.switch_on(self)
        self.wait_active()
        node_events.wait_served(self)
        self.settle()
        self.own = node_events.holder(self, OWN)
        self.other = 3 - self.own
        if node_events.holder(self, RIVAL) != (place := self.own if event == BYSTANDER else self.other):
            node_events.move(self, "p_ip2", place)
        self.programs_begin()

    def directories_make(self):
        self.round += 1
        self.directories = {(kernel, column): self.shared_file(f"{COLUMNS[column][0]}/{self.round}-{kernel}-{column}")
                            for kernel in self.clients for column in self.columns}
        for directory in self.directories.values():
            shutil.copytree(self.shared_file("template"), directory)
        run("chown", "-R", f"{smbd.UID}:{smbd.UID}", *self.directories.values())

    def programs_begin(self):
        self.directories_make()
        for step in "connect", "spawn", "begin":
            seen = self.step(step)
        expect_equal({key: words for key, words in seen.items() if words}, {}, "the programs work")
        self.wait("the copies have begun", lambda: all(
            any(path.stat().st_size for path in directory.glob("copy")) for directory in self.directories.values()), 20)

    def go_through(self, event):
        """The cells of that row that are wrong"""
        self.prepare(event)
        say("--- " + event)
        with contextlib.ExitStack() as undo:
            self.step("event")
            if event in self.EVENTS:
                self.EVENTS[event](self, undo)
            else:
                node_events.cause(self, event, self.own, self.other)
            if event != "its connection is reset":
                self.step("meanwhile")
            expect_equal([seen for seen in self.step("reconnect").values() if "broken" in seen], [],
                         "the clients are connected")
            results = self.step("end")
        return [f"{event}: {key}: {seen}" for key, seen in results.items() if not self.is_as_in_table(event, key, seen)]

    def is_as_in_table(self, event, key, seen):
        directory, cell = self.directories[key], TABLE[event][key[1]]
        if (fsck := git(directory, "fsck")).returncode:
            seen["repository"] = fsck.stdout
        elif "git" not in seen and git(directory, "show", "HEAD:file").stdout != "newer\n":
            seen["repository"] = "the commit has succeeded, and is missing"
        say(f"{' '.join(key)}: {seen or 'nothing'}")
        certain, possible = (set(re.findall(r"\w+", text)) - {"nothing"} for text in (cell.partition("(")[0], cell))
        if event != BYSTANDER:
            possible |= {"error", "git"}
            # A soft mount gives up, and `ss -K` can fail a write with ECONNABORTED on any mount
            if "copy" in seen and ("hard" not in COLUMNS[key[1]][1] or re.search("reset|unnoticed", event)):
                certain, possible = certain - {"writes"}, possible | {"copy"}
        return certain <= set(seen) <= possible


@contextlib.contextmanager
def lab_with_clients(kind, kernels):
    """kernels: their directories"""
    build.packages("cifs")
    with ext4() as fs, kind(fs) as lab:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            clients = pool.map(linux.boot, kernels)
            lab.set_up()
            list(pool.map(lab.client_add, clients))
        yield lab


def check(kernels, events):
    with lab_with_clients(Lab, kernels) as lab:
        expect_equal([cell for event in events for cell in lab.go_through(event)], [], "the table is right")


def kernels_with_4_25():
    """Moves the test to a Debian with Samba 4.25, if need be. That gets the host's kernels, because it would have to
    unpack them at each run."""
    bound = [f"/opt/linux-{version}" for version in linux.KERNELS]
    kernels = bound if all(map(os.path.isdir, bound)) else list(map(linux.kernel, linux.KERNELS))
    if not smbd.has_persistent_handles():
        in_release.move_to(debian_root.BACKPORTS, list(zip(kernels, bound)))
    return kernels
