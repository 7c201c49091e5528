# SPDX-License-Identifier: GPL-3.0-or-later
if HAVE_CMOCKA
unit_tests += tests/unit/tools/test_archive
tests_unit_tools_test_archive_SOURCES = tests/unit/tools/test_archive.c tools/cotdb/db/archive.c tools/common/tar.c \
	tools/cotdb/db/backup_file.c tools/cotdb/db/backup_write.c lib/status/field.c
tests_unit_tools_test_archive_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(SODIUM_CFLAGS)
tests_unit_tools_test_archive_LDADD = libcotdb-base.a $(CMOCKA_LIBS) $(JSON_LIBS) $(SODIUM_LIBS)

unit_tests += tests/unit/tools/test_bench
tests_unit_tools_test_bench_SOURCES = tests/unit/tools/test_bench.c tools/bench/histogram.c \
	tools/bench/ring_packet.c tools/bench/tally.c
tests_unit_tools_test_bench_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_tools_test_bench_LDADD = libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/tools/test_check_databases
tests_unit_tools_test_check_databases_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_tools_test_check_databases_LDADD = libcheck.a libstatus.a libcotdb-cib.a libcommon.a libcotdb-base.a \
	$(JSON_LIBS) $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/tools/test_check_options
tests_unit_tools_test_check_options_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_tools_test_check_options_LDADD = libcheck.a libstatus.a libcotdb-cib.a libcommon.a libcotdb-base.a \
	$(JSON_LIBS) $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/tools/test_check_shares
tests_unit_tools_test_check_shares_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_tools_test_check_shares_LDADD = libcheck.a libstatus.a libcotdb-cib.a libcommon.a libcotdb-base.a \
	$(JSON_LIBS) $(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/tools/test_check_smbd
tests_unit_tools_test_check_smbd_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_tools_test_check_smbd_LDADD = libcheck.a libsmbd.a libcotdb-cib.a libcommon.a libcotdb-base.a \
	$(XML_LIBS) $(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/tools/test_check_systemd
tests_unit_tools_test_check_systemd_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_tools_test_check_systemd_LDADD = libcheck.a libcotdb-cib.a libcommon.a libcotdb-base.a $(XML_LIBS) \
	$(BZ2_LIBS) $(CMOCKA_LIBS)

unit_tests += tests/unit/tools/test_content
tests_unit_tools_test_content_SOURCES = tests/unit/tools/test_content.c tools/cotdb/db/backup_file.c \
	tools/cotdb/db/backup_file.h tools/cotdb/db/content.c tools/cotdb/db/content.h tools/cotdb/db/args.c \
	tools/cotdb/db/restore_plan.c tools/cotdb/db/restore_plan.h tools/common/clean.c tools/common/clean.h \
	tools/cotdb/db/restore_ids.c tools/cotdb/db/restore_registry.c \
	tools/cotdb/db/source.h tools/cotdb/db/meaning.c tools/cotdb/db/meaning.def tools/cotdb/db/meaning.h \
	tools/common/name.c tools/common/text_list.c tools/common/text_list.h daemon/files/store_judge.c daemon/files/store_judge.h
tests_unit_tools_test_content_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(SODIUM_CFLAGS) $(TDB_CFLAGS)
tests_unit_tools_test_content_LDADD = libcotdb.la libcommon.a libcotdb-base.a $(CMOCKA_LIBS) $(TDB_LIBS)

unit_tests += tests/unit/tools/test_events
tests_unit_tools_test_events_SOURCES = tests/unit/tools/test_events.c tools/cotdb/events/since.c \
	tools/cotdb/events/timeline.c
tests_unit_tools_test_events_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_tools_test_events_LDADD = libtools.a libstatus.a libcotdb-base.a $(CMOCKA_LIBS) $(JSON_LIBS)

unit_tests += tests/unit/tools/test_report
tests_unit_tools_test_report_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_tools_test_report_LDADD = libreport.a libtools.a libcommon.a libcotdb-base.a $(CMOCKA_LIBS) $(JSON_LIBS) \
	$(XML_LIBS)

unit_tests += tests/unit/tools/test_manual
tests_unit_tools_test_manual_SOURCES = tests/unit/tools/test_manual.c tools/common/tool.h \
	tools/common/commands.def tools/common/exit.def lib/smbd/probe.def agent/keeper/reason.def
tests_unit_tools_test_manual_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_tools_test_manual_LDADD = libcommon.a libcotdb-base.a $(CMOCKA_LIBS)
EXTRA_tests_unit_tools_test_manual_DEPENDENCIES = $(man_MANS)

unit_tests += tests/unit/tools/test_migrate
tests_unit_tools_test_migrate_SOURCES = tests/unit/tools/test_migrate.c tools/common/clean.c \
	tools/common/clean.h tools/migrate/addresses.c tools/migrate/addresses.h tools/migrate/command.c \
	tools/migrate/migrate.h tools/cotdb/db/migrate_copies.c tools/cotdb/db/migrate_copies.h tools/migrate/ini.c \
	tools/migrate/parse.c tools/common/quote.c tools/migrate/settings.c tools/migrate/settings.def \
	tools/migrate/shell.c tools/migrate/text.c tools/migrate/values.c tools/migrate/write.c tools/migrate/write.h \
	tools/common/text_list.c tools/common/text_list.h
tests_unit_tools_test_migrate_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_tools_test_migrate_LDADD = $(CMOCKA_LIBS)

unit_tests += tests/unit/tools/test_restore_commit
tests_unit_tools_test_restore_commit_SOURCES = tests/unit/tools/test_restore_commit.c \
	tools/cotdb/db/restore_commit.c tools/cotdb/db/restore_commit.h
tests_unit_tools_test_restore_commit_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_tools_test_restore_commit_LDADD = libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/tools/test_samba_record
tests_unit_tools_test_samba_record_SOURCES = tests/unit/tools/test_samba_record.c \
	tools/cotdb/top/samba_record.c tools/cotdb/top/samba_record.h
tests_unit_tools_test_samba_record_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_tools_test_samba_record_LDADD = libcotdb-base.a $(CMOCKA_LIBS)

unit_tests += tests/unit/tools/test_status_text
tests_unit_tools_test_status_text_SOURCES = tests/unit/tools/test_status_text.c lib/status/field.c \
	lib/status/field.h tools/cotdb/output/recovery_text.c tools/cotdb/output/recovery_text.h \
	tools/cotdb/output/status_text.c tools/cotdb/output/status_text.h tools/common/clean.c tools/common/clean.h \
	tools/cotdb/output/table.c tools/cotdb/output/table.h tools/common/colour.c tools/common/text_list.c
tests_unit_tools_test_status_text_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_tools_test_status_text_LDADD = libcotdb-base.a $(CMOCKA_LIBS) $(JSON_LIBS)

unit_tests += tests/unit/tools/test_supervisor_act
tests_unit_tools_test_supervisor_act_SOURCES = tests/unit/tools/test_supervisor_act.c \
	tools/cotdb/supervisor_act.c daemon/common/supervisor_ask.c tools/common/clean.c lib/status/field.c \
	tools/common/json_print.c
tests_unit_tools_test_supervisor_act_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_tools_test_supervisor_act_LDADD = libcommon.a libcotdb-base.a $(JSON_LIBS) $(CMOCKA_LIBS)
endif
