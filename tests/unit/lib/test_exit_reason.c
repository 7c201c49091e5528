/* SPDX-License-Identifier: GPL-3.0-or-later */
/* exit_reason: whatever an agent says fits Pacemaker, with the names in front and the cure at the end */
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

static const char *end_of(const char *text, size_t len)
{
	return text + (strlen(text) > len ? strlen(text) - len : 0);
}

/* Every reason of the daemon, alone, with a node's name, and with more than fits */
static void daemon_reasons(void **state)
{
	static const char *const details[] = { "", "fs20",
					       "fs20 says: " LONG_PATH " cannot be used" };
	char sentence[1024], text[1024], alone[1024];

	(void)state;
	for (unsigned int r = 0; r < REASON_COUNT; r++) {
		exit_reason_of((enum reason)r, reason_row(r)->text, alone, sizeof(alone));
		if (strstr(alone, "..") != NULL)
			fail_msg("%s has to be shorter: %s", reason_row(r)->name, alone);
		for (size_t i = 0; i < 3; i++) {
			(void)snprintf(sentence, sizeof(sentence), "%s%s%s", reason_row(r)->text,
				       i > 0 ? ": " : "", details[i]);
			exit_reason_of((enum reason)r, sentence, text, sizeof(text));
			if (strlen(text) > EXIT_REASON_MAX ||
			    (i > 0 && strstr(text, "fs20") == NULL))
				fail_msg("%s: %s", reason_row(r)->name, text);
			/* what to do is there whatever stands in front */
			if (strlen(sentence) > EXIT_REASON_MAX && strlen(alone) <= 80)
				assert_string_equal(end_of(text, strlen(alone)), alone);
		}
	}
}

/* Every reason of the keeper, with the longest that may follow it */
static void keeper_reasons(void **state)
{
	static const char *const row[] = {
#define REASON(id, ocf, text) text,
#include "agent/keeper/reason.def"
#undef REASON
	};
	char text[1024];

	(void)state;
	for (size_t i = 0; i < sizeof(row) / sizeof(row[0]); i++) {
		(void)snprintf(text, sizeof(text), "%s: smbd (process 4711) has %s", row[i],
			       LONG_PATH);
		exit_reason_fit(text, EXIT_REASON_MAX);
		assert_true(strlen(text) <= EXIT_REASON_MAX);
		assert_string_equal(end_of(text, 5), ".file");
		assert_memory_equal(text, row[i], strlen(row[i]) < 20 ? strlen(row[i]) : 20);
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
		cmocka_unit_test(nothing_is_cut_in_two),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
