# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/daemon/pacemaker/test_fence_history
tests_unit_daemon_pacemaker_test_fence_history_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_pacemaker_test_fence_history_LDADD = libpacemaker.a libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/pacemaker/test_node_names
tests_unit_daemon_pacemaker_test_node_names_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_pacemaker_test_node_names_LDADD = libpacemaker.a libcotdb-cib.a libcommon.a libcotdb-base.a \
	$(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)
endif
