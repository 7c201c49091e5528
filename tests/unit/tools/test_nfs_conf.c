/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_nfs_conf.c: what the reader of the NFS exports refuses, prints and notes. sites/nfs-exports asks real Ganeshas. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include <cmocka.h>
#include "tools/common/text_list.h"
#include "tools/nfs_conf/judge.h"

#define COUNT(array)	(sizeof(array) / sizeof((array)[0]))
#define MODULE		" FSAL { Name = VFS; } }\n"
#define EXPORT(more)	"EXPORT { Export_Id = 1; Path = /a; Pseudo = /a;\n" more MODULE
#define SECOND(more)	"EXPORT { Path = /b; " more MODULE
#define DEFAULTS(inner) "EXPORT_DEFAULTS { " inner " }\n"
#define TWINS		EXPORT("") SECOND("Pseudo = /b; Export_Id = 1;")

struct row {
	unsigned int version;
	const char *text, *expected;
};

static void row_check(const struct row *row, const char *found)
{
	if (row->expected[0] == '\0' ? found[0] != '\0' : strstr(found, row->expected) == NULL)
		fail_msg("%s\ngives '%s', without '%s'", row->text, found, row->expected);
}

static char *render(struct nfs_conf *c, const char *text, unsigned int version)
{
	nfs_conf_parse(c, text, strlen(text), version);
	return nfs_conf_render(c, "192.0.2.1", "/records");
}

static void test_refusals(void **state)
{
	static const struct row rows[] = {
		{ 4, EXPORT("CLIENT { Clients = *; Access_Type = RO }"),
		  "semicolon is missing (line 2 " },
		{ 4, EXPORT("") ";" SECOND("Export_Id = 2;"),
		  "no semicolon may follow a block (line 3 " },
		{ 4, "\nEXPORT { Path = /a;", "a block is not closed (line 2 " },
		{ 4, "EXPORT { Path = \"/a; }", "a quote is not closed" },
		{ 4, "# mine\n/srv 192.0.2.0/24(rw,sync)\n", "the kernel's /etc/exports" },
		{ 4, "%include \"more\"\n", "%include" },
		{ 6, EXPORT("%include \"more\"\n"), "%include" },
		{ 6, "A { B = \"b\"; } %url rados://a/b\n", "%url" },
		{ 6, EXPORT("\xC2\xA0"), "not ASCII" },
		{ 4, "EXPORT { FSAL { Name = NULL; FSAL { name = \"gluster\"; } } }", "GLUSTER" },
		{ 4, "NFS_CORE_PARAM { Protocols = 3; }", "Protocols excludes NFS 4" },
		{ 6, "NFSv4 { Minor_Versions = 0; }", "Minor_Versions excludes" },
		{ 4, DEFAULTS("SecType = krb5p; PrivilegedPort = 1;"),
		  "PrivilegedPort is invalid" },
		{ 6, DEFAULTS("Squash = All; Squash = All;"), "Squash is invalid or repeated" },
		{ 6, EXPORT("Delegations = R; Delegations = R;"), "Delegations is set twice" },
		{ 4, EXPORT("Delegations = R; Delegations = R;"), "" },
		{ 6, DEFAULTS("CLIENT { Clients = a; Anonymous_Gid = b; }"), "CLIENT is invalid" },
		{ 4, "", "" },
		{ 4, "\xEF\xBB\xBF" EXPORT("# 100 % \xC3\xA4 {\r\n Tag = \"%;}\";\r\n"), "" },
		{ 4, EXPORT("") ";\n", "" },
		{ 4, TWINS, "" },
		{ 16, EXPORT("New = a:b+c; Access_Type = Append; LATER { A = 1; }"), "" },
	};

	(void)state;
	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		struct nfs_conf c;
		char *text = render(&c, row->text, row->version);

		row_check(row, c.refusal);
		assert_int_equal(text != NULL, row->expected[0] == '\0');
		free(text);
		nfs_conf_free(&c);
	}
}

static void test_limits(void **state)
{
	char *text = calloc(NFS_CONF_MAX_BYTES + 2, 1);
	struct nfs_conf c;

	(void)state;
	nfs_conf_parse(&c,
		       "\xFF\xFE"
		       "E\0X\0",
		       6, 4);
	assert_non_null(strstr(c.refusal, "UTF-16"));
	for (size_t i = 0; i < 100000; i++)
		memcpy(text + 2 * i, "a{", 2);
	assert_null(render(&c, text, 4));
	assert_non_null(strstr(c.refusal, "nested too deeply"));
	nfs_conf_free(&c);
	assert_null(render(&c, memset(text, ' ', NFS_CONF_MAX_BYTES + 1), 4));
	assert_non_null(strstr(c.refusal, "larger than 16 MiB"));
	free(text);
}

static void test_rendering(void **state)
{
	static const struct row rows[] = {
		{ 4, EXPORT("Attr_Expiration_Time = 60; Delegations = RW;"),
		  "Pseudo = /a; \nFSAL { Name = VFS; } Attr_Expiration_Time = 0; }" },
		{ 4, DEFAULTS("SecType = krb5p; Squash = All;") EXPORT("Squash = None;"),
		  "VFS; } SecType = krb5p; Attr_Expiration_Time = 0; }" },
		{ 6, DEFAULTS("CLIENT { Clients = a; Access_Type = RO; }") EXPORT(""),
		  "VFS; } CLIENT {Clients = a; Access_Type = RO; } CLIENT { Clients = *; } Attr" },
		{ 4, "CacheInode { Dir_Chunk = 9; NParts = 1; }",
		  "MDCACHE { NParts = 1; Dir_Chunk = 0; }" },
		{ 6, DEFAULTS("Squash = All;") EXPORT("Squash = ;"),
		  "/a; \nFSAL { Name = VFS; } Squash = All_Squash; " },
		{ 15, DEFAULTS("Protocols = 3; CLIENT { Clients = a; Protocols = 4; }") EXPORT(""),
		  "VFS; } Protocols = 3; CLIENT { Clients = *; } Attr" },
		{ 15, DEFAULTS("Protocols = 3, 4;"), "EXPORT_DEFAULTS { Protocols = 4; " },
		{ 4, DEFAULTS("Access_Type = RO; Access_Type = MDONLY;") EXPORT(""),
		  "Access_Type = RO; Access_Type = MDONLY; " },
		{ 4, "MDCACHE { NParts = 1; } MDCACHE { NParts = 2; }",
		  "NParts = 2; Dir_Chunk = 0;" },
		{ 6, "MDCACHE { NParts = 1; } MDCACHE { NParts = 2; }",
		  "NParts = 1; Dir_Chunk = 0;" },
		{ 4, "NFSv4 { Minor_Versions = 0, 1; }", "Minor_Versions = 1; " },
		{ 4, "", "Minor_Versions = 1, 2; " },
		{ 4, TWINS "EXPORT { Export_Id = 0x10; FSAL { Name = Ceph; } }",
		  "\n#cotdb end of file\n#cotdb export 1\n#cotdb export 16\n#cotdb module ceph\n" },
	};

	(void)state;
	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		struct nfs_conf c;
		char *text = render(&c, row->text, row->version);

		assert_non_null(text);
		row_check(row, text);
		free(text);
		nfs_conf_free(&c);
	}
}

static void note_print(void *out, enum nfs_note note, unsigned int line, const char *text)
{
	static const char *const names[] = { "error", "ignored", "setting" };

	fprintf(out, "%s %u: %s\n", names[note], line, text);
}

static void test_notes(void **state)
{
	static const struct row rows[] = {
		{ 4, EXPORT("Access_Type = RW Squash = All;"), "error 2: syntax error" },
		{ 4, EXPORT("Access_Type = ReadWrite;"), "error 2: Access_Type has a value" },
		{ 4, EXPORT("CLIENT { Clients = 192.0.2.0/33; }"),
		  "error 2: the client 192.0.2.0/33" },
		{ 4, EXPORT("CLIENT { Access_Type = RW; }"),
		  "error 2: this CLIENT has no Clients" },
		{ 4, EXPORT("") SECOND("Export_Id = 2;"), "error 3: this EXPORT has no Pseudo" },
		{ 4, EXPORT("") SECOND("Pseudo = /b;"),
		  "error 3: this EXPORT has no valid Export_Id" },
		{ 4, TWINS, "error 3: this EXPORT has the same Export_Id as the one in line 1" },
		{ 4, EXPORT("") SECOND("Export_Id = 2; Pseudo = /a/;"),
		  "error 3: this EXPORT has the same Pseudo" },
		{ 6, EXPORT("Squash = All; Squash = All;"), "error 2: Squash is set twice" },
		{ 4, EXPORT("Sec_Type = krb5p;"), "ignored 2: Ganesha 4 does not know Sec_Type" },
		{ 6, DEFAULTS("") DEFAULTS("SecType = krb5p;"),
		  "ignored 2: Ganesha 6 ignores this" },
		{ 16, EXPORT("New = 1;"), "setting 2: New in EXPORT is not checked" },
		{ 4, EXPORT("Attr_Expiration_Time = 60;"),
		  "setting 2: Attr_Expiration_Time is overridden with 0" },
		{ 4, "NFSv4 { Minor_Versions = 0, 1, 2; }", "that closes access for NFS 4.0" },
		{ 6, DEFAULTS("SecType = sys;"), "cotdb 0.6.0 ignored it; that closes access" },
		{ 6, DEFAULTS("Squash = None;"),
		  "cotdb 0.6.0 ignored it; that opens access for root" },
		{ 6, DEFAULTS("Access_Type = RO;"), "cotdb 0.6.0 ignored it; that opens access" },
		{ 6,
		  "EXPORT { Export_Id = 1; Path = /a; Pseudo = /a; FSAL { Name = VFS; Name = VFS; "
		  "} }",
		  "more than one Name" },
		{ 4, DEFAULTS("SecType = sys;"), "" },
		{ 6, DEFAULTS("Squash = root_squash; Attr_Expiration_Time = 0;"), "" },
		{ 15,
		  EXPORT("SecType = sys; CLIENT { Clients = 2001:db8::1/128, *.a; Access_Type = "
			 "RW; }"),
		  "" },
	};

	(void)state;
	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		char notes[4096] = "";
		FILE *out = fmemopen(notes, sizeof(notes), "w");
		struct nfs_exports exports;
		struct nfs_conf c;

		free(render(&c, row->text, row->version));
		assert_string_equal(c.refusal, "");
		exports = nfs_exports_list(&c);
		nfs_judge_run(&(struct nfs_judge){ &c, &exports, note_print, out });
		assert_int_equal(fclose(out), 0);
		row_check(row, notes);
		nfs_exports_free(&exports);
		nfs_conf_free(&c);
	}
}

/* As cotdb-nfs-conf; the caller's to free */
static char *serve(const char *text, const char *running, char refusal[NFS_REFUSAL_SIZE])
{
	struct nfs_conf c;
	char *rendered = render(&c, text, 4), *errors = nfs_judge_reload(&c, running), *both;

	assert_non_null(rendered);
	both = text_format("%s%s", rendered, errors);
	memcpy(refusal, c.refusal, NFS_REFUSAL_SIZE);
	free(rendered);
	free(errors);
	nfs_conf_free(&c);
	return both;
}

static void test_reload_refuses_only_new_errors(void **state)
{
	static const struct row rows[] = {
		{ 4, "\n\n" TWINS, "" },
		{ 4, EXPORT("Sec_Type = sys;"), "" },
		{ 4, TWINS SECOND("Pseudo = /c; Export_Id = 1;"),
		  "the same Export_Id as the one in line 1 (line 4 " },
		{ 4, "\n", "is empty" },
		{ 4, "# closed\n", "" },
		{ 4, EXPORT("MaxRead = much;"), "MaxRead needs a number" },
		{ 4, EXPORT("CLIENT { Clients = \"a\\nb\"; }"),
		  "the client a?b must not be in quotes" },
	};
	char refusal[NFS_REFUSAL_SIZE], *running = serve(TWINS, NULL, refusal);

	(void)state;
	assert_string_equal(refusal, "");
	for (const struct row *row = rows; row < rows + COUNT(rows); row++) {
		free(serve(row->text, running, refusal));
		row_check(row, refusal);
	}
	free(running);
}

static clock_t exports_cost(unsigned int n)
{
	char refusal[NFS_REFUSAL_SIZE], *text = NULL;
	size_t len;
	FILE *out = open_memstream(&text, &len);
	clock_t begun;

	for (unsigned int id = 1; id <= n; id++)
		fprintf(out, "EXPORT { Export_Id = %u; Path = /%u; Pseudo = /%u;" MODULE, id, id,
			id);
	fputs(DEFAULTS("SecType = sys;"), out);
	assert_int_equal(fclose(out), 0);
	begun = clock();
	free(serve(text, "", refusal));
	assert_string_equal(refusal, "");
	free(text);
	return clock() - begun;
}

/* Its square would be 256 */
static void test_time_is_linear(void **state)
{
	(void)state;
	assert_in_range(exports_cost(16 * 3000) / exports_cost(3000), 1, 63);
}

/* Whatever follows an export, that one is found as it stands */
static void test_any_text(void **state)
{
	static const char *const words[] = { "EXPORT", "FSAL", "Path", "Name", "{",   "}",
					     "=",      ";",    ",",    "\"",   "'",   "\\",
					     "#",      "\n",   " ",    "/a",   "%dir" };
	unsigned int seed = 1;

	(void)state;
	for (int round = 0; round < 20000; round++) {
		char text[512] = EXPORT(""), *end = text + strlen(text), *rendered;
		struct nfs_exports e;
		struct nfs_conf c;

		for (int n = rand_r(&seed) % 40; n > 0; n--)
			end = stpcpy(end, words[(size_t)rand_r(&seed) % COUNT(words)]);
		rendered = render(&c, text, round % 2 == 0 ? 4 : 6);
		assert_true(rendered != NULL ? strstr(rendered, "#cotdb export 1\n") != NULL
					     : c.refusal[0] != '\0');
		e = nfs_exports_list(&c);
		assert_true(e.n >= 1);
		assert_string_equal(e.list[0].path, "/a");
		assert_string_equal(e.list[0].module, "VFS");
		nfs_exports_free(&e);
		nfs_conf_free(&c);
		free(rendered);
	}
}

static void test_versions(void **state)
{
	static const struct {
		const char *script;
		unsigned int version;
	} rows[] = {
		{ "echo 'NFS-Ganesha Release = V4.3'", 4 },
		{ "echo 'NFS-Ganesha Release = V99.1'", 99 },
		{ "echo 'NFS-Ganesha Release = V2031.4'", NFS_VERSION_UNNAMED },
		{ "echo 'ganesha.nfsd 16.0'", NFS_VERSION_UNNAMED },
		{ "exit 127", 0 },
	};
	char directory[] = "cotdb-ganesha-XXXXXX", path[64];
	struct nfs_conf c;
	char *text;

	(void)state;
	assert_non_null(mkdtemp(directory));
	assert_int_equal(setenv("PATH", directory, 1), 0);
	(void)snprintf(path, sizeof(path), "%s/ganesha.nfsd", directory);
	for (size_t i = 0; i < COUNT(rows); i++) {
		FILE *f = fopen(path, "w");

		assert_non_null(f);
		assert_true(fprintf(f, "#!/bin/sh\n%s\n", rows[i].script) > 0);
		assert_int_equal(fclose(f) | chmod(path, 0700), 0);
		assert_int_equal(nfs_version_find(60000), rows[i].version);
	}
	assert_int_equal(unlink(path) | rmdir(directory), 0);
	text = render(&c, EXPORT("Later_Setting = 1;"), NFS_VERSION_NEXT);
	assert_string_equal(c.refusal, "");
	assert_non_null(strstr(text, "Later_Setting"));
	nfs_conf_free(&c);
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_refusals),
		cmocka_unit_test(test_limits),
		cmocka_unit_test(test_rendering),
		cmocka_unit_test(test_notes),
		cmocka_unit_test(test_reload_refuses_only_new_errors),
		cmocka_unit_test(test_time_is_linear),
		cmocka_unit_test(test_any_text),
		cmocka_unit_test(test_versions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
