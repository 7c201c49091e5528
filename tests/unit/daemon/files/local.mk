# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
judge_test_sources = tests/unit/daemon/files/judge_world.c tests/unit/daemon/files/judge_world.h
judge_test_cflags = $(AM_CFLAGS) $(TDB_CFLAGS) $(CMOCKA_CFLAGS)
judge_test_libs = libfiles.a libcommon.a libcotdb-base.a $(TDB_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/files/test_store_damage
tests_unit_daemon_files_test_store_damage_SOURCES = tests/unit/daemon/files/test_store_damage.c \
	$(judge_test_sources)
tests_unit_daemon_files_test_store_damage_CFLAGS = $(judge_test_cflags)
tests_unit_daemon_files_test_store_damage_LDADD = $(judge_test_libs)

unit_tests += tests/unit/daemon/files/test_store_judge
tests_unit_daemon_files_test_store_judge_SOURCES = tests/unit/daemon/files/test_store_judge.c \
	$(judge_test_sources)
tests_unit_daemon_files_test_store_judge_CFLAGS = $(judge_test_cflags)
tests_unit_daemon_files_test_store_judge_LDADD = $(judge_test_libs)

unit_tests += tests/unit/daemon/files/test_wal_power
tests_unit_daemon_files_test_wal_power_SOURCES = tests/unit/daemon/files/test_wal_power.c \
	tests/unit/daemon/files/lossy_disk.c tests/unit/daemon/files/lossy_disk.h daemon/files/wal.c \
	daemon/files/wal_file.c daemon/worker/worker_commit.c
tests_unit_daemon_files_test_wal_power_CFLAGS = $(AM_CFLAGS) $(TDB_CFLAGS) $(SODIUM_CFLAGS) $(CMOCKA_CFLAGS) \
	-DWAL_BYTES=32768U
tests_unit_daemon_files_test_wal_power_LDADD = libfiles.a libcore.a libcommon.a libcotdb-base.a $(TDB_LIBS) \
	$(SODIUM_LIBS) $(CMOCKA_LIBS)
endif
