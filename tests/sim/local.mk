# SPDX-License-Identifier: GPL-3.0-or-later
check_PROGRAMS += tests/sim/sim
tests_sim_sim_SOURCES = \
	tests/sim/admin.c tests/sim/cache.c \
	tests/sim/check.h tests/sim/check_evicted.c tests/sim/check_record.c tests/sim/check_view.c \
	tests/sim/check_whole.c tests/sim/client.c tests/sim/client.h tests/sim/commit.c tests/sim/corosync.c \
	tests/sim/corosync.h tests/sim/delta.c tests/sim/detach.c tests/sim/disk.c tests/sim/drain.c tests/sim/engine.c \
	tests/sim/engine.h tests/sim/engine_attach.c tests/sim/engine_input.c tests/sim/engine_ops.c \
	tests/sim/event.c tests/sim/event.h tests/sim/fault.c tests/sim/fault.h tests/sim/fencer.c \
	tests/sim/floors.c tests/sim/scenario_standby.c tests/sim/scenario_witness.c tests/sim/version.c \
	tests/sim/limits.h tests/sim/link.c tests/sim/lock.c tests/sim/lost.c tests/sim/main.c tests/sim/node.c \
	tests/sim/node.h tests/sim/pipe.c tests/sim/push.c tests/sim/random.c tests/sim/replica.c \
	tests/sim/recover.c tests/sim/replica.h tests/sim/space.c tests/sim/scenario.c tests/sim/scenario.h \
	tests/sim/scenario_doubt.c tests/sim/scenario_end.c tests/sim/scenario_lasting.c tests/sim/scenario_server.c \
	tests/sim/sim.h tests/sim/store.c tests/sim/store.h tests/sim/store_freeze.c \
	tests/sim/store_lock.c tests/sim/store_retire.c tests/sim/store_sweep.c tests/sim/supervisor.c \
	tests/sim/trace.c tests/sim/traverse.c tests/sim/void.c tests/sim/wipe.c
tests_sim_sim_LDADD = libcore.a libcommon.a libcotdb-base.a $(QB_LIBS) $(SODIUM_LIBS) $(ZSTD_LIBS)
# What it has to find
TESTS += tests/sim/test-mutants
