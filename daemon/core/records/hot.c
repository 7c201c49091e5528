/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * hot.c: which records arrive most often, in a table of fixed size for each database.
 *
 * This is the Space-Saving algorithm (Metwally, Agrawal and El Abbadi, 2005), on each of several small sets so that an
 * arrival costs a few comparisons. A key that is not in its set replaces the entry with the least weight, and inherits
 * that weight. So a key with more than a quarter of its set's arrivals stays, however many other keys pass through.
 * Only the arrivals since a key got its entry are reported: a rate may be too low, but a cold record never looks hot.
 *
 * Each second all counts are halved, and so is the time in which they were counted. Their quotient is a rate in which
 * the last two seconds weigh most.
 *
 * Most records arrive only once, so key and clients are noted from the second arrival on.
 */
#include <stdlib.h>
#include "record.h"

#define HOT_SETS  32
#define HOT_WAYS  4
#define HOT_MOVES 3   /* fewer are chance */
#define WINDOW_MS 500 /* the least time that a rate is taken over */
#define CLIENT_S  3   /* for so long a client counts as a user of a record */

struct hot_count {
	uint64_t hash;
	uint32_t weight, moves;
};
struct hot_detail {
	size_t key_len; /* 0: nothing is noted yet */
	uint8_t key[CORE_HOT_KEY];
	struct hot_client {
		uint64_t id, second;
	} client[CORE_HOT_CLIENTS];
};
struct hot_table {
	struct hot_count count[HOT_SETS * HOT_WAYS];
	struct hot_detail detail[HOT_SETS * HOT_WAYS];
	uint64_t second;    /* how often the counts were halved */
	uint64_t halved_ms; /* when last */
	uint64_t window_ms; /* the time before that, halved like them */
	struct core_hot peak[CORE_HOT_PEAKS];
	size_t peak_n;
};

/* ---- counting ---- */

/* Updates the client's entry, or replaces the one that was seen longest ago */
static void hot_note_client(struct hot_detail *d, uint64_t id, uint64_t second)
{
	struct hot_client *place = d->client;

	for (struct hot_client *x = d->client; x < d->client + CORE_HOT_CLIENTS; x++) {
		if (x->id == id) {
			place = x;
			break;
		}
		if (x->second < place->second)
			place = x;
	}
	*place = (struct hot_client){ id, second };
}

static void hot_note(struct hot_table *t, struct hot_detail *d, struct slice key,
		     const struct keystate *k)
{
	const struct waiter *w = k != NULL ? TAILQ_FIRST(&k->waiters) : NULL;

	if (d->key_len == 0) {
		*d = (struct hot_detail){ .key_len = key.len };
		memcpy(d->key, key.p, key.len < CORE_HOT_KEY ? key.len : CORE_HOT_KEY);
	}
	if (w != NULL) /* the others get their turn at the front */
		hot_note_client(d, w->client, t->second);
}

void hot_arrived(struct core *c, struct db *db, uint64_t hash, struct slice key,
		 const struct keystate *k)
{
	struct hot_table *t = db->hot;
	struct hot_count *set, *least;

	if (t == NULL) {
		t = db->hot = core_alloc(sizeof(*t));
		t->second = 1;
		t->halved_ms = core_now(c);
	}
	least = set = &t->count[(hash >> 16 & (HOT_SETS - 1)) * HOT_WAYS];
	for (struct hot_count *x = set; x < set + HOT_WAYS; x++) {
		if (x->hash == hash) {
			x->weight++;
			x->moves++;
			hot_note(t, &t->detail[x - t->count], key, k);
			return;
		}
		if (x->weight < least->weight)
			least = x;
	}
	*least = (struct hot_count){ .hash = hash, .weight = least->weight + 1, .moves = 1 };
	t->detail[least - t->count].key_len = 0;
}

/* ---- reporting ---- */

/* Reads entry number i; false: it is not hot */
static bool hot_read(struct core *c, const struct db *db, size_t i, struct core_hot *h)
{
	const struct hot_table *t = db->hot;
	const struct hot_detail *d = &t->detail[i];
	uint64_t ms;

	if (t->count[i].moves < HOT_MOVES)
		return false;
	ms = t->window_ms + core_now(c) - t->halved_ms;
	*h = (struct core_hot){ .db_id = db->db_id, .key_len = d->key_len };
	h->moves_per_second =
	    (uint32_t)(t->count[i].moves * 1000ULL / (ms > WINDOW_MS ? ms : WINDOW_MS));
	memcpy(h->key, d->key, sizeof(h->key));
	for (const struct hot_client *x = d->client; x < d->client + CORE_HOT_CLIENTS; x++)
		if (x->second != 0 && x->second + CLIENT_S > t->second)
			h->client[h->client_n++] = x->id;
	return h->moves_per_second > 0;
}

/* Inserts h into a list of n, sorted hottest first; returns the new length */
static size_t hot_insert(struct core_hot *list, size_t n, size_t size, const struct core_hot *h)
{
	size_t at = n;

	for (; at > 0 && list[at - 1].moves_per_second < h->moves_per_second; at--)
		if (at < size)
			list[at] = list[at - 1];
	if (at < size)
		list[at] = *h;
	return n < size ? n + 1 : n;
}

static void peak_note(struct hot_table *t, const struct core_hot *h)
{
	for (size_t i = 0; i < t->peak_n; i++) {
		if (!slice_equal(core_hot_key(&t->peak[i]), core_hot_key(h)))
			continue;
		if (t->peak[i].moves_per_second < h->moves_per_second)
			(void)hot_insert(t->peak, i, i + 1, h); /* it moves up */
		return;
	}
	t->peak_n = hot_insert(t->peak, t->peak_n, CORE_HOT_PEAKS, h);
}

/* Returns the present rate of the hottest record */
static uint32_t peaks_update(struct core *c, const struct db *db)
{
	uint32_t most = 0;
	struct core_hot h;

	for (size_t i = 0; i < HOT_SETS * HOT_WAYS; i++) {
		if (!hot_read(c, db, i, &h))
			continue;
		peak_note(db->hot, &h);
		if (h.moves_per_second > most)
			most = h.moves_per_second;
	}
	return most;
}

void core_hot_second(struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++) {
		struct db *db = c->databases->db[i];
		struct hot_table *t = db->hot;

		if (t == NULL)
			continue;
		db->count.hottest = peaks_update(c, db);
		for (struct hot_count *x = t->count; x < t->count + HOT_SETS * HOT_WAYS; x++) {
			x->weight /= 2;
			x->moves /= 2;
		}
		t->window_ms = (t->window_ms + core_now(c) - t->halved_ms) / 2;
		t->halved_ms = core_now(c);
		t->second++;
	}
}

size_t core_hot(struct core *c, struct core_hot *list, size_t size)
{
	struct core_hot h;
	size_t n = 0;

	for (size_t i = 0; i < c->databases->n; i++) {
		const struct db *db = c->databases->db[i];

		for (size_t k = 0; db->hot != NULL && k < HOT_SETS * HOT_WAYS; k++)
			if (hot_read(c, db, k, &h))
				n = hot_insert(list, n, size, &h);
	}
	return n;
}

size_t core_hot_peaks(struct core *c, uint32_t db_id, struct core_hot list[CORE_HOT_PEAKS])
{
	const struct db *db = db_get(c, db_id);

	if (db == NULL || db->hot == NULL)
		return 0;
	(void)peaks_update(c, db);
	memcpy(list, db->hot->peak, sizeof(db->hot->peak));
	return db->hot->peak_n;
}

void core_statistics_reset(struct core *c)
{
	for (size_t i = 0; i < c->databases->n; i++) {
		struct db *db = c->databases->db[i];

#define DATABASE_NUMBER(member, field, ...)                                                        \
	if (sizeof(field) == sizeof(""))                                                           \
		db->count.member = 0;
#include "lib/number.def"
		free(db->hot);
		db->hot = NULL;
		db->count.hottest = 0;
	}
}
