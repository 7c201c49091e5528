/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * agreement.c: see agreement.h.
 *
 * With two nodes there is no majority, so each node remembers the ids that the cluster has had. An id is *settled* on a
 * node whose account has the remembered one.
 *
 *   Nobody contradicts an id that is not remembered yet       it is remembered
 *   Another node has the same id, and nobody contradicts it   it replaces the remembered one
 *   Two nodes differ, and the id is settled on only one       the other remembers that one's, and is wrong
 *   ... on both, or on neither                                 nobody knows, and only `cotdb health` reports it
 *
 * So when finance has gid 1001 on A and B, and groupmod gives it 1005 on B, B is wrong. It stays wrong through restarts, and
 * while A is down, until it has 1001 again or A has 1005, too.
 *
 * The members of a group change in everyday work, node by node, and then the node that was changed first is the right one.
 * So members, like missing users, count only against a *new* node: one that has never agreed with the others. The same
 * goes for a primary group from a directory service: the node whose cache expires first has the right one.
 */
#include "config.h"
#include "agreement.h"

#include "task.h"

enum relation {
	RELATION_NONE, /* one node lacks the account, or its id does not matter */
	RELATION_SAME,
	RELATION_LAGS, /* the same but for a primary group from a directory service */
	RELATION_CONTRADICTS,
};

/* What is found about all accounts together */
struct findings {
	bool is_wrong;
	bool has_difference;
	bool has_awaited;
	bool deviates; /* an id is not the one that the cluster has had */
};

static bool ids_are_equal(struct account_id a, struct account_id b)
{
	return a.state == ID_KNOWN && b.state == ID_KNOWN && a.uid == b.uid && a.gid == b.gid;
}

static enum relation relation_of(const struct agreement_account *a,
				 const struct account_claim *claim)
{
	const struct account_entry *own = &a->own, *other = &claim->entry;

	if (own->id.state != ID_KNOWN || other->id.state != ID_KNOWN)
		return RELATION_NONE;
	if (ids_are_equal(own->id, other->id))
		return RELATION_SAME;
	if (a->is_group)
		return own->counts || other->counts ? RELATION_CONTRADICTS : RELATION_NONE;
	if (own->id.uid != other->id.uid)
		return RELATION_CONTRADICTS;
	return origins_are_directory(own->origin, other->origin) ? RELATION_LAGS
								 : RELATION_CONTRADICTS;
}

/* Whether a user stays settled with the primary group that the directory service gives it now. It does not against a node
 * that has the user in /etc/passwd, nor on a node that is wrong already, which would otherwise acquit itself while alone. */
static bool follows_directory(const struct agreement *in, const struct agreement_account *a)
{
	if (a->is_group || a->own.origin != ORIGIN_DIRECTORY || in->before.is_wrong ||
	    a->remembered.state != ID_KNOWN || a->remembered.uid != a->own.id.uid)
		return false;
	for (size_t i = 0; i < in->n_peers; i++)
		if (a->claims[i].entry.origin == ORIGIN_FILES)
			return false;
	return true;
}

/* Whether no node could contradict this one without having done so. One that is alone speaks for the cluster only if it
 * serves, and has either agreed with the others before, or never met them. */
static bool has_heard_all(const struct agreement *in)
{
	if (in->has_silent || in->has_unknown)
		return false;
	return in->n_peers > 0 || (in->is_serving && !(in->before.is_new && in->before.has_met));
}

/* Notes a difference that an old node may have */
static void everyday_difference_note(const struct agreement *in, const struct agreement_peer *peer,
				     struct findings *found)
{
	found->has_difference = true;
	found->is_wrong |= in->before.is_new && !peer->is_new;
}

/* The id that this node remembers from now on */
static struct account_id id_choose(const struct agreement *in, const struct agreement_account *a,
				   struct findings *found)
{
	struct account_id id = follows_directory(in, a) ? a->own.id : a->remembered;
	bool is_shared = false, is_contradicted = false, is_awaited = false;

	for (size_t i = 0; i < in->n_peers; i++) {
		const struct account_claim *claim = &a->claims[i];
		const enum relation relation = relation_of(a, claim);

		is_awaited |= claim->is_awaited;
		is_shared |= relation == RELATION_SAME || relation == RELATION_LAGS;
		is_contradicted |= relation == RELATION_CONTRADICTS;
		if (relation == RELATION_LAGS)
			everyday_difference_note(in, &in->peers[i], found);
		if (relation == RELATION_CONTRADICTS && claim->is_settled &&
		    !ids_are_equal(a->own.id, id)) {
			id = claim->entry.id;
			found->is_wrong = true;
		}
	}
	found->has_difference |= is_contradicted;
	found->has_awaited |= is_awaited;
	if (is_contradicted && id.state == ID_NONE)
		id.state = ID_DISPUTED;
	if (is_contradicted || a->own.id.state != ID_KNOWN || is_awaited || !has_heard_all(in))
		return id;
	return (id.state == ID_NONE ? a->own.counts : is_shared) ? a->own.id : id;
}

static struct account_verdict account_decide(const struct agreement *in,
					     const struct agreement_account *a,
					     struct findings *found)
{
	struct account_verdict v = { id_choose(in, a, found), SETTLEMENT_NONE };

	if (ids_are_equal(a->own.id, v.remembered)) {
		v.settlement = SETTLEMENT_SETTLED;
	} else if (a->own.id.state == ID_KNOWN &&
		   (a->own.counts || v.remembered.state != ID_NONE)) {
		v.settlement = SETTLEMENT_UNSETTLED;
		found->deviates |= v.remembered.state == ID_KNOWN;
	}
	return v;
}

/* Whether this node knows which groups count, including those that own directories */
static bool knows_scope(const struct agreement *in)
{
	for (size_t i = 0; i < in->n_peers; i++)
		if (!in->peers[i].is_new && in->peers[i].knows_scope)
			return true;
	return in->knows_scope;
}

struct agreement_verdict agreement_decide(const struct agreement *in)
{
	struct agreement_verdict v = { .accounts =
					   must_alloc(in->n_accounts, sizeof(*v.accounts)) };
	struct findings found = { .is_wrong = false };

	for (size_t i = 0; i < in->n_accounts; i++)
		v.accounts[i] = account_decide(in, &in->accounts[i], &found);
	for (size_t i = 0; i < in->n_peers; i++) {
		if (in->peers[i].has_other_members_or_homes || in->peers[i].has_more_users)
			everyday_difference_note(in, &in->peers[i], &found);
		found.has_difference |= in->peers[i].has_fewer_users;
	}
	v.standing.is_wrong = found.is_wrong || (in->before.is_wrong && found.deviates);
	v.standing.has_met = in->before.has_met || in->n_peers > 0;
	v.standing.is_new =
	    in->before.is_new && (!has_heard_all(in) || found.has_difference || !knows_scope(in));

	if (v.standing.is_wrong)
		v.result = SERVING_FAILS;
	else
		v.result = v.standing.is_new && in->has_silent ? SERVING_UNKNOWN : SERVING_WORKS;
	v.is_open =
	    v.standing.is_wrong || found.has_awaited || (v.standing.is_new && in->is_serving);
	return v;
}
