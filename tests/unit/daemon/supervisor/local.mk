# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/daemon/supervisor/test_cotdbd
tests_unit_daemon_supervisor_test_cotdbd_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_supervisor_test_cotdbd_LDADD = libsupervisor.a libcommon.a libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/supervisor/test_persist
tests_unit_daemon_supervisor_test_persist_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_supervisor_test_persist_LDADD = libsupervisor.a libcommon.a libcotdb-base.a $(QB_LIBS) \
	$(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/supervisor/test_retire
tests_unit_daemon_supervisor_test_retire_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_supervisor_test_retire_LDADD = libsupervisor.a libcommon.a libcotdb-base.a $(TDB_LIBS) \
	$(QB_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/supervisor/test_supervisor_engine
tests_unit_daemon_supervisor_test_supervisor_engine_SOURCES = \
	tests/unit/daemon/supervisor/test_supervisor_engine.c daemon/supervisor/supervisor_engine.c \
	daemon/supervisor/supervisor_reclock.c
tests_unit_daemon_supervisor_test_supervisor_engine_CFLAGS = $(AM_CFLAGS) $(QB_CFLAGS) $(CPG_CFLAGS) \
	$(CMAP_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_supervisor_test_supervisor_engine_LDADD = libsupervisor.a libcore.a libcommon.a \
	libcotdb-base.a $(QB_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/supervisor/test_supervisor_start
tests_unit_daemon_supervisor_test_supervisor_start_SOURCES = \
	tests/unit/daemon/supervisor/test_supervisor_start.c daemon/supervisor/supervisor_group.c \
	daemon/supervisor/supervisor_start.c
tests_unit_daemon_supervisor_test_supervisor_start_CFLAGS = $(AM_CFLAGS) $(QB_CFLAGS) $(CPG_CFLAGS) \
	$(CMAP_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_supervisor_test_supervisor_start_LDADD = libsupervisor.a libcore.a libcommon.a \
	libcotdb-base.a $(QB_LIBS) $(CPG_LIBS) -lcorosync_common $(CMOCKA_LIBS)
endif
