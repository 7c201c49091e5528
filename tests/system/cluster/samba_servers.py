# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of Samba's servers run on a node. pidof cannot tell: it also finds the `smbd -b`, `smbd -V` and `winbindd -V`
with which the agents and cotdb-check ask for the build and version, whether or not Samba may start."""
import re

# The arguments must begin with the program's name. During an exec, ps may print those of the caller, or none.
SERVER = re.compile(r"(?m)^\S*/(smbd|winbindd)(?: \(deleted\))? +(?=(?:\S*/)?\1\b)(?!\S+ -[bV]$)")


def samba_servers(c, k):
    """The names of those that run on node k"""
    return set(SERVER.findall(c.sh(k, "ps -eww -o exe:100,args")))
