# SPDX-License-Identifier: GPL-3.0-or-later
# The engine's parts without main(): for cotdb-engine and for the tests
noinst_LIBRARIES += libengine.a
libengine_a_SOURCES = \
	daemon/engine/engine.h \
	daemon/engine/engine_ops.c daemon/engine/engine_ops.h \
	daemon/engine/realtime.c daemon/engine/realtime.h \
	daemon/engine/space.c daemon/engine/space.h \
	daemon/engine/children/channel.c daemon/engine/children/channel.h \
	daemon/engine/children/helpers.c daemon/engine/children/helpers.h \
	daemon/engine/children/helpers_floors.c \
	daemon/engine/children/helpers_forward.c \
	daemon/engine/children/helpers_options.c \
	daemon/engine/children/helpers_pacemaker.c \
	daemon/engine/children/helpers_private.h \
	daemon/engine/children/helpers_reclock.c \
	daemon/engine/children/helpers_watch.c \
	daemon/engine/cluster/cluster.c daemon/engine/cluster/cluster.h \
	daemon/engine/cluster/cluster_links.c \
	daemon/engine/cluster/cluster_resolve.c \
	daemon/engine/cluster/cluster_lost.c \
	daemon/engine/cluster/cluster_map.c \
	daemon/engine/cluster/cluster_private.h \
	daemon/engine/cluster/cluster_probe.c \
	daemon/engine/cluster/cluster_route.c \
	daemon/engine/cluster/times.c daemon/engine/cluster/times.h \
	daemon/engine/events/events.c daemon/engine/events/events.h \
	daemon/engine/store/store.c daemon/engine/store/store.h \
	daemon/engine/store/store_adopt.c \
	daemon/engine/store/store_file.c \
	daemon/engine/store/store_freelist.c \
	daemon/engine/store/store_freeze.c \
	daemon/engine/store/store_history.c \
	daemon/engine/store/store_holder.c \
	daemon/engine/store/store_private.h \
	daemon/engine/store/store_read.c \
	daemon/engine/store/store_record.c \
	daemon/engine/store/store_replica.c \
	daemon/engine/store/store_scan.c daemon/engine/store/store_scan.h \
	daemon/engine/store/store_seqnum.c \
	daemon/engine/store/store_shape.c \
	daemon/engine/store/store_stall.c \
	daemon/engine/store/store_sweep.c \
	daemon/engine/store/store_transfer.c \
	daemon/engine/store/store_wait.c \
	daemon/engine/store/store_worker.c \
	daemon/engine/transport/transport.h \
	daemon/engine/transport/transport_cpg.c \
	daemon/engine/transport/transport_crypt.c daemon/engine/transport/transport_crypt.h \
	daemon/engine/transport/transport_handshake.c daemon/engine/transport/transport_handshake.h \
	daemon/engine/transport/transport_link.c daemon/engine/transport/transport_link.h \
	daemon/engine/transport/transport_link_handshake.c \
	daemon/engine/transport/transport_listen.c \
	daemon/engine/transport/transport_pair.c daemon/engine/transport/transport_pair.h \
	daemon/engine/transport/transport_socket.c daemon/engine/transport/transport_socket.h \
	daemon/engine/transport/transport_tcp.c

# The client socket and the controls: for cotdb-engine and for the tests
noinst_LIBRARIES += libclients.a
libclients_a_SOURCES = \
	daemon/engine/addresses/address_book.c daemon/engine/addresses/address_book.h \
	daemon/engine/addresses/address_link.c \
	daemon/engine/addresses/address_serving.c \
	daemon/engine/addresses/addresses.c daemon/engine/addresses/addresses.h \
	daemon/engine/addresses/successor.c \
	daemon/engine/addresses/kernel_message.c daemon/engine/addresses/kernel_message.h \
	daemon/engine/addresses/kernel_watch.c daemon/engine/addresses/kernel_watch.h \
	daemon/engine/addresses/conn_share.c daemon/engine/addresses/conn_share.h \
	daemon/engine/addresses/conn_table.c daemon/engine/addresses/conn_table.h \
	daemon/engine/addresses/connections.c daemon/engine/addresses/connections.h \
	daemon/engine/addresses/conn_keep.c daemon/engine/addresses/conn_private.h \
	daemon/engine/addresses/forwarding.c daemon/engine/addresses/forwarding.h \
	daemon/engine/addresses/kept.c daemon/engine/addresses/kept.h \
	daemon/engine/addresses/tickle.c daemon/engine/addresses/tickle.h \
	daemon/engine/addresses/tickle_packet.c daemon/engine/addresses/tickle_packet.h \
	daemon/engine/clients/answer.c daemon/engine/clients/answer.def daemon/engine/clients/answer.h \
	daemon/engine/clients/client.c daemon/engine/clients/client.h \
	daemon/engine/clients/client_crash.c \
	daemon/engine/clients/client_files.c \
	daemon/engine/clients/client_private.h \
	daemon/engine/clients/client_queue.c daemon/engine/clients/client_queue.h \
	daemon/engine/clients/client_reallocated.c \
	daemon/engine/clients/client_service.c \
	daemon/engine/clients/client_socket.c \
	daemon/engine/clients/client_stream.c \
	daemon/engine/clients/client_table.c \
	daemon/engine/clients/client_takeover.c \
	daemon/engine/clients/client_waits.c \
	daemon/engine/clients/reader.c \
	daemon/engine/clients/reader.h \
	daemon/engine/clients/retry.c daemon/engine/clients/retry.h \
	daemon/engine/controls/control.c daemon/engine/controls/control.h \
	daemon/engine/controls/control_addresses.c \
	daemon/engine/controls/control_kept.c \
	daemon/engine/controls/control_attach.c \
	daemon/engine/controls/control_client.c \
	daemon/engine/controls/control_commit.c \
	daemon/engine/controls/control_db.c \
	daemon/engine/controls/control_detach.c \
	daemon/engine/controls/control_events.c \
	daemon/engine/controls/control_forward.c daemon/engine/controls/control_forward.h \
	daemon/engine/controls/control_handlers.h \
	daemon/engine/controls/control_health.c \
	daemon/engine/controls/control_hot.c \
	daemon/engine/controls/control_late.c \
	daemon/engine/controls/control_loss.c \
	daemon/engine/controls/control_node.c \
	daemon/engine/controls/control_process.c \
	daemon/engine/controls/control_refused.c \
	daemon/engine/controls/control_restore.c \
	daemon/engine/controls/restore_counters.c daemon/engine/controls/restore_counters.h \
	daemon/engine/controls/control_seqnum.c \
	daemon/engine/controls/control_standby.c \
	daemon/engine/controls/control_table.c \
	daemon/engine/controls/control_tcp.c \
	daemon/engine/controls/control_view.c \
	daemon/engine/controls/control_traverse.c \
	daemon/engine/controls/counters.c daemon/engine/controls/counters.h \
	daemon/engine/controls/refusals.c daemon/engine/controls/refusals.h \
	daemon/engine/controls/tunable.c daemon/engine/controls/tunable.h \
	daemon/engine/status/status.c \
	daemon/engine/status/status_addresses.c \
	daemon/engine/status/status_clients.c \
	daemon/engine/status/status_floors.c \
	daemon/engine/status/status_json.h \
	daemon/engine/status/status_nodes.c \
	daemon/engine/status/status_processes.c \
	daemon/engine/status/status_records.c \
	daemon/engine/status/status_recovery.c \
	daemon/engine/status/status_saved_files.c \
	daemon/engine/status/status_serving.c \
	daemon/engine/status/status_space.c \
	daemon/engine/status/status_world.c \
	daemon/engine/deletions/deletions.c daemon/engine/deletions/deletions.h \
	daemon/engine/deletions/lives.c daemon/engine/deletions/lives.h \
	daemon/engine/waits/waits.c daemon/engine/waits/waits.h \
	daemon/engine/waits/waits_find.c \
	daemon/engine/waits/waits_samba.c \
	daemon/engine/waits/waits_report.c

pkglibexec_PROGRAMS += cotdb-engine
cotdb_engine_SOURCES = daemon/engine/engine.c
cotdb_engine_LDADD = libengine.a libclients.a libengine.a libfiles.a libcore.a libcommon.a libcotdb-base.a \
	$(QB_LIBS) $(CPG_LIBS) $(QUORUM_LIBS) $(CFG_LIBS) $(CMAP_LIBS) $(TDB_LIBS) $(SODIUM_LIBS) $(JSON_LIBS) \
	$(ZSTD_LIBS) -lcorosync_common
