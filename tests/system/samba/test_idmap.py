# SPDX-License-Identifier: GPL-3.0-or-later
"""cotdb health reports a domain member that can give its users no id, and the fix lets them log in."""
import json
import re

import pytest

from directory import Directory
from fix_claims import tries

pytestmark = pytest.mark.long


def problem(c):
    report = json.loads(c.run(1, "cotdb health --json").stdout)
    return next((one for one in report["problems"] if one["name"] == "idmap-missing"), None)


@pytest.mark.seconds(600)
@tries("health/idmap-missing")
def test_no_range():
    with Directory(1) as c:
        c.sh(1, "sed -i '/idmap config/d' /etc/samba/smb.conf")
        c.join()
        c.start_samba()
        advice = c.wait("health reports it", lambda: problem(c), 30, 1)["advice"]
        assert not c.logs_in(c.address(1))
        c.stop_samba()
        c.sh(1, "".join(f"echo '{line}' >>/etc/samba/smb.conf; " for line in re.findall("'(idmap .*?)'", advice)))
        c.start_samba()
        c.sh(1, re.search("'(net .*?)'", advice)[1])      # or the refusal stays cached for two minutes
        c.wait("a user of the domain logs in", lambda: c.logs_in(c.address(1)), 10, 1)
        c.wait("health no longer reports it", lambda: not problem(c), 30, 1)
