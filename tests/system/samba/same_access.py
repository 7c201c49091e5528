# SPDX-License-Identifier: GPL-3.0-or-later
"""same_access.py STEP SEED: runs in a node that is ready for `cotdb setup`, and prints JSON.

  trial    An smbd serves the generated configuration, and each user tries each share. `cotdb setup --take-over
           --dry-run` then converts and proves it. The sections of its plan go into a registry, a second smbd serves
           that, and all try again.
  write    writes the old server
  alone    each user's answers from an smbd that serves this node's smb.conf
  serving  ... and from the smbd that runs here already
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

from samba import NTSTATUSError, credentials
from samba.dcerpc import security
from samba.samba3 import libsmb_samba_internal as libsmb, param

from smb_confs import ACCOUNTS, DIRECTORIES, EACH, HOMES, INCLUDES, USERS, Generator, Server

TAKE_OVER = "cotdb setup --take-over --name FILES --address 10.77.0.201 --dry-run --json".split()
CLUSTER = "/run/cluster"       # the second smbd's configuration and registry
CLIENTS = *USERS, "stranger", ""
OWN = {f"{parent}/{user}": user for parent in (HOMES, EACH) for user in USERS}
Answers = dict[str, str]


def run(*words: str, text: str = "") -> None:
    subprocess.run(words, input=text, text=True, check=True, stdout=subprocess.DEVNULL, timeout=60)


def node_prepare() -> None:
    run("sh", "-ec", "groupdel staff; " + ACCOUNTS)
    for directory in *DIRECTORIES, *OWN, INCLUDES, CLUSTER, "/run/samba":
        os.makedirs(directory, exist_ok=True)
    for directory, mode in zip(DIRECTORIES, (0o777, 0o777, 0o770, 0o755)):
        shutil.chown(directory, "root", "staff")
        os.chmod(directory, mode)
    for directory, user in OWN.items():
        shutil.chown(directory, user, user)
        os.chmod(directory, 0o750)
    pathlib.Path(CLUSTER, "smb.conf").write_text(f"[global]\nstate directory = {CLUSTER}\ninclude = registry\n")


def server_write(seed: int) -> Server:
    if not os.path.exists(CLUSTER):
        node_prepare()
    server = Generator(seed).server()
    for path, text in server.files.items():
        pathlib.Path(path).write_text(text)
    if not os.path.exists("/var/lib/samba/private/passdb.tdb"):
        for user in USERS:
            run("smbpasswd", "-c", "/dev/null", "-s", "-a", user, text="secret\nsecret\n")
    if server.registry:
        pathlib.Path(CLUSTER, "import").write_text(server.registry)
        run("net", "-s", "/dev/null", "conf", "import", CLUSTER + "/import")
    return server


def files_reset() -> None:
    for directory in *DIRECTORIES, *OWN:
        for name in os.listdir(directory):
            os.unlink(f"{directory}/{name}")
        for name, mode in ("text", 0o666), ("secret", 0o600), ("victim", 0o666):
            pathlib.Path(directory, name).write_text(directory)
            os.chmod(f"{directory}/{name}", mode)


def is_listening() -> bool:
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", 445)) == 0


def wait(what: str, is_so: Callable[[], bool]) -> None:
    end = time.monotonic() + 60
    while not is_so():
        assert time.monotonic() < end, "not in time: " + what
        time.sleep(0.02)


@contextlib.contextmanager
def smbd(path: str) -> Iterator[bool]:
    """Gives whether it has started"""
    process = subprocess.Popen(["smbd", "--foreground", "--no-process-group", "--option=clustering=no", "-s", path],
                               stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, start_new_session=True)
    try:
        wait("smbd listens", lambda: process.poll() is not None or is_listening())
        yield process.poll() is None
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGTERM)
        process.wait(60)
        wait("smbd has ended", lambda: not is_listening())


def outcome(action: Callable[[], object]) -> str:
    try:
        result = action()
    except NTSTATUSError as error:
        return str(error.args[1])
    return "ok " + result.decode() if isinstance(result, bytes) else "ok"


def share_try(settings: object, user: str, share: str) -> Answers:
    account = credentials.Credentials()
    account.guess(settings)
    if user:
        account.set_username(user)
        account.set_password("secret")
        account.set_kerberos_state(credentials.DONT_USE_KERBEROS)
    else:
        account.set_anonymous()
    files_reset()
    try:
        tree = libsmb.Conn("127.0.0.1", share, settings, account)
    except NTSTATUSError as error:
        return {"connect": str(error.args[1])}
    return {"connect": "ok",
            "read": outcome(lambda: tree.loadfile("text")),
            "read as root": outcome(lambda: tree.loadfile("secret")),
            "write": outcome(lambda: tree.close(tree.create("text", DesiredAccess=security.SEC_FILE_WRITE_DATA))),
            "create": outcome(lambda: tree.savefile("new", b"new")),
            "delete": outcome(lambda: tree.unlink("victim")),
            "files": str([(str(path), path.stat().st_uid, path.stat().st_gid, oct(path.stat().st_mode))
                          for directory in (*DIRECTORIES, *OWN) for path in sorted(pathlib.Path(directory).iterdir())
                          if path.name == "new" or path.name == "victim"])}


def answers(shares: list[str]) -> Answers:
    settings = param.get_context()
    settings.load("/dev/null")
    return {f"[{share}] {user or 'guest'}: {action}": answer for share in shares for user in CLIENTS
            for action, answer in share_try(settings, user, share).items()}


def answers_alone(path: str, shares: list[str]) -> Answers:
    with smbd(path) as has_started:
        return answers(shares) if has_started else {"smbd": "does not start"}


def plan_import(plan: list[str]) -> None:
    sections = [re.sub(r"^registry: (\[.*?\]) ", r"\1\n", line).replace("; ", "\n") + "\n"
                for line in plan if line.startswith("registry: [")]
    pathlib.Path(CLUSTER, "registry.tdb").unlink(missing_ok=True)
    pathlib.Path(CLUSTER, "import").write_text("".join(sections))
    run("net", "-s", CLUSTER + "/smb.conf", "conf", "import", CLUSTER + "/import")
    run("net", "cache", "flush")        # unlike a take-over, this changes the SID
    for source, copy in re.findall(r"copy the username map (\S+) to (\S+),", "\n".join(plan)):
        os.makedirs(os.path.dirname(copy), 0o700, exist_ok=True)
        shutil.copy(source, copy)
    pathlib.Path("/proc/sys/net/ipv4/ip_nonlocal_bind").write_text(str(int("ip_nonlocal_bind" in str(plan))))


def trial(seed: int) -> dict:
    server = server_write(seed)
    report = json.loads(subprocess.run(TAKE_OVER, stdout=subprocess.PIPE, timeout=200).stdout)
    if "error" in report:
        return {"refused": report.get("problems", [report["error"]["text"]])}
    before = answers_alone("/etc/samba/smb.conf", server.shares)
    plan_import(report["plan"])
    return {"before": before, "after": answers_alone(CLUSTER + "/smb.conf", server.shares)}


def step_take(step: str, seed: int) -> object:
    if step == "trial":
        return trial(seed)
    if step == "write":
        return server_write(seed).shares
    shares = Generator(seed).server().shares
    return answers_alone("/etc/samba/smb.conf", shares) if step == "alone" else answers(shares)


if __name__ == "__main__":
    print(json.dumps(step_take(sys.argv[1], int(sys.argv[2]))))
