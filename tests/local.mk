# SPDX-License-Identifier: GPL-3.0-or-later
noinst_PROGRAMS += tests/cluster/hold-lock
tests_cluster_hold_lock_SOURCES = tests/cluster/hold-lock.c
tests_cluster_hold_lock_LDADD = libcotdb.la
# no wrapper script: it is copied into a node, where libcotdb is installed
tests_cluster_hold_lock_LDFLAGS = -no-install
noinst_PROGRAMS += tests/cluster/many-records
tests_cluster_many_records_SOURCES = tests/cluster/many-records.c
tests_cluster_many_records_LDADD = libcotdb.la
tests_cluster_many_records_LDFLAGS = -no-install
noinst_PROGRAMS += tests/samba/judge-db
tests_samba_judge_db_SOURCES = tests/samba/judge-db.c
tests_samba_judge_db_CFLAGS = $(AM_CFLAGS) $(TDB_CFLAGS)
tests_samba_judge_db_LDADD = libfiles.a libcotdb-base.a $(TDB_LIBS)
noinst_PROGRAMS += tests/ctdb/fill-db
tests_ctdb_fill_db_SOURCES = tests/ctdb/fill-db.c
tests_ctdb_fill_db_CFLAGS = $(AM_CFLAGS) $(TDB_CFLAGS)
tests_ctdb_fill_db_LDADD = libcotdb-base.a $(TDB_LIBS)
noinst_PROGRAMS += tests/ctdb/delete-many
tests_ctdb_delete_many_SOURCES = tests/ctdb/delete-many.c
tests_ctdb_delete_many_CFLAGS = $(AM_CFLAGS) $(TDB_CFLAGS)
tests_ctdb_delete_many_LDADD = libcotdb.la $(TDB_LIBS)
tests_ctdb_delete_many_LDFLAGS = -no-install

noinst_PROGRAMS += tests/ctdb/count-up
tests_ctdb_count_up_SOURCES = tests/ctdb/count-up.c
tests_ctdb_count_up_LDADD = libcotdb.la
# no wrapper script: as hold-lock
tests_ctdb_count_up_LDFLAGS = -no-install
noinst_PROGRAMS += tests/chaos/crew
tests_chaos_crew_SOURCES = tests/chaos/chaos.h tests/chaos/client.c tests/chaos/crew.c tests/chaos/history.c \
	tests/chaos/holds.c tests/chaos/transfers.c
tests_chaos_crew_CFLAGS = $(AM_CFLAGS) $(TDB_CFLAGS)
tests_chaos_crew_LDADD = libcotdb.la libcotdb-base.a $(TDB_LIBS)
# no wrapper script: as hold-lock
tests_chaos_crew_LDFLAGS = -no-install

# Beside `make check`: the simulator with more seeds and the mutants, all of `make check` with
# sanitizers (in a build folder of its own), and the tests that need a cluster, as root
.PHONY: check-sim check-asan check-cluster
check-sim: tests/sim/sim
	COTDB_BUILD=$(abs_builddir) $(srcdir)/tests/sim/run --seeds 1-1000
	COTDB_BUILD=$(abs_builddir) $(srcdir)/tests/sim/long-mutants-found
check-asan:
	$(MKDIR_P) asan
	test -f asan/Makefile || \
		(cd asan && $(abs_srcdir)/configure --with-sanitizers=address,undefined)
	cd asan && $(MAKE) && $(MAKE) check
check-cluster:
	SANDBOX_BUILD=$(abs_builddir) $(srcdir)/tests/run cluster ctdb agent
clean-local:
	rm -rf asan
