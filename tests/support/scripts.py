# SPDX-License-Identifier: GPL-3.0-or-later
"""scripts.py: a plugin of pytest that collects executables named run, test-NAME, long-NAME or soak-NAME, and runs each
as a test. `tests/run --help` says what they may rely on."""
import contextlib
import os
import re
import signal
import subprocess
import tempfile
from pathlib import Path

import pytest

import leftovers
from selection import is_in, repetitions

SECONDS, NOT_RUN, TAIL_LINES = 300, 77, 25
ALONE = "unit", "samba/kill"
LASTING = ["chaos/ageing"]
MACHINES = "vm", "packages/apparmor", "packages/selinux"     # one of these at a time
ARGUMENTS = {"sim": ["--seeds", "1-1000"]}


def pytest_collect_file(file_path, parent):
    if re.fullmatch(r"run|(test|long|soak)-.+", file_path.name) and os.access(file_path, os.X_OK) \
            and file_path.parent != parent.config.rootpath:
        return ScriptFile.from_parent(parent, path=file_path)
    return None


def seconds_of(path):
    with open(path, errors="replace") as f:
        found = re.search(r"^[#/* ]*seconds: (\d+)", f.read(4000), re.M)
    return int(found[1]) if found else SECONDS


class ScriptFile(pytest.File):
    def collect(self):
        tier, _, rest = self.path.stem.partition("-")
        title = self.path.parent.name + ("/" + rest if rest else "")
        for number in repetitions(self.config):
            item = Script.from_parent(self, name=f"{title}.{number}" if number else title)
            item.title = title
            item.add_marker(pytest.mark.seconds(seconds_of(self.path)))
            if tier in ("long", "soak"):
                item.add_marker(tier)
            if is_in(title, ALONE):
                item.add_marker("alone")
            if is_in(title, LASTING):
                item.add_marker("lasting")
            if is_in(title, MACHINES):
                item.add_marker(pytest.mark.xdist_group("machines"))
            yield item


class Script(pytest.Item):
    def reportinfo(self):
        return self.path, 0, self.name

    def runtest(self):
        logs = os.environ.get("TESTS_LOGS") or tempfile.mkdtemp(prefix="cotdb-tests-")
        log = Path(logs, self.name.replace("/", "-") + ".log")
        code = None
        with tempfile.TemporaryDirectory(prefix="cotdb-test-", ignore_cleanup_errors=True) as tmp, \
                open(log, "w") as out:
            env = {**os.environ, "TMPDIR": tmp, "SANDBOX_DIR": tmp + "/sandbox", "TESTS_LOGS": logs,
                   "PYTHONDONTWRITEBYTECODE": "1"}
            if self.get_closest_marker("lasting") and "SOAK_ALL_SECONDS" in env:
                env["SOAK_SECONDS"] = env["SOAK_ALL_SECONDS"]
            try:
                code = self.execute(env, out)
            finally:
                leftovers.remove(env, out, None if code in (0, NOT_RUN) else str(log.with_suffix("")))
        lines = log.read_text(errors="replace").splitlines()
        print("".join(line + "\n" for line in lines if "retried: " in line), end="")    # for the verdict
        tail = lines[-TAIL_LINES:]
        if code == NOT_RUN:
            pytest.skip(tail[-1] if tail else "?")
        if code != 0:
            pytest.fail("\n    ".join([f"exit code {code}, {log}", *tail]), pytrace=False)

    def execute(self, env, out):
        """The exit code. Nothing in the script's process group outlives it."""
        seconds = self.get_closest_marker("seconds").args[0] + int(env.get("SOAK_SECONDS", 0))
        arguments = ARGUMENTS.get(self.title, [])
        proc = subprocess.Popen([self.path, *arguments], cwd=leftovers.SOURCE, env=env, stdin=subprocess.DEVNULL,
                                stdout=out, stderr=out, start_new_session=True)
        try:
            return proc.wait(seconds)
        except subprocess.TimeoutExpired:
            print(f"\ntests/run: not done after {seconds} s, killed", file=out, flush=True)
            return 124
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(proc.pid, signal.SIGKILL)
            proc.wait()
