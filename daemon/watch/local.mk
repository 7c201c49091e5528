# SPDX-License-Identifier: GPL-3.0-or-later
pkglibexec_PROGRAMS += cotdb-watch
cotdb_watch_SOURCES = daemon/watch/watch_main.c
cotdb_watch_LDADD = libwatch.a libsamba-conf.a libsmbd.a libstatus.a libcotdb-client.a \
	libcommon.a libcotdb-base.a $(JSON_LIBS) $(TDB_LIBS)

# Its parts without main(), also for the tests
noinst_LIBRARIES += libwatch.a
libwatch_a_SOURCES = \
	daemon/watch/account_peers.c \
	daemon/watch/accounts.c \
	daemon/watch/admission.c daemon/watch/admission.h \
	daemon/watch/agreement.c daemon/watch/agreement.h \
	daemon/watch/agreement_json.c \
	daemon/watch/cache_lag.c \
	daemon/watch/changes.c \
	daemon/watch/clock_probe.c \
	daemon/watch/config.c \
	daemon/watch/connect.c \
	daemon/watch/connect_probe.c \
	daemon/watch/digest.c \
	daemon/watch/directories.c \
	daemon/watch/dns_name.c \
	daemon/watch/domain.c \
	daemon/watch/domain_probe.c \
	daemon/watch/file_ids.c \
	daemon/watch/findings.c \
	daemon/watch/installed.c \
	daemon/watch/kerberos.c daemon/watch/kerberos.h \
	daemon/watch/keytab.c \
	daemon/watch/mount_caches.c \
	daemon/watch/other_mounts.c \
	daemon/watch/other_ports.c \
	daemon/watch/places.c daemon/watch/places.h \
	daemon/watch/probe.c \
	daemon/watch/report.c \
	daemon/watch/shares.c \
	daemon/watch/storage.c \
	daemon/watch/task.c daemon/watch/task.h \
	daemon/watch/tests.c \
	daemon/watch/watch.h
