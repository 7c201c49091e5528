# SPDX-License-Identifier: GPL-3.0-or-later
# What Samba makes of a configuration, and how two differ: for setup, migrate and check
noinst_LIBRARIES += libsamba-effect.a
libsamba_effect_a_SOURCES = \
	tools/smb_conf/compare.c tools/smb_conf/compare.h \
	tools/smb_conf/index.c tools/smb_conf/index.h \
	tools/smb_conf/load.c tools/smb_conf/load.h \
	tools/smb_conf/obstacles.c tools/smb_conf/obstacles.h
