# SPDX-License-Identifier: GPL-3.0-or-later
"""selection.py: a plugin of pytest that chooses and orders the tests as tests/run is asked to, by tiers and titles"""
import json

import pytest

# The tier of README's command, which has to stay below ten minutes. An entry that ends with / is a whole directory.
SHORT = """unit lint sim support/ docs/pages docs/tables
    agent/agent cluster/kill-node cluster/two-nodes cluster/cold-start cluster/cut cluster/cli cluster/records
    ctdb/persistent ctdb/samba samba/serve samba/moves""".split()
TIERS = {"short": {"short"}, "rest": {"full"}, "full": {"short", "full"}, "all": {"short", "full", "all"},
         "soak": {"soak"}}


def pytest_addoption(parser):
    parser.addoption("--tier", choices=TIERS, help="full by default, and all for the tests that --title names")
    parser.addoption("--title", action="append", default=[], help="run only this test or directory")
    parser.addoption("--without", action="append", default=[], help="leave out this test or directory")
    parser.addoption("--times", type=int, default=1, help="run each test so many times")
    parser.addoption("--listing", help="write the chosen tests into this file, as JSON")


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


def tier(item):
    """The first one that has it"""
    if item.get_closest_marker("soak"):
        return "soak"
    if item.get_closest_marker("long"):
        return "all"
    return "short" if title(item) in SHORT or title(item).partition("/")[0] + "/" in SHORT else "full"


def is_in(one, titles):
    return any(one == x or one.startswith(x.rstrip("/") + "/") for x in titles)


def seconds(item):
    marker = item.get_closest_marker("seconds")
    return marker.args[0] if marker else 0


def describe(item):
    name = item.name if hasattr(item, "title") else f"{title(item)} {item.name}"
    return {"id": item.nodeid, "title": title(item), "name": name, "tier": tier(item), "path": str(item.path),
            "part": next(filter(item.get_closest_marker, ("alone", "lasting")), None)}


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    titles = config.getoption("title")
    tiers = TIERS[config.getoption("tier") or ("all" if titles else "full")]
    items[:] = [x for x in items if tier(x) in tiers and (not titles or is_in(title(x), titles))
                and not is_in(title(x), config.getoption("without"))]
    # So that no long one is left alone at the end. The tests of a group run one after the other.
    items.sort(key=lambda x: (bool(x.get_closest_marker("xdist_group")), seconds(x)), reverse=True)
    if config.getoption("listing"):
        with open(config.getoption("listing"), "w") as f:
            json.dump([describe(x) for x in items], f)


@pytest.hookimpl(tryfirst=True)
def pytest_report_teststatus(report):
    """Shows how long a test took"""
    return ("passed", ".", f"ok {report.duration:.1f} s") if report.when == "call" and report.passed else None
