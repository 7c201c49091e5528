# SPDX-License-Identifier: GPL-3.0-or-later
"""batches.py STOP PROGRAM=PLACE...: runs find, rsync, tar, git or smbclient again and again, each on its own mount or
share, until the file STOP exists. Within a run a program is stopped now and then, for less than the time after which it
would count as idle. Between two runs it may be idle. Prints a line of JSON for each run: its program, its exit code,
whether its result is whole, and what it has said."""
import json
import os
import random
import signal
import subprocess
import sys
import tempfile
import threading
import time

NAMES, TREE, UPLOADS = 3000, 40, 200     # files in scans/, in tree/, and for mput
PAUSE_S, BETWEEN_S = 2.5, 9


def run(script, directory):
    with tempfile.TemporaryFile("w+") as out:
        child = subprocess.Popen(["bash", "-eo", "pipefail", "-c", script], cwd=directory, stdin=subprocess.DEVNULL,
                                 stdout=out, stderr=out, start_new_session=True)
        while True:
            try:
                child.wait(random.uniform(0.05, 3))
                break
            except subprocess.TimeoutExpired:
                os.killpg(child.pid, signal.SIGSTOP)
                time.sleep(random.uniform(0, PAUSE_S))
                os.killpg(child.pid, signal.SIGCONT)
        out.seek(0)
        return child.returncode, out.read()


# Each prints the number of files that it has handled
SCRIPTS = {
    "find": ("find {0}/scans -type f | wc -l", NAMES),
    "rsync": ("rsync -r --size-only --delete {0}/scans/ mirror/; ls -U mirror | wc -l", NAMES),
    "tar": ("tar -c -C {0} tree | tar -t | grep -vc /$", TREE),
    "git": ("git -C {0}/git-$HOSTNAME commit -q --allow-empty -m again; git -C {0}/git-$HOSTNAME ls-files -o | wc -l",
            TREE),
    "mput": ("smbclient -s /dev/null -U {0} -c 'prompt; mput *' 2>&1 | "
             "awk '/^putting/ {{n++; next}} 1; END {{print n}}'", UPLOADS),
}


def repeat(program, place):
    script, wanted = SCRIPTS[program]
    with tempfile.TemporaryDirectory(dir="/dev/shm" if program == "mput" else "/run") as directory:
        if program == "mput":
            run(f"for i in $(seq {UPLOADS}); do head -c 300k /dev/zero >upload-$i; done", directory)
        if program == "rsync":
            run(f"mkdir mirror; cd mirror; seq -f scan-%06g.pdf {NAMES} | xargs touch", directory)
        while not os.path.exists(sys.argv[1]):
            code, said = run(script.format(place), directory)
            os.write(1, json.dumps({"program": program, "code": code, "is_whole": said.split()[-1:] == [str(wanted)],
                                    "said": said[:300]}).encode() + b"\n")
            time.sleep(random.uniform(0, BETWEEN_S if program != "mput" else 1))


if __name__ == "__main__":
    threads = [threading.Thread(target=repeat, args=word.split("=")) for word in sys.argv[2:]]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    print("end")
