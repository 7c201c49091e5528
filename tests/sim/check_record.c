/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * check_record.c: each write of a record keeps I1, I2, I3, I8 and R8 (check.h). Content is a vector: how
 * many writes of each incarnation went into it.
 */
#include <string.h>
#include "daemon/core/records/record.h" /* the flags of a header */
#include "sim.h"

/* The first incarnation with more writes in a than in b, or -1 */
int content_missing(const uint16_t *a, const uint16_t *b)
{
	for (int i = 0; i < SIM_WRITERS; i++) {
		if (a[i] > b[i])
			return i;
	}
	return -1;
}

static void check_content_of_empty(struct sim *s, struct vengine *e, uint32_t db, uint32_t key,
				   const struct vrecord *old)
{
	struct vrecord *r = &e->file.db[db].record[key];
	uint32_t n = s->given_n[db][key];
	bool is_owner = r->header.dmaster.v == e->node->pnn; /* it was given to it, not lent */

	if (old->n > 0 && old->header.rsn == r->header.rsn) {
		check_voided(s, e, db, key, old);
		n = 0;
	}
	if (s->loser[db][key].engine == e) /* it begins again */
		n = 0;
	for (uint32_t i = 0; i < 16 && i < n; i++) {
		const struct vgiven *g = &s->given[db][key][(n - 1 - i) % 16];

		if (g->rsn == r->header.rsn && g->to == (is_owner ? e->node->pnn : UINT32_MAX)) {
			memcpy(r->body, g->content, sizeof(r->body));
			return;
		}
	}
	if (old->is_present && old->n == 0)
		memcpy(r->body, old->body, sizeof(r->body));
	else
		memcpy(r->body, s->emptied[db][key], sizeof(r->body));
	/* Empty is empty: it stands for what the last client that emptied it has left */
	if (content_missing(r->body, s->emptied[db][key]) < 0)
		memcpy(r->body, s->emptied[db][key], sizeof(r->body));
	/* That client may have begun from a stale record, and so lack writes of the empty record that was deleted since */
	for (int i = 0; i < SIM_WRITERS && !old->is_present; i++)
		if (r->body[i] < s->deleted[db][key][i])
			r->body[i] = s->deleted[db][key][i];
}

void check_del(struct sim *s, struct vengine *e, uint32_t db, uint32_t key,
	       const struct vrecord *old)
{
	bool is_owner = old->is_present && old->header.dmaster.v == e->node->pnn;

	sim_trace(s, "node %u: db %u key %u deleted, rsn %llu%s", e->node->pnn, db, key,
		  (unsigned long long)old->header.rsn, is_owner ? ", as its owner" : "");
	if (!old->is_present)
		return;
	if (old->n > 0)
		sim_fail(s, "I3 (lost write)", "node %u deletes db %u key %u, which is not empty",
			 e->node->pnn, db, key);
	/* What a fenced node does after the others have gone on is not their past */
	if (!e->is_taken_over && content_missing(s->deleted[db][key], old->body) < 0)
		memcpy(s->deleted[db][key], old->body, sizeof(old->body));
	s->vacuumed++;
}

static void check_acquired(struct sim *s, struct vengine *e, uint32_t db, uint32_t key)
{
	struct vrecord *r = &e->file.db[db].record[key];
	int writer;

	vadmin_take_over(s, e);
	vlost_acquired(s, e, db, key);
	vcache_acquired(s, e, db, key);
	for (struct vengine *v = s->engines; v != NULL; v = v->next) {
		const struct vrecord *copy = vrecord_of(v, db, key);

		if (v == e || !vengine_can_write(v))
			continue;
		if (copy->is_present && copy->header.dmaster.v == v->node->pnn)
			sim_fail(s, "I1 (two owners)",
				 "node %u becomes owner of db %u key %u with rsn %llu, node %u "
				 "(boot %llx) owns it with %llu",
				 e->node->pnn, db, key, (unsigned long long)r->header.rsn,
				 v->node->pnn, (unsigned long long)v->boot_id,
				 (unsigned long long)copy->header.rsn);
		if (copy->is_present &&
		    (copy->header.rsn > r->header.rsn ||
		     (copy->header.rsn == r->header.rsn && copy->header.dmaster.v != e->node->pnn)))
			sim_fail(s, "I2 (rsn)",
				 "node %u becomes owner of db %u key %u with rsn %llu, node %u has "
				 "a copy of %llu",
				 e->node->pnn, db, key, (unsigned long long)r->header.rsn,
				 v->node->pnn, (unsigned long long)copy->header.rsn);
		writer = content_missing(v->seen[db][key], r->body);
		if (writer >= 0)
			sim_fail(s, "I3 (lost write)",
				 "node %u becomes owner of db %u key %u rsn %llu with %u writes of "
				 "incarnation %d, clients of node %u saw %u",
				 e->node->pnn, db, key, (unsigned long long)r->header.rsn,
				 r->body[writer], writer, v->node->pnn, v->seen[db][key][writer]);
	}
	writer = content_missing(s->written[db][key], r->body);
	if (!s->has_lost && writer >= 0)
		sim_fail(s, "drain (lost write)",
			 "node %u becomes owner of db %u key %u rsn %llu with %u writes of "
			 "incarnation %d, of %u",
			 e->node->pnn, db, key, (unsigned long long)r->header.rsn, r->body[writer],
			 writer, s->written[db][key][writer]);
	if (content_missing(s->deleted[db][key], r->body) >= 0)
		sim_fail(s, "R8 (resurrection)",
			 "node %u becomes owner of db %u key %u rsn %llu with a content older than "
			 "its deletion",
			 e->node->pnn, db, key, (unsigned long long)r->header.rsn);
	memcpy(e->seen[db][key], r->body, sizeof(r->body));
}

void check_leaving(struct sim *s, struct vengine *e)
{
	if (!e->is_leaving || e->leaving_generation == e->generation)
		return;
	e->leaving_generation = e->generation;
	for (uint32_t i = 0; i < s->n; i++) {
		const struct node *n = e->core->node[i];

		/* A node that is out of the group just now gets DRAIN only in the next generation */
		e->leaving_seq[i] =
		    n != NULL && n->is_member ? n->session.next_seq - 1 : UINT64_MAX;
	}
}

/* No record goes there from a node that has received that, however long it took */
static void check_leaver(struct sim *s, const struct vengine *from, uint32_t to)
{
	const struct vengine *e = s->node[to].engine;
	uint32_t own = from->node->pnn;

	if (e != NULL && e->is_running && !e->is_quitting &&
	    e->leaving_generation == core_generation(from->core) && (e->nodes & 1U << own) != 0 &&
	    core_peer_received(from->core, pnn_of(to)) >= e->leaving_seq[own])
		sim_fail(s, "drain", "node %u gives a record to node %u, which is about to leave",
			 own, to);
}

void check_put(struct sim *s, struct vengine *e, uint32_t db, uint32_t key,
	       const struct vrecord *old)
{
	struct vrecord *r = &e->file.db[db].record[key];
	uint32_t own = e->node->pnn;
	bool was_owner = old->is_present && old->header.dmaster.v == own,
	     is_owner = r->header.dmaster.v == own;

	if (e->is_taken_over)
		return; /* it was on its way to a node that is fenced, and goes no further */
	if (was_owner != is_owner)
		vtraverse_moved(s, db, key);
	sim_trace(s, "node %u: db %u key %u dmaster %u -> %u, rsn %llu -> %llu", own, db, key,
		  (old->is_present ? old->header.dmaster : pnn_of(UINT32_MAX)).v,
		  r->header.dmaster.v, (unsigned long long)old->header.rsn,
		  (unsigned long long)r->header.rsn);
	if (old->is_present && r->header.rsn < old->header.rsn)
		sim_fail(s, "I2 (rsn)", "node %u lowers the rsn of db %u key %u from %llu to %llu",
			 own, db, key, (unsigned long long)old->header.rsn,
			 (unsigned long long)r->header.rsn);
	check_copy(e, db, key);
	if (was_owner) {
		if (r->n != old->n ||
		    (r->n > 0 && memcmp(r->body, old->body, sizeof(r->body)) != 0))
			sim_fail(s, "I3 (lost write)",
				 "the daemon of node %u changed the content of db %u key %u", own,
				 db, key);
		memcpy(r->body, old->body, sizeof(r->body));
		if (is_owner && (r->header.flags & ~old->header.flags & RECORD_IS_LENT) == 0)
			return;
		if (r->header.rsn <= old->header.rsn)
			sim_fail(s, "I2 (rsn)",
				 "node %u gives db %u key %u to node %u with the same rsn %llu",
				 own, db, key, r->header.dmaster.v,
				 (unsigned long long)r->header.rsn);
		struct vgiven *g = &s->given[db][key][s->given_n[db][key]++ % 16];

		g->rsn = r->header.rsn;
		g->to =
		    (is_owner ? pnn_of(UINT32_MAX) : r->header.dmaster).v; /* a copy, to anybody */
		memcpy(g->content, r->body, sizeof(g->content));
		if (!is_owner)
			check_leaver(s, e, r->header.dmaster.v);
		return;
	}
	if (r->n == 0)
		check_content_of_empty(s, e, db, key, old);
	else if (vwipe_is_old(s, db, key, r->body))
		sim_fail(s, "wipe (resurrection)",
			 "node %u is given db %u key %u rsn %llu with a content of before a wipe",
			 own, db, key, (unsigned long long)r->header.rsn);
	if (is_owner)
		check_acquired(s, e, db, key);
}

/* A client reads from a copy: it is as the owner has it */
void check_read(struct sim *s, struct vclient *c)
{
	const struct vrecord *r = vrecord_of(c->e, c->db, c->key);
	uint16_t *seen = c->e->seen[c->db][c->key];

	s->reads++;
	if (c->e->is_running && r->n > 0 && vwipe_is_old(s, c->db, c->key, r->body))
		sim_fail(s, "wipe (resurrection)",
			 "a client of node %u reads db %u key %u as it was before a wipe",
			 c->e->node->pnn, c->db, c->key);
	for (struct vengine *v = s->engines; v != NULL; v = v->next) {
		const struct vrecord *owned = vrecord_of(v, c->db, c->key);

		if (v == c->e || !vengine_can_write(v) || !owned->is_present ||
		    owned->header.dmaster.v != v->node->pnn ||
		    r->header.dmaster.v == c->e->node->pnn)
			continue;
		if (owned->n != r->n ||
		    (r->n > 0 && memcmp(owned->body, r->body, sizeof(r->body)) != 0))
			sim_fail(s, "I8 (old copy)",
				 "a client of node %u reads db %u key %u from a copy that is older "
				 "than what node %u has",
				 c->e->node->pnn, c->db, c->key, v->node->pnn);
	}
	for (int i = 0; i < SIM_WRITERS; i++)
		if (r->body[i] > seen[i])
			seen[i] = r->body[i];
}

void check_hold(struct sim *s, struct vclient *c)
{
	const struct vrecord *own = vrecord_of(c->e, c->db, c->key);

	if (c->e->is_running && own->n > 0 && vwipe_is_old(s, c->db, c->key, own->body))
		sim_fail(s, "wipe (resurrection)",
			 "a client of node %u holds db %u key %u as it was before a wipe",
			 c->e->node->pnn, c->db, c->key);
	for (struct vengine *v = s->engines; v != NULL; v = v->next) {
		const struct vrecord *copy = vrecord_of(v, c->db, c->key);

		if (v == c->e || !vengine_can_write(v))
			continue;
		if (copy->is_present && (copy->header.flags & RECORD_IS_COPY) != 0)
			sim_fail(
			    s, "I8 (old copy)",
			    "a client of node %u holds db %u key %u, node %u (boot %llx) has a "
			    "copy that can be read",
			    c->e->node->pnn, c->db, c->key, v->node->pnn,
			    (unsigned long long)v->boot_id);
		for (uint32_t i = 0; i < SIM_CLIENTS; i++) {
			if (v->client[i].state == VCLIENT_HOLDING && v->client[i].db == c->db &&
			    v->client[i].key == c->key)
				sim_fail(s, "I1 (two holders)",
					 "clients of nodes %u and %u hold db %u key %u at once",
					 c->e->node->pnn, v->node->pnn, c->db, c->key);
		}
	}
}

void check_write(struct sim *s, struct vengine *e, uint32_t db, uint32_t key, bool is_emptied)
{
	struct vrecord *r = &e->file.db[db].record[key];
	bool is_lost;

	if (!r->is_present || r->header.dmaster.v != e->node->pnn) {
		sim_fail(s, "I1 (two owners)",
			 "node %u lost db %u key %u while its client held the lock", e->node->pnn,
			 db, key);
		return;
	}
	if (is_emptied && r->n == 0)
		return;
	/* of before a wipe that its daemon did not live to do: it ends with the file */
	is_lost = vwipe_is_old(s, db, key, r->body);
	if (r->body[e->number] < s->wiped_writes[db][key][e->number])
		r->body[e->number] = s->wiped_writes[db][key][e->number];
	r->body[e->number]++;
	if (!is_lost)
		s->written[db][key][e->number] = r->body[e->number];
	s->writes++;
	memcpy(e->seen[db][key], r->body, sizeof(r->body));
	if (is_emptied) {
		if (!is_lost)
			memcpy(s->emptied[db][key], r->body, sizeof(r->body));
		vvoid_note_empty(s, db, key, r->body);
		r->header.flags &= ~RECORD_IS_PERSISTENT; /* as Samba does */
		r->n = 0;
		return;
	}
	for (r->n = SIM_WRITERS; r->body[r->n - 1] == 0;)
		r->n--;
	if (sim_has_deltas(s) && key % 3 != 2)
		r->n = (uint16_t)(r->n + (SIM_WRITERS - r->n) / (1 + r->body[e->number] % 2));
}

bool check_is_awaited(struct vengine *e, uint32_t db, uint32_t key)
{
	uint32_t db_id = e->file.db[db].db_id;
	struct slice name = slice_of(e->sim->key_name[key], strlen(e->sim->key_name[key]));
	const struct keystate *k = keystate_find(e->core, core_hash(db_id, name), db_id, name);

	return k != NULL && k->is_blocked;
}
