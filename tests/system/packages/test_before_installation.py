# SPDX-License-Identifier: GPL-3.0-or-later
"""The packages refuse to be installed if a running engine reports a version before 0.7.0, and only then."""
import json
import os
import pathlib
import shutil
import subprocess

import pytest

SOURCE = pathlib.Path(__file__).resolve().parents[3]
SCRIPT = SOURCE / "packaging/before-installation"
# What the releases call themselves, and the last version that is not yet 0.7.0
OLD = "0.1.0", "0.2.0~dev", "0.3.0~dev", "0.4.0", "0.5.0", "0.6.0~dev", "0.6.0", "0.7.0~dev"
NEW = "0.7.0", "0.7.1~dev", "0.8.0~dev", "0.10.0", "0.60.0", "1.0.0", "10.1.0"


def status(version):
    return json.dumps({"format": 1, "version": version, "samba": {"version": "0.5.0", "connections": 0}}, indent=2)


class Node:
    """An engine that only waits, and a cotdb that answers for its socket alone. The preinst is put together as
    debian/rules does it."""

    def __init__(self, directory):
        self.directory = directory
        self.socket = f"--socket={directory}/a socket"
        self.preinst = (SOURCE / "debian/cotdb.preinst").read_text().replace(
            "#BEFORE_INSTALLATION#", SCRIPT.read_text()).replace("#DEBHELPER#", "echo goes on")
        shutil.copy("/bin/sh", directory / "cotdb-engine")
        self.engine = subprocess.Popen([directory / "cotdb-engine", "-c", "read line", "--port=1", self.socket],
                                       stdin=subprocess.PIPE)

    def cotdb_does(self, commands):
        program = self.directory / "cotdb"
        program.write_text(f'#!/bin/sh\n[ "$*" = "--output-as=json {self.socket} status" ] || exit 1\n{commands}\n')
        program.chmod(0o755)

    def cotdb_prints(self, text, code=0):
        self.cotdb_does(f"cat <<'END'\n{text}\nEND\nexit {code}")

    def stop(self):
        self.engine.kill()
        self.engine.communicate()

    def refusal(self, action="upgrade", **environment):
        done = subprocess.run(["sh", "-c", self.preinst, "preinst", action], capture_output=True, text=True, timeout=30,
                              env={"PATH": f"{self.directory}:{os.defpath}", **environment})
        assert (done.returncode, done.stdout) == (
            (1, "") if done.stderr else (0, "" if action == "abort-upgrade" else "goes on\n"))
        return done.stderr


@pytest.fixture
def node(tmp_path):
    made = Node(tmp_path)
    yield made
    made.stop()


def test_refuses_old_versions(node):
    for version in OLD:
        node.cotdb_prints(status(version))
        assert f"release {version} is running" in node.refusal()
    node.cotdb_prints(status("0.6.0"), 1)   # the engine is not active
    assert "to 0.7.0" in node.refusal("install")
    assert not node.refusal("abort-upgrade")
    assert not node.refusal(DPKG_ROOT="/target")
    node.stop()     # all that a chroot sees of the engine outside is its socket
    assert not node.refusal()


def test_refuses_nothing_else(node):
    for text in *map(status, NEW), status(None), status("0.5"), "", "cotdb 0.5.0", '{\n  "error": {}\n}':
        node.cotdb_prints(text)
        assert not node.refusal(), text
    node.cotdb_does("echo broken >&2; exit 127")
    assert not node.refusal()
    node.cotdb_does("trap '' TERM; sleep 100")
    assert not node.refusal()


def test_both_packages_have_it():
    assert "%" not in SCRIPT.read_text()
    assert "\n%pre -f packaging/before-installation\n" in (SOURCE / "packaging/cotdb.spec").read_text()
    assert "-DBEFORE_INSTALLATION=@packaging/before-installation\n" in (SOURCE / "debian/rules").read_text()
