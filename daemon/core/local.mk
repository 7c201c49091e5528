# SPDX-License-Identifier: GPL-3.0-or-later
noinst_LIBRARIES += libcore.a
# A layer does not see the functions of a higher one (base.h)
libcore_a_CFLAGS = $(AM_CFLAGS) -Werror=implicit-function-declaration
libcore_a_SOURCES = \
	daemon/core/base.c daemon/core/base.h \
	daemon/core/content.c daemon/core/content.h \
	daemon/core/core.c daemon/core/core.h \
	daemon/core/core_commits.h daemon/core/core_floors.h daemon/core/core_membership.h daemon/core/core_ops.h \
	daemon/core/core_peers.h daemon/core/core_records.h daemon/core/core_restore.h daemon/core/core_status.h \
	daemon/core/core_types.h \
	daemon/core/databases/ballot.c \
	daemon/core/databases/db.c daemon/core/databases/db.h \
	daemon/core/databases/detach.c \
	daemon/core/databases/wipe.c \
	daemon/core/fsm.c daemon/core/fsm.h \
	daemon/core/history_note.c daemon/core/history_note.h \
	daemon/core/invariant.h \
	daemon/core/membership/admission.c \
	daemon/core/membership/asker.c \
	daemon/core/membership/awaited.c \
	daemon/core/membership/mcast.c \
	daemon/core/membership/fact.c \
	daemon/core/membership/fencing.c \
	daemon/core/membership/gate.c \
	daemon/core/membership/known.c \
	daemon/core/membership/link.c \
	daemon/core/membership/reclock.c \
	daemon/core/membership/recover.c \
	daemon/core/membership/membership.c daemon/core/membership/membership.h \
	daemon/core/membership/peer.c \
	daemon/core/membership/probe.c \
	daemon/core/membership/progress.c \
	daemon/core/membership/silent.c \
	daemon/core/membership/slot.c \
	daemon/core/membership/step_down.c \
	daemon/core/membership/version.c \
	daemon/core/membership/view.c \
	daemon/core/node.h \
	daemon/core/parts.c daemon/core/parts.h \
	daemon/core/pnn.h \
	daemon/core/records/deputy.c \
	daemon/core/records/doubt.c \
	daemon/core/records/doubt.h \
	daemon/core/records/doubt_count.c \
	daemon/core/records/drain.c daemon/core/records/drain.h \
	daemon/core/records/drain_ask.c \
	daemon/core/records/drain_pass.c \
	daemon/core/records/erase.c \
	daemon/core/records/hint.c \
	daemon/core/records/hot.c daemon/core/core_hot.h \
	daemon/core/records/keys_due.c \
	daemon/core/records/keystate.c \
	daemon/core/records/location.c \
	daemon/core/records/location_table.c \
	daemon/core/records/lost.c \
	daemon/core/records/parked.c \
	daemon/core/records/pass.c daemon/core/records/pass.h \
	daemon/core/records/push.c \
	daemon/core/records/push_queue.c \
	daemon/core/records/push_wait.c \
	daemon/core/records/readonly.c \
	daemon/core/records/record.c daemon/core/records/record.h \
	daemon/core/records/request.c \
	daemon/core/records/resolve.c \
	daemon/core/records/scan.c \
	daemon/core/records/sticky.c \
	daemon/core/records/sweep.c \
	daemon/core/records/traverse.c daemon/core/records/traverse.h \
	daemon/core/records/turn.c \
	daemon/core/records/vacuum.c daemon/core/records/vacuum.h \
	daemon/core/records/void.c \
	daemon/core/records/waiting.c \
	daemon/core/replicas/floor.c daemon/core/replicas/floor.h \
	daemon/core/replicas/commit_whole.c daemon/core/replicas/floor_absent.c daemon/core/replicas/floor_witness.c \
	daemon/core/replicas/floor_table.c daemon/core/replicas/floor_write.c \
	daemon/core/replicas/loss.c daemon/core/replicas/data_gate.c \
	daemon/core/replicas/cold_start.c daemon/core/replicas/cold_start.h \
	daemon/core/replicas/cold_start_await.c daemon/core/replicas/cold_start_floors.c \
	daemon/core/replicas/choose.c \
	daemon/core/replicas/commit.c \
	daemon/core/replicas/commit_prepare.c \
	daemon/core/replicas/commit_read.c \
	daemon/core/replicas/commit_state.c \
	daemon/core/replicas/db_state.c \
	daemon/core/replicas/finish.c \
	daemon/core/replicas/replica.c daemon/core/replicas/replica.h \
	daemon/core/replicas/restore.c \
	daemon/core/replicas/transfer.c \
	daemon/core/status.c \
	daemon/core/supervisor/past.c daemon/core/supervisor/past.h \
	daemon/core/supervisor/roster.c daemon/core/supervisor/roster.h \
	daemon/core/supervisor/supervise.c daemon/core/supervisor/supervise.h \
	daemon/core/wire/delta.c daemon/core/wire/delta.h \
	daemon/core/wire/delta_receive.c daemon/core/wire/delta_send.c \
	daemon/core/wire/input.c \
	daemon/core/wire/message.c \
	daemon/core/wire/packet.c daemon/core/wire/packet.def daemon/core/wire/packet.h \
	daemon/core/wire/session.c \
	daemon/core/wire/wire.h
