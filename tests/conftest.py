# SPDX-License-Identifier: GPL-3.0-or-later
"""conftest.py: the fixtures of tests that are Python functions, and the plugins in support/"""
import contextlib

import pytest

pytest_plugins = ["selection", "scripts"]


@pytest.fixture
def cluster():
    """cluster(3, "--no-pacemaker") starts a sandbox with these options of `tools/sandbox up`, and returns its
    harness.Cluster. It is stopped after the test, and the end of its logs is shown if the test has failed."""
    import harness      # chooses the sandbox's directory for this process

    with contextlib.ExitStack() as stack:
        def start(nodes, *options):
            c = stack.enter_context(harness.Cluster(nodes, *options))
            stack.callback(c.dump)
            return c

        yield start
