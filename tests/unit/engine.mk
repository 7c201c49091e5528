# SPDX-License-Identifier: GPL-3.0-or-later
# daemon/engine
if HAVE_CMOCKA

io_test_libs = libengine.a libfiles.a libcore.a libcommon.a libcotdb-base.a \
	$(QB_LIBS) $(CPG_LIBS) $(QUORUM_LIBS) $(CMAP_LIBS) $(TDB_LIBS) $(SODIUM_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_transport
TESTS += tests/unit/test_transport
tests_unit_test_transport_SOURCES = tests/unit/test_transport.c tests/unit/transport_world.c tests/unit/transport_world.h
tests_unit_test_transport_CFLAGS = $(AM_CFLAGS) $(QB_CFLAGS) $(SODIUM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_transport_LDADD = $(io_test_libs)

check_PROGRAMS += tests/unit/test_crypt
TESTS += tests/unit/test_crypt
tests_unit_test_crypt_SOURCES = tests/unit/test_crypt.c
tests_unit_test_crypt_CFLAGS = $(AM_CFLAGS) $(SODIUM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_crypt_LDADD = libengine.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

check_PROGRAMS += tests/unit/test_transport_cpg
TESTS += tests/unit/test_transport_cpg
tests_unit_test_transport_cpg_SOURCES = tests/unit/test_transport_cpg.c tests/unit/transport_world.c tests/unit/transport_world.h
tests_unit_test_transport_cpg_CFLAGS = $(AM_CFLAGS) $(QB_CFLAGS) $(CPG_CFLAGS) $(SODIUM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_transport_cpg_LDADD = $(io_test_libs) -lcorosync_common

store_tests = tests/unit/test_store tests/unit/test_store_lock tests/unit/test_store_read \
	tests/unit/test_store_replica tests/unit/test_store_history tests/unit/test_store_kept \
	tests/unit/test_store_large tests/unit/test_store_open tests/unit/test_store_shape \
	tests/unit/test_store_syncs tests/unit/test_store_wal
store_test_cflags = $(AM_CFLAGS) $(QB_CFLAGS) $(TDB_CFLAGS) $(CMOCKA_CFLAGS) \
	-DTEST_LIBEXECDIR=\"$(abs_builddir)\"
check_PROGRAMS += $(store_tests)
TESTS += $(store_tests)

check_LIBRARIES += tests/unit/libstore_world.a
tests_unit_libstore_world_a_SOURCES = tests/unit/persistent_world.c tests/unit/persistent_world.h \
	tests/unit/store_world.c tests/unit/store_world.h
tests_unit_libstore_world_a_CFLAGS = $(store_test_cflags)

tests_unit_test_store_CFLAGS = $(store_test_cflags)
tests_unit_test_store_LDADD = tests/unit/libstore_world.a $(io_test_libs)

tests_unit_test_store_lock_CFLAGS = $(store_test_cflags)
tests_unit_test_store_lock_LDADD = tests/unit/libstore_world.a $(io_test_libs)

tests_unit_test_store_read_CFLAGS = $(store_test_cflags)
tests_unit_test_store_read_LDADD = tests/unit/libstore_world.a $(io_test_libs)

tests_unit_test_store_replica_CFLAGS = $(store_test_cflags)
tests_unit_test_store_replica_LDADD = tests/unit/libstore_world.a $(io_test_libs)

tests_unit_test_store_history_CFLAGS = $(store_test_cflags)
tests_unit_test_store_history_LDADD = tests/unit/libstore_world.a $(io_test_libs)

tests_unit_test_store_kept_CFLAGS = $(store_test_cflags)
tests_unit_test_store_kept_LDADD = tests/unit/libstore_world.a $(io_test_libs)

tests_unit_test_store_open_CFLAGS = $(store_test_cflags)
tests_unit_test_store_open_LDADD = tests/unit/libstore_world.a $(io_test_libs)

tests_unit_test_store_shape_CFLAGS = $(store_test_cflags)
tests_unit_test_store_shape_LDADD = tests/unit/libstore_world.a $(io_test_libs)

tests_unit_test_store_large_CFLAGS = $(store_test_cflags)
tests_unit_test_store_large_LDADD = tests/unit/libstore_world.a $(io_test_libs)

tests_unit_test_store_syncs_CFLAGS = $(store_test_cflags)
tests_unit_test_store_syncs_LDADD = tests/unit/libstore_world.a $(io_test_libs)

tests_unit_test_store_wal_CFLAGS = $(store_test_cflags)
tests_unit_test_store_wal_LDADD = tests/unit/libstore_world.a $(io_test_libs)

check_PROGRAMS += tests/unit/test_wal_power
TESTS += tests/unit/test_wal_power
tests_unit_test_wal_power_SOURCES = tests/unit/test_wal_power.c tests/unit/lossy_disk.c tests/unit/lossy_disk.h \
	daemon/files/wal.c daemon/files/wal_file.c daemon/worker/worker_commit.c
tests_unit_test_wal_power_CFLAGS = $(AM_CFLAGS) $(TDB_CFLAGS) $(SODIUM_CFLAGS) $(CMOCKA_CFLAGS) -DWAL_BYTES=32768U
tests_unit_test_wal_power_LDADD = libfiles.a libcore.a libcommon.a libcotdb-base.a $(TDB_LIBS) $(SODIUM_LIBS) $(CMOCKA_LIBS)

judge_tests = tests/unit/test_store_damage tests/unit/test_store_judge
judge_test_sources = tests/unit/judge_world.c tests/unit/judge_world.h
judge_test_cflags = $(AM_CFLAGS) $(TDB_CFLAGS) $(CMOCKA_CFLAGS)
judge_test_libs = libfiles.a libcommon.a libcotdb-base.a $(TDB_LIBS) $(CMOCKA_LIBS)
check_PROGRAMS += $(judge_tests)
TESTS += $(judge_tests)

tests_unit_test_store_damage_SOURCES = tests/unit/test_store_damage.c $(judge_test_sources)
tests_unit_test_store_damage_CFLAGS = $(judge_test_cflags)
tests_unit_test_store_damage_LDADD = $(judge_test_libs)

tests_unit_test_store_judge_SOURCES = tests/unit/test_store_judge.c $(judge_test_sources)
tests_unit_test_store_judge_CFLAGS = $(judge_test_cflags)
tests_unit_test_store_judge_LDADD = $(judge_test_libs)

check_PROGRAMS += tests/unit/test_times
TESTS += tests/unit/test_times
tests_unit_test_times_SOURCES = tests/unit/test_times.c
tests_unit_test_times_CFLAGS = $(AM_CFLAGS) $(QB_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_times_LDADD = $(io_test_libs)

check_PROGRAMS += tests/unit/test_loop
TESTS += tests/unit/test_loop
tests_unit_test_loop_SOURCES = tests/unit/test_loop.c
tests_unit_test_loop_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_loop_LDADD = libcommon.a libcotdb-base.a $(QB_LIBS) $(CMOCKA_LIBS)

endif
