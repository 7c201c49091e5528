# SPDX-License-Identifier: GPL-3.0-or-later
# What Samba makes of a configuration, and how two differ: for setup, migrate and check
noinst_LIBRARIES += libsamba-effect.a
libsamba_effect_a_SOURCES = \
	tools/samba/compare.c tools/samba/compare.h \
	tools/samba/load.c tools/samba/load.h \
	tools/samba/obstacles.c tools/samba/obstacles.h
