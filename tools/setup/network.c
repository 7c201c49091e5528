/* SPDX-License-Identifier: GPL-3.0-or-later */
/* network.c: which addresses are new, the interface for each, and whether it is free */
#include "config.h"
#include "setup.h"

/* An address that is configured keeps its interface and prefix. One that moves with smbd becomes setup's by being named. */
static void address_compare(struct setup *s, struct service_address *a,
			    const struct cib_primitive *p)
{
	const char *nic = cib_param(p, "nic").text, *prefix = cib_param(p, "cidr_netmask").text;
	const char *given = s->t->option[TOOL_OPTION_interface];
	const size_t i = (size_t)(p - s->cib->primitives);
	char own[8];

	(void)snprintf(own, sizeof(own), "%u", a->prefix);
	s->owned.is_own[i] |= s->owned.is_tied[i];
	if (!s->owned.is_own[i])
		setup_refuse(s, "%s is in use: the resource %s has it; choose a free address",
			     a->text, p->id);
	else if ((a->prefix != 0 && !is_same(prefix, own)) ||
		 (given != NULL && !is_same(nic, given)))
		texts_add(&s->kept, "Pacemaker: %s has cidr_netmask=%s and nic=%s", p->id,
			  prefix != NULL ? prefix : "", nic != NULL ? nic : "");
}

/* A missing interface need not be a fault: the rule on its link keeps the address on the other nodes */
static void interfaces_check(struct setup *s)
{
	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		const struct cib_primitive *p = &s->cib->primitives[i];
		char nic[CIB_NIC_SIZE];

		if (s->owned.is_own[i] && cib_is_address(p) &&
		    cib_address_nic(s->cib, p, s->node, nic) == NIC_NAMED &&
		    if_nametoindex(nic) == 0)
			texts_add(&s->notes, "%s has no interface %s, so %s cannot move there.",
				  s->node, nic, p->id);
	}
}

void network_check(struct setup *s)
{
	const size_t refusals = s->refusals.n;
	char error[SERVICE_ADDRESS_ERROR_SIZE];

	interfaces_check(s);
	for (struct service_address *a = s->addresses.of; a < s->addresses.of + s->addresses.n;
	     a++) {
		const struct cib_primitive *p = resource_with_address(s->cib, a);

		if (p != NULL)
			address_compare(s, a, p);
		else if (service_address_place(a, s->t->option[TOOL_OPTION_interface], error))
			s->new_addresses.of[s->new_addresses.n++] = *a;
		else
			setup_refuse(s, "%s: %s", s->node, error);
	}
	if (!s->is_local && s->new_addresses.n > 0 && s->refusals.n == refusals &&
	    !service_addresses_are_free(&s->new_addresses, error))
		setup_refuse(s, "%s", error);
}

/* Whether the run has asked for nothing but addresses, and these are gone again */
static bool is_as_before(struct setup *s)
{
	char why[WHY_SIZE];
	struct cib *now;
	bool is_gone;

	if (s->n_shares > 0 || s->realm != NULL || s->continuous.n > 0 || s->keeps_connections ||
	    unfinished_is_continued(s) || !pacemaker_read(&s->operation, &now, why))
		return false;
	is_gone = resource_with_address(now, s->new_addresses.of) == NULL;
	cib_free(now);
	return is_gone;
}

/* In a new cluster, all nodes have been compared before the first change, and smbd has yet to start */
int network_prove(struct setup *s)
{
	json *steps;
	struct cib *after;
	bool is_served = false;
	int code;

	if (s->stage != SETUP_DONE || s->new_addresses.n == 0)
		return 0;
	FOR_EACH_MEMBER_NODE (n, s->cib)
		is_served |= runs_smbd(s->cib, n);
	steps = json_object_new_array();
	after = edit_read(s->after);
	for (const struct service_address *a = s->new_addresses.of;
	     a < s->new_addresses.of + s->new_addresses.n; a++) {
		const struct cib_primitive *p = resource_with_address(after, a);
		json *step = json_object_new_object();

		json_object_array_add(steps, step);
		add_text(step, "address", a->text);
		add_text(step, "interface", a->nic);
		add_text(step, "resource", p != NULL ? p->id : "");
		add_text(step, "node", is_served ? s->node : NULL);
	}
	code = addresses_prove(&s->operation, steps);
	if (code != 0 && is_as_before(s))
		(void)unfinished_end(s);
	cib_free(after);
	json_object_put(steps);
	return code;
}
