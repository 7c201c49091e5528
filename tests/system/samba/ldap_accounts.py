# SPDX-License-Identifier: GPL-3.0-or-later
"""ldap_accounts.py: Unix accounts in a real slapd on node1, which the nodes get through a real sssd.

The sandbox needs --writable-usr. Installed on the host, these packages would enter themselves in its NSS and PAM. So
they are unpacked in the nodes only, and the host gets just their libraries."""
import pathlib
import shlex
import sys

from harness import SOURCE, build

sys.path.append(SOURCE + "/tests/system/vm")
import qemu                                                                     # noqa: E402

PACKAGES = "slapd", "ldap-utils", "sssd-common", "sssd-ldap", "sssd-krb5-common", "sssd-tools", "libnss-sss"
BASE = "dc=example,dc=org"
URI = "ldap://10.77.0.1"
SLAPD_CONF = f"""include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
database ldif
directory /run/ldap
suffix {BASE}
rootdn cn=admin,{BASE}
rootpw secret
"""
SSSD_CONF = f"""[sssd]
services = nss
domains = ldap
[nss]
memcache_timeout = 0
entry_negative_timeout = 1
entry_cache_nowait_percentage = 0
[domain/ldap]
id_provider = ldap
ldap_uri = {URI}
ldap_search_base = {BASE}
ldap_id_use_start_tls = false
"""
# sssd reads the same entries by the rules for Active Directory
AS_ACTIVE_DIRECTORY = """ldap_schema = ad
ldap_use_tokengroups = false
ldap_user_object_class = posixAccount
ldap_user_name = uid
ldap_user_home_directory = homeDirectory
ldap_group_object_class = posixGroup
ldap_group_name = cn
ldap_group_type = description
"""
GLOBAL_SECURITY_GROUP = -2147483646


def user(name: str, uid: int, gid: int) -> str:
    return (f"dn: uid={name},{BASE}\nobjectClass: account\nobjectClass: posixAccount\nuid: {name}\ncn: {name}\n"
            f"uidNumber: {uid}\ngidNumber: {gid}\nhomeDirectory: /home/{name}\n\n")


def group(name: str, gid: int, *members: str) -> str:
    return (f"dn: cn={name},{BASE}\nobjectClass: posixGroup\ncn: {name}\ngidNumber: {gid}\n"
            f"description: {GLOBAL_SECURITY_GROUP}\n" +
            "".join(f"memberUid: {member}\n" for member in members) + "\n")


def change(rdn: str, action: str, attribute: str, value: object) -> str:
    """action: add, delete or replace"""
    return f"dn: {rdn},{BASE}\nchangetype: modify\n{action}: {attribute}\n{attribute}: {value}\n\n"


def deletion(rdn: str) -> str:
    return f"dn: {rdn},{BASE}\nchangetype: delete\n\n"


def apply(c, *entries: str) -> None:
    c.sh(1, f"printf %s {shlex.quote(''.join(entries))} | ldapmodify -axH {URI} -D cn=admin,{BASE} -w secret")


def serve(c, *entries: str) -> None:
    """Unpacks the programs in all nodes, and starts slapd"""
    build.packages("sssd")
    root = pathlib.Path(qemu.programs(PACKAGES))
    for k in range(1, c.n + 1):     # Samba runs, so tar replaces nothing; ldconfig links to a newer libldap
        c.sh(k, f"tar -cC {root} usr etc/ldap | tar -xC / --skip-old-files --keep-directory-symlink && ldconfig")
    c.sh(1, f"""set -e; mkdir /run/ldap; printf %s {shlex.quote(SLAPD_CONF)} >/run/slapd.conf
        slapd -f /run/slapd.conf -h {URI}""")
    apply(c, f"dn: {BASE}\nobjectClass: domain\ndc: example\n\n", *entries)


def connect(c, k: int, known: str, cache_seconds: int, settings: str = "") -> None:
    """Starts the node's sssd anew with an empty cache, and waits until it finds that user"""
    conf = SSSD_CONF + f"entry_cache_timeout = {cache_seconds}\n" + settings
    if pid := c.run(k, "cat /run/sssd.pid /run/sssd/sssd.pid").stdout.strip():
        c.sh(k, f"kill {pid}")
        c.wait("sssd has ended", lambda: c.fails(k, f"kill -0 {pid}"), 20, 0.1)
    c.sh(k, f"""set -e; rm -rf /var/lib/sss
        mkdir -p /etc/sssd /run/sssd /var/log/sssd /var/lib/sss/db /var/lib/sss/mc /var/lib/sss/pubconf \\
            /var/lib/sss/pipes/private
        (umask 77; printf %s {shlex.quote(conf)} >/etc/sssd/sssd.conf)
        sed -i -E 's/^(passwd|group):.*/\\1: files sss/' /etc/nsswitch.conf
        sssd -D --logger=files </dev/null >/dev/null 2>&1""")
    c.wait(f"node{k} finds {known}", lambda: not c.fails(k, f"getent passwd {known}"), 30, 0.3)
