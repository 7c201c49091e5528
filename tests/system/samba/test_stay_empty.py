# SPDX-License-Identifier: GPL-3.0-or-later
"""After `addresses empty --until-reboot` a node gets an address only if no other can take it."""
import pytest

from harness import cotdb_check
from keeping import IPV4, Holder, begin
from link import where
from operating import configuration, cotdb, places, refusal, spread
from setting_up import SETUP, answer, ssh_allow, wait_problems
from smb import Samba, smbd
from smb2 import OK
import setting_up

pytestmark = [pytest.mark.long, pytest.mark.seconds(900)]
EMPTY = "addresses empty --until-reboot --yes"
UNKNOWN = 9     # the exit code of a verify that could not test everything
LOGIN = f"printf 'username = {smbd.USER}\\npassword = {smbd.PASSWORD}\\n' >/run/login"
OTHERS_ANYWHERE = """<rsc_location id="l_others" rsc-pattern="!^g_[12]$"><rule id="l_others-rule" score="0">
<expression id="l_others-any" attribute="#uname" operation="defined"/></rule></rsc_location>"""
GROUP = """
primitive p_ip{k} IPaddr2 params ip=10.77.0.20{k} cidr_netmask=24 nic=eth0 meta resource-stickiness=200
primitive p_other{k} ocf:pacemaker:Dummy
group g_{k} {members}
colocation l_{k} inf: g_{k} c_smbd
location l_{k}_a g_{k} 1000: {a}
location l_{k}_b g_{k} 1000: {b}"""


def staying_empty(c, k=1):
    return [c.alias(node["name"]) for node in cotdb(c, k, "addresses")["staying_empty"]]


def read_until(command, words):
    lines = []
    for line in command.stdout:
        lines.append(line)
        if words in line:
            return
    pytest.fail(f"it has ended without '{words}':\n" + "".join(lines))


def waiting(c, k, grace="8h"):
    """The command for node1, once it waits for clients; and its pid"""
    command = c.start(k, f"echo $$; exec cotdb {EMPTY} {c.name(1)} --grace {grace}")
    pid = command.stdout.readline()
    read_until(command, "waiting up to")
    return command, pid


def ending(command, code):
    said = command.communicate(timeout=120)[0]
    assert command.returncode == code and "by force" not in said, said
    return said


def test_other_commands_leave_it_empty(cluster):
    c = begin(3)
    first, before, holder = c.name(1), configuration(c), Holder(c, IPV4)
    findings = cotdb_check(c, 2)
    assert "Until it reboots" in c.sh(1, f"cotdb {EMPTY} --dry-run") and configuration(c) == before
    command, pid = waiting(c, 2)
    assert "cotdb-temporary-" not in configuration(c) and spread(c) == [0, 1, 1]

    # The new addresses would prefer the node that has none
    cotdb(c, 3, "addresses add 10.77.0.203-204")
    assert cotdb(c, 3, "addresses balance --gentle --yes")["moves"] == [] and spread(c) == [0, 2, 2]
    listed = c.sh(3, "cotdb addresses")
    assert f"{first} stays empty" in listed and "unevenly" not in listed
    assert cotdb_check(c, 2) == findings
    assert command.poll() is None
    c.sh(2, f"kill -INT {pid}")
    assert "interrupted" in ending(command, 1) and staying_empty(c) == ["node1"]
    assert holder.works() and holder.smb.close(holder.file) == OK

    c.standby(2, wait=True)
    assert spread(c) == [0, 0, 4]
    c.online(2, wait=True)
    report = cotdb(c, 3, f"rolling-restart {first} {c.name(3)} --yes")
    assert first not in {move["to"] for move in report["moves"]} and report["is_even"]
    assert staying_empty(c) == ["node1"] and spread(c) == [0, 2, 2]

    assert cotdb(c, 2, EMPTY)["stays_empty"] and spread(c) == [0, 0, 4]
    assert "stays empty; first reboot that node" in refusal(c, 3, EMPTY)
    cotdb(c, 3, "addresses remove 10.77.0.203-204 --yes")
    assert "p_ip3" not in configuration(c)
    c.sandbox("stop", "node2")
    c.sandbox("start", "node2")
    c.sandbox("wait", "node2", "--no-daemon")
    cotdb(c, 2, "wait-serving")
    assert staying_empty(c) == ["node1"]

    c.sh(3, wait_problems(c, 3, "node-emptied")["node-emptied"]["command"])
    assert staying_empty(c) == [] and spread(c) == [0, 0, 2]
    wait_problems(c, 3)
    cotdb(c, 3, "addresses balance --gentle --yes")
    assert spread(c)[0] == 1


def test_wait_resets_nobody_once_the_node_is_needed(cluster):
    c = begin(2)
    holder = Holder(c, IPV4)
    command, _ = waiting(c, 2, "40s")
    assert "addresses allow" in cotdb(c, 2, "addresses empty --yes", 1)["error"]["text"]
    cotdb(c, 1, "addresses allow")
    assert "may take addresses again" in ending(command, 1) and holder.works()

    command, _ = waiting(c, 1, "50s")
    c.standby(2, wait=True)
    assert spread(c) == [2, 0]
    idle = Holder(c, IPV4, has_file=False)
    assert "has to leave first" in ending(command, 1)
    assert holder.works() and idle.smb.echo() == OK
    assert IPV4 in wait_problems(c, 1, "node-emptied", "node-standby")["node-emptied"]["detail"]
    c.online(2, wait=True)
    cotdb(c, 2, "wait-serving")
    c.settle()
    assert spread(c) == [0, 2] and holder.works() and holder.has_lock(2)

    said = c.output(2, f"{LOGIN}; cotdb verify -A /run/login --failover --yes 2>&1", (UNKNOWN,), 300)
    assert "no other node can take" in said and spread(c) == [0, 2]

    command, _ = waiting(c, 2)
    c.sh(1, "systemctl stop pacemaker && systemctl start pacemaker", 200)
    ending(command, 1)
    cotdb(c, 1, "wait-serving")
    assert staying_empty(c, 2) == []


def test_admins_scores_still_count(cluster):
    """Without keep_connections"""
    c = Samba(3, "--token", "3000").__enter__()
    k = where(c, IPV4)[0]
    forbidden, other = (n for n in (1, 2, 3) if n != k)
    c.configure(f"location l_not p_ip1 -1100: {c.name(forbidden)}", wait=True)
    c.delete("l_ip2_served", wait=True)
    assert "would keep p_ip2 off" in refusal(c, k, EMPTY)
    c.configure("location l_ip2_served p_ip2 rule 1000: smbd-p_smbd eq 1",
                "primitive p_follower ocf:pacemaker:Dummy meta resource-stickiness=200",
                "colocation l_follower inf: p_follower p_ip1", wait=True)
    before, holder = places(c), Holder(c, IPV4)
    report = cotdb(c, k, EMPTY)
    assert report["stays_empty"] and "emptied" not in report
    assert {address for address, node in places(c).items() if node != before[address]} == \
        {address for address, node in before.items() if node == c.name(k)}
    c.wait("its client is reset", holder.is_ended, 20)

    c.standby(other, wait=True)
    assert where(c, IPV4) == [k] and Holder(c, IPV4).works()
    c.online(other, wait=True)
    c.wait("the address leaves again", lambda: where(c, IPV4) == [other], 30, 0.5)


def test_setup(cluster):
    c = setting_up.begin(cluster, 2)
    ssh_allow(c)
    answer(c, 1, SETUP + " --yes")
    cotdb(c, 2, EMPTY)
    before, n = configuration(c), len(cotdb(c, 1, "addresses")["addresses"])
    assert not answer(c, 1, "cotdb setup --yes")["changed"] and configuration(c) == before
    answer(c, 1, "cotdb setup --address 10.77.0.209/24 --yes")
    assert [one["node"]["name"] for one in cotdb(c, 1, "addresses")["addresses"]] == [c.name(1)] * (n + 1)
    answer(c, 1, "cotdb setup --undo --yes")
    assert "emptied" not in configuration(c)


def test_groups_in_an_opt_in_cluster(cluster):
    """No constraint lets the groups run on node3. An address that comes second in its group has no score itself."""
    c = cluster(3, "--samba", "--token", "3000")
    cotdb(c, 1, "addresses remove --yes 10.77.0.201-202")
    c.change(f"cibadmin --create -o constraints -X '{OTHERS_ANYWHERE}'")
    c.set_property("symmetric-cluster", "false", wait=True)
    statements = "".join(GROUP.format(k=k, members=members, a=c.name(1), b=c.name(2))
                         for k, members in ((1, "p_ip1 p_other1"), (2, "p_other2 p_ip2")))
    c.sh(1, f"echo '{statements}' | crm configure load update - && crm_resource --wait", 200)
    cotdb(c, 1, EMPTY)
    assert spread(c) == [0, 2, 0]
    c.standby(2, wait=True)
    assert spread(c) == [2, 0, 0]
    c.standby(1, wait=True)
    assert spread(c) == [0, 0, 0]
    c.online(1, 2, wait=True)
    c.wait("they return to node2", lambda: spread(c) == [0, 2, 0], 30, 0.5)
    assert staying_empty(c, 3) == ["node1"]
