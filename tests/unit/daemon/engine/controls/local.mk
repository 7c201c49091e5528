# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/daemon/engine/controls/test_controls
tests_unit_daemon_engine_controls_test_controls_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_controls_test_controls_LDADD = tests/unit/daemon/engine/clients/libclient_world.a \
	$(client_test_libs)

unit_tests += tests/unit/daemon/engine/controls/test_controls_addresses
tests_unit_daemon_engine_controls_test_controls_addresses_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_controls_test_controls_addresses_LDADD = \
	tests/unit/daemon/engine/clients/libclient_world.a $(client_test_libs)

unit_tests += tests/unit/daemon/engine/controls/test_controls_db
tests_unit_daemon_engine_controls_test_controls_db_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_controls_test_controls_db_LDADD = tests/unit/daemon/engine/clients/libclient_world.a \
	$(client_test_libs)
endif
