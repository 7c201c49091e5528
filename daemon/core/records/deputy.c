/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * deputy.c: whenever an lmaster owns the record of one of its own keys, another member has a trace of it (rule R10). So
 * if it is lost, the others can tell a new record from one that it may own (doubt.c).
 *
 * A record that came from another node has left a stale record there. Of the rest, the key's deputy keeps a trace in
 * memory:
 *
 *   it was in the file when the generation began    the sweep reports it to the deputy, too, before DONE
 *   the lmaster creates it for itself               CLAIM; it is created when CLAIMED has come back
 *   ... or creates it again (lost.c)                CLAIM goes before the WHOHAS, whose answer is awaited
 *
 * A trace ends with the generation, or with the lmaster's DELETE. That is on the same session as the next CLAIM.
 */
#include "doubt.h"

struct pnn deputy_of(const struct core *c, uint64_t hash)
{
	/* Each member doubts only one in a generation, so then nobody can stand in for this node */
	if (doubt_is_agreed(c) || !node_is_self(c, slot_lmaster(c, hash)))
		return PNN_UNKNOWN;
	return slot_deputy(c, hash);
}

void deputy_notify(struct core *c, const struct keystate *k, uint64_t rsn)
{
	struct packet p = {
		.type = PACKET_CLAIM, .db_id = k->db_id, .rsn = rsn, .key = keystate_key(k)
	};
	struct pnn deputy = deputy_of(c, k->hash);

	if (pnn_is_known(deputy))
		packet_send(c, deputy, &p);
}

bool deputy_claim(struct core *c, const struct packet *adopt)
{
	uint64_t hash = core_hash(adopt->db_id, adopt->key);
	struct keystate *k;

	if (!pnn_is_known(deputy_of(c, hash)))
		return false;
	k = keystate_make(c, hash, adopt->db_id, adopt->key);
	k->claim_rsn = adopt->rsn;
	deputy_notify(c, k, adopt->rsn);
	return true;
}

void deputy_claim_end(struct core *c, struct keystate *k)
{
	struct packet p = { .type = PACKET_ADOPT,
			    .db_id = k->db_id,
			    .rsn = k->claim_rsn,
			    .is_new = true,
			    .key = keystate_key(k) };

	if (k->claim_rsn == 0)
		return;
	k->claim_rsn = 0;
	packet_send(c, c->self, &p);
	keystate_drop_if_idle(c, k);
}

void deputy_packet(struct core *c, struct pnn from, const struct packet *p)
{
	struct keystate *k;

	if (p->type == PACKET_CLAIM) {
		struct packet answer = {
			.type = PACKET_CLAIMED, .db_id = p->db_id, .rsn = p->rsn, .key = p->key
		};

		location_trace_add(c, p->db_id, p->key, from);
		packet_send(c, from, &answer);
		return;
	}
	k = keystate_find(c, core_hash(p->db_id, p->key), p->db_id, p->key);
	if (k != NULL && k->claim_rsn == p->rsn)
		deputy_claim_end(c, k);
}
