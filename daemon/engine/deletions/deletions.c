/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * deletions.c: a deleted file stays until its last handle is closed. If all processes with such a handle end without
 * closing it, Samba admits the next open but keeps the deletion (has_delete_on_close(), source3/smbd/open.c). The next file
 * that is saved under that name is then deleted at its close. So the owner of such a record of locking.tdb empties it,
 * as a client would: under the chain lock, with the same header, and with R12.
 *
 * That passes no lock. Every process that the record names has ended (lives.c), so Samba would ignore its entry anyway.
 * A record with anything else in it is left alone (lib/samba_deletion.c).
 *
 * Clients write their node's records without the engine, which finds pending deletions in two ways:
 *
 *   - A record that is adopted or arrives is checked as it is stored, so no client can lock it first.
 *   - A pass reads the file without locks, in slices. One begins when a process of Samba has ended on any node, when the
 *     view has changed, and otherwise every few seconds. The engine cannot tell a crash from the end of a session, so it
 *     rests after each pass, for much longer than the pass has taken.
 *
 * A record whose fate depends on other nodes is watched, and checked again as soon as there is news of them. A client
 * that is already opening that file has locked the record, and may be waiting for the same news, as for a fencing. The
 * record cannot be emptied under it, so it is told that the process exists. Its open fails with DELETE_PENDING, as it
 * would have a moment earlier, and the record is emptied when it has let go.
 */
#include "deletions.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include "daemon/common/log.h"
#include "daemon/engine/store/store_scan.h"
#include "lib/jenkins.h"
#include "lib/protocol.h"
#include "lib/samba_deletion.h"
#include "lives.h"

#define DATABASE "locking.tdb"
/* More records than these are left to the passes */
#define WATCHED_MAX 256U
#define EMPTIED_MAX 256U

static constexpr uint64_t SLICE_US = 500;
static constexpr uint64_t SLICE_GAP_MS = 1;
static constexpr uint64_t REST_FACTOR = 200;
static constexpr uint64_t REST_MIN_MS = 10;
/* Without news, a pass is only for what was missed, and for the processes of nodes with release 0.7 */
static constexpr uint64_t IDLE_MS = 2000;
static constexpr uint64_t IDLE_FACTOR = 10;
static constexpr uint64_t ANNOUNCE_GAP_MS = 20;
static constexpr uint64_t RETRY_MAX_MS = 1024;
/* An open of another name of the same file is not refused. It would wait for the hidden process again and again. */
static constexpr uint64_t HIDE_MS = 3000;

struct watched {
	uint8_t key[SAMBA_FILE_ID_BYTES];
	uint64_t hidden_ms; /* since when ends are hidden for this record; 0: never */
};

/* A record that was emptied within an op, and that the core has yet to hear of */
struct emptied {
	uint8_t key[SAMBA_FILE_ID_BYTES];
	struct record_header header;
};

struct deletions {
	struct clients *clients;
	uint32_t db_id;
	struct lives lives;

	struct watched watched[WATCHED_MAX];
	size_t watched_n, replaced;
	bool has_due; /* they are to be checked at the end of this turn */
	loop_timer retry_timer;
	uint64_t retry_ms;

	struct emptied emptied[EMPTIED_MAX];
	size_t emptied_n;

	struct store_scan scan;
	loop_timer pass_timer;
	uint64_t pass_us, rested_ms;
	bool is_hurried; /* the next pass begins at rested_ms */

	loop_timer announce_timer;
	uint64_t announced_ms;
};

/* If there is no memory for a timer, the next event sets it again */
static void timer_set(struct deletions *d, loop_timer *timer, uint64_t ms, loop_due due)
{
	loop_timer_del(d->clients->engine->loop, *timer);
	if (loop_timer_add(d->clients->engine->loop, ms, d, due, timer) != 0)
		*timer = 0;
}

static uint64_t ms_until(uint64_t at_ms)
{
	const uint64_t now_ms = monotonic_ms();

	return at_ms > now_ms ? at_ms - now_ms : 0;
}

/* ---- one record ---- */

enum verdict {
	VERDICT_STAYS,	 /* it has no deletion that this node could cancel, or is open here */
	VERDICT_WATCHED, /* a process on another node, or one that is only locking it, may live */
	VERDICT_ORPHANED,
};

static bool record_parse(const struct deletions *d, const struct record_header *h,
			 struct slice body, struct samba_deletion *deletion)
{
	return h->dmaster.v == d->clients->engine->pnn &&
	       samba_deletion_parse(h->flags, body, deletion);
}

static enum verdict record_judge(struct deletions *d, const struct record_header *h,
				 struct slice body)
{
	struct samba_deletion deletion;
	struct samba_entries opens;
	struct samba_process p;
	struct samba_open open;
	bool have_ended = true;

	/* The core stores a lent record again when its copies are revoked, which every writer waits for */
	if ((h->flags & CTDB_RECORD_RO_FLAGS) != 0 || !record_parse(d, h, body, &deletion))
		return VERDICT_STAYS;
	for (opens = deletion.opens; samba_open_next(&opens, &open);)
		if (open.process.pnn == h->dmaster.v &&
		    !lives_has_ended(d->clients, &d->lives, &open.process))
			return VERDICT_STAYS;
	while (samba_deletion_next(&deletion, &p)) /* all are asked about at once */
		have_ended &= lives_has_ended(d->clients, &d->lives, &p);
	return have_ended ? VERDICT_ORPHANED : VERDICT_WATCHED;
}

static void record_report(struct deletions *d, struct slice key, const struct record_header *h)
{
	struct core *core = d->clients->engine->core;

	core_emptied(core, d->db_id, key, h);
	core_vacuum_schedule(core, d->db_id, key);
	log_notice("cancelled the deletion of a file, because all processes that had it open have "
		   "ended | inode=%" PRIu64,
		   samba_file_inode(key));
}

/* Empties the record if it is orphaned. VERDICT_ORPHANED: that has to be tried again, because its chain is locked. */
static enum verdict record_check(struct deletions *d, struct slice key)
{
	struct engine *e = d->clients->engine;
	enum verdict verdict = VERDICT_STAYS;
	struct record_header h;
	struct slice body;
	bool is_emptied;
	int rc = store_trylock(e, d->db_id, key);

	if (rc != 0)
		return rc == -EAGAIN ? VERDICT_ORPHANED : VERDICT_STAYS;
	if (store_get(e, d->db_id, key, &h, &body) == 0)
		verdict = record_judge(d, &h, body);
	is_emptied = verdict == VERDICT_ORPHANED &&
		     store_put(e, d->db_id, key, &h, slice_of(nullptr, 0)) == 0;
	store_unlock(e, d->db_id, key);
	if (is_emptied)
		record_report(d, key, &h);
	return verdict == VERDICT_WATCHED ? VERDICT_WATCHED : VERDICT_STAYS;
}

/* ---- watched records ---- */

static struct slice watched_key(const struct watched *w)
{
	return slice_of(w->key, sizeof(w->key));
}

static void watched_add(struct deletions *d, struct slice key)
{
	struct watched *w;

	for (size_t i = 0; i < d->watched_n; i++)
		if (slice_equal(watched_key(&d->watched[i]), key))
			return;
	w = &d->watched[d->watched_n < WATCHED_MAX ? d->watched_n++ : d->replaced++ % WATCHED_MAX];
	*w = (struct watched){ 0 };
	memcpy(w->key, key.p, sizeof(w->key));
}

static void retry_due(void *data)
{
	struct deletions *d = data;

	d->retry_timer = 0;
	d->has_due = true;
	d->retry_ms *= 2;
	if (d->retry_ms <= RETRY_MAX_MS && d->watched_n > 0)
		timer_set(d, &d->retry_timer, d->retry_ms, retry_due);
	engine_after_event(d->clients->engine);
}

/* Checks the watched records after 1, 2, 4, ... ms, because a client does not report that it has released a lock */
static void retry_begin(struct deletions *d)
{
	if (d->retry_timer != 0 && d->retry_ms == 1)
		return;
	d->retry_ms = 1;
	timer_set(d, &d->retry_timer, d->retry_ms, retry_due);
}

static void watched_check(struct deletions *d)
{
	size_t n = 0;

	d->has_due = false;
	for (size_t i = 0; i < d->watched_n; i++) {
		const enum verdict verdict = record_check(d, watched_key(&d->watched[i]));

		if (verdict == VERDICT_ORPHANED && d->retry_timer == 0)
			retry_begin(d);
		if (verdict != VERDICT_STAYS)
			d->watched[n++] = d->watched[i];
	}
	d->watched_n = n;
}

/* A node that leaves has no clients, and the next owner checks its records */
static bool engine_is_ending(const struct engine *e)
{
	return e->is_leaving || e->is_stopping;
}

struct slice deletions_filter(struct engine *e, uint32_t db_id, struct slice key,
			      const struct record_header *h, struct slice body)
{
	struct deletions *d = e->clients != nullptr ? e->clients->deletions : nullptr;
	enum verdict verdict;

	if (d == nullptr || db_id != d->db_id || key.len != SAMBA_FILE_ID_BYTES ||
	    (verdict = record_judge(d, h, body)) == VERDICT_STAYS || engine_is_ending(e))
		return body;
	if (verdict == VERDICT_WATCHED || d->emptied_n == EMPTIED_MAX) {
		watched_add(d, key);
		d->has_due |= verdict == VERDICT_ORPHANED;
		return body;
	}
	memcpy(d->emptied[d->emptied_n].key, key.p, key.len);
	d->emptied[d->emptied_n++].header = *h;
	return slice_of(nullptr, 0);
}

void deletions_flush(struct clients *s)
{
	struct deletions *d = s->deletions;

	while (d->emptied_n > 0) {
		const struct emptied one = d->emptied[--d->emptied_n];

		record_report(d, slice_of(one.key, sizeof(one.key)), &one.header);
	}
	if (d->has_due && !engine_is_ending(s->engine))
		watched_check(d);
	lives_ask(s, &d->lives);
}

/* ---- a client that is opening the file ---- */

struct opener {
	struct deletions *deletions;
	pid_t pid;
	bool is_opening;
};

/* Samba 4.17 has written its lock into the record by now. Later versions may hold the chain lock instead
 * (share_mode_entry_prepare_lock(), source3/locking/share_mode_lock.c). A process that has the file open is closing it,
 * and has to learn that it is the last. */
static void opener_check(void *arg, uint32_t db_id, struct slice key, const struct record_header *h,
			 struct slice body)
{
	struct opener *o = arg;
	struct samba_deletion deletion;
	struct store_holder holder;
	struct samba_open open;

	if (!record_parse(o->deletions, h, body, &deletion))
		return;
	while (samba_open_next(&deletion.opens, &open))
		if (open.process.pnn == h->dmaster.v && open.process.pid == o->pid)
			return;
	store_key_holder(o->deletions->clients->engine, db_id, key, &holder);
	o->is_opening = holder.pid == o->pid || (deletion.lock.exclusive.pnn == h->dmaster.v &&
						 deletion.lock.exclusive.pid == o->pid);
}

bool deletions_hide_end(struct clients *s, uint64_t client)
{
	const struct client *cl = client_find(s, client);
	struct deletions *d = s->deletions;
	struct opener o = { .deletions = d, .pid = cl != nullptr ? cl->pid : 0 };

	for (size_t i = 0; i < d->watched_n && o.pid > 0; i++) {
		struct watched *w = &d->watched[i];

		store_peek(s->engine, d->db_id, watched_key(w), &d->scan, opener_check, &o);
		if (!o.is_opening)
			continue;
		if (w->hidden_ms == 0 || monotonic_ms() >= w->hidden_ms + 2 * HIDE_MS)
			w->hidden_ms = monotonic_ms();
		retry_begin(d);
		return monotonic_ms() < w->hidden_ms + HIDE_MS;
	}
	return false;
}

/* ---- passes ---- */

static void pass_found(void *arg, uint32_t db_id, struct slice found, const struct record_header *h,
		       struct slice body)
{
	struct deletions *d = arg;
	uint8_t bytes[SAMBA_FILE_ID_BYTES] = {};
	const struct slice key = slice_of(bytes, sizeof(bytes));
	enum verdict verdict = found.len == key.len ? record_judge(d, h, body) : VERDICT_STAYS;

	(void)db_id;
	if (verdict == VERDICT_STAYS)
		return;
	memcpy(bytes, found.p, sizeof(bytes)); /* a client may change the file at any time */
	if (verdict == VERDICT_ORPHANED)
		verdict = record_check(d, key);
	if (verdict != VERDICT_STAYS)
		watched_add(d, key);
	if (verdict == VERDICT_ORPHANED)
		retry_begin(d);
}

static void pass_due(void *data);

static void pass_schedule(struct deletions *d)
{
	const uint64_t idle_ms = IDLE_MS + d->pass_us * REST_FACTOR * IDLE_FACTOR / 1000;

	timer_set(d, &d->pass_timer, d->is_hurried ? ms_until(d->rested_ms) : idle_ms, pass_due);
}

static void pass_due(void *data)
{
	struct deletions *d = data;
	struct engine *e = d->clients->engine;
	const uint64_t begin_us = monotonic_us();
	uint64_t slice_us;

	if (engine_is_ending(e))
		return;
	if (d->scan.next_chain == 0) {
		d->is_hurried = false;
		d->pass_us = 0;
	}
	store_scan(e, DATABASE, &d->scan, SLICE_US, pass_found, d);
	/* A slice that took much longer was interrupted by other processes */
	slice_us = monotonic_us() - begin_us;
	d->pass_us += slice_us < 2 * SLICE_US ? slice_us : 2 * SLICE_US;
	if (d->scan.map == nullptr) /* the database is not attached */
		d->scan.next_chain = 0;
	if (d->scan.next_chain != 0) {
		timer_set(d, &d->pass_timer, SLICE_GAP_MS, pass_due);
	} else {
		d->rested_ms = monotonic_ms() + REST_MIN_MS + d->pass_us * REST_FACTOR / 1000;
		pass_schedule(d);
	}
	engine_after_event(e);
}

/* ---- news ---- */

void deletions_hurry(struct clients *s)
{
	struct deletions *d = s->deletions;

	d->has_due = true;
	if (d->is_hurried && d->pass_timer != 0)
		return;
	d->is_hurried = true;
	if (d->scan.next_chain == 0 || d->pass_timer == 0)
		pass_schedule(d);
}

void deletions_answered(struct clients *s, uint32_t pnn, uint32_t question, bool has_ended)
{
	lives_answered(&s->deletions->lives, pnn, question, has_ended);
	if (has_ended)
		deletions_hurry(s);
}

static void announce_due(void *data)
{
	struct deletions *d = data;
	struct engine *e = d->clients->engine;

	d->announce_timer = 0;
	d->announced_ms = monotonic_ms();
	if (engine_is_ending(e))
		return;
	(void)core_message(e->core, CORE_BROADCAST_CONNECTED, DELETIONS_SRVID,
			   slice_of(nullptr, 0));
	engine_after_event(e);
}

void deletions_client_gone(struct clients *s)
{
	struct deletions *d = s->deletions;

	if (d->announce_timer == 0)
		timer_set(d, &d->announce_timer, ms_until(d->announced_ms + ANNOUNCE_GAP_MS),
			  announce_due);
}

/* ---- begin and end ---- */

int deletions_open(struct clients *s)
{
	struct deletions *d = calloc(1, sizeof(*d));

	if (d == nullptr)
		return -ENOMEM;
	d->clients = s;
	d->db_id = jenkins_db_id(DATABASE);
	s->deletions = d;
	pass_schedule(d);
	return 0;
}

void deletions_close(struct clients *s)
{
	struct deletions *d = s->deletions;

	if (d == nullptr)
		return;
	loop_timer_del(s->engine->loop, d->retry_timer);
	loop_timer_del(s->engine->loop, d->pass_timer);
	loop_timer_del(s->engine->loop, d->announce_timer);
	store_scan_end(&d->scan);
	free(d);
	s->deletions = nullptr;
}
