# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
store_test_cflags = $(AM_CFLAGS) $(QB_CFLAGS) $(TDB_CFLAGS) $(CMOCKA_CFLAGS) \
	-DTEST_LIBEXECDIR=\"$(abs_builddir)\"

check_LIBRARIES += tests/unit/daemon/engine/store/libstore_world.a
tests_unit_daemon_engine_store_libstore_world_a_SOURCES = tests/unit/daemon/engine/store/persistent_world.c \
	tests/unit/daemon/engine/store/persistent_world.h tests/unit/daemon/engine/store/store_world.c \
	tests/unit/daemon/engine/store/store_world.h
tests_unit_daemon_engine_store_libstore_world_a_CFLAGS = $(store_test_cflags)

unit_tests += tests/unit/daemon/engine/store/test_store
tests_unit_daemon_engine_store_test_store_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_damage
tests_unit_daemon_engine_store_test_store_damage_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_damage_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_checksum
tests_unit_daemon_engine_store_test_store_checksum_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_checksum_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_history
tests_unit_daemon_engine_store_test_store_history_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_history_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_kept
tests_unit_daemon_engine_store_test_store_kept_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_kept_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_large
tests_unit_daemon_engine_store_test_store_large_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_large_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_lock
tests_unit_daemon_engine_store_test_store_lock_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_lock_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_open
tests_unit_daemon_engine_store_test_store_open_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_open_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_read
tests_unit_daemon_engine_store_test_store_read_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_read_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_replica
tests_unit_daemon_engine_store_test_store_replica_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_replica_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_shape
tests_unit_daemon_engine_store_test_store_shape_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_shape_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_syncs
tests_unit_daemon_engine_store_test_store_syncs_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_syncs_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)

unit_tests += tests/unit/daemon/engine/store/test_store_wal
tests_unit_daemon_engine_store_test_store_wal_CFLAGS = $(store_test_cflags)
tests_unit_daemon_engine_store_test_store_wal_LDADD = tests/unit/daemon/engine/store/libstore_world.a \
	$(io_test_libs)
endif
