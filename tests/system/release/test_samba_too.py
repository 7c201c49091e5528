# SPDX-License-Identifier: GPL-3.0-or-later
"""One run of apt brings today's cotdb and a new Samba to nodes of release 0.4, and one command starts both."""
import os
import subprocess
import sys

import pytest

import release

sys.path.insert(0, release.HERE + "/../samba")
from operating import OPTIONS, copy_through, cotdb, refusal, smbd               # noqa: E402
from other_version import expect_updated, pretend_build                         # noqa: E402

# Unlike a package, `sandbox install` refuses a node whose daemon runs
INSTALL = "import install, sys; install.programs = lambda cgroup: set(); install.install(*sys.argv[1:])"


@pytest.mark.long
@pytest.mark.seconds(1500)
def test_from_0_4(cluster, monkeypatch):
    new = release.new_release()
    monkeypatch.setitem(os.environ, "SANDBOX_INST", release.old_release("0.4"))
    c = cluster(2, *OPTIONS)
    for k in 1, 2:
        subprocess.run([sys.executable, "-Bc", INSTALL, f"node{k}", new], cwd=release.SOURCE + "/tools/sandbox.d",
                       check=True)
        pretend_build(c, k)
    c.sh(1, "mount --bind /bin/false /usr/bin/testparm")
    assert "cannot read Samba's configuration" in refusal(c, 1, "rolling-restart --yes --allow-outage")
    c.sh(1, "umount --lazy /usr/bin/testparm")
    report = copy_through(c, smbd.ADDRESSES, lambda: cotdb(c, 1, "rolling-restart --yes --allow-outage"))
    assert report["samba"]["way"] == "together"
    assert [node["version"] for node in report["nodes"]] == [cotdb(c, 1, "version")["version"]] * 2
    expect_updated(c, 1, 2)
