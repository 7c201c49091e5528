# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb verify` passes on a sound cluster that demands signing, and fails if the nodes' file IDs differ or the shares'
directories are gone."""
import pytest

from verifying import LOGIN, account_write, configure, expect_proved, files, found, smbd, verify

SETTINGS = "server signing = mandatory\nvfs objects = fileid\nfileid:algorithm = "


def test_verify(cluster):
    c = cluster(2, "--no-pacemaker", "--samba", "--device-ids", "--token", "3000")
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


@pytest.mark.long
def test_port_and_name(cluster):
    c = cluster(1, "--no-pacemaker", "--samba")
    account_write(c)
    configure(c, (1,), settings="smb ports = 139 4450")
    assert "port 4450 is open" in verify(c)["findings"][0]["fix"]
    c.sh(1, "smbcontrol smbd shutdown")
    c.wait("smbd has ended", lambda: c.fails(1, "pidof smbd"), 30)
    c.sh(1, "smbd -D --port 4450")
    c.wait("smbd listens", lambda: c.sh(1, "ss -Htln sport 4450"), 30)
    assert found(verify(c)) == {"one-node": []}
    assert "LOGON_FAILURE" in str(verify(c, "-U nobody")["findings"])

    for line, words in ("", "does not resolve"), ("10.77.0.99 cluster", "leads to 10.77.0.99"):
        c.sh(1, f"sed -i '/ cluster$/d' /etc/hosts; echo {line} >>/etc/hosts")
        report = verify(c, "share")
        assert report["result"] == "ok" and words in str(report["findings"])


@pytest.mark.long
def test_authentication_file_as_people_save_it(cluster):
    c = cluster(1, "--no-pacemaker", "--samba")
    c.sh(1, f"printf 'päss\\npäss\\n' | smbpasswd -s {smbd.USER}")
    account_write(c, password="päss")
    for save in r"sed '1s/^/\xef\xbb\xbf/; s/$/\r/'", "iconv -f utf-8 -t utf-16", r"sed '1i # \xe4 = \xe4'":
        assert verify(c, "share", "-A /dev/stdin", f"{save} /run/account |")["routes"][0]["is_usable"]
    for command, cause in (("iconv -f utf-8 -t cp1252 /run/account | cotdb verify -A /dev/stdin", "not in UTF-8"),
                           (rf"cotdb verify {LOGIN} -U $(printf '\344')", "not in UTF-8"),
                           ("cotdb verify -A /dev/zero", "larger than"), ("cotdb verify -A /run", "Is a directory")):
        done = c.run(1, command + " --json")
        assert done.returncode and cause in done.stdout and not done.stderr, done
