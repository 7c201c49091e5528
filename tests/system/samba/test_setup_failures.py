# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup` judges the cluster as it will be when the failures that it clears are gone."""
import pytest

from setting_up import SETUP, answer, begin, prepare_by_hand

SETTLE = "crm_resource --wait"


@pytest.mark.long
def test_no_warning_of_a_failure_that_is_cleared(cluster):
    c = begin(cluster, 2)
    prepare_by_hand(c)
    answer(c, 1, SETUP + " --yes")
    c.sh(1, f"""set -e; crm_resource -r p_smbd --meta -p failure-timeout -v 2min
        crm resource stop p_smbd; {SETTLE}
        cp /etc/samba/smb.conf.before-cotdb /etc/samba/smb.conf; crm resource start p_smbd; {SETTLE}""", 300)
    done = answer(c, 1, "cotdb setup --address 10.77.0.203 --yes")
    assert f"Pacemaker: clear the failure of p_smbd on {c.name(1)}" in done["plan"]
    assert (done["notes"], done["health"]["problems"]) == ([], [])
