# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/daemon/common/test_cpg_members
tests_unit_daemon_common_test_cpg_members_CFLAGS = $(AM_CFLAGS) $(CPG_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_common_test_cpg_members_LDADD = libcommon.a libcotdb-base.a $(QB_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/common/test_log
tests_unit_daemon_common_test_log_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_common_test_log_LDADD = libcore.a libcommon.a libcotdb-base.a $(QB_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/common/test_loop
tests_unit_daemon_common_test_loop_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_common_test_loop_LDADD = libcommon.a libcotdb-base.a $(QB_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/common/test_journal
tests_unit_daemon_common_test_journal_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_daemon_common_test_journal_LDADD = libcommon.a libcotdb-base.a $(CMOCKA_LIBS) $(JSON_LIBS)

unit_tests += tests/unit/daemon/common/test_options
tests_unit_daemon_common_test_options_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_common_test_options_LDADD = libcommon.a libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/common/test_socket_path
tests_unit_daemon_common_test_socket_path_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_common_test_socket_path_LDADD = libcommon.a $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/common/test_space
tests_unit_daemon_common_test_space_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_common_test_space_LDADD = libcommon.a libcotdb-base.a $(CMOCKA_LIBS)
endif
