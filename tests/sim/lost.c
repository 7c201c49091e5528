/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * lost.c: clients that run out of space. In a fifth of the seeds the record that a client stores is now
 * and then gone instead: libtdb has deleted it, and has no space for the new one (R9,
 * daemon/core/records/lost.c).
 *
 * As long as the generation lasts it must not come back, unless a member is in doubt: its owner's engine has to end.
 * In a later one, or when it was lost before its owner had reported it, the newest copy of the others may come back,
 * or nothing: what was known of it is taken back to that.
 *
 * It has its own random generator, so that seeds without it run as before.
 */
#include <string.h>
#include "daemon/core/records/record.h"
#include "scenario.h"

void vlost_set_up(struct sim *s)
{
	random_seed(&s->losses, s->seed ^ 0x1057);
	s->has_losses = random_next(&s->losses) % 5 == 0 || s->options.focus == SIM_FOCUS_LOSSES;
}

bool vlost_now(struct sim *s, const struct vclient *c)
{
	struct vengine *e = c->e;
	struct vrecord *r = &e->file.db[c->db].record[c->key];

	if (!s->has_losses || s->is_healing || s->is_rolling || random_next(&s->losses) % 30 != 0 ||
	    vwipe_is_old(s, c->db, c->key, r->body))
		return false;
	sim_trace(s, "fault: node %u loses db %u key %u rsn %llu", e->node->pnn, c->db, c->key,
		  (unsigned long long)r->header.rsn);
	memcpy(s->emptied[c->db][c->key], r->body, sizeof(r->body));
	vvoid_note_empty(s, c->db, c->key, r->body);
	s->epoch[c->db][c->key]++;
	*r = (struct vrecord){ 0 };
	memset(e->seen[c->db][c->key], 0,
	       sizeof(e->seen[c->db][c->key])); /* no copy stays behind */
	s->loser[c->db][c->key].engine = e;
	s->loser[c->db][c->key].generation =
	    e->core != NULL && !e->core->is_recovering ? core_generation(e->core) : 0;
	s->has_lost = e->file.is_bad = true;
	s->was_lost[c->db][c->key] = true;
	s->lost++;
	vtraverse_moved(s, c->db, c->key);
	return true;
}

static struct vengine *vlost_engine(const struct sim *s, uint32_t db, uint32_t key)
{
	struct vengine *e = s->loser[db][key].engine;

	return e != NULL && e->is_running && !e->is_quitting ? e : NULL;
}

static bool vlost_is_unwanted(struct sim *s)
{
	for (const struct vengine *e = s->engines; e != NULL; e = e->next)
		for (const struct vclient *c = e->client; c < e->client + SIM_CLIENTS; c++)
			if (e->is_running && c->state == VCLIENT_WAITING &&
			    vlost_engine(s, c->db, c->key) != NULL)
				return false;
	return true;
}

void vlost_outlast(struct sim *s)
{
	uint64_t limit_us = 1000ULL * SIM_HEAL_TIMEOUTS * s->timeout_ms;

	if (!s->has_lasting_cut && !sim_run_until(s, s->now_us + limit_us, vlost_is_unwanted))
		sim_fail(s, "liveness", "a client waits for a lost record for ever");
	for (uint32_t d = 0; d < s->files; d++)
		for (uint32_t k = 0; k < s->keys; k++)
			if (vlost_engine(s, d, k) != NULL)
				vengine_quit(vlost_engine(s, d, k), REASON_ENGINE_RESTARTING);
}

static void vlost_lower(uint16_t *known, const uint16_t *content)
{
	for (uint32_t i = 0; i < SIM_WRITERS; i++)
		if (known[i] > content[i])
			known[i] = content[i];
}

/* An older content counts again, and what came after it is forgotten */
static void vlost_take_back(struct sim *s, uint32_t db, uint32_t key, const uint16_t *content)
{
	vlost_lower(s->written[db][key], content);
	vlost_lower(s->emptied[db][key], content);
	vlost_lower(s->deleted[db][key], content);
	for (struct vengine *v = s->engines; v != NULL; v = v->next) {
		vlost_lower(v->seen[db][key], content);
		v->pushed[db][key].is_pushed = false;
		v->awaited[db][key].is_pushed = false;
		v->committer.pushed[db][key].is_pushed = false;
	}
}

void vlost_acquired(struct sim *s, struct vengine *e, uint32_t db, uint32_t key)
{
	const struct vrecord *r = vrecord_of(e, db, key);
	struct vloser was = s->loser[db][key];

	if (was.engine == NULL)
		return;
	s->loser[db][key] = (struct vloser){ 0 };
	if (core_generation(e->core) != was.generation || !vengine_can_write(was.engine))
		vlost_take_back(s, db, key, r->body);
	else if (e->core->records->doubt == NULL || r->n > 0)
		sim_fail(s, "R9 (lost record)",
			 "node %u becomes owner of db %u key %u rsn %llu, which node %u has lost "
			 "in the same generation",
			 e->node->pnn, db, key, (unsigned long long)r->header.rsn,
			 was.engine->node->pnn);
}
