/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_deletions.c: which records of locking.tdb the engine empties. They come from real smbd processes
 * (golden/locking.txt). The rest of the engine is a mock with one record. samba/deletions has the real thing.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "daemon/engine/controls/control_forward.h"
#include "daemon/engine/deletions/deletions.h"
#include "daemon/engine/deletions/lives.h"
#include "daemon/engine/store/store_scan.h"
#include "lib/jenkins.h"
#include "lib/protocol.h"
#include "lib/samba_deletion.h"

enum { HERE = 0, VIEWER = 1, LOCKER_PID = 4242, EXCLUSIVE_AT = 4, FIELDS_AT = 52 };

static const uint8_t key_bytes[SAMBA_FILE_ID_BYTES] = { 1 };
static const struct slice key = { key_bytes, sizeof(key_bytes) };

static struct world {
	struct engine engine;
	struct clients clients;
	struct client asker;
	const char *version;
	struct record_header header;
	uint8_t body[2048];
	size_t len;
	pid_t chain_holder, living_pid;
	bool is_member, may_live; /* of the other nodes */
	unsigned int questions, reports;
	uint32_t question;
} w;

/* ---- the mock ---- */

int store_trylock(struct engine *, uint32_t, struct slice)
{
	return w.chain_holder != 0 ? -EAGAIN : 0;
}

void store_unlock(struct engine *, uint32_t, struct slice)
{
}

int store_get(struct engine *, uint32_t, struct slice, struct record_header *h, struct slice *body)
{
	*h = w.header;
	*body = slice_of(w.body, w.len);
	return 0;
}

int store_put(struct engine *, uint32_t, struct slice, const struct record_header *h,
	      struct slice body)
{
	assert_true(h->rsn == w.header.rsn && h->flags == w.header.flags && body.len == 0);
	w.len = 0;
	return 0;
}

void store_peek(struct engine *, uint32_t db_id, struct slice, struct store_scan *,
		store_scan_each *each, void *arg)
{
	each(arg, db_id, key, &w.header, slice_of(w.body, w.len));
}

void store_scan(struct engine *e, const char *name, struct store_scan *scan, uint64_t,
		store_scan_each *each, void *arg)
{
	store_peek(e, jenkins_db_id(name), key, scan, each, arg);
}

void store_scan_end(struct store_scan *)
{
}

void store_key_holder(struct engine *, uint32_t, struct slice, struct store_holder *h)
{
	*h = (struct store_holder){ .pid = w.chain_holder };
}

void core_emptied(struct core *, uint32_t, struct slice, const struct record_header *h)
{
	assert_int_equal(h->rsn, w.header.rsn);
	w.reports++;
}

void core_vacuum_schedule(struct core *, uint32_t, struct slice)
{
}

int core_message(struct core *, uint32_t, uint64_t, struct slice)
{
	return 0;
}

bool core_may_live(const struct core *, struct pnn)
{
	return w.may_live;
}

uint64_t member_boot_id(struct engine *, uint32_t)
{
	return w.is_member;
}

bool control_process_lives(struct clients *, int32_t pid, const uint64_t *srvid)
{
	assert_non_null(srvid); /* the pid alone may have been reused */
	return pid == w.living_pid;
}

void control_process_ask(struct clients *, uint32_t, uint32_t question,
			 const struct ctdb_pid_srvid *)
{
	w.question = question;
	w.questions++;
}

struct client *client_find(struct clients *, uint64_t)
{
	return &w.asker;
}

void engine_after_event(struct engine *e)
{
	deletions_flush(e->clients);
	loop_stop(e->loop);
}

/* ---- records ---- */

static void record_load(const char *kind)
{
	const char *srcdir = getenv("srcdir");
	char line[2 * sizeof(w.body)], name[64];
	const char *hex = nullptr;
	FILE *f;

	snprintf(line, sizeof(line), "%s/tests/unit/golden/locking.txt", srcdir ? srcdir : ".");
	assert_non_null(f = fopen(line, "r"));
	snprintf(name, sizeof(name), "%s %s ", w.version, kind);
	while (hex == nullptr && fgets(line, sizeof(line), f) != nullptr)
		if (strncmp(line, name, strlen(name)) == 0)
			hex = line + strlen(name);
	fclose(f);
	assert_non_null(hex);
	for (w.len = 0; sscanf(hex + 2 * w.len, "%2hhx", &w.body[w.len]) == 1;)
		w.len++;
	w.header = (struct record_header){ .rsn = 7, .dmaster = pnn_of(w.engine.pnn) };
}

static void locker_write(size_t at)
{
	struct writer out = writer_of(w.body + at, 24);

	writer_le64(&out, LOCKER_PID);
	writer_le32(&out, 0);
	writer_le32(&out, HERE);
	writer_le64(&out, 99);
}

/* Adds the locker to the empty list whose length is at that offset */
static void locker_insert(size_t at, size_t bytes)
{
	memmove(w.body + at + 4 + bytes, w.body + at + 4, w.len - at - 4);
	w.len += bytes;
	w.body[at] = 1;
	locker_write(at + 4);
}

/* Whether the record is stored empty when it arrives */
static bool arrives_empty(void)
{
	const unsigned int reports = w.reports;
	const struct slice stored = deletions_filter(&w.engine, jenkins_db_id("locking.tdb"), key,
						     &w.header, slice_of(w.body, w.len));

	assert_int_equal(w.reports, reports); /* the core is not called within its op */
	deletions_flush(&w.clients);
	assert_int_equal(w.reports, reports + (stored.len < w.len));
	return stored.len < w.len;
}

static int world_open(void **state)
{
	w = (struct world){ .version = *state, .asker.pid = LOCKER_PID };
	w.engine = (struct engine){ .loop = loop_new(), .clients = &w.clients, .pnn = HERE };
	w.clients.engine = &w.engine;
	record_load("deleted");
	return deletions_open(&w.clients);
}

static int world_close(void **)
{
	deletions_close(&w.clients);
	loop_free(w.engine.loop);
	return 0;
}

/* ---- tests ---- */

static void test_fenced_viewer(void **)
{
	assert_true(arrives_empty());
}

static void test_records_that_stay(void **)
{
	static const uint32_t flags[] = { CTDB_RECORD_PERSISTENT, CTDB_RECORD_PERSISTENT_PROGRESS,
					  CTDB_RECORD_RO_HAVE_DELEGATIONS };

	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
		w.header.flags = flags[i];
		assert_false(arrives_empty());
	}
	record_load("deleted");
	w.header.dmaster = pnn_of(2);
	assert_false(arrives_empty());
	record_load("open");
	assert_false(arrives_empty());
	record_load("disconnected");
	assert_false(arrives_empty());
}

static void test_persistent_open(void **)
{
	record_load("persistent"); /* even without the flag in its header */
	assert_false(arrives_empty());
}

static void test_unknown_layout(void **)
{
	const size_t len = w.len;

	/* The opens of other releases are 4 or 8 bytes longer or shorter */
	for (w.len = 1; w.len < len + 100; w.len++)
		if (w.len + 8 < len || w.len > len + 8 || w.len % 4 != len % 4)
			assert_false(arrives_empty());
	w.len = len;
	/* One more field before the pointers to the names */
	memmove(w.body + FIELDS_AT + 4, w.body + FIELDS_AT, len - FIELDS_AT);
	w.body[FIELDS_AT - 4] += 4;
	w.len += 4;
	assert_false(arrives_empty());
}

static void test_local_viewer(void **)
{
	struct samba_deletion d;
	struct samba_process p;

	w.engine.pnn = VIEWER;
	record_load("deleted");
	assert_true(samba_deletion_parse(0, slice_of(w.body, w.len), &d));
	assert_true(samba_deletion_next(&d, &p) && p.pnn == VIEWER);
	w.living_pid = p.pid;
	assert_false(samba_deletion_next(&d, &p));
	assert_false(arrives_empty());
	w.living_pid = 0;
	assert_true(arrives_empty());
}

static void test_holders_and_waiters(void **)
{
	for (int role = 0; role < 3; role++) {
		record_load("deleted");
		if (role == 0)
			locker_write(EXCLUSIVE_AT);
		else if (role == 1)
			locker_insert(EXCLUSIVE_AT + 24 + 16, 24);
		else
			locker_insert(0, SAMBA_WAITER_BYTES);
		w.living_pid = LOCKER_PID;
		assert_false(arrives_empty());
		w.living_pid = 0;
		assert_true(arrives_empty());
	}
}

static void test_node_in_doubt(void **)
{
	w.may_live = true;
	assert_false(arrives_empty());
	deletions_hurry(&w.clients);
	deletions_flush(&w.clients);
	assert_true(w.len > 0 && w.questions == 0);
	w.may_live = false;
	deletions_hurry(&w.clients);
	deletions_flush(&w.clients);
	assert_true(w.len == 0 && w.reports == 1);
}

static void answer(uint32_t pnn, uint32_t question, bool has_ended)
{
	deletions_answered(&w.clients, pnn, question, has_ended);
	deletions_flush(&w.clients);
}

static void test_member_is_asked(void **)
{
	w.is_member = true;
	assert_false(arrives_empty() || arrives_empty());
	assert_int_equal(w.questions, 1);
	answer(VIEWER + 1, w.question, true);
	answer(VIEWER, w.question + LIVES_MAX, true);
	answer(VIEWER, w.question, false);
	assert_true(w.len > 0 && w.questions == 1);
	assert_false(arrives_empty());
	answer(VIEWER, w.question, true);
	assert_true(w.len == 0 && w.questions == 2 && w.reports == 1);
}

static void test_pass(void **)
{
	deletions_hurry(&w.clients);
	loop_run(w.engine.loop);
	assert_true(w.len == 0 && w.reports == 1);
}

static void test_open_under_way(void **)
{
	w.may_live = true;
	assert_false(arrives_empty());
	w.may_live = false;
	assert_false(deletions_hide_end(&w.clients, 1));
	w.chain_holder = LOCKER_PID + 1;
	assert_false(deletions_hide_end(&w.clients, 1));
	w.chain_holder = LOCKER_PID;
	assert_true(deletions_hide_end(&w.clients, 1));
	w.chain_holder = 0;
	locker_write(EXCLUSIVE_AT);
	assert_true(deletions_hide_end(&w.clients, 1));
	record_load("deleted");
	loop_run(w.engine.loop);
	assert_true(w.len == 0 && w.reports == 1);
}

#define WITH(test, version)                                                                        \
	{                                                                                          \
		version " " #test, test, world_open, world_close, (char[])                         \
		{                                                                                  \
			version                                                                    \
		}                                                                                  \
	}
#define WITH_BOTH(test) WITH(test, "4.17.12"), WITH(test, "4.25.4")

int main(void)
{
	const struct CMUnitTest tests[] = {
		WITH_BOTH(test_fenced_viewer),
		WITH_BOTH(test_records_that_stay),
		WITH(test_persistent_open, "4.25.4"),
		WITH_BOTH(test_unknown_layout),
		WITH_BOTH(test_local_viewer),
		WITH_BOTH(test_holders_and_waiters),
		WITH_BOTH(test_node_in_doubt),
		WITH_BOTH(test_member_is_asked),
		WITH_BOTH(test_pass),
		WITH_BOTH(test_open_under_way),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
