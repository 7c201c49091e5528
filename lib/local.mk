# SPDX-License-Identifier: GPL-3.0-or-later
# libcotdb-base: cursor, codec and tables, for the daemon, the tools and the tests
noinst_LIBRARIES += libcotdb-base.a
cotdb_base_sources = \
	lib/address.c \
	lib/codec.c lib/codec.h \
	lib/compat.c lib/compat.h \
	lib/control.def lib/control_own.def lib/layout.def \
	lib/cursor.c lib/cursor.h \
	lib/duration.c lib/duration.h \
	lib/exit_reason.c lib/exit_reason.def lib/exit_reason.h \
	lib/fd.c lib/fd.h \
	lib/hex.h lib/histogram.h \
	lib/jenkins.c lib/jenkins.h \
	lib/json_add.h \
	lib/monotonic.c lib/monotonic.h \
	lib/meaning.def lib/number.def \
	lib/payload.c lib/payload_check.c lib/payload.def lib/payload.h lib/payload_undef.h \
	lib/proc.c lib/proc.h \
	lib/protocol.c lib/protocol.h \
	lib/reason.c lib/reason.def lib/reason.h \
	lib/run_file.c lib/run_file.h \
	lib/samba_deletion.c lib/samba_deletion.h \
	lib/samba_notify.c lib/samba_notify.h \
	lib/samba_open.c lib/samba_open.h \
	lib/samba_record.c lib/samba_record.h \
	lib/shell_word.c lib/shell_word.h \
	lib/slice.h \
	lib/kept_change.h \
	lib/text.h \
	lib/utf8.h \
	lib/veto.c lib/veto.def lib/veto.h
libcotdb_base_a_SOURCES = $(cotdb_base_sources) lib/reclock_spec.c lib/reclock_spec.h \
	lib/version.c lib/version.h lib/version_none.c

# libcotdb-client: the client library in our own programs. Pacemaker fences a node whose monitor fails, and while packages
# are upgraded a program may stand beside the library of another release.
noinst_LIBRARIES += libcotdb-client.a
cotdb_client_sources = lib/client.c lib/client.h lib/client_db.c lib/client_request.c lib/client_transaction.c lib/cotdb.h
libcotdb_client_a_SOURCES = $(cotdb_client_sources)

# libcotdb: the client library; only cotdb_* is seen from outside
lib_LTLIBRARIES += libcotdb.la
include_HEADERS += lib/cotdb.h
libcotdb_la_SOURCES = $(cotdb_base_sources) $(cotdb_client_sources)
# flags of its own keep its objects, which are position-independent, apart from those of the programs
libcotdb_la_CFLAGS = $(AM_CFLAGS)
libcotdb_la_LIBADD = $(TDB_LIBS)
libcotdb_la_LDFLAGS = -version-info 1:0:0 -export-symbols-regex '^cotdb_'
pkgconfig_DATA = lib/libcotdb.pc

# libcotdb.so.0; libtool puts the suffix behind the name
lib_LTLIBRARIES += lib/libcotdb.so.la
lib_libcotdb_so_la_SOURCES = lib/release_0_1.c
lib_libcotdb_so_la_LIBADD = libcotdb.la
# It calls nothing in libc, but the checks of distributions expect each library to name that
lib_libcotdb_so_la_LDFLAGS = -avoid-version -shrext .0 -Wl,--no-as-needed

# For the tools and the agents: how they ask the daemon for its status, and what they know of a running smbd
noinst_LIBRARIES += libstatus.a libsmbd.a
libstatus_a_SOURCES = \
	lib/status/histogram_field.h \
	daemon/common/supervisor_ask.c daemon/common/supervisor_ask.h \
	lib/status/ask.c lib/status/ask.h \
	lib/status/field.c lib/status/field.h
libsmbd_a_SOURCES = \
	lib/smbd/build.c lib/smbd/build.h \
	lib/smbd/claim.c lib/smbd/claim.h \
	lib/smbd/crash.c lib/smbd/crash.h \
	lib/smbd/keeper_file.c lib/smbd/keeper_file.h \
	lib/smbd/listen.c lib/smbd/listen.h \
	lib/smbd/probe.c lib/smbd/probe.def lib/smbd/probe.h \
	lib/smbd/process.c lib/smbd/process.h \
	lib/smbd/smb1.c lib/smbd/smb1.h \
	lib/smbd/smb2.c lib/smbd/smb2.h \
	lib/smbd/tree_connect.c lib/smbd/tree_connect.h \
	lib/smbd/version.c lib/smbd/version.h

include lib/cib/local.mk
include lib/samba/local.mk
