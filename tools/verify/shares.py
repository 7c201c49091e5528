# SPDX-License-Identifier: GPL-3.0-or-later
"""Which shares are tested: those in this node's smb.conf, and those that any node shows to a client."""
from __future__ import annotations

import fnmatch
import re
from dataclasses import dataclass, replace

from .client import Account, SmbError, shares_list
from .findings import Findings, finding
from .job import EXIT_USAGE, Error, Job
from .output import Progress
from .routes import AT_ONCE, Route
from .smb_conf import UNAVAILABLE, SmbConf
from .workers import Died, bounded, each

TYPE_MASK, TYPE_DISK, TYPE_PRINTER = 0xFF, 0, 1


@dataclass(frozen=True)
class Share:
    name: str
    why_no_files: str | None = None     # never connect to such a share: any open on a printer is a print job
    is_home: bool = False
    is_read_only: bool = False          # for all users
    directory: str = ""

    @property
    def label(self) -> str:
        return f"{self.name}/{self.directory}" if self.directory else self.name


def browse(job: Job, account: Account, routes: list[Route], findings: Findings) -> list[tuple[str, int]]:
    def ask(route: Route) -> list[tuple[str, int]] | str:
        try:
            with bounded(job.patience_s):
                return shares_list(account, route.address)
        except SmbError as e:
            return e.status

    found = []
    for route, result in each(ask, [route for route in routes if route.kind == "node"] or routes, AT_ONCE):
        if isinstance(result, list):
            found += result
        else:
            status = result.text if isinstance(result, Died) else result
            findings.add(finding("shares-unlisted", route=route.name, status=status))
    return found


def shares_select(known: dict[str, Share], word: str) -> list[Share]:
    """For SHARE[/DIRECTORY]. No share has * or ? in its name."""
    name, _, directory = word.replace("\\", "/").partition("/")
    key = name.lower()
    keys = fnmatch.filter(known, key.replace("[", "[[]")) if re.search("[*?]", key) else [key] * (key in known)
    return [replace(known[key], directory=directory.strip("/")) for key in keys]


def shares_find(job: Job, account: Account, conf: SmbConf, routes: list[Route], findings: Findings,
                progress: Progress) -> list[Share]:
    """routes: those that work"""
    known = {name.lower(): Share(name, conf.why_no_files(name), name.lower() == "homes",
                                 conf.is_read_only_for_all(name)) for name in conf.sections if name.upper() != "IPC$"}
    if not job.shares or any(re.search("[*?]", word) or not shares_select(known, word) for word in job.shares):
        progress.show("Listing the shares")
        user = (account.credentials.get_username() or "").partition("@")[0].lower()
        for name, kind in browse(job, account, routes, findings):
            if kind & TYPE_MASK == TYPE_PRINTER:
                known[name.lower()] = Share(name, "a printer")
            elif kind & TYPE_MASK == TYPE_DISK and not (name.lower() == user and "homes" in known):
                listed = known.get(name.lower())
                if listed is None or listed.why_no_files == UNAVAILABLE:    # so it is only here
                    known[name.lower()] = Share(name)
    chosen = [] if job.shares else list(known.values())
    for word in job.shares:
        matches = [share for share in shares_select(known, word) if not share.why_no_files]
        if not matches:
            raise Error(f"verify: found no file share '{word}'; a user's home directory is called homes", EXIT_USAGE)
        chosen += matches
    for share in chosen:
        if share.why_no_files:
            findings.add(finding("no-file-share", reason=share.why_no_files), share.name)
    shares = list(dict.fromkeys(share for share in chosen if not share.why_no_files))
    if not shares:
        findings.add(finding("no-shares"))
    return shares
