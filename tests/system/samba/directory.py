# SPDX-License-Identifier: GPL-3.0-or-later
"""directory.py: a cluster under Pacemaker that is about to join an Active Directory.

    with Directory(2) as c:     # the domain controller answers; smb.conf is a member's; c_smbd is stopped
        c.join()

The controller is Debian's samba outside the nodes, with pid and mount namespaces of its own, so that nothing of the
host's Samba is seen or changed. It is the nodes' name server, too."""
import os, subprocess, sys, tempfile

from smb import Samba, smbd
from harness import TOOL
import base

DOMAIN, REALM, PASSWORD = "AD", "AD.TEST", "Secret-12345"
ADMINISTRATOR = f"Administrator%{PASSWORD}"
ADDRESS = "10.77.0.254"                         # where clients outside the nodes are

RESOLV_CONF = f"nameserver {ADDRESS}\n"
KRB5_CONF = f"""[libdefaults]
default_realm = {REALM}
dns_lookup_kdc = false
dns_canonicalize_hostname = false
[realms]
{REALM} = {{
kdc = {ADDRESS}
}}
"""
CONTROLLER_RUN = f"""
mount -t tmpfs none /run && mount -t tmpfs none /var/log/samba && mount --bind "$0/resolv.conf" /etc/resolv.conf &&
samba-tool domain provision -s /dev/null --targetdir="$0/dc" --realm={REALM} --domain={DOMAIN} --server-role=dc \\
	--host-name=dc --host-ip={ADDRESS} --adminpass={PASSWORD} --option='interfaces={ADDRESS}/24' \\
	--option='bind interfaces only=yes' --option='vfs objects=dfs_samba4 acl_xattr xattr_tdb' || exit
sed -i '/dns forwarder/d' "$0/dc/etc/smb.conf"
# A single process would wait for its own name server if it had a second controller to replicate with
exec samba -i -M single -s "$0/dc/etc/smb.conf" --option='server services=-drepl -kcc'
"""
MEMBER_CONF = f"""
[global]
workgroup = {DOMAIN}
realm = {REALM}
security = ads
idmap config * : backend = autorid
idmap config * : range = 1000000-19999999
"""
NSSWITCH_CONF = "passwd: files winbind\ngroup: files winbind\nhosts: files dns\n"
SILENCE = f"INPUT -d {ADDRESS} -p udp -j DROP", f"INPUT -d {ADDRESS} -p tcp -m multiport ! --sports 445 -j DROP"


class Directory(Samba):
    def __init__(self, n, *options):
        super().__init__(n, *options)
        self.nodes, self.controller = range(1, n + 1), None

    def __enter__(self):
        super().__enter__()
        try:
            self.start_controller()
            self.stop_samba()
            for k in self.nodes:
                self.sh(k, "rm -f /etc/resolv.conf")
                for name, text in ("resolv", RESOLV_CONF), ("krb5", KRB5_CONF), ("nsswitch", NSSWITCH_CONF):
                    self.write(k, f"/etc/{name}.conf", text)
            self.configure("")
            self.wait("the domain controller answers", self.has_controller, 120, 0.5)
        except BaseException:
            self.__exit__(*sys.exc_info())
            raise
        return self

    def __exit__(self, *args):
        if self.controller and self.controller.poll() is None:
            pid = self.controller.pid
            inner = base.read(f"/proc/{pid}/task/{pid}/children")
            os.kill(int(inner or pid), 9)       # with the first of a pid namespace all end before it is gone
            self.controller.wait(30)
        return super().__exit__(*args)

    def start_controller(self):
        self.directory = tempfile.mkdtemp(dir=self.tmp)
        base.write(self.directory + "/resolv.conf", RESOLV_CONF)
        base.write(self.directory + "/krb5.conf", KRB5_CONF)
        with open(self.directory + "/out", "w") as out:
            self.controller = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", TOOL, "client", "unshare", "--mount", "--pid", "--uts", "--fork",
                 "--kill-child", "--mount-proc", "sh", "-c", CONTROLLER_RUN, self.directory],
                stdin=-3, stdout=out, stderr=out, env={**os.environ, "TMPDIR": "/tmp"})

    def has_controller(self):
        if self.controller.poll() is not None:
            sys.exit("the domain controller has ended: " + base.read(self.directory + "/out"))
        listening = self.client("ss", "-Htln").stdout
        return all(f"{ADDRESS}:{port} " in listening for port in (53, 88, 389, 445))

    def cut_controller(self, is_cut=True, k=None):
        """It answers no node, or not node k, as if it were off; clients still reach the nodes."""
        for rule in SILENCE:
            self.sandbox("client", "iptables", "-A" if is_cut else "-D", *rule.split(),
                         *(["-s", self.address(k)] if k else []))

    def add_user(self, name, password):
        self.sandbox("client", "samba-tool", "user", "add", name, password, "-s", self.directory + "/dc/etc/smb.conf")

    def write(self, k, path, text):
        self.sh(k, f"cat >{path} <<'E'\n{text}E")

    def configure(self, lines):
        """smb.conf of a member, with these lines in [global]"""
        for k in self.nodes:
            self.write(k, "/etc/samba/smb.conf", smbd.SMB_CONF + MEMBER_CONF + lines)

    def join(self):
        self.wait("node1 joins the domain for all",
                  lambda: self.run(1, f"net ads join -U {ADMINISTRATOR} --no-dns-updates").returncode == 0, 30, 1)

    def stop_samba(self):
        self.sh(1, "crm_resource -r c_smbd --meta -p target-role -v Stopped && crm_resource --wait", 120)

    def start_samba(self):
        self.sh(1, "crm_resource -r c_smbd --meta -p target-role -v Started && crm_resource --wait", 200)

    def logs_in(self, address, seconds=10):
        """Whether a user of the domain does, by NTLM"""
        return self.client("timeout", str(seconds), "smbclient", "-s", self.conf, "--use-kerberos=off", "-U",
                           f"{DOMAIN}/{ADMINISTRATOR}", f"//{address}/{smbd.SHARE}", "-c", "pwd").returncode == 0

    def logs_in_by_kerberos(self, k):
        """With a new ticket for the cluster's name"""
        return self.client("env", f"KRB5_CONFIG={self.directory}/krb5.conf", "timeout", "30", "smbclient",
                           "-s", self.conf,
                           "--use-kerberos=required", f"--realm={REALM}", "-W", DOMAIN, "-U", ADMINISTRATOR,
                           "-I", self.address(k), f"//cluster.{REALM.lower()}/{smbd.SHARE}",
                           "-c", "pwd").returncode == 0
