# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_history.py: what has happened in a walk. All who take part append to one file, a line for each event:

    BEGIN END WHAT NODE WORD...

It happened at some time from BEGIN to END, in seconds of the machine's monotonic clock. NODE is a number, or 0.

    smb K SESSION VERB LOCK RESULT    a client's request to node K. VERB is take, release or write for a LOCK; else
                                      login, open, close, echo, or leave, which ends each session. RESULT is ok,
                                      refused (a conflict), lost (no answer, and the connection is gone) or a status
    visit K NAME RESULT               a new client's attempt (walk_visitors.py); RESULT as above, or shared. NAME is
                                      ADDRESS, ADDRESS/minor, ADDRESS/kerberos or all; K is 0, or has that address
    work K ADDRESS RESULT             a write of a client that stays connected; RESULT is also out: it cannot log in, or
                                      silent: it has given up waiting for an answer
    viewed K NAME pending|admitted    node K's answer to an open of a deleted file, whose viewer lived on afterwards
    saved K NAME HOW kept|vanished    a file was saved on node K after the viewer of the deleted one had ended. HOW is
                                      killed, lost or left. BEGIN is before the deletion, as for `viewed`
    tidied K [read] [deleted]         what a user could do to a file through node K, on the full filesystem
    nameless 0                        the server's name was deleted from DNS, and has not come back
    address 0 ADDRESS NODE...         these nodes have the service address from now on
    health K STATUS PROBLEM...        the verdict of `cotdb health` on node K; silent if there was none
    broken K files|locks              from now on node K may refuse its files, or not see the other nodes' locks
    user K NAME                       smbpasswd has added this user on node K
    password K NAME HASH              pdbedit has given it this password; a user gets only one new password
    login K NAME new|old|neither      afterwards, that password has let the user in on node K
    deleting K NAME, deleted K NAME   pdbedit is about to delete it, and has done so
    users K NAME:HASH...              pdbedit has listed these on node K
    id K UID                          winbindd has given out this uid on node K
    sid K SID                         the server's SID on node K
    unanswered K users|sid            node K could not say that
    step K KIND, undo K KIND          the admin or a fault (walk_steps.py)
    whole 0 ENGINE...                 all was well from BEGIN to END; a word for each node that names its engine
    finish 0                          the last round is over
    stuck 0 WORD...                   the cluster has not become whole, for this reason
    end 0                             nothing more will be written
    cib K SETTING...                  node K's CIB has these from now on, as KIND or KIND:NODE
    ring K NODE...                    corosync's members on node K from now on
    token-lost K                      corosync has missed a node
    failed K RESOURCE                 the monitor of cotdb or smbd has failed
    request K CLIENT TARGET           cotdb or another client has asked node K's fencer
    fenced K HOW                      the device has done that: reboot, off or isolate
"""
import collections, math

from violation import Violation

Request = collections.namedtuple("Request", "begin end node session verb lock result")
NEVER = math.inf
STORY = "step", "undo", "token-lost", "failed", "request", "fenced", "whole", "address"
DISK_FULL = "0xc000007f"


class Event(collections.namedtuple("Event", "begin end what node words")):
    def __str__(self):
        return " ".join([self.what, *[f"node{self.node}"] * bool(self.node), *self.words])


def event_of(line):
    begin, end, what, node, *words = line.split()
    return Event(float(begin), float(end), what, int(node), words)


class History:
    def __init__(self, lines):
        self.events = collections.defaultdict(list)     # by WHAT, in the order of their beginnings
        for e in sorted(map(event_of, lines), key=lambda e: e.begin):
            self.events[e.what].append(e)
        self.requests = sorted((Request(e.begin, e.end, e.node, *e.words) for e in self.events["smb"]),
                               key=lambda r: r.end)
        self.nodes = range(1, max((len(e.words) for e in self.events["whole"]), default=0) + 1)
        self.isolations = collections.defaultdict(list)
        for e in self.events["fenced"]:
            if e.words == ["isolate"]:
                self.isolations[e.node].append((e.begin, self.next_whole(e.end)))
        self.breaks = collections.defaultdict(list)     # by node and harm
        for e in self.events["broken"]:
            self.breaks[e.node, e.words[0]].append((e.begin, self.next_whole(e.end)))

    def next_whole(self, time):
        """When the cluster had been found whole again"""
        return next((e.end for e in self.events["whole"] if e.begin > time), NEVER)

    def isolated_from(self, node, time):
        """Fabric fencing takes the storage from a node, and what its clients do then harms nobody. When that next
        happens to the node; no later than `time` if it is so then."""
        return min((begin for begin, end in self.isolations[node] if end > time), default=NEVER)

    def counts_until(self, node, time):
        """The same for its locks, which also mean nothing while its smb.conf gives files other ids"""
        begins = [begin for begin, end in self.breaks[node, "locks"] if end > time]
        return min([self.isolated_from(node, time), *begins])

    def may_fail(self, login, request):
        """Whether the node's files were broken at some time since the login: smbd stays on a mount that has died"""
        return any(begin <= request.end and login.begin < end for begin, end in self.breaks[request.node, "files"])

    def story(self):
        """What a reader wants to see around a violation, as Violation.tell() takes it"""
        return [(e.begin * 1e9, str(e)) for what in STORY for e in self.events[what]]


def violation(kind, text, at, *events):
    """events: (time, text)"""
    return Violation(kind, text, at * 1e9, [(time * 1e9, what) for time, what in events])
