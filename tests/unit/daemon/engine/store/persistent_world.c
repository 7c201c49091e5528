/* SPDX-License-Identifier: GPL-3.0-or-later */
/* persistent_world.c: see persistent_world.h */
#include "persistent_world.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/payload.h"

char *path_of(struct world *w)
{
	static char path[256];

	snprintf(path, sizeof(path), "%s/persistent/p.tdb.2", w->dir);
	return path;
}

struct made made_new(const char *path)
{
	struct made m = { .tdb = tdb_open(path, 101, 0, O_RDWR | O_CREAT | O_EXCL, 0600) };

	assert_non_null(m.tdb);
	return m;
}

void made_add_bytes(struct made *m, const void *key, size_t key_len, const void *body, size_t len)
{
	uint8_t value[256] = { 0 };
	size_t head = m->is_headless ? 0 : RECORD_HEADER_SIZE;

	memcpy(value, &m->rsn, sizeof(m->rsn));
	memcpy(value + head, body, len);
	assert_int_equal(tdb_store(m->tdb, records_data(slice_of(key, key_len)),
				   records_data(slice_of(value, head + len)), 0),
			 0);
}

void made_add(struct made *m, const char *key, const char *body)
{
	made_add_bytes(m, key, strlen(key), body, strlen(body));
}

void made_sequence(struct made *m, uint32_t generation, uint32_t tag, uint64_t seq)
{
	uint8_t value[RECORD_HEADER_SIZE + sizeof(seq)] = { 0 };

	memcpy(value + GENERATION_OFFSET, &generation, sizeof(generation));
	memcpy(value + TAG_OFFSET, &tag, sizeof(tag));
	memcpy(value + RECORD_HEADER_SIZE, &seq, sizeof(seq));
	assert_int_equal(tdb_store(m->tdb,
				   records_data(slice_of(SEQUENCE_KEY, sizeof(SEQUENCE_KEY))),
				   records_data(slice_of(value, sizeof(value))), 0),
			 0);
}

struct core_content content_of(struct world *w)
{
	struct core_content content;

	store_db_content(&w->engine, P, &content);
	return content;
}

struct core_content opened(struct world *w)
{
	store_db_close(&w->engine, P);
	assert_int_equal(store_db_open(&w->engine, P, "p.tdb", DB_PERSISTENT), 0);
	return content_of(w);
}

struct core_history past_of(struct world *w)
{
	struct core_history past;

	store_db_history(&w->engine, P, &past);
	return past;
}

struct core_history past_make(uint32_t first, size_t n)
{
	struct core_history past = { .n = n };

	for (size_t i = 0; i < n; i++)
		past.epoch[i] = (struct core_epoch){ first + (uint32_t)i, 0x100 + (uint32_t)i,
						     i % 2 == 0 ? CORE_EPOCH_ALL : i };
	return past;
}

void assert_past(struct core_history a, struct core_history b)
{
	assert_int_equal(a.n, b.n);
	for (size_t i = 0; i < a.n; i++) {
		assert_int_equal(a.epoch[i].generation, b.epoch[i].generation);
		assert_int_equal(a.epoch[i].tag, b.epoch[i].tag);
		assert_int_equal(a.epoch[i].seq, b.epoch[i].seq);
	}
}

void apply_begin(struct world *w, uint64_t seq, uint32_t generation, uint32_t tag)
{
	struct core_content becomes = { .generation = generation, .tag = tag };
	char text[32];
	uint8_t buf[512];

	snprintf(text, sizeof(text), "value %d", (int)seq);
	w->core.applied = 0;
	store_commit_apply(&w->engine, P, 6,
			   &(struct core_change){ becomes.generation, becomes.tag,
						  records_of(buf, sizeof(buf), seq, text, seq),
						  false, false });
}

int apply(struct world *w, uint64_t seq, uint32_t generation, uint32_t tag)
{
	apply_begin(w, seq, generation, tag);
	assert_true(run_for(w, is_applied, WAIT_MS));
	return w->core.rc;
}

int replace_end(struct world *w, uint64_t cookie)
{
	w->core.written = 0;
	store_transfer_receive(&w->engine, P, cookie, slice_of("", 0), true);
	assert_true(run_for(w, is_written, WAIT_MS));
	return w->core.rc;
}

int replace(struct world *w, struct slice records)
{
	static uint64_t cookie = 100;

	store_transfer_receive(&w->engine, P, ++cookie, records, false);
	return replace_end(w, cookie);
}

void assert_value(struct world *w, const char *text)
{
	struct record_header h;
	struct slice body;

	assert_int_equal(store_get(&w->engine, P, KEY, &h, &body), 0);
	assert_true(slice_equal(body, slice_of(text, strlen(text))));
}

size_t files_like(struct world *w, const char *pattern, char *first, size_t size)
{
	char all[320];
	glob_t g;
	size_t n;

	snprintf(all, sizeof(all), "%s%s", path_of(w), pattern);
	if (glob(all, 0, NULL, &g) != 0)
		return 0;
	n = g.gl_pathc;
	if (first != NULL)
		snprintf(first, size, "%s", g.gl_pathv[0]);
	globfree(&g);
	return n;
}

struct store_worker *committer_busy(struct world *w)
{
	for (size_t i = 0; i < STORE_COMMITTERS; i++)
		if (w->engine.store->committer[i].job != NULL)
			return &w->engine.store->committer[i];
	return NULL;
}

void shell(const char *format, ...)
{
	char command[1200];
	va_list ap;

	va_start(ap, format);
	vsnprintf(command, sizeof(command), format, ap);
	va_end(ap);
	assert_int_equal(system(command), 0);
}
