# SPDX-License-Identifier: GPL-3.0-or-later
"""This tree's tests are divided so that one person can run them for a release."""
import parts
import selection
import timetable


def test_each_test_has_a_place_and_each_part_fits():
    tests = [test for test in selection.find() if test.tier == "long"]
    assert {test.title for test in tests if not parts.of(test)} == set(), "add these to MEMBERS in parts.py"
    assert [pattern for text in parts.MEMBERS.values() for pattern in text.split()
            if not any(parts.fits(test.title, pattern) for test in tests)] == [], "no test has these names"

    # On two processors, as tests/times was measured
    minutes = {part: timetable.Timetable([test for test in tests if parts.of(test) == part], timetable.read(),
                                         2 * timetable.JOBS_PER_PROCESSOR, 2 * timetable.LOAD).seconds() / 60
               for part in parts.PARTS}
    assert max(minutes.values()) <= parts.PART_MINUTES and sum(minutes.values()) <= parts.ALL_MINUTES, \
        f"split a part, or give tests to the rotation: {minutes}"
