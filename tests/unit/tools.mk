# SPDX-License-Identifier: GPL-3.0-or-later
# The tests of tools/cotdb and of the manual
if HAVE_CMOCKA
tools_tests = tests/unit/test_status_text tests/unit/test_manual tests/unit/test_smb_probe \
	tests/unit/test_process tests/unit/test_content tests/unit/test_migrate \
	tests/unit/test_listen tests/unit/test_restore_commit tests/unit/test_smbd_claim
check_PROGRAMS += $(tools_tests)
TESTS += $(tools_tests)
tests_unit_test_status_text_SOURCES = tests/unit/test_status_text.c \
	tools/field.c tools/field.h tools/recovery_text.c tools/recovery_text.h \
	tools/status_text.c tools/status_text.h \
	tools/clean.c tools/clean.h tools/table.c tools/table.h
tests_unit_test_status_text_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_test_status_text_LDADD = $(CMOCKA_LIBS) $(JSON_LIBS)
tests_unit_test_manual_SOURCES = tests/unit/test_manual.c tools/tool.h \
	tools/commands.def tools/exit.def tools/smb_probe.def agent/keeper_reason.def
tests_unit_test_manual_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_test_manual_LDADD = libcommon.a libcotdb-base.a $(CMOCKA_LIBS)
tests_unit_test_smb_probe_SOURCES = tests/unit/test_smb_probe.c \
	tools/smb_probe.c tools/smb_probe.def tools/smb_probe.h
tests_unit_test_smb_probe_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_smb_probe_LDADD = libcotdb-base.a $(CMOCKA_LIBS)
tests_unit_test_process_SOURCES = tests/unit/test_process.c agent/process.c agent/process.h
tests_unit_test_process_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_process_LDADD = libcotdb-base.a $(CMOCKA_LIBS)
tests_unit_test_listen_SOURCES = tests/unit/test_listen.c agent/listen.c agent/listen.h \
	agent/process.c agent/process.h
tests_unit_test_listen_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_listen_LDADD = libcotdb-base.a $(CMOCKA_LIBS)
tests_unit_test_smbd_claim_SOURCES = tests/unit/test_smbd_claim.c agent/smbd_claim.c agent/smbd_claim.h
tests_unit_test_smbd_claim_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_smbd_claim_LDADD = libcotdb-base.a $(CMOCKA_LIBS)
tests_unit_test_content_SOURCES = tests/unit/test_content.c \
	tools/backup_file.c tools/backup_file.h \
	tools/content.c tools/content.h tools/db_args.c tools/db_restore_plan.c tools/db_restore_plan.h \
	tools/clean.c tools/clean.h tools/db_source.h tools/meaning.c tools/meaning.def tools/meaning.h \
	tools/text_list.c tools/text_list.h \
	daemon/files/store_judge.c daemon/files/store_judge.h
tests_unit_test_content_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(TDB_CFLAGS)
tests_unit_test_content_LDADD = libcotdb.la libcommon.a libcotdb-base.a $(CMOCKA_LIBS) $(TDB_LIBS)
tests_unit_test_restore_commit_SOURCES = tests/unit/test_restore_commit.c \
	tools/db_restore_commit.c tools/db_restore_commit.h
tests_unit_test_restore_commit_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_restore_commit_LDADD = libcotdb-base.a $(CMOCKA_LIBS)
tests_unit_test_migrate_SOURCES = tests/unit/test_migrate.c \
	tools/clean.c tools/clean.h tools/migrate/migrate_addresses.c \
	tools/migrate/migrate_addresses.h tools/migrate/migrate_command.c tools/migrate/migrate_config.h \
	tools/migrate/migrate_copies.c tools/migrate/migrate_copies.h tools/migrate/migrate_ini.c \
	tools/migrate/migrate_parse.c tools/migrate/migrate_quote.c tools/migrate/migrate_settings.c \
	tools/migrate/migrate_settings.def tools/migrate/migrate_shell.c tools/migrate/migrate_text.c \
	tools/migrate/migrate_values.c tools/migrate/migrate_write.c tools/migrate/migrate_write.h \
	tools/text_list.c tools/text_list.h
tests_unit_test_migrate_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_migrate_LDADD = $(CMOCKA_LIBS)
endif
