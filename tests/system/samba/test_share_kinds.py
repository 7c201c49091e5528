# SPDX-License-Identifier: GPL-3.0-or-later
"""With the settings that `cotdb setup` gives a share, its clients keep their locks and their writes (doc/shares.md)."""
import concurrent.futures
import contextlib
import re
import shlex
import threading

import pytest

from fix_claims import tries
from harness import build
from operating import OUTSIDE, places
from setting_up import SETUP, answer, begin, prepare_by_hand, refuses, smbd, user_add, write
from share_clients import client, writes_through
from smb2 import socket_outside
import manual
import smb3
from holder import DURABLE, PLAIN, Lost

ADDRESS, EXPORTS = "10.77.0.201", "/clusterfs/.cotdb/exports.conf"
# glibc then overwrites freed memory, so that a share's name cannot outlive its configuration by luck
LATER = "MALLOC_PERTURB_=85 cotdb setup"
QUESTION = "--yes does not decide this"
NFS = f"""cibadmin --create --scope constraints --xml-text '<rsc_location id="l_nfs" rsc-pattern="p_nfs"
    resource-discovery="never"><rule id="r_nfs" score="-INFINITY"><expression id="e_nfs" attribute="#uname"
    operation="defined"/></rule></rsc_location>'
cibadmin --create --scope resources --xml-text '<primitive id="p_nfs" class="ocf" provider="cotdb" type="nfs">
    <instance_attributes id="i_nfs"><nvpair id="n_nfs" name="exports" value="{EXPORTS}"/></instance_attributes>
    </primitive>'"""


def serve(cluster, options=""):
    build.packages("strace")
    c = begin(cluster, 2)
    prepare_by_hand(c)
    done = answer(c, 1, f"{SETUP} {options} --yes")
    user_add(c)
    return c, done


def settings(c, share):
    return set(c.sh(1, f"net conf showshare {share}").replace("\t", "").splitlines())


def kernel_has_lock(c, path):
    """As a local program finds it"""
    program = "import fcntl, sys; fcntl.lockf(open(sys.argv[1], 'r+'), fcntl.LOCK_EX | fcntl.LOCK_NB, 1)"
    done = c.run(1, shlex.join(["/usr/bin/python3", "-c", program, path]))
    assert done.returncode == 0 or "BlockingIOError" in done.stderr, done.stderr
    return done.returncode != 0


def is_mixed(c, share, directory):
    """By what a client gets: either a durable handle, or a lock that other programs see"""
    holder = client(share, PLAIN, name="mixed")
    is_seen = kernel_has_lock(c, f"/clusterfs/{directory}/mixed")
    holder.close()
    try:
        holder.open("leased", smb3.SHARE_NONE, DURABLE)
        is_durable = True
    except Lost:
        is_durable = False
    holder.close()
    holder.disconnect()
    assert is_seen != is_durable
    return is_seen


def expect_closed(c, holder):
    """Its smbd has not crashed, and it does not get its old handle back. smbd may have ended the connection, since it
    has no share left (deadtime_fn())."""
    holder.denied_s = 0
    with pytest.raises(Lost):
        holder.write(0, b"x")
    assert "smbd-crashed" not in c.sh(2, "cotdb events")


def lock_until(is_over, name):
    """Holds a lock whenever it can. Returns how often it has got the share."""
    count = 0
    while not is_over.wait(0.02):
        with contextlib.suppress(OSError), (smb := smb3.Connection("10.77.0.2", socket_outside(OUTSIDE))).socket:
            if smb.log_in(smbd.USER, smbd.PASSWORD, None):
                continue
            while not is_over.wait(0.02):
                if smb.tree_connect("projects") or (opened := smb.open(name, smb3.SHARE_NONE))[0]:
                    continue
                count += smb.lock(opened[1], 0) == smb3.SUCCESS
                while not is_over.wait(0.1) and smb.write(opened[1], 0, b"x") == smb3.SUCCESS:
                    pass
    return count


def findings(c):
    return {(one["rule"], re.search(r"\[(\w+)\]", one["text"])[1]): one["cure"]
            for one in answer(c, 1, "cotdb check --timeout 1min")["findings"] if "[" in one["text"]}


def test_new_shares(cluster):
    c, done = serve(cluster, "--share scans=/clusterfs/scans --mixed SCANS --share inbox=/clusterfs/scans/in")
    assert "[inbox] is mixed, because it overlaps [scans]" in str(done["plan"]) and not done["kept"]
    assert "each waits for the disk" in str(done["plan"])
    by_hand = {line.strip() for line in manual.block("[share]", "doc/by-hand.md").partition("[share]")[2].splitlines()}
    ours = {line for line in settings(c, "projects") if " = " in line and not line.startswith("path")}
    assert ours - set(smbd.SHARE_CONF.splitlines()) == {"read only = no", smbd.LOCAL_ROOT.strip()}
    assert set(smbd.FILE_IDS.splitlines()) <= settings(c, "global")
    assert set(smbd.SHARE_CONF.splitlines()) <= ours <= by_hand
    assert [is_mixed(c, *share) for share in (("projects",) * 2, ("scans",) * 2, ("inbox", "scans/in"))] == \
        [False, True, True]
    assert writes_through(c, client("scans", PLAIN))
    assert "[scans] is mixed: its clients cache nothing" in str(done["plan"])

    # Local programs would miss the locks that clients take through the outer share
    inner = "cotdb setup --share inner=/clusterfs/projects/in --mixed inner"
    refuses(c, inner, "overlaps .projects., which is for SMB alone")
    assert "[projects] is mixed" in str(answer(c, 1, inner + " --mixed projects --dry-run")["plan"])
    assert "must not use the files of [projects]" in str(answer(c, 1, inner + " --smb-only projects --dry-run")["kept"])

    home = int(c.alias(places(c)[ADDRESS])[4:])
    ledger = client("projects", DURABLE, ADDRESS, "ledger")
    ledger.denied_s = 10
    c.standby(home, at=3 - home, wait=True)
    ledger.write(0, b"x")
    assert ledger.reclaims == 1 and not ledger.lock(0), "it has its handle, with the lock"
    assert "smbd-crashed" not in c.sh(3 - home, "cotdb events")


@tries("check/no-write-through", "check/no-strict-sync", "check/share-kind", "smbcontrol all close-share")
@pytest.mark.seconds(600)
def test_shares_of_release_0_7(cluster):
    c, _ = serve(cluster, "--share scratch=/clusterfs/scratch --share other=/clusterfs/other")
    c.sh(1, """set -e; for share in projects scratch other; do
            net conf delparm $share 'sync always'; net conf delparm $share 'posix locking'; done
        net conf setparm scratch 'sync always' no; net conf setparm scratch 'strict sync' no""")
    before, bystander = settings(c, "projects"), client("other", PLAIN)
    user = client("projects", PLAIN)
    found = findings(c)
    assert set(found) == {("no-write-through", "projects"), ("no-write-through", "other"),
                          ("no-strict-sync", "scratch")} | {("share-kind", s) for s in ("projects", "scratch", "other")}

    done = answer(c, 1, "cotdb setup --share projects=/clusterfs/projects --share inner=/clusterfs/projects/in --yes")
    assert settings(c, "projects") == before and "cotdb setup without options" in str(done["kept"])
    assert {"oplocks = no", "sync always = yes"} <= settings(c, "inner")
    assert not answer(c, 1, f"cotdb setup --address {ADDRESS}/24 --dry-run")["changed"]
    assert not writes_through(c, user)

    c.sh(1, found["no-write-through", "other"])
    assert writes_through(c, bystander)
    done = answer(c, 1, LATER + " --yes")
    assert "disconnects no client" in str(done["plan"])
    assert all(text in str(done["kept"]) for text in (QUESTION, "[scratch]: sync always = no", "strict sync = no"))
    assert writes_through(c, user) and settings(c, "projects") == before | {"sync always = yes"}
    assert "sync always = no" in settings(c, "scratch")
    c.sh(1, found["no-strict-sync", "scratch"])

    assert "cotdb setup --smb-only projects" in found["share-kind", "projects"]
    done = answer(c, 1, LATER + " --smb-only projects --mixed scratch --yes")
    assert "[inner]: it has POSIX locks, and overlaps [projects]" in str(done["kept"])
    assert "(connections now: 1)" in str(done["plan"])
    assert not kernel_has_lock(c, "/clusterfs/projects/plain"), "the old open has left no lock behind"
    expect_closed(c, user)
    bystander.write(0, b"x")
    assert not is_mixed(c, "projects", "projects") and is_mixed(c, "scratch", "scratch")
    assert not answer(c, 1, "cotdb setup --smb-only projects --mixed scratch --dry-run")["changed"]

    leased = client("projects", DURABLE)
    for name in "second", "third":      # smbd reloads between the connections that it closes
        assert not leased.smb.tree_connect("projects")
        status, handle = leased.smb.open(name, smb3.SHARE_NONE)
        assert status == leased.smb.lock(handle, 0) == smb3.SUCCESS
    answer(c, 1, "cotdb setup --mixed projects --smb-only scratch --yes")
    expect_closed(c, leased)
    assert is_mixed(c, "projects", "projects") and not is_mixed(c, "scratch", "scratch")

    c.sh(1, "net conf delparm global cotdb:sid")        # as in a cluster that setup did not make
    first, second = re.fullmatch(r"(.*?); or, .* clients: (.*)", findings(c)["share-kind", "other"]).groups()
    c.sh(1, f"{first} && {second}")
    assert not is_mixed(c, "other", "other") and findings(c) == {}


@pytest.mark.long
@pytest.mark.seconds(600)
def test_exports_and_interruptions(cluster):
    c, _ = serve(cluster)
    c.sh(1, "mkdir -m 1777 /clusterfs/nfs; ln -s nfs /clusterfs/link; " + NFS)
    refuses(c, "cotdb setup --share new=/clusterfs/new", "cannot tell whether NFS clients use the files of .new.")
    write(c, "EXPORT { Export_Id = 1; Path = /clusterfs/nfs; Pseudo = /n; FSAL { Name = VFS; } }", EXPORTS)
    for option in "--smb-only", "--continuous":
        refuses(c, f"cotdb setup --share both=/clusterfs/link {option} both", "overlaps the NFS export /clusterfs/nfs")
    answer(c, 1, "cotdb setup --share both=/clusterfs/link --share new=/clusterfs/new --yes")
    assert is_mixed(c, "both", "nfs") and not is_mixed(c, "new", "new")
    refuses(c, "cotdb setup --smb-only both", "overlaps the NFS export")
    refuses(c, "cotdb setup --mixed typo", "--mixed typo: there is no such file share")

    # A run that ends while the share is closed
    before = settings(c, "projects")
    c.sh(1, "net conf delparm projects 'sync always'")
    c.sh(1, "mkdir /run/spy; printf '#!/bin/sh\\nkill -9 $PPID\\n' >/run/spy/smbcontrol; chmod +x /run/spy/*")
    assert c.run(1, "PATH=/run/spy:$PATH cotdb setup --mixed projects --yes", 300).returncode == 137
    assert "available = no" in settings(c, "projects")
    assert "open [projects] again" in str(answer(c, 1, LATER + " --yes")["plan"])
    assert not is_mixed(c, "projects", "projects") and settings(c, "projects") == before

    # Clients that connect again at once, and lock a file, never meet the change
    with concurrent.futures.ThreadPoolExecutor() as pool:
        is_over = threading.Event()
        workers = [pool.submit(lock_until, is_over, name) for name in ("one", "two")]
        try:
            for option in "--mixed", "--smb-only":
                answer(c, 1, f"cotdb setup {option} projects --yes")
        finally:
            is_over.set()
        assert all(worker.result() > 1 for worker in workers)
    assert "smbd-crashed" not in c.sh(2, "cotdb events")

    # A share that the admin has closed stays so
    c.sh(1, "net conf setparm projects available no")
    answer(c, 1, "cotdb setup --mixed projects --yes")
    assert {"available = no", "oplocks = no"} <= settings(c, "projects")

    for k in 1, 2:      # smbd takes "/" for no home
        c.sh(k, "sed -i 's|SMB user:/:|SMB user:/clusterfs/home/smbuser:|' /etc/passwd")
    c.sh(1, """set -e; mkdir -pm 1777 /clusterfs/home/smbuser
        net conf setparm homes path /clusterfs/home/%S; net conf setparm homes 'read only' no""")
    at_home = client(smbd.USER, PLAIN)
    assert "restart smbd on all nodes" in str(answer(c, 1, "cotdb setup --mixed homes --yes")["plan"])
    with pytest.raises(Lost):
        at_home.write(0, b"x")
    assert is_mixed(c, smbd.USER, "home/smbuser")
