# SPDX-License-Identifier: GPL-3.0-or-later
"""probe_settings.py: the settings of smb.conf(5) that bear on negotiation, security or admission, from Samba 4.17 to
4.25, with the page's examples and with extreme values. Names and networks are the sandbox's. A Samba ignores the
settings that it does not know.

A row is the lines for [global], separated by "|", and a word from what cotdb-watch then names as not tested. With None
it has to test everything. smbclient gets in with all of them, except for the rows that say one of these:"""

ANY = "any"             # it depends on the machine; if smbclient gets in, there is no fault
FAULT = "a fault"       # no user gets in, and cotdb-watch has to report that
NOBODY = "hosts allow"  # no host is allowed
KERBEROS = "Kerberos"   # only a member's users with a ticket would get in, so there is no fault


def each(name, *values, word=None):
    return [(f"{name} = {value}", word) for value in values]


def rows(text, word=None):
    return [(line.strip(), word) for line in text.strip().splitlines()]


SMB2 = "SMB2_02", "SMB2_10", "SMB3_00", "SMB3_02", "SMB3_11"
CIPHERS = "AES-128-CCM", "AES-128-GCM", "AES-256-CCM", "AES-256-GCM"
NEGOTIATION = [
    *each("server min protocol", "CORE", "LANMAN1", "NT1", "SMB2", "SMB3"),
    *((f"server min protocol = {one}|server max protocol = {one}", None) for one in SMB2),
    *each("server min protocol = LANMAN1|server max protocol", "NT1", word="SMB1"),
    *each("server min protocol = LANMAN1|lanman auth = yes|ntlm auth = yes|map to guest = Bad Password|guest ok = yes|"
          "server max protocol", "LANMAN1", "LANMAN2", word="SMB1"),
    *each("server min protocol = NT1|server max protocol = NT1|server signing", "mandatory", word="SMB1"),
    *each("server min protocol = SMB3|server max protocol", "SMB2", word=FAULT),
    *each("server min protocol = SMB2|server max protocol", "NT1", word=FAULT),
    *each("server smb3 signing algorithms", "AES-128-CMAC", "HMAC-SHA256", "AES-128-CMAC, HMAC-SHA256",
          "-AES-128-CMAC"),
    *each("server smb3 signing algorithms", "AES-128-GMAC", word=ANY),      # some builds have dropped it
    *each("server max protocol = SMB3_02|server smb3 signing algorithms", "HMAC-SHA256", word=FAULT),
    *each("server smb3 encryption algorithms", *CIPHERS, "-AES-128-GCM -AES-128-CCM"),
    *each("server smb encrypt = required|server smb3 encryption algorithms", *CIPHERS, word="anonymous sessions"),
    *each("server smb encrypt", "off", "if_required", "desired"),
    *each("smb encrypt", "mandatory", word="anonymous sessions"),
    *each("server max protocol = SMB3_00|server smb encrypt", "desired"),
    *each("server signing", "auto", "mandatory", "disabled"),
    *rows("""
        smb2 max credits = 1
        smb2 max credits = 65535|smb2 max read = 16777216|smb2 max write = 16777216|smb2 max trans = 16777216
        smb2 max read = 65536|smb2 max write = 65536|smb2 max trans = 65536|max xmit = 8192|max mux = 1
        smb2 leases = no|smb3 directory leases = no|oplocks = no|durable handles = no|host msdfs = no
        server multi channel support = yes|smb3 unix extensions = yes|persistent handles = yes
        unicode = no|nt status support = no|nt pipe support = no|large readwrite = no|unix extensions = no
        unix charset = ASCII|dos charset = ASCII|min receivefile size = 1
        server min protocol = NT1|async smb echo handler = yes|reset on zero vc = yes|keepalive = 1|deadtime = 1
        netbios name = MYNAME|netbios aliases = TEST TEST1 TEST2|netbios scope = scope|workgroup = MYGROUP
        server smb encryption over quic = no|debug encryption = no|enable asu support = yes""")]

ONLY = "bind interfaces only = yes|interfaces"
HOSTS = [
    *each("smb ports", "445", "139", "4455", "139 4455"),
    *each("disable netbios = yes|smb ports", "445 139"),
    *each("server smb transports", "tcp, tcp:1445", "8000, nbt:1139", "nbt", "tcp, quic, nbt", "+quic", "-nbt"),
    *each(ONLY, "eth0", "lo eth0", "10.77.0.1/255.255.255.0", '"eth0;if_index=65,speed=1000000000,capability=RSS"'),
    *each("socket options", "IPTOS_LOWDELAY", "TCP_NODELAY SO_KEEPALIVE SO_SNDBUF=1 SO_RCVBUF=1"),
    *each("hosts allow", "10.77. EXCEPT 10.77.0.1", "10.77.0.0/255.255.255.0", "10.77.0.254", "ALL EXCEPT 127. ::1"),
    *each("hosts deny", "127.0.0.1", "127. ::1", "ALL EXCEPT 10.77.0.", "10.77.0.1"),
    *each("hostname lookups = yes|hosts deny", "localhost", "badhost.example.com"),
    *each("hosts deny = ALL|hosts allow", "127.0.0.1 10.77.0.254", "10.77.0.", "::1 10.77.0.254"),
    *each("hosts allow = 10.77.0.254|hosts deny", "ALL", "0.0.0.0/0 ::/0", word="hosts deny"),
    *each(f"{ONLY} = eth0|hosts allow = 10.77.0.254|hosts deny", "ALL", word="hosts deny"),
    *each("server min protocol = NT1|server max protocol = NT1|hosts deny = ALL|hosts allow", "10.77.0.", word="SMB1"),
    *each("hosts deny", "ALL", word=NOBODY),
    *each("max smbd processes", "1000"),
    *each("max connections", "1", "10"),
    *each("max open files", "101")]

SHARE = "[share]|path = /clusterfs/share"
LOGINS = [
    *each("restrict anonymous", "1"),
    *each("restrict anonymous", "2", word="restrict anonymous"),
    *each("ntlm auth", "ntlmv1-permitted", "ntlmv2-only"),
    *each("ntlm auth", "disabled", "disabled|restrict anonymous = 2", word=KERBEROS),
    *each("realm = EXAMPLE.COM|winbind use default domain = yes|winbind offline logon = yes|winbind separator", "+"),
    *each("map to guest", "Never", "Bad User", "Bad Password"),
    *each("guest account", "daemon", "smbuser"),
    *each("kerberos method", "system keytab", "secrets and keytab",
          "dedicated keytab|dedicated keytab file = /usr/local/etc/krb5.keytab"),
    *rows("""
        lanman auth = yes|raw NTLMv2 auth = yes|null passwords = yes|nt hash store = always
        security = user|server role = standalone server|allow trusted domains = no|min domain uid = 100000
        server role = classic primary domain controller|domain logons = yes
        guest ok = yes|guest only = yes
        utmp = yes
        username level = 5|username map cache time = 60
        username map script = /bin/true
        admin users = smbuser|read list = @daemon|write list = root, @staff|access based share enum = yes
        invalid users = root daemon @staff
        registry shares = yes|usershare max shares = 10|default service = share|auto services = share
        include = /run/smb.conf.%m|include = /run/smb.conf.%U|config file = /run/smb.conf.%I
        enable privileges = no|algorithmic rid base = 100000|server schannel = yes"""),
    *each("obey pam restrictions", "yes", word=ANY),
    *each("username map", "/run/users.map", word="username map"),
    *each("valid users", "smbuser", "greg, @smbuser", "%S smbuser", word="valid users"),
    *each("invalid users", "nobody", word="valid users"),
    *each("force user", "smbuser", "%U"),
    *each("force user", "%u", "%S", word=ANY),
    *each("force group", "smbuser", "+smbuser", "%U"),
    *each("force group", "%G", "+%G", word="force group"),
    *each("force user = daemon|force group", "+smbuser", word=FAULT),
    *each("force user", f"absent|{SHARE}|force user = smbuser", word="force group"),
    *each("force group", f"absent|{SHARE}|force group =", word="force group"),
    *each("force user", "absent", word=FAULT),
    *each("force group", "absent", word=FAULT),
    *each("msdfs root = yes|msdfs proxy", rf"\10.77.0.1\share|{SHARE}|msdfs proxy =", word="IPC$"),
    *each("root directory", "/run/jail", word="IPC$"),
    *each("[IPC$]|hosts deny", "ALL", word="IPC$"),
    *each("[IPC$]|server smb encrypt", "required", word="IPC$"),
    *each("[IPC$]|available = no|max connections = 1|guest ok = no|path", "/absent"),
    *each("root preexec close = yes|root preexec", "/usr/bin/test %u = smbuser", word="root preexec"),
    *each("preexec close = yes|preexec", "/usr/bin/test %u = smbuser", word="preexec"),
    *each("postexec", "/bin/true", word="postexec"),
    *each("wide links", "yes", word="wide links")]

SHADOW, AUDIT = "vfs objects = shadow_copy2|shadow:", "vfs objects = full_audit|full_audit:syslog = no|full_audit:"
MODULES = [
    *each("vfs objects", "absent", word=FAULT),
    *each("vfs objects", "catia fruit streams_xattr"),
    *each("vfs objects", "extd_audit recycle", word="extd_audit"),
    *each(SHADOW + "snapdir", ".snapshots|shadow:snapsharepath = share", "/clusterfs/snapshots"),
    *each(SHADOW + "snapdirseverywhere", "yes|shadow:crossmountpoints = yes"),
    *((SHADOW + lines, "shadow_copy2") for lines in (
        "mountpoint = /clusterfs", "basedir = /clusterfs", "crossmountpoints = yes", "snapsharepath = /share",
        "snapdirseverywhere = yes|shadow:snapdir = /clusterfs/snapshots",
        "snapdirseverywhere = yes|shadow:snapsharepath = share")),
    *each(AUDIT + "failure = all|full_audit:success", "none", "mkdirat renameat unlinkat pwrite create_file"),
    *each(AUDIT + "success", "all", "connect", "all !connect !disconnect", "chdir", word="full_audit")]
