# SPDX-License-Identifier: GPL-3.0-or-later
"""conftest.py: the fixtures of tests that are Python functions, and the plugins in support/"""
import faulthandler
import os
import signal
import sys
import tempfile
import threading

import pytest

pytest_plugins = ["selection", "scripts", "results", "gate"]


@pytest.fixture(autouse=True)
def time_limit(request):
    import scripts      # not before pytest has loaded the plugins
    import selection

    seconds = selection.seconds(request.node) or scripts.SECONDS
    if threading.current_thread() is not threading.main_thread():
        # Under load execnet may run a worker of xdist in a second thread, which gets no signals
        faulthandler.dump_traceback_later(seconds, exit=True, file=sys.__stderr__)
        yield
        faulthandler.cancel_dump_traceback_later()
        return
    before = signal.signal(signal.SIGALRM, lambda *_: pytest.fail(f"not done after {seconds} s"))
    signal.alarm(seconds)
    yield
    signal.alarm(0)
    signal.signal(signal.SIGALRM, before)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    if call.when == "call":
        item.has_passed = report.passed


@pytest.fixture
def cluster(request):
    """cluster(3, "--no-pacemaker") starts a sandbox with these options of `tools/sandbox up`, and returns its
    harness.Cluster. It is stopped after the test. If the test has failed, the nodes' logs are kept in $TESTS_LOGS."""
    import harness      # chooses the sandbox's directory for this process
    import leftovers

    sandbox = os.environ["SANDBOX_DIR"]
    assert not os.path.exists(sandbox + "/conf.json"), f"{sandbox} holds a sandbox already"
    yield lambda nodes, *options: harness.Cluster(nodes, *options).__enter__()
    signal.alarm(0)     # the test's time limit must not interrupt the clean-up
    keep = None
    if not getattr(request.node, "has_passed", False):
        keep = f"{os.environ.get('TESTS_LOGS') or tempfile.mkdtemp(prefix='cotdb-tests-')}/{request.node.name}"
        print("the nodes' logs are kept in", keep)
    leftovers.remove({**os.environ, "TMPDIR": sandbox}, sys.stdout, keep)
    assert not os.path.exists(sandbox + "/conf.json"), f"the sandbox in {sandbox} cannot be stopped"
