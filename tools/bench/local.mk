# SPDX-License-Identifier: GPL-3.0-or-later
noinst_LIBRARIES += libbench.a
libbench_a_SOURCES = \
	tools/bench/bench.h \
	tools/bench/commit.c \
	tools/bench/contend.c \
	tools/bench/crew.c tools/bench/crew.h \
	tools/bench/fetch.c \
	tools/bench/fill.c tools/bench/fill.h \
	tools/bench/histogram.c \
	tools/bench/readonly.c \
	tools/bench/recovery.c \
	tools/bench/report.c \
	tools/bench/ring.c tools/bench/ring.h \
	tools/bench/ring_main.c \
	tools/bench/ring_packet.c tools/bench/ring_packet.h \
	tools/bench/ring_report.c \
	tools/bench/tally.c tools/bench/tally.h \
	tools/bench/traverse.c

bin_PROGRAMS += cotdb-bench
cotdb_bench_SOURCES = tools/bench/main.c
cotdb_bench_LDADD = libbench.a libcotdb.la libcotdb-base.a $(TDB_LIBS)
