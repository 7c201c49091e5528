# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/daemon/engine/addresses/test_address_book
tests_unit_daemon_engine_addresses_test_address_book_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_addresses_test_address_book_LDADD = $(client_test_libs)

unit_tests += tests/unit/daemon/engine/addresses/test_address_link
tests_unit_daemon_engine_addresses_test_address_link_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_addresses_test_address_link_LDADD = $(client_test_libs)

unit_tests += tests/unit/daemon/engine/addresses/test_conn_share
tests_unit_daemon_engine_addresses_test_conn_share_SOURCES = \
	tests/unit/daemon/engine/addresses/test_conn_share.c tests/unit/daemon/engine/addresses/conn_world.c \
	tests/unit/daemon/engine/addresses/conn_world.h
tests_unit_daemon_engine_addresses_test_conn_share_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_addresses_test_conn_share_LDADD = $(client_test_libs)

unit_tests += tests/unit/daemon/engine/addresses/test_kernel_watch
tests_unit_daemon_engine_addresses_test_kernel_watch_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_addresses_test_kernel_watch_LDADD = $(client_test_libs)
tests_unit_daemon_engine_addresses_test_kernel_watch_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=recvmsg

unit_tests += tests/unit/daemon/engine/addresses/test_tickle_packet
tests_unit_daemon_engine_addresses_test_tickle_packet_CFLAGS = $(client_test_cflags)
tests_unit_daemon_engine_addresses_test_tickle_packet_LDADD = $(client_test_libs)
endif
