# SPDX-License-Identifier: GPL-3.0-or-later
# The tests of tools/cotdb and of the manual
if HAVE_CMOCKA
tools_tests = tests/unit/test_status_text tests/unit/test_manual tests/unit/test_smb_probe \
	tests/unit/test_process tests/unit/test_content tests/unit/test_migrate \
	tests/unit/test_listen tests/unit/test_restore_commit tests/unit/test_smbd_claim
check_PROGRAMS += $(tools_tests)
TESTS += $(tools_tests)
tests_unit_test_status_text_SOURCES = tests/unit/test_status_text.c \
	lib/status/field.c lib/status/field.h tools/cotdb/output/recovery_text.c tools/cotdb/output/recovery_text.h \
	tools/cotdb/output/status_text.c tools/cotdb/output/status_text.h \
	tools/common/clean.c tools/common/clean.h tools/cotdb/output/table.c tools/cotdb/output/table.h
tests_unit_test_status_text_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_test_status_text_LDADD = $(CMOCKA_LIBS) $(JSON_LIBS)
tests_unit_test_manual_SOURCES = tests/unit/test_manual.c tools/common/tool.h \
	tools/common/commands.def tools/common/exit.def lib/smbd/probe.def agent/keeper/reason.def
tests_unit_test_manual_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS)
tests_unit_test_manual_LDADD = libcommon.a libcotdb-base.a $(CMOCKA_LIBS)
EXTRA_tests_unit_test_manual_DEPENDENCIES = $(man_MANS)
tests_unit_test_smb_probe_SOURCES = tests/unit/test_smb_probe.c \
	lib/smbd/probe.c lib/smbd/probe.def lib/smbd/probe.h
tests_unit_test_smb_probe_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_smb_probe_LDADD = libcotdb-base.a $(CMOCKA_LIBS)
tests_unit_test_process_SOURCES = tests/unit/test_process.c lib/smbd/process.c lib/smbd/process.h
tests_unit_test_process_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_process_LDADD = libcotdb-base.a $(CMOCKA_LIBS)
tests_unit_test_listen_SOURCES = tests/unit/test_listen.c lib/smbd/listen.c lib/smbd/listen.h \
	lib/smbd/process.c lib/smbd/process.h
tests_unit_test_listen_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_listen_LDADD = libcotdb-base.a $(CMOCKA_LIBS)
tests_unit_test_smbd_claim_SOURCES = tests/unit/test_smbd_claim.c lib/smbd/claim.c lib/smbd/claim.h
tests_unit_test_smbd_claim_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_smbd_claim_LDADD = libcotdb-base.a $(CMOCKA_LIBS)
tests_unit_test_content_SOURCES = tests/unit/test_content.c \
	tools/cotdb/db/backup_file.c tools/cotdb/db/backup_file.h \
	tools/cotdb/db/content.c tools/cotdb/db/content.h tools/cotdb/db/args.c tools/cotdb/db/restore_plan.c tools/cotdb/db/restore_plan.h \
	tools/common/clean.c tools/common/clean.h tools/cotdb/db/source.h tools/cotdb/db/meaning.c tools/cotdb/db/meaning.def tools/cotdb/db/meaning.h \
	tools/common/text_list.c tools/common/text_list.h \
	daemon/files/store_judge.c daemon/files/store_judge.h
tests_unit_test_content_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS) $(JSON_CFLAGS) $(TDB_CFLAGS)
tests_unit_test_content_LDADD = libcotdb.la libcommon.a libcotdb-base.a $(CMOCKA_LIBS) $(TDB_LIBS)
tests_unit_test_restore_commit_SOURCES = tests/unit/test_restore_commit.c \
	tools/cotdb/db/restore_commit.c tools/cotdb/db/restore_commit.h
tests_unit_test_restore_commit_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_restore_commit_LDADD = libcotdb-base.a $(CMOCKA_LIBS)
tests_unit_test_migrate_SOURCES = tests/unit/test_migrate.c \
	tools/common/clean.c tools/common/clean.h tools/migrate/addresses.c \
	tools/migrate/addresses.h tools/migrate/command.c tools/migrate/migrate.h \
	tools/cotdb/db/migrate_copies.c tools/cotdb/db/migrate_copies.h tools/migrate/ini.c \
	tools/migrate/parse.c tools/common/quote.c tools/migrate/settings.c \
	tools/migrate/settings.def tools/migrate/shell.c tools/migrate/text.c \
	tools/migrate/values.c tools/migrate/write.c tools/migrate/write.h \
	tools/common/text_list.c tools/common/text_list.h
tests_unit_test_migrate_CFLAGS = $(AM_CFLAGS) $(CMOCKA_CFLAGS)
tests_unit_test_migrate_LDADD = $(CMOCKA_LIBS)
endif
