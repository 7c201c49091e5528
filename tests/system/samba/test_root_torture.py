# SPDX-License-Identifier: GPL-3.0-or-later
"""With `fileid:nolock_paths = .`, smbtorture's tests of directories and handles pass on two nodes all the same."""
import pytest

SUITES = ["smb2.create", "smb2.delete-on-close-perms", "smb2.dir", "smb2.durable-open", "smb2.durable-v2-open",
          "smb2.fileid", "smb2.getinfo", "smb2.notify", "smb2.rename", "smb2.sharemode"]


@pytest.mark.long
@pytest.mark.seconds(600)
@pytest.mark.usefixtures("cluster")
def test_torture():
    from explorer import NOLOCK, configure      # not while tests are collected: these need Samba
    from smb import Samba, smbd
    from smb2 import OK, Connection
    import torture
    should = {test for n, test in torture.read_passes() if n == 2 and torture.is_in(test, SUITES)}
    with Samba(2, "--device-ids", "--no-pacemaker", "--token", "3000") as c:
        # Not in [global]: a share takes its `vfs objects` from there only if they come before it
        configure(c, "".join(f"[{share}]\nvfs objects = fileid\n{NOLOCK}" for share in smbd.SHARES))
        one, two = Connection(c, 1), Connection(c, 2)
        assert (one.open("", 0), two.open("", 0)) == (OK, OK), "the setting is in effect"
        one.disconnect()
        two.disconnect()
        torture.expect_passes(c, 2, sorted(should), should)
