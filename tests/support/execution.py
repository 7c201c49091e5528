# SPDX-License-Identifier: GPL-3.0-or-later
"""execution.py: runs one test in a cgroup of its own, which counts its processor time and ends what it leaves behind.
Without root there is only its process group. tests/README says what a test may rely on."""
import contextlib
import glob
import os
import re
import signal
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from xml.etree import ElementTree

from base import TEST_CGROUP, cgroup_parent
from results import FAILED, NOT_RUN, PASSED, Result
from selection import PYTEST, SOURCE

CODES = {0: PASSED, 77: NOT_RUN}
# If the kernel groups processes by session, a policy counts only within one: see "autogroup" in sched(7)
LOWEST_PRIORITY = ["sh", "-c", 'echo 19 2>/dev/null >/proc/self/autogroup; exec chrt --idle 0 "$@"', "sh"]
GRACE_S = 10        # for a test that is interrupted, to say where it was


def cgroup_seconds(cgroup: Path) -> tuple[float, float]:
    """For how long it has used processors, and for how long all that it could run has waited for one. A kernel without
    CONFIG_PSI does not tell the latter."""
    stalled = None
    with contextlib.suppress(OSError):
        stalled = re.search(r"full .* total=(\d+)", (cgroup / "cpu.pressure").read_text())
    return int((cgroup / "cpu.stat").read_text().split()[1]) / 1e6, int(stalled[1]) / 1e6 if stalled else 0


def cgroup_remove(cgroup: Path) -> None:
    (cgroup / "cgroup.kill").write_text("1")
    until = time.monotonic() + 60
    while "populated 1" in (cgroup / "cgroup.events").read_text() and time.monotonic() < until:
        time.sleep(0.01)
    for directory, _, _ in os.walk(cgroup, topdown=False):
        os.rmdir(directory)


def sandboxes_remove(env, out, keep: Path | None) -> None:
    """Those below the test's TMPDIR. keep: a directory for the logs of their nodes, and of virtual machines."""
    def run(*argv, check=False, **more):
        subprocess.run(argv, env={**env, **more}, stdin=subprocess.DEVNULL, stdout=out, stderr=out, check=check)

    files = [file for depth in (1, 2, 3, 4) for file in Path(env["TMPDIR"]).glob("*/" * depth + "conf.json")]
    for i, sandbox in enumerate(file.parent for file in files if (file.parent / "sock").exists()):
        if keep:
            run("sh", "-c", 'mkdir -p "$1"; cd "$0" && cp log "$1" && cd nodes && for node in *; do '
                'cp -a $node/var/log "$1/$node"; cp $node/console "$1/$node"; done',
                sandbox, f"{keep}{f'.{i}' * (i > 0)}")
        run(SOURCE / "tools/sandbox", "down", check=True, SANDBOX_DIR=str(sandbox))
    for node in glob.glob(env["TMPDIR"] + "/cotdb-lab-*/node[0-9]") if keep else ():
        keep.mkdir(exist_ok=True)
        run("cp", "-a", node, keep)


def exit_wait(process, limit_s: float, interrupted: threading.Event) -> int | None:
    """The exit code; None if the process had to be ended. Nothing in its process group outlives it."""
    until = time.monotonic() + limit_s
    while process.poll() is None and time.monotonic() < until and not interrupted.wait(0.05):
        pass
    if (code := process.poll()) is None:
        os.killpg(process.pid, signal.SIGINT)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(GRACE_S)
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()
    return code


def outcome(code: int, report: Path | None) -> tuple[str, str]:
    """And why, if that is known. report: pytest's, for a function."""
    if not report or not report.exists() or not report.read_text().endswith("</testsuites>"):
        return FAILED if report else CODES.get(code, FAILED), ""
    for element in ElementTree.parse(report).iterfind(".//testcase/*"):
        if element.tag in ("failure", "error") or not code:
            return FAILED if code else NOT_RUN, element.get("message", "").partition("\n")[0][:300]
    return FAILED if code else PASSED, ""


def run(test, log: Path, interrupted: threading.Event, more: dict[str, str]) -> Result | None:
    """None if it was interrupted. more: for its environment."""
    report = log.with_suffix(".xml") if test.function else None
    argv = [*PYTEST, "--tb=short", "-qs", f"--junitxml={report}", f"{test.path}::{test.function}"] if report else \
        [*LOWEST_PRIORITY * test.is_in_gaps, SOURCE / test.path]
    limit_s = test.limit_s + int(more.get("SOAK_SECONDS", 0))
    log.with_suffix(".xml").unlink(missing_ok=True)
    cgroup = None if os.getuid() else Path(tempfile.mkdtemp(prefix=TEST_CGROUP, dir=cgroup_parent()))
    if cgroup:
        argv = ["sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', cgroup, *argv]
    begin = time.monotonic()
    result = Result(test.name, FAILED, f"not done after {limit_s} s")
    with tempfile.TemporaryDirectory(prefix="cotdb-test-", ignore_cleanup_errors=True) as tmp, open(log, "w") as out:
        env = {**os.environ, **more, "TMPDIR": tmp, "SANDBOX_DIR": tmp + "/sandbox",
               "TESTS_OUTER_LOGS": str(log.parent), "PYTHONDONTWRITEBYTECODE": "1"}
        process = subprocess.Popen(argv, cwd=SOURCE, env=env, stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                   start_new_session=True)
        if (code := exit_wait(process, limit_s, interrupted)) is not None:
            result.outcome, result.why = outcome(code, report)
        lines = log.read_text(errors="replace").splitlines() or ["?"]
        result.why = result.why or {PASSED: "", NOT_RUN: lines[-1], FAILED: f"exit code {code}"}[result.outcome]
        result.retried = re.findall(r"(?m)^(?:\[.*?\] )?retried: (.*)", "\n".join(lines))
        result.left_out = re.findall(r"(?m)^left out here: (.*)", "\n".join(lines))
        result.cpu_s, stalled_s = cgroup_seconds(cgroup) if cgroup else (0, 0)
        result.wall_s = time.monotonic() - begin - stalled_s
        try:
            try:
                sandboxes_remove(env, out, log.with_suffix("") if result.outcome == FAILED else None)
            finally:
                if cgroup:
                    cgroup_remove(cgroup)
        except (OSError, subprocess.CalledProcessError) as e:
            result.outcome, result.why = FAILED, f"what it has left cannot be removed: {e}"
    return None if code is None and interrupted.is_set() else result
