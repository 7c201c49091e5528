# SPDX-License-Identifier: GPL-3.0-or-later
"""linux_kept.py: with keep_connections, Linux clients with default mount options lose nothing to planned work."""
import json
import shlex

from linux_clients import OWN, RIVAL, SOURCE, Lab, expect_equal, git, lab_with_clients, node_events, say


class KeepingLab(Lab):
    setup_options, mount_options = " --keep-connections", ""

    def __init__(self, fs):
        super().__init__(fs)
        self.columns = [column for column in self.columns if column in ("ordinary", "persistent")]

    def on_node(self, command):
        said = self.sh(1, command, 900)
        say(said)
        return said

    def lost_through(self, what, act):
        """What the programs of the table lose, which here includes a failed call"""
        say("--- " + what)
        self.programs_begin()
        self.step("event")
        act()
        for step in "meanwhile", "reconnect", "end":
            results = self.step(step)
        expect_equal({key: seen for key, seen in results.items() if seen}, {}, "the programs have lost nothing")
        expect_equal({git(directory, "show", "HEAD:file").stdout for directory in self.directories.values()},
                     {"newer\n"}, "the commits are there")

    def kept(self):
        return sum(node["connections"] for address in json.loads(self.sh(1, "cotdb addresses --json"))["addresses"]
                   for node in address["kept_on"])

    def check_moves(self):
        """The move leaves both addresses on one node, and balance takes one of them away"""
        first, second = (node_events.holder(self, address) for address in (OWN, RIVAL))
        assert first != second
        self.lost_through("crm resource move", lambda: self.on_node(
            f"crm resource move p_ip1 {self.name(second)} && crm_resource --wait && crm resource clear p_ip1"))
        expect_equal(self.kept(), len(self.clients), "the connections of one address are kept")
        self.lost_through("balance", lambda: self.on_node("cotdb addresses balance --yes | grep 'which keeps'"))
        assert node_events.holder(self, OWN) != node_events.holder(self, RIVAL)

    def check_rolling_restart(self):
        say("--- rolling-restart")
        self.directories_make()
        for (kernel, column), directory in self.directories.items():
            (directory / "lock").touch()
            (directory / "lock").chmod(0o666)
            places = [f"/run/{column}-{address}/{directory.name}" for address in (OWN, RIVAL)]
            self.clients[kernel].sh(f"python3 -ESB {SOURCE}/tests/system/vm/guest/jobs.py /run/stop "
                                    f"{shlex.join(places)} >/run/jobs-{column} 2>&1 &")

        def numbers():
            return [int((directory / "counter").read_text()) for directory in self.directories.values()]

        def wait_counting():
            before = numbers()
            self.wait("the jobs count", lambda: all(now > then + 1 for now, then in zip(numbers(), before)), 60, 1)

        wait_counting()
        self.on_node("cotdb rolling-restart --grace 10s --yes")
        wait_counting()
        self.on_clients("touch /run/stop")
        for (kernel, column), directory in self.directories.items():
            client = self.clients[kernel]
            seen = json.loads(self.wait("the jobs have ended", lambda: client.sh(f"cat /run/jobs-{column}"), 30, 1))
            say(f"{kernel} {column}: {len(seen['written'])} updates; failed calls: {seen['failed']}")
            expect_equal(seen["written"], list(range(1, int((directory / "counter").read_text()) + 1)),
                         "no update is lost or made twice")


def check(kernels):
    with lab_with_clients(KeepingLab, kernels) as lab:
        lab.on_node("cotdb addresses balance --yes")
        lab.check_moves()
        lab.check_rolling_restart()
