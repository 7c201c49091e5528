/* SPDX-License-Identifier: GPL-3.0-or-later */
/* address_trial.c: new addresses stay only if they start, and each server has a link for them */
#include "config.h"
#include "address_config.h"

#include "lib/monotonic.h"

#define LINKS_MS 10000U /* for the daemons to learn of a new address */

const struct cib_primitive *resource_with_address(const struct cib *cib,
						  const struct service_address *a)
{
	FOR_EACH_PRIMITIVE (p, cib)
		if (cib_address_param(p) != NULL && service_address_is(a, address_of(p)))
			return p;
	return NULL;
}

static bool have_started(struct operation *o, json *steps, struct verdict *v)
{
	const struct cib *cib = o->state.cib;

	FOR_EACH_IN (step, steps) {
		const struct cib_primitive *p =
		    primitive_named(cib, field_text(step, "resource", ""));
		const struct cib_node *node = p != NULL ? node_running(cib, p) : NULL;

		if (node == NULL && field(step, "node") != NULL)
			return never(v, "%s does not start on any node; see Pacemaker's log",
				     field_text(step, "address", "?"));
		add_text(step, "node", node != NULL ? node->name : NULL);
	}
	return true;
}

const struct cib_primitive *smbd_find(const struct cib *cib)
{
	const struct cib_primitive *found = NULL;

	FOR_EACH_PRIMITIVE (p, cib)
		if (cib_is_smbd(p) && (found == NULL || (found->is_stopped && !p->is_stopped)))
			found = p;
	return found;
}

/* Judges the new addresses by a node's own status. A node that lacks the interface reports that it has no link. */
static bool node_has_links(const struct node *node, json *steps, struct verdict *v)
{
	FOR_EACH_IN (step, steps) {
		json *found = NULL;

		FOR_EACH_IN (address, field(node->status, "addresses"))
			if (is_same(field_text(address, "resource", NULL),
				    field_text(step, "resource", "")))
				found = address;
		if (found == NULL)
			return not_yet(v, "%s has not reported whether it has a link on %s",
				       node->name, field_text(step, "interface", "?"));
		FOR_EACH_IN (other, field(found, "no_link_on"))
			if (field_number(other, "pnn", UINT64_MAX) == node->pnn)
				return never(
				    v,
				    "%s has no interface %s, or no link on it, so it could not "
				    "take %s; fix that, or put the node on standby first",
				    node->name, field_text(step, "interface", "?"),
				    field_text(step, "address", "?"));
	}
	return true;
}

/* Asks the nodes that run cotdb and may run smbd, which includes a passive one. */
static bool servers_have_links(struct operation *o, json *steps, struct verdict *v)
{
	const struct cib *cib = o->state.cib;
	const struct cib_primitive *cotdb = cib_cotdb(cib), *smbd = smbd_find(cib);

	FOR_EACH_MEMBER_NODE (n, cib) {
		if (v->is_final || cotdb == NULL || smbd == NULL ||
		    !cib_history(n, cotdb).is_started ||
		    cib_keeps_off(cib, (size_t)(smbd - cib->primitives), n->name))
			continue;
		(void)node_has_links(cluster_state_node(o, n), steps, v);
	}
	return v->why[0] == '\0';
}

struct trial {
	json *steps;
	uint64_t end_ms; /* of the wait for the links */
};

/* A goal: the addresses have started, and each server has reported its link, or it is too late to wait for that */
static bool are_served(struct operation *o, const void *arg, struct verdict *v)
{
	const struct trial *trial = arg;
	json *steps = trial->steps;
	struct verdict links = { .why = "" };
	bool is_known;

	if (!is_settled(o, NULL, v))
		return false;
	is_known = servers_have_links(o, steps, &links);
	if (links.is_final || (!is_known && monotonic_ms() < trial->end_ms)) {
		*v = links;
		return false;
	}
	if (!have_started(o, steps, v))
		return false;
	if (!is_known)
		say(o, "%s; see cotdb health.", links.why);
	return true;
}

/* Whether the wait has ended for a reason that will not pass */
static bool has_failed_for_good(struct operation *o, json *steps)
{
	struct verdict v = { .why = "" }, links = { .why = "" };

	return o->state.next.graph != NULL && is_settled(o, NULL, &v) &&
	       (!have_started(o, steps, &v) ||
		(!servers_have_links(o, steps, &links) && links.is_final));
}

int addresses_prove(struct operation *o, json *steps)
{
	const uint64_t half_ms = o->t->timeout_ms / 2;
	const struct trial trial = { steps,
				     monotonic_ms() + (half_ms < LINKS_MS ? half_ms : LINKS_MS) };
	const int code = await(o, are_served, &trial, "cannot serve the new addresses");
	char why[WHY_SIZE];

	if (code != 0)
		say(o, has_failed_for_good(o, steps) && resources_delete(o, steps, why)
			   ? "The new addresses have been removed again."
			   : "The new addresses stay in Pacemaker's configuration.");
	return code;
}
