# SPDX-License-Identifier: GPL-3.0-or-later
# Files of databases, and what lies beside them: for the engine and its workers
noinst_LIBRARIES += libfiles.a
libfiles_a_SOURCES = \
	daemon/files/checksum.c daemon/files/checksum.h \
	daemon/files/freelist.c daemon/files/freelist.h \
	daemon/files/history_file.c daemon/files/history_file.h \
	daemon/files/inplace.c daemon/files/inplace.h \
	daemon/files/records.c daemon/files/records.h \
	daemon/files/repair.c daemon/files/repair.h \
	daemon/files/save.c daemon/files/save.h \
	daemon/files/shape.c daemon/files/shape.h \
	daemon/files/small_commit.c daemon/files/small_commit.h \
	daemon/files/store_judge.c daemon/files/store_judge.h \
	daemon/files/sync.c daemon/files/sync.h \
	daemon/files/wal.c daemon/files/wal.h \
	daemon/files/wal_file.c daemon/files/wal_file.h
