# SPDX-License-Identifier: GPL-3.0-or-later
"""conftest.py: these tests use the modules of the tests of Samba, the manual and releases"""
import pathlib
import sys

import pytest

sys.path += [str(pathlib.Path(__file__).parent.parent / name) for name in ("samba", "docs", "release")]


@pytest.fixture
def disk(tmp_path):
    """A directory that Ganesha can serve"""
    import nfs_cluster
    from harness import build

    build.packages("nfs")
    with nfs_cluster.disk(tmp_path) as place:
        yield place
