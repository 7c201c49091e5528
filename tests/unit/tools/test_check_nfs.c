/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_nfs.c: which exports `cotdb check` finds beside a share or above cotdb's files, however they are written */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>
#include "tools/check/smbd.h"
#include "tools/common/text_list.h"
#include "tools/nfs_conf/conf.h"

#define MOUNTS                                                                                     \
	"1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"                                                     \
	"2 1 253:0 / /no-fs rw - gfs2 /dev/mapper/files rw\n"                                      \
	"3 1 253:0 /a/b /no-bound rw - gfs2 /dev/mapper/files rw\n"                                \
	"4 1 0:50 / /no-fuse rw - fuse.ceph-fuse ceph-fuse rw\n"                                   \
	"5 1 0:51 / /no-kernel rw - ceph 192.0.2.1:6789:/a rw\n"
#define EXPORT(path, module)                                                                       \
	"EXPORT { Export_Id = 1; Path = " path "; Pseudo = /p; FSAL { Name = " module "; } }\n"
#define VFS(path)   EXPORT(path, "VFS")
#define CEPH(path)  EXPORT(path, "CEPH")
#define REST	    "Export_Id = 1; Pseudo = /p; FSAL { Name = VFS; }\r\n}\r\n"
#define SHARE(path) "[s]\n\tpath = " path "\n"
#define BOTH	    "\toplocks = No\n"
#define ONLY_ACLS   "\tvfs objects = acl_xattr\n\tacl_xattr:ignore system acls = yes\n"

static const struct {
	const char *exports, *share, *rules;
} rows[] = {
	{ VFS("/no-fs/a"), SHARE("/no-fs/a"), "nfs-locks " },
	{ VFS("/no-fs/a"), SHARE("/no-fs/a") BOTH, "" },
	{ VFS("/no-fs/a/b"), SHARE("/no-fs/a") BOTH ONLY_ACLS, "acls-bypassed " },
	{ VFS("/no-fs/a"), SHARE("/no-fs/a") BOTH ONLY_ACLS "\tcotdb:reviewed acls = yes\n", "" },
	{ VFS("/no-fs/b"), SHARE("/no-fs/a") BOTH ONLY_ACLS, "" },
	{ VFS("/no-fs/a"), SHARE("/no-fs/a") BOTH "\tposix locking = No\n", "nfs-locks " },
	{ VFS("/no-fs/a/"), SHARE("/no-fs/a/%U"), "nfs-locks " },
	{ VFS("/no-fs/a/b/c"), SHARE("/no-fs/a"), "nfs-locks " },
	{ VFS("/no-fs/a"), SHARE("/no-fs/ab"), "" },
	{ VFS("/no-bound"), SHARE("/no-fs/a"), "nfs-locks " },
	{ VFS("/no-bound"), SHARE("/no-fs/b"), "" },
	{ VFS("\"/no-fs/a b;#\""), SHARE("/no-fs/a b;#"), "nfs-locks " },
	{ "# " VFS("/no-fs/a") "export\r\n{\r\n\tpath='/no-fs/b'; # Path = /no-fs/a;\r\n" REST,
	  SHARE("/no-fs/a"), "" },
	{ "export\r\n{\r\n\tCLIENT { Clients = *; Path = /x; }\r\n\tpath='/no-fs/a';" REST,
	  SHARE("/no-fs/a"), "nfs-ignored nfs-locks " },
	{ VFS("/no-fs"), SHARE("/no-fs/a") BOTH, "nfs-exposes " },
	{ VFS("/no-fs/.cotdb"), "", "nfs-exposes " },
	{ VFS("/tmp"), "", "nfs-exposes " }, /* has the file of exports */
	{ CEPH("/a"), SHARE("/no-fuse/a/b"), "nfs-locks " },
	{ CEPH("/a/b"), SHARE("/no-kernel/b"), "nfs-locks " },
	{ CEPH("/b"), SHARE("/no-kernel/b"), "" },
	{ CEPH("/"), SHARE("/a") "\tvfs objects = ceph\n", "nfs-locks " },
	{ EXPORT("/a", "RGW"), "", "nfs-unchecked " },
	{ "EXPORT { Path = /no-fs/a;", SHARE("/no-fs/a"), "nfs-exports nfs-unchecked nfs-locks " },
	{ "%include \"more\"\n", "", "nfs-exports nfs-unchecked " },
	{ VFS("/no-such-directory"), "", "nfs-exports nfs-unchecked " },
	{ "%url rados://pool/object\n", "", "nfs-exports nfs-unchecked " },
	{ "\xEF\xBB\xBF" VFS("/no-fs/a"), SHARE("/no-fs/a"), "nfs-locks " },
	{ VFS("/no-fuse/a"), "", "nfs-exports " },
	{ VFS("/no-kernel/a"), "", "" },
	{ "", "", "nfs-exports " },
	{ VFS("/no-fs/a") "MDCACHE { Dir_Chunk = 1; }", "", "nfs-setting " },
};

static char directory[] = "/tmp/cotdb-nfs-XXXXXX";

/* No Ganesha has to be installed */
unsigned int nfs_version_find(unsigned int timeout_ms)
{
	(void)timeout_ms;
	return 4;
}

static void file_write(const char *name, const char *text)
{
	FILE *f = fopen(name, "w");

	assert_non_null(f);
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
}

/* Two servers have the same exports, which are reported once */
static struct cib *cib_make(void)
{
#define PRIMITIVE(id, type, name, value)                                                           \
	"<primitive id='" id "' class='ocf' provider='cotdb' type='" type                          \
	"'><instance_attributes id='i" id "'><nvpair name='" name "' value='" value                \
	"'/></instance_attributes></primitive>"
	char *text =
	    text_format("<cib><configuration><resources>" PRIMITIVE("a", "cotdbd", "recovery_lock",
								    "/no-fs/.cotdb/lock")
			    PRIMITIVE("b", "nfs", "exports", "%s/exports")
				PRIMITIVE("c", "nfs", "exports",
					  "%s/exports") "</resources></configuration></cib>",
			directory, directory);
	char error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;

	assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
	free(text);
	return cib;
}

static void test_rows(void **state)
{
	struct cib *cib;

	(void)state;
	assert_non_null(mkdtemp(directory));
	assert_int_equal(chdir(directory), 0);
	cib = cib_make();
	file_write("mounts", MOUNTS);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cib_findings f = { 0 };
		struct smb_conf conf;
		char found[256] = "";

		file_write("exports", rows[i].exports);
		assert_int_equal(smb_conf_parse(text_format("[global]\n%s", rows[i].share), &conf),
				 0);
		check_nfs(cib, &conf, "mounts", 60000, 1, &f);
		for (size_t k = 0, len = 0; k < f.n && k < 8; k++)
			len +=
			    (size_t)sprintf(found + len, "%s ", cib_rule_row(f.list[k].rule)->name);
		if (strcmp(found, rows[i].rules) != 0)
			fail_msg("row %zu: '%s' instead of '%s'", i, found, rows[i].rules);
		cib_findings_free(&f);
		smb_conf_free(&conf);
	}
	cib_free(cib);
	assert_int_equal(unlink("mounts") | unlink("exports") | chdir("/") | rmdir(directory), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(test_rows) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
