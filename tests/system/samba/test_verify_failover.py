# SPDX-License-Identifier: GPL-3.0-or-later
"""`cotdb verify --failover` moves an address only if it may and can, and leaves the CIB as it was, even if killed."""
import shlex

import pytest

from operating import at_risk, client
from verifying import LOGIN, account_write, expect_proved, files, found, smbd, verify

pytestmark = pytest.mark.long

ADDRESS = smbd.ADDRESSES[0]
MOVE = f"share --failover --address {ADDRESS}"
CONSTRAINTS = "cibadmin --query --scope constraints"
BAN = "cotdb-temporary-"
OTHER_BAN = '<rsc_location id="' + BAN + '{}-1-0" rsc="p_ip1" node="none" score="0"/>'


def answer(c, word):
    """At a terminal"""
    return c.run(1, f"echo {word} | script -qec {shlex.quote(f'cotdb verify {LOGIN} {MOVE}')} /dev/null", 200)


def expect_excluded(c, constraint):
    words = "another cotdb command is at work, with the constraint " + constraint
    report = verify(c, MOVE + " --yes")
    assert found(report) == {"failover-not-tried": []} and words in report["findings"][0]["text"]
    for command in "rolling-restart", "addresses balance":
        done = c.run(2, f"cotdb {command} --yes")
        assert done.returncode == 1 and words in done.stderr, done


def check_move(c):
    source = smbd.where(ADDRESS)
    holders = [client(address, address) for address in smbd.ADDRESSES]
    done = answer(c, "no")
    before_question = done.stdout.partition("Type yes")[0]
    assert "1 affected SMB client has" in before_question and f"1 lock on /clusterfs/share/{ADDRESS}" in before_question
    for holder in holders:
        holder.close()
        holder.disconnect()
        c.shared_file(f"share/{holder.name}").unlink()
    assert (done.returncode, smbd.where(ADDRESS)) == (9, source) and "Type yes to continue" in done.stdout
    done = answer(c, "yes")
    print(done.stdout)
    assert done.returncode == 0 and "The client waited" in done.stdout and smbd.where(ADDRESS) != source
    c.sh(1, f"cibadmin --create --scope constraints --xml-text '{OTHER_BAN.format(4102444800)}'")
    expect_excluded(c, BAN + "4102444800-1-0")
    c.sh(1, f"cibadmin --delete --xml-text '{OTHER_BAN.format(4102444800)}' && "
            f"cibadmin --create --scope constraints --xml-text '{OTHER_BAN.format(1577836800)}'")      # has expired
    source = smbd.where(ADDRESS)
    report = verify(c, MOVE + " --yes")
    expect_proved(report, ["share"])
    assert [route["name"] for route in report["routes"] if route["kind"] == "address"] == smbd.ADDRESSES
    move = report["failover"]
    assert (move["from"], move["to"], move["now_on"]) == (source, *[smbd.where(ADDRESS)] * 2)
    assert move["to"] != source and move["waited_ms"] > 0 and at_risk(move) == (0, {})


def check_refusals(c):
    source = smbd.where(ADDRESS)
    other = next(name for name in (c.name(1), c.name(2)) if name != source)
    for do, undo, words in (
            (f"crm_resource -r p_ip1 --ban --node {other}", "crm_resource -r p_ip1 --clear", "no other node"),
            ("crm_attribute -n maintenance-mode -v true", "crm_attribute -n maintenance-mode -D", "does not manage")):
        c.sh(1, do)
        report = verify(c, MOVE + " --yes")
        assert found(report) == {"failover-not-tried": []} and words in report["findings"][0]["text"]
        assert smbd.where(ADDRESS) == source
        c.sh(1, undo)


def check_interruptions(c):
    for name in "TERM", "KILL":
        c.sh(1, f"setsid cotdb verify {LOGIN} {MOVE} --yes & until {CONSTRAINTS} | grep -q {BAN}; do "
                f"kill -0 $! || exit; done; kill -{name} -$!; ! wait $!", 200)
        c.wait("the constraint and the file are gone", lambda: BAN not in c.sh(1, CONSTRAINTS)
               and not files(c), 10)
        c.sh(1, "crm_resource --wait", 120)
        assert smbd.where(ADDRESS)


def check_ban_without_its_guard(c):
    """As after a loss of power. It keeps other commands out, and the scheduler ignores it after its end."""
    def is_banned(when):
        scores = c.sh(1, f"crm_simulate -Ls --set-datetime \"$(date -u -d '{when}' '+%F %TZ')\"")
        return f"p_ip1 allocation score on {source}: -INFINITY" in scores

    source = smbd.where(ADDRESS)
    c.sh(1, f"""cotdb verify {LOGIN} {MOVE} --yes & until {CONSTRAINTS} | grep -q {BAN}; do kill -0 $! || exit; done
                kill -STOP $!; holder=$(pgrep -P $! cotdb-operate)
                kill -KILL $(pgrep -P $holder) $holder $!; crm_resource --wait""", 200)
    expect_excluded(c, BAN)
    assert is_banned("now") and not is_banned("330 seconds")
    c.sh(1, f"cibadmin --delete --xpath \"//rsc_location[starts-with(@id, '{BAN}')]\"")


@pytest.mark.seconds(600)
def test_failover(cluster):
    c = cluster(2, "--samba", "--token", "3000")
    account_write(c)
    c.sh(1, "crm_resource --wait", 120)
    before = c.sh(1, CONSTRAINTS)
    for check in check_move, check_refusals, check_interruptions, check_ban_without_its_guard:
        check(c)
        assert (c.sh(1, CONSTRAINTS), files(c)) == (before, [])
