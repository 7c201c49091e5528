# SPDX-License-Identifier: GPL-3.0-or-later
"""The witness on CephFS."""
# reads: doc/filesystems.md
import pytest

import attributes
import sites
import witness

pytestmark = [pytest.mark.long, pytest.mark.seconds(1500)]


def test_attributes_on_cephfs(cluster):
    site = sites.Sandbox(cluster, "cephfs")
    attributes.are_shared(site)
    attributes.outlive_the_writer(site)


def test_witness_on_cephfs(cluster):
    witness.after_loss_of_one(sites.Sandbox(cluster, "cephfs"))
