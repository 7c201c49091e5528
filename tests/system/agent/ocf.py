# SPDX-License-Identifier: GPL-3.0-or-later
"""ocf.py: the agent of smbd, called in any node of a cluster as Pacemaker calls it for p_smbd."""
import re
import shlex

from harness import expect

SUCCESS, GENERIC, DEGRADED = 0, 1, 190


class Agent:
    def __init__(self, c, k, **params):
        self.c, self.k, self.params = c, k, params

    def command(self, action, seconds):
        """seconds: the action's time-out"""
        params = {**self.params, "CRM_meta_timeout": seconds * 1000, "CRM_meta_interval": 10000 * (action == "monitor")}
        return shlex.join(["env", "OCF_ROOT=/usr/lib/ocf", "OCF_RESOURCE_INSTANCE=p_smbd",
                           *(f"OCF_RESKEY_{name}={value}" for name, value in params.items()),
                           "/usr/lib/ocf/resource.d/cotdb/smbd", action])

    def act(self, action, seconds=60):
        """(exit code, the reason it gave)"""
        done = self.c.run(self.k, self.command(action, seconds), seconds + 60)
        return done.returncode, "".join(re.findall("^ocf-exit-reason:(.*)", done.stderr, re.M)[-1:])

    def expect(self, action, code, words="", seconds=60):
        got, reason = self.act(action, seconds)
        expect(got == code and words in reason, f"{action} gives {code} and {words!r} (it gave {got}, {reason!r})")
