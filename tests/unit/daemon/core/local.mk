# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/daemon/core/test_choose
tests_unit_daemon_core_test_choose_SOURCES = tests/unit/daemon/core/test_choose.c \
	tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_choose_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_choose_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_commit
tests_unit_daemon_core_test_commit_SOURCES = tests/unit/daemon/core/test_commit.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_commit_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_commit_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_floor
tests_unit_daemon_core_test_floor_SOURCES = tests/unit/daemon/core/test_floor.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_floor_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_floor_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_core
tests_unit_daemon_core_test_core_SOURCES = tests/unit/daemon/core/test_core.c \
	tests/unit/daemon/core/core_peer.c tests/unit/daemon/core/core_peer.h tests/unit/daemon/core/core_world.c \
	tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_core_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_core_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_core_fencing
tests_unit_daemon_core_test_core_fencing_SOURCES = tests/unit/daemon/core/test_core_fencing.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_core_fencing_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_core_fencing_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) \
	$(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_core_lock
tests_unit_daemon_core_test_core_lock_SOURCES = tests/unit/daemon/core/test_core_lock.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_core_lock_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_core_lock_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) \
	$(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_core_restore
tests_unit_daemon_core_test_core_restore_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_core_restore_LDADD = libcore.a libcommon.a libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_core_start
tests_unit_daemon_core_test_core_start_SOURCES = tests/unit/daemon/core/test_core_start.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_core_start_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_core_start_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) \
	$(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_core_view
tests_unit_daemon_core_test_core_view_SOURCES = tests/unit/daemon/core/test_core_view.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_core_view_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_core_view_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) \
	$(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_detach
tests_unit_daemon_core_test_detach_SOURCES = tests/unit/daemon/core/test_detach.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_detach_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_detach_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_drain
tests_unit_daemon_core_test_drain_SOURCES = tests/unit/daemon/core/test_drain.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_drain_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_drain_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_link
tests_unit_daemon_core_test_link_SOURCES = tests/unit/daemon/core/test_link.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_link_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_link_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_location
tests_unit_daemon_core_test_location_SOURCES = tests/unit/daemon/core/test_location.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_location_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_location_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) \
	$(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_packet
tests_unit_daemon_core_test_packet_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_packet_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_past
tests_unit_daemon_core_test_past_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_past_LDADD = libcore.a libcommon.a libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_push
tests_unit_daemon_core_test_push_SOURCES = tests/unit/daemon/core/test_push.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_push_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_push_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_roster
tests_unit_daemon_core_test_roster_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_roster_LDADD = libcore.a libcommon.a libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_session
tests_unit_daemon_core_test_session_SOURCES = tests/unit/daemon/core/test_session.c \
	tests/unit/daemon/core/core_peer.c tests/unit/daemon/core/core_peer.h tests/unit/daemon/core/core_world.c \
	tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_session_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_session_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) \
	$(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_slot
tests_unit_daemon_core_test_slot_SOURCES = tests/unit/daemon/core/test_slot.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_slot_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_slot_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_supervise
tests_unit_daemon_core_test_supervise_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_supervise_LDADD = libcore.a libcommon.a libcotdb-base.a $(QB_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_traverse
tests_unit_daemon_core_test_traverse_SOURCES = tests/unit/daemon/core/test_traverse.c \
	tests/unit/daemon/core/traverse_peer.c tests/unit/daemon/core/traverse_peer.h \
	tests/unit/daemon/core/core_peer.c tests/unit/daemon/core/core_peer.h tests/unit/daemon/core/core_world.c \
	tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_traverse_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_traverse_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) \
	$(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_hot
tests_unit_daemon_core_test_hot_SOURCES = tests/unit/daemon/core/test_hot.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_hot_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_hot_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_doubt
tests_unit_daemon_core_test_doubt_SOURCES = tests/unit/daemon/core/test_doubt.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_doubt_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_doubt_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_vacuum
tests_unit_daemon_core_test_vacuum_SOURCES = tests/unit/daemon/core/test_vacuum.c \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_vacuum_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_vacuum_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/daemon/core/test_void
tests_unit_daemon_core_test_void_SOURCES = tests/unit/daemon/core/test_void.c \
	tests/unit/daemon/core/core_peer.c tests/unit/daemon/core/core_peer.h \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h
tests_unit_daemon_core_test_void_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_daemon_core_test_void_LDADD = libcore.a libcommon.a libcotdb-base.a $(SODIUM_LIBS) $(CMOCKA_LIBS)
endif
