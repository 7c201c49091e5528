# SPDX-License-Identifier: GPL-3.0-or-later
"""samba_release.py: which Samba this machine has, for tests whose expectations depend on it."""
import re
import subprocess

from harness import base


def installed():
    """Its first two numbers, such as 4.17"""
    return re.search(r"\d+\.\d+", subprocess.check_output(["smbd", "-V"], env={"PATH": base.PATH}, text=True))[0]
