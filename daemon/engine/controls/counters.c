/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * counters.c: the statistics of CTDB's tools, from what is counted here, in the core and in the
 * store. All count since the engine began; a reset, and each interval of the history, remembers
 * where they stood.
 *
 * doc/ctdb-commands.md says what each field stands for here, and which are always 0.
 */
#include "counters.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include "daemon/core/core_hot.h"
#include "daemon/engine/clients/client_private.h"
#include "daemon/engine/store/store.h"

struct counters_kept {
	struct ctdb_statistics at_reset, at_interval;
	uint64_t interval_ms; /* when the present one began */
	uint32_t newest, n;   /* of the history's ring */
	struct ctdb_statistics history[COUNTERS_HISTORY];
};

/* NAME_minus(a, b): subtracts every u32, the counters, of every structure of payload.def */
#define STRUCT(name, bytes)                                                                        \
	static void __attribute__((unused)) name##_minus(struct name *a, const struct name *b)     \
	{                                                                                          \
		(void)a, (void)b;
#define END(name) }
#define U8(field)
#define U16(field)
#define U32(field) a->field -= b->field;
#define I32(field)
#define U64(field)
#define I64(field)
#define F64(field)
#define U32S(field, n)                                                                             \
	for (size_t i = 0; i < (n); i++)                                                           \
		a->field[i] -= b->field[i];
#define TEXT(field, n)
#define OF(structure, field) structure##_minus(&a->field, &b->field);
#define OFS(structure, field, n)
#define PAD(bytes)
static void __attribute__((unused))
ctdb_address_minus(struct ctdb_address *a, const struct ctdb_address *b)
{
	(void)a, (void)b;
}
#include "lib/compat.h"
#include "lib/payload.def"
#include "lib/payload_undef.h"

static struct ctdb_timeval wall_clock(void)
{
	struct timeval tv;

	gettimeofday(&tv, NULL);
	return (struct ctdb_timeval){ .sec = tv.tv_sec, .usec = tv.tv_usec };
}

static double seconds(uint64_t us)
{
	return (double)us / 1e6;
}

static struct ctdb_latency latency_tell(const struct latency_counter *l)
{
	return (struct ctdb_latency){
		.num = (int32_t)l->n,
		.min = seconds(l->min_us),
		.max = seconds(l->max_us),
		.total = seconds(l->total_us),
	};
}

static void latency_add(struct latency_counter *l, uint64_t us)
{
	if (l->n == 0 || us < l->min_us)
		l->min_us = us;
	if (us > l->max_us)
		l->max_us = us;
	l->n++;
	l->total_us += us;
}

void counters_add_call(struct clients *s, uint32_t db_id, uint64_t us)
{
	struct core_db_times *db = core_db_times(s->engine->core, db_id);

	latency_add(&s->counters.call, us);
	latency_add(&s->counters.call_interval, us);
	if (db != NULL)
		histogram_add(&db->call_duration, us);
}

void counters_add_commit(struct clients *s, uint32_t db_id, uint64_t us)
{
	struct core_db_times *db = core_db_times(s->engine->core, db_id);

	s->counters.commits++;
	latency_add(&s->counters.commit, us);
	latency_add(&s->counters.commit_interval, us);
	if (db != NULL)
		histogram_add(&db->commit_duration, us);
}

/* ctdbd's end at 1, 10 and 100 ms, and at 1, 2, 4 ... 64 s (lock_bucket_id(), ctdb/server/ctdb_lock.c) */
static void lock_buckets_fill(uint32_t *buckets, const struct histogram *h)
{
	uint64_t limit_us = 1000;

	for (size_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
		*buckets += (uint32_t)h->bucket[i];
		if (histogram_limit_us[i] == limit_us) {
			limit_us *= limit_us < 1000000 ? 10 : 2;
			buckets++;
		}
	}
}

static struct ctdb_latency lock_latency(const struct store_locks *l)
{
	return latency_tell(&(struct latency_counter){ .n = histogram_count(&l->duration),
						       .min_us = l->min_us,
						       .max_us = l->max_us,
						       .total_us = l->duration.sum_us });
}

static uint32_t commits_pending(struct clients *s)
{
	uint32_t n = 0;

	for (size_t i = 0; i < s->slots; i++)
		n += s->slot[i] != NULL && s->slot[i]->commit_ms != 0;
	return n;
}

static uint32_t memory_used(void)
{
	size_t n = mallinfo2().uordblks;
	return n < UINT32_MAX ? (uint32_t)n : UINT32_MAX;
}

/* All that grows, since the engine began */
static void totals_read(struct clients *s, struct ctdb_statistics *t)
{
	const struct counters *c = &s->counters;
	struct core_status core;
	struct store_stats store;

	core_status(s->engine->core, &core);
	store_stats(s->engine, &store);
	*t = (struct ctdb_statistics){
		.client_packets_sent = c->packets_out,
		.client_packets_recv = c->packets_in,
		.client_req_call = c->req_call,
		.client_req_message = c->req_message,
		.client_req_control = c->req_control,
		.client_req_tunnel = c->req_tunnel,
		.timeout_control = c->control_timeouts,
		.timeout_traverse = (uint32_t)core.traverse_timeouts,
		.node_packets_sent = (uint32_t)core.packets_sent,
		.node_packets_recv = (uint32_t)core.packets_received,
		.node_req_call = (uint32_t)(core.forwards + core.handoffs_out + core.copies_out),
		.node_reply_call = (uint32_t)core.copies_in,
		.node_reply_error = (uint32_t)core.refusals,
		.node_req_message = (uint32_t)core.messages,
		.node_req_dmaster = (uint32_t)core.handoffs_out,
		.node_reply_dmaster = (uint32_t)core.handoffs_in,
		.node_req_control = c->forwarded_in,
		.node_reply_control = c->forwarded_replies,
		.total_calls = (uint32_t)core.calls,
		.childwrite_calls = c->commits,
		.hop_count_bucket = { (uint32_t)core.hops_0, (uint32_t)core.hops_1, (uint32_t)core.hops_2 },
		.num_recoveries = (uint32_t)core.recoveries,
		.total_ro_delegations = (uint32_t)core.copies_out,
		.total_ro_revokes = (uint32_t)core.revokes,
		.locks = {
			.num_calls = (uint32_t)store.lock_waits,
			.num_failed = (uint32_t)store.lock_failures,
		},
	};
	lock_buckets_fill(t->locks.buckets, &store.lock_wait_duration);
}

/* What is so now, whatever was before; and what follows from the counters in t */
static void gauges_read(struct clients *s, struct ctdb_statistics *t)
{
	struct core_status core;
	struct store_stats store;

	core_status(s->engine->core, &core);
	store_stats(s->engine, &store);
	t->num_clients = (uint32_t)s->count;
	t->frozen = core.is_frozen;
	t->recovering = !core.is_active;
	t->pending_calls = (uint32_t)core.calls_pending;
	t->locks.num_current = (uint32_t)store.lock_waits_now;
	t->locks.num_pending = (uint32_t)store.lock_waits_queued;
	t->pending_childwrite_calls = commits_pending(s);
	t->max_hop_count = t->hop_count_bucket[2] != 0 ? 2 : t->hop_count_bucket[1] != 0;
	t->memory_used = memory_used();
	t->current_time = wall_clock();
}

void counters_read(struct clients *s, struct ctdb_statistics *t)
{
	const struct ctdb_statistics *base = &s->counters.kept->at_reset;
	struct store_locks locks;

	store_locks(s->engine, 0, &locks);
	totals_read(s, t);
	ctdb_statistics_minus(t, base);
	gauges_read(s, t);
	t->start_time = base->start_time;
	t->call_latency = latency_tell(&s->counters.call);
	t->childwrite_latency = latency_tell(&s->counters.commit);
	t->locks.latency = lock_latency(&locks);
}

void counters_db_write(struct clients *s, const struct core_db_info *info, struct writer *w)
{
	const struct core_db_count *n = &info->count;
	struct ctdb_db_statistics t = {
		.ro_delegations = (uint32_t)n->copies_out,
		.ro_revokes = (uint32_t)n->revokes,
		.hop_count_bucket = { (uint32_t)n->hops_0, (uint32_t)n->hops_1,
				      (uint32_t)n->hops_2 },
	};
	struct core_hot hot[CORE_HOT_PEAKS];
	struct store_locks locks;

	store_locks(s->engine, info->db_id, &locks);
	t.locks = (struct ctdb_lock_statistics){ .num_calls = (uint32_t)locks.begun,
						 .num_current = (uint32_t)locks.now,
						 .num_pending = (uint32_t)locks.queued,
						 .num_failed = (uint32_t)locks.failed,
						 .latency = lock_latency(&locks) };
	lock_buckets_fill(t.locks.buckets, &locks.duration);
	t.num_hot_keys = (uint32_t)core_hot_peaks(s->engine->core, info->db_id, hot);
	for (size_t i = 0; i < t.num_hot_keys; i++)
		t.hot_keys[i] = (struct ctdb_hot_key){ .count = hot[i].moves_per_second,
						       .key_len = core_hot_key(&hot[i]).len };
	ctdb_db_statistics_encode(w, &t);
	for (size_t i = 0; i < t.num_hot_keys; i++)
		writer_bytes(w, hot[i].key, t.hot_keys[i].key_len);
}

void counters_reset(struct clients *s)
{
	struct ctdb_statistics *base = &s->counters.kept->at_reset;

	totals_read(s, base);
	base->start_time = wall_clock();
	s->counters.call = s->counters.commit = (struct latency_counter){ 0 };
	core_statistics_reset(s->engine->core);
	store_locks_reset(s->engine);
}

static void interval_begin(struct clients *s)
{
	struct counters_kept *kept = s->counters.kept;

	totals_read(s, &kept->at_interval);
	kept->at_interval.start_time = wall_clock();
	kept->interval_ms = monotonic_ms();
	s->counters.call_interval = s->counters.commit_interval = (struct latency_counter){ 0 };
}

void counters_second(struct clients *s)
{
	struct counters_kept *kept = s->counters.kept;
	uint64_t length_ms = tunable_get(&s->tunables, TUNABLE_StatHistoryInterval) * 1000ULL;

	/* half a second of slack, since the timer is never quite on time */
	if (length_ms == 0 || monotonic_ms() + 500 < kept->interval_ms + length_ms)
		return;
	kept->newest = (kept->newest + 1) % COUNTERS_HISTORY;
	if (kept->n < COUNTERS_HISTORY)
		kept->n++;
	struct ctdb_statistics *t = &kept->history[kept->newest];
	totals_read(s, t);
	ctdb_statistics_minus(t, &kept->at_interval);
	gauges_read(s, t);
	t->start_time = kept->at_interval.start_time;
	t->call_latency = latency_tell(&s->counters.call_interval);
	t->childwrite_latency = latency_tell(&s->counters.commit_interval);
	interval_begin(s);
}

const struct ctdb_statistics *counters_interval(const struct clients *s, uint32_t i)
{
	const struct counters_kept *kept = s->counters.kept;

	if (i >= kept->n)
		return NULL;
	return &kept->history[(kept->newest + COUNTERS_HISTORY - i) % COUNTERS_HISTORY];
}

int counters_open(struct clients *s)
{
	s->counters.kept = calloc(1, sizeof(*s->counters.kept));
	if (s->counters.kept == NULL)
		return -ENOMEM;
	counters_reset(s);
	interval_begin(s);
	return 0;
}

void counters_close(struct clients *s)
{
	free(s->counters.kept);
	s->counters.kept = NULL;
}
