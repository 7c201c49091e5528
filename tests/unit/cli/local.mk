# SPDX-License-Identifier: GPL-3.0-or-later
check_PROGRAMS += tests/unit/cli/is_json
tests_unit_cli_is_json_SOURCES = tests/unit/cli/is_json.c
tests_unit_cli_is_json_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS)
tests_unit_cli_is_json_LDADD = $(JSON_LIBS)
check_PROGRAMS += tests/unit/cli/engine
tests_unit_cli_engine_SOURCES = tests/unit/cli/engine.c
tests_unit_cli_engine_LDADD = libcotdb-base.a
check_PROGRAMS += tests/unit/cli/judge
tests_unit_cli_judge_SOURCES = tests/unit/cli/judge.c tools/cotdb/health/judge.c tools/cotdb/health/judge_daemons.c \
	tools/cotdb/health/judge_databases.c tools/cotdb/health/judge_nodes.c tools/cotdb/health/judge_samba.c \
	tools/cotdb/health/text.c tools/cotdb/output/status_text.c tools/cotdb/output/table.c \
	tools/cotdb/output/recovery_text.c
tests_unit_cli_judge_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS)
tests_unit_cli_judge_LDADD = libtools.a libsmbd.a libstatus.a libcotdb-base.a $(JSON_LIBS)
check_PROGRAMS += tests/unit/cli/facts
tests_unit_cli_facts_SOURCES = tests/unit/cli/facts.c tests/unit/cli/facts_engine.c tests/unit/cli/facts.h \
	tests/unit/daemon/engine/clients/client_world.c tests/unit/daemon/engine/clients/client_world_core.c \
	tools/cotdb/ask.c tools/cotdb/ask_nodes.c tools/cotdb/health/count.c
tests_unit_cli_facts_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(QB_CFLAGS) $(TDB_CFLAGS)
tests_unit_cli_facts_LDADD = libclients.a libcore.a $(cotdb_check_LDADD) libfiles.a libcommon.a libcotdb-base.a \
	$(QB_LIBS)
TESTS += tests/unit/cli/health tests/unit/cli/accept-loss tests/unit/cli/fields
TESTS += tests/unit/cli/arguments tests/unit/cli/completion tests/unit/cli/migrate
TESTS += tests/unit/cli/migrate-agent tests/unit/cli/packaging
TESTS += tests/unit/cli/command-lines tests/unit/cli/metrics tests/unit/cli/migrate-settings
TESTS += tests/unit/cli/backups tests/unit/cli/names tests/unit/cli/top
