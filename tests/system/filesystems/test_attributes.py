# SPDX-License-Identifier: GPL-3.0-or-later
"""GlusterFS and CephFS keep extended attributes as the witness needs it. The nodes have no cotdb."""
import pytest

import attributes
import sites

pytestmark = [pytest.mark.long, pytest.mark.seconds(1500)]


@pytest.mark.parametrize("kind", ["glusterfs", "cephfs"])
def test_attributes(cluster, kind):
    site = sites.Sandbox(cluster, kind)
    attributes.are_shared(site)
    attributes.outlive_the_writer(site)
