# SPDX-License-Identifier: GPL-3.0-or-later
noinst_PROGRAMS += tests/system/cluster/hold-lock
tests_system_cluster_hold_lock_SOURCES = tests/system/cluster/hold-lock.c
tests_system_cluster_hold_lock_LDADD = libcotdb.la
# no wrapper script: it is copied into a node, where libcotdb is installed
tests_system_cluster_hold_lock_LDFLAGS = -no-install
noinst_PROGRAMS += tests/system/cluster/many-records
tests_system_cluster_many_records_SOURCES = tests/system/cluster/many-records.c
tests_system_cluster_many_records_LDADD = libcotdb.la
tests_system_cluster_many_records_LDFLAGS = -no-install
noinst_PROGRAMS += tests/system/samba/judge-db
tests_system_samba_judge_db_SOURCES = tests/system/samba/judge-db.c
tests_system_samba_judge_db_LDADD = libfiles.a libcotdb-base.a $(TDB_LIBS)
noinst_PROGRAMS += tests/system/samba/connect-probe
tests_system_samba_connect_probe_SOURCES = tests/system/samba/connect-probe.c
tests_system_samba_connect_probe_LDADD = $(cotdb_watch_LDADD)
tests_system_samba_connect_probe_LDFLAGS = -Wl,--wrap=admission_daemon
noinst_PROGRAMS += tests/system/ctdb/fill-db
tests_system_ctdb_fill_db_SOURCES = tests/system/ctdb/fill-db.c
tests_system_ctdb_fill_db_LDADD = libcotdb-base.a $(TDB_LIBS)
noinst_PROGRAMS += tests/system/ctdb/delete-many
tests_system_ctdb_delete_many_SOURCES = tests/system/ctdb/delete-many.c
tests_system_ctdb_delete_many_LDADD = libcotdb.la $(TDB_LIBS)
tests_system_ctdb_delete_many_LDFLAGS = -no-install

noinst_PROGRAMS += tests/system/ctdb/count-up
tests_system_ctdb_count_up_SOURCES = tests/system/ctdb/count-up.c
tests_system_ctdb_count_up_LDADD = libcotdb.la
# no wrapper script: as hold-lock
tests_system_ctdb_count_up_LDFLAGS = -no-install
noinst_PROGRAMS += tests/system/chaos/crew
tests_system_chaos_crew_SOURCES = tests/system/chaos/chaos.h tests/system/chaos/client.c \
	tests/system/chaos/crew.c tests/system/chaos/history.c \
	tests/system/chaos/holds.c tests/system/chaos/transfers.c
tests_system_chaos_crew_LDADD = libcotdb.la libcotdb-base.a $(TDB_LIBS)
# no wrapper script: as hold-lock
tests_system_chaos_crew_LDFLAGS = -no-install

# Beside `make check`: the simulator with more seeds and the mutants, all of `make check` with
# sanitizers (in asan/), and the tests that need a cluster, as root
.PHONY: check-sim check-asan check-cluster
check-sim: tests/sim/sim
	COTDB_BUILD=$(abs_builddir) $(srcdir)/tests/sim/run --seeds 1-1000
	COTDB_BUILD=$(abs_builddir) $(srcdir)/tests/sim/long-mutants-found
check-asan:
	SANDBOX_BUILD=$(abs_builddir) $(srcdir)/tests/unit/run
	SANDBOX_BUILD=$(abs_builddir) $(srcdir)/tests/unit/run --slow
check-cluster:
	SANDBOX_BUILD=$(abs_builddir) $(srcdir)/tests/run cluster ctdb agent
clean-local:
	rm -rf asan fuzz

noinst_PROGRAMS += tests/system/sites/nfs-findings
tests_system_sites_nfs_findings_SOURCES = tests/system/sites/nfs_findings.c
tests_system_sites_nfs_findings_LDADD = $(cotdb_check_LDADD)
