# SPDX-License-Identifier: GPL-3.0-or-later
"""verifying.py: what the tests of `cotdb verify` share"""
import json

from harness import base    # it also makes the sandbox's modules importable
import smbd

LOGIN = "-A /run/account"
EXITS = {"ok": 0, "failed": 1, "unknown": 9}
TESTS = "list", "write", "exclusive_open", "byte_range_lock", "oplock_break", "counter"


def account_write(c, user=smbd.USER, password=smbd.PASSWORD, more=""):
    """node1 also learns the name of a server outside a domain, or each report would have a note"""
    c.sh(1, "echo 10.77.0.1 cluster >>/etc/hosts")
    c.sh(1, f"printf 'username = {user}\\npassword = {password}\\n{more}' >/run/account")


def verify(c, arguments="", login=LOGIN, before="", timeout=200):
    """The report of node1"""
    done = c.run(1, f"{before} cotdb verify --json {login} {arguments}", timeout)
    report = json.loads(done.stdout or "{}")
    assert "result" in report, done.stdout + done.stderr
    print(arguments, report["result"], report["failover"], *report["findings"], sep="\n    ")
    assert done.returncode == EXITS[report["result"]]
    assert all(one["fix"] for one in report["findings"] if one["severity"] != "note")
    return report


def found(report):
    """{name of a finding: its shares}"""
    names = {}
    for one in report["findings"]:
        names[one["name"]] = sorted({*names.get(one["name"], []), *one["shares"]})
    return names


def expect_proved(report, shares=smbd.SHARES):
    assert (report["result"], report["findings"]) == ("ok", [])
    assert {share["name"]: share["tests"] for share in report["shares"]} == \
        dict.fromkeys(shares, dict.fromkeys(TESTS, "passed"))


def files(c):
    """verify's own"""
    return c.sh(1, "find /clusterfs/ -name 'cotdb-verify-*'").split()


def configure(c, nodes, shares="", settings=""):
    """The sandbox's smb.conf, with more in [global]. smbd answers the ping after it has read the file."""
    text = smbd.DEVICE_IDS_CONF if base.load_conf()["has_device_ids"] else smbd.SMB_CONF
    for k in nodes:
        c.sh(k, f"cat >/etc/samba/smb.conf <<'E'\n[global]\n{settings}\n{text}{shares}\nE\n"
                "smbcontrol smbd reload-config; smbcontrol smbd ping")
