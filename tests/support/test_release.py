# SPDX-License-Identifier: GPL-3.0-or-later
"""tools/release: what it refuses and updates, in a small tree with the real tests/run; and the real tarball."""
# reads: *
import os
import shutil
import subprocess
import textwrap

import pytest

import in_release
from test_runner import SOURCE, Tree

pytestmark = [pytest.mark.long, pytest.mark.seconds(2400)]
CONTACT = "Some Team <team@example.net>"


def sh(top, command, **env):
    """Its exit code, and all that it printed"""
    done = subprocess.run(command, shell=True, cwd=top, stdout=-1, stderr=-2, text=True,
                          env={**os.environ, "SANDBOX_BUILD": f"{top}/build", **env})
    print(textwrap.indent(done.stdout, "  "))       # or its "retried:" would count as this test's
    return done.returncode, done.stdout


def ok(top, command, **env):
    code, output = sh(top, command, **env)
    assert code == 0
    return output


def commit(top, what="-A"):
    ok(top, f"git init -q && git add {what} && git -c user.name=test -c user.email=test@example.org commit -qm test")


def copy(names, top):
    for name in names:
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(SOURCE / name, top / name)


def configure(tree, version, contact=""):
    tree.put("configure.ac", f"AC_INIT([cotdb], [{version}], [{contact}])\n")


@pytest.fixture
def tree(tmp_path):
    """Its autogen.sh fails, and so shows that nothing was refused before"""
    tree = Tree(tmp_path)
    copy(["tools/release", ".gitignore", "SECURITY", "debian/control"], tree.top)
    tree.put("NEWS", "cotdb 1.0.0 (in development)\n====\n\n* A change.\n")
    tree.put("debian/changelog", "cotdb (1.0.0~dev) UNRELEASED; urgency=medium\n\n  * x\n\n -- x <x@example.org>  x\n")
    tree.put("packaging/cotdb.spec", "Version: 0\n%changelog\n* x - 1.0.0~dev-1\n- x\n")
    tree.put("autogen.sh", "#!/bin/sh\necho not refused >&2; exit 1\n")
    (tree.top / "autogen.sh").chmod(0o755)
    configure(tree, "1.0.0~dev")
    ok(tree.top, "tools/release update")
    return tree


def test_refusals(tree, tmp_path):
    def expect(text):
        code, output = sh(tree.top, f"tools/release tarball {tmp_path}/out")
        assert code == 1 and text in output

    tree.script("system/some/test-quick")
    tree.script("system/some/long-slow", f"exit $(cat {tmp_path}/code)")
    expect("from a clone")
    commit(tree.top)
    tree.run("--full")
    expect("not run: some/slow")
    for code, text in (77, "not run: some/slow"), (1, "failed: some/slow"), (0, "it is flaky"):
        (tmp_path / "code").write_text(str(code))
        tree.run("some/slow")
        expect(text)
    assert sh(tree.top, "tools/release tarball --allow-flaky")[0] == 2

    tree.put("lib/new.c", "int i;")
    expect("?? lib/")
    commit(tree.top)
    expect("0 passed, 0 failed, 2 not run")
    assert tree.run("--all")[0] == 0
    expect("not refused")
    configure(tree, "1.0.0")
    expect(" M configure.ac")
    commit(tree.top)
    expect("run tools/release update")
    assert os.listdir(tmp_path / "out") == []


def test_update(tree):
    def update(version, contact):
        """The versions in the three logs"""
        configure(tree, version, contact)
        assert ok(tree.top, "tools/release update").startswith("updated")
        assert ok(tree.top, "tools/release update").startswith("all files agree")
        return ok(tree.top, r"""sed -n 's/^cotdb //p' NEWS; sed -n 's/^cotdb (\(.*\)).*/\1/p' debian/changelog
                                sed -n 's/^Version: *//p; s/^\*.* //p' packaging/cotdb.spec""").splitlines()

    assert update("1.0.0", "") == update("1.0.0", CONTACT) == ["1.0.0", "1.0.0", "1.0.0", "1.0.0-1"]
    for name in "SECURITY", "debian/control", "debian/changelog", "packaging/cotdb.spec":
        text = (tree.top / name).read_text()
        assert CONTACT in text and "example.org" not in text
    assert update("1.1.0~dev", CONTACT) == ["1.1.0 (in development)", "1.0.0", "1.1.0~dev", "1.0.0", "1.1.0~dev",
                                            "1.1.0~dev-1", "1.0.0-1"]
    assert (tree.top / "NEWS").read_text().endswith("\n\ncotdb 1.0.0\n===========\n\n* A change.\n")


def test_bad_input(tree):
    for version, contact in ("1.0", ""), ("1.0.0", "team@example.net"), ("1.0.0", "O'Team <team@example.net>"):
        configure(tree, version, contact)
        code, output = sh(tree.top, "tools/release update")
        assert code == 1 and "in configure.ac must be" in output
    assert [sh(tree.top, "tools/release " + words)[0] for words in ("", "frob", "tarball --help")] == [2, 2, 0]


def test_the_real_tarball(tmp_path):
    """It is the same from any clone at any time, and builds without the autotools. Only a clone names its commit."""
    first, second = tmp_path / "first", tmp_path / "second"
    copy(in_release.sources() - {"MANIFEST"}, first)
    (first / "tests/run").write_text("#!/bin/sh\n")     # this test is one of those that it would wait for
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
