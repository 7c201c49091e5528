# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/daemon/worker/test_worker
tests_unit_daemon_worker_test_worker_SOURCES = tests/unit/daemon/worker/test_worker.c \
	tests/unit/daemon/helper_process.h
tests_unit_daemon_worker_test_worker_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_worker_test_worker_LDADD = libsupervisor.a libcommon.a libcotdb-base.a $(TDB_LIBS) \
	$(QB_LIBS) $(CMOCKA_LIBS)
endif
