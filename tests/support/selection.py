# SPDX-License-Identifier: GPL-3.0-or-later
"""selection.py: a plugin of pytest that chooses and orders the tests as tests/run is asked to, by their titles"""
import pytest


def pytest_addoption(parser):
    parser.addoption("--all", action="store_true", help="also run the tests that are marked long")
    parser.addoption("--title", action="append", default=[], help="run this test or directory, long or not")
    parser.addoption("--times", type=int, default=1, help="run each test so many times")
    parser.addoption("--titles", action="store_true", help="print the titles of all tests instead")


def repetitions(config):
    return range(config.getoption("times"))


def pytest_generate_tests(metafunc):
    if len(repetitions(metafunc.config)) > 1:
        metafunc.fixturenames.append("repetition")
        metafunc.parametrize("repetition", repetitions(metafunc.config))


def title(item):
    """DIRECTORY/NAME. A script brings its own; all functions of test_NAME.py have the same."""
    return getattr(item, "title", None) or \
        f"{item.path.parent.name}/{item.path.stem.removeprefix('test_').replace('_', '-')}"


def is_in(one, titles):
    return any(one == x or one.startswith(x.rstrip("/") + "/") for x in titles)


def seconds(item):
    marker = item.get_closest_marker("seconds")
    return marker.args[0] if marker else 0


def pytest_collection_modifyitems(config, items):
    titles = config.getoption("title")
    if config.getoption("titles"):
        print(*sorted({title(x) + "  (--all)" * bool(x.get_closest_marker("long")) for x in items}), sep="\n")
        items.clear()
    elif titles:
        items[:] = [x for x in items if is_in(title(x), titles)]
    elif not config.getoption("all"):
        items[:] = [x for x in items if not x.get_closest_marker("long")]
    items.sort(key=seconds, reverse=True)       # so that no long one is left alone at the end


@pytest.hookimpl(tryfirst=True)
def pytest_report_teststatus(report):
    """Shows how long a test took"""
    return ("passed", ".", f"ok {report.duration:.1f} s") if report.when == "call" and report.passed else None
