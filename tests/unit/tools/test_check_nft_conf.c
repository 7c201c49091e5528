/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_nft_conf.c: odd and endless configurations of nftables. samba/kept-firewall compares with nft itself. */
#include "config.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>
#include "lib/fd.h"
#include "tools/check/keeping.h"
#include "tools/check/nft_conf.h"

#define SITE "table inet site {\n\tchain input {\n\t}\n}\n"
#define OURS                                                                                       \
	"table netdev cotdb_12 { # progname cotdb-forward\n\tflags owner\n\n\tchain forward {\n"   \
	"\t\tiifname \"}\" accept\n\t}\n}\n"

static char directory[] = "/tmp/cotdb-nft-XXXXXX", top[64];

static void file_write(const char *name, const char *text, size_t times)
{
	FILE *f = fopen(name, "w");

	assert_non_null(f);
	for (size_t i = 0; i < times; i++)
		assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
}

/* problem: how its text ends, or NULL */
static void expect_read(size_t n_files, const char *problem)
{
	struct nft_conf conf;

	nft_conf_read(top, directory, &conf);
	assert_int_equal(conf.n, n_files);
	assert_string_equal(conf.problem != NULL ? strrchr(conf.problem, ':') + 2 : "none",
			    problem != NULL ? problem : "none");
	nft_conf_free(&conf);
}

static void test_other_tables(void **state)
{
	static const char *const texts[] = {
		"",
		SITE,
		"table ip cotdb_1 {\n}\n",
		"table inet cotdb_ {\n}\n",
		"table inet cotdb_1a {\n}\n",
		"table inet my_cotdb_1 {\n}\n",
		"# table inet cotdb_1 {\n",
		"define a = \"table inet cotdb_1 {\"\n",
		"destroy table inet cotdb_1\ntable inet site {\n}\n",
	};

	(void)state;
	expect_read(0, NULL); /* there is no file */
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		file_write(top, texts[i], 1);
		expect_read(0, NULL);
	}
}

/* Wherever sed is offered, it has to leave exactly the site's rules */
static void test_layouts(void **state)
{
	static const struct {
		const char *text;
		bool is_as_listed;
	} cases[] = {
		{ OURS SITE, true },
		{ SITE OURS OURS, true },
		{ "table inet cotdb_1 {\r\n\tflags owner\r\n}\r\n" SITE, true },
		{ SITE "table inet cotdb_1 {\n}", true },
		{ "table inet cotdb_1 { flags owner; }\n" SITE, false },
		{ "table inet cotdb_1 {\n\t}\n" SITE, false },
		{ "table inet cotdb_1 {\nchain a {\n}\n}\n" SITE, false },
		{ "table inet cotdb_1 {\n}; " SITE, false },
		{ " " OURS SITE, false },
		{ "add " OURS SITE, false },
		{ "table inet  cotdb_1 {\n}\n", false },
		{ "table inet cotdb_1{\n}\n", false },
		{ "table inet \"cotdb_1\" {\n}\n", false },
		{ OURS "table inet cotdb_1 {\n" SITE, false },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct nft_conf conf;

		file_write(top, cases[i].text, 1);
		nft_conf_read(top, directory, &conf);
		assert_int_equal(conf.n, 1);
		assert_int_equal(conf.files[0].is_as_listed, cases[i].is_as_listed);
		nft_conf_free(&conf);
		file_write("site", SITE, 1);
		if (cases[i].is_as_listed)
			assert_int_equal(system("sed " KEEPING_SED " etc/top | cmp - site"), 0);
	}
}

static void test_cut_anywhere(void **state)
{
	static const char text[] = "include \\\n\"absent\" # a\n" OURS;
	const off_t brace = strchr(text, '{') - text;

	(void)state;
	file_write(top, text, 1);
	for (off_t len = sizeof(text) - 1; len >= 0; len--) {
		assert_int_equal(truncate(top, len), 0);
		expect_read(len > brace, NULL);
	}
}

static void test_includes(void **state)
{
	(void)state;
	file_write("saved", OURS "include \"etc/top\"\ninclude \"link\"\n", 1);
	assert_int_equal(symlink("saved", "link"), 0);
	file_write("etc/beside", OURS, 1);
	file_write(top, "include \"saved\"\r\ninclude \"beside\"\r\ninclude \"etc\"\r\n", 2);
	expect_read(2, NULL);
}

static void test_unreadable(void **state)
{
	(void)state;
	file_write("saved", OURS, 1);
	file_write(top, "include \"odd\"\ninclude \"saved\"\n", 1);
	assert_int_equal(mkfifo("odd", 0600), 0);
	expect_read(1, "not a regular file");
	assert_int_equal(unlink("odd") || symlink("/dev/zero", "odd"), 0);
	expect_read(1, "not a regular file");
	assert_int_equal(unlink("odd") || symlink("odd", "odd"), 0);
	expect_read(1, "Too many levels of symbolic links");
	assert_int_equal(unlink("odd"), 0);
	file_write("odd", "", 1);
	assert_int_equal(truncate("odd", 1), 0);
	expect_read(1, "not a text file");
	assert_int_equal(truncate("odd", FD_TEXT_MAX_BYTES + 1), 0);
	expect_read(1, "File too large");
}

static void test_limits(void **state)
{
	(void)state;
	file_write(top, "include \"absent\"\n", 100001);
	expect_read(0, "it includes too many files");

	/* Each level of this pattern multiplies its matches by ten */
	assert_int_equal(system("mkdir loop && for i in $(seq 10); do ln -s . loop/$i; done"), 0);
	file_write(top, "include \"loop/*/*/*/*/*/*/*/*/*/*/*/*/absent\"\n", 1);
	expect_read(0, "it includes too many files");

	assert_int_equal(system("mkdir many && cd many && seq 4096 | xargs touch"), 0);
	file_write(top, "include \"many/*\"\n", 1);
	expect_read(0, "it includes too many files");
}

/* Seeded. Wherever sed is offered for such a mixture, it has to leave none of our tables. */
static void test_mixtures(void **state)
{
	static const char *const parts[] = { (OURS), SITE, "table", " inet ",	      "cotdb_7",
					     " {",   "}",  "\n",    "\r\n",	      "\"",
					     "#",    "\\", ";",	    "include \"top\"" };
	unsigned int seed = 1, n_cured = 0;
	char command[200];

	(void)state;
	(void)snprintf(command, sizeof(command), "sed -i %s %s", KEEPING_SED, top);
	for (int round = 0; round < 1000; round++) {
		char text[2000], *end = text;
		struct nft_conf conf;

		for (int i = 0; i < 8; i++)
			end = stpcpy(
			    end, parts[(size_t)rand_r(&seed) % (sizeof(parts) / sizeof(parts[0]))]);
		file_write(top, text, 1);
		nft_conf_read(top, directory, &conf);
		if (conf.n > 0 && conf.files[0].is_as_listed) {
			assert_int_equal(system(command), 0);
			expect_read(0, NULL);
			n_cured++;
		}
		nft_conf_free(&conf);
	}
	assert_true(n_cured > 0);
}

static int scratch_make(void **state)
{
	(void)state;
	if (mkdtemp(directory) == NULL || chdir(directory) != 0)
		return -1;
	(void)snprintf(top, sizeof(top), "%s/etc/top", directory);
	return mkdir("etc", 0755);
}

static int scratch_remove(void **state)
{
	char command[128];

	(void)state;
	(void)snprintf(command, sizeof(command), "rm -r %s", directory);
	return chdir("/") || system(command);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_other_tables), cmocka_unit_test(test_layouts),
		cmocka_unit_test(test_cut_anywhere), cmocka_unit_test(test_includes),
		cmocka_unit_test(test_unreadable),   cmocka_unit_test(test_limits),
		cmocka_unit_test(test_mixtures),
	};

	return cmocka_run_group_tests(tests, scratch_make, scratch_remove);
}
