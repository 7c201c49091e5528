/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_file_ids.c: which shares cotdb-watch finds to give one file different ids. samba/file_ids asks a real smbd. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include "lib/status/field.h"
#include "watch_world.h"

#define GLOBAL		  "[global]\n\tvfs objects = fileid\n"
#define SHARE(name, path) "[" name "]\n\tpath = " path "\n"
#define PLAIN(name, path) SHARE(name, path) "\tvfs objects = acl_xattr\n"
#define DISK		  "2 1 147:0 / @/fs rw shared:1 - xfs /dev/drbd0 rw\n"

static struct watch *w;

/* "SHARE OTHER CAUSE;" for each conflict */
static const char *conflicts(const char *conf)
{
	static char text[1024];

	watch_world_configure(w, conf);
	watch_world_pass(w, 600000);
	assert_string_equal(w->file_ids.error, "");
	assert_int_equal(w->file_ids.outdated_ms, 0);
	text[0] = '\0';
	FOR_EACH_IN (one, field(w->file_ids_json, "conflicts"))
		(void)snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s %s %s;",
			       field_text(one, "share", "?"), field_text(one, "other", "?"),
			       field_text(one, "cause", "?"));
	return text;
}

#define EXPECT(conf, text) assert_string_equal(conflicts(GLOBAL conf), text)

static int begin(void **state)
{
	(void)state;
	w = watch_world_open();
	watch_world_shell("mkdir -p @/fs/a/b/c @/fs/a-b @/fs/ab '@/bo und/c' @/two/a && "
			  "ln -s a/b @/fs/link && touch @/fs/a/b/file");
	watch_world_mount_details(w, DISK);
	return 0;
}

static int end(void **state)
{
	(void)state;
	watch_world_close(w);
	return 0;
}

static void test_directories(void **state)
{
	(void)state;
	EXPECT(SHARE("a", "@/fs/a") PLAIN("b", "@/fs/a/"), "a b module;");
	EXPECT(SHARE("a", "@/fs/a") SHARE("x", "@/fs/a-b") PLAIN("c", "@/fs/a/b/c"), "a c module;");
	EXPECT(SHARE("c", "@/fs/a/b/c") PLAIN("all", "/"), "c all module;");
	EXPECT(SHARE("a", "@/fs/a") PLAIN("link", "@/fs/link/c"), "a link module;");
	EXPECT(SHARE("a", "@/fs/a") PLAIN("ab", "@/fs/ab") PLAIN("x", "@/fs/a-b"), "");
	EXPECT(SHARE("a", "@/fs/a") PLAIN("gone", "@/fs/a/gone"), "");
	EXPECT(SHARE("a", "@/fs/a") PLAIN("b", "@/fs/a/b") "\tavailable = No\n", "");
}

#define NESTED(setting) SHARE("a", "@/fs/a") SHARE("b", "@/fs/a/b") "\t" setting "\n"

static void test_settings(void **state)
{
	(void)state;
	EXPECT(NESTED("vfs objects = acl_xattr fileid"), "");
	EXPECT(NESTED("fileid:algorithm = fsid"), "a b settings;");
	EXPECT(NESTED("fileid:algorithm = hostname"), "a b settings;");
	EXPECT(NESTED("fileid:algorithm = fsname_norootdir"), "");
	EXPECT(NESTED("fileid:algorithm = next_module") PLAIN("c", "@/fs/a/b/c"), "a b settings;");
	EXPECT(NESTED("fileid:fstype deny = xfs"), "a b settings;");
	EXPECT(NESTED("fileid:fstype deny = nfs"), "");
	EXPECT(NESTED("fileid:mntdir allow = /"), "a b settings;");
	EXPECT(NESTED("fileid:nolock_all_inodes = yes"), "a b settings;");
	EXPECT("\tfileid:nolock_all_inodes = yes\n" NESTED("fileid:nolock_max_slots = 1"), "");
	EXPECT(NESTED("fileid:nolock_paths = ."), "");
	EXPECT(NESTED("fileid:nolock_paths = . \"file\""), "a b settings;");
	EXPECT("\tfileid:nolock_paths = b/file\n" NESTED("fileid:nolock_paths = file"), "");
	EXPECT("\tfileid:nolock_paths = b/file\n" NESTED("comment = x"), "b a settings;");
}

static void test_mounts(void **state)
{
	(void)state;
	watch_world_mount_details(w, DISK "3 1 147:0 /a/b @/bo\\040und rw - xfs /dev/drbd0 rw\n");
	EXPECT(SHARE("a", "@/fs/a") PLAIN("c", "@/bo und/c"), "a c module;");
	EXPECT(SHARE("ab", "@/fs/ab") PLAIN("c", "@/bo und/c"), "");
	/* vfs_fileid finds the device by its other mount */
	EXPECT(NESTED("fileid:mntdir deny = @/fs"), "");

	/* The share reaches the disk through a mount below it */
	watch_world_mount_details(w, DISK "3 1 147:0 /ab @/two/a rw - xfs /dev/drbd0 rw\n");
	EXPECT(SHARE("two", "@/two") PLAIN("ab", "@/fs/ab"), "two ab module;");
	EXPECT(SHARE("two", "@/two") PLAIN("a", "@/fs/a"), "");

	/* Another filesystem covers what the bind mount shows */
	watch_world_mount_details(w, DISK "3 1 147:0 /a/b @/two rw - xfs /dev/drbd0 rw\n"
					  "4 2 0:60 / @/fs/a/b rw - tmpfs none rw\n");
	EXPECT(SHARE("a", "@/fs/a") PLAIN("two", "@/two"), "");
	EXPECT(SHARE("a", "@/fs/a") PLAIN("c", "@/fs/a/b/c"), "a c module;");
	EXPECT(NESTED("fileid:fstype deny = xfs"), "");
}

static void test_network_filesystems(void **state)
{
	(void)state;
	watch_world_mount_details(w, "2 1 0:50 / @/fs rw - fuse.glusterfs one:/v rw\n"
				     "3 1 0:51 / @/two rw - fuse.glusterfs two:v rw\n");
	EXPECT(SHARE("fs", "@/fs") SHARE("two", "@/two/a"), "fs two mounts;");
	EXPECT("\tfileid:algorithm = fsid\n" SHARE("fs", "@/fs") SHARE("two", "@/two/a"), "");
	watch_world_mount_details(w, "2 1 0:50 / @/fs rw - nfs4 nas:/x rw\n"
				     "3 1 0:50 / @/two rw - nfs4 nas:/x/ab rw\n");
	EXPECT(SHARE("fs", "@/fs") SHARE("two", "@/two/a"), "");
	EXPECT(SHARE("a", "@/fs/a") PLAIN("two", "@/two/a"), "");
	EXPECT(SHARE("ab", "@/fs/ab") PLAIN("two", "@/two/a"), "ab two module;");
}

static void test_nested_mounts_are_published(void **state)
{
	(void)state;
	watch_world_mount_details(w, DISK "3 2 0:50 / @/fs/a rw - nfs4 nas:/a rw\n"
					  "4 2 0:51 / @/fs/ab rw - nfs4 nas:/b rw\n"
					  "5 2 0:52 / @/fs/a-b rw - fuse.lxcfs lxcfs rw\n");
	EXPECT(PLAIN("fs", "@/fs") PLAIN("b", "@/fs/a/b"), "");
	assert_int_equal(field_count(w->file_ids_json, "nested"), 1);
	assert_string_equal(field_text(field_at(w->file_ids_json, "nested", 0), "device_id", ""),
			    "0000000000000033");
}

#define ALLOW(list) "\tfileid:mntdir allow = " list "\n"

static size_t excluded(const char *conf)
{
	(void)conflicts(conf);
	return field_count(w->file_ids_json, "excluded");
}

static void test_excluded_mounts(void **state)
{
	(void)state;
	watch_world_mount_details(w, "2 1 0:50 / @/fs rw - fuse.glusterfs one:/v rw\n"
				     "3 2 0:51 / @/fs/a/b rw - ceph mon:/ rw\n"
				     "4 1 0:52 / @/bo\\040und rw - fuse.glusterfs two:/v rw\n");
	assert_int_equal(excluded(GLOBAL SHARE("a", "@/fs/a") ALLOW("@/fs,@/fs/a/b")), 0);
	assert_int_equal(excluded(GLOBAL SHARE("a", "@/fs/a") ALLOW("@/fs")), 1);
	assert_int_equal(excluded(GLOBAL SHARE("a", "@/fs/a") ALLOW("@/fs/ @/FS @/fs:x")), 2);
	assert_int_equal(excluded(GLOBAL ALLOW("/x") SHARE("a", "@/fs/a") ALLOW("")), 0);
	assert_int_equal(excluded(GLOBAL ALLOW("@/fs") SHARE("a", "@/fs/%m")), 1);
	assert_int_equal(excluded(GLOBAL SHARE("c", "@/bo und") ALLOW("@/bo und")), 1);
	assert_int_equal(excluded(GLOBAL SHARE("c", "@/bo und") ALLOW("\"@/bo und\"")), 0);
	EXPECT(SHARE("a", "@/fs/ab") ALLOW("@/fs") SHARE("c", "@/bo und"), "c a mounts;");
}

static void test_variables(void **state)
{
	(void)state;
	watch_world_shell("mkdir -p @/fs/u/root/docs @/fs/u/root/profile @/fs/u/no-such-user");
	EXPECT(SHARE("u", "@/fs/u") PLAIN("own", "\"@/fs/u/%U/\""), "u own module;");
	EXPECT(SHARE("docs", "@/fs/u/%U/docs") PLAIN("profile", "@/fs/u/%U/profile"), "");
	EXPECT(SHARE("docs", "@/fs/u/%U/docs") PLAIN("homes", "@/fs/u/%S"), "docs homes module;");
	EXPECT(SHARE("public", "@/fs/u/no-such-user") PLAIN("own", "@/fs/u/%U"), "");
	EXPECT(PLAIN("own", "@/fs/u/%G") SHARE("public", "@/fs/u/no-such-user"), "");
	EXPECT(SHARE("public", "@/fs/u/no-such-user") PLAIN("pc", "@/fs/u/%m"),
	       "public pc module;");
	EXPECT("\trealm = AD\n\ttemplate homedir = @/fs/%D/%U\n" SHARE(
		   "u", "@/fs/u") "[homes]\n\tvfs objects =\n",
	       "u homes module;");
	EXPECT("\trealm = AD\n\ttemplate homedir = @/fs/%D/%U\n" SHARE("docs", "@/fs/u/root/docs")
		   PLAIN("profile", "%H/profile"),
	       "");
}

/* Of the jobs that have ended */
static double cpu_s(void)
{
	struct rusage used;

	assert_int_equal(getrusage(RUSAGE_CHILDREN, &used), 0);
	return (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
	       (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6;
}

/* Half of the shares have one directory, and the others lie below it and lack the module */
static double many_shares_cost_s(int n)
{
	double before_s = cpu_s();
	char *conf;
	size_t len;
	FILE *f = open_memstream(&conf, &len);

	fputs(GLOBAL, f);
	for (int i = 0; i < n; i++)
		fprintf(f, SHARE("s%d", "@/fs") PLAIN("p%d", "@/fs/a"), i, i);
	assert_int_equal(fclose(f), 0);
	assert_string_not_equal(conflicts(conf), "");
	free(conf);
	return cpu_s() - before_s;
}

static void test_many_shares(void **state)
{
	double few_s = many_shares_cost_s(500), many_s = many_shares_cost_s(8000);

	(void)state;
	print_message("1000 shares: %.3f s, 16000 shares: %.3f s\n", few_s, many_s);
	assert_true(many_s < 64 * few_s); /* 16 if it is linear, 256 if it is quadratic */
}

static void test_result_ends_with_smbd(void **state)
{
	(void)state;
	EXPECT(SHARE("a", "@/fs/a") PLAIN("b", "@/fs/a/b"), "a b module;");
	w->smbd = SMBD_STOPPED;
	watch_world_pass(w, 1);
	assert_null(w->file_ids_json);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_directories, begin, end),
		cmocka_unit_test_setup_teardown(test_settings, begin, end),
		cmocka_unit_test_setup_teardown(test_mounts, begin, end),
		cmocka_unit_test_setup_teardown(test_network_filesystems, begin, end),
		cmocka_unit_test_setup_teardown(test_nested_mounts_are_published, begin, end),
		cmocka_unit_test_setup_teardown(test_excluded_mounts, begin, end),
		cmocka_unit_test_setup_teardown(test_variables, begin, end),
		cmocka_unit_test_setup_teardown(test_many_shares, begin, end),
		cmocka_unit_test_setup_teardown(test_result_ends_with_smbd, begin, end),
	};

	(void)setvbuf(stdout, NULL, _IONBF, 0); /* or the jobs would print what is in the buffer */
	return cmocka_run_group_tests(tests, NULL, NULL);
}
