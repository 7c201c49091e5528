# SPDX-License-Identifier: GPL-3.0-or-later
sbin_PROGRAMS += cotdb
cotdb_SOURCES = \
	tools/ask.c \
	tools/ask.h \
	tools/backup_file.c tools/backup_file.h \
	tools/clean.c tools/clean.h \
	tools/command_addresses.c \
	tools/command_begin.c \
	tools/command_check.c \
	tools/command_confirm_off.c \
	tools/command_db.c \
	tools/command_db_restore.c \
	tools/command_db_show.c \
	tools/command_drain.c \
	tools/command_migrate.c \
	tools/command_parts.c \
	tools/command_metrics.c tools/metrics.def \
	tools/command_ping.c \
	tools/command_reasons.c \
	tools/command_reclock.c \
	tools/command_recovery.c \
	tools/command_status.c \
	tools/command_supervisor.c \
	tools/command_version.c \
	tools/commands.def \
	tools/content.c \
	tools/content.h \
	tools/cotdb.c \
	tools/db_args.c \
	tools/db_restore.h \
	tools/db_restore_commit.c \
	tools/db_restore_commit.h \
	tools/db_restore_plan.c \
	tools/db_restore_plan.h \
	tools/db_source.c \
	tools/db_source.h \
	tools/exit.def \
	tools/field.c \
	tools/field.h \
	tools/json_print.c tools/json_print.h \
	tools/meaning.c \
	tools/meaning.def \
	tools/meaning.h \
	tools/quorum_wait.c \
	tools/quorum_wait.h \
	tools/recovery_text.c \
	tools/recovery_text.h \
	tools/status_ask.c \
	tools/status_ask.h \
	tools/status_text.c \
	tools/status_text.h \
	tools/supervisor_act.c \
	tools/supervisor_act.h \
	tools/supervisor_ask.c \
	tools/supervisor_ask.h \
	tools/table.c \
	tools/text_list.c tools/text_list.h \
	tools/table.h \
	tools/tool.c tools/tool.h
cotdb_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(TDB_CFLAGS)
cotdb_LDADD = libcotdb-client.a libcotdb-cib.a libfiles.a libcommon.a libcotdb-base.a $(JSON_LIBS) $(TDB_LIBS) \
	$(CMAP_LIBS) $(QUORUM_LIBS)

# does an SMB server answer?
sbin_PROGRAMS += cotdb-smb-probe
cotdb_smb_probe_SOURCES = \
	tools/smb_probe.c tools/smb_probe.def tools/smb_probe.h \
	tools/smb_probe_main.c
cotdb_smb_probe_LDADD = libcotdb-base.a

# cotdb check
pkglibexec_PROGRAMS += cotdb-check
cotdb_check_SOURCES = tools/check.c tools/check.h tools/clean.c tools/clean.h \
	tools/json_print.c tools/json_print.h tools/check_daemons.c tools/check_main.c \
	tools/check_handles.c tools/check_options.c tools/check_shares.c \
	tools/smb_conf.c tools/smb_conf.h tools/check_smbd.c tools/check_space.c tools/check_systemd.c \
	$(check_smbd_addresses_sources) $(smbd_version_sources)
cotdb_check_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS)
cotdb_check_LDADD = libcotdb-client.a libcotdb-cib.a libcommon.a libcotdb-base.a $(JSON_LIBS) $(TDB_LIBS) $(libcotdb_cib_libs)
