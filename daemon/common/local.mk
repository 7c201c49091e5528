# SPDX-License-Identifier: GPL-3.0-or-later
# What several of the daemon's programs need
noinst_LIBRARIES += libcommon.a
libcommon_a_SOURCES = \
	daemon/common/child.c daemon/common/child.h \
	daemon/common/cpg_members.c daemon/common/cpg_members.h \
	daemon/common/directory.c daemon/common/directory.h \
	daemon/common/fatal.c daemon/common/fatal.h \
	daemon/common/filesystem.c daemon/common/filesystem.h \
	daemon/common/forward_orders.h \
	daemon/common/helper_begin.c daemon/common/helper_begin.h \
	daemon/common/ipc.c daemon/common/ipc.h \
	daemon/common/job.c daemon/common/job.h \
	daemon/common/journal.c daemon/common/journal.h daemon/common/journal_json.c lib/event.def \
	daemon/common/list.h \
	daemon/common/log.c daemon/common/log.h \
	daemon/common/log_qb.c \
	daemon/common/log_queue.c daemon/common/log_queue.h \
	daemon/common/log_writer.c daemon/common/log_writer.h \
	daemon/common/loop.c daemon/common/loop.h \
	daemon/common/fault.def daemon/common/options.c daemon/common/options.def daemon/common/options.h \
	daemon/common/options_usable.c \
	daemon/common/options_reload.c daemon/common/options_reload.h \
	daemon/common/saved_file.c daemon/common/saved_file.h \
	daemon/common/serving.c daemon/common/serving.h \
	daemon/common/serving_judge.c daemon/common/serving_judge.h \
	daemon/common/socket_path.c daemon/common/socket_path.h \
	daemon/common/space.c daemon/common/space.h \
	daemon/common/state_file.c daemon/common/state_file.h \
	daemon/common/tdb_chain.h \
	daemon/common/tdb_header.h \
	daemon/common/tdb_rc.h \
	daemon/common/tunable.def daemon/common/tunable_table.c daemon/common/tunable_table.h
