# SPDX-License-Identifier: GPL-3.0-or-later
check_PROGRAMS += tests/unit/cli/is_json
check_PROGRAMS += tests/unit/cli/engine
check_PROGRAMS += tests/unit/cli/judge
check_PROGRAMS += tests/unit/cli/facts
tests_unit_cli_facts_SOURCES = tests/unit/cli/facts.c tests/unit/cli/facts_engine.c tests/unit/cli/facts.h \
	tests/unit/daemon/engine/clients/client_world.c tests/unit/daemon/engine/clients/client_world_core.c \
	tests/unit/daemon/watch/watch_world.c
tests_unit_cli_facts_LDADD = $(LDADD) $(PACEMAKER_LIBS) $(GLIB_LIBS)
TESTS += tests/unit/cli/health tests/unit/cli/accept-loss tests/unit/cli/fields tests/unit/cli/help
TESTS += tests/unit/cli/arguments tests/unit/cli/completion tests/unit/cli/migrate tests/unit/cli/packaging
TESTS += tests/unit/cli/command-lines tests/unit/cli/metrics tests/unit/cli/examples
TESTS += tests/unit/cli/backups tests/unit/cli/names tests/unit/cli/setup tests/unit/cli/top
