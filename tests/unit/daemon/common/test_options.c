/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_options.c: the options' table, each type's right and wrong values, --help */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "daemon/common/log.h"
#include "daemon/common/options_reload.h"
#include "lib/reclock_spec.h"

static char error[512];

static int parse(struct options *o, const char *arg)
{
	error[0] = '\0';
	return options_parse(o, arg, error, sizeof(error));
}

static void every_default_is_valid(void **state)
{
	struct options o, again;
	char arg[4200];

	(void)state;
	options_init(&o);
	options_init(&again);
	for (size_t i = 0; i < OPTION_COUNT_OF; i++) {
		snprintf(arg, sizeof(arg), "--%s=%s", option_table[i].name, option_table[i].dflt);
		assert_int_equal(parse(&again, arg), 0);
		assert_string_equal(again.text[i], o.text[i]);
		assert_int_equal(again.number[i], o.number[i]);
		again = o; /* its texts pointed into arg */
	}
	assert_int_equal(o.number[OPTION_port], 4379);
	assert_int_equal(o.number[OPTION_encrypt], 1);
	assert_int_equal(o.number[OPTION_allow_unfenced], 0);
	assert_int_equal(o.number[OPTION_fence_grace], 30000);
	assert_string_equal(o.text[OPTION_recovery_lock], "");
}

static void times_have_units(void **state)
{
	static const struct {
		const char *arg;
		uint64_t ms;
	} good[] = {
		{ "--state-timeout=500ms", 500 },    { "--state_timeout=5s", 5000 },
		{ "--state-timeout=7", 7000 },	     { "--state_timeout=2min", 120000 },
		{ "--state_timeout=24h", 86400000 },
	};
	static const char *const bad[] = {
		"--state_timeout=",	"--state_timeout=0",
		"--state_timeout=25h",	"--state_timeout=-1s",
		"--state_timeout=5 s",	"--state_timeout=s",
		"--state_timeout=5sx",	"--state_timeout=99999999999999999999999s",
		"--state_timeout=0x10", "--state_timeout=1.5s",
	};
	struct options o;

	(void)state;
	options_init(&o);
	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
		assert_int_equal(parse(&o, good[i].arg), 0);
		assert_int_equal(o.number[OPTION_state_timeout], good[i].ms);
	}
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		assert_int_equal(parse(&o, bad[i]), -EINVAL);
		assert_non_null(strstr(error, "state_timeout"));
		assert_int_equal(o.number[OPTION_state_timeout], 86400000);
	}
}

static void wrong_values_are_named(void **state)
{
	static const char *const bad[] = {
		"--port=0",	"--port=65536", "--port=x",	  "--port=",
		"--port=4379 ", "--socket=",	"--socket=rel",	  "--allow_unfenced=perhaps",
		"--workers=-1", "--log_level=", "--socket=/a\nb", "--port",
	};
	struct options o;

	(void)state;
	options_init(&o);
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		assert_int_equal(parse(&o, bad[i]), -EINVAL);
		assert_true(strlen(error) > 10);
	}
	assert_int_equal(o.number[OPTION_port], 4379);
}

static void recovery_locks_have_backends(void **state)
{
	static const struct {
		const char *value, *target;
		enum reclock_kind kind;
	} good[] = {
		{ "", "", RECLOCK_NONE },
		{ "/a b/flock:!c", "/a b/flock:!c", RECLOCK_FCNTL },
		{ "file:/a", "/a", RECLOCK_FCNTL },
		{ "ofd:/a", "/a", RECLOCK_OFD },
		{ "flock:/a", "/a", RECLOCK_FLOCK },
		{ "dlm:cotdb-1/.a_b", "cotdb-1/.a_b", RECLOCK_DLM },
		{ "dlmfs:/mnt/dlm/d/n", "/mnt/dlm/d/n", RECLOCK_DLMFS },
		{ "!/bin/helper a b", "/bin/helper a b", RECLOCK_MUTEX },
	};
	static const char *const bad[] = {
		"lock",
		"nfs:/a",
		"file:",
		"flock:a",
		"!",
		"!helper",
		"dlm:",
		"dlm:a",
		"dlm:a/",
		"dlm:/b",
		"dlm:a/b/c",
		"dlm:a b/c",
		"dlmfs:/",
		"dlmfs:/d/n",
		"dlmfs:dlm/d/n",
		"dlmfs:/dlm/d/",
		"dlmfs:/dlm//n",
		"dlmfs:/dlm/../n",
		"dlmfs:/dlm/d/$n",
	};
	struct reclock_spec spec;
	struct options o;
	char arg[200];

	(void)state;
	for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
		assert_null(reclock_spec_parse(good[i].value, &spec));
		assert_int_equal(spec.kind, good[i].kind);
		assert_string_equal(spec.target, good[i].target);
	}
	options_init(&o);
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		snprintf(arg, sizeof(arg), "--recovery_lock=%s", bad[i]);
		assert_int_equal(parse(&o, arg), -EINVAL);
	}
	for (int more = 0; more < 2; more++) {
		snprintf(arg, sizeof(arg), "--recovery_lock=dlm:%0*d/r", 63 + more, 0);
		assert_int_equal(parse(&o, arg), more ? -EINVAL : 0);
		snprintf(arg, sizeof(arg), "--recovery_lock=dlmfs:/dlm/d/%0*d", 31 + more, 0);
		assert_int_equal(parse(&o, arg), more ? -EINVAL : 0);
	}
}

/* What is cut of a long value is no half character, which neither JSON nor Pacemaker's XML can have */
static void long_values_are_cut_between_characters(void **state)
{
	static const char *const letters[] = { "\xC3\xBC", "\xE2\x82\xAC", "\xF0\x9F\x98\x80" };
	struct options o;

	(void)state;
	options_init(&o);
	for (size_t i = 0; i < sizeof(letters) / sizeof(letters[0]); i++) {
		for (size_t before = 0; before < 4; before++) {
			char arg[300] = "--socket=";
			size_t len = strlen(letters[i]);
			const char *at;

			memcpy(arg + strlen(arg), "xyz", before);
			for (int k = 0; k < 60; k++)
				strcat(arg, letters[i]);
			assert_int_equal(parse(&o, arg), -EINVAL);
			at = strchr(error, '\'') + 1 + before;
			while (strncmp(at, letters[i], len) == 0)
				at += len;
			assert_int_equal(*at, '\'');
		}
	}
}

static void unknown_options_are_refused(void **state)
{
	static const char *const bad[] = { "",	      "-",	   "--",     "--=",
					   "--por=1", "--ports=1", "port=1", "x" };
	struct options o;

	(void)state;
	options_init(&o);
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_int_equal(parse(&o, bad[i]), -ENOENT);
}

static void dash_and_underscore_are_alike(void **state)
{
	struct options o;

	(void)state;
	options_init(&o);
	assert_int_equal(parse(&o, "--allow-unfenced=yes"), 0);
	assert_int_equal(o.number[OPTION_allow_unfenced], 1);
	assert_int_equal(parse(&o, "--log-file=-"), 0);
	assert_string_equal(o.text[OPTION_log_file], "-");
}

static void help_names_every_option(void **state)
{
	char text[16384], name[128], small[40];

	(void)state;
	options_help(text, sizeof(text));
	assert_true(strlen(text) + 1 < sizeof(text));
	for (size_t i = 0; i < OPTION_COUNT_OF; i++) {
		snprintf(name, sizeof(name), "--%s=", option_table[i].name);
		assert_non_null(strstr(text, name));
		assert_non_null(strstr(text, option_table[i].text));
	}
	options_help(small, sizeof(small));
	assert_int_equal(strlen(small), sizeof(small) - 1);
}

static void tunables_are_known_names_with_numbers(void **state)
{
	static const char *const wrong[] = {
		"VacuumInterval",    "VacuumInterval=",
		"VacuumInterval=-1", "=1",
		"VacuumInterval=1s", "VacuumInterval=4294967296",
		"Vacuum=1",	     "VacuumInterval=1ControlTimeout=2",
	};
	struct options o;
	char arg[128];

	(void)state;
	options_init(&o);
	assert_int_equal(parse(&o, "--tunables= vacuuminterval=0, ControlTimeout=4294967295 "), 0);
	for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		snprintf(arg, sizeof(arg), "--tunables=ControlTimeout=1 %s", wrong[i]);
		assert_int_equal(parse(&o, arg), -EINVAL);
	}
}

static int reload(struct options *o, const char *lines)
{
	struct options next;
	int rc = options_next(o, lines, &next, error, sizeof(error));

	if (rc == 0)
		options_replace(o, &next);
	return rc;
}

static void a_reload_takes_all_or_nothing(void **state)
{
	const char *dir;
	struct options o;

	(void)state;
	options_init(&o);
	assert_int_equal(parse(&o, "--run_dir=/a b"), 0);
	assert_int_equal(parse(&o, "--hang_timeout=1s"), 0);
	dir = o.text[OPTION_run_dir];
	assert_int_equal(reload(&o, "--run_dir=/a b\n--log_level=debug\n--encrypt=yes\n"), 0);
	assert_false(options_require_encryption(&o));  /* that takes a restart */
	assert_ptr_equal(o.text[OPTION_run_dir], dir); /* others have borrowed it */
	assert_int_equal(o.number[OPTION_hang_timeout], 10000);
	assert_false(o.is_set[OPTION_hang_timeout]);
	assert_int_equal(log_level(), LOG_DEBUG);

	assert_int_equal(reload(&o, "--log_level=info\n"), -EINVAL);
	assert_non_null(strstr(error, "--run_dir changes only with a restart"));
	assert_int_equal(reload(&o, "--run_dir=/a b\n--log_level=info\n--fence_grace=x"), -EINVAL);
	assert_string_equal(o.text[OPTION_log_level], "debug");

	log_level_set(LOG_ERR); /* as ctdb setdebug */
	assert_int_equal(reload(&o, "--run_dir=/a b\n--log_level=debug\n--fence_grace=1\n"), 0);
	assert_int_equal(log_level(), LOG_ERR);
	free(o.lines);
}

static void children_get_what_is_set(void **state)
{
	struct options o;
	char **argv;

	(void)state;
	options_init(&o);
	assert_int_equal(parse(&o, "--peer-timeout=10s"), 0);
	assert_int_equal(parse(&o, "--recovery_lock=!/a b"), 0);
	argv = options_argv(&o);
	assert_string_equal(argv[1], "--recovery_lock=!/a b");
	assert_string_equal(argv[2], "--peer_timeout=10s");
	assert_null(argv[3]);
	assert_null(argv[4]);
	free(argv);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_default_is_valid),
		cmocka_unit_test(times_have_units),
		cmocka_unit_test(wrong_values_are_named),
		cmocka_unit_test(recovery_locks_have_backends),
		cmocka_unit_test(long_values_are_cut_between_characters),
		cmocka_unit_test(unknown_options_are_refused),
		cmocka_unit_test(dash_and_underscore_are_alike),
		cmocka_unit_test(tunables_are_known_names_with_numbers),
		cmocka_unit_test(a_reload_takes_all_or_nothing),
		cmocka_unit_test(children_get_what_is_set),
		cmocka_unit_test(help_names_every_option),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
