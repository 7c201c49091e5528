# SPDX-License-Identifier: GPL-3.0-or-later
"""torture.py: Samba's own test suite for SMB servers (smbtorture), run against a cluster; what it
says is read into {test: result}, and compared with what passes over ctdbd."""
import concurrent.futures, functools, os, queue, re, subprocess, tempfile

import base, smbd
from harness import expect, say

KINDS = "smb2", "raw", "base"

# Those that test no server, or that only measure, wait for ever, or want what is not here
LEFT_OUT = {
    "base.bench-holdcon": "measures", "base.bench-holdopen": "measures", "base.bench-readwrite": "measures",
    "base.bench-torture": "measures", "base.iometer": "measures", "base.scan-ioctl": "explores",
    "base.scan-maxfid": "explores", "base.scan-pipe_number": "explores", "base.trans2-scan": "explores",
    "base.nttrans": "explores", "base.casetable": "explores", "base.utable": "explores", "base.smb": "explores",
    "base.fdpass": "of the client", "base.delaywrite": "minutes of waiting for the clock",
    "raw.bench-oplock": "measures", "raw.bench-lock": "measures", "raw.bench-open": "measures",
    "raw.bench-lookup": "measures", "raw.bench-tcon": "measures", "raw.ping-pong": "measures",
    "raw.hold-oplock": "waits for ever", "raw.offline": "wants offline files", "raw.scan-eamax": "explores",
    "smb2.bench": "measures", "smb2.scan": "explores", "smb2.hold-oplock": "waits for ever",
    "smb2.hold-sharemode": "waits for ever", "smb2.check-sharemode": "the other half of hold-sharemode",
    "smb2.aio_delay": "wants a slow read; hangs by chance over either daemon",
    "smb2.maxfid": "65,536 open files", "smb2.credits": "wants other smb.conf settings",
    "smb2.kernel-oplocks": "wants kernel oplocks",
    **{f"smb2.persistent-open{s}": "see persistent.py" for s in ("", "-failover", "-reconnect-contended")},
}

# The only tests that get another try: a busy machine can miss their deadlines. The reasons are from Samba's
# source4/torture.
DEPEND_ON_CLOCK = {
    "base.delete.deltest21": "gives smbd 0.2 s to notice a disconnect and delete the file",
    "smb2.session.bind2": "gives smbd 0.5 s to notice a disconnect and close the file",
    "smb2.lease.multibreak": "gives two breaks 0.25 s to arrive",
    "smb2.oplock.levelii501": "orders two opens and the answer to a break by timers of 0.2 and 0.5 s",
    "smb2.multichannel.bugs.bug_15346": "often times out in Samba's own CI (selftest/flapping.d/smb2-multichannel)",
    **{f"raw.oplock.{test}": "gives the break of a level II oplock, for which smbd does not wait, 0.1 s to arrive"
       for test in "batch1 batch6 batch9 batch9a batch10 brl1 brl2 brl3 level_ii_1".split()},
    **{f"{kind}.notify.{test}": "gives notifications 0.2 s to arrive"
       for kind, tests in (("raw", "basedir dir mask recursive"), ("smb2", "basedir dir mask"))
       for test in tests.split()},
}
RETRIES = 2

STORED = os.path.dirname(os.path.realpath(__file__)) + "/ctdbd-passes"      # by compare-torture --write
STORED_SAMBA = "4.17"
PASSED = "success"
SECONDS = 300       # for a suite


def suites():
    with tempfile.TemporaryDirectory() as folder:       # it makes one of its own where it is
        out = subprocess.run(["smbtorture", "--list-suites"], stdin=-3, stdout=-1, stderr=-3, text=True,
                             cwd=folder).stdout
    return [s for s in out.split() if s.partition(".")[0] in KINDS and s not in LEFT_OUT]


def results(suite, text):
    """{SUITE.TEST: success, failure, error, skip, or "no end"}; suite: also the name of one test"""
    found = {}
    for word, test in re.findall(r"^(test|success|failure|error|skip): (.+?)(?: \[.*)?$", text, re.M):
        if word == "test":
            found.setdefault(test, "no end")
        elif test in found:
            found[test] = word
    return {suite if len(found) == 1 and suite.endswith("." + test) else f"{suite}.{test}": result
            for test, result in found.items()} or {suite: "did not run"}


def is_in(test, names):
    """names: of suites or tests"""
    return any(f"{test}.".startswith(name + ".") for name in names)


def read_passes(path=STORED):
    """{(nodes, test)}"""
    return {(int(n), test) for n, test in (line.split(" ", 1) for line in base.read(path).splitlines())}


def failures(should, got, run_again):
    """Those (nodes, test) of should that have not passed in got, nor in the retries that they are allowed.
    run_again(nodes, test) returns the result of one."""
    failed = []
    for n, test in sorted(should):
        result = got.get((n, test), "did not run")
        for _ in range(RETRIES if test in DEPEND_ON_CLOCK else 0):
            if result != PASSED:
                print(f"{n} {test}: {result}; it {DEPEND_ON_CLOCK[test]}\nretried: {test}", flush=True)
                result = run_again(n, test)
        if result != PASSED:
            print(f"{n} {test}: {result}", flush=True)
            failed.append((n, test))
    return failed


def run(cluster, suite, n, share, seconds=SECONDS, log=None):
    """One suite against the first n nodes of a cluster, in a share that is empty before."""
    cluster.empty_share(share)
    text = cluster.smbtorture(suite, range(1, n + 1), share, seconds)
    if log:
        base.write(f"{log}/{suite}.{n}", text)
    return results(suite, text)


def run_test(cluster, n, test):
    return run(cluster, test, n, smbd.SHARE).get(test, "did not run")


def run_all(cluster, sizes, names, told=lambda *_: None, log=None):
    """{(nodes, test): result} of these suites, as many at once as there are shares. told: called with
    nodes, suite and its results after each."""
    found, shares = {}, queue.Queue()
    for share in smbd.SHARES:
        shares.put(share)

    def one(job):
        n, suite = job
        share = shares.get()
        try:
            got = run(cluster, suite, n, share, log=log)
        finally:
            shares.put(share)
        told(n, suite, got)
        return {(n, test): result for test, result in got.items()}

    with concurrent.futures.ThreadPoolExecutor(len(smbd.SHARES)) as pool:
        for part in pool.map(one, [(n, suite) for n in sizes for suite in names]):
            found.update(part)
    return found


def expect_passes(cluster, n, names, should, log=None):
    """Runs these suites or tests on n nodes. should: the tests among them that have to pass."""
    idle = [name for name in names if not any(is_in(test, [name]) for test in should)]
    assert not idle, f"nothing in {idle} has to pass"
    got = run_all(cluster, [n], names, lambda _, suite, results: say(f"{suite}: {len(results)} tests"), log)
    failed = failures({(n, test) for test in should}, got, functools.partial(run_test, cluster))
    expect(not failed, f"all {len(should)} tests pass on {n} node{'s' * (n > 1)}"
           + "".join(f"; not {test}" for _, test in failed))
