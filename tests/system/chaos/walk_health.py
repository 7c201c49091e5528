# SPDX-License-Identifier: GPL-3.0-or-later
"""walk_health.py: asks `cotdb health` on all nodes, for check_health.py. That costs time, so it asks only when the
check needs a verdict: while a client is unable to work, and after a round."""
import concurrent.futures
import itertools
import json
import threading
import time

from check_health import CALM_S, NOTICE_S
from faults import Faults, NotNow
from walk_watch import Watch

EVERY_S = 3
PATIENT = "--timeout 5s"        # enough for a busy machine


class Health(threading.Thread):
    def __init__(self, nodes: Faults, watch: Watch) -> None:
        super().__init__(daemon=True)
        self.nodes, self.watch, self.ending = nodes, watch, threading.Event()

    def ask(self, k: int, options: str = PATIENT) -> dict:
        """The report"""
        begin = time.monotonic()
        try:
            report = json.loads(self.nodes.run(k, f"cotdb health --json {options} || true"))
        except (NotNow, ValueError):
            report = {"status": "silent", "problems": []}
        self.watch.note(begin, "health", k, report["status"], *sorted({p["name"] for p in report["problems"]}))
        return report

    def wait_ok(self, since: float) -> dict[int, dict]:
        """The last reports of the nodes that are not OK within CALM_S"""
        left = dict.fromkeys(self.nodes.everybody(), {})
        while True:
            is_last = time.monotonic() > since + CALM_S
            for k in list(left):
                left[k] = self.ask(k)
                if left[k]["status"] == "ok":
                    del left[k]
                elif not is_last:
                    break       # the others would say the same
            if is_last or not left:
                return left
            time.sleep(EVERY_S)

    def run(self) -> None:
        options = itertools.cycle(["", PATIENT])
        with concurrent.futures.ThreadPoolExecutor(self.nodes.c.n) as pool:
            while not self.ending.wait(EVERY_S):
                if min(dict(self.watch.served).values(), default=time.monotonic()) < time.monotonic() - NOTICE_S:
                    list(pool.map(self.ask, self.nodes.everybody(), itertools.repeat(next(options))))
