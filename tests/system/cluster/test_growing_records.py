# SPDX-License-Identifier: GPL-3.0-or-later
"""A commit that makes many records longer leaves many neighbouring holes in libtdb's free list."""
from backup import backup


def test_all_nodes_store_it(cluster):
    c = cluster(2, "--no-pacemaker")
    c.wait_active(1, 2)
    for length in 100, 200, 500:
        rows = {b"key%d" % i: b"x" * length for i in range(1000)}
        c.shared_file("backup").write_bytes(backup("grown.tdb", 1, rows))
        c.sh(1, "cotdb db restore /clusterfs/backup --database grown.tdb")
        assert c.run(2, "cotdb db diff /clusterfs/backup").returncode == 0
