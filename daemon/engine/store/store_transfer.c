/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_transfer.c: a whole database on its way from one node to another, in bounded memory.
 *
 * The source reads a batch at a time, and only so far ahead of what the receiver has reported as taken. The batches are
 * of one version, because no commit is decided before the receiver has all of it. The receiver has a worker write what
 * comes to a file, and the new replica is made from that.
 *
 * The source adds up the checksum of what it reads. If that is wrong, it does not send the last part, without which
 * the receiver stores nothing.
 */
#include "store_private.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "daemon/common/fatal.h"
#include "daemon/files/save.h"

#define SPOOL_BYTES  (1U << 20) /* are collected for one job */
#define WINDOW_BYTES (8U << 20)

struct store_sending {
	LIST_ENTRY(store_sending) link;
	uint32_t to_pnn, chain;
	uint64_t cookie, sent_bytes, allowed_bytes;
	struct store_checksum checksum; /* of the batches so far */
	bool is_reading;
};

/* ---- the source ---- */

static struct store_sending *sending_find(struct store_db *db, uint32_t to_pnn)
{
	LIST_EACH (t, &db->sendings, link)
		if (t->to_pnn == to_pnn)
			return t;
	return NULL;
}

static void sending_remove(struct store_sending *t)
{
	LIST_REMOVE(t, link);
	free(t);
}

static void sending_go_on(struct store *s, struct store_db *db, struct store_sending *t)
{
	struct store_job *x;

	if (t->is_reading || t->sent_bytes >= t->allowed_bytes)
		return;
	t->is_reading = true;
	x = store_job_new(s, db, IPC_WORK_DUMP, t->cookie, slice_of(NULL, 0));
	x->to_pnn = t->to_pnn;
	x->position = t->chain;
	store_jobs_assign(s);
}

void store_transfer_send(struct engine *e, uint32_t db_id, uint32_t to_pnn, uint64_t cookie)
{
	struct store_db *db = store_db_by_id(e->store, db_id);
	struct store_sending *t = sending_find(db, to_pnn);

	if (t != NULL)
		sending_remove(t);
	t = malloc(sizeof(*t));
	if (t == NULL)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for a database transfer");
	*t = (struct store_sending){ .to_pnn = to_pnn,
				     .cookie = cookie,
				     .checksum.is_known = true,
				     .allowed_bytes = WINDOW_BYTES };
	LIST_INSERT_HEAD(&db->sendings, t, link);
	sending_go_on(e->store, db, t);
}

void store_transfer_taken(struct engine *e, uint32_t db_id, uint32_t to_pnn, uint64_t cookie,
			  uint64_t bytes)
{
	struct store_db *db = store_db_by_id(e->store, db_id);
	struct store_sending *t = sending_find(db, to_pnn);

	if (t == NULL || t->cookie != cookie)
		return;
	t->allowed_bytes = (bytes < UINT32_MAX ? bytes : UINT32_MAX) + WINDOW_BYTES;
	sending_go_on(e->store, db, t);
}

/* Clients have the file open. The next engine recovers it from its log, or reports it as damaged. */
static void source_stop(struct store *s, struct store_db *db)
{
	char text[sizeof(db->name) + 80];

	(void)snprintf(text, sizeof(text),
		       "the records of %s do not match their checksum; check this node's disk",
		       db->name);
	engine_stop(s->engine, REASON_ENGINE_RESTARTING, text);
	store_db_condemn(db);
}

void store_transfer_read(struct store *s, const struct store_job *x, int rc, uint32_t next_chain)
{
	struct store_sending *t = sending_find(x->db, x->to_pnn);
	struct core *core = s->engine->core;

	if (t == NULL || t->cookie != x->ticket)
		return;
	if (rc != 0) { /* another start finds out what is wrong with the file */
		engine_stop(s->engine, REASON_ENGINE_RESTARTING,
			    "cannot read a database for a transfer");
		return;
	}
	t->checksum.sum += x->checksum.sum;
	t->checksum.is_known &= x->checksum.is_known && x->db->checksum.is_known;
	if (next_chain == CORE_CHAIN_END && core_transfer_is_wanted(core, t->cookie) &&
	    t->checksum.is_known && t->checksum.sum != x->db->checksum.sum) {
		source_stop(s, x->db);
		return;
	}
	if (next_chain != CORE_CHAIN_END && core_transfer_is_wanted(core, t->cookie)) {
		t->is_reading = false;
		t->chain = next_chain;
		t->sent_bytes += x->passed_bytes;
		sending_go_on(s, x->db, t);
		return;
	}
	sending_remove(t);
	core_transfer_part(core, x->db->id, pnn_of(x->to_pnn), x->ticket, slice_of("", 0), true);
}

size_t store_transfers(const struct engine *e)
{
	size_t n = 0;

	for (size_t i = 0; i < e->store->db_n; i++)
		LIST_EACH (t, &e->store->db[i]->sendings, link)
			n += core_transfer_is_wanted(e->core, t->cookie);
	return n;
}

/* ---- the receiver ---- */

static void coming_add(struct store_coming *in, struct slice part)
{
	if (in->size - in->len < part.len) {
		in->size = (in->len + part.len) * 2;
		in->data = realloc(in->data, in->size);
		if (in->data == NULL)
			fatal(REASON_ENGINE_RESTARTING, "out of memory for a database transfer");
	}
	if (part.len > 0)
		memcpy(in->data + in->len, part.p, part.len);
	in->len += part.len;
}

static struct store_job *coming_job(struct store *s, struct store_db *db, enum ipc_type type)
{
	struct store_coming *in = &db->coming;
	struct store_job *x = store_job_new(s, db, type, in->cookie, slice_of(in->data, in->len));

	x->position = in->spooled_bytes;
	in->spooled_bytes += in->len;
	in->len = 0;
	return x;
}

static bool db_may_be_renamed(const struct store_db *db)
{
	return (db->flags & DB_PERSISTENT) != 0 && !db->is_attached;
}

bool store_transfer_prepare(struct engine *e, uint32_t db_id, uint64_t cookie, struct slice part)
{
	struct store_db *db = store_db_by_id(e->store, db_id);
	struct store_coming *in = &db->coming;

	if (in->cookie != cookie || in->spooled_bytes == 0 || !db_may_be_renamed(db))
		return false;
	coming_add(in, part);
	(void)coming_job(e->store, db, IPC_WORK_BUILD);
	in->is_built = true;
	store_jobs_assign(e->store);
	return true;
}

void store_transfer_receive(struct engine *e, uint32_t db_id, uint64_t cookie, struct slice part,
			    bool is_last)
{
	struct store_db *db = store_db_by_id(e->store, db_id);
	struct store_coming *in = &db->coming;

	if (in->cookie != cookie)
		*in = (struct store_coming){ .cookie = cookie, .data = in->data, .size = in->size };
	coming_add(in, part);
	if (is_last) {
		coming_job(e->store, db, IPC_WORK_REPLACE)->flags =
		    (db_may_be_renamed(db) ? IPC_WRITE_MAY_RENAME : 0U) |
		    (in->is_built ? IPC_WRITE_IS_BUILT : 0U);
		free(in->data);
		*in = (struct store_coming){ 0 };
	} else if (in->len >= SPOOL_BYTES) {
		(void)coming_job(e->store, db, IPC_WORK_SPOOL);
	}
	store_jobs_assign(e->store);
}

void store_transfer_spooled(struct store *s, const struct store_job *x, int rc)
{
	if (rc != 0)
		engine_stop(s->engine, rc == -ENOSPC ? REASON_NO_SPACE : REASON_ENGINE_RESTARTING,
			    "cannot write a database that another node is transferring");
	else if (x->type == IPC_WORK_BUILD)
		core_transfer_prepared(s->engine->core, x->db->id, x->ticket);
	else
		core_transfer_taken(s->engine->core, x->db->id, x->ticket, x->position + x->len);
}

/* ---- beginning and end ---- */

void store_transfer_forget(struct store_db *db)
{
	char spool[SAVE_PATH_SIZE];

	LIST_EACH (t, &db->sendings, link)
		sending_remove(t);
	free(db->coming.data);
	db->coming = (struct store_coming){ 0 };
	path_with_suffix(db->path, INCOMING_SUFFIX, spool);
	(void)unlink(spool);
	path_with_suffix(db->path, BUILT_SUFFIX, spool);
	(void)unlink(spool);
}
