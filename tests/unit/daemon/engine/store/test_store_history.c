/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_store_history.c: the history of a persistent database's version, and the note that holds it */
#include "persistent_world.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/fatal.h"

static bool is_committer_idle(struct world *w)
{
	return committer_busy(w) == NULL;
}

static bool is_committer_busy(struct world *w)
{
	return committer_busy(w) != NULL;
}

/* Whenever the node stops, the file's content has its own past: before the note, between note and
 * transaction, after both */
static void test_stopped_between(void **state)
{
	struct world *w = *state;
	struct core_history first = past_make(3, 4), second = past_make(3, CORE_HISTORY_MAX);
	const char *path = path_of(w);

	assert_int_equal(opened(w).tag, 0);
	store_history_note(&w->engine, P, 20, 7, &first);
	assert_int_equal(apply(w, 1, 20, 7), 0);
	assert_int_equal(content_of(w).generation, 20);
	assert_past(past_of(w), first);
	store_db_close(&w->engine, P);
	shell("cp %s %s/db1; cp %s.history %s/note1", path, w->dir, path, w->dir);
	assert_int_equal(opened(w).generation, 20);
	store_history_note(&w->engine, P, 21, 9, &second);
	assert_int_equal(apply(w, 2, 21, 9), 0);
	assert_int_equal(apply(w, 3, 21, 9), 0); /* the note holds for all of that generation */
	assert_past(past_of(w), second);
	store_db_close(&w->engine, P);
	assert_int_equal(opened(w).generation, 21);
	assert_past(past_of(w), second);
	store_db_close(&w->engine, P);
	/* the note was written, the transaction not done */
	shell("cp %s %s/db2; cp %s/db1 %s", path, w->dir, w->dir, path);
	assert_int_equal(opened(w).generation, 20);
	assert_past(past_of(w), first);
	store_db_close(&w->engine, P);
	/* ... the note was half written */
	shell("cp %s/note1 %s.history; echo cotdb-hi >%s.history.tmp", w->dir, path, path);
	assert_int_equal(opened(w).generation, 20);
	assert_past(past_of(w), first);
	/* another content comes next than the one that was noted */
	store_history_note(&w->engine, P, 22, 5, &second);
	assert_int_equal(apply(w, 2, 22, 5), 0);
	assert_past(past_of(w), second);
}

/* The worker dies at any moment: the job is done again, and comes to the same */
static void test_worker_killed(void **state)
{
	struct world *w = *state;
	struct store *s = w->engine.store;

	assert_int_equal(opened(w).tag, 0);
	for (uint32_t i = 1; i <= 12; i++) {
		struct core_history past = past_make(1, i);
		uint64_t until;

		store_history_note(&w->engine, P, 20 + i, i, &past);
		apply_begin(w, i, 20 + i, i);
		(void)run_for(w, is_applied, i / 2); /* milliseconds into the work */
		for (size_t k = 0; k < STORE_COMMITTERS; k++)
			if (s->committer[k].job != NULL)
				kill(s->committer[k].channel.pid, SIGKILL);
		until = monotonic_ms() + WAIT_MS;
		while (w->core.applied == 0 && monotonic_ms() < until)
			(void)run_for(w, is_applied, 100);
		assert_int_equal(w->core.applied, 1);
		assert_int_equal(w->core.rc, 0);
		assert_int_equal(content_of(w).generation, 20 + i);
		assert_past(past_of(w), past);
	}
}

/* ... but not for ever: all nodes wait for it */
static void test_workers_killed(void **state)
{
	struct world *w = *state;

	assert_int_equal(opened(w).tag, 0);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	assert_int_equal(tdb_transaction_start(store_db_by_id(w->engine.store, P)->tdb), 0);
	apply_begin(w, 2, 9, 7); /* waits for that */
	for (size_t i = 0; i < 5; i++) {
		assert_int_equal(w->core.applied, 0);
		assert_true(run_for(w, is_committer_busy, WAIT_MS));
		assert_int_equal(kill(committer_busy(w)->channel.pid, SIGKILL), 0);
		assert_true(run_for(w, is_committer_idle, WAIT_MS));
	}
	assert_int_equal(w->core.applied, 1);
	assert_int_equal(w->core.rc, -EIO);
	assert_int_equal(tdb_transaction_cancel(store_db_by_id(w->engine.store, P)->tdb), 0);
	assert_int_equal(apply(w, 3, 9, 7), 0);
}

static void on_fatal(void *arg, enum reason why, const char *text)
{
	(void)arg;
	_exit(why != REASON_ENGINE_RESTARTING || strstr(text, "version of p.tdb") == NULL);
}

/* libtdb reports a failed lock as a missing record. With version 0, any other node's replica would win. */
static void test_version_cannot_be_read(void **state)
{
	struct world *w = *state;
	int status;
	pid_t pid;

	assert_int_equal(opened(w).tag, 0);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	pid = fork();
	if (pid == 0) {
		fatal_ways_set(&(struct fatal_ways){ .on_fatal = on_fatal });
		(void)close(
		    tdb_fd(store_db_by_id(w->engine.store, P)->tdb)); /* the mapping stays */
		(void)content_of(w);
		_exit(2);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
}

/* Without its past on disk nothing is written */
static void test_note_fails(void **state)
{
	struct world *w = *state;
	struct core_history past = past_make(1, 1);

	assert_int_equal(opened(w).tag, 0);
	assert_int_equal(apply(w, 1, 9, 7), 0);
	shell("mkdir %s.history.tmp", path_of(w));
	store_history_note(&w->engine, P, 10, 7, &past);
	assert_int_equal(apply(w, 2, 10, 7), -EISDIR);
	assert_int_equal(content_of(w).generation, 9);
	assert_value(w, "value 1");
	shell("rmdir %s.history.tmp", path_of(w));
}

static void test_damaged_note(void **state)
{
	struct world *w = *state;
	struct core_history past = past_make(1, 3);

	assert_int_equal(opened(w).tag, 0);
	store_history_note(&w->engine, P, 10, 7, &past);
	assert_int_equal(apply(w, 1, 10, 7), 0);
	shell("sed -i s/past/pest/ %s.history", path_of(w));
	assert_int_equal(opened(w).generation, 10); /* which the node knows */
	assert_int_equal(past_of(w).n, 0);
	store_history_note(&w->engine, P, 12, 7, &past);
	assert_int_equal(apply(w, 2, 12, 7), 0);
	assert_int_equal(opened(w).generation, 12);
	assert_past(past_of(w), past);
}

static uint32_t random_of(uint32_t below)
{
	static uint32_t x = 2463534242U;

	x ^= x << 13;
	x ^= x >> 17;
	x ^= x << 5;
	return x % below;
}

/* Whatever is in the file, also with a right sum: a note that fits, or none, and what is read is
 * written as it was */
static void test_parser(void **state)
{
	static char text[HISTORY_MAX_SIZE], again[HISTORY_MAX_SIZE];
	static struct history_note note, other;
	unsigned int good = 0;

	(void)state;
	for (unsigned int round = 0; round < 20000; round++) {
		struct state_text t = { .p = text, .size = sizeof(text) };
		struct state_text u = { .p = again, .size = sizeof(again) };

		note = (struct history_note){ .n = random_of(3) };
		for (size_t i = 0; i < note.n; i++)
			note.content[i] = (struct history_of){
				1 + random_of(9) * 2 + (uint32_t)i, random_of(UINT32_MAX),
				past_make(random_of(1U << 31), random_of(3) * 32)
			};
		if (round == 0) { /* the longest */
			note.n = 2;
			for (size_t i = 0; i < 2; i++) {
				note.content[i].generation = UINT32_MAX - (uint32_t)i;
				note.content[i].past.n = CORE_HISTORY_MAX;
				for (size_t k = 0; k < CORE_HISTORY_MAX; k++)
					note.content[i].past.epoch[k] =
					    (struct core_epoch){ UINT32_MAX, UINT32_MAX,
								 UINT64_MAX - 1 };
			}
		}
		history_text(&t, &note);
		assert_false(t.has_overflowed);
		assert_int_equal(history_parse(text, t.len, &other), 0);
		assert_int_equal(other.n, note.n);
		for (size_t i = 0; i < note.n; i++)
			assert_past(other.content[i].past, note.content[i].past);
		t.len = (size_t)(strstr(text, "sum ") - text);
		for (uint32_t i = random_of(4); i > 0; i--) {
			size_t at = random_of((uint32_t)t.len), n = random_of(40);

			if (random_of(2) == 0) {
				text[at] = "0123456789abcdef \nall"[random_of(21)];
			} else if (at + n < t.len) { /* goes */
				memmove(text + at, text + at + n, t.len - at - n);
				t.len -= n;
			}
		}
		state_text_end(&t);
		if (history_parse(text, t.len, &note) != 0) {
			assert_int_equal(note.n, 0);
			continue;
		}
		good++;
		history_text(&u, &note);
		assert_int_equal(history_parse(again, u.len, &other), 0);
		assert_int_equal(other.n, note.n);
		for (size_t i = 0; i < note.n; i++)
			assert_past(other.content[i].past, note.content[i].past);
		for (size_t cut = 0; cut < u.len; cut += 1 + u.len / 7) {
			text[cut] = '\0';
			memcpy(text, again, cut);
			assert_int_equal(history_parse(text, cut, &note), -EBADMSG);
		}
	}
	assert_true(good > 1000 && good < 19000);
}

static int tests_run(void)
{
	const struct CMUnitTest tests[] = {
		WORLD(test_stopped_between),	    WORLD(test_worker_killed),
		WORLD(test_workers_killed),	    WORLD(test_note_fails),
		WORLD(test_damaged_note),	    cmocka_unit_test(test_parser),
		WORLD(test_version_cannot_be_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}

int main(int argc, char **argv)
{
	return world_main(argc, argv, tests_run);
}
