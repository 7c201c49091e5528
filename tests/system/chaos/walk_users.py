# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_users.py: changes and reads Samba's persistent databases on any node at any time, for check_users.py."""
import collections
import contextlib
import itertools
import random
import threading
import time

from samba import credentials

from faults import Faults, NotNow
from walk_watch import Watch
import smbd        # of the sandbox, which harness.py knows the way to

EVERY_S, FIRST_UID = 4, 20000
AHEAD = 100             # so many Unix accounts are made before they are needed, also for a node that is away then
BOUNDED = "timeout -s KILL 8"


def nt_hash(password: str) -> str:
    user = credentials.Credentials()
    user.set_password(password)
    return user.get_nt_hash().hex().upper()


class Users(threading.Thread):
    def __init__(self, nodes: Faults, watch: Watch, seed: int) -> None:
        super().__init__(daemon=True)
        self.nodes, self.watch, self.dice = nodes, watch, random.Random(f"users {seed}")
        self.uids, self.ending = itertools.count(FIRST_UID), threading.Event()
        self.accounts = dict.fromkeys(nodes.everybody(), FIRST_UID)     # by node: the first uid that it lacks
        self.unchanged: collections.deque[int] = collections.deque()    # users whose addition was acknowledged
        self.repeats: collections.deque[int] = collections.deque()      # users whose new password was not

    def make_accounts(self, uid: int) -> None:
        """The same on all nodes, or health warns"""
        for k, first in self.accounts.items():
            if first < uid + AHEAD:
                with contextlib.suppress(NotNow):
                    self.nodes.run(k, f"seq {first} {uid + 2 * AHEAD - 1} | "
                                      f"sed 's,.*,user&:x:&:{smbd.UID}::/:/bin/false,' >>/etc/passwd")
                    self.accounts[k] = uid + 2 * AHEAD

    def add(self, k: int) -> bool:
        """Whether node k has acknowledged a new user"""
        uid, begin = next(self.uids), time.monotonic()
        self.make_accounts(uid)
        try:
            self.nodes.run(k, f"printf 'secret\\nsecret\\n' | {BOUNDED} smbpasswd -s -a user{uid}")
        except NotNow:
            return False
        self.watch.note(begin, "user", k, f"user{uid}")
        self.unchanged.append(uid)
        return True

    def set_password(self, k: int) -> None:
        """Repeats a change that has failed. If that is visible already, Samba reports success without a commit."""
        with contextlib.suppress(IndexError):
            uid, begin = (self.repeats or self.unchanged).pop(), time.monotonic()
            try:
                self.nodes.run(k, f"{BOUNDED} pdbedit -u user{uid} --set-nt-hash {nt_hash(f'new{uid}')}")
                self.watch.note(begin, "password", k, f"user{uid}", nt_hash(f"new{uid}"))
            except NotNow:
                self.repeats.append(uid)
            else:
                self.log_in(self.dice.choice(self.nodes.everybody()), uid)

    def log_in(self, k: int, uid: int) -> None:
        """Once the change is answered, only the new password may work. A node that gives no verdict on a password
        violates nothing."""
        begin = time.monotonic()
        for name, password in ("new", f"new{uid}"), ("old", "secret"):
            try:
                self.nodes.run(k, f"{BOUNDED} smbclient -U CLUSTER/user{uid}%{password} //127.0.0.1/IPC$ -c exit")
                return self.watch.note(begin, "login", k, f"user{uid}", name)
            except NotNow as e:
                if "NT_STATUS_LOGON_FAILURE" not in str(e):
                    return
        self.watch.note(begin, "login", k, f"user{uid}", "neither")

    def delete(self, k: int) -> None:
        with contextlib.suppress(IndexError, NotNow):
            name, begin = f"user{self.unchanged.popleft()}", time.monotonic()
            self.watch.note(begin, "deleting", k, name)
            self.nodes.run(k, f"{BOUNDED} pdbedit -x -u {name}")
            self.watch.note(begin, "deleted", k, name)

    def allocate_id(self, k: int) -> None:
        with contextlib.suppress(NotNow):
            begin = time.monotonic()
            self.watch.note(begin, "id", k, self.nodes.run(k, f"{BOUNDED} wbinfo --allocate-uid").split()[-1])

    def ask(self, k: int, what: str, command: str, *fields: int) -> bool:
        begin = time.monotonic()
        try:
            lines = self.nodes.run(k, f"{BOUNDED} {command}").splitlines()
        except NotNow:
            self.watch.note(begin, "unanswered", k, what)
            return False
        self.watch.note(begin, what, k, *(":".join(line.split(":")[i] for i in fields) for line in lines))
        return True

    def read(self, k: int) -> bool:
        """Whether node k serves both passdb.tdb and secrets.tdb"""
        return all([self.ask(k, "users", "pdbedit -Lw", 0, 3), self.ask(k, "sid", "net getlocalsid", -1)])

    def run(self) -> None:
        changes = itertools.cycle([self.set_password, self.allocate_id, self.delete])
        while not self.ending.wait(EVERY_S):
            self.add(self.dice.choice(self.nodes.everybody()))
            next(changes)(self.dice.choice(self.nodes.everybody()))
            self.read(self.dice.choice(self.nodes.everybody()))
