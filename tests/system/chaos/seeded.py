# SPDX-License-Identifier: GPL-3.0-or-later
"""seeded.py: what chaos and walk share: their options, the rounds that follow from a seed, and the verdict."""
import abc, argparse, collections, itertools, os, random, re, shutil, signal, subprocess, sys, time

from harness import NAMES, Cluster, base, say

SHOWN = 3               # so many violations of a kind are printed in full


class Failure(Exception):
    """Text for a reader"""


class Run(abc.ABC):
    """Clients on a cluster, and what befalls it. A subclass is made from the cluster and the options, and has `name`,
    that of its program, and `rounds(seed, nodes)`, which is endless."""
    cluster = Cluster
    files = ()          # kept after a failure, besides the nodes' logs

    @abc.abstractmethod
    def wait_whole(self):
        """Until all nodes serve; raises Failure"""

    @abc.abstractmethod
    def one_round(self, r, number):
        """It leaves the cluster whole, or raises Failure"""

    @abc.abstractmethod
    def finish(self):
        """What has to work after the last round; raises Failure"""

    @abc.abstractmethod
    def end(self):
        """Ends whatever still writes the history"""

    @abc.abstractmethod
    def check(self, is_finished):
        """Prints the violations in the history, and returns what tell() does"""


def parser(usage, seconds, fewest_nodes):
    p = argparse.ArgumentParser(usage=usage)
    p.add_argument("--seed", type=int, default=random.randrange(1 << 16))
    p.add_argument("--nodes", type=int, default=3, choices=range(fewest_nodes, len(NAMES) + 1), metavar="N")
    p.add_argument("--seconds", type=int, default=seconds)
    p.add_argument("--rounds", type=int)
    p.add_argument("--only", type=int, nargs="+", default=[], metavar="K")
    p.add_argument("--keep", action="store_true")
    p.add_argument("--check", metavar="FOLDER")
    return p


def print_rounds(kind, args):
    for number, r in zip(range(1, args.rounds + 1), kind.rounds(args.seed, args.nodes)):
        print(f"round {number}: {r}")


def violations_of(*results):
    """Of checks, each of which has returned its violations and what it has counted; prints the counts"""
    for _, numbers in results:
        say(", ".join(f"{k} {v}" for k, v in numbers.items()))
    return [v for found, _ in results for v in found]


def tell(violations, story, always=()):
    """Prints the first of each kind with the story around them, and all of the kinds `always`; {kind: how many}"""
    kinds = collections.Counter()
    for v in sorted(violations, key=lambda v: v.at):
        kinds[v.kind] += 1
        if kinds[v.kind] <= SHOWN or v.kind in always:
            print(v.tell(story if kinds[v.kind] <= SHOWN else []), flush=True)
    if kinds:
        print("violations: " + ", ".join(f"{n} {kind}" for kind, n in kinds.items()), flush=True)
    return kinds


def crashes(nodes):
    """Engines that ended by a signal that no fault has sent"""
    for k in range(1, nodes + 1):
        with open(f"{base.folder(k)}/var/log/cotdb.log", errors="replace") as f:
            for line in f:
                if re.search(r"(ended|killed) by a signal.*signal=(?!9 )", line):
                    yield f"node{k}: {line.strip()}"


def keep(run, args):
    """Histories and logs, where they outlive the sandbox"""
    directory = f"{os.environ.get('TESTS_LOGS', '/var/tmp')}/cotdb-{run.name}-{args.seed}-{args.nodes}-{os.getpid()}"
    for k in range(1, args.nodes + 1):
        shutil.copytree(f"{base.SANDBOX}/nodes/node{k}/var/log", f"{directory}/node{k}", ignore_dangling_symlinks=True,
                        ignore=shutil.ignore_patterns("crew"))
    for path in base.SANDBOX + "/log", *run.files:
        shutil.copy(path, directory)
    return directory


def play(run, args):
    """All rounds that begin within the seconds, or those of --only in turn and at least once; what has failed"""
    rounds = enumerate(run.rounds(args.seed, args.nodes), 1)
    if args.only:
        first = list(itertools.islice(rounds, max(args.only)))
        rounds = itertools.cycle(first[k - 1] for k in args.only)
    try:
        run.wait_whole()
        until = time.monotonic() + args.seconds
        for number, r in itertools.chain(itertools.islice(rounds, len(args.only)),
                                         itertools.takewhile(lambda _: time.monotonic() < until, rounds)):
            run.one_round(r, number)
        run.finish()
    except (Failure, SystemExit, subprocess.TimeoutExpired) as e:
        return [str(e)]
    except KeyboardInterrupt:
        return ["the run was interrupted"]
    finally:
        run.end()
    return []


def main(kind, args, sandbox_options, own_options=""):
    """One run of this subclass of Run; ends the program if it fails. own_options: for the command that repeats it"""
    say(f"seed {args.seed}: tests/system/chaos/{kind.name} --seed {args.seed} --nodes {args.nodes} "
        f"--seconds {args.seconds}" + f" --only {' '.join(map(str, args.only))}" * bool(args.only) + own_options)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with kind.cluster(args.nodes, "--timeout", "180", *sandbox_options) as c:
        run = kind(c, args)
        failures = play(run, args)
        say(f"fenced: {' '.join(sorted(n for _, n in c.fencings())) or 'nobody'}")
        violations = sum(run.check(is_finished=not failures).values())
        failures += crashes(args.nodes)
        if failures or violations:
            # The message comes after the nodes' logs, so the end of the output has the cause
            sys.exit("\n".join([*failures, f"seed {args.seed}, {args.nodes} nodes: {violations} violations, "
                                f"{len(failures)} failures; kept in {keep(run, args)}"]))
        if args.keep:
            say(f"kept in {keep(run, args)}")
    say(f"seed {args.seed}, {args.nodes} nodes: all is well")
