# SPDX-License-Identifier: GPL-3.0-or-later
# The command's parts without main(): for cotdb, cotdb-report and the tests
noinst_LIBRARIES += libcommand.a
libcommand_a_SOURCES = \
	tools/cotdb/commands/accept_loss.c \
	tools/cotdb/commands/addresses.c \
	tools/cotdb/commands/begin.c \
	tools/cotdb/commands/check.c \
	tools/cotdb/commands/commands.h \
	tools/cotdb/commands/confirm_off.c \
	tools/cotdb/commands/db.c \
	tools/cotdb/commands/db_backup.c \
	tools/cotdb/commands/db_restore.c tools/cotdb/commands/db_restore.h \
	tools/cotdb/commands/db_show.c \
	tools/cotdb/commands/drain.c \
	tools/cotdb/commands/events.c \
	tools/cotdb/commands/health.c \
	tools/cotdb/commands/help.c \
	tools/cotdb/commands/metrics.c \
	tools/cotdb/commands/migrate.c \
	tools/cotdb/commands/migrate_back.c \
	tools/cotdb/commands/migrate_databases.c \
	tools/cotdb/commands/operate.c \
	tools/cotdb/commands/parts.c \
	tools/cotdb/commands/ping.c \
	tools/cotdb/commands/reasons.c \
	tools/cotdb/commands/reclock.c \
	tools/cotdb/commands/recovery.c \
	tools/cotdb/commands/report.c \
	tools/cotdb/commands/setup.c \
	tools/cotdb/commands/status.c \
	tools/cotdb/commands/supervisor.c \
	tools/cotdb/commands/top.c \
	tools/cotdb/commands/verify.c \
	tools/cotdb/commands/version.c \
	tools/cotdb/db/args.c \
	tools/cotdb/db/archive.c tools/cotdb/db/archive.h \
	tools/cotdb/db/array.h \
	tools/cotdb/db/backup_file.c tools/cotdb/db/backup_file.h \
	tools/cotdb/db/backup_target.c tools/cotdb/db/backup_target.h \
	tools/cotdb/db/backup_write.c tools/cotdb/db/backup_write.h \
	tools/cotdb/db/content.c tools/cotdb/db/content.h \
	tools/cotdb/db/each.c tools/cotdb/db/each.h \
	tools/cotdb/db/handover.c \
	tools/cotdb/db/handover.h \
	tools/cotdb/db/input.c tools/cotdb/db/input.h \
	tools/cotdb/db/meaning.c tools/cotdb/db/meaning.h \
	tools/cotdb/db/migrate_copies.c tools/cotdb/db/migrate_copies.h \
	tools/cotdb/db/old_database.c tools/cotdb/db/old_database.h \
	tools/cotdb/db/restore_account.c \
	tools/cotdb/db/restore_commit.c tools/cotdb/db/restore_commit.h \
	tools/cotdb/db/restore_ids.c \
	tools/cotdb/db/restore_lost.c tools/cotdb/db/restore_lost.h \
	tools/cotdb/db/restore_plan.c tools/cotdb/db/restore_plan.h \
	tools/cotdb/db/restore_registry.c tools/cotdb/db/restore_rules.h \
	tools/cotdb/db/samba_files.c tools/cotdb/db/samba_files.h \
	tools/cotdb/db/snapshot.c tools/cotdb/db/snapshot.h \
	tools/cotdb/db/source.c tools/cotdb/db/source.h \
	tools/cotdb/events/ask_events.c tools/cotdb/events/ask_events.h \
	tools/cotdb/events/since.c tools/cotdb/events/since.h \
	tools/cotdb/events/timeline.c tools/cotdb/events/timeline.h \
	tools/cotdb/health/health.h \
	tools/cotdb/health/judge.c tools/cotdb/health/judge.h \
	tools/cotdb/health/floors_text.c tools/cotdb/health/floors_text.h \
	tools/cotdb/health/judge_accounts.c \
	tools/cotdb/health/judge_admission.c \
	tools/cotdb/health/judge_agreement.c \
	tools/cotdb/health/judge_caches.c \
	tools/cotdb/health/judge_clocks.c \
	tools/cotdb/health/judge_daemons.c \
	tools/cotdb/health/judge_databases.c \
	tools/cotdb/health/judge_file_ids.c \
	tools/cotdb/health/judge_followers.c \
	tools/cotdb/health/judge_nodes.c \
	tools/cotdb/health/judge_samba.c \
	tools/cotdb/health/judge_serving.c \
	tools/cotdb/health/judge_settings.c \
	tools/cotdb/health/judge_space.c \
	tools/cotdb/health/judge_streams.c \
	tools/cotdb/health/problems.def \
	tools/cotdb/health/rounds.c \
	tools/cotdb/health/text.c \
	tools/cotdb/output/recovery_text.c tools/cotdb/output/recovery_text.h \
	tools/cotdb/output/status_text.c tools/cotdb/output/status_text.h \
	tools/cotdb/output/table.c tools/cotdb/output/table.h \
	tools/cotdb/reference/notes.def tools/cotdb/reference/reference.c tools/cotdb/reference/reference.h \
	tools/cotdb/top/hot.c \
	tools/cotdb/top/poller.c tools/cotdb/top/poller.h \
	tools/cotdb/top/locks.c \
	tools/cotdb/top/names.c \
	tools/cotdb/top/rates.c \
	tools/cotdb/top/screen.c tools/cotdb/top/screen.h \
	tools/cotdb/top/text.c \
	tools/cotdb/top/top.c tools/cotdb/top/top.h \
	tools/cotdb/supervisor_act.c tools/cotdb/supervisor_act.h

sbin_PROGRAMS += cotdb
cotdb_SOURCES = tools/cotdb/main.c
cotdb_LDADD = libcommand.a libpicture.a libtools.a libsmbd.a libsamba-conf.a libstatus.a libcotdb-client.a libcotdb-cib.a libfiles.a libcommon.a \
	libcotdb-base.a $(JSON_LIBS) $(SODIUM_LIBS) $(TDB_LIBS) $(CMAP_LIBS) $(QUORUM_LIBS)
EXTRA_cotdb_DEPENDENCIES = cotdb-check$(EXEEXT) cotdb-migrate$(EXEEXT) cotdb-report$(EXEEXT) cotdb-setup$(EXEEXT)
