# SPDX-License-Identifier: GPL-3.0-or-later
# cotdb setup
pkglibexec_PROGRAMS += cotdb-setup
cotdb_setup_SOURCES = \
	tools/setup/cluster.c \
	tools/setup/command.c \
	tools/setup/domain.c \
	tools/setup/local.c \
	tools/setup/main.c \
	tools/setup/network.c \
	tools/setup/old_server.c \
	tools/setup/pacemaker.c \
	tools/setup/peers.c \
	tools/setup/registry.c \
	tools/setup/report.c \
	tools/setup/request.c \
	tools/setup/storage.c \
	tools/setup/takeover.c tools/setup/takeover.h \
	tools/setup/takeover_proof.c \
	tools/setup/takeover_users.c \
	tools/setup/undo.c \
	tools/setup/wait.c \
	tools/setup/setup.h
cotdb_setup_LDADD = liblayout.a libsamba-effect.a libtools.a libstatus.a libcotdb-client.a libcotdb-cib.a libcommon.a \
	libsamba-conf.a libcotdb-base.a $(JSON_LIBS) $(TDB_LIBS) $(libcotdb_cib_libs)
