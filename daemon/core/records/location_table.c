/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * location_table.c: the memory of an lmaster's table (location.c), which has an entry for each
 * record of this lmaster that any node has: a million and more. So an entry is small, and nothing
 * that happens in one event takes the longer the more there are:
 *
 *   it grows by one bucket at a time (linear hashing): bucket b of the first half gives those of
 *   its entries that belong there to bucket half + b, the next one behind the last. So a walk
 *   through the buckets, over many events, leaves nothing out
 *
 *   an entry does not keep its key, which is longer than all else that there is to know, but a
 *   fingerprint: SipHash of 128 bits with a secret of this engine. Two of a million million keys have
 *   the same one with a probability of 2^-49, and without the secret two cannot be found.
 *   The key itself is kept (location_name) as long as this node may have to send it to others: until
 *   the owner is known
 *
 *   entries live in chunks, which are freed without a look at what is in them when a generation
 *   begins. What an entry may own is listed elsewhere: its resolution (resolve.c), and its key
 *
 * A deputy's traces (deputy.c) are in a second table of this kind.
 */
#include <sodium/crypto_shorthash_siphash24.h>
#include <stdlib.h>
#include "record.h"

#define CHUNK_ENTRIES 4096U
#define BUCKETS_MIN   1024
#define NOTHING	      0U /* an entry's number is its place and one */

static_assert(CORE_TABLE_KEY_SIZE == crypto_shorthash_siphashx24_KEYBYTES, "a key of SipHash");

struct print {
	uint64_t print, rest;
	uint16_t db;
};

struct location_name {
	LIST_ENTRY(location_name) link;
	uint64_t rest;
	size_t len;
	uint8_t key[];
};

/* ---- databases: a small number for each, and a secret ---- */

static void db_put(struct core *c, struct location_db *d, uint32_t db_id)
{
	uint8_t text[sizeof(db_id)];

	memcpy(text, &db_id, sizeof(text));
	d->db_id = db_id;
	d->n = 0;
	crypto_shorthash_siphashx24(d->key, text, sizeof(text), c->config.table_key);
}

/* Makes it when it is not known yet */
static uint16_t db_number(struct core *c, struct location_table *t, uint32_t db_id)
{
	size_t i, spare = t->dbs;

	if (t->db_last < t->dbs && t->db[t->db_last].db_id == db_id)
		return (uint16_t)t->db_last;
	for (i = 0; i < t->dbs && t->db[i].db_id != db_id; i++)
		if (t->db[i].n == 0)
			spare = i;
	if (i == t->dbs) {
		i = spare;
		if (i == UINT16_MAX)
			abort(); /* CORE_MAX_DBS are less */
		if (i == t->dbs)
			t->db = core_realloc(t->db, ++t->dbs * sizeof(*t->db));
		db_put(c, &t->db[i], db_id);
	}
	t->db_last = i;
	return (uint16_t)i;
}

uint32_t location_db_id(const struct core *c, const struct location *l)
{
	return c->records->locations.db[l->db].db_id;
}

static struct print print_of(struct core *c, struct location_table *t, uint32_t db_id,
			     struct slice key)
{
	struct print p = { .db = db_number(c, t, db_id) };
	uint8_t hash[crypto_shorthash_siphashx24_BYTES];

	crypto_shorthash_siphashx24(hash, key.p, key.len, t->db[p.db].key);
	memcpy(&p.print, hash, sizeof(p.print));
	memcpy(&p.rest, hash + sizeof(p.print), sizeof(p.rest));
	return p;
}

/* ---- keys ---- */

struct slice location_key(const struct location *l)
{
	return slice_of(l->name->key, l->name->len);
}

void location_name(struct core *c, struct location *l, struct slice key)
{
	struct location_table *t = &c->records->locations;
	struct location_name *x;

	if (l->is_named)
		return;
	x = core_realloc(NULL, sizeof(*x) + key.len);
	x->rest = l->rest;
	x->len = key.len;
	memcpy(x->key, key.p, key.len);
	LIST_INSERT_HEAD(&t->names, x, link);
	l->name = x;
	l->is_named = true;
}

void location_unname(struct location *l)
{
	struct location_name *x = l->name;

	if (!l->is_named)
		return;
	l->rest = x->rest;
	l->is_named = false;
	LIST_REMOVE(x, link);
	free(x);
}

/* ---- entries ---- */

static struct location *entry_at(const struct location_table *t, uint32_t number)
{
	return number == NOTHING
		   ? NULL
		   : &t->chunk[(number - 1) / CHUNK_ENTRIES][(number - 1) % CHUNK_ENTRIES];
}

static uint32_t entry_alloc(struct location_table *t)
{
	uint32_t number = t->spare;

	if (number != NOTHING) {
		t->spare = entry_at(t, number)->next;
		return number;
	}
	if (t->chunks == 0 || t->chunk_used == CHUNK_ENTRIES) {
		if (t->chunks == UINT32_MAX / CHUNK_ENTRIES)
			abort(); /* more than can be counted: 128 GiB of them */
		t->chunk = core_realloc(t->chunk, (t->chunks + 1) * sizeof(t->chunk[0]));
		t->chunk[t->chunks++] = core_realloc(NULL, CHUNK_ENTRIES * sizeof(struct location));
		t->chunk_used = 0;
	}
	return (uint32_t)((t->chunks - 1) * CHUNK_ENTRIES + ++t->chunk_used);
}

struct location *location_in_bucket(const struct core *c, size_t bucket)
{
	return entry_at(&c->records->locations, c->records->locations.bucket[bucket]);
}

struct location *location_next(const struct core *c, const struct location *l)
{
	return entry_at(&c->records->locations, l->next);
}

/* ---- buckets ---- */

/* Behind the last bucket, with what belongs there */
static void table_split(struct location_table *t)
{
	size_t to = t->buckets++;
	uint32_t *at = &t->bucket[to - t->half], number;

	t->bucket[to] = NOTHING;
	while ((number = *at) != NOTHING) {
		struct location *l = entry_at(t, number);

		if ((l->print & (2 * t->half - 1)) != to) {
			at = &l->next;
			continue;
		}
		*at = l->next;
		l->next = t->bucket[to];
		t->bucket[to] = number;
	}
	if (t->buckets == 2 * t->half)
		t->half = t->buckets;
}

static void table_grow(struct location_table *t)
{
	if (t->buckets == t->room) {
		t->room = t->room != 0 ? 2 * t->room : BUCKETS_MIN;
		t->bucket = core_realloc(t->bucket, t->room * sizeof(*t->bucket));
	}
	if (t->buckets > 0) {
		table_split(t);
		return;
	}
	memset(t->bucket, 0, BUCKETS_MIN * sizeof(*t->bucket));
	t->buckets = t->half = BUCKETS_MIN;
}

static uint32_t *table_bucket(const struct location_table *t, uint64_t print)
{
	size_t b = print & (2 * t->half - 1);

	return &t->bucket[b < t->buckets ? b : b - t->half];
}

static bool entry_is(const struct location *l, const struct print *p)
{
	return l->print == p->print && l->db == p->db &&
	       (l->is_named ? l->name->rest : l->rest) == p->rest;
}

/* Where it is, or its chain's end */
static uint32_t *table_find(const struct location_table *t, const struct print *p)
{
	uint32_t *at = table_bucket(t, p->print);
	struct location *l;

	while ((l = entry_at(t, *at)) != NULL && !entry_is(l, p))
		at = &l->next;
	return at;
}

static struct location *table_known(struct core *c, struct location_table *t, uint32_t db_id,
				    struct slice key)
{
	struct print p;

	if (t->n == 0)
		return NULL;
	p = print_of(c, t, db_id, key);
	return entry_at(t, *table_find(t, &p));
}

static struct location *table_get(struct core *c, struct location_table *t, uint32_t db_id,
				  struct slice key)
{
	struct print p = print_of(c, t, db_id, key);
	struct location *l;
	uint32_t *at;

	if (t->n >= t->buckets)
		table_grow(t);
	at = table_find(t, &p);
	if (*at != NOTHING)
		return entry_at(t, *at);
	*at = entry_alloc(t);
	l = entry_at(t, *at);
	*l = (struct location){
		.print = p.print, .rest = p.rest, .db = p.db, .holder = LOCATION_NOBODY
	};
	t->db[p.db].n++;
	t->n++;
	return l;
}

static void entry_remove(struct core *c, struct location_table *t, uint32_t *at)
{
	uint32_t number = *at;
	struct location *l = entry_at(t, number);

	*at = l->next;
	t->n--;
	t->db[l->db].n--;
	t->orphans -= location_is_orphan(l);
	resolve_forget(c, l);
	location_unname(l);
	l->next = t->spare;
	t->spare = number;
}

static void table_remove(struct core *c, struct location_table *t, const struct location *l)
{
	uint32_t *at = table_bucket(t, l->print);

	while (entry_at(t, *at) != l)
		at = &entry_at(t, *at)->next;
	entry_remove(c, t, at);
}

static void table_db_closed(struct core *c, struct location_table *t, const struct db *db)
{
	uint16_t number = db_number(c, t, db->db_id);

	for (size_t i = 0; i < t->buckets && t->db[number].n > 0; i++) {
		uint32_t *at = &t->bucket[i];

		while (*at != NOTHING) {
			if (entry_at(t, *at)->db == number)
				entry_remove(c, t, at);
			else
				at = &entry_at(t, *at)->next;
		}
	}
}

static void table_reset(struct location_table *t)
{
	LIST_EACH (x, &t->names, link)
		free(x);
	while (t->chunks > 0)
		free(t->chunk[--t->chunks]);
	free(t->chunk);
	free(t->bucket);
	free(t->db);
	memset(t, 0, sizeof(*t));
}

static uint64_t table_count(const struct location_table *t, struct pnn holder, size_t first,
			    size_t end)
{
	uint64_t n = 0;

	for (size_t i = first; i < end && i < t->buckets; i++)
		for (const struct location *l = entry_at(t, t->bucket[i]); l != NULL;
		     l = entry_at(t, l->next))
			n += l->holder == holder.v;
	return n;
}

/* ---- the two tables ---- */

struct location *location_known(struct core *c, uint32_t db_id, struct slice key)
{
	return table_known(c, &c->records->locations, db_id, key);
}

struct location *location_get(struct core *c, uint32_t db_id, struct slice key)
{
	return table_get(c, &c->records->locations, db_id, key);
}

void location_remove(struct core *c, const struct location *l)
{
	table_remove(c, &c->records->locations, l);
}

void location_trace_add(struct core *c, uint32_t db_id, struct slice key, struct pnn holder)
{
	struct location *l = table_get(c, &c->records->traces, db_id, key);

	l->holder = holder.v & LOCATION_NOBODY;
	l->is_definitive = true; /* it is no orphan */
}

bool location_trace_is_known(struct core *c, uint32_t db_id, struct slice key)
{
	return table_known(c, &c->records->traces, db_id, key) != NULL;
}

void location_trace_remove(struct core *c, uint32_t db_id, struct slice key)
{
	const struct location *l = table_known(c, &c->records->traces, db_id, key);

	if (l != NULL)
		table_remove(c, &c->records->traces, l);
}

size_t location_count(const struct core *c, struct pnn holder, size_t first, size_t buckets,
		      uint64_t *n)
{
	const struct records *r = c->records;
	size_t end = first + buckets;

	*n += table_count(&r->locations, holder, first, end) +
	      table_count(&r->traces, holder, first, end);
	return end < r->locations.buckets || end < r->traces.buckets ? end : SIZE_MAX;
}

void location_db_closed(struct core *c, const struct db *db)
{
	table_db_closed(c, &c->records->locations, db);
	table_db_closed(c, &c->records->traces, db);
}

void location_reset(struct core *c)
{
	resolve_forget_all(c);
	table_reset(&c->records->locations);
	table_reset(&c->records->traces);
}
