# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of `cotdb verify`, and its exit code."""
from __future__ import annotations

import collections
import contextlib
import getpass
import json
import os
import signal
import sys
import tempfile
from collections.abc import Iterator

from . import output
from .client import Account
from .failover import Failover, address_choose
from .findings import FAILED, UNKNOWN, Findings, finding, verdict
from .job import EXIT_FAILED, EXIT_OK, EXIT_UNPROVED, EXIT_USAGE, Error, Job
from .routes import Route, routes_log_in, routes_of
from .samba_library import library
from .server_name import name_test
from .shares import Share, shares_find
from .smb_conf import SmbConf
from .trials import Outcome, Sessions, Trial
from .workers import INTERRUPTS, Died, each

AT_ONCE = 4         # shares. Each takes an smbd for every route, on a cluster that has users too.
SILENT_SHARES = 4   # after which a route is given up. Each costs --timeout, and may leave an smbd that hangs.
NO_TICKET = "cotdb-no-ticket"
EXITS = {"ok": EXIT_OK, FAILED: EXIT_FAILED, UNKNOWN: EXIT_UNPROVED}


class Interrupted(BaseException):
    """Raised for the signal in args[0]"""


def interrupt(number: int, _frame: object) -> None:
    for each_one in INTERRUPTS:     # the clean-up is bounded
        signal.signal(each_one, signal.SIG_IGN)
    raise Interrupted(number)


def library_check() -> None:
    try:
        library()
    except ImportError as e:
        raise Error(f"verify needs Samba's Python bindings: install python3-samba, on SUSE samba-python3 ({e})") \
            from None
    except AttributeError as e:
        raise Error(f"verify does not support this version of Samba's client library ({e})") from None


def password_ask(user: str) -> str:
    try:
        open("/dev/tty").close()
        return getpass.getpass(f"Password for {output.clean(user)}: ")
    except OSError:
        raise Error("verify: there is no terminal to ask for the password; use --authentication-file or --kerberos",
                    EXIT_USAGE) from None
    except EOFError:
        raise Error("verify: no password was given", EXIT_USAGE) from None


def account_open(job: Job, conf: SmbConf, directory: str) -> tuple[Account, str]:
    """Returns the account and the user's name"""
    from samba.credentials import DONT_USE_KERBEROS, MUST_USE_KERBEROS
    workgroup, realm = conf.globals.get("workgroup", "WORKGROUP"), conf.globals.get("realm", "")
    account = Account(directory, conf.server_name(), workgroup, realm, conf.port(), job.timeout_ms)
    credentials, account.uses_kerberos = account.credentials, job.uses_kerberos
    credentials.set_kerberos_state(MUST_USE_KERBEROS if job.uses_kerberos else DONT_USE_KERBEROS)
    if job.user is None and job.authentication_file is None:
        for name in "PASSWD", "PASSWD_FD", "PASSWD_FILE":
            os.environ.pop(name, None)
        os.environ["USER"] = os.environ["LOGNAME"] = NO_TICKET      # what guess() takes if it finds none
        credentials.guess(account.settings)
        if (credentials.get_principal() or NO_TICKET).startswith(NO_TICKET):
            raise Error("verify: there is no Kerberos ticket; run kinit, or add -U USER")
        return account, credentials.get_principal()
    os.environ["KRB5CCNAME"] = "MEMORY:cotdb-verify"    # the caller's tickets stay as they are
    if job.authentication_fd is not None:
        credentials.parse_file(f"/proc/self/fd/{job.authentication_fd}")
        os.close(job.authentication_fd)
    if job.user is not None:
        credentials.parse_string(job.user)
    user = job.user or credentials.get_username()
    if job.uses_kerberos and realm and "@" not in (user or "") and credentials.get_domain() == workgroup.upper():
        credentials.set_realm(realm)    # or Samba takes the DOMAIN of DOMAIN/USER for the realm
    if not user:
        raise Error(f"verify: {job.authentication_file} has no line username = NAME; add it, or -U USER", EXIT_USAGE)
    if credentials.get_password() is None:
        credentials.set_password(password_ask(user))
    return account, user


def shares_test(account: Account, conf: SmbConf, shares: list[Share], routes: list[Route],
                progress: output.Progress) -> dict[Share, Outcome]:
    sessions, outcomes = Sessions(account), {}
    silent: collections.Counter[str] = collections.Counter()

    def tasks() -> Iterator[tuple[Share, list[Route]]]:
        for share in shares:
            yield share, [route for route in routes if silent[route.address] < SILENT_SHARES
                          and share.name.lower() not in route.excused]

    def test(task: tuple[Share, list[Route]]) -> Outcome:
        return Trial(sessions, conf, *task).run() if task[1] else Outcome()

    progress.show("Testing shares", 0, len(shares))
    for (share, tried), outcome in each(test, tasks(), AT_ONCE):
        if isinstance(outcome, Died):
            # Only a login ends a worker by a timeout. Which route it was is not known, so it counts for all.
            outcome = Outcome(findings=[finding("client-failed", status="a login got " * outcome.is_timeout
                                                + outcome.text)], silent={route.address for route in tried})
        outcome.findings += [finding("share-limited", route=route.name) if share.name.lower() in route.excused else
                             finding("given-up", route=route.name, count=SILENT_SHARES)
                             for route in routes if route not in tried]
        silent.update(outcome.silent)
        outcomes[share] = outcome
        progress.show("Testing shares", len(outcomes), len(shares))
    return {share: outcomes[share] for share in shares}


def failover_test(job: Job, account: Account, outcomes: dict[Share, Outcome], nodes: list[Route],
                  findings: Findings, progress: output.Progress) -> dict | None:
    address = address_choose(job)
    share = next((share for share, outcome in outcomes.items() if outcome.tests["write"] == output.PASSED
                  and finding("reopen-denied") not in outcome.findings
                  and not any(share.name.lower() in node.excused for node in nodes)), None)
    staying = [node for node in nodes if address and node.address != address["address"]]
    if findings.verdict() == FAILED:
        reason, fix = "other tests have failed", "Repair that first."
    elif address is None:
        reason, fix = "Pacemaker has no service address", "Add one with `cotdb addresses add`."
    elif len(nodes) == 1 and any(node["role"] == "passive" for node in job.nodes):
        reason, fix = "the passive node has no smbd to move it to", \
            "To try a failover, put the active node on standby, and run verify again."
    elif share is None or not staying:
        reason, fix = "this user can write to none of these shares", "Name another share or user."
    else:
        return Failover(job, account, address, findings, progress).run(share, staying[0])
    findings.add(finding("failover-not-tried", reason=reason, fix=fix))
    return None


def verify(job: Job, directory: str, findings: Findings, progress: output.Progress) -> dict:
    """The report"""
    library_check()
    address_choose(job)     # a wrong --address is said at once
    progress.show("Reading smb.conf")
    conf = SmbConf.load(job)
    progress.clear()
    try:
        account, user = account_open(job, conf, directory)
    except UnicodeError:
        raise Error("verify: the user's name or password is not in UTF-8; check the terminal's encoding",
                    EXIT_USAGE) from None
    routes = routes_of(job, findings)
    if not any(route.kind == "node" for route in routes):
        raise Error("verify: the daemon knows no node that serves; see cotdb status")
    routes_log_in(job, account, routes, findings, progress)
    usable = [route for route in routes if route.address]
    nodes = [route for route in usable if route.kind == "node"]
    if len(nodes) == 1:
        findings.add(finding("one-node", node=nodes[0].name))
    shares = shares_find(job, account, conf, usable, findings, progress) if usable else []
    outcomes = shares_test(account, conf, shares, usable, progress)
    for share, outcome in outcomes.items():
        for one in dict.fromkeys(outcome.findings):
            findings.add(one, share.label)
    move = failover_test(job, account, outcomes, nodes, findings, progress) if job.is_failover else None
    progress.show("Resolving the cluster's name")
    name_test(job, conf, routes, findings)

    def result(outcome: Outcome) -> str:
        own = verdict(outcome.findings)
        return UNKNOWN if own == "ok" and usable != routes else own

    return {
        "result": findings.verdict(),
        "user": user,
        "routes": [{"kind": route.kind, "name": route.name, "address": route.address,
                    "is_usable": route.address is not None} for route in routes],
        "shares": [{"name": share.label, "result": result(outcome), "tests": outcome.tests}
                   for share, outcome in outcomes.items()],
        "failover": move,
        "findings": [{**one._asdict(), "fix": one.fix or None, "shares": names} for one, names in findings.in_order()],
    }


def fail(job: Job, code: int, text: str) -> int:
    if job.is_json:
        output.json_print({"error": {"code": code, "text": text}})
    else:
        print("cotdb: " + output.clean(text), file=sys.stderr)
    return code


def main(job_fd: int) -> int:
    with open(job_fd, encoding="utf-8", errors="surrogateescape") as f:
        job = Job(**json.load(f))
    findings, progress = Findings(), output.Progress(job.is_json)
    for number in INTERRUPTS:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, interrupt)
    try:
        try:
            with tempfile.TemporaryDirectory(prefix="cotdb-verify-") as directory:
                report = verify(job, directory, findings, progress)
        finally:
            with contextlib.suppress(OSError):
                progress.clear()
        (output.json_print if job.is_json else output.text_print)(report)
        sys.stdout.flush()
        return EXITS[report["result"]]
    except Error as e:
        return fail(job, e.code, str(e))
    except Interrupted:
        left = "".join(f". {one.text} {one.fix}" for one in findings.shares if one.name == "constraint-left")
        return fail(job, EXIT_FAILED, "verify was interrupted" + left.replace("\n", " "))
    except BrokenPipeError:
        os._exit(EXIT_FAILED)
    except OSError as e:
        return fail(job, EXIT_FAILED, f"verify: {e}")
