/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_env_file.c: the reader of systemd's environment files. The values are those of systemd 252 and 257. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "tools/check/env_file.h"

static const char *const name = "A";

static void test_values(void **state)
{
	static const struct {
		const char *text, *value;
	} rows[] = {
		{ "", NULL },
		{ "A=", "" },
		{ " \tA \t= \t1 2 \t\n", "1 2" },
		{ "A=1\r\nA=2\r\nAB=3\r\nBA=4\r\n", "2" },
		{ "B=1\rA=2\r", "2" },
		{ "A=1\nA\n#A=2\n ;A=3\nexport A=4\n=A=5", "1" },
		{ "A=1 # no comment", "1 # no comment" },
		{ "A=\"1 \" ' 2' 3 '4'", "1  23 '4'" },
		{ "A='1\\\n\"2'", "1\\\n\"2" },
		{ "A=\"\\\"\\\\\\$\\n1\\\n2\"", "\"\\$\\n12" },
		{ "A=1\\\n2\\3\\  ", "123 " },
		{ "A=1\\\r\n2", "1" }, /* only the CR is escaped */
		{ "A=1\\", "1" },
		{ "A=1\nB=2\\\nA=3", "1" },
		{ "A=1\nB=\"2\nA=3\n\"", "1" },
		{ "A='1\nB=2", "1\nB=2" },
		{ "\xef\xbb\xbf"
		  "A=1",
		  NULL }, /* a BOM is a part of the name */
		{ "\xef\xbb\xbf# text\nA=1", "1" },
		{ "# caf\xe9\nA=1", "1" },
		{ "# text \\\n# more\nA=1", "1" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		char *value;

		assert_null(env_file_parse(rows[i].text, strlen(rows[i].text), &name, &value, 1));
		if (value == NULL || rows[i].value == NULL ? value != rows[i].value
							   : strcmp(value, rows[i].value) != 0)
			fail_msg("row %zu: %s", i, value != NULL ? value : "(none)");
		free(value);
	}
}

static void refusal_expect(const char *text, size_t len, const char *words)
{
	char *value;
	const char *problem = env_file_parse(text, len, &name, &value, 1);

	assert_non_null(problem);
	assert_non_null(strstr(problem, words));
	assert_null(value);
}

#define REFUSAL_EXPECT(text, words) refusal_expect(text, sizeof(text) - 1, words)

static void test_refusals(void **state)
{
	(void)state;
	REFUSAL_EXPECT("A=1\n\0", "NUL");
	REFUSAL_EXPECT("A=1\nB=caf\xe9", "UTF-8");
	REFUSAL_EXPECT("A=1\n\xe9=2", "UTF-8");
	REFUSAL_EXPECT("A=1\n# text \\\nA=2", "backslash");
}

static void test_words(void **state)
{
	static const char *const words[] = { "-a", "b c", "", "d\"e f", "g" };
	char line[] = " -a\t'b c' \"\"\nd'\"'e\\ f \"g", *at = line;

	(void)state;
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		assert_string_equal(env_word_next(&at), words[i]);
	assert_null(env_word_next(&at));
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_values),
					    cmocka_unit_test(test_refusals),
					    cmocka_unit_test(test_words) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
