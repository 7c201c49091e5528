# SPDX-License-Identifier: GPL-3.0-or-later
"""conftest.py: these tests use the modules of the tests of Samba and of the manual"""
import pathlib
import sys

sys.path += [str(pathlib.Path(__file__).parent.parent / name) for name in ("samba", "docs")]
