# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb verify` on shares that are meant to keep what users save: it does not call them broken, or litter them."""
import re

import pytest

from fix_claims import tries
from verifying import TESTS, account_write, configure, expect_proved, files, found, verify

ONLY_LISTED = {**dict.fromkeys(TESTS, "not-tested"), "list": "passed"}


@pytest.fixture
def c(cluster):
    c = cluster(2, "--no-pacemaker", "--samba", "--device-ids")
    account_write(c)
    return c


def test_nothing_is_written_where_it_would_stay(c):
    c.sh(1, "chown root /clusterfs/share[34] && chmod 1777 /clusterfs/share3 && chmod 777 /clusterfs/share4 && "
            "install -d -m 1777 /clusterfs/share4/in")
    configure(c, (1, 2), "[share]\nvfs objects = worm fileid\nworm:grace_period = 0\n"
                         "[share2]\nvfs objects = catia,worm:archive\n"
                         "[share3]\ninherit owner = yes\n[share4]\ninherit owner = unix only")
    changed = "stat -c %y /clusterfs/share* /clusterfs/share4/in"
    before = c.sh(1, changed)
    report = verify(c, "share share2 share3 share4/in")
    assert (report["result"], found(report)) == ("ok", {"write-untested": ["share", "share2", "share3", "share4/in"]})
    assert [share["tests"] for share in report["shares"]] == [ONLY_LISTED] * 4
    assert "worm" in report["findings"][0]["text"] and "sticky" in report["findings"][1]["text"]
    assert c.sh(1, changed) == before

    configure(c, (2,), "[share]\nvalid users = root")
    assert found(verify(c, "share")) == {"write-untested": ["share"], "access-differs": ["share"]}


@tries("verify/delete-denied")
def test_one_file_is_left_where_nothing_has_warned(c):
    """verify cannot examine a directory whose path has a variable"""
    c.sh(1, "install -d -m 1777 /clusterfs/smbuser")
    box = "[share]\npath = /clusterfs/%U\n"
    configure(c, (1, 2), box + "inherit owner = yes")
    report = verify(c, "share")
    assert (report["result"], found(report)) == ("unknown", {"delete-denied": ["share"]})
    left = "/clusterfs/smbuser/" + re.search(r"cotdb-verify-\w+\.tmp", report["findings"][0]["text"])[0]
    assert files(c) == [left]
    c.sh(1, "rm " + left)
    expect_proved(verify(c, "share2"), ["share2"])

    configure(c, (1,), box)
    assert found(verify(c, "share")) == {"delete-denied": ["share"], "access-differs": ["share"]}


@tries("verify/reopen-denied")
def test_drop_box(c):
    configure(c, (1, 2), "[share]\ncreate mask = 0444")
    report = verify(c, "share")
    assert (report["result"], found(report), files(c)) == ("unknown", {"reopen-denied": ["share"]}, [])
    configure(c, (1, 2))
    expect_proved(verify(c, "share"), ["share"])

    # If only the other node refuses, the cluster is at fault
    c.sh(1, "chmod 777 /clusterfs/share")
    configure(c, (2,), "[share]\nforce user = nobody")
    assert found(verify(c, "share")) == {"request-failed": ["share"]}


@tries("verify/files-recycled")
def test_recycle_bin(c):
    recycle = "[share]\nvfs objects = recycle\nrecycle:exclude = *.bak "
    configure(c, (1, 2), recycle)
    report = verify(c, "share")
    assert (report["result"], found(report)) == ("ok", {"files-recycled": ["share"]}) and files(c)
    c.sh(1, "rm -r /clusterfs/share/.recycle")
    configure(c, (1, 2), recycle + re.search(r"Add (\S+) to", report["findings"][0]["fix"])[1])
    expect_proved(verify(c, "share"), ["share"])
    assert not files(c)
