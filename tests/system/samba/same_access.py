# SPDX-License-Identifier: GPL-3.0-or-later
"""same_access.py SEED...: runs in a node that is ready for `cotdb setup`, and prints a line of JSON for each seed.

An smbd serves the generated configuration, and each user tries each share. `cotdb setup --take-over --dry-run` then
converts and proves it. The sections of its plan go into a registry, a second smbd serves that, and all try again.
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

from smb_confs import DIRECTORIES, INCLUDES, USERS, Generator

TAKE_OVER = "cotdb setup --take-over --name FILES --address 10.77.0.201 --dry-run --json".split()
CLUSTER = "/run/cluster"       # the second smbd's configuration and registry
CLIENTS = *USERS, "stranger", ""
Answers = dict[str, str]


def run(*words: str, text: str = "") -> None:
    subprocess.run(words, input=text, text=True, check=True, stdout=subprocess.DEVNULL, timeout=60)


def node_prepare() -> None:
    run("groupadd", "staff", "--force")
    for user in USERS:
        run("useradd", "--no-create-home", "--user-group", *["--groups", "staff"] * (user != "carol"), user)
        run("smbpasswd", "-s", "-a", user, text="secret\nsecret\n")
    for directory in *DIRECTORIES, INCLUDES, CLUSTER, "/run/samba":
        os.makedirs(directory, exist_ok=True)
    for directory, mode in zip(DIRECTORIES, (0o777, 0o777, 0o770, 0o755)):
        shutil.chown(directory, "root", "staff")
        os.chmod(directory, mode)
    pathlib.Path(CLUSTER, "smb.conf").write_text(f"[global]\nstate directory = {CLUSTER}\ninclude = registry\n")


def files_reset() -> None:
    for directory in DIRECTORIES:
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
            "files": str([(path.name, path.owner(), path.group(), oct(path.stat().st_mode))
                          for directory in DIRECTORIES for path in sorted(pathlib.Path(directory).iterdir())
                          if path.name == "new" or path.name == "victim"])}


def answers(settings: object, path: str, shares: list[str]) -> Answers:
    with smbd(path) as has_started:
        if not has_started:
            return {"smbd": "does not start"}
        return {f"[{share}] {user or 'guest'}: {action}": answer for share in shares for user in CLIENTS
                for action, answer in share_try(settings, user, share).items()}


def plan_import(plan: list[str]) -> None:
    sections = [re.sub(r"^registry: (\[.*?\]) ", r"\1\n", line).replace("; ", "\n") + "\n"
                for line in plan if line.startswith("registry: [")]
    pathlib.Path(CLUSTER, "registry.tdb").unlink(missing_ok=True)
    pathlib.Path(CLUSTER, "import").write_text("".join(sections))
    run("net", "-s", CLUSTER + "/smb.conf", "conf", "import", CLUSTER + "/import")


def seed_try(settings: object, seed: int) -> dict:
    server = Generator(seed).server()
    for path, text in server.files.items():
        pathlib.Path(path).write_text(text)
    if server.registry:
        pathlib.Path(CLUSTER, "import").write_text(server.registry)
        run("net", "-s", "/dev/null", "conf", "import", CLUSTER + "/import")
    report = json.loads(subprocess.run(TAKE_OVER, stdout=subprocess.PIPE, timeout=200).stdout)
    if "error" in report:
        problems = report.get("problems", [report["error"]["text"]])
        return {"seed": seed, "refused": problems,
                "is_named": all(any(word in problem for word in server.obstacles) for problem in problems)}
    plan_import(report["plan"])
    before = answers(settings, "/etc/samba/smb.conf", server.shares)
    assert "smbd" not in before, f"seed {seed}: the old server does not start"
    after = answers(settings, CLUSTER + "/smb.conf", server.shares)
    return {"seed": seed, "granted": sum(answer.startswith("ok") for answer in before.values()),
            "denied": sum(not answer.startswith(("ok", "[")) for answer in before.values()),
            "differences": [f"{key}: {before.get(key)} -> {after.get(key)}" for key in {**before, **after}
                            if before.get(key) != after.get(key)]}


def main(seeds: list[str]) -> None:
    if not os.path.exists(CLUSTER):
        node_prepare()
    settings = param.get_context()
    settings.load("/dev/null")
    for seed in seeds:
        print(json.dumps(seed_try(settings, int(seed))), flush=True)


if __name__ == "__main__":
    main(sys.argv[1:])
