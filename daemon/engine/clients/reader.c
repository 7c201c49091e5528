/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * reader.c: keeps smbd's cache of byte-range locks valid (doc/design/clients.md, "Cached byte-range locks").
 *
 * smbd reads a file's record of brlock.tdb, notes the database's sequence number afterwards, and uses what it has read
 * until that number changes (brl_get_locks_readonly() in source3/locking/brlock.c, 4.17 to 4.25). A record that leaves
 * raises the number, but smbd misses that if it happens between its two steps. So:
 *
 *   - A record that smbd has read through the engine stays here until smbd has taken the second step.
 *   - The number is raised after that step, for a lock that a process of this node has taken meanwhile.
 *   - The engine cannot see a read of the local file. So it raises the number again 1, 2, 4, ... ms after a record
 *     has left.
 *
 * The record of a file that is busy on several nodes would then move for every read or write. While it has no locks,
 * they get read-only copies instead.
 */
#include "client_private.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/fatal.h"
#include "daemon/engine/store/store.h"
#include "lib/jenkins.h"
#include "lib/proc.h"

enum {
	HOLD_MS = 2000,	       /* how long other nodes wait for an smbd that does not run */
	STEP_CPU_NS = 2000000, /* far more than the second step needs */
	RAISES_MS = 512,       /* SeqnumInterval covers the time after that */
	COPY_FETCHES = 8,      /* in a row that found no lock, before a copy is fetched */
	COPY_GAP_MS = 250,     /* between two of them, at most */
};

static struct slice reader_key(const struct reader *r)
{
	return slice_of(r->key, sizeof(r->key));
}

/* The answer wakes smbd, which does not sleep again before the second step. The first field of schedstat is the CPU
 * time of the main thread (Linux's sched-stats.rst). */
static bool reader_has_finished(struct client *cl)
{
	struct reader *r = &cl->reader;
	struct process p;
	char text[80];
	uint64_t cpu_ns;

	if (cl->reply_bytes > 0)
		return false;
	if (!proc_stat(cl->pid, &p) || strchr("RTt", p.state) == NULL)
		return true;
	proc_read(cl->pid, "schedstat", text, sizeof(text));
	cpu_ns = strtoull(text, NULL, 10);
	if (r->cpu_ns == 0)
		r->cpu_ns = cpu_ns;
	return cpu_ns >= r->cpu_ns + STEP_CPU_NS;
}

/* Stops polling, and lets the core continue with the record */
static void reader_release(struct client *cl)
{
	struct clients *s = cl->owner;
	struct reader *r = &cl->reader;
	const bool is_awaited = r->is_awaited;
	int rc;

	if (r->is_polled)
		LIST_REMOVE(cl, reader.polled_link);
	r->is_polled = r->is_awaited = false;
	if (!is_awaited || s->is_closing || s->engine->is_stopping)
		return;
	rc = store_lock(s->engine, s->readers.db_id, reader_key(r));
	if (rc != -EAGAIN) /* else the store calls it */
		core_key_unlocked(s->engine->core, s->readers.db_id, reader_key(r));
	if (rc == 0)
		store_unlock(s->engine, s->readers.db_id, reader_key(r));
}

void reader_end(struct client *cl)
{
	cl->reader.state = READER_NONE;
	LIST_REMOVE(cl, reader.bucket_link);
	reader_release(cl);
	if (!cl->owner->is_closing)
		(void)store_seqnum_raise(cl->owner->engine, cl->owner->readers.db_id);
}

/* ---- time ---- */

static void readers_due(void *data);

static void readers_arm(struct clients *s, uint64_t due_ms, uint64_t now_ms)
{
	struct reader_table *all = &s->readers;

	if (all->timer != 0 && all->timer_ms <= due_ms)
		return;
	loop_timer_del(s->engine->loop, all->timer);
	all->timer_ms = due_ms;
	if (loop_timer_add(s->engine->loop, due_ms - now_ms, s, readers_due, &all->timer) != 0)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for a timer");
}

static void reader_poll_at(struct client *cl, uint64_t due_ms, uint64_t now_ms)
{
	if (!cl->reader.is_polled)
		LIST_INSERT_HEAD(&cl->owner->readers.polled, cl, reader.polled_link);
	cl->reader.is_polled = true;
	cl->reader.poll_ms = due_ms;
	readers_arm(cl->owner, due_ms, now_ms);
}

/* The checks thin out: on an overloaded node, many processes wait for a processor. */
static void reader_poll(struct client *cl, uint64_t now_ms)
{
	const struct reader *r = &cl->reader;
	const uint64_t age_ms = now_ms - r->answered_ms;

	if (now_ms < r->poll_ms)
		readers_arm(cl->owner, r->poll_ms, now_ms);
	else if (reader_has_finished(cl))
		reader_end(cl);
	else if (age_ms >= HOLD_MS)
		reader_release(cl);
	else
		reader_poll_at(cl, now_ms + 1 + (r->is_awaited ? 0 : age_ms / 2), now_ms);
}

static void readers_due(void *data)
{
	struct clients *s = data;
	struct reader_table *all = &s->readers;
	const uint64_t now_ms = monotonic_ms(), age_ms = now_ms - all->left_ms;

	all->timer = 0;
	if (all->raise_ms != 0 && all->raise_ms <= now_ms) {
		(void)store_seqnum_raise(s->engine, all->db_id);
		all->raise_ms = age_ms >= RAISES_MS ? 0 : now_ms + (age_ms > 0 ? age_ms : 1);
	}
	if (all->raise_ms != 0)
		readers_arm(s, all->raise_ms, now_ms);
	LIST_EACH (cl, &all->polled, reader.polled_link)
		reader_poll(cl, now_ms);
	engine_after_event(s->engine);
}

void readers_second(struct clients *s)
{
	for (size_t i = 0; i < READER_BUCKETS; i++)
		LIST_EACH (cl, &s->readers.bucket[i].answered, reader.bucket_link)
			if (!cl->reader.is_polled && reader_has_finished(cl))
				reader_end(cl);
}

/* ---- requests ---- */

/* Returns whether the bucket counts this key's fetches. A key keeps it until it has its copy or pauses: otherwise two
 * busy files could reset each other's count for ever. */
static bool bucket_claim(struct reader_bucket *b, uint32_t hash, bool is_write)
{
	const uint64_t now_ms = monotonic_ms();

	if (now_ms > b->fetched_ms + COPY_GAP_MS)
		b->empty_n = 0;
	if (b->hash != hash && b->empty_n > 0 && b->empty_n <= COPY_FETCHES)
		return false;
	if (b->hash != hash || is_write)
		b->empty_n = 0;
	b->hash = hash;
	b->fetched_ms = now_ms;
	return true;
}

/* Samba sets CALL_WANT_READONLY if the file has a stale record, but never with persistent handles. It reads a copy
 * either way (db_ctdb_parse_record() and db_ctdb_can_use_local_hdr() in source3/lib/dbwrap/dbwrap_ctdb.c). */
bool reader_ask(struct client *cl, uint32_t reqid, const struct core_call *call)
{
	const uint32_t hash = jenkins_hash(call->key);
	struct reader_bucket *b = &cl->owner->readers.bucket[hash % READER_BUCKETS];
	struct reader *r = &cl->reader;
	bool is_counted;

	if (!cl->is_samba || call->key.len != sizeof(r->key) || r->state == READER_ANSWERED)
		return false;
	is_counted = bucket_claim(b, hash, call->callid == CALL_NULL);
	if (call->callid == CALL_NULL)
		return false;
	*r = (struct reader){ .state = READER_ASKED,
			      .bucket = b,
			      .hash = hash,
			      .reqid = reqid,
			      .empty_bytes = call->callid == CALL_FETCH ? 0 : RECORD_HEADER_SIZE,
			      .is_shared = (call->flags & CALL_WANT_READONLY) != 0 };
	memcpy(r->key, call->key.p, sizeof(r->key));
	return is_counted && b->empty_n >= COPY_FETCHES;
}

void reader_answer(struct client *cl, uint32_t reqid, size_t len_bytes)
{
	struct reader *r = &cl->reader;

	if (r->reqid != reqid)
		return;
	r->state = READER_ANSWERED;
	r->answered_ms = monotonic_ms();
	if (r->bucket->hash == r->hash)
		r->bucket->empty_n = len_bytes == r->empty_bytes ? r->bucket->empty_n + 1 : 0;
	LIST_INSERT_HEAD(&r->bucket->answered, cl, reader.bucket_link);
	if (r->is_shared) /* a file's first open needs no timer */
		reader_poll_at(cl, r->answered_ms + 1, r->answered_ms);
}

/* It removes nothing from the lists, since their loops call the core. */
bool clients_hold_record(struct engine *e, uint32_t db_id, struct slice key)
{
	struct clients *s = e->clients;
	struct reader_bucket *b;
	uint64_t now_ms;

	if (s == NULL || db_id != s->readers.db_id)
		return false;
	now_ms = monotonic_ms();
	b = &s->readers.bucket[jenkins_hash(key) % READER_BUCKETS];
	LIST_EACH (cl, &b->answered, reader.bucket_link) {
		if (!slice_equal(reader_key(&cl->reader), key) ||
		    now_ms >= cl->reader.answered_ms + HOLD_MS || reader_has_finished(cl))
			continue;
		cl->reader.is_awaited = true;
		reader_poll_at(cl, now_ms + 1, now_ms);
		return true;
	}
	s->readers.left_ms = now_ms;
	if (s->readers.raise_ms == 0 || s->readers.raise_ms > now_ms)
		s->readers.raise_ms = now_ms + 1;
	readers_arm(s, now_ms + 1, now_ms);
	return false;
}
