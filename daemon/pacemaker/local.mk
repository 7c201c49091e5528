# SPDX-License-Identifier: GPL-3.0-or-later
pkglibexec_PROGRAMS += cotdb-pacemaker
cotdb_pacemaker_SOURCES = \
	daemon/pacemaker/pacemaker.c daemon/pacemaker/pacemaker.h \
	daemon/pacemaker/pacemaker_addresses.c \
	daemon/pacemaker/pacemaker_attribute.c \
	daemon/pacemaker/pacemaker_cib.c \
	daemon/pacemaker/pacemaker_fencer.c \
	daemon/pacemaker/pacemaker_links.c \
	daemon/pacemaker/pacemaker_names.c \
	daemon/pacemaker/pacemaker_program.c \
	daemon/pacemaker/pacemaker_smbd.c \
	daemon/pacemaker/pacemaker_standby.c \
	daemon/pacemaker/pacemaker_vetoes.c
cotdb_pacemaker_LDADD = libpacemaker.a libcotdb-cib.a libcommon.a libcotdb-base.a $(libcotdb_cib_libs) $(QB_LIBS)

# Its parts that are tested by themselves
noinst_LIBRARIES += libpacemaker.a
libpacemaker_a_SOURCES = \
	daemon/pacemaker/fence_history.c daemon/pacemaker/fence_history.h \
	daemon/pacemaker/node_names.c daemon/pacemaker/node_names.h
