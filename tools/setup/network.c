/* SPDX-License-Identifier: GPL-3.0-or-later */
/* network.c: which addresses are new, the interface for each, and whether it is free */
#include "config.h"
#include "setup.h"

/* NULL: Pacemaker does not have that address */
static const struct cib_primitive *resource_find(const struct cib *cib,
						 const struct service_address *a)
{
	for (const struct cib_primitive *p = cib->primitives;
	     p < cib->primitives + cib->n_primitives; p++) {
		const char *param = cib_address_param(p);
		const char *text = param != NULL ? cib_param(p, param).text : NULL;

		if (text != NULL && service_address_is(a, text))
			return p;
	}
	return NULL;
}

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
	else if ((a->prefix != 0 && !text_is(prefix, own)) ||
		 (given != NULL && !text_is(nic, given)))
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
		const struct cib_primitive *p = resource_find(s->cib, a);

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
