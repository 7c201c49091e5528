# SPDX-License-Identifier: GPL-3.0-or-later
"""`make install` restarts nothing, and Pacemaker may fence a node whose monitor or stop fails. So these two actions
work with what any release has started."""
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

import pytest

import build

BUILD = pathlib.Path(build.BUILD)
SUCCESS, NOT_RUNNING = 0, 7


class Node:
    """The agents, with all their files in one directory, and without Pacemaker"""

    def __init__(self, directory):
        self.directory, self.programs = directory, []
        for name in "attrd_updater", "crm_attribute", "cibadmin", "ctdb", "logger", "nfs-probe":
            self.script(name, "#!/bin/sh\n")

    def script(self, name, text):
        path = self.directory / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)
        return path

    def play(self, program, release, below=""):
        (self.directory / below).mkdir(parents=True, exist_ok=True)
        player = subprocess.Popen([sys.executable, pathlib.Path(__file__).with_name("old_programs.py"), program,
                                   release, self.directory / below], stdout=subprocess.PIPE)
        self.programs.append(player)
        assert player.stdout.readline()
        return player

    def monitor_and_stop(self, agent, keeper="", **parameters):
        text = (BUILD / "agent" / agent).read_text().replace("RUN=/run/", f"RUN={self.directory}/")
        assert agent != "nfs" or f"\nRUN={self.directory}/" in text
        environment = {"PATH": f"{self.directory}:{os.defpath}", "HA_RSCTMP": self.directory, "COTDB": BUILD / "cotdb",
                       "KEEPER": keeper, "OCF_RESOURCE_INSTANCE": "p_test", "OCF_RESKEY_run_dir": self.directory,
                       "OCF_RESKEY_CRM_meta_interval": "10000",
                       **{f"OCF_RESKEY_{name}": value for name, value in parameters.items()}}
        for action, code in ("monitor", SUCCESS), ("stop", SUCCESS), ("monitor", NOT_RUNNING):
            done = subprocess.run([self.script(agent, text), action], env=environment, capture_output=True, text=True)
            assert done.returncode == code, f"{action}: {done.stderr}"


@pytest.fixture
def node():
    build.prepared()
    with tempfile.TemporaryDirectory() as directory:    # pytest's own can be too long for a socket
        made = Node(pathlib.Path(directory))
        yield made
        for program in made.programs:
            program.kill()
            program.communicate()


def test_cotdbd(node):
    for release in "0.1", "0.2", "0.4":     # those that have added to the answer
        supervisor = node.play("cotdbd", release)
        node.monitor_and_stop("cotdbd")
        assert supervisor.wait(5) == 0
        (node.directory / "supervisor.socket").unlink()


def test_smbd(node):
    for release in "0.1", "0.2":
        keeper = node.play("cotdb-smbd-keeper", release)
        node.monitor_and_stop("smbd", BUILD / "cotdb-smbd-keeper")
        assert keeper.wait(5) == -signal.SIGTERM


def test_nfs(node):
    keeper = node.play("cotdb-nfs-keeper", "0.6", "cotdb-nfs/192-0-2-1")
    node.monitor_and_stop("nfs", node.directory / "nfs-probe", ip="192.0.2.1", exports="/clusterfs/exports")
    assert keeper.wait(5) == -signal.SIGTERM


def test_events(node):
    log = node.directory / "log"
    node.script("etc/events/legacy/77.own.script", f'#!/bin/sh\necho "$*" >>{log}\n')
    node.script("cotdb-events/started", f"30 {node.directory}/etc\n")     # as release 0.6 writes them
    node.script("cotdb-events/address-192.0.2.1", "eth0 192.0.2.1 24\n")
    node.monitor_and_stop("events", ip="192.0.2.1")
    node.monitor_and_stop("events")
    assert log.read_text().splitlines() == ["releaseip eth0 192.0.2.1 24", "monitor", "shutdown"]
