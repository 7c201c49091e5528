# SPDX-License-Identifier: GPL-3.0-or-later
# Samba's configuration and what follows from it, for cotdb-watch and `cotdb check`
noinst_LIBRARIES += libsamba-conf.a
libsamba_conf_a_SOURCES = \
	daemon/samba/mounts.c daemon/samba/mounts.h \
	daemon/samba/share.c daemon/samba/share.h \
	daemon/samba/share_root.c daemon/samba/share_root.h \
	daemon/samba/smb_conf.c daemon/samba/smb_conf.h
