/* SPDX-License-Identifier: GPL-3.0-or-later */
/* addresses.c: ctdbd's public addresses as resources of Pacemaker, and the constraints that place them */
#include "addresses.h"

#include <stdlib.h>
#include "tools/common/address_agent.h"
#include "tools/common/text_list.h"

/* The interface may come from a setting, which a problem then names */
static void nic_add(struct migrate_writer *w, const struct migrate_address *a,
		    struct layout_object *p)
{
	const struct migrate_item *interface = migrate_find(w->c, MIGRATE_INTERFACE);
	const char *nic = *a->nic == '\0' && interface != NULL ? interface->value : a->nic;

	if (*nic != '\0')
		migrate_param(w, p, *a->nic == '\0' ? interface : NULL, "nic", nic);
	else
		migrate_comment(
		    w, "%s has no interface: IPaddr2 uses the one that has its network.", a->ip);
	if (a->has_more)
		migrate_comment(
		    w,
		    "%s has several interfaces, but IPaddr2 takes only one: join them by bonding.",
		    a->ip);
}

static void addresses_write(struct migrate_writer *w)
{
	const struct migrate_config *c = w->c;
	const enum link_check check = address_agent_link_check();
	struct layout_address *list = allocated(calloc(c->addresses, sizeof(*list)));
	struct layout_spec spec = { .addresses = list,
				    .n_addresses = c->addresses,
				    .has_link_check =
					check == LINK_CHECK_ON || check == LINK_CHECK_OFF };
	struct layout_plan plan = { .n = 0 };

	for (size_t i = 0; i < c->addresses; i++)
		list[i] =
		    (struct layout_address){ .ip = c->address[i].ip, .prefix = c->address[i].bits };
	if (check == LINK_CHECK_UNKNOWN)
		migrate_comment(
		    w, "IPaddr2 could not be asked on this machine. With resource-agents 4.17 or "
		       "later, add " ADDRESS_LINK_CHECK
		       "=false to each address: service-addresses.md, \"A switch that restarts\".");
	layout_addresses(&plan, &spec);
	for (size_t i = 0, k = 0; i < plan.n; i++)
		if (plan.object[i]->kind == LAYOUT_PRIMITIVE)
			nic_add(w, &c->address[k++], plan.object[i]);
	migrate_write_plan(w, &plan);
	migrate_comment(w, "With this, the addresses of a lost node move up to two seconds "
			   "earlier: service-addresses.md, \"When an address moves\".");
	layout_properties(&plan, &spec);
	migrate_write_plan(w, &plan);
	w->addresses = c->addresses;
	free(list);
}

void migrate_addresses(struct migrate_writer *w)
{
	const struct migrate_config *c = w->c;
	bool is_crm = w->spec->output == LAYOUT_CRM;

	migrate_comment(w, "---- public addresses");
	migrate_explain(w, MIGRATE_ADDRESS);
	if (c->addresses == 0) {
		migrate_comment(w, "ctdbd had none.");
		return;
	}
	if (migrate_is_true(migrate_find(c, MIGRATE_NO_ADDRESSES))) {
		migrate_comment(
		    w, "ctdbd did not move addresses, so this script does not configure these:");
		for (size_t i = 0; i < c->addresses; i++)
			migrate_comment(w, "    %s/%u %s", c->address[i].ip, c->address[i].bits,
					c->address[i].nic);
		return;
	}
	migrate_comment(w,
			"These are the addresses of one node. Each node has its own "
			"public_addresses: if another one has more, first add them to a copy of "
			"this file (--config=DIR). To keep an address off a node: %s",
			is_crm ? "location l_ip1_NODE p_ip1 -inf: NODE"
			       : "pcs constraint location p_ip1 avoids NODE");
	addresses_write(w);
}
