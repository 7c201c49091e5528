# SPDX-License-Identifier: GPL-3.0-or-later
# Samba's configuration and what follows from it, for cotdb-watch and the commands
noinst_LIBRARIES += libsamba-conf.a
libsamba_conf_a_SOURCES = \
	daemon/samba/account_compare.c \
	daemon/samba/account_scope.c daemon/samba/account_scope.h \
	daemon/samba/account_table.c daemon/samba/account_table.h \
	daemon/samba/caches.c daemon/samba/caches.h \
	daemon/samba/caches_ceph.c \
	daemon/samba/caches_gluster.c \
	daemon/samba/homes.c \
	daemon/samba/machine_keys.c daemon/samba/machine_keys.h \
	daemon/samba/mounts.c daemon/samba/mounts.h \
	daemon/samba/share.c daemon/samba/share.h \
	daemon/samba/share_root.c daemon/samba/share_root.h \
	daemon/samba/smb_conf.c daemon/samba/smb_conf.h
