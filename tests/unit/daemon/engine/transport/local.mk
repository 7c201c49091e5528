# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/daemon/engine/transport/test_crypt
tests_unit_daemon_engine_transport_test_crypt_CFLAGS = $(AM_CFLAGS) $(SODIUM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_engine_transport_test_crypt_LDADD = libengine.a libcotdb-base.a $(SODIUM_LIBS) \
	$(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/engine/transport/test_transport
tests_unit_daemon_engine_transport_test_transport_SOURCES = \
	tests/unit/daemon/engine/transport/test_transport.c tests/unit/daemon/engine/transport/transport_world.c \
	tests/unit/daemon/engine/transport/transport_world.h
tests_unit_daemon_engine_transport_test_transport_CFLAGS = $(AM_CFLAGS) $(QB_CFLAGS) $(SODIUM_CFLAGS) \
	$(CMOCKA_CFLAGS)
tests_unit_daemon_engine_transport_test_transport_LDADD = $(io_test_libs)

unit_tests += tests/unit/daemon/engine/transport/test_transport_cpg
tests_unit_daemon_engine_transport_test_transport_cpg_SOURCES = \
	tests/unit/daemon/engine/transport/test_transport_cpg.c tests/unit/daemon/engine/transport/transport_world.c \
	tests/unit/daemon/engine/transport/transport_world.h
tests_unit_daemon_engine_transport_test_transport_cpg_CFLAGS = $(AM_CFLAGS) $(QB_CFLAGS) $(CPG_CFLAGS) \
	$(SODIUM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_engine_transport_test_transport_cpg_LDADD = $(io_test_libs) -lcorosync_common
endif
