/* SPDX-License-Identifier: GPL-3.0-or-later */
/* add.c: cotdb addresses add. The report's "addresses" is the plan. */
#include "config.h"
#include "operate.h"

#include <ctype.h>
#include <stdlib.h>
#include "tools/common/service_address.h"

/* ---- the addresses ---- */

static bool has_in_subnet(const struct service_address *a, const struct service_address *b)
{
	for (unsigned int i = 0; i < a->prefix; i++)
		if (((a->bytes[i / 8] ^ b->bytes[i / 8]) >> (7 - i % 8) & 1) != 0)
			return false;
	return a->family == b->family;
}

/* The nodes need not have addresses of their own in the clients' subnet. Returns the interface, or NULL. */
static const char *neighbour_follow(const struct cluster_state *state, struct service_address *a)
{
	static struct service_addresses one;

	FOR_EACH_PRIMITIVE (p, state->cib) {
		const char *bits = cib_param(p, "cidr_netmask").text,
			   *nic = cib_param(p, "nic").text;
		char error[SERVICE_ADDRESS_ERROR_SIZE], word[100];

		if (!is_service_address(state, p) || bits == NULL || nic == NULL)
			continue;
		one.n = 0;
		(void)snprintf(word, sizeof(word), "%.60s/%.30s", address_of(p), bits);
		if (!service_addresses_parse(&one, word, error) || !has_in_subnet(one.of, a) ||
		    (a->prefix != 0 && a->prefix != one.of->prefix))
			continue;
		a->prefix = one.of->prefix;
		return nic;
	}
	return NULL;
}

/* Leaves only the new addresses in the list */
static int addresses_check(struct operation *o, struct service_addresses *all)
{
	const char *given = o->t->option[TOOL_OPTION_interface];
	char error[SERVICE_ADDRESS_ERROR_SIZE];
	size_t kept = 0;

	for (struct service_address *a = all->of; a < all->of + all->n; a++) {
		const struct cib_primitive *p = resource_with_address(o->state.cib, a);

		if (p != NULL && !is_service_address(&o->state, p))
			return tool_fail(
			    o->t, TOOL_EXIT_FAILED,
			    "%s is in use: it belongs to the resource %s, which is not "
			    "tied to smbd; choose a free address",
			    a->text, p->id);
		if (p != NULL)
			say(o, "%s is a service address already, with the resource %s.", a->text,
			    p->id);
		else if (service_address_place(
			     a, given != NULL ? given : neighbour_follow(&o->state, a), error))
			all->of[kept++] = *a;
		else
			return tool_fail(o->t, TOOL_EXIT_FAILED, "%s", error);
	}
	all->n = kept;
	return service_addresses_are_free(all, error)
		   ? 0
		   : tool_fail(o->t, TOOL_EXIT_FAILED, "%s", error);
}

/* ---- their ids ---- */

/* The ids of an address and of its constraints have "_ipN" in them */
static void numbers_collect(const xmlNode *parent, xmlHashTable *taken)
{
	FOR_EACH_CHILD (n, parent, NULL) {
		const char *id = attr_of(n, "id"), *at = id != NULL ? strstr(id, "_ip") : NULL;
		char number[24];

		if (at != NULL && isdigit((unsigned char)at[3])) {
			(void)snprintf(number, sizeof(number), "%lu", strtoul(at + 3, NULL, 10));
			(void)xmlHashAddEntry(taken, BAD_CAST number, n);
		}
		numbers_collect(n, taken);
	}
}

static void steps_add(struct operation *o, const struct service_addresses *all, json *steps)
{
	xmlHashTable *taken = xmlHashCreate(0);
	unsigned long last = 0;
	char id[32];

	numbers_collect(cib_configuration(o->state.cib), taken);
	for (const struct service_address *a = all->of; a < all->of + all->n; a++) {
		json *step = json_object_new_object();

		do
			(void)snprintf(id, sizeof(id), "p_ip%lu", ++last);
		while (xmlHashLookup(taken, BAD_CAST id + strlen("p_ip")) != NULL);
		json_object_array_add(steps, step);
		add_text(step, "address", a->text);
		add_number(step, "prefix", a->prefix);
		add_text(step, "interface", a->nic);
		add_text(step, "resource", id);
	}
	xmlHashFree(taken, NULL);
}

/* ---- the change ---- */

/* Where other addresses have an NFS server, clients of the server's name expect one on each */
static void nfs_judge(struct operation *o, json *step)
{
	json *alone = json_object_new_array();
	bool has_any = false, has_own = false;

	json_object_array_add(alone, json_object_get(step));
	FOR_EACH_PRIMITIVE (p, o->state.cib) {
		has_any |= cib_is_nfs(p);
		has_own |= cib_is_nfs(p) && goes_with_addresses(p, alone);
	}
	json_object_put(alone);
	add_bool(step, "lacks_nfs", has_any && !has_own);
	if (has_any && !has_own)
		say(o,
		    "Note: %s gets no NFS instance. To add one, load a paragraph "
		    "of the example nfs.crm or nfs.pcs for %s, as nfs.md says.",
		    field_text(step, "address", ""), field_text(step, "resource", ""));
}

static int effect_judge(struct operation *o, const struct transition *f, json *steps)
{
	const struct cib *cib = o->state.cib;

	FOR_EACH_IN (step, steps) {
		const char *id = field_text(step, "resource", "");

		add_text(step, "node", NULL);
		FOR_EACH_MEMBER_NODE (n, cib) {
			if (transition_has(f, "start", id, n->name))
				add_text(step, "node", n->name);
		}
		say(o, "Add %s/%s on %s as %s; Pacemaker will %s%s.",
		    field_text(step, "address", ""), field_text(step, "prefix", ""),
		    field_text(step, "interface", ""), id,
		    field(step, "node") != NULL ? "start it on " : "not start it now",
		    field_text(step, "node", ""));
		nfs_judge(o, step);
	}
	return others_report(o, f, steps);
}

static int change_run(struct operation *o, xmlDoc *after, json *steps)
{
	char why[WHY_SIZE];
	int code;

	followers_record(o);
	if (!pacemaker_change(o, o->state.cib->doc, after, why))
		return tool_fail(o->t, TOOL_EXIT_FAILED, "cannot add the addresses: %s", why);
	if ((code = addresses_prove(o, steps)) != 0)
		return code;
	FOR_EACH_PRIMITIVE (p, o->state.cib)
		if (goes_with_addresses(p, steps))
			follower_expect(o, p->id);
	FOR_EACH_IN (step, steps)
		say(o, "%s is %s%s.", field_text(step, "address", ""),
		    field(step, "node") != NULL ? "on " : "configured, and not started yet",
		    field_text(step, "node", ""));
	return 0;
}

int addresses_add(struct operation *o)
{
	static struct service_addresses all;
	json *steps = add_list(o->report, "addresses");
	char why[WHY_SIZE];
	struct transition f;
	const char *old;
	xmlDoc *after;
	int code;

	for (int i = 1; i < o->t->operands.n; i++)
		if (!service_addresses_parse(&all, o->t->operands.word[i], why))
			return tool_fail(o->t, TOOL_EXIT_USAGE, "%s", why);
	if ((code = cluster_state_await_idle(o)) != 0)
		return code;
	if (smbd_find(o->state.cib) == NULL)
		return tool_fail(
		    o->t, TOOL_EXIT_FAILED,
		    "smbd is not a resource of Pacemaker, so no address can follow it");
	if ((code = addresses_check(o, &all)) != 0 || all.n == 0)
		return code;
	if ((old = addresses_old_constraint(o->state.cib, smbd_find(o->state.cib))) != nullptr)
		return tool_fail(o->t, TOOL_EXIT_FAILED,
				 "the constraint %s is in the form of release 0.4; run cotdb setup "
				 "first, or, if "
				 "setup has not made this cluster, replace it as the example "
				 "cotdb.crm or cotdb.pcs shows",
				 old);
	steps_add(o, &all, steps);
	after = addresses_insert(&o->state, smbd_find(o->state.cib), steps);
	after = emptied_rules_extend(after, o->state.cib);
	code = forecast_make(o, after, &f, why) ? effect_judge(o, &f, steps)
						: tool_fail(o->t, TOOL_EXIT_FAILED, "%s", why);
	transition_end(&f);
	if (code == 0 && !is_dry_run(o) &&
	    (field_count(o->report, "also_stops") == 0 || (code = confirm(o)) == 0))
		code = change_run(o, after, steps);
	xmlFreeDoc(after);
	return code;
}
