# SPDX-License-Identifier: GPL-3.0-or-later
"""An answer proves that smbd is alive. The probes of the agent and of cotdb-watch meet each setting of
probe_settings.py beside smbclient, and a cluster meets the worst of them with its monitor on."""
import json
import re
from pathlib import Path

import pytest

import probe_settings
from harness import say
from link import kept_off, where
from probe_settings import ANY, AUDIT, FAULT, KERBEROS, NOBODY
from smb import Samba, smbd
from test_admission import configure, expect_throughout
from test_serving import facts

KEEPER = "/usr/libexec/cotdb/cotdb-smbd-keeper --name=plain --run-dir=/run/plain "
START = KEEPER + "--smbd=/usr/sbin/smbd --config=/etc/samba/smb.conf --lock-dir=/run/samba --port=445 "
CONF = """[global]
log file = /var/log/samba/log.smbd
log level = 1
max log size = 0
load printers = no
disable spoolss = yes
idmap config * : range = 1000000-1999999
{}
[share]
path = /clusterfs/share
"""
# Until smbd has reaped the processes of all connections, which may log when they end
SETTLE = "timeout 60 sh -c 'while ss -Htnp | grep -q smbd; do sleep 0.02; done'"
WATCH = "/tmp/connect-probe $(cat /run/samba/smbd.pid) /run/plain/report </run/plain/dump"
LOG = "cat /var/log/samba/log.smbd"


def sources(log):
    """The places in Samba's source that have written it. Any login makes smbd repeat its remarks on smb.conf."""
    return {one for one in re.findall(r"^\[.*\] (\S+)", log, re.M) if "lib/param/loadparm.c" not in one}


class PlainSmbd(Samba):
    """One smbd without a cluster, below the agent's keeper"""

    def __init__(self):
        super().__init__(1, "--no-pacemaker", "--bare", "--install")

    def __enter__(self):
        super().__enter__()
        self.copy_program("tests/system/samba/connect-probe", 1, "/tmp/connect-probe")
        self.sh(1, "mkdir -p /run/plain /run/samba /run/jail; echo 'smbuser = *' >/run/users.map\n"
                   "for d in clusterfs etc proc run usr var; do\n"
                   "  mkdir /run/jail/$d && mount --bind /$d /run/jail/$d\n"
                   "done; mkdir /run/jail/lib; mount --bind /lib /run/jail/lib")
        self.write("")
        smbd.add_user(self.node(1))
        return self

    def write(self, lines):
        self.sh(1, f"cat >/etc/samba/smb.conf <<'E'\n{CONF.format(lines.replace('|', chr(10)))}E\n"
                   "testparm -s --skip-logic-checks >/run/plain/dump; rm -f /run/plain/report /var/log/samba/log.*")

    def keeper(self, command):
        done = self.run(1, command)
        return done.returncode, done.stdout.strip()

    def logged(self, command):
        """Its output, and what smbd logs meanwhile"""
        before = self.sh(1, f"{SETTLE}; {LOG}")
        return self.sh(1, f"{command} && {SETTLE}"), self.sh(1, LOG)[len(before):]

    def admits(self, lines):
        port = min(re.findall(r":(\d+) ", self.sh(1, "ss -Htln")), key=lambda one: one != "445")
        oldest = re.search(r"max protocol = (NT1|LANMAN.)|$", lines)[1] or "SMB2_02"
        login = ["-U", "%" if "LANMAN" in oldest else smbd.CREDENTIALS, "--option=client min protocol=" + oldest]
        return self.client("smbclient", "-s", self.conf, *login, "-p", port, self.unc(1), "-c", "pwd").returncode == 0

    def complaints(self, lines, word):
        self.write(lines)
        try:
            for command in START + "start", KEEPER + "status":
                code, said = self.keeper(command)
                if code:
                    yield f"{command.split()[-1]} gives {code}: {said}"
                    return
            # Some settings make smbd log for any connection. A denial it should not have to log twice.
            usual = {one for one in sources(self.logged(KEEPER + "status")[1]) if "access.c" not in one}
            first = json.loads(self.sh(1, WATCH))
            printed, logged = self.logged(WATCH)
            test, admits = json.loads(printed), self.admits(lines)
            say(f"{lines}: {said}; {test['state']}, without {test['not_tested']}; smbclient: {admits}")
            if word != ANY and admits == (word in (FAULT, NOBODY, KERBEROS)):
                yield f"smbclient {'gets' if admits else 'does not get'} in"
            if first != test:
                yield f"the first probe gives {first}, the second {test}"
            if word == ANY and not admits:
                return
            if (test["state"] == "failed") != (word == FAULT) or test["state"] == "untested":
                yield f"the probe gives {test}"
            elif word not in (FAULT, ANY, KERBEROS) and not (
                    word in str(test["not_tested"]) if word else not test["not_tested"]):
                yield f"not tested: {test['not_tested']}"
            if sources(logged) - usual and word != FAULT:
                yield f"each probe logs {logged}"
        finally:
            self.sh(1, KEEPER + "stop")

    def expect(self, rows):
        found = [f"{lines}: {one}" for lines, word in rows for one in self.complaints(lines, word)]
        assert not found, "\n".join(found)


@pytest.mark.long
@pytest.mark.seconds(900)
@pytest.mark.parametrize("subject", ["negotiation", "hosts", "logins"])
def test_settings(subject):
    with PlainSmbd() as c:
        c.expect(getattr(probe_settings, subject.upper()))


@pytest.mark.long
@pytest.mark.seconds(900)
def test_modules():
    with PlainSmbd() as c:
        installed = sorted({path.stem for path in Path("/usr/lib").glob("*/samba/vfs/*.so")})
        assert "fileid" in installed
        installed = [name for name in installed if name not in ("posix_eadb", "widelinks")]     # not for use alone
        c.expect(probe_settings.MODULES + [(f"vfs objects = {name}", ANY) for name in installed])


def test_audit():
    """Finds the operations that this Samba audits for a probe, by hiding the module from the probe"""
    with PlainSmbd() as c:
        c.write(AUDIT + "success = all|full_audit:failure = all")
        c.sh(1, f"sed -i /full_audit/d /run/plain/dump; {START} start")
        operations = set(re.findall(r"\|(\w+)\|(ok|fail)", c.logged(WATCH)[1]))
        c.sh(1, KEEPER + "stop")
        say(f"audited: {sorted(operations)}")
        assert ("connect", "ok") in operations
        c.expect([(f"{AUDIT}{'success' if result == 'ok' else 'failure'} = {name}", "full_audit")
                  for name, result in sorted(operations)])


def test_limit_that_smbd_has_not_loaded():
    def probe(limit):
        c.sh(1, f"sed -i 's/max smbd processes = .*/max smbd processes = {limit}/' /run/plain/dump /etc/samba/smb.conf")
        return json.loads(c.sh(1, WATCH))["state"]

    reload = "smbcontrol $(cat /run/samba/smbd.pid) reload-config"
    with PlainSmbd() as c:
        c.write("max smbd processes = 1")
        c.sh(1, START + "--max-processes=1 start")
        assert [probe(1), probe(100), probe(0)] == ["full"] * 3
        c.sh(1, reload)
        c.wait("smbd has no limit", lambda: probe(0) == "ok", 20)
        c.sh(1, f"sed -i '1a root directory = /absent' /etc/samba/smb.conf && {reload}")
        c.wait("a connection that is closed now is a fault", lambda: probe(0) == "failed", 20)


def test_root_directory_of_each_client():
    """The node itself has none, so smbd closes its connections"""
    with PlainSmbd() as c:
        c.sh(1, "mkdir /run/jails && ln -s /run/jail /run/jails/10.77.0.254")
        c.write("root directory = /run/jails/%I|enable core files = no")
        c.sh(1, START + "--max-processes=1 start")      # so that a closed connection passes
        assert c.admits("")
        test = json.loads(c.sh(1, WATCH))
        assert test["state"] != "failed" and "root directory" in test["not_tested"]
        # smbd logs this before it closes the connection, and the rest of its panic at any time afterwards
        cause = "Failed to ch"
        assert cause in c.sh(1, LOG) and cause not in c.logged(WATCH)[1], "it makes smbd panic, and so is not repeated"


DENIED = "hosts deny = ALL\nhosts allow = 10.77.0.254"
ALGORITHMS = "server smb3 signing algorithms = -AES-128-CMAC\nserver smb3 encryption algorithms = AES-256-GCM"
# Settings, the monitor's result, and a word from what cotdb-watch names as not tested
WORST = ((DENIED, "denies", "hosts deny"),
         (ALGORITHMS + "\nserver smb encrypt = required", "SMB 3.1.1", "anonymous sessions"),
         ("server max protocol = NT1", "SMB 1", "SMB1"),
         ("force group = %G", "SMB 3.1.1", "force group"),
         ("smb ports = 139 445\nrestrict anonymous = 2\nserver signing = mandatory\nserver max protocol = SMB2_02",
          "SMB 2.0.2", "restrict anonymous"))


@pytest.mark.long
@pytest.mark.seconds(900)
def test_nothing_restarts_or_moves():
    """One node has the settings, so its addresses could go to the other"""
    def state():
        return [c.sh(k, "cat /run/samba/smbd.pid") for k in (1, 2)], [where(c, one) for one in smbd.ADDRESSES]

    def is_calm():
        assert state() == before and c.failures(1) == [] and kept_off(c, victim) == []
        assert facts(c, victim)["connect"]["why"] is None
        return True

    def expect_calm(said, word):
        c.wait(f"cotdb-watch names {word}",
               lambda: is_calm() and word in str(facts(c, victim)["connect"]["not_tested"]), 30, 1)
        assert said in c.sh(victim, "/usr/libexec/cotdb/cotdb-smbd-keeper --name=p_smbd status")
        expect_throughout(9, is_calm)       # several monitors, and the next probe of cotdb-watch
        assert c.smbclient(smbd.ADDRESSES[0], "ls").returncode == 0

    with Samba(2, "--token", "3000") as c:
        c.set_monitor("p_smbd", "interval", "2s", wait=True)
        (victim,), before = where(c, smbd.ADDRESSES[0]), state()
        for lines, said, word in WORST:
            configure(c, victim, lines)
            expect_calm(said, word)

        for k in 1, 2:
            configure(c, k, f"{DENIED}\n{ALGORITHMS}")
        c.stop_resource("c_smbd", wait=True)
        c.start_resource("c_smbd", wait=True)
        (victim,), before = where(c, smbd.ADDRESSES[0]), state()
        expect_calm("denies", "hosts deny")

        c.sh(victim, "kill -STOP $(cat /run/samba/smbd.pid)")
        c.wait("an smbd that hangs fails the monitor",
               lambda: any("does not answer" in one["exitreason"] for one in c.failures(1)), 60, 1)
        c.wait("it is restarted",
               lambda: c.run(victim, "cat /run/samba/smbd.pid").stdout not in ("", before[0][victim - 1]), 60, 1)
