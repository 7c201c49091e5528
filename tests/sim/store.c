/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store.c: the volatile TDB files of one engine, as the core sees them: databases and their records.
 * Who may lock a record's hash chain is decided in store_lock.c.
 */
#include <errno.h>
#include <string.h>
#include "sim.h"

struct vdb *vdb_find(struct vengine *e, uint32_t db_id, uint32_t *index)
{
	for (uint32_t i = 0; i < e->sim->files; i++) {
		if (e->file.db[i].is_open && e->file.db[i].db_id == db_id) {
			*index = i;
			return &e->file.db[i];
		}
	}
	return NULL;
}

int vkey_find(const struct sim *s, struct slice key)
{
	for (uint32_t i = 0; i < s->keys; i++) {
		if (slice_equal(key, slice_of(s->key_name[i], strlen(s->key_name[i]))))
			return (int)i;
	}
	return -1;
}

const struct vrecord *vrecord_of(const struct vengine *e, uint32_t db, uint32_t key)
{
	return &e->file.db[db].record[key];
}

int vstore_db_open(void *world, uint32_t db_id, const char *name, uint32_t flags)
{
	struct vengine *e = world;
	struct sim *s = e->sim;

	if (strcmp(name, SIM_PERSISTENT) == 0) {
		e->replica.db_id = db_id;
		e->node->pfile.exists = true;
		return flags == DB_PERSISTENT ? 0 : -EINVAL;
	}
	for (uint32_t i = 0; i < s->files; i++) {
		if (strcmp(s->db_name[i], name) != 0)
			continue;
		if (e->file.db[i].is_open)
			sim_fail(s, "store", "node %u opened database %s twice", e->node->pnn,
				 name);
		e->file.db[i].is_open = true;
		e->file.db[i].db_id = db_id;
		if (e->file.is_freezing || e->file.is_frozen) {
			for (uint32_t k = 0; k < s->chains; k++)
				e->file.db[i].chain[k].holder = VHOLDER_FREEZE;
		}
		return 0;
	}
	sim_fail(s, "store", "node %u opened an unknown database %s", e->node->pnn, name);
	return -ENOENT;
}

void vstore_db_close(void *world, uint32_t db_id)
{
	struct vengine *e = world;
	uint32_t i;
	struct vdb *db = vdb_find(e, db_id, &i);
	bool is_wanted_by_freeze = false;

	if (db == NULL || !vdetach_is(db_id)) {
		sim_fail(e->sim, "store", "node %u closes a database that is in use", e->node->pnn);
		return;
	}
	vdetach_closed(e);
	for (uint32_t k = 0; k < e->sim->chains; k++)
		is_wanted_by_freeze |= db->chain[k].is_wanted_by_freeze;
	*db = (struct vdb){ 0 };
	if (is_wanted_by_freeze)
		vstore_freeze_step(e->sim, e);
}

static struct vrecord *vrecord_find(struct vengine *e, uint32_t db_id, struct slice key,
				    bool is_write, uint32_t *i, int *k)
{
	struct vdb *db = vdb_find(e, db_id, i);

	*k = vkey_find(e->sim, key);
	if (db == NULL || *k < 0)
		return NULL;
	if (is_write && vchain_of(e->sim, db, (uint32_t)*k)->core_depth == 0) {
		sim_fail(e->sim, "store", "node %u wrote key %d without its lock", e->node->pnn,
			 *k);
		return NULL;
	}
	return &db->record[*k];
}

/* In some runs a file cannot be read, or takes no change, now and then: once in so many times. Their
 * own generator: the story of a seed that has no such fault stays as it is. */
enum { BAD_GIVE = 8, BAD_TAKE = 400, BAD_READ = 2000 };

static bool vstore_fails(struct sim *s, uint32_t once_in)
{
	return s->has_bad_files && !s->is_healing && (once_in == BAD_GIVE || !s->is_rolling) &&
	       random_next(&s->bad_files) % once_in == 0;
}

int vstore_get(void *world, uint32_t db_id, struct slice key, struct record_header *h,
	       struct slice *body)
{
	struct vengine *e = world;
	uint32_t i;
	int k;
	struct vrecord *r = vrecord_find(e, db_id, key, false, &i, &k);

	if (r == NULL || !r->is_present)
		return -ENOENT;
	if (vstore_fails(e->sim, BAD_READ)) {
		e->file.is_bad = true;
		sim_trace(e->sim, "fault: node %u cannot read db %u key %d", e->node->pnn, i, k);
		return -EIO;
	}
	*h = r->header;
	*body = slice_of(r->body, r->n * sizeof(r->body[0]));
	return 0;
}

int vstore_put(void *world, uint32_t db_id, struct slice key, const struct record_header *h,
	       struct slice body)
{
	struct vengine *e = world;
	uint32_t i;
	int k;
	struct vrecord *r = vrecord_find(e, db_id, key, true, &i, &k), old;
	bool is_given;

	if (r == NULL)
		return -EIO;
	if (body.len > sizeof(r->body) || body.len % sizeof(r->body[0]) != 0) {
		sim_fail(e->sim, "store", "node %u wrote a body that no client wrote",
			 e->node->pnn);
		return -EIO;
	}
	/* Given away or lent: it is kept. Taken in: that ends the engine */
	is_given = r->is_present && r->header.dmaster.v == e->node->pnn &&
		   (h->dmaster.v != e->node->pnn || h->flags != r->header.flags);
	if (vstore_fails(e->sim, is_given ? BAD_GIVE : BAD_TAKE)) {
		e->file.is_bad |= !is_given;
		sim_trace(e->sim, "fault: node %u cannot write db %u key %d", e->node->pnn, i, k);
		return -EIO;
	}
	old = *r;
	if (body.len > 0)
		memmove(r->body, body.p, body.len); /* it may be the record's own */
	memset((uint8_t *)r->body + body.len, 0, sizeof(r->body) - body.len);
	r->n = (uint16_t)(body.len / sizeof(r->body[0]));
	r->header = *h;
	r->is_present = true;
	check_put(e->sim, e, i, (uint32_t)k, &old);
	vstore_check_reader(e, i, (uint32_t)k, &old);
	return 0;
}

int vstore_del(void *world, uint32_t db_id, struct slice key)
{
	struct vengine *e = world;
	uint32_t i;
	int k;
	struct vrecord *r = vrecord_find(e, db_id, key, true, &i, &k), old;

	if (r == NULL)
		return -EIO;
	old = *r;
	*r = (struct vrecord){ 0 };
	check_del(e->sim, e, i, (uint32_t)k, &old);
	vtraverse_moved(e->sim, i, (uint32_t)k);
	return 0;
}

void vstore_event_done(struct sim *s, struct vengine *e)
{
	if (e->file.core_locks > 0)
		sim_fail(s, "store", "node %u left a chain lock behind at the end of an event",
			 e->node->pnn);
}
