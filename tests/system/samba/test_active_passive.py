# SPDX-License-Identifier: GPL-3.0-or-later
"""Two nodes without a cluster filesystem, as doc/filesystems.md has them: only one runs smbd."""
import json
import shlex

import pytest

import harness                                                                  # noqa: F401 (finds manual)
import manual

pytestmark = pytest.mark.long
ADDRESS = "10.77.0.201"
CONF = "/etc/samba/files.conf"


def configure(c):
    text = manual.block("group g_files").replace("192.0.2.11", ADDRESS).replace(
        "device=/dev/vg/files directory=/srv/files fstype=xfs",
        "device=/run/clusterfs directory=/clusterfs fstype=none options=bind").replace(
        "ocf:cotdb:smbd", f"ocf:cotdb:smbd params config={CONF}")
    for k in 1, 2:
        c.sh(k, f"(sed '/^\\[share/,$d' /etc/samba/smb.conf; echo 'include = registry') >{CONF}")
    c.sh(1, f"printf %s {shlex.quote(text)} | crm configure load update -", 120)


def health(c, k):
    return json.loads(c.run(k, "cotdb health --json").stdout)


def problems(c, k):
    return {one["name"] for one in health(c, k)["problems"]}


def active_node(c):
    def runs():
        return [k for k in (1, 2) if c.run(k, f"ip -o address show to {ADDRESS} | grep -q .").returncode == 0]

    c.wait("one node has the address", lambda: len(runs()) == 1, 120, 1)
    return runs()[0]


def client(c, k, command):
    c.wait(f"a client can: {command}", lambda: c.run(
        k, f"timeout 10 smbclient -U smbuser%new //{ADDRESS}/projects -c '{command}'").returncode == 0, 120, 1)


def expect_no_warning(c):
    for k in 1, 2:
        try:
            c.wait(f"node{k} finds the cluster healthy", lambda: health(c, k).get("code") == 0, 60, 2)
        finally:
            print(c.run(k, "cotdb health; cotdb check").stdout)
        findings = json.loads(c.sh(k, "cotdb check --json"))["findings"]
        assert [one for one in findings if one["severity"] != "info"] == []
        assert not json.loads(c.sh(k, "cotdb status --json")).get("warnings")
        rows = [row for row in c.sh(k, "cotdb metrics").splitlines() if row.startswith("cotdb_problem{")]
        assert rows and [row for row in rows if not row.endswith(" 0")] == []


@pytest.mark.seconds(600)
def test_users_and_shares_fail_over(cluster):
    c = cluster(2, "--bare", "--install", "--samba", "--token", "3000")
    configure(c)
    first = active_node(c)
    second = 3 - first
    c.sh(second, r"printf 'new\nnew\n' | smbpasswd -s -a smbuser")
    c.sh(first, "net conf addshare projects /clusterfs/share writeable=y")
    client(c, second, "mkdir before")
    expect_no_warning(c)
    saved = json.loads(c.sh(second, "cotdb db backup /tmp/b.tar --json"))["configuration"]
    assert [one["path"] for one in saved] == [CONF]

    c.kill(first)
    client(c, second, "rmdir before")
    c.sandbox("wait", f"node{first}", "--boots", 2, "--timeout", 120, timeout=150)
    c.wait_active()
    assert active_node(c) == second
    expect_no_warning(c)
    assert c.failures(second) == []

    c.sh(second, "crm_resource --resource p_smbd --meta --set-parameter is-managed --parameter-value false")
    c.sh(second, "kill $(cat /run/samba/smbd.pid)")
    for k in 1, 2:
        c.wait(f"node{k} reports that smbd is gone", lambda: "no-smbd" in problems(c, k), 60, 1)
