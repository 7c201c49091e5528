# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb setup --join`, with Samba's domain controller."""
import pytest

from setting_up import OPTIONS, SETUP, answer, expect_no_finding, mount, prepare_by_hand, refuses, smbclient, smbd
from directory import ADMINISTRATOR, DOMAIN, NSSWITCH_CONF, PASSWORD, REALM, Directory

pytestmark = pytest.mark.long


class BeforeSetup(Directory):
    """Only the name server is the domain's"""

    def stop_samba(self):
        pass

    def configure(self, lines):
        for k in self.nodes:
            self.sh(k, "rm /etc/krb5.conf")
        mount(self)


@pytest.mark.seconds(600)
def test_join():
    with BeforeSetup(2, *[option for option in OPTIONS if option != "--samba"]) as c:
        join = f"{SETUP} --join {REALM.lower()} -A /run/login"
        c.write(1, "/run/login", "username = Administrator\npassword = wrong\n")
        refuses(c, f"{join} --join other.{REALM}", "finds no domain controller")
        c.sh(1, "sed -i 's/ winbind//' /etc/nsswitch.conf")
        refuses(c, join, "add winbind to passwd and group")
        c.write(1, "/etc/nsswitch.conf", NSSWITCH_CONF)
        prepare_by_hand(c, join)
        assert "net ads has failed" in answer(c, 1, join + " --yes", 1)["error"]["text"]
        refuses(c, SETUP, "was begun with --join")

        # On a terminal, where net asks for the password
        typed = c.start(1, f"script -qec '{SETUP} --join {REALM.lower()} --yes' /dev/null")
        said = ""
        while "Password for" not in said:
            said += typed.stdout.read(1) or pytest.fail(said)
        said += typed.communicate(PASSWORD + "\n", 280)[0]
        assert typed.returncode == 0, said
        for address in smbd.ADDRESSES:
            done = smbclient(c, address, "put /etc/hostname hello", credentials=f"{DOMAIN}/{ADMINISTRATOR}")
            assert done.returncode == 0, done.stdout + done.stderr
        expect_no_finding(c, 2)
        assert not answer(c, 1, join)["changed"]

        c.write(1, "/run/login", f"username = Administrator\npassword = {PASSWORD}\n")
        c.sh(1, "cotdb verify -A /run/login", 120)
        c.sh(1, "net ads leave -A /run/login")
        c.sh(2, answer(c, 1, "cotdb setup --undo --yes")["by_hand"]["command"] + " --yes")
        prepare_by_hand(c, join)
        answer(c, 1, join + " --yes")
        c.sh(2, "net ads testjoin")
