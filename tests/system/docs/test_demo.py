# SPDX-License-Identifier: GPL-3.0-or-later
"""What the demos print is true: their figures agree with each other, with the nodes' logs and with the share."""
import os
import re
import subprocess

import pytest

from harness import SOURCE, Cluster

SCREEN_LINES, SCREEN_COLUMNS = 24, 120
TOKEN_S = 1
ROW = r"(?m)^ +10\.77\.0\.20\d +(node\d)(?: -> (node\d))? +(\S+) s +(kept|reset) +(kept|lost)"


def demo(*options):
    done = subprocess.run([SOURCE + "/tools/sandbox", "demo", *options], stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, text=True)
    print(done.stdout)
    assert done.returncode == 0
    return done.stdout


def figures(pattern, output):
    found = re.search(pattern, output)
    assert found, pattern
    return [float(figure) for figure in found.groups()]


@pytest.mark.seconds(600)
def test_file_server():
    output = demo()
    c = Cluster(3)
    lines = output.splitlines()
    assert len(lines) <= 2 * SCREEN_LINES and max(map(len, lines)) <= SCREEN_COLUMNS
    assert "cotdb health: ok; nodes serving: 3" in output

    lost = re.search(r"== (\w+) loses power", output)[1]
    noticed, fenced = figures(r"notices it after (\S+) s, .* fenced after (\S+) s", output)
    rows = re.findall(ROW, output)
    assert len(rows) == 6
    (old, new, waited, *fate), others, balanced = rows[0], rows[1:3], rows[3:]
    assert old == lost and new not in ("", lost) and fate == ["reset", "lost"]
    assert TOKEN_S <= noticed < fenced < float(waited)
    assert [node for _, node in c.fencings()] == [lost]
    assert [row[1] for row in others] == ["", ""]
    assert [row[:2] for row in balanced if row[1]] == [(new, lost)]
    assert [row[3:] for row in others + balanced] == [("kept", "kept")] * 5
    assert f"from {new} to {lost}, which keeps 1 connection" in output

    # The last line reaches the share, which has as many lines as the demo says
    gets = "".join(f"get ledger-{number} {os.environ['TMPDIR']}/ledger-{number}\n" for number in (201, 202, 203))
    subprocess.run(lines[-1].split()[1:], input=gets, cwd=SOURCE, text=True, check=True, timeout=60)
    written = subprocess.check_output('cat "$TMPDIR"/ledger-*', shell=True).count(b"\n")
    assert figures(r"has all (\d+) lines", output) == [written] and written >= 90


@pytest.mark.long
@pytest.mark.seconds(600)
def test_database():
    output = demo("--database", "--down")
    detection, fencing, recovery = figures(r"detection (\S+) s, fencing (\S+) s, recovery (\S+) s", output)
    assert detection >= TOKEN_S and fencing > 0 and recovery > 0
    assert figures(r"other nodes waited for (\S+) s", output)[0] >= TOKEN_S
    counted, made = figures(r"check: ok, the records count (\d+), increments made: (\d+)", output)
    assert counted == made > 0 and output.count("the records count") == 1
    assert figures(r"check: ok, the records have all (\d+) increments", output)[0] > 0


@pytest.mark.long
@pytest.mark.seconds(900)
def test_samba():
    output = demo("--samba", "--down")
    noticed, fenced, pause = (figures(step + r" +(\S+) s", output)[0]
                              for step in ("the node is lost", "it is fenced", "no file was copied"))
    assert TOKEN_S <= noticed < fenced < pause
    assert "at the end: 0 differ." in output and " not in " not in output
