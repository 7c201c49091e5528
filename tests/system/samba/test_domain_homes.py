# SPDX-License-Identifier: GPL-3.0-or-later
"""The homes that `template homedir` gives to the users of a domain."""
import pytest

from directory import ADMINISTRATOR, DOMAIN, Directory
from setting_up import smbclient, smbd, wait_problems

NO_NAME = "dns-name"        # join() enters no name in DNS


@pytest.mark.long
@pytest.mark.seconds(400)
def test_a_local_template():
    """[homes] served one node's own disk, and health was OK"""
    def read_home(k):
        return smbclient(c, c.address(k), "get file -", "homes", f"{DOMAIN}/{ADMINISTRATOR}").stdout

    with Directory(2) as c:
        c.configure(f"template homedir = /var/lib/home/%U\n[homes]\ninvalid users = {smbd.USER}\n")
        c.join()
        c.sh(2, "mkdir -p /var/lib/home/administrator && echo hers >/var/lib/home/administrator/file")
        c.start_samba()
        c.wait("node2 serves its own disk", lambda: "hers" in read_home(2), 40, 1)
        assert "BAD_NETWORK_NAME" in read_home(1)
        problem = wait_problems(c, 1, NO_NAME, "home-local")["home-local"]
        assert problem["severity"] == "critical" and "'template homedir'" in problem["detail"]

        c.sh(2, "mv /var/lib/home /clusterfs/home")
        for k in 1, 2:
            c.sh(k, "sed -i 's,/var/lib/home/,/clusterfs/home/,' /etc/samba/smb.conf && " + problem["command"])
        wait_problems(c, 1, NO_NAME)
        assert "hers" in read_home(1) and "hers" in read_home(2)

        for k in 1, 2:
            c.sh(k, "mkdir /var/lib/home && sed -i 's,/clusterfs/home/,/var/lib/home/,' /etc/samba/smb.conf")
        wait_problems(c, 1, NO_NAME, "home-local")
        for k in 1, 2:
            c.sh(k, "echo available = no >>/etc/samba/smb.conf")
        wait_problems(c, 1, NO_NAME)
