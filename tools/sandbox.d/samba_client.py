# SPDX-License-Identifier: GPL-3.0-or-later
"""samba_client.py: Samba's own client library, for the SMB clients of the sandbox and the tests.

    link = Link(lambda: login("smb.conf", "user%password", address, "share", 60), print)
    link.ask(lambda conn: conn.savefile("file", b"data"))       # returns when it is saved, over whichever connection
"""
import time
from collections.abc import Callable

from samba import NTSTATUSError
from samba.credentials import DONT_USE_KERBEROS, Credentials
from samba.ntstatus import NT_STATUS_SHARING_VIOLATION
from samba.samba3 import param
from samba.samba3.libsmb_samba_internal import Conn


def login(smb_conf: str, credentials: str, host: str, share: str, answer_s: int) -> Conn:
    """Raises NTSTATUSError, as each request does that fails or takes longer than answer_s"""
    settings, user = param.get_context(), Credentials()
    settings.load(smb_conf)
    user.guess(settings)
    user.set_kerberos_state(DONT_USE_KERBEROS)
    user.parse_string(credentials)
    conn = Conn(host, share, settings, user)
    conn.settimeout(answer_s * 1000)
    return conn


def is_in_use(error: NTSTATUSError) -> bool:
    """Whether the file is open already, perhaps for a connection that this client has lost"""
    return error.args[0] & 0xFFFFFFFF == NT_STATUS_SHARING_VIOLATION


class Link:
    """A connection that is made when it is needed, and again after each error but is_in_use()"""

    def __init__(self, dial: Callable[[], Conn], report: Callable[[NTSTATUSError], object],
                 again_s: float = 0.02) -> None:
        """report is called with each error, while conn is still the connection that had it; None after a login"""
        self.dial, self.report, self.again_s = dial, report, again_s
        self.conn: Conn | None = None

    def connected(self) -> Conn:
        self.conn = self.conn or self.dial()
        return self.conn

    def ask(self, request: Callable[[Conn], object], gives_up: Callable[[], bool] = lambda: False) -> bool:
        """Repeats the request until it succeeds, or gives_up() after an error. Returns whether it has succeeded."""
        while True:
            try:
                request(self.connected())
                return True
            except NTSTATUSError as e:
                self.report(e)
                if self.conn and not is_in_use(e):
                    self.conn.settimeout(100)       # the library logs off when a connection is freed
                    self.conn = None
            time.sleep(self.again_s)
            if gives_up():
                return False
