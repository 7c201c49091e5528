/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * address_config.c: writes new addresses into a copy of the CIB, in the form that the cluster has (tools/layout): at the
 * end of smbd's group, in the short form's sets, or else with constraints of their own. A constraint that the admin has
 * given another meaning is never rewritten.
 */
#include "config.h"
#include "address_config.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <libxml/parser.h>
#include "lib/cib/cib_graph.h"
#include "tools/common/address_agent.h"
#include "tools/common/service_address.h"

#define STICKINESS_LEAST 100 /* less would not outweigh the scores that spread the addresses */

struct insertion {
	const struct cluster_state *state;
	const struct cib_primitive *smbd;
	xmlDoc *doc;
	xmlNode *constraints;
	xmlHashTable *old; /* the service addresses that exist, by id */
	struct layout_address *list;
	struct layout_spec spec;
	struct layout_plan plan, kept; /* kept borrows the objects that are to be written */
};

static unsigned int prefix_read(const char *netmask)
{
	struct in_addr mask;

	if (inet_pton(AF_INET, netmask, &mask) == 1)
		return (unsigned int)__builtin_popcount(mask.s_addr);
	return cib_score(netmask) > 0 && cib_score(netmask) <= 128
		   ? (unsigned int)cib_score(netmask)
		   : 0;
}

/* Without cidr_netmask, the agent takes the prefix length of the node's own subnet. */
struct layout_address address_describe(const struct cib_primitive *p)
{
	static struct service_addresses one;
	struct layout_address a = { .id = p->id, .ip = address_of(p), .exists = true };
	const char *netmask = cib_param(p, "cidr_netmask").text;
	char error[SERVICE_ADDRESS_ERROR_SIZE];

	one.n = 0;
	if (netmask != NULL)
		a.prefix = prefix_read(netmask);
	else if (service_addresses_parse(&one, a.ip, error) &&
		 service_address_place(one.of, NULL, error))
		a.prefix = one.of->prefix;
	return a;
}

/* ---- the layout of release 0.4, which only setup converts ---- */

bool constraint_has_old_pattern(const xmlNode *constraint)
{
	const char *pattern = attr_of(constraint, "rsc-pattern");

	return pattern != nullptr && (is_same(pattern, LAYOUT_OLD_PATTERN) ||
				      strstr(pattern, "|p_ip[0-9]+)$") != nullptr);
}

/* Whatever setup has left when it set the mark is the admin's */
const char *addresses_old_constraint(const struct cib *cib, const struct cib_primitive *smbd)
{
	const xmlNode *all = edit_section(cib->doc, "constraints");

	if (cib_is_true(cib_meta(cib, smbd, LAYOUT_MARK).text, false))
		return nullptr;
	FOR_EACH_CHILD (n, all, nullptr)
		if (constraint_has_old_pattern(n) ||
		    (attr_is(n, "id", LAYOUT_IPS_APART) &&
		     cib_score(attr_of(n, "score")) == LAYOUT_OLD_APART_SCORE &&
		     child_named(all, nullptr, LAYOUT_IPS_PLACE) != nullptr))
			return attr_of(n, "id");
	return nullptr;
}

/* ---- bans ---- */

/* Returns the pattern of a ban that layout_bans() has made, or NULL. */
static const char *ban_pattern(const xmlNode *location)
{
	const char *id = attr_of(location, "id"), *pattern = attr_of(location, "rsc-pattern");

	if (id == NULL || pattern == NULL || !cib_pattern_matches("^l_(voter[0-9]+|kind)$", id))
		return NULL;
	return cib_pattern_matches("^\\^\\([^()]+\\)\\$$", pattern) ? pattern : NULL;
}

/* Returns "|ID", as it stands in a pattern; the caller's to free() */
static char *alternative_of(const char *id)
{
	char *copy = text_copy(id), *pattern = layout_pattern(&copy, 1);
	char *alternative = text_format("|%.*s", (int)strlen(pattern) - 4, pattern + 2);

	free(pattern);
	free(copy);
	return alternative;
}

/* Replaces len bytes of the location's pattern, from at. */
static void pattern_splice(xmlNode *location, const char *at, size_t len, const char *text)
{
	const char *old = attr_of(location, "rsc-pattern");
	char *pattern = text_format("%.*s%s%s", (int)(at - old), old, text, at + len);

	(void)xmlSetProp(location, BAD_CAST "rsc-pattern", BAD_CAST pattern);
	free(pattern);
}

/* Returns where the pattern has that alternative, or NULL. */
static const char *alternative_find(const char *pattern, const char *alternative)
{
	size_t len = strlen(alternative);

	for (const char *at = pattern; (at = strstr(at, alternative)) != NULL; at++)
		if (at[len] == '|' || at[len] == ')')
			return at;
	return NULL;
}

static void bans_extend(xmlNode *const *bans, size_t n, const char *id)
{
	char *alternative = alternative_of(id);

	for (size_t i = 0; i < n; i++) {
		const char *pattern = attr_of(bans[i], "rsc-pattern");

		if (alternative_find(pattern, alternative) == NULL)
			pattern_splice(bans[i], strrchr(pattern, ')'), 0, alternative);
	}
	free(alternative);
}

void bans_drop(xmlDoc *doc, const char *id)
{
	char *alternative = alternative_of(id);

	FOR_EACH_CHILD (location, edit_section(doc, "constraints"), "rsc_location") {
		const char *pattern = ban_pattern(location);
		const char *at = pattern != NULL ? alternative_find(pattern, alternative) : NULL;

		if (at != NULL)
			pattern_splice(location, at, strlen(alternative), "");
	}
	free(alternative);
}

/* ---- the short form ---- */

static bool is_old(const struct insertion *in, const char *id)
{
	return id != NULL && xmlHashLookup(in->old, BAD_CAST id) != NULL;
}

static bool has_only_addresses(const struct insertion *in, const xmlNode *set)
{
	FOR_EACH_CHILD (member, set, "resource_ref")
		if (!is_old(in, attr_of(member, "id")))
			return false;
	return set != NULL;
}

/* Whether a constraint between two resources says the same when it is written with sets */
static bool fits_sets(const xmlNode *pair)
{
	const char *action = cib_order_is_for_stops(pair) ? "stop" : "start";
	const char *const defaults[][2] = { { "first-action", action },
					    { "then-action", action },
					    { "rsc-role", "Started" },
					    { "with-rsc-role", "Started" },
					    { "node-attribute", "#uname" } };

	for (size_t i = 0; i < sizeof(defaults) / sizeof(defaults[0]); i++) {
		const char *value = attr_of(pair, defaults[i][0]);

		if (value != NULL && !is_same(value, defaults[i][1]))
			return false;
	}
	return child_of(pair, NULL) == NULL;
}

static void member_add(xmlNode *set, const char *id)
{
	(void)xmlSetProp(xmlNewChild(set, NULL, BAD_CAST "resource_ref", NULL), BAD_CAST "id",
			 BAD_CAST id);
}

/* Moves the resource that an attribute of the constraint names into a new set. */
static void set_make(xmlNode *constraint, const char *attribute, bool is_sequential,
		     bool is_for_stops)
{
	char *id =
	    text_format("%s-%lu", attr_of(constraint, "id"), xmlChildElementCount(constraint));
	xmlNode *set = xmlNewChild(constraint, NULL, BAD_CAST "resource_set", NULL);

	(void)xmlSetProp(set, BAD_CAST "id", BAD_CAST id);
	if (!is_sequential)
		(void)xmlSetProp(set, BAD_CAST "sequential", BAD_CAST "false");
	if (is_for_stops)
		(void)xmlSetProp(set, BAD_CAST "action", BAD_CAST "stop");
	member_add(set, attr_of(constraint, attribute));
	(void)xmlUnsetProp(constraint, BAD_CAST attribute);
	free(id);
}

/* Such an order names smbd first. An order of stops and a colocation name the addresses first. */
static bool is_start_order(const xmlNode *constraint)
{
	return constraint != NULL && is_element(constraint, "rsc_order") &&
	       !cib_order_is_for_stops(constraint);
}

/* The attribute that names the first or the second resource of a pair */
static const char *side_of(const xmlNode *pair, bool is_first)
{
	if (is_element(pair, "rsc_order"))
		return is_first ? "first" : "then";
	return is_first ? "rsc" : "with-rsc";
}

/* Whether the order or colocation ties nothing but service addresses to smbd, and each by itself */
static bool is_extensible(const struct insertion *in, const xmlNode *constraint, bool is_order)
{
	const xmlNode *first = child_of(constraint, "resource_set"), *second, *addresses, *smbd;
	const bool is_smbd_first = is_start_order(constraint);

	if (constraint == NULL ||
	    !is_element(constraint, is_order ? "rsc_order" : "rsc_colocation"))
		return false;
	if (first == NULL)
		return fits_sets(constraint) &&
		       is_old(in, attr_of(constraint, side_of(constraint, !is_smbd_first))) &&
		       is_same(attr_of(constraint, side_of(constraint, is_smbd_first)),
			       outermost(in->smbd));
	second = next_of(first->next, "resource_set");
	if (second == NULL || next_of(second->next, "resource_set") != NULL)
		return false;
	addresses = is_smbd_first ? second : first;
	smbd = is_smbd_first ? first : second;
	return has_only_addresses(in, addresses) &&
	       !cib_is_true(attr_of(addresses, "sequential"), true) &&
	       child_named(smbd, "resource_ref", outermost(in->smbd)) != NULL;
}

/* Returns the set of addresses of an extensible constraint. A pair is turned into sets, and keeps its options. */
static xmlNode *address_set(xmlNode *constraint)
{
	static const char *const of_pairs[] = { "first-action", "then-action", "rsc-role",
						"with-rsc-role", "node-attribute" };
	const bool is_smbd_first = is_start_order(constraint),
		   is_for_stops = cib_order_is_for_stops(constraint);
	xmlNode *first;

	if (child_of(constraint, "resource_set") == NULL) {
		set_make(constraint, side_of(constraint, true), is_smbd_first, is_for_stops);
		set_make(constraint, side_of(constraint, false), !is_smbd_first, is_for_stops);
		for (size_t i = 0; i < sizeof(of_pairs) / sizeof(of_pairs[0]); i++)
			(void)xmlUnsetProp(constraint, BAD_CAST of_pairs[i]);
	}
	first = child_of(constraint, "resource_set");
	return is_smbd_first ? next_of(first->next, "resource_set") : first;
}

static bool is_apart(const xmlNode *colocation)
{
	const char *id = attr_of(colocation, "id");
	size_t len = strlen(LAYOUT_IPS_APART);

	return id != NULL && strncmp(id, LAYOUT_IPS_APART, len) == 0 &&
	       id[len + strspn(id + len, "0123456789")] == '\0';
}

/* Whether the constraint has only a score and service addresses, so that writing it anew loses nothing else */
static bool is_plain_apart(const struct insertion *in, xmlNode *colocation)
{
	const xmlNode *set = child_of(colocation, "resource_set");
	size_t n_attributes = 0;

	for (const xmlAttr *a = colocation->properties; a != NULL; a = a->next)
		n_attributes++;
	if (set == NULL)
		return n_attributes == 4 && is_old(in, attr_of(colocation, "rsc")) &&
		       is_old(in, attr_of(colocation, "with-rsc"));
	return n_attributes == 2 && xmlChildElementCount(colocation) == 1 &&
	       has_only_addresses(in, set) && set->properties != NULL &&
	       set->properties->next == NULL;
}

static bool has_short_form(const struct insertion *in)
{
	const xmlNode *order = child_named(in->constraints, NULL, LAYOUT_IPS_ORDER);
	const xmlNode *place = child_named(in->constraints, NULL, LAYOUT_IPS_PLACE);

	FOR_EACH_CHILD (n, in->constraints, NULL)
		if (is_apart(n) && !is_plain_apart(in, n))
			return false;
	if (order == NULL && place == NULL)
		return xmlHashSize(in->old) == 0;
	return is_extensible(in, order, true) && is_extensible(in, place, false);
}

static bool has_members(const xmlNode *colocation, const struct layout_object *object)
{
	xmlNode *set = child_of(colocation, "resource_set");

	for (size_t i = 0; i < object->n_members; i++)
		if (!refers_to(colocation, object->members[i]) &&
		    child_named(set, "resource_ref", object->members[i]) == NULL)
			return false;
	return object->n_members == (set != NULL ? xmlChildElementCount(set) : 2);
}

static void keep(struct insertion *in, struct layout_object *object)
{
	in->kept.object[in->kept.n++] = object;
}

/* Keeps the planned sets that differ from the cluster's, with the admin's score, and deletes those that are left over.
 * If there is none although old addresses would share one, the admin has deleted them, and they stay deleted. */
static void aparts_renew(struct insertion *in)
{
	char *score = NULL;
	bool has_any = false, needs_any = false;

	for (xmlNode *n = child_of(in->constraints, NULL), *next; n != NULL; n = next) {
		next = next_of(n->next, NULL);
		if (!is_apart(n))
			continue;
		if (!has_any && attr_of(n, "score") != NULL)
			score = text_copy(attr_of(n, "score"));
		has_any = true;
		if (layout_find(&in->plan, attr_of(n, "id")) == NULL) {
			edit_delete(n);
		}
	}
	for (size_t i = 0; i < in->plan.n; i++)
		needs_any |= in->plan.object[i]->kind == LAYOUT_APART &&
			     is_old(in, in->plan.object[i]->members[1]);
	for (size_t i = 0; i < in->plan.n && (has_any || !needs_any); i++) {
		struct layout_object *object = in->plan.object[i];
		const xmlNode *old;

		if (object->kind != LAYOUT_APART)
			continue;
		old = child_named(in->constraints, NULL, object->id);
		if (old != NULL && has_members(old, object))
			continue;
		if (score != NULL) {
			free(object->score);
			object->score = text_copy(score);
		}
		keep(in, object);
	}
	free(score);
}

/* ---- the plan ---- */

/* set: lists only its members; NULL: all service addresses */
static void addresses_list(struct insertion *in, const xmlNode *set, json *steps)
{
	FOR_EACH_PRIMITIVE (p, in->state->cib) {
		const char *stickiness;

		if (!is_service_address(in->state, p) ||
		    (set != NULL && child_named(set, "resource_ref", p->id) == NULL))
			continue;
		stickiness = cib_meta(in->state->cib, p, "resource-stickiness").text;
		if (cib_score(stickiness) >= STICKINESS_LEAST)
			in->spec.stickiness = stickiness;
		in->list[in->spec.n_addresses++] = address_describe(p);
	}
	FOR_EACH_IN (step, steps)
		in->list[in->spec.n_addresses++] =
		    (struct layout_address){ field_text(step, "resource", ""),
					     field_text(step, "address", ""),
					     (unsigned int)field_number(step, "prefix", 0),
					     field_text(step, "interface", NULL), false };
}

/* Clients of the witness service are notified before any address stops */
static void witness_order(const struct cib *cib, struct layout_plan *plan, json *steps)
{
	FOR_EACH_PRIMITIVE (p, cib) {
		FOR_EACH_IN (step, cib_is_witness(p) ? steps : NULL) {
			const char *address = field_text(step, "resource", "");
			char *id = text_format("o_%s_witness", address + strlen("p_"));

			if (layout_find(plan, id) == NULL)
				(void)layout_order(plan, id, "Optional", address, outermost(p));
			free(id);
		}
	}
}

/* CTDB's event scripts expect to hear of every address. An NFS server would give new clients access, so none is added. */
static xmlDoc *events_merge(const struct cib *cib, xmlDoc *doc, json *steps)
{
	struct layout_plan plan = { .n = 0 };
	bool has_scripts = false;

	FOR_EACH_PRIMITIVE (p, cib)
		has_scripts |= cib_is_events(p) && p->clone_id != NULL;
	if (!has_scripts)
		return doc;
	FOR_EACH_IN (step, steps)
		layout_address_events(&plan, field_text(step, "resource", ""),
				      field_text(step, "address", ""));
	doc = edit_merge(doc, &plan);
	layout_free(&plan);
	return doc;
}

static void objects_keep(struct insertion *in, bool is_short)
{
	in->kept.object = allocated(calloc(in->plan.n + 1, sizeof(struct layout_object *)));
	for (size_t i = 0; i < in->plan.n; i++) {
		struct layout_object *o = in->plan.object[i];
		bool is_needed = true;

		if (o->kind == LAYOUT_LOCATION)
			is_needed = !is_old(in, o->members[0]);
		else if (o->kind == LAYOUT_APART)
			is_needed = !is_short;
		else if (is_same(o->id, LAYOUT_IPS_ORDER) || is_same(o->id, LAYOUT_IPS_PLACE))
			is_needed = !o->replaces;
		if (is_needed)
			keep(in, o);
	}
	if (is_short)
		aparts_renew(in);
}

/* Adds the new addresses to the bans, and to the sets that exist; order and place are NULL if there are none. */
static void constraints_extend(struct insertion *in, xmlNode *order, xmlNode *place, json *steps)
{
	xmlNode **bans =
	    allocated(calloc(xmlChildElementCount(in->constraints) + 1, sizeof(xmlNode *)));
	size_t n_bans = 0;

	FOR_EACH_CHILD (n, in->constraints, "rsc_location")
		if (!in->spec.is_active_passive && ban_pattern(n) != NULL &&
		    cib_pattern_matches(ban_pattern(n), outermost(in->smbd)))
			bans[n_bans++] = n;
	FOR_EACH_IN (step, steps) {
		const char *id = field_text(step, "resource", "");

		bans_extend(bans, n_bans, id);
		if (order != NULL) {
			member_add(order, id);
			member_add(place, id);
		}
	}
	free(bans);
}

/* The caller frees the result. */
static xmlDoc *plan_merge(const struct insertion *in, json *steps)
{
	char *old = edit_text(xmlDocGetRootElement(in->doc));
	char *text = layout_merge(&in->kept, old, strlen(old));
	xmlDoc *after = text == NULL ? NULL
				     : xmlReadMemory(text, (int)strlen(text), NULL, "UTF-8",
						     XML_PARSE_NONET | XML_PARSE_NOBLANKS);
	xmlNode *resources, *group;

	if (after == NULL)
		abort();
	resources = edit_section(after, "resources");
	group = child_named(resources, "group", in->smbd->group_id);
	FOR_EACH_IN (step, group != NULL ? steps : NULL) {
		xmlNode *address =
		    child_named(resources, "primitive", field_text(step, "resource", ""));

		xmlUnlinkNode(address);
		(void)xmlAddChild(group, address);
	}
	free(text);
	free(old);
	return after;
}

xmlDoc *addresses_insert(const struct cluster_state *state, const struct cib_primitive *smbd,
			 json *steps)
{
	struct insertion in = { .state = state,
				.smbd = smbd,
				.doc = edit_copy(state->cib->doc),
				.old = allocated(xmlHashCreate(0)) };
	bool is_group = smbd->clone_id == NULL && smbd->group_id != NULL, is_short;
	xmlNode *order = NULL, *place = NULL;
	xmlDoc *after;

	in.list =
	    allocated(calloc(state->cib->n_primitives + SERVICE_ADDRESSES_MAX, sizeof(*in.list)));
	in.constraints = edit_section(in.doc, "constraints");
	in.spec =
	    (struct layout_spec){ .is_active_passive = is_group,
				  .is_marked = true,
				  .has_link_check = address_agent_link_check() != LINK_CHECK_ABSENT,
				  .addresses = in.list,
				  .ids = { .smbd = smbd->id, .smbd_clone = outermost(smbd) } };
	FOR_EACH_PRIMITIVE (p, state->cib)
		if (is_service_address(state, p) && p->id != NULL)
			(void)xmlHashAddEntry(in.old, BAD_CAST p->id, p->xml);
	is_short = smbd->clone_id != NULL && has_short_form(&in);
	if (is_short && xmlHashSize(in.old) > 0) {
		order = address_set(child_named(in.constraints, NULL, LAYOUT_IPS_ORDER));
		place = address_set(child_named(in.constraints, NULL, LAYOUT_IPS_PLACE));
	}
	in.spec.has_start_order = order != NULL ? is_start_order(order->parent)
						: !cib_smbd_is_announced(state->cib, smbd);
	addresses_list(&in, place, steps);
	if (is_short || is_group)
		layout_addresses(&in.plan, &in.spec);
	else
		layout_addresses_long(&in.plan, &in.spec, outermost(smbd), smbd->id);
	witness_order(state->cib, &in.plan, steps);
	objects_keep(&in, is_short);
	constraints_extend(&in, order, place, steps);
	after = events_merge(state->cib, plan_merge(&in, steps), steps);
	free(in.kept.object);
	layout_free(&in.plan);
	free(in.list);
	xmlHashFree(in.old, NULL);
	xmlFreeDoc(in.doc);
	return after;
}
