# SPDX-License-Identifier: GPL-3.0-or-later
"""Why ocf:cotdb:nfs lets no Ganesha end its grace period early (doc/design/nfs.md)

Ganesha ends it when it has counted as many RECLAIM_COMPLETEs as it has records (nfs_try_lift_grace()). DESTROY_CLIENTID
does not take a client off that count, so one that mounts again stands in for one that is absent. If the first half of
this test fails, that release has lost the fault, and an early end is worth another look."""
import pytest

import nfs_single
from debian_root import RELEASES, UNSTABLE
from nfs41 import NO_GRACE, OK, words
from nfs_single import GRACE_S, REAPER_S

DESTROY_SESSION, DESTROY_CLIENTID = 44, 57


def mount_again(client):
    """As Linux does after it has unmounted the server's last export"""
    assert [client.unlock(), client.close()] == [OK, OK]
    assert client.call(words(DESTROY_SESSION) + client.session)[0] == OK
    assert client.call(words(DESTROY_CLIENTID) + client.id)[0] == OK
    client.connect().complete()


def restart_with_absent_client(server):
    """Two clients have locks. One comes back, and then mounts again. Returns the other."""
    nfs_single.wait("the first grace period ends", lambda: not server.is_in_grace(), GRACE_S + 3 * REAPER_S)
    present, absent = server.client(), server.client()
    for client in present, absent:
        assert [client.open(f"projects/{client.name}", may_create=True), client.lock()] == [OK, OK]
    server.stop().start()
    assert present.reclaim() == OK
    mount_again(present)
    nfs_single.wait("Ganesha has counted two clients of two",
                    lambda: "reclaim complete(2) clid count(2)" in server.log.read_text(), 3 * REAPER_S)
    return absent


@pytest.mark.long
@pytest.mark.seconds(900)
@pytest.mark.parametrize("release", [*RELEASES, UNSTABLE])
def test_client_is_counted_twice(tmp_path, release):
    with nfs_single.machine(tmp_path, release) as machine:
        early, as_agent = machine.ganesha("127.0.0.2").start(), machine.ganesha("127.0.0.3", has_nlm=True).start()
        assert restart_with_absent_client(early).reclaim() == NO_GRACE
        assert restart_with_absent_client(as_agent).reclaim() == OK
