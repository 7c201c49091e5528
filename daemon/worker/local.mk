# SPDX-License-Identifier: GPL-3.0-or-later
pkglibexec_PROGRAMS += cotdb-tdb-worker
cotdb_tdb_worker_SOURCES = daemon/worker/worker_main.c
cotdb_tdb_worker_LDADD = libworker.a libfiles.a libcore.a libcommon.a libcotdb-base.a $(TDB_LIBS) $(SODIUM_LIBS)

# Its parts that are tested by themselves
noinst_LIBRARIES += libworker.a
libworker_a_SOURCES = \
	daemon/worker/worker_buffer.h \
	daemon/worker/worker_cache.c daemon/worker/worker_cache.h \
	daemon/worker/worker_commit.c daemon/worker/worker_commit.h \
	daemon/worker/worker_past.c daemon/worker/worker_past.h \
	daemon/worker/worker_read.c daemon/worker/worker_read.h \
	daemon/worker/worker_sweep.c daemon/worker/worker_sweep.h \
	daemon/worker/worker_transfer.c daemon/worker/worker_transfer.h \
	daemon/worker/worker_write.c daemon/worker/worker_write.h
