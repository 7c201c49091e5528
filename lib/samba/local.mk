# SPDX-License-Identifier: GPL-3.0-or-later
# Samba's configuration and what follows from it, for cotdb-watch and the commands
noinst_LIBRARIES += libsamba-conf.a
libsamba_conf_a_SOURCES = \
	lib/samba/account_compare.c \
	lib/samba/account_scope.c lib/samba/account_scope.h \
	lib/samba/account_table.c lib/samba/account_table.h \
	lib/samba/caches.c lib/samba/caches.h \
	lib/samba/caches_ceph.c \
	lib/samba/caches_gluster.c \
	lib/samba/homes.c \
	lib/samba/machine_keys.c lib/samba/machine_keys.h \
	lib/samba/mounts.c lib/samba/mounts.h \
	lib/samba/share.c lib/samba/share.h \
	lib/samba/share_root.c lib/samba/share_root.h \
	lib/samba/smb_conf.c lib/samba/smb_conf.h
