# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/daemon/cib/test_cib_check
tests_unit_daemon_cib_test_cib_check_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_unit_daemon_cib_test_cib_check_CPPFLAGS = $(AM_CPPFLAGS) -DSRCDIR=\"$(abs_srcdir)\"
tests_unit_daemon_cib_test_cib_check_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) \
	$(BZ2_LIBS) $(CMOCKA_LIBS)
EXTRA_tests_unit_daemon_cib_test_cib_check_DEPENDENCIES = cib-schema/cotdb.rng

# it plays cmap itself
unit_tests += tests/unit/daemon/cib/test_cib_corosync
tests_unit_daemon_cib_test_cib_corosync_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(CMAP_CFLAGS) $(QUORUM_CFLAGS)
tests_unit_daemon_cib_test_cib_corosync_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a \
	$(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/cib/test_cib_link
tests_unit_daemon_cib_test_cib_link_SOURCES = tests/unit/daemon/cib/test_cib_link.c \
	tests/unit/daemon/cib/cib_rows.h
tests_unit_daemon_cib_test_cib_link_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_cib_test_cib_link_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) \
	$(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/cib/test_cib_places
tests_unit_daemon_cib_test_cib_places_SOURCES = tests/unit/daemon/cib/test_cib_places.c \
	tests/unit/daemon/cib/cib_rows.h
tests_unit_daemon_cib_test_cib_places_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_cib_test_cib_places_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a \
	$(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/cib/test_cib_read
tests_unit_daemon_cib_test_cib_read_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_unit_daemon_cib_test_cib_read_LDADD = libcotdb-cib.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/cib/test_cib_service
tests_unit_daemon_cib_test_cib_service_SOURCES = tests/unit/daemon/cib/test_cib_service.c \
	tests/unit/daemon/cib/cib_rows.h
tests_unit_daemon_cib_test_cib_service_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_cib_test_cib_service_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a \
	$(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/cib/test_cib_settings
tests_unit_daemon_cib_test_cib_settings_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_cib_test_cib_settings_LDADD = libcotdb-cib.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/cib/test_cib_standby
tests_unit_daemon_cib_test_cib_standby_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_cib_test_cib_standby_LDADD = libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) \
	$(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/cib/test_cib_vetoes
tests_unit_daemon_cib_test_cib_vetoes_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_cib_test_cib_vetoes_LDADD = libcotdb-cib.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) \
	$(CMOCKA_LIBS)
endif

# what the test test-cib-settings compares Pacemaker with
noinst_PROGRAMS += tests/unit/daemon/cib/cib_show
tests_unit_daemon_cib_cib_show_CFLAGS = $(AM_CFLAGS)
tests_unit_daemon_cib_cib_show_LDADD = libcotdb-cib.a $(XML_LIBS) $(BZ2_LIBS)
