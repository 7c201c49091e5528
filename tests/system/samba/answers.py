# SPDX-License-Identifier: GPL-3.0-or-later
"""answers.py: what the tests of daemon/engine/clients/answer.def share"""
import threading
from concurrent.futures import Future

from smb import Samba, base
from harness import PATIENCE, cotdb_status, expect, expect_equal

VOLATILE, PERSISTENT = "dbwrap_tool --non-persistent", "dbwrap_tool --persistent"


class Answers(Samba):
    def log(self, k):
        return base.read(f"{base.SANDBOX}/nodes/node{k}/var/log/cotdb.log")

    def configure(self, text):
        """For connections that are made from now on"""
        for k in range(1, self.n + 1):
            self.sh(k, f"cat >>/etc/samba/smb.conf <<'E'\n{text}\nE\nsmbcontrol smbd reload-config")

    def hold_lock(self, k, db, key):
        """A client that stops with this record locked; it stores "later" when it is continued"""
        self.copy_program("tests/system/cluster/hold-lock", k, "/hold-lock")
        holder = self.start(k, f"echo $$; exec /hold-lock {db} {key} later")
        pid = int(holder.stdout.readline())
        self.wait("a client holds a lock, and is stopped", lambda: "T" in self.run(k, f"ps -o stat= {pid}").stdout, 10)
        return pid

    def expect_wait(self, k, row, database, kind="retry", seconds=15):
        """Status and log name what waits; the status's entry"""
        def entry():
            return next((w for w in cotdb_status(self, k)["waiting"]["list"]
                         if (w["database"], w["kind"]) == (database, kind) and w["answer"] in (row, None)), None)

        found = self.wait(f"{row}: the status has the wait", entry, seconds, 0.3)
        expect(found["waited_ms"] >= 3000, f"{row}: and since when: {found['sentence']}")
        what = ": ".join(found["sentence"].split(" for ", 1)[1].split(": ")[:2 if kind == "retry" else 1])
        self.wait(f"{row}: so has the log", lambda: f" for {what}" in self.log(k), seconds)
        return found

    def expect_disconnect(self, k, row, program, words):
        found = self.wait(f"{row}: the status has the disconnect",
                          lambda: next((r for r in cotdb_status(self, k)["refused"] if r["disconnected"] == row), None),
                          10, 0.3)
        expect(found["program"].startswith(program) and words in found["text"], f"{row}: who and why: {found}")
        expect(f"{found['text']} | pid={found['pid']} " in self.log(k), f"{row}: so has the log")


def begin(request, *args):
    """An SMB request that may wait"""
    future = Future()

    def run():
        try:
            future.set_result(request(*args))
        except (OSError, AssertionError) as e:
            future.set_exception(e)

    threading.Thread(target=run, daemon=True).start()
    return future


def expect_reply(future, status, text):
    expect_equal(hex(future.result(30 * PATIENCE)), hex(status), text)


def expect_end(process, code, text):
    """What it has printed"""
    said = process.communicate(timeout=30 * PATIENCE)[0]
    expect_equal(process.returncode, code, text if process.returncode == code else f"{text}\n{said}")
    return said
