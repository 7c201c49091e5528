# SPDX-License-Identifier: GPL-3.0-or-later
"""Which changes void which results (inputs.py), with the real sources, build and sandbox"""
# reads verbatim: *
import json
import os
from pathlib import Path

import harness
import in_release
import made_of
import meaning
import selection
from inputs import Inputs

RING, ROLLING = "tests/system/cluster/test-ring", "tests/system/samba/test_rolling_restart.py"
OPERATE, AGENT = "installed usr/libexec/cotdb/cotdb-operate", "installed usr/lib/ocf/resource.d/cotdb/cotdbd"


def inputs(*edits):
    """Each edit is a path, and what is appended to it"""
    found = Inputs(harness.SOURCE, in_release.sources(), harness.build.BUILD, harness.build.READY)
    for path, text in edits:
        found.data[path] += text.encode()
    return found


def test_what_a_cluster_uses_voids_its_result(cluster):
    c = cluster(1)
    c.sh(1, "cotdb status")
    c.wait("the notes", lambda: "usr/sbin/cotdb\n" in Path(os.environ["TESTS_USED"]).read_text(), 10)
    used = Path(os.environ["TESTS_USED"]).read_text().splitlines()
    assert AGENT in used and OPERATE not in used
    tests = {"ring": (RING, used), "rolling": (ROLLING, [*used, OPERATE]), "unit": ("tests/unit/run", []),
             "model": ("tests/model/run", []), "lint": ("tests/lint/run", [])}

    def keys(found):
        return {(name, found.key(*test)) for name, test in tests.items()}

    def voided(*edits):
        return {name for name, _ in keys(inputs(*edits)) - before}

    before = keys(inputs())
    assert voided((".clang-format", "\n"), ("doc/limits.md", "Text.\n"), ("lib/cursor.c", "\n/* Text */\n"),
                  ("tests/system/cluster/harness.py", "# Text\n"), ("tools/sandbox", "\n# Text\n")) == {"lint"}
    assert voided(("tools/operate/gate.c", "int i;")) == {"rolling", "unit", "lint"}
    assert voided(("daemon/common/options.def", "ROW(x)")) == {"ring", "rolling", "unit", "lint"}
    assert voided(("lib/cursor.c", "int i;")) == {"ring", "rolling", "unit", "lint"}


def test_comments_and_unread_pages_void_only_the_tests_of_text():
    before, after = inputs(), inputs(("SECURITY", "\n"), ("HACKING", "Text.\n"), ("doc/limits.md", "Text.\n"),
                                     ("daemon/core/invariant.h", "/* Text */\n"), ("tests/run", "# Text\n"))
    paths = {test.path for test in selection.find(without=["lint", "support"])}
    assert {selection.title_of(path) for path in paths if before.key(path, []) != after.key(path, [])} == {
        "docs/pages", "docs/tables", "packages/dist", "sim/mutants"}


def test_what_a_test_names():
    found = inputs()
    named, _, programs, _ = found.of("tests/system/chaos/test-quick")
    assert {"tests/system/chaos/faults.py", "tests/system/cluster/harness.py", "tools/sandbox.d/power.py"} <= named
    assert programs == {"tests/system/chaos/crew"} and not any(path.startswith("doc/") for path in named)
    assert "doc/ctdb-commands.md" in found.of("tests/system/ctdb/test-subcommands")[0]
    block = "block " + json.dumps(["doc/by-hand.md", "[share]"])
    assert found.noted(block) == inputs(("doc/by-hand.md", "\nText.\n")).noted(block) \
        != inputs(("doc/by-hand.md", "\n    [share]\n")).noted(block)
    titles = {test.title for test in selection.find()}
    assert [name for name in selection.SHORT if name not in titles] == []


def test_packages_count_with_what_they_need():
    assert {"corosync", "libqb100", "libc6", "dash"} <= dict(made_of.versions(["corosync"], inputs().installed)).keys()


# A file, the same in other words, and one that says something else
TEXTS = [
    ("x.c", "a = b - -c; // x\n", "a=b-\n\t-/* y\n*/c;", "a = b--c;"),
    ("x.c", 'f("a /* b */", \'"\');', 'f( "a /* b */",\'"\' );', 'f("a /* c */", \'"\');'),
    ("x.h", "#define A(b) b\nc", "#define A(b) \\\n\tb\n\nc", "#define A (b) b\nc"),
    ("x.h", "#define A b\nc", "#define A b /* x */\nc", "#define A b c"),
    ("x.py", '"""Text"""\nf(1, 2)', "f(1,\n  2)  # x", "f(1, 3)"),
    ("x.py", '"""Text"""\nf(__doc__)', '"""Text"""\n\nf(__doc__)', '"""Other"""\nf(__doc__)'),
    ("x", "#!/bin/sh\ncat <<E\n# a\nE\n", "#!/bin/sh\n# b\n\n cat <<E\n# a\nE\n", "#!/bin/sh\ncat <<E\n# b\nE\n"),
    ("x", "#!/bin/sh\n# seconds: 1\ntrue", "#!/bin/sh\n# seconds: 1\ntrue # x", "#!/bin/sh\n# seconds: 2\ntrue")]


def test_only_comments_and_white_space_do_not_count():
    for path, *texts in TEXTS:
        text, same, other = (meaning.of(path, text.encode()) for text in texts)
        assert text == same != other
