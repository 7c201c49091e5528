# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
client_test_cflags = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(QB_CFLAGS) $(TDB_CFLAGS)
client_test_libs = libclients.a libcore.a libcommon.a libcotdb-base.a $(CMOCKA_LIBS) $(QB_LIBS) $(JSON_LIBS)

check_LIBRARIES += tests/unit/daemon/engine/clients/libclient_world.a
tests_unit_daemon_engine_clients_libclient_world_a_SOURCES = tests/unit/daemon/engine/clients/client_peer.c \
	tests/unit/daemon/engine/clients/client_peer.h tests/unit/daemon/engine/clients/client_world.c \
	tests/unit/daemon/engine/clients/client_world.h tests/unit/daemon/engine/clients/client_world_core.c \
	tests/unit/daemon/engine/clients/client_world_private.h
tests_unit_daemon_engine_clients_libclient_world_a_CFLAGS = $(client_test_cflags)

unit_tests += tests/unit/daemon/engine/clients/test_answer
tests_unit_daemon_engine_clients_test_answer_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_clients_test_answer_LDADD = tests/unit/daemon/engine/clients/libclient_world.a \
	$(client_test_libs)

unit_tests += tests/unit/daemon/engine/clients/test_client
tests_unit_daemon_engine_clients_test_client_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_clients_test_client_LDADD = tests/unit/daemon/engine/clients/libclient_world.a \
	$(client_test_libs)

unit_tests += tests/unit/daemon/engine/clients/test_client_calls
tests_unit_daemon_engine_clients_test_client_calls_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_clients_test_client_calls_LDADD = tests/unit/daemon/engine/clients/libclient_world.a \
	$(client_test_libs)

unit_tests += tests/unit/daemon/engine/clients/test_client_flow
tests_unit_daemon_engine_clients_test_client_flow_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_clients_test_client_flow_LDADD = tests/unit/daemon/engine/clients/libclient_world.a \
	$(client_test_libs)

unit_tests += tests/unit/daemon/engine/clients/test_client_messages
tests_unit_daemon_engine_clients_test_client_messages_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_clients_test_client_messages_LDADD = \
	tests/unit/daemon/engine/clients/libclient_world.a $(client_test_libs)

unit_tests += tests/unit/daemon/engine/clients/test_client_standby
tests_unit_daemon_engine_clients_test_client_standby_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_clients_test_client_standby_LDADD = \
	tests/unit/daemon/engine/clients/libclient_world.a $(client_test_libs)

unit_tests += tests/unit/daemon/engine/clients/test_client_traverse
tests_unit_daemon_engine_clients_test_client_traverse_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_clients_test_client_traverse_LDADD = \
	tests/unit/daemon/engine/clients/libclient_world.a $(client_test_libs)
endif
