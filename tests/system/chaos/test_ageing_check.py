# SPDX-License-Identifier: GPL-3.0-or-later
"""The rule of chaos/ageing with made-up series, and its samples with a process and files that do grow"""
import os
import random
import shutil
import subprocess
import sys

import pytest

sys.path.insert(0, os.path.dirname(os.path.realpath(__file__)))
import ageing_samples                                                           # noqa: E402
from check_ageing import FAILED, NOT_JUDGED, PASSED, judge                      # noqa: E402

HOUR = 3600


def verdict(name, value_at, seconds=HOUR, step=10):
    samples = [(at, {"steady KiB": 1, name: value_at(at)} if value_at(at) is not None else {"steady KiB": 1})
               for at in range(0, seconds + 1, step)]
    code, lines = judge(samples, [name])
    return code, lines[-1]


def noise(at):
    return random.Random(at).uniform(0, 400)


@pytest.mark.parametrize("name, value_at", [
    ("constant KiB", lambda at: 5000),
    ("noisy KiB", lambda at: 5000 + noise(at)),
    ("cache KiB", lambda at: 5000 + 20 * min(at, 600)),
    ("early step KiB", lambda at: 5000 + 4000 * (at > 1200)),
    ("sawtooth KiB", lambda at: 5000 + 10 * (at % 300)),
    ("last peak KiB", lambda at: 5000 + 90000 * (at > HOUR - 100)),
    ("two sizes KiB", lambda at: 3000 if at % 100 < (30 if at < HOUR / 2 else 70) else 500),
    ("shrinking KiB", lambda at: 9000 - at),
    ("clients' descriptors", lambda at: 40 + at // 70 % 3),
])
def test_level(name, value_at):
    assert verdict(name, value_at)[0] == PASSED


@pytest.mark.parametrize("name, value_at", [
    ("slow leak KiB", lambda at: 5000 + at / 3),
    ("noisy leak KiB", lambda at: 5000 + at / 2 + noise(at)),
    ("leak after a cache KiB", lambda at: 5000 + 20 * min(at, 600) + at / 2),
    ("late step KiB", lambda at: 5000 + 4000 * (at > 2900)),
    ("doubling KiB", lambda at: 2 ** (at + 1).bit_length()),
    ("rare descriptors", lambda at: 40 + at // 250),
    ("left files", lambda at: 20 + at // 350),
    ("unreaped processes", lambda at: at // 500),
])
def test_growing(name, value_at):
    assert verdict(name, value_at) == (FAILED, "it ages; these still grow: " + name)


def test_unknown_is_not_level():
    for value_at in lambda at: 1, lambda at: 1000 * at:
        code, text = verdict("x KiB", value_at, seconds=1790)
        assert code == NOT_JUDGED and text.startswith("too short to judge")
    assert judge([], [])[0] == judge([(5, {"x KiB": 1})], [])[0] == NOT_JUDGED
    missing = FAILED, "there are too few samples of: x KiB"
    assert verdict("x KiB", lambda at: 1, step=200) == missing
    assert verdict("x KiB", lambda at: 1 if at < 2000 else None) == missing


def test_samples_see_growth(tmp_path):
    shutil.copy("/bin/sh", tmp_path / "cotdb-leak")
    script = "echo; read x; exec 5</dev/null 6</dev/null; x=$(printf %4000000s x); echo; read y"
    with subprocess.Popen([tmp_path / "cotdb-leak", "-c", script], stdin=-1, stdout=-1, bufsize=0) as child:
        child.stdout.readline()
        before = ageing_samples.of_processes([child.pid, os.getpid()])
        child.stdin.write(b"\n")
        child.stdout.readline()
        more = ageing_samples.of_processes([child.pid]) - before
    assert before["cotdb-leak processes"] == 1 and all(name.startswith("cotdb-leak") for name in before)
    assert before["cotdb-leak child processes"] == 0
    assert more[f"cotdb-leak[{child.pid}] descriptors"] == 2 and more["cotdb-leak KiB"] > 3000

    (tmp_path / "run/cotdb/volatile").mkdir(parents=True)
    (tmp_path / "run/cotdb/volatile/a.tdb").write_bytes(os.urandom(1 << 20))
    for name in "events", "a.wal":      # as long as they stay within their limits
        (tmp_path / "run/cotdb" / name).write_bytes(os.urandom(400 << 10))
    files = ageing_samples.of_files(str(tmp_path))
    assert files["/run/cotdb files"] == 4 and files["/run/cotdb KiB"] == files["/run/cotdb/volatile/a.tdb KiB"] > 1000
    (tmp_path / "run/cotdb/events").write_bytes(os.urandom(1 << 20))
    assert ageing_samples.of_files(str(tmp_path))["/run/cotdb/events KiB"] >= 512
    assert ageing_samples.beyond_databases(["/volatile/a.tdb.0"] * 2 + ["/volatile/b.tdb.0 (deleted)", "pipe"]) == 3
