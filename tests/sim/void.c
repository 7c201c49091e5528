/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * void.c: clients report the records that they have emptied, and older stale records become void (R12).
 *
 * Once the engine that got a report has nothing pending, no member has older data of that record. And no stale record
 * is emptied unless a client has emptied the record since it was written. Both are judged by contents, not by rsns.
 */
#include <stdlib.h>
#include <string.h>
#include "daemon/core/records/record.h" /* the flags of a header */
#include "sim.h"

struct vreport {
	uint32_t db, key;
	struct record_header header;
	struct vemptied emptied;
};

static void vvoid_on_report(struct sim *s, void *object, void *data, uint64_t number);

static void vvoid_report_later(struct vengine *e, const struct vreport *r, uint64_t delay_us)
{
	struct vreport *copy = malloc(sizeof(*copy));

	if (copy == NULL)
		abort();
	*copy = *r;
	event_after(e->sim, delay_us, vvoid_on_report, e, copy, 0);
}

static void vvoid_on_report(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	const struct vreport *r = data;
	const struct slice key = slice_of(s->key_name[r->key], strlen(s->key_name[r->key]));

	(void)number;
	if (!e->is_running || e->is_quitting || e->is_leaving)
		return;
	if (!vengine_can_run(e)) {
		vvoid_report_later(e, r, PAUSED_POLL_US);
		return;
	}
	sim_trace(s, "node %u: db %u key %u was emptied at rsn %llu", e->node->pnn, r->db, r->key,
		  (unsigned long long)r->header.rsn);
	core_emptied(e->core, e->file.db[r->db].db_id, key, &r->header);
	core_vacuum_schedule(e->core, e->file.db[r->db].db_id, key);
	e->reported[r->db][r->key] = r->emptied;
	e->has_reports = true;
	vengine_after(e);
}

void vvoid_emptied(struct sim *s, const struct vclient *c)
{
	const struct vrecord *record = vrecord_of(c->e, c->db, c->key);
	struct vreport r = { .db = c->db,
			     .key = c->key,
			     .header = record->header,
			     .emptied.epoch = s->epoch[c->db][c->key] };

	memcpy(r.emptied.content, record->body, sizeof(record->body));
	if (random_next(&s->vacuums) % 8 != 0) /* else it dies first */
		vvoid_report_later(c->e, &r, random_next(&s->vacuums) % 500);
}

static void check_void_of(struct sim *s, const struct vengine *e, uint32_t db, uint32_t key)
{
	const struct vemptied *emptied = &e->reported[db][key];

	for (uint32_t i = 0; i < s->n && emptied->epoch == s->epoch[db][key]; i++) {
		const struct vengine *v = s->node[i].engine;
		const struct node *peer = e->core->node[i];
		const struct vrecord *r;

		if (v == NULL || !vengine_can_write(v) || v->generation != e->generation ||
		    peer == NULL || peer->boot_id != v->boot_id)
			continue;
		/* A record that has vanished begins again beside a node in doubt, with no trace of its past */
		if (peer->is_shunned && s->was_lost[db][key])
			continue;
		r = vrecord_of(v, db, key);
		if (r->is_present && r->n > 0 && content_missing(r->body, emptied->content) < 0)
			sim_fail(s, "R12 (old data)",
				 "node %u has db %u key %u rsn %llu as it was before a client of "
				 "node %u emptied it",
				 i, db, key, (unsigned long long)r->header.rsn, e->node->pnn);
	}
}

void check_void(struct sim *s, struct vengine *e)
{
	if (!e->has_reports || (e->core->count.voids_pending > 0 && !e->is_drained))
		return;
	for (uint32_t i = 0; i < s->files * s->keys; i++)
		check_void_of(s, e, i / s->keys, i % s->keys);
	memset(e->reported, 0, sizeof(e->reported));
	e->has_reports = false;
}

void vvoid_note_empty(struct sim *s, uint32_t db, uint32_t key, const uint16_t *content)
{
	for (uint32_t i = 0; i < SIM_WRITERS; i++)
		if (s->ever_emptied[db][key][i] < content[i])
			s->ever_emptied[db][key][i] = content[i];
}

void check_voided(struct sim *s, const struct vengine *e, uint32_t db, uint32_t key,
		  const struct vrecord *old)
{
	uint16_t needed[SIM_WRITERS];

	/* The owner's own writes are here only by a push, which counts if its client has asked for it. One that the
	 * owner's loss has cut short may be passed over by the recovery. */
	memcpy(needed, old->body, sizeof(needed));
	for (const struct vengine *v = s->engines; v != NULL; v = v->next)
		if (v->node->pnn == old->header.dmaster.v &&
		    ((old->header.flags & RECORD_IS_PERSISTENT) == 0 ||
		     (!vengine_can_write(v) && !v->is_drained && v->generation < e->generation)))
			needed[v->number] = 0;
	if (content_missing(needed, s->ever_emptied[db][key]) >= 0)
		sim_fail(s, "R12 (new data)",
			 "node %u empties db %u key %u rsn %llu, which no client has emptied since",
			 e->node->pnn, db, key, (unsigned long long)old->header.rsn);
}

bool check_is_voided(struct sim *s)
{
	for (uint32_t i = 0; i < s->n; i++)
		if (s->node[i].engine != NULL && s->node[i].engine->has_reports)
			return false;
	return true;
}
