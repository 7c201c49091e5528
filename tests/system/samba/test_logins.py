# SPDX-License-Identifier: GPL-3.0-or-later
"""Samba stores a whole account after a login, as it had read it before. That must undo no change to the account
(agent/keeper/preload_account.c)."""
import re

import pytest

from overtaking import overtake
from smb import Samba, smbd
from smb2 import OK, socket_outside
import smb3

FAILURE, DISABLED, LOCKED_OUT = 0xC000006D, 0xC0000072, 0xC0000234


@pytest.fixture
def c():
    with Samba(2, "--token", "5000") as cluster:
        yield cluster


def log_in(c, k, password):
    smb = smb3.Connection(c.address(k), socket_outside(c))
    with smb.socket:
        smb.socket.settimeout(120)
        return smb.log_in(smbd.USER, password, None)


def bad_login(c):
    assert log_in(c, 1, "wrong") == FAILURE


def bad_login_by_winbindd(c):
    command = f"ntlm_auth --domain=CLUSTER --username={smbd.USER} --password=wrong"
    assert "NT_STATUS_WRONG_PASSWORD" in c.output(1, command, (1,))


def change_password(c, old, new):
    """Through SAMR and without a login, as a client does it when the password has expired"""
    return c.run(1, f"rpcclient -U% 127.0.0.1 -c 'chgpasswd2 {smbd.USER} {old} {new}'")


def bad_password_change(c):
    done = change_password(c, "wrong", "another")
    assert done.returncode != 0 and "NT_STATUS_WRONG_PASSWORD" in done.stdout, done


def set_password(c, password):
    c.sh(2, f"printf '{password}\\n{password}\\n' | smbpasswd -s {smbd.USER}")


def disable(c):
    c.sh(2, f"smbpasswd -d {smbd.USER}")


def expect_disabled(c):
    assert [log_in(c, k, smbd.PASSWORD) for k in (1, 2)] == [DISABLED, DISABLED]
    c.sh(2, f"smbpasswd -e {smbd.USER}")


def set_policy(c, name, value):
    """Each node caches a policy for a minute"""
    c.sh(2, f"pdbedit -P '{name}' -C {value}")
    c.sh(1, "net cache flush")


def bad_count(c):
    return int(re.search(r"Bad password count *: (\d+)", c.sh(2, f"pdbedit -v -u {smbd.USER}"))[1])


def bad_passwords_store_nothing(c):
    for attempt in bad_login, bad_login_by_winbindd, bad_password_change:
        _, has_waited = overtake(c, lambda attempt=attempt: attempt(c), lambda: disable(c))
        expect_disabled(c)
        assert not has_waited, attempt.__name__


def new_password_stays(c):
    overtake(c, lambda: bad_login(c), lambda: set_password(c, "newer"))
    assert (log_in(c, 1, smbd.PASSWORD), log_in(c, 1, "newer")) == (FAILURE, OK)
    assert change_password(c, "newer", smbd.PASSWORD).returncode == 0
    assert log_in(c, 2, smbd.PASSWORD) == OK


def counting_undoes_nothing(c):
    assert overtake(c, lambda: bad_login(c), lambda: disable(c))[1]
    expect_disabled(c)
    assert bad_count(c) == 1


def resetting_undoes_nothing(c):
    assert overtake(c, lambda: log_in(c, 1, smbd.PASSWORD), lambda: disable(c)) == (OK, True)
    expect_disabled(c)
    assert bad_count(c) == 0


def bad_passwords_of_all_nodes_lock_out(c):
    assert overtake(c, lambda: bad_login(c), lambda: log_in(c, 2, "wrong"))[1]
    assert bad_count(c) == 2
    bad_password_change(c)
    assert [log_in(c, k, smbd.PASSWORD) for k in (1, 2)] == [LOCKED_OUT, LOCKED_OUT]


def test_changes_stay(c):
    """One cluster for all, because its start takes most of the time"""
    bad_passwords_store_nothing(c)
    new_password_stays(c)
    set_policy(c, "bad lockout attempt", 3)
    counting_undoes_nothing(c)
    resetting_undoes_nothing(c)
    bad_passwords_of_all_nodes_lock_out(c)


@pytest.mark.long
def test_end_of_lockout(c):
    """The shortest lockout takes a minute. Whoever reads the account after that stores it."""
    set_policy(c, "bad lockout attempt", 1)
    set_policy(c, "lockout duration", 1)
    bad_login(c)
    over = int(c.sh(1, "date +%s")) + 61
    assert log_in(c, 1, smbd.PASSWORD) == LOCKED_OUT
    c.wait("the lockout is over", lambda: int(c.sh(1, "date +%s")) > over, 90, 2)
    assert overtake(c, lambda: log_in(c, 1, smbd.PASSWORD), lambda: disable(c)) == (DISABLED, True)
    expect_disabled(c)
    assert log_in(c, 1, smbd.PASSWORD) == OK


@pytest.mark.long
def test_user_is_replaced(c):
    """The new user of that name keeps its SID and password"""
    def replace():
        c.sh(2, f"smbpasswd -x {smbd.USER} && printf 'newer\\nnewer\\n' | smbpasswd -s -a {smbd.USER}")
        accounts.append(c.sh(2, f"pdbedit -v -u {smbd.USER}"))

    accounts = []
    set_policy(c, "bad lockout attempt", 3)
    assert overtake(c, lambda: bad_login(c), replace)[1]
    assert accounts == [c.sh(1, f"pdbedit -v -u {smbd.USER}")]
    assert (log_in(c, 1, smbd.PASSWORD), log_in(c, 1, "newer")) == (FAILURE, OK)
