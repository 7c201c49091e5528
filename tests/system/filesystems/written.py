# SPDX-License-Identifier: GPL-3.0-or-later
"""written.py: a copy that goes on at another node when its own has lost power, as Linux does it without telling the
program. Every request succeeds, so only the file shows whether the first half was lost."""
import os
from typing import Callable

from harness import expect, expect_equal
import smb3     # of the sandbox, which harness.py knows the way to

HALF = 30000


def expect_copy_survives(first: smb3.Connection, fail_over: Callable[[], smb3.Connection]) -> None:
    """fail_over cuts the power of the first connection's node, and logs in at another."""
    data = os.urandom(2 * HALF)
    status, handle = first.open("copy", smb3.SHARE_ALL)
    # The flush makes the name last, which is not the subject here
    expect_equal([status, first.flush(handle), first.write(handle, 0, data[:HALF])], [0] * 3,
                 "the first half is written")
    second = fail_over()
    status, handle = second.open("copy", smb3.SHARE_ALL)
    expect_equal([status, second.write(handle, HALF, data[HALF:]), second.flush(handle), second.close(handle)], [0] * 4,
                 "the second half is written at another node")
    status, found = second.read(second.open("copy", smb3.SHARE_ALL)[1], 0, len(data))
    expect(found == data, f"the file is whole (status {status:#x}; {found.count(0)} of {len(found)} bytes are zeros)")
