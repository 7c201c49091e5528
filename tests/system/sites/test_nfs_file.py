# SPDX-License-Identifier: GPL-3.0-or-later
"""Two NFS servers with a file as admins write it, on nodes without IPv6: no write is lost, and no access is widened"""
import nfs41
import nfs_cluster
import page
import setting_up
from fix_claims import tries
from nfs_cluster import EXPORTS, FIRST, SECOND, holder, move, wait_served
from nfs_users import client, opened

BLOCKS = """
NFS_CORE_PARAM { Protocols = 3, 4; Enable_NLM = false; }
NFSv4 { Lease_Lifetime = 60; Grace_Period = 90; Graceless = true; }
MDCACHE { Dir_Chunk = 128; }
EXPORT_DEFAULTS { SecType = krb5p; Squash = root_squash; Transports = TCP; Attr_Expiration_Time = 60; }
EXPORT { Export_Id = 2; Path = /clusterfs/secret; Pseudo = /secret; Access_Type = RW; FSAL { Name = VFS; } }
"""


def exports(more=""):
    return BLOCKS + nfs_cluster.exports_of_page().replace("SecType", more + "SecType")


def reload(c, text):
    """Returns when both servers have opened their FIFO, which the keeper then replaces"""
    def fifos():
        return {c.sh(k, "stat -c '%n %i %z' /run/cotdb-nfs/*/feed") for k in (1, 2)}

    before = fifos()
    setting_up.write(c, text, EXPORTS)
    for k in 1, 2:
        c.sh(k, nfs_cluster.RELOAD)
    c.wait("both read the file", lambda: not fifos() & before, 10, 0.1)


def check_appends(c, name):
    """As Linux does, a client asks for the size after it has got the lock, and after its write"""
    clients = [opened(c, address, "projects/" + name) for address in (FIRST, SECOND)]
    lines = [b"line %d\n" % number for number in range(10)]
    for one, line in zip(clients * 5, lines):
        assert (one.lock(), one.write(one.size(), line)) == (nfs41.OK, nfs41.OK)
        assert one.size() and one.unlock() == nfs41.OK
    assert c.shared_file("projects/" + name).read_bytes() == b"".join(lines)


def statuses(path):
    return {client(address).at(path) for address in (FIRST, SECOND)}


def check_reloads(c):
    """The page's command, which is that of 0.6"""
    extra = "EXPORT { Export_Id = 3; Path = /clusterfs/more; Pseudo = /more; SecType = sys; Access_Type = RO; " \
            "FSAL { Name = VFS; } }\n"
    reload(c, exports("Attr_Expiration_Time = 60; ") + extra)
    c.wait("both serve the new export", lambda: statuses("more") == {nfs41.OK}, 10, 0.2)
    check_appends(c, "after-reload")
    assert statuses("secret") == {nfs41.WRONGSEC}

    for right, wrong in ("RW;", "RW"), ("VFS", "GLUSTER"), ("/24", "/33"):
        for _ in range(2):      # Ganesha reads the second text only when it has applied the first
            reload(c, exports().replace(right, wrong))
        assert statuses("more") == statuses("projects") == {nfs41.OK}
        if wrong == "RW":       # the first mistake: Pacemaker records a monitor's reason only when its code changes
            c.wait("health says so", lambda: "not reloaded: syntax error" in c.run(1, "cotdb health").stdout, 20, 1)
            assert "pkill -HUP -x ganesha.nfsd" in c.run(1, "cotdb health --json").stdout

    writer = opened(c, FIRST, "projects/after-reload")
    reload(c, exports().replace("10.77.0.0/24", "192.0.2.0/24"))
    c.wait("the removed client is refused", lambda: nfs41.OK not in statuses("projects"), 10, 0.2)
    assert writer.write(0, b"late") != nfs41.OK
    c.wait("health is content", lambda: "_nfs" not in c.run(1, "cotdb health").stdout, 20, 1)

    renumbered = exports().replace("Export_Id = 1", "Export_Id = 5")    # Ganesha needs two reloads for that
    reload(c, renumbered)
    c.wait("health misses the export", lambda: "export 5 is not served" in c.run(1, "cotdb health").stdout, 30, 1)
    reload(c, renumbered)
    c.wait("the client is let in again", lambda: statuses("projects") == {nfs41.OK}, 10, 0.2)


def check_removal(c):
    for _, command in page.commands(nfs_cluster.PAGE["Remove it"]):
        nfs_cluster.typed(c, command)
    assert "nfs" not in c.sh(1, "cibadmin --query --scope configuration; ls /clusterfs/.cotdb")
    assert c.fails(1, "pidof ganesha.nfsd") and c.fails(2, "pidof ganesha.nfsd")


@tries("pkill -HUP")
def test_own_blocks(disk, cluster):
    c = cluster(2, *setting_up.OPTIONS, "--fs", disk)
    for k in 1, 2:
        c.sh(k, "sysctl -qw net.ipv6.conf.all.disable_ipv6=1")
    for name in "secret", "more":
        c.shared_file(name).mkdir(0o777)
    nfs_cluster.serve(c, exports=exports())
    assert client(FIRST).open("projects/journal", may_create=True) == nfs41.GRACE
    assert statuses("secret") == {nfs41.WRONGSEC}
    check_appends(c, "journal")
    check_reloads(c)

    k = holder(c, "p_ip2")
    move(c, "p_ip1", k)
    wait_served(c)
    assert [client(address).server for address in (FIRST, SECOND)] == [FIRST, SECOND]
    assert sorted(c.sh(k, "ss -Htln sport = :2049").split()[3::5]) == [FIRST + ":2049", SECOND + ":2049"]
    assert all("reload" in one["exitreason"] for one in c.failures(1))
    check_removal(c)
