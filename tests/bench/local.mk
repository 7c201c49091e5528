# SPDX-License-Identifier: GPL-3.0-or-later
noinst_PROGRAMS += tests/bench/limit
tests_bench_limit_SOURCES = tests/bench/limit.c
tests_bench_limit_CFLAGS = $(AM_CFLAGS) $(TDB_CFLAGS)
tests_bench_limit_LDADD = libcotdb-base.a $(TDB_LIBS)
noinst_PROGRAMS += tests/bench/ring-limit
tests_bench_ring_limit_SOURCES = tests/bench/ring-limit.c
noinst_PROGRAMS += tests/bench/delay-line
tests_bench_delay_line_SOURCES = tests/bench/delay-line.c

# Three engines in one process, for test-instructions
noinst_PROGRAMS += tests/bench/operations
tests_bench_operations_SOURCES = tests/bench/engine_main.c tests/bench/engines.c tests/bench/engines.h \
	tests/bench/loop.c tests/bench/operations.c
tests_bench_operations_CFLAGS = $(cotdb_engine_CFLAGS)
tests_bench_operations_LDADD = $(cotdb_engine_LDADD)

noinst_PROGRAMS += tests/bench/idle
tests_bench_idle_SOURCES = tests/bench/idle.c
tests_bench_idle_LDADD = libcotdb.la
tests_bench_idle_LDFLAGS = -no-install

if WITH_DLM
noinst_PROGRAMS += tests/bench/dlm-moves
endif
tests_bench_dlm_moves_SOURCES = tests/bench/dlm-moves.c
tests_bench_dlm_moves_LDADD = libcotdb.la $(DLM_LIBS)
tests_bench_dlm_moves_LDFLAGS = -no-install
