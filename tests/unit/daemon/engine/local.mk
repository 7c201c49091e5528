# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
io_test_libs = libengine.a libfiles.a libcore.a libcommon.a libcotdb-base.a $(QB_LIBS) $(CPG_LIBS) \
	$(QUORUM_LIBS) $(CMAP_LIBS) $(TDB_LIBS) $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/engine/test_times
tests_unit_daemon_engine_test_times_CFLAGS = $(AM_CFLAGS) $(QB_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_engine_test_times_LDADD = $(io_test_libs)
endif
