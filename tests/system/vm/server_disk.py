# SPDX-License-Identifier: GPL-3.0-or-later
"""server_disk.py: the disk of a machine with systemd: a Debian 13 as apt leaves it, and cotdb's packages in a
directory.

An emulated machine is slow, so what cotdb depends on is installed outside. No service was started by that;
the first boot starts all that Debian has enabled.
"""
import os
import sys

import qemu
from machines import CLUSTER_NET, HERE

sys.path.append(HERE + "/../packages")
import debs                                                                     # noqa: E402
from debian_root import ENV, DebianRoot, outside                                # noqa: E402

RELEASE = "trixie"
HOSTS = "fs1", "fs2", "fs3"
SIZE = "2G"
TOOLS = "/usr/local/lib/lab"
# They would only take time, sbd_remote 90 s until it fails; the consoles' gettys would hang up on the journal
MASKED = """getty.target logd.service apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer
    e2scrub_reap.service fstrim.timer logrotate.timer systemd-tmpfiles-clean.timer ldconfig.service
    systemd-hwdb-update.service systemd-journal-catalog-update.service sbd_remote.service"""

# Runs in the Debian, which has the lab's files below /tmp/lab. The admin has given root a key for ssh. apt knows
# only the directory /srv/packages, where the installed builds of Samba are, too.
PREPARE = f"""
cp -r /tmp/lab/guest/systemd/. /
install -D -t {TOOLS} /tmp/lab/guest/server.py /tmp/lab/guest/terminal.py /tmp/lab/guest/cibadmin
# The initrd has the drivers for disks and networks, and udev would load more for nothing
(cd /tmp/lab; find modules -type f ! -path '*/kvm/*' | awk '!/drivers/ || /[/](soft|watch)dog[.]/' | cpio -pd /usr/lib)
# systemd needs seconds for a reload there, half of them for generators, and makes two more for each script of SysV
rm /etc/init.d/*
mkdir /etc/systemd/system-generators
for generator in $(ls /usr/lib/systemd/system-generators | grep -v debug); do
    ln -s /dev/null /etc/systemd/system-generators/$generator
done
systemctl enable lab.service
systemctl mask {" ".join(MASKED.split())}
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/etc/ssh/ssh_known_hosts

mkdir /srv/packages
cd /srv/packages
cp /tmp/lab/packages/cotdb_*.deb /tmp/lab/packages/libcotdb1_*.deb .
for package in $(dpkg-query --show -f '${{source:Package}} ${{Package}}_${{Version}}\\n' | sed -n 's/^samba //p'); do
    cp /var/cache/apt/archives/"$(echo "$package" | sed s/:/%3a/)"_*.deb "${{package%%_*}}.deb"
done
for file in *.deb; do
    dpkg-deb --field "$file"
    printf 'Filename: ./%s\\nSize: %s\\nSHA256: %.64s\\n\\n' "$file" "$(stat -c %s "$file")" "$(sha256sum "$file")"
done >Packages
echo 'deb [trusted=yes] file:/srv/packages ./' >/etc/apt/sources.list
apt-get update

: >/etc/machine-id
: >/etc/resolv.conf
rm -f /etc/hostname /etc/network/interfaces /etc/hosts
mkdir /tmp/root
mount --bind / /tmp/root
mount -t tmpfs nothing /tmp/root/var/cache/apt/archives
mkfs.ext4 -q -d /tmp/root -E lazy_itable_init=0 /tmp/lab/out/disk {SIZE}
"""


def image_make(directory: str) -> str:
    """The file of the disk, in this directory."""
    os.mkdir(directory + "/debs")
    debs.copy(RELEASE, directory + "/debs")
    places = {"guest": HERE + "/guest", "packages": directory + "/debs",
              "modules": qemu.kernel() + "/usr/lib/modules", "out": directory}
    with DebianRoot(RELEASE, ["node"], [(path, "/tmp/lab/" + name) for name, path in places.items()]) as root:
        outside(root.argv(["sh", "-ec", PREPARE]), directory + "/disk.log", "making the disk", env=ENV)
    return directory + "/disk"


def own_files(k: int) -> dict[str, str]:
    """In what the k-th machine's disk differs from the others."""
    return {
        "/etc/hostname": HOSTS[k - 1] + "\n",
        "/etc/hosts": f"127.0.0.1 localhost\n{CLUSTER_NET}.11 files\n"
                      + "".join(f"{CLUSTER_NET}.{i} {h}\n" for i, h in enumerate(HOSTS, 1)),
        "/etc/network/interfaces": f"auto lo eth0\niface lo inet loopback\niface eth0 inet static\n"
                                   f"\taddress {CLUSTER_NET}.{k}/24\n\tgateway {CLUSTER_NET}.254\n",
    }
