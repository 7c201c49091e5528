# SPDX-License-Identifier: GPL-3.0-or-later
noinst_PROGRAMS += tests/bench/delay-line
tests_bench_delay_line_SOURCES = tests/bench/delay-line.c
tests_bench_delay_line_LDADD =

noinst_PROGRAMS += tests/bench/commit-limit
tests_bench_commit_limit_SOURCES = tests/bench/commit-limit.c
tests_bench_commit_limit_LDADD =

# Three engines in one process, for test-instructions
noinst_PROGRAMS += tests/bench/operations
tests_bench_operations_SOURCES = tests/bench/engine_main.c tests/bench/engines.c tests/bench/engines.h \
	tests/bench/loop.c tests/bench/operations.c
tests_bench_operations_LDADD = $(cotdb_engine_LDADD)

noinst_PROGRAMS += tests/bench/idle
tests_bench_idle_SOURCES = tests/bench/idle.c
tests_bench_idle_LDADD = libcotdb.la
tests_bench_idle_LDFLAGS = -no-install
