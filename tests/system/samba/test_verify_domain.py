# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb verify` in an Active Directory that demands signing: by NTLM, and by Kerberos with a password or a ticket."""
import pytest

from fix_claims import tries
from verifying import account_write, expect_proved, found, verify
from directory import DOMAIN, PASSWORD, REALM, Directory

pytestmark = pytest.mark.long

KINIT = f"""
from samba import credentials, param
settings, user = param.LoadParm(), credentials.Credentials()
settings.load("/dev/null")
user.set_conf(settings)
user.parse_string("Administrator@{REALM}%{PASSWORD}")
user.get_named_ccache(settings, "FILE:/run/ticket")
"""


@pytest.mark.seconds(600)
@tries("verify/name-unresolved", "net ads dns")
def test_domain():
    with Directory(2, "--token", "3000") as c:
        c.configure("server signing = mandatory\n")
        c.join()
        c.start_samba()
        c.sh(1, "chmod 1777 /clusterfs/share*")
        for k in c.nodes:
            c.wait("a user of the domain logs in", lambda: c.logs_in(c.address(k)), 30, 0.5)
        account_write(c, "Administrator", PASSWORD, f"domain = {DOMAIN}\\n")
        report = verify(c, "share")
        assert (report["result"], found(report)) == ("failed", {"name-unresolved": []})
        c.sh(1, report["findings"][0]["fix"].splitlines()[-1])
        expect_proved(verify(c))
        expect_proved(verify(c, "--kerberos"))
        ticket = "KRB5CCNAME=FILE:/run/ticket"
        assert "kinit" in c.run(1, f"{ticket} cotdb verify --kerberos").stderr
        c.sh(1, f"python3 - <<'E'\n{KINIT}E")
        expect_proved(verify(c, login="--kerberos", before=ticket))

        # All nodes have one name for Kerberos, and each is reached nevertheless
        c.sh(2, "printf '[share]\\navailable = no\\n' >>/etc/samba/smb.conf; smbcontrol smbd reload-config; "
                "smbcontrol smbd ping")
        report = verify(c, "share", login="--kerberos", before=ticket)
        assert found(report) == {"share-missing": ["share"]}
        assert c.name(2) in report["findings"][0]["text"] and c.name(1) not in report["findings"][0]["text"]
