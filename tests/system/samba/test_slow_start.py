# SPDX-License-Identifier: GPL-3.0-or-later
"""An smbd that starts slowly has attached only some of its databases. That is no mistake in the configuration."""
import json

import pytest

OPENS = "smbXsrv_open_global.tdb"
# smbd looks up its guest in this cache before it attaches OPENS (main() in source3/smbd/server.c), and tdb_open() waits
# for a lock on the first byte
STALL = ("import fcntl, signal; f = open('/run/samba/gencache.tdb', 'a'); fcntl.lockf(f, fcntl.LOCK_EX, 1); print(1); "
         "signal.pause()")


def is_half_started(c, k):
    status = json.loads(c.sh(k, "cotdb status --json"))
    attached = status["samba"]["databases"]
    is_old = any(process["program"] == "smbd" and process["age_ms"] > 6000 for process in status["processes"])
    return is_old and "locking.tdb" in attached and OPENS not in attached


@pytest.mark.long
def test_a_name_lookup_stalls(cluster):
    c = cluster(2, "--samba", "--token", "3000")
    c.standby(2, wait=True)
    c.set_parameter("p_smbd", "winbindd", "false", wait=True)
    holder = c.start(2, f'python3 -uc "{STALL}"')
    assert holder.stdout.readline() == "1\n"
    c.online(2)
    c.wait_active()
    c.wait("smbd waits in the middle of its start", lambda: is_half_started(c, 2), 20, 0.5)

    report = json.loads(c.run(1, "cotdb health --json").stdout)
    findings = json.loads(c.run(2, "cotdb check --json").stdout)["findings"]
    assert is_half_started(c, 2)
    assert [problem for problem in report["problems"] if problem["name"].startswith("config-")] == []
    assert findings == []
    assert [node["winbindd"] for node in report["nodes"]] == ["unused", "unused"]
