# SPDX-License-Identifier: GPL-3.0-or-later
"""domain_faults.py: clocks that are off, and a name that ages in the DNS of directory.py's controller or is deleted.

    with Directory(2, *clock_options()) as c:
        ...
        shift_clock(c, 2, 600)
        delete_name(c)

The functions for the name work on the controller's database, so they need no account and no network."""
from __future__ import annotations

import atexit
import functools
import json
import pathlib
import shutil
import subprocess
import tempfile

from directory import REALM, Directory
from smb import Cluster, smbd

ZONE = REALM.lower()
# Arguments: the controller's directory, the name, the action, and days. Prints the records afterwards.
ZONE_EDIT = """
import json, sys, time, ldb
from samba import auth, dsdb, ndr, param, samdb
from samba.dcerpc import dnsp

directory, name, action, days = sys.argv[1:]
conf = param.LoadParm()
conf.load(directory + "/etc/smb.conf")
db = samdb.SamDB(directory + "/private/sam.ldb", session_info=auth.system_session(), lp=conf)
if action == "scavenge":
    dsdb._scavenge_dns_records(db)
found = {}
for node in db.search(f"DC=DomainDnsZones,{db.domain_dn()}", expression=f"(name={name})", attrs=["dnsRecord"]):
    records = [ndr.ndr_unpack(dnsp.DnssrvRpcRecord, one) for one in node["dnsRecord"]]
    if action == "delete":
        db.delete(node.dn)
        continue
    if action in ("age", "static"):
        for one in records:
            one.dwTimeStamp = one.dwTimeStamp - 24 * int(days) if one.dwTimeStamp and action == "age" else 0
        change = ldb.Message(node.dn)
        change["dnsRecord"] = ldb.MessageElement([*map(ndr.ndr_pack, records)], ldb.FLAG_MOD_REPLACE, "dnsRecord")
        db.modify(change)
    hours_since_1601 = time.time() / 3600 + 3234576
    found |= {one.data: int(hours_since_1601 - one.dwTimeStamp) // 24 if one.dwTimeStamp else None
              for one in records if one.wType == dnsp.DNS_TYPE_A}
print(json.dumps(found))
"""


@functools.lru_cache(maxsize=None)
def clock_library() -> str:
    directory = tempfile.mkdtemp(prefix="shifted-clock-")
    atexit.register(shutil.rmtree, directory, ignore_errors=True)
    source = pathlib.Path(__file__).with_name("shifted-clock.c")
    subprocess.run(["cc", "-D_GNU_SOURCE", "-shared", "-fPIC", "-o", directory + "/clock.so", source], check=True)
    return directory + "/clock.so"


def clock_options() -> tuple[str, str]:
    """For the sandbox, so that shift_clock() works"""
    return "--preload", clock_library()


def shift_clock(c: Cluster, k: int, seconds: int) -> None:
    """From now on the node is that far ahead of the host, also after a boot. 0 puts it right."""
    c.sh(k, f"""python3 -c 'import struct; open("/var/lib/clock-offset", "r+b").write(struct.pack("q", {seconds}))'""")


def zone_edit(c: Directory, name: str, action: str, days: int = 0) -> dict[str, int | None]:
    output = subprocess.check_output(["/usr/bin/python3", "-c", ZONE_EDIT, c.directory + "/dc", name, action,
                                      str(days)], text=True, timeout=120)
    return json.loads(output.splitlines()[-1])


def name_ages(c: Directory, name: str = "cluster") -> dict[str, int | None]:
    """By address, the days since its record was renewed; None: it is static"""
    return zone_edit(c, name, "read")


def register_name(c: Directory, name: str = "cluster") -> None:
    """As setup does, for a cluster that was joined by hand: the name has the service addresses, and cotdb renews it"""
    c.sh(1, f"net ads dns register {name}.{ZONE} {' '.join(smbd.ADDRESSES)} --force -P && "
            f"net conf setparm global 'cotdb:dns name' {name}.{ZONE}")


def delete_name(c: Directory, name: str = "cluster") -> None:
    """A node notices that within a minute."""
    zone_edit(c, name, "delete")


def age_name(c: Directory, days: int, name: str = "cluster") -> None:
    """A node notices that within an hour, or after a change of Samba's configuration or a start of smbd."""
    zone_edit(c, name, "age", days)


def make_name_static(c: Directory, name: str = "cluster") -> None:
    zone_edit(c, name, "static")


def scavenge(c: Directory, name: str = "cluster") -> dict[str, int | None]:
    """If the zone has aging, deletes its records that are older than 14 days. Returns name_ages()."""
    return zone_edit(c, name, "scavenge")
