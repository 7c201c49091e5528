/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_share.c: the directory of a share, its mount, and the device in its file ids */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include <errno.h>
#include <unistd.h>
#include "lib/samba/share.h"

#define MOUNTS                                                                                     \
	"/dev/sda1 / ext4 rw 0 0\n"                                                                \
	"node1:/vol /g1 fuse.glusterfs rw 0 0\n"                                                   \
	"node2:/vol /g2 fuse.glusterfs rw 0 0\n"                                                   \
	"systemd-1 /auto autofs rw 0 0\n"                                                          \
	"node1:/vol /auto fuse.glusterfs rw 0 0\n"                                                 \
	"systemd-1 /systemd autofs rw 0 0\n"                                                       \
	"/vol /bare fuse rw 0 0\n"                                                                 \
	"sda1 /short ext4 rw 0 0\n"                                                                \
	"x %s/shared nfs rw 0 0\n"
#define DEV  7
#define FSID 9

static char directory[] = "/tmp/cotdb-share-XXXXXX";
static struct mounts mounts;

static void shell(const char *command)
{
	assert_int_equal(system(command), 0);
}

static void conf_of(const char *share, struct smb_conf *conf)
{
	char *text;

	assert_true(asprintf(&text, "[global]\n%s\n", share) > 0);
	assert_int_equal(smb_conf_parse(text, conf), 0);
}

static void test_acl_attribute(void **state)
{
	struct smb_conf conf;

	(void)state;
	conf_of("\tvfs objects = acl_xattr\n[usual]\n[named]\n\tacl_xattr:security_acl_name = "
		"user.acl\n"
		"[without]\n\tvfs objects = fileid\n\tacl_xattr:security_acl_name = user.acl",
		&conf);
	assert_string_equal(share_acl_attribute(&conf, 1), "security.NTACL");
	assert_string_equal(share_acl_attribute(&conf, 2), "user.acl");
	assert_null(share_acl_attribute(&conf, 3));
	smb_conf_free(&conf);
}

static void test_paths(void **state)
{
	static const struct {
		const char *share, *path;
		enum share_reach reach;
	} rows[] = {
		{ "[s]\n\tpath = /a b", "/a b", SHARE_WHOLE },
		{ "[s]\n\tpath = \"/a b\"", "/a b", SHARE_WHOLE },
		{ "[s]\n\tpath = /a/\"b\"", "/a/\"b\"", SHARE_WHOLE },
		{ "[s]\n\tpath = /a/%S/100%", "/a/s/100%", SHARE_WHOLE },
		{ "[s]\n\tpath = /a/5%z", "/a/5%z", SHARE_WHOLE },
		{ "[s]\n\tpath = /a/b/x%U/c", "/a/b", SHARE_PARENT },
		{ "[s]\n\tpath = /%$(HOME)", "", SHARE_VARIABLES },
		{ "[s]\n\tpath = %H/a", "", SHARE_VARIABLES },
		{ "[s]\n\tpath = a", "", SHARE_NO_PATH },
		{ "[Homes]", "", SHARE_HOMES },
		{ "\tpath = /a\n[homes]", "", SHARE_HOMES },
		{ "[homes]\n\tpath = /a/%S", "/a", SHARE_PARENT },
		{ "[s]\n\tpath = /a\n\tmsdfs proxy = \\b\\c", "", SHARE_PROXY },
		{ "\thost msdfs = No\n[s]\n\tpath = /a\n\tmsdfs proxy = \\b\\c", "/a",
		  SHARE_WHOLE },
		{ "[s]\n\tpath = /a\n\tvfs objects = acl_xattr ceph_new", "", SHARE_VFS_CEPH },
		{ "[s]\n\tpath = /a\n\tvfs objects = glusterfs", "", SHARE_VFS_GLUSTERFS },
		{ "[s]\n\tpath = /a\n\tvfs objects = glusterfs_fuse", "/a", SHARE_WHOLE },
	};
	char path[PATH_MAX];

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct smb_conf conf;

		conf_of(rows[i].share, &conf);
		if (share_path(&conf, 1, path) != rows[i].reach || strcmp(path, rows[i].path) != 0)
			fail_msg("row %zu: %s", i, path);
		smb_conf_free(&conf);
	}
}

static void expect_resolved(const char *path, const char *should)
{
	char full[PATH_MAX], resolved[PATH_MAX];

	(void)snprintf(full, sizeof(full), "%s%s", directory, path);
	mounts_resolve(&mounts, full, resolved);
	assert_true(path_is_below(resolved, directory));
	assert_string_equal(resolved + strlen(directory), should);
}

static void test_links(void **state)
{
	(void)state;
	shell("mkdir -p shared a/b && ln -s a/b near && ln -s \"$PWD/shared\" far && "
	      "ln -s ../a shared/inner && ln -s loop loop");
	expect_resolved("//a/./b/", "/a/b");
	expect_resolved("/near/../c", "/a/c");
	expect_resolved("/far/none", "/shared/none");
	expect_resolved("/far/inner", "/shared/inner");
	expect_resolved("/loop/x", "/loop/x");
	assert_string_equal(mounts_find(&mounts, "/auto/a")->type, "fuse.glusterfs");
	assert_string_equal(mounts_find(&mounts, "/g10")->directory, "/");
	assert_string_equal(mounts_find(&mounts, "g1")->directory, "");
}

static uint64_t id_of(const char *modules, const char *more, const char *path)
{
	struct smb_conf conf;
	char share[256];
	uint64_t id;
	int rc;

	(void)snprintf(share, sizeof(share), "[s]\n\tvfs objects = %s\n\t%s", modules, more);
	conf_of(share, &conf);
	rc = share_device_id(&conf, 1, mounts_find(&mounts, path), DEV, FSID, &id);
	smb_conf_free(&conf);
	return rc == 0 ? id : 0;
}

/* tests/system/samba/test_serving.py compares the numbers with those of a real smbd */
static void test_device_ids(void **state)
{
	const uint64_t node1 = id_of("fileid", "", "/g1"), volume = id_of("fileid", "", "/bare");

	(void)state;
	assert_int_equal(id_of("", "", "/g1"), DEV);
	assert_int_equal(id_of("fileid", "", "/"), id_of("fileid", "", "/short"));
	assert_int_not_equal(id_of("fileid", "", "/g2"), node1);
	assert_int_equal(id_of("fileid", "fileid:algorithm = fsname_nodirs", "/g1"), node1);
	assert_int_equal(id_of("fileid", "fileid:algorithm = fsid", "/g1"), FSID);
	assert_int_equal(id_of("fileid", "fileid:algorithm = fsnam", "/g1"), 0);
	assert_int_equal(id_of("fileid", "fileid:mntdir deny = /g1", "/g1"), DEV);
	assert_int_equal(id_of("fileid", "", "/auto"), id_of("fileid", "", "/systemd"));
	assert_int_equal(id_of("fileid", "fileid:fstype deny = autofs", "/auto"), node1);
	assert_int_equal(id_of("glusterfs_fuse", "", "/g2"), volume);
	assert_int_equal(id_of("glusterfs_fuse fileid", "", "/g1"), volume);
	assert_int_equal(id_of("fileid glusterfs_fuse", "", "/g1"), node1);
	assert_int_equal(id_of("fileid glusterfs_fuse", "fileid:algorithm = next_module", "/g1"),
			 volume);
}

static void test_included_files(void **state)
{
	struct smb_log_reader r = { .rest = "doing parameter comment = include = /no\n"
					    "doing parameter Include = /a b\n"
					    "doing parameter\ndoing parameter configfile = /c" };
	char name[16];

	(void)state;
	assert_true(smb_log_next_file(&r, name, sizeof(name)));
	assert_string_equal(name, "/a b");
	assert_true(smb_log_next_file(&r, name, sizeof(name)));
	assert_string_equal(name, "/c");
	assert_false(smb_log_next_file(&r, name, sizeof(name)));
}

/* The last line of the log says nothing about the cause */
static void test_failure_of_testparm(void **state)
{
#define LOG_END "\npm_process() returned No\nError loading services.\nFreeing parametrics:\n"
	char text[128] = "as before";

	(void)state;
	smb_log_failure("testparm: No such file or directory\n", text, sizeof(text));
	assert_string_equal(text, "as before");
	smb_log_failure("doing parameter guest ok = x\nvalue is not boolean!" LOG_END, text,
			sizeof(text));
	assert_string_equal(text, "testparm has failed at 'guest ok': value is not boolean!");
	smb_log_failure("doing parameter guest ok = no" LOG_END, text, sizeof(text));
	assert_non_null(strstr(text, "syntax error"));
}

static int begin(void **state)
{
	FILE *f =
	    mkdtemp(directory) != NULL && chdir(directory) == 0 ? fopen("mounts", "we") : NULL;

	(void)state;
	return f == NULL || fprintf(f, MOUNTS, directory) < 0 || fclose(f) != 0 ||
	       mounts_read("mounts", &mounts) != 0;
}

static int end(void **state)
{
	char command[64];

	(void)state;
	mounts_free(&mounts);
	(void)snprintf(command, sizeof(command), "rm -r %s", directory);
	return chdir("/") != 0 || system(command) != 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_paths),	       cmocka_unit_test(test_acl_attribute),
		cmocka_unit_test(test_links),	       cmocka_unit_test(test_device_ids),
		cmocka_unit_test(test_included_files), cmocka_unit_test(test_failure_of_testparm)
	};

	return cmocka_run_group_tests(tests, begin, end);
}
