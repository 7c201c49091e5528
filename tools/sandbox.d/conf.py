# SPDX-License-Identifier: GPL-3.0-or-later
"""The configuration that the nodes find when they boot: corosync, Pacemaker's seed, hosts, CTDB's
list of nodes. Each node has its own /etc, /var/lib and /var/cache over the host's."""
import glob, grp, os, pwd, re, shutil

import example, filesystem, smbd
from base import address, folder, host_name, write

COROSYNC_CONF = """totem {{
    version: 2
    cluster_name: sandbox
    transport: knet
    ip_version: {ip_version}
    crypto_cipher: {cipher}
    crypto_hash: {hash}
    token: {token}
    token_coefficient: {coefficient}
    interface {{
        linknumber: 0
        knet_ping_interval: {ping}
        knet_ping_timeout: {ping_timeout}
        knet_pong_count: 1
    }}
}}
quorum {{
    provider: corosync_votequorum
    two_node: {two_node}
}}
system {{
    sched_rr: {sched_rr}
    priority: max
    move_to_root_cgroup: no
    allow_knet_handle_fallback: yes
}}
logging {{
    to_stderr: no
    to_syslog: no
    to_logfile: yes
    logfile: /var/log/corosync/corosync.log
    timestamp: hires
}}
nodelist {{
{nodes}}}
"""

# load-threshold: the load is this machine's. Pacemaker would do one action at a time.
CIB = """<cib crm_feature_set="3.0.14" validate-with="pacemaker-{schema}.0" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="opt-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="opt-stonith-timeout" name="stonith-timeout" value="20s"/>
        <nvpair id="opt-dc-deadtime" name="dc-deadtime" value="500ms"/>
        <nvpair id="opt-load-threshold" name="load-threshold" value="10000%"/>
        <nvpair id="opt-transition-delay" name="transition-delay" value="{delay}"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <primitive id="fencing" class="stonith" type="fence_sandbox">
        <instance_attributes id="fencing-params">
          <nvpair id="fencing-host-check" name="pcmk_host_check" value="static-list"/>
          <nvpair id="fencing-host-list" name="pcmk_host_list" value="{names}"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints/>
  </configuration>
  <status/>
</cib>
"""

# Nothing of the host's own shows through these
OPAQUE = ["etc/corosync", "etc/ctdb", "etc/systemd", "var/lib/corosync", "var/lib/pacemaker", "var/lib/cotdb",
          "var/lib/ctdb"]


def corosync_conf(conf, token):
    # two_node keeps both halves quorate, so that only fencing decides: of no use without it.
    # corosync leaves a dead link after knet_ping_timeout and up to one knet_ping_interval, which has to be before it
    # gives the token up. Half the token is its default (corosync.conf(5)).
    return COROSYNC_CONF.format(
        ip_version="ipv6" if conf["ipv6"] else "ipv4",
        cipher="aes256" if conf["crypto"] else "none", hash="sha256" if conf["crypto"] else "none",
        token=token, coefficient=100, ping=max(token // 5, 50), ping_timeout=token // 2,
        two_node=int(conf["n"] == 2 and conf["pacemaker"]), sched_rr="yes" if conf.get("is_realtime") else "no",
        nodes="".join(f"    node {{\n        ring0_addr: {address(conf, k)}\n        nodeid: {nodeid}\n"
                      + f"        name: {name}\n" * conf["has_names"] + "    }\n"
                      for k, (name, nodeid) in enumerate(zip(conf["names"], conf["ids"]), 1)))


def newest_schema() -> int:
    """Its major version. Each of Pacemaker's programs would convert an older one at every start."""
    names = glob.glob("/usr/share/pacemaker/pacemaker-*.rng")
    return max((int(n) for n in re.findall(r"pacemaker-(\d+)\.0\.rng", " ".join(names))), default=3)


def write_nodes(conf, token, preload):
    """The private folder of every node. preload: a shared library for all of its programs, or None."""
    numbers = range(1, conf["n"] + 1)
    real, machines = filesystem.of(conf), filesystem.machines(conf)
    hosts = "127.0.0.1 localhost\n" + "".join(f"{address(conf, k)} {host_name(conf, k)}\n" for k in machines)
    addresses = "".join(f"{address(conf, k)}\n" for k in numbers)
    corosync, key = corosync_conf(conf, token), os.urandom(256)
    cib = CIB.format(names=" ".join(conf["names"]), schema=newest_schema(),
                     delay=example.property_of("transition-delay"))
    uid, gid = pwd.getpwnam("hacluster").pw_uid, grp.getgrnam("haclient").gr_gid
    if conf["samba"] and not real:
        smbd.write_shares(conf["fs"])
    for k in machines:
        d = folder(k) + "/"
        for sub in "mnt", "etc", "var/lib", "var/cache/sandbox-home", "work/etc", "work/var/lib", \
                "work/var/cache", "usr", "work/usr", "var/log/corosync", "var/log/crmsh":
            os.makedirs(d + sub)
        for sub in OPAQUE:
            os.makedirs(d + sub)
            os.setxattr(d + sub, "trusted.overlay.opaque", b"y")
        os.mkdir(d + "etc/corosync/uidgid.d")
        for sub in "lib/pacemaker", "lib/pacemaker/cib", "lib/pacemaker/pengine", \
                "lib/pacemaker/cores", "lib/pacemaker/blackbox", "log/pacemaker", \
                "log/pacemaker/bundles":
            os.makedirs(d + "var/" + sub, exist_ok=True)
            os.chown(d + "var/" + sub, uid, gid)
            os.chmod(d + "var/" + sub, 0o770 if "log" in sub else 0o750)
        write(d + "etc/hosts", hosts)
        write(d + "etc/hostname", host_name(conf, k) + "\n")
        if not os.path.lexists("/etc/mtab"):    # of a system that was never booted; resource-agents 4.12 reads it
            os.symlink("../proc/self/mounts", d + "etc/mtab")
        write(d + "etc/ctdb/nodes", addresses)
        write(d + "etc/corosync/corosync.conf", corosync)
        write(d + "etc/corosync/authkey", key, 0o400)
        if preload:
            shutil.copy(preload, d + "var/lib/sandbox-preload.so")
            write(d + "etc/ld.so.preload", "/var/lib/sandbox-preload.so\n")
        if conf["samba"]:
            smbd.write_node(d, conf["persistent_handles"], conf["local_opens"], real, conf["pacemaker"],
                            conf["has_device_ids"])
        if real:
            real.write(k, f"install -d -o {smbd.UID} -g {smbd.UID} {' '.join(smbd.SHARES)}")
        write(d + "var/lib/pacemaker/cib/cib.xml", cib, 0o600)
        os.chown(d + "var/lib/pacemaker/cib/cib.xml", uid, gid)
