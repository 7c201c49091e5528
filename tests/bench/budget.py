# SPDX-License-Identifier: GPL-3.0-or-later
"""budget.py: where the processors' time goes while a benchmark runs: microseconds for each operation, by program and by
cause. perf samples all that runs on this process's processors (tools/install-packages bench); corosync is among the
"others"."""
import bisect
import collections
import contextlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
from typing import NamedTuple

HERTZ = 1999            # not in step with any timer
SWITCHES_PER_SAMPLE = 47
IDLE, OTHERS, SWITCHES = "idle", "others", "context switches"
# A sample has the first cause that fits: in the kernel any function of its stack, in a program the innermost frame
IN_KERNEL = {
    "wake-ups": r"^(try_to_wake_up|__schedule|schedule)\b",
    "TCP": r"^(tcp_|inet_|net_rx_action)",
    "Unix sockets": r"^unix_",
    "polling": r"^__x64_sys_(epoll_|p?poll)",
    "locks": r"^__x64_sys_(fcntl|flock|futex)",
    "other system calls": r"^do_syscall_64",
    "faults, interrupts": "",
}
IN_PROGRAM = {
    "libtdb": r"/libtdb\.",
    "libtalloc": r"/libtalloc\.",
    "libc": r"/libc\.",
    "other code": "",
}


class Sample(NamedTuple):
    time: float         # as time.monotonic()
    program: str
    cause: str
    amount: float       # microseconds, or switches


def cause_of(frames):
    kernel = "\n".join(frame for frame in frames if frame.endswith("([kernel.kallsyms])"))
    causes, text = (IN_KERNEL, kernel) if kernel else (IN_PROGRAM, "".join(frames[:1]))
    return next(cause for cause, pattern in causes.items() if re.search(pattern, text, re.M))


def samples_of(script, programs):
    """What `perf script` has printed. programs: {what to call it: how the names of its processes begin}"""
    names = {**programs, IDLE: "swapper"}
    for name, time, period, event, stack in re.findall(r"^(\S.*?) +([\d.]+): +(\d+) +([\w-]+).*\n((?:\t.*\n)*)",
                                                       script, re.M):
        program = next((p for p, begin in names.items() if name.startswith(begin)), OTHERS)
        if event == "cpu-clock":
            frames = [line.split(None, 1)[1] for line in stack.splitlines()]
            yield Sample(float(time), program, cause_of(frames), int(period) / 1000)
        else:
            yield Sample(float(time), program, SWITCHES, int(period))


@contextlib.contextmanager
def sampling(programs):
    """Gives a list, which has the samples when the block has ended"""
    if not shutil.which("perf"):
        sys.exit("a budget needs perf: run tools/install-packages bench")
    samples = []
    with tempfile.TemporaryDirectory(prefix="budget-") as directory:
        data = os.path.join(directory, "perf.data")
        events = f"cpu-clock/freq={HERTZ}/,context-switches/period={SWITCHES_PER_SAMPLE}/"
        processors = ",".join(map(str, os.sched_getaffinity(0)))
        # perf starts its command when it has begun to sample, and ends with it
        with subprocess.Popen(["perf", "record", "-qgBN", "-k", "monotonic", "-m", "8M", "-C", processors, "-e", events,
                               "-o", data, "sh", "-c", "echo; read -r _"], stdin=-1, stdout=-1) as perf:
            if not perf.stdout.readline():
                sys.exit("perf cannot sample this machine")
            yield samples
        script = subprocess.run(["perf", "script", "-i", data, "-F", "comm,time,period,event,ip,sym,dso"],
                                stdout=-1, stderr=-3, text=True, errors="replace", check=True).stdout
    samples += samples_of(script, programs)


def busiest(samples, program, seconds):
    """The samples of those seconds in which the program did most: without the start and the end of the clients"""
    times = sorted(s.time for s in samples if s.program == program)
    _, begin = max((bisect.bisect(times, time + seconds) - i, time) for i, time in enumerate(times))
    return [s for s in samples if begin <= s.time <= begin + seconds]


def show(title, samples, programs, operations, seconds):
    table = collections.defaultdict(collections.Counter)
    for s in samples:
        if s.cause != SWITCHES:
            table["all"][s.program] += s.amount
        if s.program in programs:
            table[s.cause][s.program] += s.amount
    print(f"    {title + ', µs':22}" + "".join(f"{program:>9}" for program in (*programs, OTHERS, IDLE)))
    for cause in (*IN_PROGRAM, *IN_KERNEL, "all", SWITCHES):
        columns = (*programs, OTHERS, IDLE) if cause == "all" else programs
        print(f"      {cause:20}" + "".join(f"{table[cause][program] / operations:9.1f}" for program in columns))
    expected = seconds * 1e6 * len(os.sched_getaffinity(0))
    if table["all"].total() < 0.95 * expected:
        print(f"      unreliable: the samples cover {table['all'].total() / expected:.0%} of the time")
    sys.stdout.flush()
