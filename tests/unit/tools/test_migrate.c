/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_migrate.c: what `cotdb migrate` reads from files, and that whatever is in them stays text: in the words of a
 * shell, and in the script that is written.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "tools/common/clean.h"
#include "tools/common/saved_text.h"
#include "tools/migrate/migrate.h"
#include "tools/cotdb/db/migrate_copies.h"
#include "tests/unit/host_order.h"

typedef void parse(struct migrate_config *c, const char *file, char *text);

static void read_text(struct migrate_config *c, parse *p, const char *text)
{
	char *copy = strdup(text);

	assert_non_null(copy);
	assert_null(saved_text_convert(copy, strlen(copy)));
	p(c, "file", copy);
	free(copy);
}

static const char *value_of(const struct migrate_config *c, const char *name, unsigned int line)
{
	for (size_t i = 0; i < c->items; i++)
		if (strcmp(c->item[i].name, name) == 0 && c->item[i].line == line)
			return c->item[i].value;
	return "(none)";
}

static void test_text(void **state)
{
	char mark[] = "\xEF\xBB\xBF#\r\nb\rc", zero[] = "a\0b", odd[] = "\xFF\xFEx\0y",
	     utf16[] = "\xFF\xFEx\0\r\0\n\0\xE4\0y", /* the last zero is the array's own */
	    big[] = "\xFE\xFF\0x\0y", wide[] = "\xFE\xFF\x30\x42";

	(void)state;
	assert_null(saved_text_convert(mark, sizeof(mark) - 1));
	assert_string_equal(mark, "#\nb\nc");
	assert_null(saved_text_convert(utf16, sizeof(utf16)));
	assert_string_equal(utf16, "x\n\303\244y");
	assert_null(saved_text_convert(big, sizeof(big) - 1));
	assert_string_equal(big, "xy");
	assert_non_null(strstr(saved_text_convert(wide, sizeof(wide) - 1), "UTF-16"));
	assert_non_null(strstr(saved_text_convert(odd, sizeof(odd) - 1), "UTF-16"));
	assert_non_null(saved_text_convert(zero, sizeof(zero) - 1));
}

static void test_conf(void **state)
{
	struct migrate_config c = { .items = 0 };

	(void)state;
	read_text(&c, migrate_parse_conf,
		  "; old\n[Cluster]\ncluster   lock = \\\n  /a b\nodd line\n[legacy]\nx='y "
		  "z'\n[\nlast=");
	assert_string_equal(value_of(&c, "Cluster/cluster lock", 4), "/a b");
	assert_string_equal(value_of(&c, "", 5), "odd line");
	assert_string_equal(value_of(&c, "legacy/x", 7), "y z");
	assert_string_equal(value_of(&c, "legacy/last", 9), "");
	assert_int_equal(c.problems, 1);
	assert_non_null(strstr(c.problem[0], "file:8: "));
	assert_string_equal(migrate_find(&c, MIGRATE_LOCK)->value, "/a b");
	migrate_config_free(&c);
}

static void test_shell(void **state)
{
	struct migrate_config c = { .items = 0 };

	(void)state;
	read_text(&c, migrate_parse_shell,
		  "A=1 B='x y'; export C=\"$A-${B}\\\"\" # no\n"
		  "D=$UNKNOWN E=a\\ b\nF=$(echo \"a b\" (c)) G=`date +%s`\nH=\"two\nlines\"\nif x; "
		  "then\nI=$CTDB_BASE/n\n"
		  "CTDB_SET_MonitorInterval=7");
	assert_string_equal(value_of(&c, "B", 1), "x y");
	assert_string_equal(value_of(&c, "C", 1), "1-x y\"");
	assert_string_equal(value_of(&c, "D", 2), "$UNKNOWN");
	assert_string_equal(value_of(&c, "E", 2), "a b");
	assert_string_equal(value_of(&c, "F", 3), "$(echo \"a b\" (c))");
	assert_string_equal(value_of(&c, "G", 3), "`date +%s`");
	assert_string_equal(value_of(&c, "H", 4), "two\nlines");
	assert_string_equal(value_of(&c, "", 6), "if x; then");
	assert_string_equal(value_of(&c, "I", 7), "/etc/ctdb/n");
	assert_string_equal(migrate_find(&c, MIGRATE_INTERVAL)->value, "7");
	for (size_t i = 0; i < c.items; i++)
		assert_int_equal(c.item[i].is_open,
				 c.item[i].name[0] >= 'D' && c.item[i].name[0] != 'E' &&
				     c.item[i].name[0] <= 'G' && c.item[i].name[1] == '\0');
	assert_int_equal(c.problems, 0);
	read_text(&c, migrate_parse_shell, "J=${CTDB_BASE}/n\nK=${CTDB_BASE:-/x}/n");
	assert_string_equal(value_of(&c, "J", 1), "/etc/ctdb/n");
	assert_string_equal(value_of(&c, "K", 2), "${CTDB_BASE:-/x}/n");
	assert_true(c.item[c.items - 1].is_open);
	read_text(&c, migrate_parse_shell, "A=1\nB=\"open");
	assert_non_null(strstr(c.problem[0], "file:2: "));
	migrate_config_free(&c);
}

/* Each line doubles the value */
static void test_shell_doubles(void **state)
{
	struct migrate_config c = { .items = 0 };
	char text[512] = "A=x\n";

	(void)state;
	for (int i = 0; i < 35; i++)
		strcat(text, "A=$A$A\n");
	read_text(&c, migrate_parse_shell, text);
	assert_int_equal(c.problems, 1);
	assert_non_null(strstr(c.problem[0], "file:21: "));
	migrate_config_free(&c);
}

/* The processor time for a file of that many variables */
static clock_t variables_cost(int count)
{
	struct migrate_config c = { .items = 0 };
	clock_t begin = clock();
	char *text = NULL;
	size_t size;
	FILE *to = open_memstream(&text, &size);

	assert_non_null(to);
	for (int i = 0; i < count; i++)
		fprintf(to, "A%d=$B\n", i);
	fputs("C=$A0\n", to);
	assert_int_equal(fclose(to), 0);
	read_text(&c, migrate_parse_shell, text);
	free(text);
	assert_int_equal(c.items, count + 1);
	assert_string_equal(c.item[count].value, "$B");
	migrate_config_free(&c);
	return clock() - begin;
}

/* The same for a file of that many addresses */
static clock_t addresses_cost(int count)
{
	struct migrate_config c = { .items = 0 };
	clock_t begin = clock();
	char *text = NULL;
	size_t size;
	FILE *to = open_memstream(&text, &size);

	assert_non_null(to);
	for (int i = 0; i < count; i++)
		fprintf(to, "10.0.%d.%d/8 x\n", i / 250, i % 250);
	assert_int_equal(fclose(to), 0);
	read_text(&c, migrate_parse_addresses, text);
	free(text);
	assert_int_equal(c.addresses, count);
	migrate_config_free(&c);
	return clock() - begin;
}

/* One long file costs about as much as many short ones with the same number of lines. If each line were compared with
 * all before it, it would cost up to PARTS times as much. */
static void test_many_names(void **state)
{
	enum { LINES = 60000, PARTS = 100, RATIO_MAX = 5 };
	clock_t variables = 0, addresses = 0;

	(void)state;
	for (int i = 0; i < PARTS; i++) {
		variables += variables_cost(LINES / PARTS);
		addresses += addresses_cost(LINES / PARTS);
	}
	assert_in_range(variables_cost(LINES), 0, RATIO_MAX * variables);
	assert_in_range(addresses_cost(LINES), 0, RATIO_MAX * addresses);
}

static void test_addresses(void **state)
{
	struct migrate_config c = { .items = 0 };

	(void)state;
	read_text(&c, migrate_parse_addresses,
		  "# x\n 192.0.2.1/24\teth0,eth1 # y\n2001:db8::1/64\n");
	assert_int_equal(c.problems, 0);
	assert_int_equal(c.addresses, 2);
	assert_string_equal(c.address[0].nic, "eth0");
	assert_true(c.address[0].has_more);
	assert_int_equal(c.address[1].bits, 64);
	assert_string_equal(c.address[1].nic, "");
	read_text(&c, migrate_parse_addresses,
		  "192.0.2.2/24 an-interface-with-a-long-name\n192.0.2.3/0 x\n/24 x\n");
	assert_int_equal(c.problems, 3);
	read_text(&c, migrate_parse_nodes, "192.0.2.1\n\n# 192.0.2.2\n2001:db8::3  \n");
	assert_int_equal(c.nodes, 3);
	assert_true(c.node[1].is_commented);
	assert_int_equal(c.node[2].number, 2);
	migrate_config_free(&c);
}

/* ---- text stays text ---- */

static uint32_t seed = 1;

static uint32_t number_below(uint32_t n)
{
	seed = seed * 1103515245U + 12345U;
	return (seed >> 16) % n;
}

/* Much of what a shell, crmsh or a file's format could take for its own */
static void text_make(char *text, size_t size, bool has_lines)
{
	static const char *const part[] = { "'",
					    "\"",
					    "\\",
					    "$",
					    "`",
					    "$(id)",
					    "#",
					    ";",
					    "&&",
					    "|",
					    "*",
					    "~",
					    "!",
					    "(",
					    ")",
					    " ",
					    "=",
					    "END",
					    "[",
					    "]",
					    "%s",
					    "-",
					    "\t",
					    "x",
					    "a/b",
					    "{}",
					    "<",
					    "\303\274",
					    ",",
					    "1",
					    "\302\205",
					    "\342\200\250",
					    "\342\200\256",
					    "\n",
					    "\n",
					    "\n" };
	size_t n = sizeof(part) / sizeof(part[0]) - (has_lines ? 0 : 3);

	*text = '\0';
	for (uint32_t left = number_below(12 + has_lines * 80U); left > 0; left--) {
		const char *p = part[number_below((uint32_t)n)];

		if (strlen(text) + strlen(p) + 1 < size)
			strcat(text, p);
	}
}

/* A shell gives back each word as it was */
static void test_quote(void **state)
{
	enum { WORDS = 300 };
	static char word[WORDS][64], back[64];
	char path[] = "/tmp/cotdb-test-migrate-XXXXXX", command[64];
	int fd = mkstemp(path);
	FILE *script = fdopen(fd, "w"), *out;

	(void)state;
	assert_non_null(script);
	for (size_t i = 0; i < WORDS; i++) {
		char *quoted;

		text_make(word[i], sizeof(word[i]), false);
		quoted = migrate_quote(word[i]);
		fprintf(script, "printf '%%s\\n' %s\n", quoted);
		free(quoted);
	}
	assert_int_equal(fclose(script), 0);
	(void)snprintf(command, sizeof(command), "sh %s", path);
	out = popen(command, "r");
	assert_non_null(out);
	for (size_t i = 0; i < WORDS; i++) {
		assert_non_null(fgets(back, sizeof(back), out));
		back[strcspn(back, "\n")] = '\0';
		assert_string_equal(back, word[i]);
	}
	assert_int_equal(pclose(out), 0);
	assert_int_equal(remove(path), 0);
}

static bool line_is_expected(const char *line)
{
	static const char *const begins[] = {
		"#", "set -eu", "primitive ", "clone ", "order ", "colocation ", "location ",
		"property ", "    params ", "    op ", "    meta ", "END",
		"grep -v '^ *#' <<'END' | crm configure load update -",
		/* and of pcs, where parameters have a line of their own */
		"pcs -f \"$cib\" resource ", "pcs -f \"$cib\" constraint ",
		"pcs -f \"$cib\" property ", "pcs cluster cib", "    pcs -f \"$cib\" constraint ",
		"cib=$(mktemp) && trap ", "cp \"$cib\" ", "    'smbd-p_smbd eq 1' ",
		"    smbd-p_smbd eq 1", "    'smbd-p_smbd ne 1' ", "    smbd-p_smbd ne 1",
		"    setoptions symmetrical=false ", "    'cotdb-link-p_ip", "    cotdb-link-p_ip",
		"    recovery_lock=", "    'recovery_lock=", "    nic=", "    'nic=",
		"    winbindd=true"
	};

	if (*line == '\0')
		return true;
	for (size_t i = 0, n; line[i] != '\0'; i += n) { /* nor does it look like something else */
		n = clean_character((const uint8_t *)line + i, strlen(line + i));
		if (n == 0)
			return false;
	}
	for (size_t i = 0; i < sizeof(begins) / sizeof(begins[0]); i++)
		if (strncmp(line, begins[i], strlen(begins[i])) == 0)
			return strcmp(begins[i], "END") != 0 || strcmp(line, "END") == 0;
	return false;
}

/* Files with anything in them: an answer, and nothing of them is a command */
static void test_any(void **state)
{
	struct migrate_spec spec = { .directory = "/etc/ctdb" };
	static const char *const begin[] = { "[cluster]\ncluster lock = /x",
					     "CTDB_RECOVERY_LOCK=/x", "MonitorInterval=5",
					     "192.0.2.1", "192.0.2.1/24 eth0" };
	static parse *const parser[] = { migrate_parse_conf, migrate_parse_shell,
					 migrate_parse_tunables, migrate_parse_nodes,
					 migrate_parse_addresses };
	unsigned int written = 0;

	(void)state;
	for (int turn = 0; turn < 4000; turn++) {
		struct migrate_config c = { .items = 0 };
		char text[600], *out = NULL, *line, *rest;
		unsigned int ends = 0;
		size_t size;
		FILE *to;

		for (size_t i = 0; i < sizeof(parser) / sizeof(parser[0]); i++) {
			size_t len = number_below(4) > 0 ? strlen(begin[i]) : 0;

			memcpy(text, begin[i], len);
			text_make(text + len, sizeof(text) - len, number_below(2) > 0);
			read_text(&c, parser[i], text);
		}
		to = open_memstream(&out, &size);
		assert_non_null(to);
		spec.output = turn % 2 == 0 ? LAYOUT_CRM : LAYOUT_PCS;
		migrate_write(&c, &spec, to);
		assert_int_equal(fclose(to), 0);
		written += c.problems == 0;
		rest = out;
		while ((line = strsep(&rest, "\n")) != NULL) {
			ends += strcmp(line, "END") == 0;
			if (!line_is_expected(line))
				fail_msg("turn %d: '%s'", turn, line);
		}
		assert_int_equal(ends, spec.output == LAYOUT_CRM);
		free(out);
		migrate_config_free(&c);
	}
	assert_in_range(written, 1, 3999);
}

/* ---- which copy of a database ---- */

static void test_newer(void **state)
{
	static const struct content old = { .seqnum = 7, .newest_rsn = 90 },
				    new = { .seqnum = 8, .newest_rsn = 2 },
				    same = { .seqnum = 8, .newest_rsn = 3 };

	(void)state;
	assert_true(migrate_copy_is_newer(&new, &old));
	assert_false(migrate_copy_is_newer(&old, &new));
	assert_true(migrate_copy_is_newer(&same, &new));
	assert_false(migrate_copy_is_newer(&new, &new));
}

/* In a directory of its own, which is the current one meanwhile */
static char directory[] = "/tmp/cotdb-test-migrate-XXXXXX", *before;

static int directory_enter(void **state)
{
	(void)state;
	memcpy(directory + sizeof(directory) - 7, "XXXXXX", 6);
	before = getcwd(NULL, 0);
	return before == NULL || mkdtemp(directory) == NULL ? -1 : chdir(directory);
}

static int directory_leave(void **state)
{
	int rc = chdir(before);

	(void)state;
	free(before);
	return rc != 0 ? rc : rmdir(directory);
}

static void file_make(const char *path, const void *p, size_t len)
{
	FILE *file = fopen(path, "w");

	assert_non_null(file);
	assert_int_equal(fwrite(p, 1, len, file), len);
	assert_int_equal(fclose(file), 0);
}

/* Wherever it is looked for later, a file in the current directory is that one */
static void test_copy_here(void **state)
{
	struct migrate_copies c = { .n = 0 };

	(void)state;
	file_make("passdb.tdb.0", "", 0);
	assert_int_equal(migrate_copies_add(&c, "passdb.tdb.0"), 0);
	assert_int_equal(remove("passdb.tdb.0"), 0);
	assert_int_equal(c.n, 1);
	assert_string_equal(c.copy[0].path, "./passdb.tdb.0");
	assert_string_equal(c.copy[0].database, "passdb.tdb");
	migrate_copies_free(&c);
}

/* `ctdb backupdb passdb.tdb fs1-passdb.tdb.1` is of passdb.tdb */
static void test_copy_backup(void **state)
{
	static const char backup[104] = { [LOW_U64] = 3, [40] = 'p', 'a', 's', 's', 'd',
					  'b',		 '.',	     't', 'd', 'b' };
	struct migrate_copies c = { .n = 0 };

	(void)state;
	file_make("fs1-passdb.tdb.1", backup, sizeof(backup));
	assert_int_equal(migrate_copies_add(&c, "."), 0);
	assert_int_equal(remove("fs1-passdb.tdb.1"), 0);
	assert_int_equal(c.n, 1);
	assert_string_equal(c.copy[0].database, "passdb.tdb");
	migrate_copies_free(&c);
}

/* A link that leads nowhere does not keep the rest; if it has a database's name, that one cannot be read later */
static void test_copy_link(void **state)
{
	struct migrate_copies c = { .n = 0 };

	(void)state;
	assert_int_equal(symlink("/nonexistent", "notes"), 0);
	assert_int_equal(symlink("/nonexistent", "passdb.tdb.1"), 0);
	assert_int_equal(migrate_copies_add(&c, "."), 0);
	assert_int_equal(remove("notes"), 0);
	assert_int_equal(remove("passdb.tdb.1"), 0);
	assert_int_equal(c.n, 1);
	assert_string_equal(c.copy[0].database, "passdb.tdb");
	assert_int_equal(c.skipped_n, 1);
	migrate_copies_free(&c);
}

/* ctdbd before 4.9 had its volatile databases directly in /var/lib/ctdb */
static void test_copy_volatile(void **state)
{
	struct migrate_copies c = { .n = 0 };

	(void)state;
	assert_int_equal(mkdir("persistent", 0700), 0);
	file_make("persistent/passdb.tdb.0", "", 0);
	file_make("locking.tdb.0", "", 0);
	assert_int_equal(migrate_copies_add(&c, "."), 0);
	assert_int_equal(migrate_copies_add(&c, "locking.tdb.0"), 0);
	assert_int_equal(remove("persistent/passdb.tdb.0"), 0);
	assert_int_equal(remove("persistent"), 0);
	assert_int_equal(remove("locking.tdb.0"), 0);
	assert_int_equal(c.n, 1);
	assert_string_equal(c.copy[0].database, "passdb.tdb");
	assert_int_equal(c.skipped_n, 2);
	assert_non_null(strstr(c.skipped[0], "volatile"));
	migrate_copies_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_text),
		cmocka_unit_test(test_conf),
		cmocka_unit_test(test_shell),
		cmocka_unit_test(test_shell_doubles),
		cmocka_unit_test(test_many_names),
		cmocka_unit_test(test_addresses),
		cmocka_unit_test(test_quote),
		cmocka_unit_test(test_any),
		cmocka_unit_test(test_newer),
		cmocka_unit_test_setup_teardown(test_copy_here, directory_enter, directory_leave),
		cmocka_unit_test_setup_teardown(test_copy_backup, directory_enter, directory_leave),
		cmocka_unit_test_setup_teardown(test_copy_link, directory_enter, directory_leave),
		cmocka_unit_test_setup_teardown(test_copy_volatile, directory_enter,
						directory_leave),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
