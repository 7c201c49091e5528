/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * sweep.c: recovery. At each ACTIVATE every member reads its volatile databases, beside its work
 * and without stopping any client, and reports every record to the key's lmaster: as owner, or as
 * one that has a copy. DONE follows on the same stream (never over CPG, which might overtake the
 * reports).
 *
 * The store reads each hash chain under its lock, but its report may be older than what happened
 * since: an owner's report with the rsn of before a hand-off loses against the giver's LOCATION,
 * which is higher. A record that arrived after the sweep passed its chain was reported by the
 * giver's LOCATION. A database attached since ACTIVATE holds nothing from before.
 */
#include <stdlib.h>
#include "doubt.h"

#define REPORT_BYTES (32 * 1024)

/* An answer that a client waits for goes behind the reports on the same session. So no more of
 * them are on their way than a node works off in some milliseconds, and, as it acknowledges each
 * 256 KiB at once, no less than keeps it at work. */
#define REPORTS_AHEAD_BYTES (512 * 1024)

enum report_kind { REPORT_STALE, REPORT_OWNED, REPORT_TRACE };

static void report_flush(struct core *c, struct pnn lmaster)
{
	struct report *r = &c->records->report[lmaster.v];
	struct packet p = { .type = PACKET_REPORT,
			    .db_id = r->db_id,
			    .n = r->n,
			    .data = slice_of(r->buf, r->len) };

	if (r->n == 0)
		return;
	packet_send(c, lmaster, &p);
	r->n = 0;
	r->len = 0;
}

static void report_append(struct core *c, struct pnn to, uint32_t db_id,
			  const struct core_sweep_entry *e, enum report_kind kind)
{
	struct report *r = &c->records->report[to.v];
	struct writer w;

	if (r->db_id != db_id || r->len + e->key.len + 16 > REPORT_BYTES)
		report_flush(c, to);
	if (r->buf == NULL)
		r->buf = core_alloc(REPORT_BYTES + CORE_MAX_KEY);
	r->db_id = db_id;
	w = writer_of(r->buf + r->len, REPORT_BYTES + CORE_MAX_KEY - r->len);
	writer_u64(&w, e->header.rsn);
	writer_u8(&w, (uint8_t)kind);
	writer_block(&w, e->key.p, e->key.len);
	r->len += w.len;
	r->n++;
}

static void report_add(struct core *c, uint32_t db_id, const struct core_sweep_entry *e)
{
	uint64_t hash = core_hash(db_id, e->key);
	struct pnn deputy = deputy_of(c, hash);

	if (slot_is_inherited(c, hash))
		return; /* a newer LOCATION may have gone to the lost lmaster */
	report_append(c, slot_lmaster(c, hash), db_id, e,
		      node_is_self(c, e->header.dmaster) ? REPORT_OWNED : REPORT_STALE);
	if (pnn_is_known(deputy))
		report_append(c, deputy, db_id, e, REPORT_TRACE);
}

void sweep_free(struct core *c)
{
	for (struct report *r = c->records->report; r < c->records->report + CORE_MAX_NODES; r++) {
		if (r->buf == NULL)
			continue;
		free(r->buf);
		*r = (struct report){ 0 };
	}
}

static void sweep_finished(struct core *c)
{
	struct packet p = { .type = PACKET_DONE };

	ASSERT(I8, c->records->copies_n == 0);
	c->records->is_swept = true;
	for (size_t i = 0; i < c->active.n; i++) {
		report_flush(c, c->active.inc[i].pnn);
		ASSERT(R6, c->records->report[c->active.inc[i].pnn.v].n == 0);
		packet_send(c, c->active.inc[i].pnn, &p);
	}
	sweep_free(c);
}

void sweep_check(struct core *c)
{
	if (c->records->copies_n > 0)
		return;
	for (size_t i = 0; i < c->databases->n; i++)
		if (!c->databases->db[i]->is_swept)
			return;
	if (!c->records->is_swept)
		sweep_finished(c);
}

void sweep_activate(struct core *c)
{
	/* A sweep of the generation before may not be over: all of it begins anew */
	location_reset(c);
	node_set_clear(&c->records->done);
	c->records->is_swept = false;
	c->is_recovering = true;
	c->count.recoveries++;
	sweep_free(c);
	for (size_t i = 0; i < c->databases->n; i++) {
		c->databases->db[i]->is_swept = db_is_replicated(c->databases->db[i]);
		if (!c->databases->db[i]->is_swept)
			c->ops->sweep_start(c->world, c->databases->db[i]->db_id,
					    c->active.generation);
	}
	sweep_check(c);
}

bool core_sweep_is_ahead(const struct core *c)
{
	for (size_t i = 0; i < c->active.n; i++) {
		const struct node *n = c->node[c->active.inc[i].pnn.v];

		/* a node that is out of reach does not keep the others from their reports */
		if (n->is_member && n->is_connected &&
		    n->session.end - n->session.acked > REPORTS_AHEAD_BYTES)
			return true;
	}
	return false;
}

int core_sweep_batch(struct core *c, uint32_t db_id, uint64_t cookie,
		     const struct core_sweep_entry *e, size_t n)
{
	if (c->is_retired || cookie != c->active.generation || c->records->is_swept ||
	    db_get(c, db_id) == NULL)
		return 0;
	c->count.records_swept += n;
	for (size_t i = 0; i < n; i++) {
		if (e[i].key.len > CORE_MAX_KEY)
			continue;
		push_swept(c, db_id, &e[i]);
		if ((e[i].header.flags & RECORD_IS_COPY) != 0 &&
		    !node_is_self(c, e[i].header.dmaster))
			readonly_swept(c, db_id, e[i].key);
		report_add(c, db_id, &e[i]);
	}
	core_run(c);
	return core_sweep_is_ahead(c);
}

void core_sweep_end(struct core *c, uint32_t db_id, uint64_t cookie)
{
	struct db *db = db_get(c, db_id);

	if (c->is_retired || cookie != c->active.generation || db == NULL)
		return;
	db->is_swept = true;
	sweep_check(c);
	core_run(c);
}

void sweep_report(struct core *c, struct pnn from, const struct packet *p)
{
	struct cursor s = cursor_of(p->data.p, p->data.len);
	struct packet_entry e;

	for (uint32_t i = 0; i < p->n; i++) {
		if (packet_entry_next(&s, &e) != 0) {
			core_log(c, CORE_LOG_ERROR,
				 "dropped a malformed recovery report (a node's list of its "
				 "volatile records); these may be lost or duplicated; check that "
				 "all nodes run a supported version | node=%s",
				 node_label(c, from).text);
			return;
		}
		if (e.report == REPORT_TRACE)
			location_trace_add(c, p->db_id, e.key, from);
		else if (e.report == REPORT_OWNED)
			location_learn(c, p->db_id, e.key, from, e.rsn);
		else
			location_offer(c, p->db_id, e.key, from, e.rsn);
	}
}

void sweep_done(struct core *c, struct pnn from, const struct packet *p)
{
	(void)p;
	if (!node_set_add(&c->records->done, from) || c->records->done.n < c->active.n)
		return;
	/* From here on an unknown record counts as new */
	ASSERT(R6, c->is_recovering && c->records->is_swept);
	for (size_t i = 0; i < c->active.n; i++)
		ASSERT(R6, node_set_has(&c->records->done, c->active.inc[i].pnn));
	c->is_recovering = false;
	c->count.last_recovery_end_ms = core_now(c);
	progress_swept(c);
	core_log(c, CORE_LOG_NOTICE,
		 "recovery complete: every member has reported its records | generation=%u "
		 "locations=%zu after_ms=%llu",
		 c->active.generation, c->records->locations.n,
		 (unsigned long long)(core_now(c) - c->count.last_recovery_start_ms));
	push_all_swept(c);
	resolve_settle(c);
	parts_swept(c);
	c->ops->status_changed(c->world);
}
