# SPDX-License-Identifier: GPL-3.0-or-later
# The folders mirror the source. A new test needs one line: it is built from the file of its name and linked with LDADD.
#
# The linker takes from a library only the files that define something still missing. So a test may define functions of
# the product itself, if it needs nothing else from their file. Mocks that several tests share are in a library
# libNAME_world.a, which goes before the product in the programs that depend on it.
LDADD = $(filter %_world.a,$^) libcommand.a libreport.a libcheck.a libcommand.a libforecast.a libpicture.a \
	libmigrate.a liblayout.a libbench.a libnfs-conf.a libsamba-effect.a libtools.a libwatch.a libsamba-conf.a \
	libsmbd.a libstatus.a libcotdb-client.a libsupervisor.a libpacemaker.a libworker.a libclients.a libengine.a \
	libcotdb-cib.a libfiles.a libcore.a libcommon.a libcotdb-base.a $(QB_LIBS) $(CPG_LIBS) $(QUORUM_LIBS) \
	$(CFG_LIBS) $(CMAP_LIBS) -lcorosync_common $(TDB_LIBS) $(SODIUM_LIBS) $(JSON_LIBS) $(XML_LIBS) $(BZ2_LIBS) \
	$(ZSTD_LIBS) $(VOTEQUORUM_LIBS) $(CMOCKA_LIBS)

# `make check` runs these, but CI does not. They take long, and none is about lost data, locks or access, except for the
# simulator, which CI runs without the sanitizers.
slow_tests = tests/sim/sim tests/unit/cli/placement tests/unit/cli/addresses tests/unit/cli/migrate-agent \
	tests/unit/cli/migrate-settings
TESTS += $(slow_tests)

include tests/unit/cli/local.mk

# what the test test-cib-settings compares Pacemaker with
noinst_PROGRAMS += tests/unit/lib/cib/cib_show
tests_unit_lib_cib_cib_show_LDADD = libcotdb-cib.a $(XML_LIBS) $(BZ2_LIBS)

# what the test long-layout gives to Pacemaker's tools
noinst_PROGRAMS += tests/unit/tools/layout_show
tests_unit_tools_layout_show_LDADD = $(layout_example_LDADD)

if HAVE_CMOCKA
# The slowest begin first
unit_tests = $(store_tests) $(files_tests) $(client_tests) $(transport_tests) $(core_tests)
check_PROGRAMS += $(unit_tests)
TESTS += $(unit_tests)

unit_tests += tests/unit/agent/test_agent_metadata
unit_tests += tests/unit/daemon/common/test_cpg_members
unit_tests += tests/unit/daemon/common/test_journal
unit_tests += tests/unit/daemon/common/test_log
unit_tests += tests/unit/daemon/common/test_loop
unit_tests += tests/unit/daemon/common/test_options
unit_tests += tests/unit/daemon/common/test_socket_path
unit_tests += tests/unit/daemon/common/test_space
unit_tests += tests/unit/daemon/engine/test_deletions
unit_tests += tests/unit/daemon/engine/test_times
unit_tests += tests/unit/daemon/engine/addresses/test_address_book
unit_tests += tests/unit/daemon/engine/addresses/test_address_link
unit_tests += tests/unit/daemon/engine/addresses/test_address_serving
unit_tests += tests/unit/daemon/engine/addresses/test_conn_keep
unit_tests += tests/unit/daemon/engine/addresses/test_conn_share
unit_tests += tests/unit/daemon/engine/addresses/test_kernel_watch
unit_tests += tests/unit/daemon/engine/addresses/test_tickle_packet
unit_tests += tests/unit/daemon/pacemaker/test_fence_history
unit_tests += tests/unit/daemon/pacemaker/test_node_names
unit_tests += tests/unit/daemon/reclock/test_reclock
unit_tests += tests/unit/daemon/reclock/test_witness
tests_unit_daemon_reclock_test_witness_SOURCES = tests/unit/daemon/reclock/test_witness.c daemon/reclock/witness.c
unit_tests += tests/unit/daemon/supervisor/test_cotdbd
unit_tests += tests/unit/daemon/supervisor/test_persist
unit_tests += tests/unit/daemon/supervisor/test_retire
unit_tests += tests/unit/daemon/supervisor/test_supervisor_engine
unit_tests += tests/unit/daemon/supervisor/test_supervisor_start
unit_tests += tests/unit/daemon/worker/test_worker
unit_tests += tests/unit/lib/cib/test_cib_check
unit_tests += tests/unit/lib/cib/test_cib_corosync
unit_tests += tests/unit/lib/cib/test_cib_followers
unit_tests += tests/unit/lib/cib/test_cib_link
unit_tests += tests/unit/lib/cib/test_cib_places
unit_tests += tests/unit/lib/cib/test_cib_read
unit_tests += tests/unit/lib/cib/test_cib_service
unit_tests += tests/unit/lib/cib/test_cib_settings
unit_tests += tests/unit/lib/cib/test_cib_standby
unit_tests += tests/unit/lib/cib/test_cib_vetoes
unit_tests += tests/unit/lib/samba/test_caches
unit_tests += tests/unit/lib/samba/test_share
unit_tests += tests/unit/lib/test_codec
unit_tests += tests/unit/lib/test_cursor
unit_tests += tests/unit/lib/test_exit_reason
unit_tests += tests/unit/lib/test_fd
unit_tests += tests/unit/lib/test_jenkins
unit_tests += tests/unit/lib/test_libcotdb
unit_tests += tests/unit/lib/test_listen
unit_tests += tests/unit/lib/test_payload
unit_tests += tests/unit/lib/test_process
unit_tests += tests/unit/lib/test_smb_probe
unit_tests += tests/unit/lib/test_smbd_claim
unit_tests += tests/unit/lib/test_samba_record
unit_tests += tests/unit/tools/test_archive
unit_tests += tests/unit/tools/test_bench
unit_tests += tests/unit/tools/test_check_databases
unit_tests += tests/unit/tools/test_check_env_file
unit_tests += tests/unit/tools/test_check_failover
unit_tests += tests/unit/tools/test_check_fencing_time
unit_tests += tests/unit/tools/test_check_nfs
unit_tests += tests/unit/tools/test_check_nft_conf
unit_tests += tests/unit/tools/test_check_options
unit_tests += tests/unit/tools/test_check_problems
unit_tests += tests/unit/tools/test_check_shares
unit_tests += tests/unit/tools/test_check_smbd
unit_tests += tests/unit/tools/test_check_systemd
unit_tests += tests/unit/tools/test_check_votes
unit_tests += tests/unit/tools/test_check_watchdog
unit_tests += tests/unit/tools/test_content
unit_tests += tests/unit/tools/test_events
unit_tests += tests/unit/tools/test_handover
unit_tests += tests/unit/tools/test_health_rounds
unit_tests += tests/unit/tools/test_layout
unit_tests += tests/unit/tools/test_manual
unit_tests += tests/unit/tools/test_migrate
unit_tests += tests/unit/tools/test_nfs_conf
unit_tests += tests/unit/tools/test_old_database
unit_tests += tests/unit/tools/test_report
unit_tests += tests/unit/tools/test_restore_calls
unit_tests += tests/unit/tools/test_restore_commit
unit_tests += tests/unit/tools/test_restore_plan
unit_tests += tests/unit/tools/test_snapshot
unit_tests += tests/unit/tools/test_status_text
unit_tests += tests/unit/tools/test_supervisor_act

# The core, with a mock of its core_ops
core_tests =
core_tests += tests/unit/daemon/core/test_choose
core_tests += tests/unit/daemon/core/test_cold_start
core_tests += tests/unit/daemon/core/test_commit
core_tests += tests/unit/daemon/core/test_core
core_tests += tests/unit/daemon/core/test_core_fencing
core_tests += tests/unit/daemon/core/test_core_lock
core_tests += tests/unit/daemon/core/test_core_restore
core_tests += tests/unit/daemon/core/test_core_start
core_tests += tests/unit/daemon/core/test_core_view
core_tests += tests/unit/daemon/core/test_delta
core_tests += tests/unit/daemon/core/test_detach
core_tests += tests/unit/daemon/core/test_doubt
core_tests += tests/unit/daemon/core/test_drain
core_tests += tests/unit/daemon/core/test_failures
core_tests += tests/unit/daemon/core/test_floor
core_tests += tests/unit/daemon/core/test_guards
core_tests += tests/unit/daemon/core/test_hot
core_tests += tests/unit/daemon/core/test_invariant
core_tests += tests/unit/daemon/core/test_link
core_tests += tests/unit/daemon/core/test_location
core_tests += tests/unit/daemon/core/test_packet
core_tests += tests/unit/daemon/core/test_past
core_tests += tests/unit/daemon/core/test_push
core_tests += tests/unit/daemon/core/test_races
core_tests += tests/unit/daemon/core/test_roster
core_tests += tests/unit/daemon/core/test_session
core_tests += tests/unit/daemon/core/test_slot
core_tests += tests/unit/daemon/core/test_supervise
core_tests += tests/unit/daemon/core/test_traverse
core_tests += tests/unit/daemon/core/test_turn
core_tests += tests/unit/daemon/core/test_vacuum
core_tests += tests/unit/daemon/core/test_version
core_tests += tests/unit/daemon/core/test_void
core_tests += tests/unit/daemon/core/test_wipe
check_LIBRARIES += libcore_world.a
libcore_world_a_SOURCES = \
	tests/unit/daemon/core/core_peer.c tests/unit/daemon/core/core_peer.h \
	tests/unit/daemon/core/core_world.c tests/unit/daemon/core/core_world.h \
	tests/unit/daemon/core/traverse_peer.c tests/unit/daemon/core/traverse_peer.h
$(core_tests): libcore_world.a

# Clients and controls, with a mock of the rest of the engine
client_tests =
client_tests += tests/unit/daemon/engine/clients/test_answer
client_tests += tests/unit/daemon/engine/clients/test_client
client_tests += tests/unit/daemon/engine/clients/test_client_calls
client_tests += tests/unit/daemon/engine/clients/test_client_flow
client_tests += tests/unit/daemon/engine/clients/test_client_messages
client_tests += tests/unit/daemon/engine/clients/test_client_standby
client_tests += tests/unit/daemon/engine/clients/test_client_traverse
client_tests += tests/unit/daemon/engine/clients/test_client_waits
client_tests += tests/unit/daemon/engine/controls/test_controls
client_tests += tests/unit/daemon/engine/controls/test_controls_addresses
client_tests += tests/unit/daemon/engine/controls/test_controls_db
check_LIBRARIES += libclient_world.a
libclient_world_a_SOURCES = \
	tests/unit/daemon/engine/clients/client_peer.c tests/unit/daemon/engine/clients/client_peer.h \
	tests/unit/daemon/engine/clients/client_world.c tests/unit/daemon/engine/clients/client_world.h \
	tests/unit/daemon/engine/clients/client_world_core.c tests/unit/daemon/engine/clients/client_world_private.h
$(client_tests): libclient_world.a

# The store, with real files and workers
store_tests =
store_tests += tests/unit/daemon/engine/store/test_store
store_tests += tests/unit/daemon/engine/store/test_store_checksum
store_tests += tests/unit/daemon/engine/store/test_store_damage
store_tests += tests/unit/daemon/engine/store/test_store_history
store_tests += tests/unit/daemon/engine/store/test_store_saved
store_tests += tests/unit/daemon/engine/store/test_store_large
store_tests += tests/unit/daemon/engine/store/test_store_lock
store_tests += tests/unit/daemon/engine/store/test_store_open
store_tests += tests/unit/daemon/engine/store/test_store_read
store_tests += tests/unit/daemon/engine/store/test_store_replica
store_tests += tests/unit/daemon/engine/store/test_store_scan
store_tests += tests/unit/daemon/engine/store/test_store_shape
store_tests += tests/unit/daemon/engine/store/test_store_syncs
store_tests += tests/unit/daemon/engine/store/test_store_wal
check_LIBRARIES += libstore_world.a
libstore_world_a_SOURCES = \
	tests/unit/daemon/engine/store/persistent_world.c tests/unit/daemon/engine/store/persistent_world.h \
	tests/unit/daemon/engine/store/store_world.c tests/unit/daemon/engine/store/store_world.h
$(store_tests): libstore_world.a

# The transports
transport_tests =
transport_tests += tests/unit/daemon/engine/transport/test_crypt
transport_tests += tests/unit/daemon/engine/transport/test_transport
transport_tests += tests/unit/daemon/engine/transport/test_transport_cpg
check_LIBRARIES += libtransport_world.a
libtransport_world_a_SOURCES = \
	tests/unit/daemon/engine/transport/transport_world.c tests/unit/daemon/engine/transport/transport_world.h
$(transport_tests): libtransport_world.a

# Damaged files, and the log
files_tests =
files_tests += tests/unit/daemon/files/test_failing_calls
files_tests += tests/unit/daemon/files/test_small_commit
files_tests += tests/unit/daemon/files/test_store_damage
files_tests += tests/unit/daemon/files/test_store_judge
files_tests += tests/unit/daemon/files/test_wal_power
unit_tests += tests/unit/daemon/watch/test_watch
unit_tests += tests/unit/daemon/watch/test_file_ids
unit_tests += tests/unit/daemon/watch/test_admission
unit_tests += tests/unit/daemon/watch/test_accounts
unit_tests += tests/unit/daemon/watch/test_agreement
unit_tests += tests/unit/daemon/watch/test_kerberos
EXTRA_tests_unit_daemon_watch_test_accounts_DEPENDENCIES = libwatch_world.a
EXTRA_tests_unit_daemon_watch_test_admission_DEPENDENCIES = libwatch_world.a
check_LIBRARIES += libwatch_world.a
libwatch_world_a_SOURCES = tests/unit/daemon/watch/watch_world.c tests/unit/daemon/watch/watch_world.h
EXTRA_tests_unit_daemon_watch_test_watch_DEPENDENCIES = libwatch_world.a
EXTRA_tests_unit_daemon_watch_test_file_ids_DEPENDENCIES = libwatch_world.a

check_LIBRARIES += libfiles_world.a
libfiles_world_a_SOURCES = \
	tests/unit/daemon/files/judge_world.c tests/unit/daemon/files/judge_world.h
$(files_tests): libfiles_world.a

# Tests that need more than their own file and LDADD
EXTRA_tests_unit_agent_test_agent_metadata_DEPENDENCIES = agent/cotdbd
EXTRA_tests_unit_lib_cib_test_cib_check_DEPENDENCIES = cib-schema/cotdb.rng
EXTRA_tests_unit_tools_test_manual_DEPENDENCIES = $(man_MANS)
tests_unit_daemon_engine_addresses_test_conn_keep_SOURCES = tests/unit/daemon/engine/addresses/test_conn_keep.c \
	tests/unit/daemon/engine/addresses/conn_world.c tests/unit/daemon/engine/addresses/conn_world.h
tests_unit_daemon_engine_addresses_test_conn_share_SOURCES = tests/unit/daemon/engine/addresses/test_conn_share.c \
	tests/unit/daemon/engine/addresses/conn_world.c tests/unit/daemon/engine/addresses/conn_world.h
tests_unit_daemon_engine_addresses_test_kernel_watch_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=recvmsg
tests_unit_lib_test_codec_SOURCES = tests/unit/lib/test_codec.c tests/fuzz/decode_all.c tests/fuzz/decode_all.h
tests_unit_lib_test_libcotdb_LDADD = libcotdb.la libcotdb-base.a $(CMOCKA_LIBS)
failing_call_ldflags = $(AM_LDFLAGS) -Wl,--wrap=malloc,--wrap=calloc,--wrap=realloc,--wrap=reallocarray
tests_unit_daemon_files_test_failing_calls_LDFLAGS = $(failing_call_ldflags)
tests_unit_daemon_files_test_failing_calls_LDADD = $(LDADD) -ldl
tests_unit_daemon_files_test_failing_calls_SOURCES = tests/unit/daemon/files/test_failing_calls.c \
	tests/unit/daemon/files/versions.c tests/unit/daemon/files/versions.h \
	tests/unit/daemon/files/failing_call.c tests/unit/daemon/files/failing_call.h
tests_unit_tools_test_restore_calls_LDFLAGS = $(failing_call_ldflags) \
	-Wl,--wrap=cotdb_attach,--wrap=cotdb_control,--wrap=cotdb_pnn,--wrap=status_ask
tests_unit_tools_test_restore_calls_LDADD = $(LDADD) -ldl
tests_unit_tools_test_restore_calls_SOURCES = tests/unit/tools/test_restore_calls.c \
	tests/unit/daemon/files/failing_call.c tests/unit/daemon/files/failing_call.h
# with a short log
tests_unit_daemon_files_test_wal_power_CPPFLAGS = $(AM_CPPFLAGS) -DWAL_BYTES=32768U
tests_unit_daemon_files_test_wal_power_SOURCES = tests/unit/daemon/files/test_wal_power.c \
	tests/unit/daemon/files/lossy_disk.c tests/unit/daemon/files/lossy_disk.h \
	daemon/files/wal.c daemon/files/wal_file.c daemon/worker/worker_commit.c
else
TESTS += tests/unit/without-cmocka
endif
