/* SPDX-License-Identifier: GPL-3.0-or-later */
/* exit_reason: whatever an agent says fits Pacemaker, and no sentence is cut in the middle */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>
#include "lib/exit_reason.h"

#define LONG_PATH                                                                                  \
	"/srv/clusterfs/volumes/production/filesystems/of-the-cluster/locks/for-samba/"            \
	"recovery-lock-of-cotdb.file"

/* Details as the core writes them, and some that are longer than any reason may be */
static const char *const details[] = {
	"",
	"fs20",
	"missing: fs20 (off); the cluster is not new, see cotdb accept-loss",
	"missing: fs20 (off), fs21 (standby); newer data may be there, see cotdb accept-loss",
	"missing: fs20 (off); 2 of 3 nodes take part; requests=12 last_error=No route to host",
	("missing: fs20 (off), fs21 (off), fs22 (off), fs23 (off), fs24 (off), fs25 (off), fs26 "
	 "(off), fs27 (off)"),
	("fs20 says: " LONG_PATH " cannot be used"),
};
#define DETAILS_N (sizeof(details) / sizeof(details[0]))

static const char *const keeper_rows[] = {
#define REASON(id, ocf, text) text,
#include "agent/keeper/reason.def"
#undef REASON
};

/* It fits, and has dots only in place of the path's middle, or behind a whole word */
static void whole_expect(const char *text, size_t max)
{
	char copy[1024], *rest = NULL;

	if (strlen(text) > max)
		fail_msg("too long: %s", text);
	(void)snprintf(copy, sizeof(copy), "%s", text);
	for (char *word = strtok_r(copy, " ", &rest); word != NULL;
	     word = strtok_r(NULL, " ", &rest))
		if (strstr(word, "..") != NULL && word[0] != '/' && strcmp(word, "...") != 0 &&
		    strcmp(word, "...:") != 0)
			fail_msg("cut in the middle: %s", text);
}

/* Every reason of the daemon, as the agents of cotdbd and of smbd report it */
static void daemon_reasons(void **state)
{
	static const size_t limits[] = { EXIT_REASON_MAX, EXIT_REASON_OF_WAIT };
	char sentence[1024], text[EXIT_REASON_MAX + 1], longer[1024];

	(void)state;
	for (unsigned int r = 0; r < REASON_COUNT; r++) {
		const char *whole = reason_row(r)->text, *brief = whole;

#define SHORT(id, text) brief = r == REASON_##id ? text : brief;
#include "lib/exit_reason.def"
#undef SHORT
		if (strlen(brief) > 80)
			fail_msg("%s needs a row in exit_reason.def", reason_row(r)->name);
		for (size_t i = 0; i < 2 * DETAILS_N; i++) {
			const char *detail = details[i / 2];

			(void)snprintf(sentence, sizeof(sentence), "%s%s%s", whole,
				       detail[0] != '\0' ? ": " : "", detail);
			exit_reason_of((enum reason)r, sentence, text, limits[i % 2] + 1);
			whole_expect(text, limits[i % 2]);
			if ((strstr(text, whole) == NULL && strstr(text, brief) == NULL) ||
			    (detail[0] != '\0' && strstr(text, "fs20") == NULL))
				fail_msg("%s: %s", reason_row(r)->name, text);

			(void)snprintf(longer, sizeof(longer),
				       "Samba is waiting for the cluster: %s", text);
			exit_reason_fit(longer, EXIT_REASON_MAX);
			whole_expect(longer, EXIT_REASON_MAX);
		}
	}
}

static void keeper_reasons(void **state)
{
	char text[1024];

	(void)state;
	for (size_t r = 0; r < sizeof(keeper_rows) / sizeof(keeper_rows[0]); r++)
		for (size_t i = 1; i < DETAILS_N; i++) {
			(void)snprintf(text, sizeof(text), "%s: %s", keeper_rows[r], details[i]);
			exit_reason_fit(text, EXIT_REASON_MAX);
			whole_expect(text, EXIT_REASON_MAX);
			assert_memory_equal(text, keeper_rows[r], strlen(keeper_rows[r]));
			assert_non_null(strstr(text, "fs20"));
		}
}

static void what_gives_way(void **state)
{
	static const char *const cases[][2] = {
		{ "no directory " LONG_PATH "; mount it",
		  "no directory /srv/clu..ock-of-cotdb.file; mount it" },
		{ "the first clause; the second clause; and the third one, which is too long",
		  "the first clause; the second clause" },
		{ "a sentence of many short words that has no semicolon in it",
		  "a sentence of many short words that has no ..." },
	};
	char text[512];

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		(void)snprintf(text, sizeof(text), "%s", cases[i][0]);
		exit_reason_fit(text, 50);
		assert_string_equal(text, cases[i][1]);
		for (size_t max = 0; max < strlen(cases[i][0]); max++) {
			(void)snprintf(text, sizeof(text), "%s", cases[i][0]);
			exit_reason_fit(text, max);
			whole_expect(text, max);
		}
	}
}

static void nothing_is_cut_in_two(void **state)
{
	char text[512], word[300];

	(void)state;
	for (size_t shift = 0; shift < 8; shift++) {
		size_t len = shift;

		memset(word, 'x', shift);
		while (len + 3 < sizeof(word)) {
			memcpy(word + len, "\xe2\x82\xac", 3);
			len += 3;
		}
		word[len] = '\0';
		(void)snprintf(text, sizeof(text), "config: %s", word);
		exit_reason_fit(text, EXIT_REASON_MAX);
		assert_true(strlen(text) <= EXIT_REASON_MAX && strlen(text) > EXIT_REASON_MAX - 8);
		for (const char *p = strchr(text, ' ') + 1 + shift; *p != '\0';) {
			size_t step = strncmp(p, "..", 2) == 0 ? 2 : 3;

			if (step == 3)
				assert_memory_equal(p, "\xe2\x82\xac", 3);
			p += step;
		}
	}
	(void)snprintf(text, sizeof(text), "%s", "config: short");
	exit_reason_fit(text, EXIT_REASON_MAX);
	assert_string_equal(text, "config: short");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(daemon_reasons),
		cmocka_unit_test(keeper_reasons),
		cmocka_unit_test(what_gives_way),
		cmocka_unit_test(nothing_is_cut_in_two),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
