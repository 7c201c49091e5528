# SPDX-License-Identifier: GPL-3.0-or-later
"""compare.py: what ctdbd answers (kept in ctdbd-answers), where cotdb answers otherwise, and the page about that.

The first line of ctdbd-answers lists the releases of Samba that it covers. Then it has, for each try of commands.py and
each different answer to it:

    [RELEASE... STATE...] ARGUMENTS     who gives this answer, and when; without a RELEASE, all releases do
    exit CODE                           with "late": the command ended only because its time (-T) was up, or failed
                                        when it had tried for long
    | LINE                              what is printed
"""
import errno, re, signal, subprocess, textwrap
from typing import NamedTuple

import clusters, commands

HERE = clusters.HERE
ANSWERS = HERE + "/ctdbd-answers"
PAGE = HERE + "/../../../doc/ctdb-commands.md"


class Answer(NamedTuple):
    code: int
    is_late: bool
    lines: tuple

    def text(self):
        lines = [f"exit {self.code}{' late' * self.is_late}", *[f"| {line}".rstrip() for line in self.lines]]
        return "\n".join(lines) + "\n"


def subcommands():
    """All that the command says it has"""
    usage = subprocess.run(["ctdb"], stdout=-1, stderr=-2, text=True).stdout
    return set(re.findall(r"^  ([a-z][\w-]*)  ", usage.partition("Commands:")[2], re.M))


def reduced(asked):
    """{(state, arguments): Answer} of what clusters.ask() gives"""
    return {(state, arguments): Answer(code, code != 0 and took >= clusters.LIMIT_S,
                                       tuple(commands.same(arguments, out)))
            for state, tried in asked.items() for arguments, (code, out, _, took, _) in tried.items()}


def read_answers():
    """{release: {(state, arguments): Answer}}"""
    heading, _, text = clusters.base.read(ANSWERS).partition("\n")
    kept = {release: {} for release in heading.split()[1:]}
    for marks, arguments, code, late, lines in re.findall(
            r"^\[(.*?)\] (.*)\nexit (\d+)( late)?\n((?:\|.*\n)*)", text, re.M):
        answer = Answer(int(code), bool(late), tuple(line[2:] for line in lines.splitlines()))
        states = [word for word in marks.split() if word in commands.STATES]
        for release in [word for word in marks.split() if word not in states] or kept:
            kept[release].update({(state, arguments): answer for state in states})
    return kept


def write_answers(kept):
    """What read_answers() returns. The tries are in the order of the newest release."""
    releases = sorted(kept, key=lambda release: [*map(int, release.split("."))])
    text = f"releases: {' '.join(releases)}\n"
    for arguments in dict.fromkeys(arguments for release in reversed(releases) for _, arguments in kept[release]):
        same = {}
        for state in commands.STATES:
            given = {r: kept[r][state, arguments] for r in releases if (state, arguments) in kept[r]}
            for answer in dict.fromkeys(given.values()):
                who = [release for release in given if given[release] == answer]
                same.setdefault((answer, *(who if who != releases else ())), []).append(state)
        for (answer, *who), states in same.items():
            text += f"[{' '.join(who + states)}] {arguments}\n{answer.text()}"
    clusters.base.write(ANSWERS, text)


def stripped(answer):
    return answer._replace(lines=tuple(line.rstrip() for line in answer.lines))


def differences(theirs, ours):
    """(state, arguments) of all that are not alike"""
    return [key for key, answer in ours.items() if stripped(theirs[key]) != stripped(answer)]


def states_of(key):
    """The states that an entry of a row's table is about, with this release"""
    words = key.partition(": ")[0].split()
    return [w for w in words if w in commands.STATES] if words[0] in (*commands.STATES, commands.RELEASE) else []


def reason(row, state, arguments):
    """The key of the entry that explains a difference; None: there is none"""
    for key in row.differs:
        if state in states_of(key) and key.partition(": ")[2] in ("", arguments):
            return key
    return None


def judge(theirs, ours):
    """Faults: differences without a reason, and reasons without a difference"""
    faults, used = [], set()
    rows = {row.name: row for row in commands.ROWS}
    for state, arguments in differences(theirs, ours):
        row = rows[arguments.split()[0]]
        found = reason(row, state, arguments)
        if found:
            used.add((row.name, found, state))
        else:
            faults.append(f"{state}: ctdb {arguments}: no reason is given for this difference:\n"
                          f"--- ctdbd\n{theirs[state, arguments].text()}--- cotdb\n{ours[state, arguments].text()}")
    faults += [f"{state}: ctdb {row.name}: there is no such difference any more: {row.differs[key]}"
               for row in commands.ROWS for key in row.differs for state in states_of(key)
               if (row.name, key, state) not in used]
    return faults


def has_said_why(name, code, printed, said):
    """Of a command that has failed"""
    return (name == "nodestatus"        # its exit code is the nodes' state
            or commands.OWN_REASONS.search(printed) or any(said["refused"])
            or code == errno.ETIMEDOUT and said["reason"] != "none")        # it has waited for the node to serve


def judge_ends(asked):
    """Faults of cotdb: a command has not ended by itself, or has failed and an admin cannot see why"""
    faults = []
    for state, tried in asked.items():
        for arguments, (code, out, err, _, said) in tried.items():
            if code == -signal.SIGKILL:
                faults.append(f"{state}: ctdb {arguments}: it hangs, and was killed")
            elif code and state != "off" and not has_said_why(arguments.split()[0], code, out + err, said):
                faults.append(f"{state}: ctdb {arguments}: exit code {code}, and cotdb status has no reason:\n{err}")
    return faults


# ---- the page ----

def listed(tries):
    names = sorted({f"`{arguments.split()[0]}`" for arguments in tries})
    return textwrap.fill(", ".join(names), 116)


HEAD = f"""# The ctdb command on cotdb

Samba's `ctdb` command works on cotdb. Each subcommand was compared with ctdbd, for Samba 4.17, 4.22 and 4.25 and in
each of the [states](#the-subcommands) below. Its exit code and the format of its standard output are the same, except
where the table says otherwise. In the state *away*, only these subcommands were compared:
{listed(commands.AWAY)}.

## When a command fails

If the daemon refuses a command, `ctdb` does not print the reason. You find it in the daemon's log, and under `REFUSED`
in `cotdb status`. `event`, `scriptstatus` and `listnodes` do not ask the daemon, so they leave no such entry.

If a command waits for a node that is frozen or starting, it fails with exit code 110 after its timeout (`-t`).
`cotdb status` then says why the node is not serving. You can still read persistent databases on a frozen node. On a
node that has started without quorum, you can read them after 3 s.

`listnodes` and `reloadnodes` read `/etc/ctdb/nodes`, which cotdb does not write. If that file is missing, both fail
with exit code 1. Use `ctdb status` instead.

`shutdown` expects no answer, so the daemon can refuse it only by killing `ctdb` with SIGTERM. If `shutdown -n` is
refused by another node, `ctdb` still exits with 0. If the cause is a missing `ctdb_moves=true`, that node reports it.

## Taking a node out of service

`disable`, `stop` and `ban` return when Pacemaker has taken the service addresses off the node. The addresses may not
be up on another node yet. If they have not left after 100 s, the command fails with exit code 1, but the node stays out
of service. If you repeat the command, it returns at once, so use `ipreallocate` to continue waiting.

These three commands rely on the order between smbd and the addresses, which `cotdb setup` configures. Without that
order, they may fail when you run them on the node itself, or return too early with `-n`. They never wait for an address
that is only listed in `service_addresses`.

`enable`, `continue` and `unban` do not wait for the node to start. To wait for that, run `cotdb wait-serving NODE`.

If you have put a node on standby with Pacemaker's own tools, wait with `crm_resource --wait`. `ipreallocate` may not
know of the standby yet.

## The subcommands

The column *waits* lists the states in which a subcommand waits or retries before it fails. It gives up after at most
120 s, or after `-T SECONDS`. If `addip` or `moveip` is refused, it tries five times, and gives up after 15 s.

| state | meaning |
|---|---|
"""
TAIL = """
## Failures

| event | ctdbd | cotdb |
|---|---|---|
| The recovery lock's directory is missing. | There is no leader until the directory is back. | \
The active nodes keep serving and have a leader, but no other node can join. \
`.cotdb` is [created again](recovery-lock.md#choose-the-lock). |
| The process of `ctdb getpid` is stopped for 10 s. | It continues afterwards. | \
It is killed after `hang_timeout` and restarted, which disconnects the node's clients. |
| A node returns, as after `enable` or `continue`. | Addresses move back, unless `NoIPFailback` is set. | \
Addresses stay where they are until you run `cotdb addresses balance`. |

## Statistics

`statistics` and `dbstatistics` have the same fields as with ctdbd, but some have another meaning:

| field | on cotdb |
|---|---|
| `node.req_call` | requests of other nodes that this node has served, or sent back to the lmaster |
| `node.reply_call` | read-only copies received |
| `node.req_dmaster`, `node.reply_dmaster` | records sent, and records received |
| `node.reply_error` | requests that the record's owner has refused |
| `childwrite_calls`, `pending_childwrite_calls`, `childwrite_latency` | commits of this node's clients |
| `hop_count_buckets`, `max_hop_count` | for each record sent, \
the minimum number of times that its request was forwarded: 0, 1 or 2 times |
| `Hot Keys` | the ten records that have moved to this node most often, hottest first; \
`Count` is the peak in moves per second, and a key is cut after 128 bytes |

`cotdb top` shows the hot keys as shares and paths.

These fields are always 0:

| field | why |
|---|---|
| `keepalive_packets_sent`, `keepalive_packets_recv` | corosync watches the nodes |
| `node.req_tunnel` | there are no tunnels |
| `timeouts.call` | a request for a record has no timeout |
| `reclock_ctdbd`, `reclock_recd` | `cotdb status` has the latency of the recovery lock |
| `vacuum_latency` | empty records are deleted continuously, not in runs |
"""


def page(ours):
    lines = [f"| {state} | {text} |\n" for state, text in commands.STATES.items()]
    lines += ["\n| command | on cotdb it | differs from ctdbd | waits |\n|---|---|---|---|\n"]
    for row in sorted(commands.ALL_ROWS):
        if row not in commands.ROWS:        # a run with a newer release has written its line
            lines += re.findall(rf"^\| `{row.name}` .*\n", clusters.base.read(PAGE), re.M)
            continue
        why = {}
        for key, text in row.differs.items():
            why.setdefault(text, []).extend(w for w in key.partition(": ")[0].split() if w in commands.STATES)
        other = "; ".join(f"{', '.join(dict.fromkeys(states))}: {text}" for text, states in why.items())
        late = [state for state in commands.STATES
                if any(ours[key].is_late for key in ours if key[0] == state and key[1].split()[0] == row.name)]
        lines.append(f"| `{row.name}` | {row.does} | {other} | {', '.join(late)} |\n")
    return HEAD + "".join(lines) + TAIL


def check(theirs, is_writing=False):
    """Run cotdb, and compare; the faults"""
    missing = subcommands() ^ {row.name for row in commands.ROWS}
    asked = clusters.ask("cotdb", "moved")
    ours = reduced(asked)
    faults = [f"commands.py and the usage of ctdb do not agree about {name}" for name in missing] + judge(theirs, ours)
    faults += judge_ends(asked)
    text = page(ours)
    if is_writing:
        clusters.base.write(PAGE, text)
    elif clusters.base.read(PAGE) != text:
        faults.append("doc/ctdb-commands.md is not up to date: run tests/system/ctdb/test-subcommands --write")
    return faults
