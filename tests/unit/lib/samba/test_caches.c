/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_caches.c: which mounts are tested, and what a volfile means. filesystems/caches has the real clients. */
#include <endian.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/samba/caches.h"
#include "lib/fd.h"
#include "lib/status/field.h"

#define OPTION(name, value)   "    option " name " " value "\n"
#define VOLUME(type, options) "volume v\n    type " type "\n" options "end-volume\n\n"
#define BRICK(host)	      VOLUME("protocol/client", OPTION("remote-host", host))
#define REPLICATE	      VOLUME("cluster/replicate", "")
#define WITH_ARBITER	      VOLUME("cluster/replicate", OPTION("arbiter-count", "1"))
#define DISPERSE	      VOLUME("cluster/disperse", OPTION("redundancy", "1"))
#define DISTRIBUTE	      VOLUME("cluster/distribute", "")
#define CACHE(name)	      VOLUME("performance/" name, "")
#define TOP		      VOLUME("debug/io-stats", "") VOLUME("meta", "")
#define THREE		      BRICK("a") BRICK("b") BRICK("c")
#define USUAL		      THREE REPLICATE DISTRIBUTE
#define DEFAULTS                                                                                   \
	USUAL CACHE("write-behind") CACHE("open-behind") CACHE("quick-read") CACHE("md-cache") TOP

static const char *text_of(json *value)
{
	return json_object_to_json_string_ext(value, JSON_C_TO_STRING_PLAIN);
}

/* The caller puts the result */
static json *judged(const char *volfile, size_t len, bool is_bypassed, bool *is_complete)
{
	json *mount = json_object_new_object();
	char *text = strndup(volfile, len);

	add_bool(mount, "is_bypassed", is_bypassed);
	*is_complete = gluster_volfile_judge(text, mount);
	free(text);
	return mount;
}

static void test_volfiles(void **state)
{
	static const struct {
		const char *volfile, *caches;
		bool is_replicated, is_bypassed;
	} rows[] = {
		{ DEFAULTS, "[\"write-behind\",\"quick-read\"]", false, false },
		{ DEFAULTS, "[\"quick-read\"]", false, true },
		{ USUAL CACHE("read-ahead") CACHE("io-cache") TOP, "[\"read-ahead\",\"io-cache\"]",
		  true, false },
		{ USUAL VOLUME("performance/io-cache", OPTION("pass-through", "on")) TOP, "[]",
		  true, false },
		{ USUAL BRICK("snapshots") TOP, "[]", true, false },
		{ THREE WITH_ARBITER DISTRIBUTE TOP, "[]", true, false },
		{ THREE DISPERSE DISTRIBUTE TOP, "[]", true, false },
		{ THREE DISTRIBUTE TOP, "[]", false, false },
		{ BRICK("a") BRICK("a") BRICK("b") WITH_ARBITER DISTRIBUTE TOP, "[]", false,
		  false },
		{ BRICK("a") BRICK("a") BRICK("b") DISPERSE DISTRIBUTE TOP, "[]", false, false },
		{ BRICK("a") BRICK("a") REPLICATE USUAL TOP, "[]", false, false },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		bool is_complete;
		json *mount = judged(rows[i].volfile, strlen(rows[i].volfile), rows[i].is_bypassed,
				     &is_complete);

		assert_true(is_complete);
		assert_string_equal(text_of(field(mount, "caches")), rows[i].caches);
		assert_int_equal(field_bool(mount, "is_replicated", false), rows[i].is_replicated);
		json_object_put(mount);
	}
}

/* However it is cut, a volfile with write-behind is never approved */
static void test_short_volfile(void **state)
{
	(void)state;
	for (size_t len = 0; len <= strlen(DEFAULTS); len++) {
		bool is_complete;
		json *mount = judged(DEFAULTS, len, false, &is_complete);

		assert_true(!is_complete || field_count(mount, "caches") == 2);
		assert_false(field_bool(mount, "is_replicated", true));
		json_object_put(mount);
	}
}

/* In any order and with any damage, only what the text names is reported */
static void test_random_volfiles(void **state)
{
	static const char *const parts[] = { THREE THREE,  THREE,	  REPLICATE,
					     WITH_ARBITER, DISPERSE,	  DISTRIBUTE,
					     TOP,	   "option\n",	  CACHE("io-cache"),
					     "type \n",	   "end-volume\n" };
	static char text[1 << 16];
	unsigned int seed = 1;

	(void)state;
	for (size_t round = 0; round < 2000; round++) {
		const size_t kinds = sizeof(parts) / sizeof(parts[0]);
		char *end = text;
		bool is_complete;
		json *mount;

		/* Some rounds begin with more bricks than a set can have */
		for (size_t i = 0; i < 40; i++)
			end =
			    stpcpy(end, parts[i < round % 20 ? 0 : (size_t)rand_r(&seed) % kinds]);
		for (size_t i = 0; i < round % 7; i++)
			text[rand_r(&seed) % (end - text)] = (char)rand_r(&seed);
		mount = judged(text, strlen(text), false, &is_complete);
		assert_true(field_count(mount, "caches") == 0 ||
			    strstr(text, "io-cache") != nullptr);
		assert_true(is_complete || !field_bool(mount, "is_replicated", true));
		json_object_put(mount);
	}
}

static void test_mounts_of_shares(void **state)
{
	static const char table[] = "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n"
				    "2 1 0:2 / /g rw - fuse.glusterfs fs1:/files/sub rw\n"
				    "3 1 0:2 /a /bound rw - fuse.glusterfs fs1:/files/sub rw\n"
				    "4 1 0:4 / /top/ceph rw - fuse.ceph-fuse ceph-fuse rw\n"
				    "5 1 0:5 / /kernel rw - ceph 192.0.2.1:/ rw\n"
				    "6 1 0:6 /a /left rw - fuse.glusterfs fs1:/other rw\n";
#define MODULE "\tvfs objects = glusterfs\n"
	static const struct {
		const char *shares, *found;
	} rows[] = {
		{ "[s]\n\tpath = /g/a\n[t]\n\tpath = /g/%U\n", "/g files;" },
		{ "[s]\n\tpath = /bound\n", "/g files;" },
		{ "[s]\n\tpath = /left\n", "/left other untested;" },
		{ "[s]\n\tpath = /top\n", "/top/ceph -;" },
		{ "[s]\n\tpath = /g\n\t"
		  "read only = Yes\n",
		  "" },
		{ "[s]\n\tpath = /kernel\n[t]\n\tpath = /g\n\tvfs objects = ceph\n", "" },
		{ "[homes]\n", "/g files;" },
		{ "[files]\n" MODULE, "/g files bypassed;" },
		{ "[files]\n" MODULE "[s]\n\tpath = /g\n", "/g files;" },
		{ "[files]\n\tglusterfs:volume = far\n" MODULE, "- far bypassed untested;" },
	};
	const int fd = fd_memory_of(table, strlen(table));
	struct mounts mounts;
	char path[64];

	(void)state;
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	assert_int_equal(mounts_read_details(path, &mounts), 0);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		json *list = json_object_new_array();
		char *text, found[256] = "";
		struct smb_conf conf;

		assert_true(asprintf(&text,
				     "[global]\n\t"
				     "read only = No\n%s",
				     rows[i].shares) > 0);
		assert_int_equal(smb_conf_parse(text, &conf), 0);
		caches_add_shares(list, &mounts, &conf, "flock:/g/.cotdb/lock");
		FOR_EACH_IN (mount, list)
			(void)snprintf(found + strlen(found), sizeof(found) - strlen(found),
				       "%s %s%s%s;", field_text(mount, "mount", "-"),
				       field_text(mount, "volume", "-"),
				       field_bool(mount, "is_bypassed", false) ? " bypassed" : "",
				       field(mount, "why") != nullptr ? " untested" : "");
		assert_string_equal(found, rows[i].found);
		smb_conf_free(&conf);
		json_object_put(list);
	}
	mounts_free(&mounts);
	(void)close(fd);
}

/* A child gives the same answer to both of the questions */
static json *ceph_judged(const char *answer, uint32_t len)
{
	char directory[] = "/tmp/cotdb-caches-XXXXXX", question[128];
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	const int listener = socket(AF_UNIX, SOCK_STREAM, 0);
	const uint32_t len_be = htobe32(len);
	json *mount = json_object_new_object();
	pid_t pid;

	assert_non_null(mkdtemp(directory));
	(void)snprintf(address.sun_path, sizeof(address.sun_path), "%s/asok", directory);
	assert_int_equal(bind(listener, (struct sockaddr *)&address, sizeof(address)), 0);
	assert_int_equal(listen(listener, 1), 0);
	assert_true((pid = fork()) >= 0);
	for (int fd; pid == 0 && (fd = accept(listener, nullptr, nullptr)) >= 0; (void)close(fd))
		if (read(fd, question, sizeof(question)) > 0 &&
		    fd_write(fd, &len_be, sizeof(len_be)) == 0)
			(void)fd_write(fd, answer, strlen(answer));
	if (pid == 0)
		_exit(1);
	add_text(mount, "mount", "/fs");
	ceph_caches_read(mount, address.sun_path);
	(void)kill(pid, SIGKILL);
	(void)waitpid(pid, nullptr, 0);
	(void)close(listener);
	(void)unlink(address.sun_path);
	(void)rmdir(directory);
	return mount;
}

static void test_ceph_answers(void **state)
{
#define ANSWER(directory, value)                                                                   \
	"{\"metadata\": {\"mount_point\": \"" directory "\"}, \"" CEPH_NO_PAGES "\": " value "}"
	static const struct {
		const char *answer;
		uint32_t missing_bytes;
		bool is_tested;
		size_t caches;
	} rows[] = {
		{ ANSWER("/fs", "\"false\""), 0, true, 1 },
		{ ANSWER("/fs", "\"true\""), 0, true, 0 },
		{ ANSWER("/other", "\"false\""), 0, false, 0 },
		{ ANSWER("/fs", "null"), 0, false, 0 },
		{ ANSWER("/fs", "\"true\""), 1, false, 0 },
		{ ANSWER("/fs", "\"true\""), 1U << 31, false, 0 },
		{ "[", 0, false, 0 },
		{ "", 0, false, 0 },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		json *mount = ceph_judged(rows[i].answer,
					  (uint32_t)strlen(rows[i].answer) + rows[i].missing_bytes);

		assert_int_equal(field(mount, "why") == nullptr, rows[i].is_tested);
		assert_int_equal(field_count(mount, "caches"), rows[i].caches);
		json_object_put(mount);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_volfiles),	cmocka_unit_test(test_short_volfile),
		cmocka_unit_test(test_random_volfiles), cmocka_unit_test(test_mounts_of_shares),
		cmocka_unit_test(test_ceph_answers),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
