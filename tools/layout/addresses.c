/* SPDX-License-Identifier: GPL-3.0-or-later */
/* addresses.c: the addresses for clients, and the constraints that place them (layout.h) */
#include "config.h"
#include "plan.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include "lib/cib/cib.h"
#include "tools/common/address_agent.h"
#include "tools/common/text_list.h"

#define PREFIX "p_ip"

/* Pacemaker keeps each member of a set with a negative score away from all before it. The time that its scheduler takes
 * doubles with each member (2.1.5: a second for 20), so many addresses make several sets. */
#define APART_MOST 12
/* The scores of a set add up. Their sum stays far below the stickiness, so they never move an address that runs. */
#define APART_SCORE "-5"
/* It outweighs the stickiness of an address and its followers. With the 1000 of a node that serves and the scores of a
 * set, the sum is still positive, and so no ban. */
#define EMPTIED_SCORE "-800"

/* Whether the id is PREFIX and a number */
static bool is_numbered(const char *id)
{
	size_t len = strlen(PREFIX);

	return strncmp(id, PREFIX, len) == 0 && id[len] != '\0' &&
	       id[len + strspn(id + len, "0123456789")] == '\0';
}

char **layout_address_ids(const struct layout_spec *spec)
{
	size_t n = spec->n_addresses, next = 1;
	bool *is_taken = allocated(calloc(n + 1, sizeof(bool)));
	char **ids = allocated(calloc(n + 1, sizeof(char *)));

	for (size_t i = 0; i < n; i++) {
		const char *id = spec->addresses[i].id;
		unsigned long number =
		    id != NULL && is_numbered(id) ? strtoul(id + strlen(PREFIX), NULL, 10) : 0;

		is_taken[number <= n ? number : 0] = true;
	}
	for (size_t i = 0; i < n; i++) {
		const char *id = spec->addresses[i].id;

		while (id == NULL && is_taken[next])
			next++;
		ids[i] = id != NULL ? text_copy(id) : text_format(PREFIX "%zu", next++);
	}
	free(is_taken);
	return ids;
}

static void primitive_add(struct layout_plan *plan, const struct layout_spec *spec,
			  const struct layout_address *a, const char *id)
{
	struct layout_object *o = layout_primitive(plan, id, LAYOUT_IP_AGENT);
	char bits[16];

	(void)snprintf(bits, sizeof(bits), "%u", a->prefix);
	layout_set(&o->params, "ip", a->ip);
	layout_set(&o->params, "cidr_netmask", bits);
	if (a->nic != NULL)
		layout_set(&o->params, "nic", a->nic);
	if (spec->has_link_check)
		layout_set(&o->params, ADDRESS_LINK_CHECK, "false");
	layout_start_stop(o, 20, 20);
	(void)layout_monitor(o, LAYOUT_MONITOR_S, LAYOUT_MONITOR_TIMEOUT_S);
	layout_set(&o->meta, "resource-stickiness",
		   spec->stickiness != NULL ? spec->stickiness : LAYOUT_STICKINESS);
	layout_set(&o->meta, "failure-timeout",
		   spec->is_active_passive && a != spec->addresses ? LAYOUT_LATER_FAILURE_TIMEOUT
								   : LAYOUT_FAILURE_TIMEOUT);
	layout_mark(o, spec);
}

const char *layout_address_failure_timeout(const struct cib *cib,
					   const struct cib_primitive *address)
{
	for (const struct cib_primitive *p = cib->primitives;
	     p < address && address->group_id != NULL; p++)
		if (p->group_id != NULL && strcmp(p->group_id, address->group_id) == 0 &&
		    cib_address_param(p) != NULL)
			return LAYOUT_LATER_FAILURE_TIMEOUT;
	return LAYOUT_FAILURE_TIMEOUT;
}

const char *layout_address_stem(const char *id)
{
	return is_numbered(id) ? id + strlen("p_") : id;
}

static void own_link_rule_add(struct layout_plan *plan, const char *address)
{
	char *id = text_format("l_%s_link", layout_address_stem(address));

	(void)layout_link_rule(plan, id, address);
	free(id);
}

struct layout_object *layout_emptied_rule(struct layout_plan *plan, const char *address)
{
	char *id = text_format("l_%s_emptied", layout_address_stem(address));
	struct layout_object *o =
	    layout_rule(plan, id, EMPTIED_SCORE, LAYOUT_EMPTIED, "eq", "true");

	layout_member(o, address);
	free(id);
	return o;
}

static void own_rules_add(struct layout_plan *plan, const struct layout_spec *spec,
			  const char *address, const char *smbd_primitive)
{
	char *served = text_format("l_%s_served", layout_address_stem(address)),
	     *ready = text_format("l_%s_ready", layout_address_stem(address));

	(void)layout_served_rule(plan, served, address, smbd_primitive);
	if (!spec->has_start_order)
		(void)layout_ready_rule(plan, ready, address, smbd_primitive);
	own_link_rule_add(plan, address);
	free(ready);
	free(served);
}

/* Takes id. Of these addresses, each keeps away from those before it, so a new one finds the emptiest node. */
static struct layout_object *apart_add(struct layout_plan *plan, char *id, char *const *ids,
				       size_t n)
{
	struct layout_object *o = layout_add(plan, LAYOUT_APART, id);

	o->score = text_copy(APART_SCORE);
	for (size_t i = 0; i < n; i++)
		layout_member(o, ids[i]);
	free(id);
	return o;
}

/* An address without its host part; all zero if it is unknown */
struct subnet {
	unsigned char bytes[16], prefix, is_ipv6;
};

static struct subnet subnet_of(const struct layout_address *a)
{
	struct subnet s = { .prefix = (unsigned char)a->prefix,
			    .is_ipv6 = a->ip != NULL && strchr(a->ip, ':') != NULL };

	if (a->ip == NULL || inet_pton(s.is_ipv6 ? AF_INET6 : AF_INET, a->ip, s.bytes) != 1)
		return (struct subnet){ .prefix = 0 };
	/* Addresses without a subnet of their own count as one for each family */
	if (s.prefix >= (s.is_ipv6 ? 128 : 32))
		s.prefix = 0;
	for (unsigned int bit = s.prefix; bit < 128; bit++)
		s.bytes[bit / 8] &= (unsigned char)~(0x80 >> bit % 8);
	return s;
}

size_t *layout_subnets(const struct layout_address *addresses, size_t n)
{
	struct subnet *subnets = allocated(calloc(n + 1, sizeof(*subnets)));
	size_t *numbers = allocated(calloc(n + 1, sizeof(*numbers))), n_subnets = 0;

	for (size_t i = 0; i < n; i++) {
		subnets[n_subnets] = subnet_of(&addresses[i]);
		while (memcmp(&subnets[numbers[i]], &subnets[n_subnets], sizeof(*subnets)) != 0)
			numbers[i]++;
		n_subnets += numbers[i] == n_subnets;
	}
	free(subnets);
	return numbers;
}

/* Lists the addresses that are in one set with address i and come before it. Returns their number. */
static size_t set_before(char *const *ids, const size_t *subnets, size_t i, char *set[APART_MOST])
{
	size_t n = 0;

	for (size_t k = 0; k < i; k++) {
		if (subnets[k] != subnets[i])
			continue;
		set[n] = ids[k];
		n = (n + 1) % APART_MOST;
	}
	return n;
}

/* The sets are numbered in the order in which they get their second member, so a new address renames none. */
static void apart_sets_add(struct layout_plan *plan, const struct layout_spec *spec,
			   char *const *ids)
{
	size_t *subnets = layout_subnets(spec->addresses, spec->n_addresses), n_sets = 0;
	struct layout_object **last =
	    allocated(calloc(spec->n_addresses, sizeof(struct layout_object *)));

	for (size_t i = 0; i < spec->n_addresses; i++) {
		char *set[APART_MOST];
		size_t before = set_before(ids, subnets, i, set);

		if (before == 1)
			last[subnets[i]] =
			    apart_add(plan,
				      ++n_sets == 1 ? text_copy(LAYOUT_IPS_APART)
						    : text_format(LAYOUT_IPS_APART "%zu", n_sets),
				      set, 1);
		if (before > 0)
			layout_member(last[subnets[i]], ids[i]);
	}
	free(last);
	free(subnets);
}

/* What starts after a clone waits for the clone's pending starts on all nodes (action_for_ordering() of Pacemaker 2.1.5
 * and 3.0). So only the stops are ordered, and the address's rule keeps it off a node until smbd serves there. The order
 * is Optional: otherwise a stop of smbd would also stop the addresses of other nodes. */
static struct layout_object *order_add(struct layout_plan *plan, const struct layout_spec *spec,
				       const char *id, const char *smbd, const char *address)
{
	return spec->has_start_order ? layout_order(plan, id, "Optional", smbd, address)
				     : layout_stop_order(plan, id, address, smbd);
}

static void shared_constraints_add(struct layout_plan *plan, const struct layout_spec *spec,
				   char *const *ids)
{
	const char *smbd = layout_ids(spec).smbd_clone;
	struct layout_object *order, *place;

	order = order_add(plan, spec, LAYOUT_IPS_ORDER, smbd, ids[0]);
	place = layout_colocation(plan, LAYOUT_IPS_PLACE, ids[0], smbd);
	for (size_t i = 1; i < spec->n_addresses; i++) {
		layout_member(order, ids[i]);
		layout_member(place, ids[i]);
	}
	apart_sets_add(plan, spec, ids);
}

void layout_addresses(struct layout_plan *plan, const struct layout_spec *spec)
{
	char **ids = layout_address_ids(spec);
	size_t n = spec->n_addresses, first;
	bool has_old = false;

	for (size_t i = 0; i < n; i++) {
		has_old |= spec->addresses[i].exists;
		if (!spec->addresses[i].exists)
			primitive_add(plan, spec, &spec->addresses[i], ids[i]);
	}
	first = plan->n;
	if (n > 0 && !spec->is_active_passive)
		shared_constraints_add(plan, spec, ids);
	for (size_t i = 0; i < n; i++) {
		if (spec->is_active_passive)
			own_link_rule_add(plan, ids[i]);
		else
			own_rules_add(plan, spec, ids[i], layout_ids(spec).smbd);
	}
	for (size_t i = first; i < plan->n; i++)
		plan->object[i]->replaces = has_old;
	text_list_free(ids, n);
}

void layout_addresses_long(struct layout_plan *plan, const struct layout_spec *spec,
			   const char *smbd, const char *smbd_primitive)
{
	char **ids = layout_address_ids(spec);
	size_t *subnets = layout_subnets(spec->addresses, spec->n_addresses);

	for (size_t i = 0; i < spec->n_addresses; i++) {
		char *set[APART_MOST], *order, *place;
		size_t before;

		if (spec->addresses[i].exists)
			continue;
		order = text_format("o_smbd_%s", layout_address_stem(ids[i]));
		place = text_format("l_%s_smbd", layout_address_stem(ids[i]));
		primitive_add(plan, spec, &spec->addresses[i], ids[i]);
		(void)order_add(plan, spec, order, smbd, ids[i]);
		(void)layout_colocation(plan, place, ids[i], smbd);
		own_rules_add(plan, spec, ids[i], smbd_primitive);
		before = set_before(ids, subnets, i, set);
		if (before > 0)
			apart_add(plan, text_format("l_%s_apart", layout_address_stem(ids[i])), set,
				  before)
			    ->base = text_copy(ids[i]);
		free(order);
		free(place);
	}
	free(subnets);
	text_list_free(ids, spec->n_addresses);
}
