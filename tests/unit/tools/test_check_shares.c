/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_shares.c: which settings `cotdb check` takes for making locks local, or for ruling out persistent
 * handles; rows are what testparm prints */
#include <errno.h>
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

#define MOUNTS                                                                                     \
	"/dev/sda1 / ext4 rw 0 0\n"                                                                \
	"/dev/mapper/vg-files /lv gfs2 rw 0 0\n"                                                   \
	"/dev/mapper/vg-files /bound gfs2 rw 0 0\n"                                                \
	"/dev/sdb /disk gfs2 rw 0 0\n"                                                             \
	"/dev/drbd0 /drbd ocfs2 rw 0 0\n"                                                          \
	"systemd-1 /the\\040ceph autofs rw 0 0\n"                                                  \
	"192.0.2.1:/ /the\\040ceph ceph rw 0 0\n"                                                  \
	"fs2:/v/sub /sub fuse.glusterfs rw 0 0\n"                                                  \
	"localhost:/v /lv/gluster fuse.glusterfs rw 0 0\n"
#define GLOBAL	    "# Global parameters\n[global]\n\tclustering = Yes\n"
#define FILEID	    "\tvfs objects = fileid\n"
#define SHARE(path) "\n\n[s]\n\tpath = " path "\n"
#define LACKS	    "fileid-missing [s]: 'vfs objects' lacks fileid;"
#define LEFT_OUT                                                                                   \
	"fileid-missing [s]: a fileid:fstype or fileid:mntdir list excludes its filesystem;"
#define REPLACED	  "fileid-missing [s]: its 'vfs objects' lacks the fileid that [global] has;"
#define HANDLES		  GLOBAL "\tpersistent handles = Yes\n"
#define ASKS		  "\tcontinuous availability = Yes\n"
#define NO_POSIX	  "\tposix locking = No\n"
#define AVAILABLE	  SHARE("/a") ASKS NO_POSIX
#define ANNOUNCES	  "\tsmb3 share cap:continuous availability = "
#define CANNOT(why)	  "no-persistent-handles [s]: " why ";"
#define OTHER_ID	  CANNOT("a file may have a different id on another node")
#define LOCAL_OPENS	  "\tctdb:smbxsrv_open_global.tdb = no\n"
#define ARE_LOCAL	  "local-opens ctdb:smbXsrv_open_global.tdb = no;"
#define WRITABLE	  "read only = No\n"
#define HINT		  "root-clustered [s];"
#define NOLOCK		  "\tfileid:nolock_paths = .\n"
#define OTHER(name, path) "[" name "]\n\tpath = " path "\n\t" WRITABLE
#define LEASES		  "\tsmb3 directory leases = Yes\n"
#define PARTLY(name)	  "fileid-partly [" name "]: the files in fileid:nolock_paths;"
#define HARMFUL(why)	  "root-local [s] has fileid:nolock_paths: " why ";"
#define INSIDE		  HARMFUL("while it is open, it can be renamed or deleted through [o]")
#define OUTDATED	  "with directory leases, clients keep outdated listings"
#define ACL_MODULE	  "\tvfs objects = acl_xattr\n"
#define ONLY_ACLS	  ACL_MODULE "\tacl_xattr:ignore system acls = yes\n"
#define BYPASSED	  "acls-bypassed [o] ignores the ACLs of [s];"

static const struct {
	const char *conf, *found;
} rows[] = {
	{ GLOBAL SHARE("/a/b") ONLY_ACLS OTHER("o", "/a/b/"), BYPASSED },
	{ GLOBAL SHARE("/a/b") ONLY_ACLS OTHER("o", "/a/b/%U"), BYPASSED },
	{ GLOBAL SHARE("/a/%U") ONLY_ACLS OTHER("o", "/a"), BYPASSED },
	{ GLOBAL SHARE("/a/b") ONLY_ACLS OTHER("o", "/a/b/c") ACL_MODULE, BYPASSED },
	{ GLOBAL ONLY_ACLS SHARE("/a/b") "[o]\n\tpath = /a\n\tvfs objects = catia\n", BYPASSED },
	{ GLOBAL SHARE("/a/%U") ONLY_ACLS OTHER("o", "/a/%U"), BYPASSED },
	{ GLOBAL SHARE("/a/%U") ONLY_ACLS OTHER("o", "/a/bob"), BYPASSED },
	{ GLOBAL "\tcotdb:reviewed acls = yes\n" SHARE("/a") ONLY_ACLS OTHER("o", "/a"), BYPASSED },
	{ GLOBAL ONLY_ACLS SHARE("/a")
	      OTHER("o", "/a") "\tacl_xattr:security_acl_name = user.acl\n",
	  "acls-bypassed [s] ignores the ACLs of [o];" BYPASSED },
	{ GLOBAL ONLY_ACLS SHARE("/a/b") OTHER("o", "/a"), "" },
	{ GLOBAL SHARE("/a/b") ONLY_ACLS OTHER("o", "/a/bc"), "" },
	{ GLOBAL SHARE("/a/b") ONLY_ACLS OTHER("o", "/a/%U"), "" },
	{ GLOBAL SHARE("/a/b") ONLY_ACLS OTHER("o", "/a") "\tavailable = No\n", "" },
	{ GLOBAL SHARE("/a/b") ONLY_ACLS OTHER("o", "/a") "\tcotdb:reviewed acls = yes\n", "" },
	{ GLOBAL SHARE("/a/b") ACL_MODULE OTHER("o", "/a"), "" },
	{ GLOBAL FILEID "\tfileid:algorithm = fsname\n" SHARE("/lv/a"), HINT },
	{ GLOBAL SHARE("/lv/a") "\tvfs objects = fruit, fileid:x\n", HINT },
	{ GLOBAL SHARE("/lv"), LACKS },
	{ GLOBAL SHARE("/lv/gluster/%U"), LACKS },
	{ GLOBAL SHARE("/the ceph/a") "\tvfs objects = fileid2\n", LACKS },
	{ GLOBAL SHARE("\"/lv/a\""), LACKS },
	{ GLOBAL SHARE("//lv2/../lv/a"), LACKS },
	{ GLOBAL "[homes]\n", "share-unchecked [homes]: it serves the users' home directories;" },
	{ GLOBAL SHARE("%H/a"), "share-unchecked [s]: its path begins with a variable;" },
	{ GLOBAL SHARE("/lv2"), "" },
	{ GLOBAL SHARE("/drbd/a"), "" },
	{ GLOBAL SHARE("/lv") "\tprintable = Yes\n", "" },
	{ GLOBAL FILEID SHARE("/lv") "\tvfs objects = ceph\n", "" },
	{ GLOBAL FILEID SHARE("/lv/gluster/a") SHARE("/lv/gluster/b"), HINT HINT },
	{ GLOBAL FILEID SHARE("/anywhere") "\tvfs objects = catia fruit\n", REPLACED },
	{ GLOBAL FILEID "[s]\n\tvfs objects = \n", REPLACED },
	{ GLOBAL FILEID "\tfileid:fstype deny = nfs gfs2\n" SHARE("/lv"), LEFT_OUT },
	{ GLOBAL FILEID "\tfileid:mntdir allow = /disk\n" SHARE("/lv"), LEFT_OUT },
	{ GLOBAL FILEID "\tfileid:mntdir allow = /disk /lv\n" SHARE("/lv/a"), HINT },
	{ GLOBAL FILEID SHARE("/lv") "\tfileid:algorithm = next_module\n",
	  "fileid-missing [s]: fileid:algorithm = next_module;" },
	{ GLOBAL FILEID SHARE("/disk"), "fileid-source [s]: /dev/sdb;" HINT },
	{ GLOBAL FILEID SHARE("/disk") "\tfileid:algorithm = fsid\n", HINT },
	{ GLOBAL FILEID "\tFileid : Mapping = hostname\n" SHARE("/a"),
	  "fileid-local [s]: fileid:algorithm = hostname;" },
	{ GLOBAL FILEID
	  "\tfileid:algorithm = hostname\n" SHARE("/a") "\tfileid:algorithm = fsname\n",
	  HINT },
	{ GLOBAL FILEID SHARE("/a") "\tfileid:nolock_all_inodes = on\n",
	  "fileid-local [s]: fileid:nolock_all_inodes;" },
	{ GLOBAL FILEID SHARE("/a") "\tfileid:algorithm = fsname_nodirs\n",
	  "fileid-partly [s]: all directories (fileid:nolock_all_dirs, or the algorithm "
	  "fsname_nodirs);" },
	{ GLOBAL FILEID SHARE("/a") "\tfileid:algorithm = fsname_norootdir_ext\n",
	  "fileid-partly [s]: the share's root directory (the algorithm fsname_norootdir);" },
	{ GLOBAL FILEID SHARE("/a") "\tfileid:nolock_paths = x\n", PARTLY("s") HINT },
	{ GLOBAL FILEID NOLOCK SHARE("/lv/a") OTHER("o", "/lv/a") OTHER("p", "/lv/ab"), "" },
	{ GLOBAL FILEID SHARE("/lv/a") "\tfileid:nolock_paths = . x\n", PARTLY("s") },
	{ GLOBAL FILEID NOLOCK SHARE("/lv/a/b/c") OTHER("p", "/lv/z") OTHER("o", "/lv/./a/"),
	  INSIDE },
	{ GLOBAL FILEID NOLOCK SHARE("/a") OTHER("o", "/"), INSIDE },
	{ GLOBAL FILEID NOLOCK SHARE("/lv/%U") OTHER("o", "/lv"), INSIDE },
	{ GLOBAL FILEID NOLOCK SHARE("/lv/a") "[o]\n\tpath = /lv\n", "" },
	{ GLOBAL FILEID NOLOCK SHARE("/lv/a") OTHER("o", "/lv") "\tavailable = No\n", "" },
	{ GLOBAL FILEID SHARE("/lv/a") OTHER("o", "/lv"), "root-clustered [o];" },
	{ GLOBAL NOLOCK SHARE("/a") OTHER("o", "/"), "" },
	{ GLOBAL FILEID NOLOCK LEASES SHARE("/lv"), HARMFUL(OUTDATED) },
	{ GLOBAL FILEID LEASES SHARE("/lv"), "" },
	{ GLOBAL FILEID NOLOCK LEASES "\tsmb2 leases = No\n" SHARE("/lv"), "" },
	{ GLOBAL FILEID NOLOCK "\tsmb3 directory leases = Auto\n" SHARE("/lv"), "" },
	{ GLOBAL FILEID LEASES SHARE("/lv") "\tfileid:algorithm = fsname_norootdir\n",
	  "fileid-partly [s]: the share's root directory (the algorithm fsname_norootdir);"
	  "root-local [s] has fsname_norootdir: " OUTDATED ";" },
	{ HANDLES FILEID NOLOCK AVAILABLE, PARTLY("s") },
	{ HANDLES FILEID AVAILABLE, "" },
	{ HANDLES FILEID NOLOCK SHARE("/a"), "" },
	/* It cannot be told whether these are nested */
	{ GLOBAL FILEID NOLOCK SHARE("/lv/h/a/b") OTHER("o", "/lv/h/%U"), PARTLY("s") PARTLY("o") },
	{ GLOBAL FILEID SHARE("/lv/a") OTHER("o", "/lv/h/%U"), HINT },
	{ GLOBAL FILEID SHARE("/lv/a") "[homes]\n\t" WRITABLE,
	  "share-unchecked [homes]: it serves the users' home directories;" },
	{ GLOBAL FILEID SHARE("/lv/a") OTHER("o", "/lv/b") "\twide links = Yes\n", "" },
	{ GLOBAL FILEID SHARE("/bound") OTHER("o", "/lv"), "" },
	{ GLOBAL FILEID SHARE("/sub") OTHER("o", "/lv/gluster"), "" },
	{ GLOBAL "\tlocking = No\n" SHARE("/a"), "" },
	{ GLOBAL "\tlocking = No\n" SHARE("/a") "\t"
						"read only = No\n",
	  "no-locking [s]: locking = no;" },
	{ "[global]\n", "not-clustered clustering = no;" },
	{ GLOBAL "\tctdb:brlock.tdb = no\n\tctdb:registry.tdb = no\n\tctdb:locking.tdb = yes\n",
	  "not-clustered ctdb:brlock.tdb = no;" },
	{ HANDLES AVAILABLE, "" },
	{ HANDLES ASKS NO_POSIX SHARE("/a"), "" },
	{ GLOBAL ASKS SHARE("/a") "\tcontinuous availability = No\n", "" },
	{ GLOBAL ASKS SHARE("/a"),
	  CANNOT("persistent handles = no") CANNOT("posix locking = yes") },
	{ HANDLES AVAILABLE "\tdurable handles = No\n", CANNOT("durable handles = no") },
	{ HANDLES "\tkernel oplocks = Yes\n" AVAILABLE, CANNOT("kernel oplocks = yes") },
	{ HANDLES AVAILABLE "\tkernel share modes = Yes\n", CANNOT("kernel share modes = yes") },
	{ HANDLES AVAILABLE "\tstrict sync = No\n", CANNOT("strict sync = no") },
	{ HANDLES AVAILABLE ANNOUNCES "no\n",
	  CANNOT("smb3 share cap:CONTINUOUS AVAILABILITY = no") },
	{ HANDLES "\tserver max protocol = SMB2_10\n" AVAILABLE,
	  CANNOT("server max protocol = SMB2_10") },
	{ HANDLES "\tserver max protocol = SMB3_00\n" AVAILABLE, "" },
	{ HANDLES LOCAL_OPENS SHARE("/a"), ARE_LOCAL },
	{ HANDLES LOCAL_OPENS AVAILABLE, ARE_LOCAL "local-opens-persistent [s];" },
	{ HANDLES LOCAL_OPENS SHARE("/a") ANNOUNCES "yes\n",
	  ARE_LOCAL "local-opens-persistent [s];" },
	{ GLOBAL LOCAL_OPENS AVAILABLE,
	  ARE_LOCAL CANNOT("persistent handles = no") CANNOT("ctdb:smbXsrv_open_global.tdb = no") },
	{ GLOBAL SHARE("/a") LOCAL_OPENS, "" },
	{ GLOBAL LOCAL_OPENS "\tlock directory = /run/samba\n", ARE_LOCAL },
	{ GLOBAL LOCAL_OPENS "\tlock directory = /drbd/lock\n",
	  ARE_LOCAL "local-opens-directory /drbd/lock is on ocfs2;" },
	{ GLOBAL "\tlock directory = /drbd/lock\n", "" },
	{ GLOBAL "\tctdb:group_mapping.tdb = off\n",
	  "local-database ctdb:group_mapping.tdb = no, so groups may differ between nodes;" },
	{ HANDLES "\tctdb:locking.tdb = no\n" AVAILABLE,
	  "not-clustered ctdb:locking.tdb = no;" CANNOT("ctdb:locking.tdb = no") },
	/* Samba opens these without asking smb.conf, and reads no "ctdb:" of a share */
	{ HANDLES "\tctdb:locking_persistent.tdb = no\n" AVAILABLE "\tctdb:brlock.tdb = no\n", "" },
	{ HANDLES SHARE("/a") ASKS "\tvfs objects = fruit\n\tfruit:time machine = yes\n", "" },
	{ HANDLES SHARE("/a") ASKS "\tfruit:time machine = yes\n", CANNOT("posix locking = yes") },
	{ HANDLES AVAILABLE "\tvfs objects = gpfs\n", CANNOT("gpfs:leases = yes") },
	{ HANDLES AVAILABLE "\tvfs objects = gpfs\n\tgpfs:leases = no\n", "" },
	{ HANDLES SHARE("/lv") ASKS NO_POSIX, LACKS OTHER_ID },
	{ HANDLES FILEID AVAILABLE "\tfileid:algorithm = hostname\n",
	  "fileid-local [s]: fileid:algorithm = hostname;" OTHER_ID },
	{ GLOBAL SHARE("/a") ANNOUNCES "yes\n", "handles-announced [s]: persistent handles = no;" },
	{ HANDLES SHARE("/a") NO_POSIX ANNOUNCES "yes\n", "" },
};

/* Frees them */
static void findings_expect(struct cib_findings *f, size_t row, const char *should)
{
	char text[2048] = "";

	for (size_t k = 0; k < f->n; k++) {
		const struct cib_rule_row *rule = cib_rule_row(f->list[k].rule);
		size_t len = strlen(text);

		(void)snprintf(text + len, sizeof(text) - len, "%s %s;", rule->name,
			       f->list[k].text + strlen(rule->sentence) + 2);
	}
	if (strcmp(text, should) != 0)
		fail_msg("row %zu: found %s, not %s", row, text, should);
	cib_findings_free(f);
}

static void settings(void **state)
{
	char mounts[] = "/tmp/cotdb-mounts-XXXXXX";
	int fd = mkstemp(mounts);

	(void)state;
	assert_int_equal(write(fd, MOUNTS, strlen(MOUNTS)), strlen(MOUNTS));
	(void)close(fd);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cib_findings f = { 0 };
		struct smb_conf conf;

		assert_int_equal(smb_conf_parse(strdup(rows[i].conf), &conf), 0);
		check_shares(&conf, mounts, "4.22.11-Debian", 1, &f);
		findings_expect(&f, i, rows[i].found);
		smb_conf_free(&conf);
	}
	(void)unlink(mounts);
}

static void announcement_by_version(void **state)
{
#define ANNOUNCED SHARE("/a") ANNOUNCES "yes\n"
#define HARMLESS  "handles-announced [s]: persistent handles = no;"
#define COSTLY	  "no-durable-handles [s];"
	static const struct {
		const char *version, *conf, *found;
	} cases[] = {
		{ "4.24.5", GLOBAL ANNOUNCED, HARMLESS },
		{ "4.25.0rc1", GLOBAL ANNOUNCED, COSTLY },
		{ "4.100.0", GLOBAL ANNOUNCED, COSTLY },
		{ "5.0.0", GLOBAL ANNOUNCED, COSTLY },
		{ "4.x", GLOBAL ANNOUNCED, COSTLY },
		{ "", GLOBAL ANNOUNCED, "no-durable-handles [s]: Samba's version is unknown;" },
		{ "", GLOBAL SHARE("/a"), "" },
		{ "4.25.4", GLOBAL ANNOUNCES "yes\n" SHARE("/a"), COSTLY },
		{ "4.25.4", GLOBAL ANNOUNCES "yes\n" SHARE("/a") ANNOUNCES "no\n", "" },
		{ "4.25.4", GLOBAL ANNOUNCED "\tsmb3 ca so:max lease mask = RWH\n", HARMLESS },
		{ "4.25.4", GLOBAL ANNOUNCED "\tsmb3 ca:max lease mask = RWH\n", COSTLY },
		{ "4.25.4", GLOBAL ANNOUNCED ASKS NO_POSIX, CANNOT("persistent handles = no") },
		{ "4.25.4", HANDLES ANNOUNCED NO_POSIX, "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cib_findings f = { 0 };
		struct smb_conf conf;

		assert_int_equal(smb_conf_parse(strdup(cases[i].conf), &conf), 0);
		check_handles(&conf, 1, false, cases[i].version, 1, &f);
		findings_expect(&f, i, cases[i].found);
		smb_conf_free(&conf);
	}
}

#define CLONE(id, agent, name, value)                                                              \
	"<clone id='c_" id "'><primitive id='p_" id "' class='ocf' " agent                         \
	"><instance_attributes id='" id "'><nvpair id='n" id "' name='" name "' value='" value     \
	"'/></instance_attributes></primitive></clone>"
#define FILESYSTEM(id) CLONE(id, "provider='heartbeat' type='Filesystem'", "directory", "/" id "/")
#define CIB(constraints)                                                                           \
	"<cib><configuration><resources>" CLONE("smbd", "provider='cotdb' type='smbd'", "a", "b")  \
	    CLONE("cotdb", "provider='cotdb' type='cotdbd'", "recovery_lock", "/lock/file")        \
		FILESYSTEM("lock") FILESYSTEM("data") "</resources><constraints>" constraints      \
						      "</constraints></configuration></cib>"
#define ORDER	  "<rsc_order id='o' first='c_data' then='c_smbd'/>"
#define WITH	  "<rsc_colocation id='l' rsc='c_smbd' with-rsc='c_data' score='INFINITY'/>"
#define UNORDERED "not-ordered c_smbd must start after c_data, which has [s];"
#define UNPLACED  "not-placed c_smbd must run with c_data, which has [s];"

#define VANISHING(options)                                                                         \
	"<cib><configuration><resources>" CLONE(                                                   \
	    "smbd", "provider='cotdb' type='smbd'", "a",                                           \
	    "b") "<primitive id='p_fs' class='ocf' provider='heartbeat' type='Filesystem'>"        \
		 "<instance_attributes id='i'><nvpair id='d' name='directory' value='/top/fs'/>"   \
		 "<nvpair id='o' name='options' value='" options "'/></instance_attributes>"       \
		 "</primitive></resources></configuration></cib>"
#define VANISHES "mount-vanishes p_fs, in [s];"

static void mounts_of_pacemaker(void **state)
{
	static const char *const cases[][3] = {
		{ CIB(""), GLOBAL SHARE("/data/a") SHARE("/data"), UNORDERED UNPLACED },
		{ CIB(ORDER), GLOBAL SHARE("/data/%U"), UNPLACED },
		{ CIB(WITH), GLOBAL SHARE("/data"), UNORDERED },
		{ CIB(ORDER WITH), GLOBAL SHARE("/data"), "" },
		{ CIB(""), GLOBAL SHARE("/lock/a") SHARE("/data2"), "" },
		{ VANISHING("acl,auto_unmount"), GLOBAL SHARE("/top/fs"), VANISHES },
		{ VANISHING("auto_unmount"), GLOBAL SHARE("/top"), VANISHES },
		{ VANISHING("auto_unmount"), GLOBAL SHARE("/top/fs/a") SHARE("/top/fs/%U"), "" },
		{ VANISHING("acl"), GLOBAL SHARE("/top/fs"), "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cib_findings f = { 0 };
		char error[CIB_TEXT_SIZE];
		struct smb_conf conf;
		struct cib *cib;

		assert_int_equal(
		    cib_of_text(cases[i][0], strlen(cases[i][0]), &cib, error, sizeof(error)), 0);
		assert_int_equal(smb_conf_parse(strdup(cases[i][1]), &conf), 0);
		check_share_mounts(cib, &cib->primitives[0], &conf, "/dev/null", &f);
		findings_expect(&f, i, cases[i][2]);
		smb_conf_free(&conf);
		cib_free(cib);
	}
}

#define SECTION(name)	   "Processing section \"[" name "]\"\n"
#define DOING(name, value) "doing parameter " name " = " value "\n"
#define IGNORED(name, value)                                                                       \
	DOING(name, value)                                                                         \
	"Unknown parameter encountered: \"" name "\"\nIgnoring unknown parameter \"" name "\"\n"
#define TOO_OLD CANNOT("this version of Samba does not know the setting")

static void old_samba(void **state)
{
	static const struct {
		const char *log, *found;
	} logs[] = {
		{ "", "" },
		{ SECTION("r") SECTION("s") IGNORED("ContinuousAvailability", "True") SECTION("t"),
		  TOO_OLD },
		{ SECTION("s") IGNORED("continuous availability", "no"), "" },
		{ SECTION("s") DOING("continuous availability", "yes") IGNORED("other", "yes"),
		  "" },
		{ SECTION("s") DOING("continuous availability", "yes") IGNORED("empty", ""), "" },
		{ SECTION("s") "doing parameter continuous availability = yes", "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(logs) / sizeof(logs[0]); i++) {
		struct cib_findings f = { 0 };

		check_handles_ignored(logs[i].log, 1, &f);
		findings_expect(&f, i, logs[i].found);
	}
}

static void no_dump(void **state)
{
	static const char *const texts[] = { "", "\ta = b\n", "[\n", "[s]\n\t=\n" };

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		struct smb_conf conf;

		assert_int_equal(smb_conf_parse(strdup(texts[i]), &conf), -EBADMSG);
		smb_conf_free(&conf);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(settings),
					    cmocka_unit_test(announcement_by_version),
					    cmocka_unit_test(old_samba), cmocka_unit_test(no_dump),
					    cmocka_unit_test(mounts_of_pacemaker) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
