# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/daemon/reclock/test_reclock
tests_unit_daemon_reclock_test_reclock_SOURCES = tests/unit/daemon/reclock/test_reclock.c \
	tests/unit/daemon/helper_process.h
tests_unit_daemon_reclock_test_reclock_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_reclock_test_reclock_LDADD = libsupervisor.a libcommon.a libcotdb-base.a $(QB_LIBS) \
	$(CMOCKA_LIBS)
endif
