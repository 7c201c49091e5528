# SPDX-License-Identifier: GPL-3.0-or-later
"""The tarball that tools/release makes of this tree"""
import pytest

import in_release
from test_release import CONTACT, commit, copy, ok


@pytest.mark.long
@pytest.mark.seconds(2400)
def test_the_real_tarball(tmp_path):
    """It is the same from any clone at any time, and builds without the autotools. Only a clone names its commit."""
    first, second = tmp_path / "first", tmp_path / "second"
    copy(in_release.sources() - {"MANIFEST"}, first)
    (first / "tests/run").write_text("#!/bin/sh\n")     # it would ask for the results of tests
    ok(first, f"sed -i 's/^AC_INIT.*/AC_INIT([cotdb], [9.0.0], [{CONTACT}])/' configure.ac && tools/release update && "
              "tests/unit/cli/packaging")
    commit(first)
    ok(first, "tools/release tarball")
    ok(tmp_path, "umask 077 && git clone -q first second && second/tools/release tarball second/build",
       TZ="Asia/Tokyo", XZ_OPT="-0", TAR_OPTIONS="--format=pax")
    name = "cotdb-9.0.0.tar.xz"
    ok(first / "build", f"sha256sum -c {name}.sha256 && cmp {name} {second}/build/{name}")

    make = "make cotdb-smb-probe ACLOCAL=false AUTOCONF=false AUTOMAKE=false AUTOHEADER=false"
    version = "./cotdb-smb-probe --version"
    top = first / "build/cotdb-9.0.0"       # inside a clone, whose commit is not its own
    ok(first / "build", f"tar -x -f {name} && cd {top} && ./configure -q CFLAGS=-O0 && {make}")
    assert ok(top, version) == "cotdb-smb-probe 9.0.0\n"
    assert f'PACKAGE_BUGREPORT "{CONTACT}"' in (top / "config.h").read_text()
    commit(top, "README")       # and not what has been built there
    head = ok(top, "git rev-parse --short=12 HEAD").strip()
    assert ok(top, make).split() == ["CC", "git_commit.o", "CCLD", "cotdb-smb-probe"]
    assert ok(top, version) == f"cotdb-smb-probe 9.0.0 (commit {head})\n"
    assert "CC" not in ok(top, make)
    assert ok(top, f"echo >>README && {make} -s && {version}").endswith(f" (commit {head}-dirty)\n")
