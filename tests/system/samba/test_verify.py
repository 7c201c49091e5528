# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb verify` passes on a sound cluster that demands signing, and fails if the nodes' file IDs differ or the shares'
directories are gone."""
from verifying import LOGIN, account_write, configure, expect_proved, files, found, smbd, verify

SETTINGS = "server signing = mandatory\nvfs objects = fileid\nfileid:algorithm = "


def test_verify(cluster):
    c = cluster(2, "--no-pacemaker", "--samba", "--token", "3000")
    account_write(c)
    c.sh(1, "echo mine >/clusterfs/share/other")
    configure(c, (1, 2), settings=SETTINGS + "fsname")
    report = verify(c)
    expect_proved(report)
    assert [(route["name"], route["address"]) for route in report["routes"]] == \
        [(c.name(k), f"10.77.0.{k}") for k in (1, 2)]
    assert c.sh(1, f"cotdb verify {LOGIN} share2").endswith("\nOK: users can work.\n")

    configure(c, (2,), settings=SETTINGS + "fsid")
    assert found(verify(c, "share")) == dict.fromkeys(("open-not-refused", "lock-not-refused", "oplock-not-broken"),
                                                      ["share"])
    assert (files(c), c.sh(1, "cat /clusterfs/share/*")) == ([], "mine\n")

    c.sh(1, "mkdir /clusterfs/moved && mv /clusterfs/share* /clusterfs/moved")
    report = verify(c)
    assert (report["result"], found(report)) == ("failed", {"share-missing": smbd.SHARES})
