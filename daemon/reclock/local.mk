# SPDX-License-Identifier: GPL-3.0-or-later
pkglibexec_PROGRAMS += cotdb-reclock
cotdb_reclock_SOURCES = \
	daemon/reclock/backend.c daemon/reclock/backend.h \
	daemon/reclock/backend_dlmfs.c \
	daemon/reclock/backend_fcntl.c \
	daemon/reclock/backend_flock.c \
	daemon/reclock/backend_mutex.c \
	daemon/reclock/lock_file.c daemon/reclock/lock_file.h \
	daemon/reclock/reclock.c daemon/reclock/reclock.h \
	daemon/reclock/reclock_main.c \
	daemon/reclock/witness.c daemon/reclock/witness.h
if WITH_DLM
cotdb_reclock_SOURCES += daemon/reclock/backend_dlm.c
else
cotdb_reclock_SOURCES += daemon/reclock/backend_dlm_none.c
endif
cotdb_reclock_LDADD = libcommon.a libcotdb-base.a $(DLM_LIBS)
