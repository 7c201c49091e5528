# SPDX-License-Identifier: GPL-3.0-or-later
"""servers.py: machines as an admin has them, with systemd as process 1, and an admin who types what the pages say.

    with started(WithCrmsh, 2) as lab:      # the pages are typed, and clients work
        with lab.planned("a reboot", 2):
            lab.type(2, "reboot")

WithCrmsh makes the cluster by doc/fencing.md, GFS2 by doc/filesystems.md, and the file server by doc/tour.md, up to its
Linux client.
Nothing stands in for a command but `editor`, and guest/cibadmin, which lengthens the time-outs of setup's resources.
The hosts have the pages' names and, but for the network, their addresses.
"""
import contextlib
import json
import re
import shlex
import subprocess
import sys
from typing import Iterator
from xml.etree import ElementTree

import machines
import qemu
from vmlab import CLUSTER_NET, IDLE_ROUNDS, Lab, at_once, base, expect, expect_equal, say, smbd

import server_disk
from server_disk import HOSTS

sys.path.append(base.SOURCE + "/tests/system/docs")

import page                                                                     # noqa: E402

SYSTEM = ["TERM=dumb", "systemd.show_status=no", "systemd.journald.forward_to_console=yes",
          "systemd.default_timeout_start_sec=600"]
FENCING = page.sections("doc/fencing.md")
GFS2 = page.commands(page.sections("doc/filesystems.md")["GFS2 and OCFS2"])
TOUR = {heading: [command for _, command in page.commands(text)]
        for heading, text in page.sections("doc/tour.md").items()}
USER, PASSWORD = "alice", "secret"
SAMBA_UNITS = ["smbd", "nmbd", "winbind", "ctdb"]
SLOW = 600                          # seconds for what takes these machines one to three minutes
START = 2 * SLOW                    # seconds for a node to start all its resources, which can take six minutes
ADDRESS = CLUSTER_NET + ".11"       # p_ip1 of the examples
# What the pages leave to the reader. A resource agent needs seconds in these machines, and the example's monitors would
# take all their time: so its intervals and time-outs are made ten times as long. So are those of the daemon for
# its own work: making or reading the volatile databases can take more than ten seconds there.
PATIENT = ("hang_timeout=100s peer_timeout=100s state_timeout=150s retire_timeout=30s revoke_timeout=100s "
           "drain_timeout=100s stop_timeout=50s")
FILLED_IN = {"192.0.2.": CLUSTER_NET + ".",
             "./cotdb_*.deb ./lib": "/srv/packages/cotdb_*.deb /srv/packages/lib",
             "mount.cifs": f"PASSWD={PASSWORD} mount.cifs",
             "projects": smbd.SHARE,
             "cotdb setup": f"PATIENT='{PATIENT}' PATH={server_disk.TOOLS}:$PATH cotdb setup --timeout={SLOW}",
             "cotdb check": f"cotdb check --timeout={SLOW}",
             "cotdb verify": f"cotdb verify --timeout={SLOW // 4}",
             "cotdb wait-serving": f"cotdb wait-serving --timeout={START}",
             "editor ": f"sed -i -E -e 's/192[.]0[.]2[.]/{CLUSTER_NET}./g' "
                        f"-e 's/recovery_lock=/{PATIENT} &/' "
                        r"-e 's/( (interval|timeout)=[1-9][0-9]*)s/\10s/g' "}
ANSWERS = {r"passwd|pcs host auth|smbpasswd|smbclient": PASSWORD, r"apt|mkfs": "y"}
AT_TERMINAL = {"cotdb setup": ["yes"], "cotdb verify": [PASSWORD, "yes"]}      # these ask only there
# In the journal: of Pacemaker, of cotdb, of systemd. pacemaker-based forks a "disk-writer" for the CIB, and that
# child can outlive the unit.
TROUBLE = re.compile(r"will be fenced|Requesting .*fencing|was terminated \(|Unexpected result|"
                     r"cotdb[\w-]*\[\d+\]: .*(?:to fence|is killed|killing |not all records)|"
                     r"(?:pacemaker|corosync|sbd)\.service: .*"
                     r"(?:Failed|timed out|left-over|(?<!\(pacemaker-based\) )remains running)")


def filled_in(command: str) -> str:
    for words, meant in FILLED_IN.items():
        command = command.replace(words, meant)
    # pcs takes corosync's options after the last node
    return re.sub(r"^(pcs cluster setup .*?) --", rf"\1 totem seqno_unchanged_const={IDLE_ROUNDS} --", command)


class Client:
    """counter.py, connected to one address"""

    def __init__(self, directory: str, address: str) -> None:
        self.path = f"{directory}/node1/client-{address}"
        with open(self.path, "w") as out:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "/usr/bin/python3", "-EB", machines.HERE + "/counter.py",
                 smbd.write_client(directory), address, f"{USER}%{PASSWORD}"], stdout=out, stderr=out)

    def numbers(self) -> list[int]:
        if self.process.poll() is not None:
            sys.exit("expected: the client runs\n" + base.read(self.path)[-1000:])
        return [int(number) for number in re.findall(r"^(\d+)\n", base.read(self.path), re.M)]

    def losses(self) -> int:
        return len(re.findall("^lost", base.read(self.path), re.M))


class Servers(Lab):
    """What does not depend on the admin's tools"""
    unused: list[str] = []      # units

    def __init__(self, directory: str, n: int) -> None:
        super().__init__(directory, n)
        self.clients: dict[int, Client] = {}    # by the node whose own address it uses; 0 has the one that moves

    def machines_make(self) -> machines.Machines:
        image = server_disk.image_make(self.directory)
        disks = {k: machines.disk_with(image, server_disk.own_files(k)) for k in self.numbers}
        return machines.Machines(self.directory, disks, "/sbin/init",
                                 SYSTEM + [f"systemd.mask={u}.service" for u in self.unused],
                                 root="/dev/vdc", may_reboot=True)

    def sh(self, k: int, command: str, timeout: float = SLOW) -> str:
        return super().sh(k, command, timeout)

    def settle(self, k: int = 1) -> None:
        self.sh(k, "crm_resource --wait", START)

    def journal(self, k: int) -> str:
        """Of all boots, from the console: that costs the machine nothing, and it may be off."""
        return self.log(k, "console")

    def type(self, k: int, command: str) -> str:
        """A command of a page, which has to succeed: all that it prints."""
        say(f"{HOSTS[k - 1]}# {command}")
        command = filled_in(command)
        answers = "".join(f"yes {answer} | " for asks, answer in ANSWERS.items() if re.match(asks, command))
        for asks, lines in AT_TERMINAL.items():
            if asks in command:
                command = shlex.join(["python3", "-ESB", server_disk.TOOLS + "/terminal.py", command, *lines])
        return self.sh(k, f"exec 2>&1; cd /root; {answers}{command}", 2 * START)

    def type_on_two(self, commands: list[tuple[str, str]]) -> None:
        for host, command in commands:
            for k in (1, 2) if host == "all" else [HOSTS.index(host) + 1]:
                self.type(k, command)

    # ---- the installation ------------------------------------------------------------------------

    def install(self, k: int) -> None:
        """From the first boot to a node with the packages and a user."""
        self.power_on(k)
        self.wait(f"{HOSTS[k - 1]} has booted", lambda: "Startup finished" in self.journal(k), SLOW, 1)
        expect_equal(self.sh(k, "cat /proc/1/comm"), "systemd\n", "with systemd as process 1")
        for command in TOUR["Install"]:
            self.type(k, command)

    def checked(self, k: int) -> None:
        output = self.sh(k, FILLED_IN["cotdb check"], 2 * SLOW)
        expect(output.endswith("\n0 errors, 0 warnings\n") and re.findall(r"\[(\S+)\]\n", output) == ["fileid-source"],
               "cotdb check only remarks that the name /dev/vda may change: " + output)

    def health_checked(self, k: int) -> None:
        """A node's own failover check has 30 s (cotdb(8)), too little for an emulated processor. checked() gives it
        more time, and allows no warning."""
        problems = json.loads(self.run(k, "cotdb health --timeout=60s --output-as=json").stdout)["problems"]
        warnings = [problem["detail"] for problem in problems if problem["name"] == "config-warning"]
        expect_equal([text for text in warnings if set(re.findall(r"\[([\w-]+)\]", text)) != {"failover-unknown"}], [],
                     "health warns of nothing in the configuration")

    # ---- under load ------------------------------------------------------------------------------

    def client_add(self, k: int) -> None:
        self.clients[k] = Client(self.directory, f"{CLUSTER_NET}.{k}" if k else ADDRESS)

    def client_remove(self, k: int) -> None:
        process = self.clients.pop(k).process
        process.kill()
        process.wait()

    def serves(self, *numbers: int) -> None:
        """These nodes do, or all; and so does the address that moves."""
        before = {k: len(self.clients[k].numbers()) for k in (0, *(numbers or self.clients))}
        self.wait(f"the clients of {' '.join(HOSTS[k - 1] if k else ADDRESS for k in before)} work",
                  lambda: all(len(self.clients[k].numbers()) > n + 2 for k, n in before.items()), START)

    def failures_listed(self, k: int) -> list[dict[str, str]]:
        return [f.attrib for f in ElementTree.fromstring(self.sh(k, "crm_mon -1 --output-as=xml")).iter("failure")]

    def journal_ends(self) -> dict[int, int]:
        return {k: len(self.journal(k)) for k in self.numbers}

    def expect_untroubled(self, marks: dict[int, int], asked: int) -> None:
        """Since these ends of the journals: crm_mon forgets a failure after its failure-timeout."""
        lines = [line for k, mark in marks.items() for line in self.journal(k)[mark:].splitlines()]
        expect_equal([line for line in lines if TROUBLE.search(line)], [], "nobody was fenced, and nothing has failed")
        expect_equal(self.failures_listed(asked), [], "Pacemaker lists no failure")

    @contextlib.contextmanager
    def planned(self, what: str, *leaving: int) -> Iterator[None]:
        """A step that only the clients of these nodes may notice, and after which all nodes serve."""
        say("== " + what)
        staying = [k for k in self.clients if k and k not in leaving]
        marks = self.journal_ends()
        drawn = {k: len(client.numbers()) for k, client in self.clients.items()}
        before = [(self.clients[k].losses(), self.status(k)["node"]["boot_id"]) for k in staying]
        yield
        self.serves()
        self.settle(staying[0])
        self.expect_untroubled(marks, staying[0])
        expect_equal([(self.clients[k].losses(), self.status(k)["node"]["boot_id"]) for k in staying], before,
                     f"engines and connections have lasted on {[HOSTS[k - 1] for k in staying]}")
        numbers = [n for k, client in self.clients.items() for n in client.numbers()[drawn.get(k, 0):]]
        expect(len(numbers) == len(set(numbers)), f"each of {len(numbers)} numbers was drawn once")


class WithCrmsh(Servers):
    unused = ["pcsd", "pcsd-ruby"]

    def start(self) -> None:
        """Two nodes, and clients that work on both"""
        at_once(self.install, (1, 2))
        self.cluster_make()
        self.configure()
        for k in 0, 1, 2:
            self.client_add(k)
        self.serves()

    def cluster_make(self) -> None:
        self.type_on_two(page.commands(FENCING["SBD with a disk"]))
        for k in 1, 2:
            expect("2Node" in self.sh(k, "corosync-quorumtool -s"), "either node alone would have quorum")
        self.type_on_two(GFS2)
        self.sh(1, "crm_attribute -n load-threshold -v 0%")     # or Pacemaker does one thing at a time

    def samba_units(self, k: int) -> list[str]:
        """Those that systemd runs, or would start at a boot"""
        states = self.sh(k, "systemctl show -p ActiveState -p UnitFileState " + " ".join(SAMBA_UNITS)).split("\n\n")
        return [unit for unit, state in zip(SAMBA_UNITS, states, strict=True)
                if re.search("=(active|activating|enabled)$", state, re.M)]

    def linux_connects(self) -> None:
        """One more machine mounts the share, and writes a file."""
        address = CLUSTER_NET + ".61"

        def succeeds(command: str, seconds: float) -> bool:
            try:
                code, out, err = machines.ask((address, machines.COMMAND_PORT), command, seconds)
            except OSError:
                return False
            print(out + err, end="")
            return code == 0

        base.ip("tuntap add client mode tap\nlink set client up master net0\n")
        with open(self.directory + "/node1/client-console", "w") as console:
            machine = qemu.boot(qemu.kernel(), qemu.HERE + "/guest/client-init", console, layers=[],
                                words=["quiet", f"ADDRESS={address}"], taps={"client": "02:00:00:77:00:3d"})
        self.wait("the Linux client has booted", lambda: succeeds("true", 10), SLOW, 1)
        for command in *TOUR["Connect"], "umount /mnt":
            expect(succeeds(filled_in(command), SLOW), "client# " + command)
        machine.kill()
        machine.wait()
        expect_equal(self.sh(2, f"cat /clusterfs/{smbd.SHARE}/plan.txt"), "hello\n", "its file is in the share")

    def configure(self) -> None:
        """From the cluster to a file server that has the user"""
        setup, user_add, verify = TOUR["Set up"] + TOUR["Verify"]
        for command in TOUR["Mount the filesystem"]:
            self.type(1, command)
        marks = self.journal_ends()
        expect_equal(at_once(self.samba_units, (1, 2)), [SAMBA_UNITS] * 2, "Debian has enabled Samba's services")
        health = self.type(1, setup).partition("cotdb health: ")[2]
        expect(bool(health) and set(re.findall(r"\* ([\w-]+):", health)) <= {"config-warning"},
               "setup ends with a healthy cluster: " + health)
        self.health_checked(1)
        expect_equal(at_once(self.samba_units, (1, 2)), [[], []], "systemd leaves Samba to Pacemaker on both nodes")
        self.type(1, user_add)
        # Without a name it would list the shares. But samba-dcerpcd ends if it has no client after its first 10 s
        # (rpc_host_shutdown(), source3/rpc_server/rpc_host.c), and its workers can take longer to start here.
        output = self.type(1, f"{verify} {smbd.SHARE}")
        expect(" has moved from " in output, "verify moves an address")
        expect_equal(re.findall(r"\b([A-Z]+): ", output), ["OK"], "and passes without a finding")
        self.linux_connects()
        at_once(self.checked, (1, 2))
        self.expect_untroubled(marks, 1)
