# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
pacemaker_tests = \
	tests/unit/test_agent_metadata \
	tests/unit/test_check_options \
	tests/unit/test_check_shares \
	tests/unit/test_check_smbd \
	tests/unit/test_check_systemd \
	tests/unit/test_cib_check \
	tests/unit/test_cib_corosync \
	tests/unit/test_cib_link \
	tests/unit/test_cib_places \
	tests/unit/test_cib_read \
	tests/unit/test_cib_service \
	tests/unit/test_cib_settings \
	tests/unit/test_cib_standby \
	tests/unit/test_cib_vetoes \
	tests/unit/test_fence_history \
	tests/unit/test_node_names \
	tests/unit/test_supervisor_act
check_PROGRAMS += $(pacemaker_tests)
TESTS += $(pacemaker_tests)

tests_unit_test_agent_metadata_SOURCES = tests/unit/test_agent_metadata.c
tests_unit_test_agent_metadata_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_unit_test_agent_metadata_LDADD = libcommon.a libcotdb-base.a $(XML_LIBS) $(CMOCKA_LIBS)
EXTRA_tests_unit_test_agent_metadata_DEPENDENCIES = agent/cotdbd

tests_unit_test_check_options_SOURCES = tests/unit/test_check_options.c
tests_unit_test_check_options_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_test_check_options_LDADD = libcheck.a libstatus.a libcotdb-cib.a libcommon.a libcotdb-base.a $(JSON_LIBS) $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_check_shares_SOURCES = tests/unit/test_check_shares.c
tests_unit_test_check_shares_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_check_shares_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_check_smbd_SOURCES = tests/unit/test_check_smbd.c
tests_unit_test_check_smbd_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_check_smbd_LDADD = libcheck.a libsmbd.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_check_systemd_SOURCES = tests/unit/test_check_systemd.c
tests_unit_test_check_systemd_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_check_systemd_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_cib_check_SOURCES = tests/unit/test_cib_check.c
tests_unit_test_cib_check_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_unit_test_cib_check_CPPFLAGS = $(AM_CPPFLAGS) -DSRCDIR=\"$(abs_srcdir)\"
tests_unit_test_cib_check_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)
EXTRA_tests_unit_test_cib_check_DEPENDENCIES = cib-schema/cotdb.rng

# it plays cmap itself
tests_unit_test_cib_corosync_SOURCES = tests/unit/test_cib_corosync.c
tests_unit_test_cib_corosync_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(CMAP_CFLAGS) $(QUORUM_CFLAGS)
tests_unit_test_cib_corosync_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_cib_places_SOURCES = tests/unit/test_cib_places.c tests/unit/cib_rows.h
tests_unit_test_cib_places_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_cib_places_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_cib_read_SOURCES = tests/unit/test_cib_read.c
tests_unit_test_cib_read_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(XML_CFLAGS)
tests_unit_test_cib_read_LDADD = libcotdb-cib.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_cib_link_SOURCES = tests/unit/test_cib_link.c tests/unit/cib_rows.h
tests_unit_test_cib_link_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_cib_link_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_cib_service_SOURCES = tests/unit/test_cib_service.c tests/unit/cib_rows.h
tests_unit_test_cib_service_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_cib_service_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_cib_standby_SOURCES = tests/unit/test_cib_standby.c
tests_unit_test_cib_standby_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_cib_standby_LDADD = libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_cib_vetoes_SOURCES = tests/unit/test_cib_vetoes.c
tests_unit_test_cib_vetoes_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_cib_vetoes_LDADD = libcotdb-cib.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_cib_settings_SOURCES = tests/unit/test_cib_settings.c
tests_unit_test_cib_settings_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_cib_settings_LDADD = libcotdb-cib.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_fence_history_SOURCES = tests/unit/test_fence_history.c
tests_unit_test_fence_history_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_fence_history_LDADD = libpacemaker.a libcotdb-base.a $(CMOCKA_LIBS)

tests_unit_test_node_names_SOURCES = tests/unit/test_node_names.c
tests_unit_test_node_names_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_node_names_LDADD = libpacemaker.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

tests_unit_test_supervisor_act_SOURCES = \
	tests/unit/test_supervisor_act.c tools/cotdb/supervisor_act.c daemon/common/supervisor_ask.c \
	tools/common/clean.c lib/status/field.c tools/common/json_print.c
tests_unit_test_supervisor_act_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_test_supervisor_act_LDADD = libcommon.a libcotdb-base.a $(JSON_LIBS) $(CMOCKA_LIBS)
endif
# what the test test-cib-settings compares Pacemaker with
noinst_PROGRAMS += tests/unit/cib_show
tests_unit_cib_show_SOURCES = tests/unit/cib_show.c
tests_unit_cib_show_CFLAGS = $(AM_CFLAGS)
tests_unit_cib_show_LDADD = libcotdb-cib.a $(XML_LIBS) $(BZ2_LIBS)
