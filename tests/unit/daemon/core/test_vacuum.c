/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_vacuum.c: empty records of one node, and against a peer that is played by hand */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <cmocka.h>
#include "core_world.h"
#include "daemon/core/records/vacuum.h"
#include "tests/unit/host_order.h"

enum { DELAY_MS = 100, INTERVAL_MS = 1000 };

static struct core_status status_of(struct core *c)
{
	struct core_status s;

	core_status(c, &s);
	return s;
}

static void time_goes(struct world *w, uint64_t ms)
{
	w->now += ms;
	core_tick(w->core);
}

static struct core *alone(struct world *w, struct core_call *call)
{
	struct core *c = node_alone(w);

	core_vacuum_tune(c, DELAY_MS, INTERVAL_MS);
	*call = call_of(c, "k");
	return c;
}

/* A record that was made for a client that did not fill it goes, and so does what is known of it */
static void test_alone(void **state)
{
	struct world w;
	struct core_call call;
	struct core *c = alone(&w, &call);
	uint64_t rsn;

	(void)state;
	core_call(c, 1, 5, &call);
	rsn = w.header.rsn;
	assert_int_equal(status_of(c).locations, 1);
	time_goes(&w, DELAY_MS - 1);
	assert_true(w.has_record);
	time_goes(&w, 1);
	assert_false(w.has_record);
	assert_int_equal(status_of(c).locations, 0);
	assert_int_equal(status_of(c).vacuumed, 1);
	assert_int_equal(status_of(c).vacuum_candidates, 0);
	/* the next one is newer than any copy that anybody may still have */
	core_call(c, 1, 6, &call);
	assert_true(w.header.rsn > rsn);
	core_free(c);
}

static void test_in_use(void **state)
{
	struct world w;
	struct core_call call;
	struct core *c = alone(&w, &call);

	(void)state;
	core_call(c, 1, 5, &call);
	w.record_len = 3; /* a client fills it */
	time_goes(&w, DELAY_MS);
	assert_true(w.has_record);
	w.record_len = 0; /* and empties it, twice: it rests since the last time */
	core_vacuum_schedule(c, call.db_id, call.key);
	time_goes(&w, DELAY_MS - 1);
	core_vacuum_schedule(c, call.db_id, call.key);
	time_goes(&w, DELAY_MS - 1);
	assert_true(w.has_record);
	/* a client holds the chain: nobody waits for it, the record is looked at again */
	w.is_locked_outside = true;
	time_goes(&w, 1);
	assert_true(w.has_record);
	assert_int_equal(c->records->keys.n, 0);
	assert_int_equal(w.lock_waits, 0);
	w.is_locked_outside = false;
	time_goes(&w, DELAY_MS);
	assert_false(w.has_record);
	core_free(c);
}

static void test_readonly_copies(void **state)
{
	struct world w;
	struct core_call call;
	struct core *c = alone(&w, &call);

	(void)state;
	core_call(c, 1, 5, &call);
	w.header.flags = 0x01000000U; /* others have copies for reading */
	time_goes(&w, DELAY_MS);
	assert_true(w.has_record);
	core_free(c);
}

static void test_bounded(void **state)
{
	struct world w;
	struct core_call call;
	struct core *c = alone(&w, &call);
	struct core_status s;

	(void)state;
	for (uint32_t i = 0; i < 100000; i++)
		core_vacuum_schedule(c, call.db_id, slice_of(&i, sizeof(i)));
	core_vacuum_schedule(c, call.db_id + 1, slice_of("x", 1)); /* no such database */
	core_vacuum_schedule(c, call.db_id, slice_of("", 0));
	s = status_of(c);
	assert_int_equal(s.vacuum_candidates, 65536);
	assert_int_equal(s.vacuum_overflows, 100000 - 65536);
	/* a slice at a time, none before the time for it */
	time_goes(&w, DELAY_MS);
	assert_int_equal(status_of(c).vacuum_candidates, 65536 - VACUUM_SLICE);
	core_free(c);
}

/* Records that nobody has told of */
static void test_pass(void **state)
{
	struct world w;
	struct core_call call;
	struct core *c = alone(&w, &call);
	uint8_t header[RECORD_HEADER_SIZE] = { [LOW_U64] = 1 };
	struct core_traverse_entry e = { .key = call.key,
					 .value = slice_of(header, sizeof(header)) };

	(void)state;
	core_call(c, 1, 5, &call);
	w.record_len = 3;
	time_goes(&w, DELAY_MS);
	assert_int_equal(status_of(c).vacuum_candidates, 0);
	w.record_len = 0;
	assert_int_equal(w.reads, 0);
	time_goes(&w, INTERVAL_MS);
	assert_int_equal(w.reads, 1);
	assert_true(w.read[0].only_empty);
	assert_int_equal(w.read[0].chain, 0);
	assert_true(w.read[0].chains > 0);
	core_traverse_records(c, w.read[0].cookie + 1, &e, 1); /* not of this one */
	assert_int_equal(status_of(c).vacuum_candidates, 0);
	core_traverse_records(c, w.read[0].cookie, &e, 1);
	assert_int_equal(status_of(c).vacuum_candidates, 1);
	core_traverse_read_end(c, w.read[0].cookie, 4096, 0);
	time_goes(&w, 10);
	assert_int_equal(w.reads, 2);
	assert_int_equal(w.read[1].chain, 4096);
	core_traverse_read_end(c, w.read[1].cookie, CORE_CHAIN_END, 0);
	time_goes(&w, DELAY_MS);
	assert_false(w.has_record);
	assert_int_equal(status_of(c).vacuum_passes, 1);
	core_free(c);
}

/* ---- the cache ---- */

enum { CACHE_MS = 50 * DELAY_MS };

static void cache_set(struct core *c, const char *db, uint64_t records)
{
	static struct core_cached_db dbs[2];

	dbs[0] = (struct core_cached_db){ db, CORE_USE_EMPTIED };
	core_cache(c, &(struct core_cache){ dbs, records, CACHE_MS });
}

/* A node with one empty record, which has not rested yet */
static struct core *caching(struct world *w, struct core_call *call, uint64_t records)
{
	struct core *c = alone(w, call);

	cache_set(c, db_get(c, call->db_id)->name, records);
	core_call(c, 1, 5, call);
	core_vacuum_schedule(c, call->db_id, call->key);
	return c;
}

static void test_cached_until_idle(void **state)
{
	struct world w;
	struct core_call call;
	struct core *c = caching(&w, &call, 10);

	(void)state;
	for (int uses = 0; uses < 3; uses++) {
		core_vacuum_schedule(c, call.db_id, call.key);
		time_goes(&w, DELAY_MS);
		time_goes(&w, CACHE_MS - 1);
		assert_true(w.has_record);
		assert_int_equal(status_of(c).vacuum_cached, 1);
		assert_int_equal(status_of(c).vacuum_candidates, 0);
	}
	time_goes(&w, 1);
	assert_false(w.has_record);
	assert_int_equal(status_of(c).vacuum_cached, 0);
	core_free(c);
}

/* This world's file has the same record for every key, but only the first has a location and can be deleted */
static void test_cache_evicts_oldest(void **state)
{
	struct world w;
	struct core_call call;
	struct core *c = caching(&w, &call, 2);

	(void)state;
	time_goes(&w, DELAY_MS);
	for (uint32_t i = 0; i < 2; i++) {
		assert_true(w.has_record);
		core_vacuum_schedule(c, call.db_id, slice_of(&i, sizeof(i)));
		time_goes(&w, DELAY_MS);
		time_goes(&w, DELAY_MS);
		assert_int_equal(status_of(c).vacuum_cached, 2);
	}
	assert_false(w.has_record);
	cache_set(c, NULL, 0);
	time_goes(&w, DELAY_MS);
	assert_int_equal(status_of(c).vacuum_cached, 0);
	core_free(c);
}

static void test_not_cached(void **state)
{
	struct world w;
	struct core_call call;
	struct core *c = caching(&w, &call, 10);

	(void)state;
	w.header.flags |= RECORD_MIGRATED_WITH_DATA;
	time_goes(&w, DELAY_MS);
	assert_false(w.has_record);
	core_call(c, 1, 6, &call); /* it is only looked up */
	time_goes(&w, DELAY_MS);
	assert_false(w.has_record);
	cache_set(c, "other.tdb", 10);
	core_call(c, 1, 7, &call);
	core_vacuum_schedule(c, call.db_id, call.key);
	assert_true(w.has_record);
	time_goes(&w, DELAY_MS);
	assert_false(w.has_record);
	core_free(c);
}

/* As in brlock.tdb; a pass has found an empty stale record before */
static void test_lookup_cached(void **state)
{
	static const struct core_cached_db dbs[] = { { "a.tdb", CORE_USE_FETCHED }, { 0 } };
	struct world w;
	struct core_call call;
	struct core *c = alone(&w, &call);

	(void)state;
	core_cache(c, &(struct core_cache){ dbs, 10, CACHE_MS });
	vacuum_schedule(c, core_hash(call.db_id, call.key), call.db_id, call.key, false, true);
	core_call(c, 1, 5, &call);
	time_goes(&w, DELAY_MS);
	assert_int_equal(status_of(c).vacuum_cached, 1);
	core_free(c);
}

/* ---- with a peer ---- */

struct peer {
	struct world w;
	struct core *c;
	struct core_call mine, theirs; /* keys by their lmaster */
	uint64_t seq;
	uint8_t out[65536];
	size_t len, at;
};

static void peer_say(struct peer *p, uint8_t type, void (*fields)(struct writer *w, void *arg),
		     void *arg)
{
	uint8_t buf[512];
	struct writer w = writer_of(buf, sizeof(buf));
	uint32_t len;

	writer_u32(&w, 0);
	writer_u8(&w, type);
	writer_zero(&w, 3);
	writer_u32(&w, core_generation(p->c));
	writer_zero(&w, 4);
	writer_u64(&w, ++p->seq);
	writer_u64(&w, 0);
	if (fields != NULL)
		fields(&w, arg);
	len = (uint32_t)w.len;
	memcpy(buf, &len, sizeof(len));
	assert_int_equal(core_peer_input(p->c, pnn_of(1), slice_of(buf, w.len)), CORE_TAKEN);
}

/* The next packet of this type that the peer was sent; false: none */
static bool peer_hears(struct peer *p, uint8_t type, struct packet *found)
{
	struct slice run[2];

	for (;;) {
		uint32_t size;

		if (p->at == p->len) {
			if (core_peer_output(p->c, pnn_of(1), run) == 0)
				return false;
			assert_true(run[0].len <= sizeof(p->out));
			memcpy(p->out, run[0].p, run[0].len);
			p->len = run[0].len;
			p->at = 0;
			core_peer_sent(p->c, pnn_of(1), p->len);
		}
		memcpy(&size, p->out + p->at, sizeof(size));
		assert_int_equal(packet_decode(slice_of(p->out + p->at, size), found), 0);
		p->at += size;
		if (found->type == type)
			return true;
	}
}

static struct peer *peer_begin(void)
{
	static char name[2][16];
	static struct peer p;
	bool has[2] = { false, false };

	memset(&p, 0, sizeof(p));
	p.c = node_with_peer(&p.w);
	core_vacuum_tune(p.c, DELAY_MS, INTERVAL_MS);
	core_sweep_end(p.c, call_of(p.c, "k").db_id, core_generation(p.c));
	peer_say(&p, PACKET_DONE, NULL, NULL);
	assert_false(p.c->is_recovering);
	for (unsigned int i = 0; !has[0] || !has[1]; i++) {
		char key[16];
		uint32_t lmaster;
		struct core_call call;

		snprintf(key, sizeof(key), "key%u", i);
		call = call_of(p.c, key);
		lmaster = core_lmaster(p.c, call.db_id, call.key).v;
		memcpy(name[lmaster], key, sizeof(key));
		has[lmaster] = true;
	}
	p.mine = call_of(p.c, name[0]);
	p.theirs = call_of(p.c, name[1]);
	return &p;
}

struct grant {
	const struct core_call *call;
	uint64_t rsn;
	const char *body;
	uint8_t flags; /* in ERASE */
};
static void grant_fields(struct writer *w, void *arg)
{
	const struct grant *g = arg;

	writer_u32(w, g->call->db_id);
	writer_u64(w, g->rsn);
	writer_u32(w, 0);
	writer_block(w, g->call->key.p, g->call->key.len);
	writer_block(w, g->body, strlen(g->body));
}

static void location_fields(struct writer *w, void *arg)
{
	const struct grant *g = arg;

	writer_u32(w, g->call->db_id);
	writer_u32(w, 0);
	writer_u64(w, g->rsn);
	writer_block(w, g->call->key.p, g->call->key.len);
}

static void entry_fields(struct writer *w, void *arg)
{
	const struct grant *g = arg;

	writer_u32(w, g->call->db_id);
	writer_u32(w, 1);
	writer_u64(w, g->rsn);
	writer_u8(w, 0);
	writer_block(w, g->call->key.p, g->call->key.len);
}

static void erase_fields(struct writer *w, void *arg)
{
	const struct grant *g = arg;

	writer_u32(w, g->call->db_id);
	writer_u64(w, 7); /* ticket */
	writer_u32(w, 1);
	writer_u64(w, g->rsn);
	writer_u8(w, g->flags);
	writer_block(w, g->call->key.p, g->call->key.len);
}

struct erased {
	uint32_t db_id, n;
	uint64_t ticket;
	uint8_t bits;
};
static void erased_fields(struct writer *w, void *arg)
{
	const struct erased *e = arg;

	writer_u32(w, e->db_id);
	writer_u64(w, e->ticket);
	writer_u32(w, e->n);
	writer_u8(w, e->bits);
}

static struct packet_entry entry_of(const struct packet *p)
{
	struct cursor s = cursor_of(p->data.p, p->data.len);
	struct packet_entry e;

	assert_int_equal(p->n, 1);
	assert_int_equal(packet_entry_next(&s, &e), 0);
	return e;
}

/* A record of this lmaster that comes from the peer, empty: the peer's copy goes first */
static void test_erase(void **state)
{
	struct peer *p = peer_begin();
	struct grant g = { .call = &p->mine, .rsn = 50, .body = "" };
	struct erased e = { .db_id = p->mine.db_id, .n = 1, .bits = 1 };
	struct packet ask, gone;
	struct packet_entry entry;

	(void)state;
	peer_say(p, PACKET_GRANT, grant_fields, &g);
	time_goes(&p->w, DELAY_MS); /* its LOCATION is not in: not now */
	assert_false(peer_hears(p, PACKET_ERASE, &ask));
	peer_say(p, PACKET_LOCATION, location_fields, &g);
	time_goes(&p->w, DELAY_MS);
	assert_true(peer_hears(p, PACKET_ERASE, &ask));
	entry = entry_of(&ask);
	assert_int_equal(entry.rsn, 51);
	assert_int_equal(p->w.header.rsn, 51);
	e.ticket = ask.ticket;
	/* refused: later. Answers that are none do nothing. */
	peer_say(p, PACKET_ERASED, erased_fields, &e);
	peer_say(p, PACKET_ERASED, erased_fields, &e);
	assert_true(p->w.has_record);
	time_goes(&p->w, DELAY_MS);
	assert_true(peer_hears(p, PACKET_ERASE, &ask));
	assert_int_equal(entry_of(&ask).rsn, 52);
	e = (struct erased){ .db_id = e.db_id, .n = 7, .ticket = ask.ticket };
	peer_say(p, PACKET_ERASED, erased_fields, &e);
	assert_true(p->w.has_record);
	e.n = 1;
	peer_say(p, PACKET_ERASED, erased_fields, &e);
	assert_false(p->w.has_record);
	assert_true(peer_hears(p, PACKET_DELETE, &gone));
	assert_int_equal(entry_of(&gone).rsn, 52);
	assert_int_equal(status_of(p->c).locations, 0);
	/* the next one is above it */
	core_call(p->c, 1, 5, &p->mine);
	assert_true(p->w.header.rsn > 52);
	core_free(p->c);
}

enum { SHARED_MS = 12 * CACHE_MS };

/* Whether the record is cached when it is created for this node, and emptied */
static bool is_cached_when_new(struct peer *p, const struct core_call *call)
{
	p->w.has_record = true;
	p->w.header = (struct record_header){ .rsn = 100, .dmaster = p->c->self };
	core_vacuum_schedule(p->c, call->db_id, call->key);
	time_goes(&p->w, DELAY_MS);
	time_goes(&p->w, DELAY_MS);
	return status_of(p->c).vacuum_cached == 1;
}

static struct peer *peer_caching(void)
{
	struct peer *p = peer_begin();

	cache_set(p->c, db_get(p->c, p->mine.db_id)->name, 10);
	return p;
}

/* Neither is the record cached that came from the peer, nor for a while those that follow it */
static void test_moved_not_cached(void **state)
{
	struct peer *p = peer_caching();
	struct grant g = { .call = &p->theirs, .rsn = 50, .body = "" };
	struct packet home;

	(void)state;
	peer_say(p, PACKET_GRANT, grant_fields, &g);
	core_vacuum_schedule(p->c, g.call->db_id, g.call->key);
	time_goes(&p->w, DELAY_MS);
	assert_true(peer_hears(p, PACKET_RETURN, &home));
	time_goes(&p->w, SHARED_MS - 4 * DELAY_MS);
	assert_false(is_cached_when_new(p, g.call));
	assert_true(is_cached_when_new(p, g.call));
	core_free(p->c);
}

/* An lmaster reports with ERASE that the record has moved, unless a drain has moved it. Only then do others not cache it. */
static void test_erase_reports_move(void **state)
{
	(void)state;
	for (int is_drained = 0; is_drained < 2; is_drained++) {
		struct peer *p = peer_caching();
		struct grant g = { .call = &p->mine, .rsn = 50, .body = "" };
		struct packet ask;

		p->c->node[1]->is_draining = is_drained;
		peer_say(p, PACKET_LOCATION, location_fields, &g);
		p->w.has_record = true;
		p->w.header =
		    (struct record_header){ .rsn = 50, .flags = RECORD_MIGRATED_WITH_DATA };
		core_vacuum_schedule(p->c, g.call->db_id, g.call->key);
		time_goes(&p->w, DELAY_MS);
		assert_true(peer_hears(p, PACKET_ERASE, &ask));
		g = (struct grant){ .call = &p->theirs, .rsn = 50, .flags = entry_of(&ask).flags };
		p->w.has_record = false;
		peer_say(p, PACKET_ERASE, erase_fields, &g);
		assert_int_equal(is_cached_when_new(p, g.call), is_drained);
		core_free(p->c);
	}
}

/* It is used again while the others empty their copies */
static void test_erase_given_up(void **state)
{
	struct peer *p = peer_begin();
	struct grant g = { .call = &p->mine, .rsn = 50, .body = "" };
	struct erased e = { .db_id = p->mine.db_id, .n = 1 };
	struct packet ask;

	(void)state;
	peer_say(p, PACKET_GRANT, grant_fields, &g);
	peer_say(p, PACKET_LOCATION, location_fields, &g);
	time_goes(&p->w, DELAY_MS);
	assert_true(peer_hears(p, PACKET_ERASE, &ask));
	e.ticket = ask.ticket;
	p->w.record_len = 3;
	peer_say(p, PACKET_ERASED, erased_fields, &e);
	assert_true(p->w.has_record);
	assert_false(peer_hears(p, PACKET_DELETE, &ask));
	core_free(p->c);
}

/* A record of the peer as the lmaster: it goes home. And what the lmaster asks of a copy. */
static void test_other_lmaster(void **state)
{
	struct peer *p = peer_begin();
	struct grant g = { .call = &p->theirs, .rsn = 50, .body = "" };
	struct packet home;

	(void)state;
	peer_say(p, PACKET_GRANT, grant_fields, &g);
	time_goes(&p->w, DELAY_MS);
	assert_true(peer_hears(p, PACKET_RETURN, &home));
	assert_int_equal(entry_of(&home).rsn, 51);
	assert_int_equal(p->w.header.dmaster.v, 1);
	g.rsn = 50; /* an older one than the copy */
	peer_say(p, PACKET_DELETE, entry_fields, &g);
	assert_true(p->w.has_record);
	g.rsn = 51;
	p->w.record_len = 3; /* never one that is not empty */
	peer_say(p, PACKET_DELETE, entry_fields, &g);
	assert_true(p->w.has_record);
	p->w.record_len = 0;
	peer_say(p, PACKET_DELETE, entry_fields, &g);
	assert_false(p->w.has_record);
	/* nor one that is owned here */
	g.rsn = 60;
	peer_say(p, PACKET_GRANT, grant_fields, &g);
	g.rsn = 70;
	peer_say(p, PACKET_DELETE, entry_fields, &g);
	assert_true(p->w.has_record);
	core_free(p->c);
}

/* A copy that cannot be read is not told to be empty: it may be there again later */
static void test_unreadable_copy(void **state)
{
	struct peer *p = peer_begin();
	struct grant g = { .call = &p->theirs, .rsn = 50 };
	struct packet answer;

	(void)state;
	p->w.has_record = true;
	p->w.header = (struct record_header){ .rsn = 20, .dmaster = { 1 } };
	p->w.record_len = 3;
	p->w.is_unreadable = true;
	peer_say(p, PACKET_ERASE, erase_fields, &g);
	assert_true(peer_hears(p, PACKET_ERASED, &answer));
	assert_int_equal(answer.data.p[0], 1);
	assert_int_equal(p->w.record_len, 3);
	p->w.is_unreadable = false;
	peer_say(p, PACKET_ERASE, erase_fields, &g);
	assert_true(peer_hears(p, PACKET_ERASED, &answer));
	assert_int_equal(answer.data.p[0], 0);
	assert_int_equal(p->w.record_len, 0);
	core_free(p->c);
}

/* Made for the peer, and back from there: no other copy was anywhere */
static void test_sole(void **state)
{
	struct peer *p = peer_begin();
	struct grant g = { .call = &p->mine };
	struct packet made, gone;
	struct packet ask = {
		.type = PACKET_REQUEST, .db_id = p->mine.db_id, .orig = 1, .key = p->mine.key
	};

	(void)state;
	location_request(p->c, pnn_of(0), &ask);
	assert_true(peer_hears(p, PACKET_ADOPT, &made));
	assert_true(made.is_new);
	g.rsn = made.rsn + 1;
	peer_say(p, PACKET_RETURN, entry_fields, &g);
	assert_true(peer_hears(p, PACKET_DELETE, &gone));
	assert_int_equal(entry_of(&gone).rsn, g.rsn);
	assert_int_equal(status_of(p->c).locations, 0);
	assert_false(p->w.has_record);
	core_free(p->c);
}

/* orig: whom the lmaster has asked for */
static void forward_to(struct writer *w, const struct grant *g, uint32_t orig)
{
	writer_u32(w, g->call->db_id);
	writer_u32(w, orig);
	writer_u64(w, g->rsn);
	writer_u8(w, 1);
	writer_block(w, g->call->key.p, g->call->key.len);
}

static void forward_fields(struct writer *w, void *arg)
{
	forward_to(w, arg, 1);
}

static void forward_back_fields(struct writer *w, void *arg)
{
	forward_to(w, arg, 0);
}

static void has_copy_fields(struct writer *w, void *arg)
{
	const struct grant *g = arg;

	writer_u32(w, g->call->db_id);
	writer_u64(w, g->rsn);
	writer_u8(w, 1);
	writer_block(w, g->call->key.p, g->call->key.len);
}

/* A record that is not here, and does not come, is looked for: at the lmaster, then on all nodes (R9) */
static void look_for(struct peer *p)
{
	struct grant g = { .call = &p->theirs, .rsn = 50 };
	struct packet heard;

	peer_say(p, PACKET_FORWARD, forward_fields, &g);
	assert_int_equal(p->c->records->keys.n, 1);
	assert_true(core_deadline_ms(p->c) <= p->w.now + 1000);
	time_goes(&p->w, 999);
	assert_false(peer_hears(p, PACKET_REQUEST, &heard));
	time_goes(&p->w, 1);
	assert_true(peer_hears(p, PACKET_REQUEST, &heard));
	assert_int_equal(heard.orig, 0);
	peer_say(p, PACKET_FORWARD, forward_back_fields, &g);
	assert_true(peer_hears(p, PACKET_WHOHAS, &heard));
	assert_true(p->w.retired == 0 && !p->w.has_record); /* the peer has not answered */
	g.rsn = 60;
	peer_say(p, PACKET_HAS, has_copy_fields, &g);
}

static void adopt_new_fields(struct writer *w, void *arg)
{
	has_copy_fields(w, arg); /* the same layout, and 1 means new */
}

/* An empty record in its place would let other clients pass the locks that it had */
static void test_lost(void **state)
{
	struct peer *p = peer_begin();

	(void)state;
	look_for(p);
	assert_int_equal(p->w.retired, 1);
	assert_false(p->w.has_record);
	core_free(p->c);
}

/* A new record that found no room never had any locks. Once it is stored, it may. */
static void test_never_stored(void **state)
{
	struct peer *p = peer_begin();
	struct packet heard;

	(void)state;
	p->w.is_full = true;
	peer_say(p, PACKET_ADOPT, adopt_new_fields,
		 &(struct grant){ .call = &p->theirs, .rsn = 50 });
	p->w.is_full = false;
	look_for(p);
	assert_int_equal(p->w.retired, 0);
	assert_true(peer_hears(p, PACKET_LOCATION, &heard));
	assert_int_equal(heard.rsn, 61);
	assert_true(peer_hears(p, PACKET_GRANT, &heard));
	assert_int_equal(heard.rsn, 62);
	assert_int_equal(heard.data.len, 0);
	p->w.has_record = false;
	look_for(p);
	assert_int_equal(p->w.retired, 1);
	core_free(p->c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_alone),
		cmocka_unit_test(test_in_use),
		cmocka_unit_test(test_readonly_copies),
		cmocka_unit_test(test_bounded),
		cmocka_unit_test(test_pass),
		cmocka_unit_test(test_cached_until_idle),
		cmocka_unit_test(test_cache_evicts_oldest),
		cmocka_unit_test(test_not_cached),
		cmocka_unit_test(test_lookup_cached),
		cmocka_unit_test(test_erase),
		cmocka_unit_test(test_moved_not_cached),
		cmocka_unit_test(test_erase_reports_move),
		cmocka_unit_test(test_erase_given_up),
		cmocka_unit_test(test_other_lmaster),
		cmocka_unit_test(test_unreadable_copy),
		cmocka_unit_test(test_sole),
		cmocka_unit_test(test_lost),
		cmocka_unit_test(test_never_stored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
