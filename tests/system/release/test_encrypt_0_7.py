# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster of release 0.7 encrypts as soon as one node is upgraded, without a change to the CIB."""
import json
import os
import sys

import pytest

import release

sys.path.insert(0, release.HERE + "/../samba")
from setting_up import SETUP, answer, begin, health_problems, prepare_by_hand, smbd        # noqa: E402
from wire import shows_hash                                                     # noqa: E402

RESOURCES = "cibadmin --query --scope resources"


def upgrade(c, k, new):
    c.standby(k, at=k, wait=True)
    c.wait("its daemon has stopped", lambda: not c.daemon(k), 30)
    c.sandbox("install", f"node{k}", new)
    c.online(k, at=k, wait=True)
    c.sh(k, "cotdb wait-serving", 300)


@pytest.mark.long
@pytest.mark.seconds(1500)
def test_rolling_upgrade(cluster, monkeypatch):
    old, new = release.installed(), release.new_release()
    monkeypatch.setitem(os.environ, "SANDBOX_INST", old)
    c = begin(cluster, 2)
    prepare_by_hand(c)
    answer(c, 1, SETUP + " --yes")
    resources = c.sh(1, RESOURCES)
    assert shows_hash(c, smbd.USER)

    for k, other in (2, 1), (1, 2):
        engine = c.daemon(other)["engine_pid"]
        upgrade(c, k, new)
        assert not shows_hash(c, smbd.USER)
        for asked in 1, 2:
            said = c.output(asked, "cotdb check", (0, 1)) + str(health_problems(c, asked))
            assert "0 errors" in said and "encrypt" not in said and ("mixed-versions" in said) == (k == 2), said
            c.wait("health knows all", lambda: not json.loads(c.run(asked, "cotdb health --json").stdout)["unknown"],
                   60, 1)
        assert c.daemon(other)["engine_pid"] == engine
    assert c.sh(1, RESOURCES) == resources
    assert c.fencings() == c.failures(1) == []
