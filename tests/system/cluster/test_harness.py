# SPDX-License-Identifier: GPL-3.0-or-later
"""The harness does not take a command that has died or never run for one that has failed or found nothing."""
import pytest


def test_dead_commands(cluster):
    c = cluster(1, "--bare", "--no-pacemaker")
    assert c.fails(1, "false") and c.fails(1, "exit 255") and not c.fails(1, "true")
    assert c.output(1, "echo text; exit 3", (0, 3)) == "text\n"
    with pytest.raises(SystemExit, match="exit code 2, not in"):
        c.output(1, "grep word /nowhere", (0, 1))
    for command in "/nowhere", "kill -KILL $$", "sh -c 'kill -KILL $$'; exit", "timeout 0.1 sleep 10":
        with pytest.raises(SystemExit, match="did not run to its end"):
            c.fails(1, command)
    c.power_loss(1)
    with pytest.raises(SystemExit, match="did not run to its end"):
        c.output(1, "pgrep cotdb", (0, 1))
