# SPDX-License-Identifier: GPL-3.0-or-later
"""tools/release: what it refuses and updates, in a small tree with the real tests/run."""
import os
import shutil
import subprocess
import textwrap

import pytest

from test_runner import SOURCE, Tree

pytestmark = pytest.mark.long
CONTACT = "Some Team <team@example.net>"
WHOLE = "--full", "--part=databases", "--part=setup", "--part=serving", "--part=systems"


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


def one_in_each_part(tree):
    for path in "some/test-quick", "cluster/long-data", "docs/long-page", "sites/long-site", "packages/long-deb":
        tree.script("system/" + path)


def configure(tree, version, contact=""):
    tree.put("configure.ac", f"AC_INIT([cotdb], [{version}], [{contact}])\n")


@pytest.fixture
def tree(tmp_path):
    """Its autogen.sh fails, and so shows that nothing was refused before"""
    tree = Tree(tmp_path)
    copy(["tools/release", "SECURITY", "debian/control"], tree.top)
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

    def all_run():
        assert [tree.run(option)[0] for option in WHOLE] == [0] * len(WHOLE)
        expect(" M tests/results")
        commit(tree.top)

    one_in_each_part(tree)
    tree.script("system/vm/long-hours")
    expect("from a clone")
    commit(tree.top)
    expect("serving: has to run: it has no result")
    assert sh(tree.top, "tools/release tarball --allow-flaky")[0] == 2
    tree.put("lib/new.c", "int i;")
    expect("?? lib/")
    commit(tree.top)
    all_run()
    expect("not refused")
    expect("rotation: vm/hours: never passed")

    configure(tree, "1.0.0")
    expect(" M configure.ac")
    commit(tree.top)
    expect("run tools/release update")
    ok(tree.top, "tools/release update")
    commit(tree.top)
    expect("databases: has to run: changed since")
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
