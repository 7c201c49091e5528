/* SPDX-License-Identifier: GPL-3.0-or-later */
/* addresses.c: the addresses for clients, and the constraints that place them (layout.h) */
#include "config.h"
#include "plan.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/text_list.h"

#define PREFIX "p_ip"

/* Pacemaker keeps each of a set with a negative score away from all before it. The time that its scheduler takes
 * doubles with each member (2.1.5: a second for 20), so many addresses make several sets. */
#define APART_MOST  12
#define APART_SCORE "-100"

/* Whether LAYOUT_IPS_PATTERN matches it */
static bool is_numbered(const char *id)
{
	size_t len = strlen(PREFIX);

	return strncmp(id, PREFIX, len) == 0 && id[len] != '\0' &&
	       id[len + strspn(id + len, "0123456789")] == '\0';
}

char **layout_address_ids(const struct layout_wish *wish)
{
	size_t n = wish->n_addresses, next = 1;
	bool *is_taken = calloc(n + 1, sizeof(bool));
	char **ids = calloc(n + 1, sizeof(char *));

	if (is_taken == NULL || ids == NULL)
		abort();
	for (size_t i = 0; i < n; i++) {
		const char *id = wish->addresses[i].id;
		unsigned long number =
		    id != NULL && is_numbered(id) ? strtoul(id + strlen(PREFIX), NULL, 10) : 0;

		is_taken[number <= n ? number : 0] = true;
	}
	for (size_t i = 0; i < n; i++) {
		const char *id = wish->addresses[i].id;

		while (id == NULL && is_taken[next])
			next++;
		ids[i] = id != NULL ? text_copy(id) : text_format(PREFIX "%zu", next++);
	}
	free(is_taken);
	return ids;
}

static void primitive(struct layout_plan *plan, const struct layout_wish *wish,
		      const struct layout_address *a, const char *id)
{
	struct layout_object *o = layout_primitive(plan, id, LAYOUT_IP_AGENT);
	char bits[16];

	(void)snprintf(bits, sizeof(bits), "%u", a->prefix);
	layout_set(&o->params, "ip", a->ip);
	layout_set(&o->params, "cidr_netmask", bits);
	if (a->nic != NULL)
		layout_set(&o->params, "nic", a->nic);
	layout_start_stop(o, 20, 20);
	(void)layout_monitor(o, LAYOUT_MONITOR_S, LAYOUT_MONITOR_TIMEOUT_S);
	layout_set(&o->meta, "resource-stickiness",
		   wish->stickiness != NULL ? wish->stickiness : LAYOUT_STICKINESS);
}

/* What the ids of an address's own constraints are made of: l_ip1_link for p_ip1 */
static const char *stem(const char *id)
{
	return is_numbered(id) ? id + strlen("p_") : id;
}

static void own_link_rule(struct layout_plan *plan, const char *address)
{
	char *id = text_format("l_%s_link", stem(address));

	(void)layout_link_rule(plan, id, address);
	free(id);
}

static void own_rules(struct layout_plan *plan, const char *address, const char *smbd_primitive)
{
	char *id = text_format("l_%s_served", stem(address));

	(void)layout_served_rule(plan, id, address, smbd_primitive);
	own_link_rule(plan, address);
	free(id);
}

/* Takes id. Of these addresses, each keeps away from those before it, so a new one finds the emptiest node. */
static struct layout_object *apart(struct layout_plan *plan, char *id, char *const *ids, size_t n)
{
	struct layout_object *o = layout_add(plan, LAYOUT_APART, id);

	o->score = text_copy(APART_SCORE);
	for (size_t i = 0; i < n; i++)
		layout_member(o, ids[i]);
	free(id);
	return o;
}

/* The order is Optional: otherwise each restart of smbd would remove the addresses */
static void shared_constraints(struct layout_plan *plan, char *const *ids, size_t n)
{
	struct layout_object *order, *place;

	order = layout_order(plan, LAYOUT_IPS_ORDER, "Optional", LAYOUT_SMBD_CLONE, ids[0]);
	place = layout_colocation(plan, LAYOUT_IPS_PLACE, ids[0], LAYOUT_SMBD_CLONE);
	for (size_t i = 1; i < n; i++) {
		layout_member(order, ids[i]);
		layout_member(place, ids[i]);
	}
	for (size_t i = 0; i + 1 < n; i += APART_MOST)
		(void)apart(plan,
			    i == 0 ? text_copy("l_ip_apart")
				   : text_format("l_ip_apart%zu", i / APART_MOST + 1),
			    ids + i, n - i < APART_MOST ? n - i : APART_MOST);
	(void)layout_served_rule(plan, "l_served_ips", NULL, LAYOUT_SMBD);
	(void)layout_link_rule(plan, "l_link_ips", NULL);
	for (size_t i = 0; i < n; i++)
		if (!is_numbered(ids[i]))
			own_rules(plan, ids[i], LAYOUT_SMBD);
}

void layout_addresses(struct layout_plan *plan, const struct layout_wish *wish)
{
	char **ids = layout_address_ids(wish);
	size_t n = wish->n_addresses, first;
	bool has_old = false;

	for (size_t i = 0; i < n; i++) {
		has_old |= wish->addresses[i].exists;
		if (wish->addresses[i].exists)
			continue;
		primitive(plan, wish, &wish->addresses[i], ids[i]);
		/* A pattern is not matched against the members of a group */
		if (wish->is_active_passive)
			own_link_rule(plan, ids[i]);
	}
	first = plan->n;
	if (n > 0 && !wish->is_active_passive)
		shared_constraints(plan, ids, n);
	for (size_t i = first; i < plan->n; i++)
		plan->object[i]->replaces = has_old;
	text_list_free(ids, n);
}

void layout_addresses_long(struct layout_plan *plan, const struct layout_wish *wish,
			   const char *smbd, const char *smbd_primitive)
{
	char **ids = layout_address_ids(wish);

	for (size_t i = 0; i < wish->n_addresses; i++) {
		size_t before = i % APART_MOST;
		char *order, *place;

		if (wish->addresses[i].exists)
			continue;
		order = text_format("o_smbd_%s", stem(ids[i]));
		place = text_format("l_%s_smbd", stem(ids[i]));
		primitive(plan, wish, &wish->addresses[i], ids[i]);
		(void)layout_order(plan, order, "Optional", smbd, ids[i]);
		(void)layout_colocation(plan, place, ids[i], smbd);
		own_rules(plan, ids[i], smbd_primitive);
		if (before > 0)
			apart(plan, text_format("l_%s_apart", stem(ids[i])), ids + i - before,
			      before)
			    ->base = text_copy(ids[i]);
		free(order);
		free(place);
	}
	text_list_free(ids, wish->n_addresses);
}
