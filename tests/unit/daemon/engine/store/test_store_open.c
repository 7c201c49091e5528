/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_store_open.c: what a persistent database's file is taken for when it is opened: files that others have
 * made, and those of other nodes' numbers
 */
#include "persistent_world.h"
#include "tests/unit/host_order.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Words that cotdb cannot have written there are none of its */
static void test_foreign_names(void **state)
{
	static const struct {
		uint32_t generation, tag;
		uint64_t seq;
		bool is_own;
	} words[] = {
		{ UINT32_MAX, 0, 8, false }, { UINT32_MAX, 7, 8, false }, { 11, 7, 8, false },
		{ 0, 7, 8, false },	     { 10, 0, 8, false },	  { 10, 7, 8, true },
		{ 10, 7, 0, false }, /* the generation was noted, and nothing committed */
	};
	struct world *w = *state;

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		struct made m = made_new(path_of(w));
		struct core_content content;

		made_add(&m, "user", "games");
		made_sequence(&m, words[i].generation, words[i].tag, words[i].seq);
		tdb_close(m.tdb);
		content = opened(w);
		assert_int_equal(content.generation, words[i].is_own ? words[i].generation : 0);
		assert_int_equal(content.seq, words[i].seq);
		assert_int_not_equal(content.tag, 0);
		assert_int_equal(content.tag == words[i].tag, words[i].is_own);
		assert_int_equal(past_of(w).n, 0);
		store_db_close(&w->engine, P);
		assert_int_equal(unlink(path_of(w)), 0);
	}
}

static uint32_t fingerprint(struct world *w, uint64_t rsn, const char *const *keys,
			    const char *const *bodies)
{
	struct made m = made_new(path_of(w));
	struct core_content content;

	m.rsn = rsn;
	for (size_t i = 0; keys[i] != NULL; i++)
		made_add(&m, keys[i], bodies[i]);
	if (rsn > 1)
		made_sequence(&m, 0, 0, rsn);
	tdb_close(m.tdb);
	content = opened(w);
	assert_int_equal(content.generation, 0);
	store_db_close(&w->engine, P);
	assert_int_equal(unlink(path_of(w)), 0);
	return content.tag;
}

/* The golden value: other nodes, and other releases, have to come to the same */
static void test_fingerprint(void **state)
{
	const char *abc[] = { "a", "b", "c", NULL }, *cab[] = { "c", "a", "b", NULL };
	const char *one[] = { "1", "2", "", NULL }, *two[] = { "", "1", "2", NULL };
	const char *other[] = { "2", "1", "", NULL }, *joint[] = { "b1", "", "", NULL };
	const char *none[] = { NULL }, *ab[] = { "a", "b", NULL };
	struct world *w = *state;
	uint32_t tag = fingerprint(w, 0, abc, one);

	assert_int_equal(tag, BY_ORDER(0x11a62a44, 0x442da716));
	assert_int_equal(fingerprint(w, 5, cab, two), tag); /* order, headers, sequence number */
	assert_int_equal(fingerprint(w, 0, ab, one), tag);  /* "c" was deleted */
	assert_int_not_equal(fingerprint(w, 0, abc, other), tag);
	assert_int_not_equal(fingerprint(w, 0, abc, joint), tag);
	assert_int_equal(fingerprint(w, 0, none, none), 0);
	assert_int_equal(fingerprint(w, 9, none, none), 0);
}

/* A Samba server without clustering has no headers in its files */
static void test_unconverted(void **state)
{
	struct world *w = *state;
	struct made m = made_new(path_of(w));
	struct stat before, after;

	m.is_headless = true;
	made_add_bytes(&m, "INFO/version", 13, "\4\0\0\0", 4);
	made_add(&m, "RID_000003e8", "games");
	made_add(&m, "USER_games", "a long record, with a name, a home and a secret");
	tdb_close(m.tdb);
	assert_int_equal(stat(path_of(w), &before), 0);
	assert_true(opened(w).is_damaged);
	assert_non_null(strstr(store_db_damage(&w->engine, P), "ltdbtool convert -s0"));
	store_db_close(&w->engine, P);
	assert_int_equal(stat(path_of(w), &after), 0);
	assert_int_equal(before.st_mtim.tv_nsec, after.st_mtim.tv_nsec);
	/* What ltdbtool makes of it */
	assert_int_equal(unlink(path_of(w)), 0);
	m = made_new(path_of(w));
	made_add_bytes(&m, "INFO/version", 13, "\4\0\0\0", 4);
	made_add(&m, "RID_000003e8", "games");
	tdb_close(m.tdb);
	assert_false(opened(w).is_damaged);
	assert_null(store_db_damage(&w->engine, P));
}

/* The directory has files of other nodes' numbers: the one that was committed to last is copied, with
 * its past. What ctdbd has left in the words of the generation does not make one the last. */
static void test_other_numbers(void **state)
{
	static const struct {
		const char *number;
		uint32_t generation;
		uint64_t seq;
	} files[] = { { "0", 9, 30 }, { "1", 10, 3 }, { "10", 10, 2 }, { "7", UINT32_MAX, 99 } };
	struct world *w = *state;
	struct history_note note = { .n = 1 };
	char path[256];

	note.content[0] = (struct history_of){ 10, 7, past_make(2, 5) };
	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
		struct made m;

		snprintf(path, sizeof(path), "%s/persistent/p.tdb.%s", w->dir, files[i].number);
		m = made_new(path);
		made_add(&m, "from", files[i].number);
		made_sequence(&m, files[i].generation, 7, files[i].seq);
		tdb_close(m.tdb);
		if (i == 1)
			assert_int_equal(history_file_write(path, &note), 0);
	}
	shell("cd %s/persistent && echo junk >p.tdb.5 && md5sum p.tdb.* >../before", w->dir);
	/* One that cannot be copied now: an empty one must not take its place */
	shell("mkdir %s.tmp", path_of(w));
	assert_int_equal(store_find_persistent(&w->engine), -EISDIR);
	assert_int_equal(w->core.found, 0);
	shell("rmdir %s.tmp", path_of(w));
	assert_int_equal(store_find_persistent(&w->engine), 0);
	assert_int_equal(w->core.found, 1);
	shell("cd %s/persistent && md5sum --quiet -c ../before", w->dir);
	assert_int_equal(opened(w).generation, 10);
	assert_int_equal(content_of(w).seq, 3);
	assert_past(past_of(w), note.content[0].past);
	/* From now on it has its own, however old */
	store_db_close(&w->engine, P);
	shell("cd %s/persistent && cp p.tdb.0 p.tdb.2", w->dir);
	assert_int_equal(store_find_persistent(&w->engine), 0);
	assert_int_equal(opened(w).generation, 9);
	/* A file that cannot be opened is not one that is not there; one that no cluster can have
	 * is */
	w->core.found_rc = -EIO;
	assert_int_equal(store_find_persistent(&w->engine), -EIO);
	w->core.found_rc = -EEXIST;
	assert_int_equal(store_find_persistent(&w->engine), 0);
}

/* A file with that one record; generation 0: as a tool makes it. seq 0: without a sequence number */
static void number_make(struct world *w, const char *number, const char *body, uint32_t generation,
			uint64_t seq)
{
	char path[256];
	struct made m;

	snprintf(path, sizeof(path), "%s/persistent/p.tdb.%s", w->dir, number);
	m = made_new(path);
	if (body != NULL)
		made_add_bytes(&m, KEY.p, KEY.len, body, strlen(body));
	if (generation != 0 || seq != 0)
		made_sequence(&m, generation, 7, seq);
	tdb_close(m.tdb);
}

/* The node's own file gives way to another number's only when that has all of it, and is kept */
static void test_own_number(void **state)
{
	struct world *w = *state;
	struct history_note note = { .n = 1 };
	char path[256], saved[320];
	struct stat st;

	/* `ltdbtool convert` has made the own one: nobody has committed to it, but it has users */
	number_make(w, "2", "converted", 0, 0);
	number_make(w, "0", "stale", 0, 8);
	number_make(w, "1", "stale", 9, 8);
	assert_int_equal(store_find_persistent(&w->engine), 0);
	assert_int_equal(opened(w).generation, 0);
	assert_value(w, "converted");
	store_db_close(&w->engine, P);
	/* This node had the number 1 meanwhile */
	shell("rm %s/persistent/*", w->dir);
	number_make(w, "2", "before", 8, 3);
	number_make(w, "1", "after", 9, 4);
	snprintf(path, sizeof(path), "%s/persistent/p.tdb.1", w->dir);
	note.content[0] =
	    (struct history_of){ 9, 7, { .epoch = { { 8, 7, CORE_EPOCH_ALL } }, .n = 1 } };
	assert_int_equal(history_file_write(path, &note), 0);
	assert_int_equal(store_find_persistent(&w->engine), 0);
	assert_int_equal(opened(w).generation, 9);
	assert_value(w, "after");
	store_db_close(&w->engine, P);
	assert_int_equal(files_like(w, ".replaced-*", saved, sizeof(saved)), 1);
	assert_int_equal(stat(saved, &st), 0);
	assert_int_equal(st.st_mode & S_IWUSR, 0); /* no admin has to decide about it */
	shell("mv %s %s && chmod u+w %s", saved, path_of(w), path_of(w));
	assert_int_equal(opened(w).generation, 8);
	assert_value(w, "before");
	/* Which of the others: one that was never committed to has more than an empty one */
	store_db_close(&w->engine, P);
	shell("rm %s/persistent/*", w->dir);
	number_make(w, "0", NULL, 9, 0);
	number_make(w, "1", "converted", 0, 0);
	number_make(w, "3", NULL, 0, 8);
	assert_int_equal(store_find_persistent(&w->engine), 0);
	assert_int_equal(opened(w).generation, 0);
	assert_value(w, "converted");
}

/* What a loss of power may leave of a new file, and what it cannot */
static void test_empty_file(void **state)
{
	struct world *w = *state;
	struct core_history past = past_make(1, 1);

	shell(": >%s", path_of(w));
	assert_false(opened(w).is_damaged);
	store_history_note(&w->engine, P, 9, 7, &past);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	store_db_close(&w->engine, P);
	shell(": >%s", path_of(w));
	assert_true(opened(w).is_damaged);
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		WORLD(test_foreign_names), WORLD(test_fingerprint), WORLD(test_unconverted),
		WORLD(test_other_numbers), WORLD(test_own_number),  WORLD(test_empty_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return world_main(argc, argv, tests_run);
}
