/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * store_worker.c: one cotdb-tdb-worker process and its channel. It is started again when it ends
 * by itself: at once if it had lived for a second, else after that second, so that one which
 * cannot run at all costs next to nothing.
 *
 * Without workers a chain lock is polled for, and a traverse times out. But all nodes wait for a commit or a sweep, and
 * without a freeze clients go on although quorum is lost. So the engine exits if one of these keeps getting no worker.
 */
#include "store_private.h"

#include <stdio.h>
#include <string.h>
#include "daemon/common/fatal.h"
#include "daemon/common/journal.h"
#include "daemon/common/log.h"

enum { WORKER_LIVED_MS = 1000, WORKER_QUEUE = 16 };

static void store_worker_again(void *data)
{
	struct store_worker *w = data;
	struct engine *e = w->store->engine;

	w->is_retry_armed = false;
	if (e->is_stopping)
		return;
	w->is_restarted = true;
	if (store_worker_start(w, w->store, w->channel.events, w->restarted) == 0)
		w->restarted(w);
	engine_after_event(e);
}

/* That worker is of this pool, and none of them runs */
static bool pool_is_down(const struct store_worker *pool, size_t n, const struct store_worker *w)
{
	bool is_among = false;

	for (size_t i = 0; i < n; i++) {
		if (pool[i].store != NULL && channel_is_open(&pool[i].channel))
			return false;
		is_among |= &pool[i] == w;
	}
	return is_among;
}

/* The database that cannot do without this worker, or NULL */
static const struct store_db *store_worker_awaited(const struct store_worker *w)
{
	const struct store *s = w->store;

	if (!TAILQ_EMPTY(&s->jobs) && pool_is_down(s->committer, STORE_COMMITTERS, w))
		return TAILQ_FIRST(&s->jobs)->db;
	if (!TAILQ_EMPTY(&s->sweeps) && pool_is_down(s->sweeper, STORE_SWEEPERS, w))
		return TAILQ_FIRST(&s->sweeps)->db;
	return s->is_freezing ? w->frozen : NULL;
}

static void store_worker_retry(struct store_worker *w, bool has_lived)
{
	const struct store_db *db = store_worker_awaited(w);
	const uint64_t ms = has_lived ? 0 : WORKER_LIVED_MS;
	char text[CORE_NAME_SIZE + 128];

	w->failures = has_lived ? 0 : w->failures + 1;
	if (w->failures >= STORE_WORKER_FAILURES && db != NULL) {
		(void)snprintf(
		    text, sizeof(text),
		    "cotdb-tdb-worker cannot be started or keeps exiting, and %s waits for it; "
		    "check cotdb's installation",
		    db->name);
		engine_stop(w->store->engine, REASON_ENGINE_RESTARTING, text);
	}
	if (loop_timer_add(w->store->engine->loop, ms, w, store_worker_again, &w->retry_timer) != 0)
		fatal(REASON_ENGINE_RESTARTING,
		      "out of memory for the timer that restarts cotdb-tdb-worker");
	w->is_retry_armed = true;
}

int store_worker_start(struct store_worker *w, struct store *s, const struct channel_events *events,
		       void (*restarted)(struct store_worker *w))
{
	int rc;

	w->store = s;
	w->restarted = restarted;
	w->started_ms = monotonic_ms();
	rc = channel_child(&w->channel, s->engine, "cotdb-tdb-worker", WORKER_QUEUE, events, w);
	if (rc != 0) {
		w->channel.events = events;
		store_worker_retry(w, false);
	}
	return rc;
}

struct store_worker *store_worker_free(struct store *s, struct store_worker *pool, size_t n,
				       const struct channel_events *events,
				       void (*restarted)(struct store_worker *w))
{
	for (size_t i = 0; i < n; i++) {
		struct store_worker *w = &pool[i];

		if (w->job != NULL || w->read != NULL || w->sweep != NULL || w->is_retry_armed)
			continue;
		if (w->store == NULL && store_worker_start(w, s, events, restarted) != 0)
			continue;
		if (channel_is_open(&w->channel))
			return w;
	}
	return NULL;
}

void store_worker_ended(struct channel *ch)
{
	struct store_worker *w = ch->owner;
	bool has_lived = monotonic_ms() - w->started_ms >= WORKER_LIVED_MS;
	const char *node = w->store->engine->node_name;

	log_warning("cotdb-tdb-worker exited; restarting it; clients stay connected | pid=%d",
		    (int)ch->pid);
	/* One that exits again and again would push all other events out */
	if (has_lived || !w->is_restarted)
		journal_add(&(struct event){ .kind = EVENT_HELPER_RESTARTED,
					     .node = node,
					     .subject = "cotdb-tdb-worker" },
			    "cotdb-tdb-worker exited on %s, and is restarted", node);
	store_worker_retry(w, has_lived);
}

void store_worker_stop(struct store_worker *w)
{
	if (w->store == NULL)
		return;
	if (w->is_retry_armed)
		loop_timer_del(w->store->engine->loop, w->retry_timer);
	channel_close(&w->channel);
	memset(w, 0, sizeof(*w));
}

struct writer store_worker_job(struct store_worker *w, enum ipc_type type,
			       const struct store_db *db, void *buf)
{
	struct writer out = ipc_begin(buf, type);

	w->cookie = ++w->store->next_cookie;
	writer_u64(&out, w->cookie);
	writer_text(&out, db->path);
	writer_u32(&out, (uint32_t)(db->tdb_flags & ~TDB_CLEAR_IF_FIRST));
	return out;
}

void store_worker_unlock(struct store_worker *w)
{
	uint8_t buf[IPC_MAX];
	struct writer out = ipc_begin(buf, IPC_WORK_UNLOCK);

	channel_send(&w->channel, &out);
}
