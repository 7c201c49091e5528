# SPDX-License-Identifier: GPL-3.0-or-later
"""`make install` leaves none of libtool's archives, and `make uninstall` works without them."""
import subprocess

import build


def files_below(directory):
    return sorted(path.name for path in directory.rglob("*") if not path.is_dir())


def test_install_and_uninstall(tmp_path):
    build.build(str(tmp_path))
    installed = files_below(tmp_path)
    assert {"libcotdb.so", "libcotdb.so.0", "libcotdb.so.1", "cotdb-preload.so"} <= set(installed)
    assert [name for name in installed if name.endswith(".la")] == []
    subprocess.run(["make", "-s", "-C", build.BUILD, "uninstall", f"DESTDIR={tmp_path}"], check=True)
    assert files_below(tmp_path) == []
