# SPDX-License-Identifier: GPL-3.0-or-later
# The supervisor's parts without main(): for cotdbd and for the tests
noinst_LIBRARIES += libsupervisor.a
libsupervisor_a_SOURCES = \
	daemon/supervisor/holder.c daemon/supervisor/holder.h \
	daemon/supervisor/persist.c daemon/supervisor/persist.h \
	daemon/supervisor/persist_writer.c daemon/supervisor/persist_writer.h \
	daemon/supervisor/retire.c daemon/supervisor/retire.h \
	daemon/supervisor/supervisor.c daemon/supervisor/supervisor.h \
	daemon/supervisor/supervisor_engine.c \
	daemon/supervisor/supervisor_files.c \
	daemon/supervisor/supervisor_group.c \
	daemon/supervisor/supervisor_reclock.c \
	daemon/supervisor/supervisor_reload.c \
	daemon/supervisor/supervisor_roster.c \
	daemon/supervisor/supervisor_shutdown.c \
	daemon/supervisor/supervisor_socket.c \
	daemon/supervisor/supervisor_start.c

sbin_PROGRAMS += cotdbd
cotdbd_SOURCES = daemon/supervisor/supervisor_main.c
cotdbd_LDADD = libsupervisor.a libcore.a libcommon.a libcotdb-base.a \
	$(QB_LIBS) $(CFG_LIBS) $(CPG_LIBS) $(CMAP_LIBS) $(JSON_LIBS) $(TDB_LIBS) -lcorosync_common
