# SPDX-License-Identifier: GPL-3.0-or-later
check_PROGRAMS += tests/cli/is_json
tests_cli_is_json_SOURCES = tests/cli/is_json.c
tests_cli_is_json_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS)
tests_cli_is_json_LDADD = $(JSON_LIBS)
check_PROGRAMS += tests/cli/engine
tests_cli_engine_SOURCES = tests/cli/engine.c
tests_cli_engine_LDADD = libcotdb-base.a
TESTS += tests/cli/arguments tests/cli/completion tests/cli/migrate tests/cli/migrate-agent tests/cli/packaging
TESTS += tests/cli/command-lines tests/cli/metrics tests/cli/migrate-settings
