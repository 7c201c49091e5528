# SPDX-License-Identifier: GPL-3.0-or-later
"""leftovers.py: the sandboxes and virtual machines that a test has left behind"""
import glob
import os
import shutil
import subprocess

# Not from the sandbox's base.py: importing that fixes which sandbox this process uses
SOURCE = os.path.normpath(os.path.realpath(__file__) + "/../../..")


def sandboxes(env):
    """The test's sandbox, and others that it made below its TMPDIR."""
    found = {env["SANDBOX_DIR"]}
    for depth in "*", "*/*", "*/*/*":
        found.update(os.path.dirname(f) for f in glob.glob(f"{env['TMPDIR']}/{depth}/conf.json"))
    return [s for s in sorted(found) if os.path.exists(s + "/conf.json") and os.path.exists(s + "/sock")]


def save_logs(sandbox, keep):
    shutil.rmtree(keep, ignore_errors=True)
    os.makedirs(keep)
    shutil.copy(sandbox + "/log", keep)
    for node in os.scandir(sandbox + "/nodes"):
        shutil.copytree(node.path + "/var/log", f"{keep}/{node.name}", ignore_dangling_symlinks=True)
        shutil.copy(node.path + "/console", f"{keep}/{node.name}/console")


def remove(env, out, keep):
    """env: the test's environment; out: its log; keep: a directory for the nodes' logs, or None."""
    for i, sandbox in enumerate(sandboxes(env)):
        try:
            if keep:
                save_logs(sandbox, keep + f".{i}" * (i > 0))
        except OSError as e:
            print(f"tests/run: {e}", file=out, flush=True)
        subprocess.run([SOURCE + "/tools/sandbox", "down"], env={**env, "SANDBOX_DIR": sandbox},
                       stdin=subprocess.DEVNULL, stdout=out, stderr=out)
    for node in glob.glob(env["TMPDIR"] + "/cotdb-lab-*/node[0-9]") if keep else ():
        os.makedirs(keep, exist_ok=True)
        subprocess.run(["cp", "-a", node, keep], stdout=out, stderr=out)
