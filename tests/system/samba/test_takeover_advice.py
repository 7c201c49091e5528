# SPDX-License-Identifier: GPL-3.0-or-later
"""Each refusal of `cotdb setup --take-over` names its cause and a fix. With that fix, setup passes."""
import pathlib
import re
import sys
from typing import NamedTuple

import pytest

from harness import SOURCE
from setting_up import TAKE_OVER, answer, begin, expect_serves, password_set, smbd, state, write

sys.path.append(SOURCE + "/tests/system/chaos")
import fix_texts    # noqa: E402

CONF = "/etc/samba/smb.conf"
SHARE = "[data]\npath = /clusterfs/share\nread only = no\n"


class Case(NamedTuple):
    conf: str           # after "[global]"
    cause: str          # a pattern for the refusal
    advice: str         # its words, as the source has them
    fix: str            # a command; or, with a group, a pattern for the command in the refusal
    before: str = ":"   # a command
    options: str = ""   # of the run that is refused
    then: str = ""      # ... and of the one that passes


def sed(script, path=CONF):
    return f"sed -i '{script}' {path}"


CASES = [
    Case("[local]\npath = /srv\n", "/srv is on a local filesystem", "use a directory on the cluster",
         sed("s,/srv,/clusterfs/share,")),
    Case("[gone]\npath = /clusterfs/gone\n", r"\[gone\].*does not exist", "create it", "mkdir /clusterfs/gone"),
    Case(SHARE + "include = /etc/samba/rights.%U\n", r"\[data\] has .include = /etc/samba/rights.%U",
         "replace it with fixed settings", sed("s/^include.*/read list = bob/")),
    Case(SHARE + "INCLUDE= /etc/samba/more\n", "rights.%U", "replace it with fixed settings",
         sed("s/^include.*/read list = bob/", "/etc/samba/more"), "echo 'include = /run/rights.%U' >/etc/samba/more"),
    Case("config file = /etc/samba/smb.conf.%m\n" + SHARE, "config file", "and delete that line", sed("/^config/d")),
    Case("interfaces = lo\nbind interfaces only = yes\n" + SHARE, "does not listen on eth0", 'to its "interfaces"',
         sed("s/= lo$/= lo eth0/")),
    Case("[ipc$]\nhosts deny = 192.0.2.1\n" + SHARE, r"\[ipc\$\]", "move it to [global]", sed("/^.ipc/d")),
    Case("registry shares = yes\n", r"\[twin\] has .copy = data", "replace it with the settings",
         "net conf delparm twin copy && net conf setparm twin path /clusterfs/share",
         "printf '[data]\\npath = /clusterfs/share\\n[twin]\\ncopy = data\\n' | net conf import /dev/stdin"),
    Case("default service = data\n[off]\npath = /srv\navailable = no\n" + SHARE, r"\[off\].*default service",
         "delete one of the two", sed("/^default/d")),
    Case("username map = /etc/samba/users.%m\n" + SHARE, "username map", "give it a fixed, absolute path",
         sed("s/users.%m/users/")),
    Case("username map script = /bin/echo\n" + SHARE, "names a program that only", "and correct smb.conf",
         "cp /bin/echo /clusterfs/ && " + sed("s,/bin/echo,/clusterfs/echo,")),
    Case("netbios name = OLD\n" + SHARE + "invalid users = old\\bob\n", r"\[data\] has .invalid users",
         "write it without that name or variable", sed(r"s/old\\//")),
    Case(SHARE + "valid users = @staff-%h\n", r"\[data\] has .valid users", "write it without that name or variable",
         sed("s/-%h//")),
    Case(SHARE + "invalid users = %D%wbob\n", r"\[data\] has .invalid users",
         "write it without that name or variable", sed("s/%D%w//")),
    Case("[each]\npath = /clusterfs/share/%D/%U\n", r"\[each\] has .path", "write it without that name or variable",
         sed("s,%D/,,")),
    Case("netbios name = OLD\n" + SHARE + "[moved]\nmsdfs proxy = \\far\\data,\\old.example.com\\data\n",
         r"\[moved\] has .msdfs proxy", "write the new name there", sed("s/old.example/files.example/")),
    Case("[moved]\nmsdfs proxy = \\far\\data\n", "has no share", "add one with --share", ":",
         then=" --share new=/clusterfs/new"),
    Case("host msdfs = no\n[moved]\npath = /srv\nmsdfs proxy = \\far\\data\n" + SHARE,
         "/srv is on a local filesystem", "use a directory on the cluster", sed("/^host msdfs/d")),
    Case(SHARE + 'valid users = ""\n', r"\[data\] has .valid users.*admits nobody", "list some names",
         sed('s/""/bob/')),
    Case("Allow Hosts = ,\n" + SHARE, r"\[global\] has .allow hosts.*admits nobody", "list some names",
         sed("s/= ,/= 10./")),
    Case(SHARE + "vfs objects = acl_tdb\n", "acl_tdb", "take that module out", sed("s/acl_tdb/acl_xattr/")),
    Case(SHARE + 'invalid users = "a,b"\n', r"invalid users. of \[data\].*would be", "change it in smb.conf",
         sed('s/"a,b"/a b/')),
    Case("[a\\b]\npath = /clusterfs/share\n", r"\[a\\b\]", "rename it", sed(r"s/a\\b/ab/")),
    Case("[%m]\npath = /clusterfs/share\n" + SHARE, "a variable in its name", "take it out of smb.conf", sed("2,3d")),
    Case("[%U]\npath = /clusterfs/%U\n" + SHARE, "a variable in its name", "take it out of smb.conf", sed("2,3d")),
    Case("[homes]\n", r"\[homes\] is not taken over: homes such as /var/tmp", 'add scanner to its "invalid users"',
         f"printf 'invalid users = scanner\\n[a]\\npath = /clusterfs/share\\n' >>{CONF}",
         "useradd -M -d /var/tmp scanner && printf 'a\\na\\n' | smbpasswd -s -a scanner"),
    Case(SHARE + "include = /etc/samba/more\n", "is not in UTF-8", "convert the included file",
         "iconv -f latin1 -t utf-8 /run/more >/etc/samba/more",
         r"printf 'comment = B\374ro\n' | tee /run/more >/etc/samba/more"),
    Case("[each]\npath = %$(TOP)/x\n" + SHARE, r"\[each\] has no directory", "take it out of smb.conf", sed("2,3d")),
    Case("[each]\npath = /srv/%U\n", r"\[each\] is not taken over: /srv is on a local", "correct the share's path",
         sed("s,/srv,/clusterfs/share,")),
    Case("[printers]\nprintable = yes\n", "has no share", "add one with --share", ":",
         then=" --share new=/clusterfs/new"),
    Case(SHARE, r"has a share \[data\] already", "give --share another name", ":",
         options=" --share DATA=/clusterfs/new", then=" --share new=/clusterfs/new"),
    Case(SHARE + "[twin]\ncopy = data\n[DATA]\nvalid users = root\n", r"\[twin\] has .copy = data.*further down",
         "join its parts", sed(r"/^valid users/d; /^.DATA/d; s/^read only.*/&\nvalid users = root/")),
    Case(SHARE + "copy = nothing\n", "copy = nothing", "correct that line, or delete it", sed("/^copy/d")),
    Case("clustering = yes\n" + SHARE, "clustering = yes", "otherwise delete that line", sed("/^clustering/d")),
    Case("passdb backend = smbpasswd\n" + SHARE, "tdbsam", "delete that setting from", "and then run: (.*)",
         f"printf 'a\\na\\n' | smbpasswd -s -a {smbd.USER}"),
    Case("[B?ro]\npath = /clusterfs/share\n", "the name of .* is not in UTF-8", "From Latin-1:", "Latin-1: (.*)",
         sed(r"s/?/\xfc/")),
    Case(SHARE + "comment = B?ro\n", r"the comment of \[data\] is not in UTF-8", "From Latin-1:", "Latin-1: (.*)",
         sed(r"s/?/\xfc/")),
    Case("unix charset = ISO-8859-1\n[B?ro]\npath = /clusterfs/share\n", "is in ISO-8859-1", "write it in ASCII",
         sed(r"s/\xfc/u/"), sed(r"s/?/\xfc/")),
    Case(SHARE, "--old-server other", "so run it on that node", ":", options=" --old-server other"),
    Case("", "at most 4096", "take some out", sed("602,$d"),
         f"seq -f '[s%g]' 4097 | sed 'a path = /clusterfs/share' >>{CONF}"),
]
# They point to a section of takeover.md, whose way docs/setup types
BY_HAND = [("domain logons = yes\n", "belongs to a domain"), ("passdb backend = ldapsam\n", "and this server has")]

# The refusals that test_takeover.py, test_undo.py and test_setup.py meet, and those that need a broken machine
NOT_HERE = ("from an earlier setup", "which the old server has not", "on the old server, but", "more settings differ",
            "is a file server", "has databases of ctdbd", "for a domain already", "cannot read the smb.conf",
            "cannot compare", "cannot load", "cannot tell", "has changed while",
            # test_takeover_member.py
            "do not get their ids from winbindd", "refuses Kerberos logins", "belongs to the old machine account",
            "needs a machine account of its own", "give --join that domain", "a node's own name")


def refusals(c, case):
    write(c, "[global]\n" + case.conf)
    c.sh(1, "export LC_ALL=C; " + case.before)
    before = c.sh(1, "cibadmin --query --scope configuration; cksum /etc/samba/*; ls -A /clusterfs")
    problems = answer(c, 1, TAKE_OVER + case.options + " --yes", 1)["problems"]
    assert c.sh(1, "cibadmin --query --scope configuration; cksum /etc/samba/*; ls -A /clusterfs") == before
    return problems


def advice_follow(c, case, problems):
    text, *_ = [one for one in problems if re.search(case.cause, one)] or pytest.fail(f"{case.cause}: {problems}")
    print(text)
    assert case.advice in text
    if "delete that setting" in text:
        c.sh(1, sed("/^passdb backend/d"))
    c.sh(1, "export LC_ALL=C; " + (re.search(case.fix, text)[1] if case.fix.endswith("(.*)") else case.fix))


@pytest.mark.long
@pytest.mark.seconds(900)
def test_each_advice_helps(cluster):
    c = begin(cluster, 1)
    for case in CASES:
        advice_follow(c, case, refusals(c, case))
        assert answer(c, 1, TAKE_OVER + case.then + " --dry-run")["changed"]
    assert smbd.USER in c.sh(1, "pdbedit -L"), "the user of the file smbpasswd has been converted"
    manual = pathlib.Path(SOURCE, "doc/takeover.md").read_text()
    for conf, cause in BY_HAND:
        text, *_ = [one for one in refusals(c, Case(conf + SHARE, "", "", "")) if cause in one]
        assert "# " + re.search('see "(.*)" in takeover.md', text)[1] + "\n" in manual


@pytest.mark.long
def test_one_run_names_all(cluster):
    c = begin(cluster, 1)
    causes = "/srv is on a local filesystem", "gone", "does not listen", "names a program", "acl_tdb", "would be"
    cases = [next(case for case in CASES if cause in case.cause) for cause in causes]
    write(c, "".join("[global]\n" + case.conf for case in cases))
    password_set(c, smbd.USER)
    before = state(c)
    problems = answer(c, 1, TAKE_OVER + " --address 10.77.9.1 --yes", 1)["problems"]
    assert state(c) == before and "outside every subnet" in str(problems)
    for case in cases:
        advice_follow(c, case, problems)
    write(c, c.sh(1, f"grep -v 'map script' {CONF}"))      # echo is no map
    c.sh(1, "chmod 777 /clusterfs/share")
    answer(c, 1, TAKE_OVER + " --yes")
    expect_serves(c, *smbd.ADDRESSES, share="data")


def test_each_refusal_has_a_case():
    top = pathlib.Path(SOURCE, "tools")
    calls = [text for path in [*top.glob("setup/takeover*.c"), top / "setup/old_server.c"]
             for text in re.findall(r'setup_refuse\(((?:"(?:\\.|[^"\\])*"|[^;"])*);', path.read_text())]
    texts = ["".join(fix_texts.c_strings(call)) for call in calls]
    # An obstacle's fix is its last text
    obstacles = re.findall(r'(?:o\.fix =|&\(struct samba_obstacle\)\{)((?:"(?:\\.|[^"\\])*"|[^;"])*);',
                           (top / "smb_conf/obstacles.c").read_text() + (top / "setup/takeover.c").read_text())
    texts += [fix_texts.c_strings(one)[-1] for one in obstacles]
    tried = [*(case.advice for case in CASES), *(cause for _, cause in BY_HAND), *NOT_HERE, "which %s; %s"]
    assert len(texts) > 30 and [text for text in texts if not any(words in text for words in tried)] == []
