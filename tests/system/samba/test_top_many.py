# SPDX-License-Identifier: GPL-3.0-or-later
"""Of 150 clients, six open one file in a loop. `cotdb top` shows its path first."""
import pytest

from top_terminal import HOT, Terminal, hot_clients


@pytest.mark.long
@pytest.mark.alone
def test_the_hot_file_is_first(cluster):
    c = cluster(3, "--no-pacemaker", "--samba", "--device-ids", "--token", "3000")
    print(c.sh(1, "smbd -V"))
    with hot_clients(150, 6):
        terminal = Terminal(c, 2)
        c.wait("the path is first", lambda: HOT in terminal.first_record(), 3)
        c.wait("with its share", lambda: f"[share] {HOT}" in terminal.first_record(), 3)
        c.wait("and its user", lambda: any("users smbuser" in line for line in terminal.lines()), 3)
        c.wait("and the load", lambda: "DATABASES" in " ".join(terminal.lines()), 3)
        print(*terminal.lines(), sep="\n")
        terminal.quit(b"q")
