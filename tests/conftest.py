# SPDX-License-Identifier: GPL-3.0-or-later
"""conftest.py: the fixtures of tests that are Python functions"""
import pytest

pytest_plugins = ["selection"]


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_makereport(call):
    """A test for which this machine lacks a package, or another Debian, has not run."""
    if call.excinfo and call.excinfo.typename in ("NotRun", "NoRoot"):
        why = str(call.excinfo.value).splitlines()[-1]
        call.excinfo = pytest.CallInfo.from_call(lambda: pytest.skip(why), call.when).excinfo


@pytest.fixture
def cluster():
    """cluster(3, "--no-pacemaker") starts a sandbox with these options of `tools/sandbox up`, and returns its
    harness.Cluster. tests/run stops it after the test, and keeps the nodes' logs if the test has failed."""
    import harness      # chooses the sandbox's directory for this process

    yield lambda nodes, *options: harness.Cluster(nodes, *options).__enter__()
    if harness.IS_OURS:
        harness.Cluster(0).sandbox("down")
