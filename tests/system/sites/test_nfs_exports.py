# SPDX-License-Identifier: GPL-3.0-or-later
"""The reader of the NFS exports, held against real Ganeshas without a cluster (doc/nfs-exports.md)"""
import os
import random
import re
import subprocess

import pytest

import ganesha
import nfs41
import nfs_files
from fix_claims import tries
from ganesha import ADDRESS, CLIENTS

LONG = pytest.mark.long, pytest.mark.seconds(1800)
OTHERS = [pytest.param(release, marks=LONG) for release in ("trixie", "unstable")]
ERROR, IGNORED, SETTING = "nfs-exports", "nfs-ignored", "nfs-setting"


@pytest.fixture(params=["host", *OTHERS])
def lab(request, tmp_path):
    with ganesha.lab(tmp_path, None if request.param == "host" else request.param) as one:
        yield one


def export(lab, name="a", settings="", number=1):
    return f"EXPORT {{ Export_Id = {number}; Path = {lab.fs / name}; Pseudo = /{name}; {settings} " \
           "FSAL { Name = VFS; } }\n"


def rendered(lab, text, running=None):
    conf, refusal = lab.render(text, running)
    assert conf, refusal
    return conf


def writers(table):
    """(source, privileged port, uid) -> the owner of what it creates in /a"""
    return {key[:3]: rights["owner"][0] for key, rights in table.items() if key[3] == "/a" and "owner" in rights}


def compare(lab, text):
    """Returns the kind of verdict"""
    conf, refusal = lab.render(text)
    errors, found = lab.findings(text, ERROR), lab.findings(text)
    with lab.single(text) as single:
        is_up, complaints, served, access = single.is_up, single.complaints(), single.served(), single.access()
    print(f"{refusal=}\n{found=}\n{complaints=}\n{served=}")
    is_whole = len(served) == len(ganesha.DIRECTORIES)
    if refusal:
        assert errors, "check passes a file that the agent refuses"
        assert complaints or not access, "the agent refuses a file that Ganesha takes"
        return "refused"
    # Ganesha leaves some exports out without a word, takes an empty Export_Id for 1, and needs no Pseudo for NFSv3
    assert complaints or not is_whole or all(re.search("no valid Export_Id|no Pseudo", one) for one in errors), \
        "check fails a file that Ganesha takes"
    # Ganesha 15 does not know that name, but the servers get the block as MDCACHE
    assert found or all("(CacheInode)" in one for one in complaints), "check passes over what Ganesha reports"
    with lab.server(conf) as ours:
        assert not ours.complaints() or errors or any(re.search("not know|no value", one) for one in found)
        assert errors or (ours.is_up and ours.served() >= set(map(int, re.findall(r"#cotdb export (\d+)", conf))))
        assert errors or len(ours.served()) == text.lower().count("pseudo = /") or found, "an export is left out"
        our_access = ours.access()
        # An error in one export makes Ganesha drop others for their warnings, which an override may have removed
        if errors and not (is_up and is_whole and len(ours.served()) == len(served)):
            reached = {key[3] for key in access}
            assert all(access.get(key) == rights for key, rights in our_access.items() if key[3] in reached)
            assert not is_up or ours.served() <= served
        elif is_up:
            assert our_access == access
    return "wrong" if errors else "served" if access else "closed"


def compare_seeds(lab, seeds):
    verdicts = []
    for seed in seeds:
        generator = random.Random(seed)
        text = nfs_files.generated(generator, lab.fs)
        if seed % 3:
            text = nfs_files.damaged(generator, text)
        print(f"---- seed {seed}\n{text}")
        verdicts.append(compare(lab, text))
    print({kind: verdicts.count(kind) for kind in set(verdicts)})
    assert {"refused", "wrong", "served"} <= set(verdicts)


def test_few_seeds(tmp_path):
    with ganesha.lab(tmp_path) as lab:
        compare_seeds(lab, range(21))


@pytest.mark.long
@pytest.mark.seconds(1800)
def test_many_seeds(lab):
    """NFS_SEEDS=FIRST,END chooses others"""
    compare_seeds(lab, range(*map(int, os.environ.get("NFS_SEEDS", "0,200").split(","))))


def test_defaults_grant_what_they_say(lab):
    text = "EXPORT_DEFAULTS { Access_Type = RW; Squash = All; Anonymous_Uid = 1234; PrivilegedPort = true; }\n" + \
        export(lab, "a", f"CLIENT {{ Clients = {CLIENTS[1]}; Access_Type = RO; }}") + \
        export(lab, "b", "SecType = krb5p;", 2)
    with lab.single(text) as single:
        access = single.access()
    assert writers(access) == {(CLIENTS[0], True, 0): 1234, (CLIENTS[0], True, 1000): 1234}
    with lab.server(rendered(lab, text)) as ours:
        assert ours.access() == access and ours.complaints() == []


def test_unknown_keyword_gets_the_default(lab):
    text = "EXPORT_DEFAULTS { Access_Type = RW; Squash = All; }\n" + export(lab, "a", "Squash = None, no_all_squash;")
    with lab.single(text) as single:
        access = single.access()
    with lab.server(rendered(lab, text)) as ours:
        assert ours.access() == access and len(writers(access)) == 8


@pytest.mark.parametrize("lab", OTHERS[-1:], indirect=True)
def test_reload_keeps_the_demand_for_tls(lab):
    def conf(value):
        return rendered(lab, f"EXPORT_DEFAULTS {{ Access_Type = RW; XprtSec = {value}; }}\n" + export(lab))

    with lab.server(conf("mtls")) as ours:
        for value in "mtls", "mtls", "none", "tls":
            ours.reload(conf(value))
            assert bool(writers(ours.access())) == (value == "none")


def test_symbolic_link_is_not_served(lab):
    (lab.fs / "link").symlink_to(".")
    text = export(lab, "link/a", "Access_Type = RW;")
    with lab.single(text) as single:
        assert not single.served()
    (finding,) = lab.findings(text)
    assert finding.endswith(f"follows no symbolic link in a Path; write {lab.fs / 'a'}")


def test_reload_applies_an_edit_of_the_defaults(lab):
    """Ganesha itself would keep RW, and add sys to krb5p"""
    def conf(settings):
        return rendered(lab, f"EXPORT_DEFAULTS {{ {settings} }}\n" + export(lab))

    with lab.server(conf("Access_Type = RW;")) as ours:
        assert len(writers(ours.access())) == 8
        for settings in "Access_Type = RO;", "", *2 * ["Access_Type = RW; SecType = krb5p;"]:
            ours.reload(conf(settings))
            assert writers(ours.access()) == {}, settings
        ours.reload(conf("Access_Type = RW;"))
        assert len(writers(ours.access())) == 8


@pytest.mark.parametrize("lab", OTHERS, indirect=True)
def test_removed_default_client_stays_removed(lab):
    """Ganesha itself would take it back at the second reload"""
    def conf(client):
        block = f"CLIENT {{ Clients = {client}; Access_Type = RW; }}" if client else ""
        return rendered(lab, f"EXPORT_DEFAULTS {{ {block} }}\n" + export(lab))

    with lab.server(conf(CLIENTS[0])) as ours:
        for client in CLIENTS[1], CLIENTS[1], None, None, CLIENTS[0]:
            ours.reload(conf(client))
            assert {source for source, _, _ in writers(ours.access())} == {client} - {None}


def test_damaged_file_is_not_reloaded(lab):
    """An error that the server has started with does not keep a client from being removed"""
    def text(clients, more=""):
        return export(lab, "a", f"CLIENT {{ Clients = {clients}; Access_Type = RW; }} {more}") + export(lab, "b")

    with lab.server(rendered(lab, text("*"))) as ours:
        for damaged in (text("127.0.0.0/33"), text("*", "MaxRead = 1M;"), text("*", "Squash = All SecType = sys;"),
                        text("*").replace("RW", "ReadWrite"), text("*").replace("Pseudo = /a;", "")):
            assert "(line 1 of the exports)" in lab.render(damaged, ours)[1]
        ours.reload(rendered(lab, text(CLIENTS[0]), ours))
        assert {source for source, _, _ in writers(ours.access())} == {CLIENTS[0]}
        ours.reload(rendered(lab, text("127.0.0.0/33")))
        assert ours.access() == {}, "Ganesha keeps such an export by itself"


def test_nothing_is_cached(lab):
    """Neither at the start nor after a reload, whatever the file asks for"""
    text = "EXPORT_DEFAULTS { Attr_Expiration_Time = 600; Access_Type = RW; }\nCacheInode { Dir_Chunk = 128; }\n" + \
        export(lab, "a", "Attr_Expiration_Time = 600; Trust_Readdir_Negative_Cache = true;") + export(lab, "b", "", 2)

    def size(client, path):
        assert client.at(path, nfs41.words(nfs41.GETATTR, 1, 1 << 4)) == nfs41.OK
        return int.from_bytes(client.result[-8:], "big")

    def sees_changes(name, file):
        """A file's new size, and its removal"""
        client, path = nfs41.Client(ADDRESS).connect(), lab.fs / name / file
        path.write_text("1")
        assert size(client, f"{name}/{file}") == 1
        path.write_text("22")
        is_fresh = size(client, f"{name}/{file}") == 2
        path.unlink()
        return is_fresh, client.at(f"{name}/{file}") == nfs41.NOENT

    with lab.single(text):
        assert sees_changes("a", "single") == sees_changes("b", "single") == (False, False)
    with lab.server(rendered(lab, text)) as ours:
        assert sees_changes("a", "start") == sees_changes("b", "start") == (True, True)
        assert ours.complaints() == []
        ours.reload(rendered(lab, text + export(lab, "c", "", 3)))
        assert all(sees_changes(name, "reload") == (True, True) for name in "abc")


def test_servers_keep_their_address_and_grace_period(lab):
    text = """NFS_CORE_PARAM { Bind_Addr = 0.0.0.0; NFS_Port = 2050; Protocols = 3, 4; Enable_NLM = false; }
        NFSv4 { Graceless = true; Grace_Period = 5; Server_Owner = "one"; RecoveryBackend = rados_ng; }
        NFSv4 { Graceless = true; Server_Scope = "one"; }
        """ + export(lab, "a", "Access_Type = RW;")
    with lab.server(rendered(lab, text)) as ours:
        client = nfs41.Client(ADDRESS).connect().complete()
        assert client.server == ADDRESS and client.open("a/file", may_create=True) == nfs41.GRACE
        assert "IN GRACE, duration 45" in ours.log() and ours.complaints() == []
        sockets = subprocess.run(["ss", "-Hlntup"], stdout=subprocess.PIPE, text=True, check=True).stdout
        (own,) = (line.split()[4] for line in sockets.splitlines() if f"pid={ours.process.pid}," in line)
        assert own in (f"{ADDRESS}:2049", f"[::ffff:{ADDRESS}]:2049")


@tries("check/nfs-exports", "check/nfs-ignored", "check/nfs-setting")
def test_fixes(tmp_path):
    """Each finding ends when its fix is followed"""
    with ganesha.lab(tmp_path) as lab:
        for rule, wrong, right in [(ERROR, "Access_Type = ReadWrite;", "Access_Type = RW;"),
                                   (IGNORED, "Sec_Type = krb5p;", "SecType = krb5p;"),
                                   (IGNORED, "CLIENT { Clients = lost.invalid, 192.0.2.7; }",
                                    "CLIENT { Clients = 192.0.2.7; }"),
                                   (SETTING, "Attr_Expiration_Time = 60;", "")]:
            (finding,) = lab.findings("\n" + export(lab, "a", wrong))
            assert finding.startswith(rule + " ") and "line 2 of exports.conf" in finding
            assert lab.findings(export(lab, "a", right)) == []
