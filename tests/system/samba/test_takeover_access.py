# SPDX-License-Identifier: GPL-3.0-or-later
"""Generated configurations give each user the same access after `cotdb setup --take-over`, or are refused by name.
`python3 -c 'import smb_confs; print(smb_confs.Generator(SEED).server())'` shows one."""
import json
import pathlib

import pytest

from harness import say
from setting_up import begin


def seeds_try(cluster, seeds):
    """The results of those that are not refused"""
    c = begin(cluster, 1)
    for name in "same_access.py", "smb_confs.py":
        c.shared_file(name).write_text(pathlib.Path(__file__).with_name(name).read_text())
    results = []
    for seed in seeds:
        say(f"seed {seed}")
        results.append(json.loads(c.sh(1, f"python3 -B /clusterfs/same_access.py {seed}", 280)))
    taken = [result for result in results if "refused" not in result]
    wrong = [result for result in results if result.get("differences") or not result.get("is_named", True)]
    granted, denied = (sum(result[key] for result in taken) for key in ("granted", "denied"))
    print(f"{len(results)} configurations: {len(results) - len(taken)} refused, {len(wrong)} wrong; "
          f"the old servers have granted {granted} requests and denied {denied}")
    assert not wrong, "\n".join(map(str, wrong))
    assert min(granted, denied) > 5 * len(taken)
    return taken


def test_a_few_keep_their_access(cluster):
    assert seeds_try(cluster, range(5, 11))


@pytest.mark.long
@pytest.mark.seconds(2400)
def test_200_keep_their_access(cluster):
    assert len(seeds_try(cluster, range(200))) > 160
