# SPDX-License-Identifier: GPL-3.0-or-later
"""torture.py: Samba's own test suite for SMB servers (smbtorture), run against a cluster; what it
says is read into {test: result}, and compared with what passes over ctdbd."""
import concurrent.futures, os, queue, re, subprocess, tempfile

from smb import Samba, base, say, smbd
from harness import expect     # smb.py knows the way to it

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

# These run, but their results do not count: Samba lists them as flapping with smbd as a file server. Each has its file
# in Samba's tree, and its bug at bugzilla.samba.org.
FLAPPING = {
    "raw.mux": "selftest/flapping, no bug",
    "smb2.lease.rename_dir_openfile": "selftest/flapping.d/smb2.lease, bug 15978",
    "smb2.multichannel.bugs.bug_15346": "selftest/flapping.d/smb2-multichannel, bug 15498",
    "smb2.notify.valid-req": "selftest/flapping.d/smb2_notify, no bug",
}

# The only tests that get another try: a busy machine can miss their deadlines. The reasons are from Samba's
# source4/torture.
DEPEND_ON_CLOCK = {
    "base.delete.deltest21": "gives smbd 0.2 s to notice a disconnect and delete the file",
    "smb2.session.bind2": "gives smbd 0.5 s to notice a disconnect and close the file",
    "smb2.dir.fixed": "gives smbd one login's time to notice a disconnect and delete the directory of smb2.dir.find",
    "smb2.lease.multibreak": "gives two breaks 0.25 s to arrive",
    "smb2.oplock.levelii501": "orders two opens and the answer to a break by timers of 0.2 and 0.5 s",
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


def read_passes():
    """{(nodes, test)}. A test is there with one node only if it does not pass on two."""
    return {(int(n), test) for n, test in (line.split(" ", 1) for line in base.read(STORED).splitlines())}


def run(cluster, suite, n, share, log=None):
    """One suite against the first n nodes of a cluster, in a share that is empty before."""
    cluster.empty_share(share)
    text = cluster.smbtorture(suite, range(1, n + 1), share, SECONDS)
    if log:
        os.makedirs(log, exist_ok=True)
        base.write(f"{log}/{suite}.{n}", text)
    return results(suite, text)


def run_all(cluster, n, names, log=None):
    """{test: result} of these suites or tests, as many at once as there are shares"""
    shares = queue.Queue()
    for share in smbd.SHARES:
        shares.put(share)

    def one(suite):
        share = shares.get()
        try:
            got = run(cluster, suite, n, share, log)
        finally:
            shares.put(share)
        say(f"{suite} on {n}: {list(got.values()).count(PASSED)} of {len(got)} pass")
        return got

    with concurrent.futures.ThreadPoolExecutor(len(smbd.SHARES)) as pool:
        return {test: result for part in pool.map(one, names) for test, result in part.items()}


def has_failed(cluster, n, test, result):
    """Whether that result counts against the cluster, after the retries that the test is allowed"""
    for _ in range(RETRIES if test in DEPEND_ON_CLOCK else 0):
        if result != PASSED:
            print(f"{n} {test}: {result}; it {DEPEND_ON_CLOCK[test]}\nretried: {test}", flush=True)
            result = run(cluster, test, n, smbd.SHARE).get(test, "did not run")
    if result != PASSED:
        print(f"{n} {test}: {result}" + "; it flaps, and does not count" * is_in(test, FLAPPING), flush=True)
    return result != PASSED and not is_in(test, FLAPPING)


def expect_passes(cluster, n, names, should, log=None):
    """Runs these suites or tests on n nodes. should: the tests among them that have to pass."""
    idle = [name for name in names if not any(is_in(test, [name]) for test in should)]
    assert not idle, f"nothing in {idle} has to pass"
    got = run_all(cluster, n, names, log)
    failed = [test for test in sorted(should) if has_failed(cluster, n, test, got.get(test, "did not run"))]
    expect(not failed, f"all {len(should)} tests pass on {n} node{'s' * (n > 1)}"
           + "".join(f"; not {test}" for test in failed))


def expect_on_cotdb(passes, names, log=None):
    """passes: as read_passes() has them. Those in these suites have to pass on a new cluster."""
    one, two = ([test for k, test in sorted(passes) if k == n and is_in(test, names)] for n in (1, 2))
    expect(one or two, "some tests of these suites pass over ctdbd")
    with Samba(2, "--no-pacemaker") as c:
        # One by one, since the other tests of their suites run on two nodes
        expect_passes(c, 1, one, one, log)
        expect_passes(c, 2, [name for name in names if any(is_in(test, [name]) for test in two)], two, log)
