/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * add.c: cotdb addresses add. The new addresses get the form that the cluster has: a place in the short form's sets, or
 * at the end of smbd's group, or else constraints of their own. If one does not start, all are removed again.
 *
 * The report's "addresses" is the plan.
 */
#include "config.h"
#include "operate.h"

#include <ctype.h>
#include <stdlib.h>
#include <libxml/parser.h>
#include "tools/common/public_address.h"
#include "tools/layout/layout.h"

/* ---- the addresses ---- */

static bool has_in_subnet(const struct public_address *a, const struct public_address *b)
{
	for (unsigned int i = 0; i < a->prefix; i++)
		if (((a->bytes[i / 8] ^ b->bytes[i / 8]) >> (7 - i % 8) & 1) != 0)
			return false;
	return a->family == b->family;
}

/* The nodes need not have addresses of their own in the clients' subnet. Returns the interface, or NULL. */
static const char *neighbour_follow(const struct look *l, struct public_address *a)
{
	static struct public_addresses one;

	FOR_EACH_PRIMITIVE(p, l->cib)
	{
		const char *bits = cib_param(p, "cidr_netmask").text,
			   *nic = cib_param(p, "nic").text;
		char error[PUBLIC_ADDRESS_ERROR_SIZE], word[100];

		if (!is_public(l, p) || bits == NULL || nic == NULL)
			continue;
		one.n = 0;
		(void)snprintf(word, sizeof(word), "%.60s/%.30s", address_of(p), bits);
		if (!public_addresses_parse(&one, word, error) || !has_in_subnet(one.of, a) ||
		    (a->prefix != 0 && a->prefix != one.of->prefix))
			continue;
		a->prefix = one.of->prefix;
		return nic;
	}
	return NULL;
}

static const struct cib_primitive *resource_of(const struct cib *cib,
					       const struct public_address *a)
{
	FOR_EACH_PRIMITIVE(p, cib)
	if (cib_address_param(p) != NULL && public_address_is(a, address_of(p)))
		return p;
	return NULL;
}

/* Leaves those that are new in the list */
static int addresses_check(struct operation *o, struct public_addresses *all)
{
	const char *given = o->t->option[TOOL_OPTION_interface];
	char error[PUBLIC_ADDRESS_ERROR_SIZE];
	size_t kept = 0;

	for (struct public_address *a = all->of; a < all->of + all->n; a++) {
		const struct cib_primitive *p = resource_of(o->look.cib, a);

		if (p != NULL && !is_public(&o->look, p))
			return tool_fail(
			    o->t, TOOL_EXIT_FAILED,
			    "%s is in use: it belongs to the resource %s, which is not "
			    "tied to smbd; choose a free address",
			    a->text, p->id);
		if (p != NULL)
			say(o, "%s is a service address already, with the resource %s.", a->text,
			    p->id);
		else if (public_address_place(
			     a, given != NULL ? given : neighbour_follow(&o->look, a), error))
			all->of[kept++] = *a;
		else
			return tool_fail(o->t, TOOL_EXIT_FAILED, "%s", error);
	}
	all->n = kept;
	return public_addresses_are_free(all, error)
		   ? 0
		   : tool_fail(o->t, TOOL_EXIT_FAILED, "%s", error);
}

/* ---- their objects ---- */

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

static void steps_add(struct operation *o, const struct public_addresses *all, json *steps)
{
	xmlHashTable *taken = xmlHashCreate(0);
	unsigned long last = 0;
	char id[32];

	numbers_collect(cib_configuration(o->look.cib), taken);
	for (const struct public_address *a = all->of; a < all->of + all->n; a++) {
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

static xmlNode *constraint_named(const struct cib *cib, const char *id)
{
	return child_named(section_of(cib->doc, "constraints"), NULL, id);
}

static bool names_resource(const xmlNode *constraint, const char *id)
{
	FOR_EACH_CHILD (set, constraint, "resource_set")
		if (child_named(set, "resource_ref", id) != NULL)
			return true;
	return refers_to(constraint, id);
}

static bool is_in_object(const struct layout_object *object, const char *id)
{
	for (size_t i = 0; i < object->n_members; i++)
		if (is_same(object->members[i], id))
			return true;
	return is_same(object->base, id);
}

static size_t old_members_count(const struct cib *cib, const struct layout_object *object)
{
	size_t n = 0;

	for (size_t i = 0; i < object->n_members; i++)
		n += primitive_named(cib, object->members[i]) != NULL;
	return n;
}

/* The constraint's set that has the object's old addresses and nothing else, or NULL */
static xmlNode *address_set(const struct cib *cib, const xmlNode *constraint,
			    const struct layout_object *object)
{
	FOR_EACH_CHILD (set, constraint, "resource_set") {
		size_t n = 0, found = 0;

		FOR_EACH_CHILD (member, set, "resource_ref")
			n++;
		for (size_t i = 0; i < object->n_members; i++)
			found += child_named(set, "resource_ref", object->members[i]) != NULL;
		if (found == n && n == old_members_count(cib, object))
			return set;
	}
	return NULL;
}

/* Whether a constraint between two resources says the same when it is written with sets, and options_restore() has run */
static bool fits_sets(const xmlNode *old)
{
	static const char *const defaults[][2] = { { "first-action", "start" },
						   { "then-action", "start" },
						   { "rsc-role", "Started" },
						   { "with-rsc-role", "Started" },
						   { "node-attribute", "#uname" } };

	for (size_t i = 0; i < sizeof(defaults) / sizeof(defaults[0]); i++) {
		const char *value = attr_of(old, defaults[i][0]);

		if (value != NULL && !is_same(value, defaults[i][1]))
			return false;
	}
	return child_of(old, NULL) == NULL;
}

static void options_restore(const struct cib *cib, xmlDoc *after)
{
	static const char *const options[] = { "symmetrical", "require-all", "influence" };

	FOR_EACH_CHILD (old, section_of(cib->doc, "constraints"), NULL) {
		for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
			const char *value = attr_of(old, options[i]);

			if (value != NULL)
				(void)xmlSetProp(child_named(section_of(after, "constraints"), NULL,
							     attr_of(old, "id")),
						 BAD_CAST options[i], BAD_CAST value);
		}
	}
}

/* Whether the object only adds the new addresses to the constraint of its id, which keeps its score. If the admin has
 * changed more than that, it is left alone. */
static bool object_extends(const struct cib *cib, struct layout_object *object)
{
	const xmlNode *old = constraint_named(cib, object->id);
	const char *score;

	if (old == NULL)
		return object->kind == LAYOUT_APART;
	FOR_EACH_PRIMITIVE(p, cib)
	if ((names_resource(old, p->id) || names_resource(old, outermost(p))) !=
	    (is_in_object(object, p->id) || is_in_object(object, outermost(p))))
		return false;
	if (address_set(cib, old, object) != NULL)
		return true;
	score = attr_of(old, object->kind == LAYOUT_ORDER ? "kind" : "score");
	if (score != NULL) {
		free(object->score);
		object->score = text_copy(score);
	}
	return score != NULL && fits_sets(old);
}

/* Adds the new addresses to the constraint's set in doc. False: there is none, and the object has to be written. An
 * apart constraint that several addresses lack was deleted by the admin, and stays so. */
static bool set_extend(const struct cib *cib, xmlDoc *doc, const struct layout_object *object)
{
	xmlNode *old = child_named(section_of(doc, "constraints"), NULL, object->id), *set;

	if (old == NULL)
		return old_members_count(cib, object) > 1;
	set = address_set(cib, old, object);
	for (size_t i = 0; set != NULL && i < object->n_members; i++)
		if (primitive_named(cib, object->members[i]) == NULL)
			(void)xmlSetProp(xmlNewChild(set, NULL, BAD_CAST "resource_ref", NULL),
					 BAD_CAST "id", BAD_CAST object->members[i]);
	return set != NULL;
}

/* If the cluster has the short
 * form, extends the sets in doc, and leaves what is still to be written in the plan's first *n_kept objects. */
static bool short_form_extend(const struct cib *cib, xmlDoc *doc, struct layout_plan *plan,
			      size_t *n_kept)
{
	for (size_t i = 0; i < plan->n; i++) {
		struct layout_object *object = plan->object[i];

		if (object->kind != LAYOUT_LOCATION && object->kind != LAYOUT_PRIMITIVE &&
		    !object_extends(cib, object))
			return false;
	}
	*n_kept = 0;
	for (size_t i = 0; i < plan->n; i++) {
		struct layout_object *object = plan->object[i];

		if (object->kind == LAYOUT_LOCATION
			? old_members_count(cib, object) > 0 ||
			      constraint_named(cib, LAYOUT_OLD_LINK) != NULL
			: object->kind != LAYOUT_PRIMITIVE && set_extend(cib, doc, object))
			continue;
		plan->object[i] = plan->object[*n_kept];
		plan->object[(*n_kept)++] = object;
	}
	return true;
}

/* Clients of the witness service are told before any address stops */
static void witness_order(const struct cib *cib, struct layout_plan *plan, json *steps)
{
	FOR_EACH_PRIMITIVE(p, cib)
	{
		FOR_EACH_IN (step, cib_is_witness(p) ? steps : NULL) {
			const char *address = field_text(step, "resource", "");
			char *id = text_format("o_%s_witness", address + strlen("p_"));

			if (layout_find(plan, id) == NULL)
				(void)layout_order(plan, id, "Optional", address, outermost(p));
			free(id);
		}
	}
}

/* Takes the text; the caller frees the result */
static char *plan_merge(const struct layout_plan *plan, char *cib)
{
	char *merged = layout_merge(plan, cib, strlen(cib));

	free(cib);
	if (merged == NULL)
		abort();
	return merged;
}

/* The text of the CIB with the new addresses; the caller's to free() */
static char *objects_merge(const struct look *l, const struct cib_primitive *smbd, json *steps)
{
	struct layout_address *list =
	    calloc(l->cib->n_primitives + PUBLIC_ADDRESSES_MAX, sizeof(*list));
	struct layout_wish wish = { .addresses = list,
				    .is_marked = true,
				    .is_active_passive = smbd->clone_id == NULL };
	xmlDoc *doc = look_copy(l);
	struct layout_plan plan = { NULL, 0 }, orders = { NULL, 0 };
	size_t n_kept = 0;
	char *text;

	if (list == NULL)
		abort();
	FOR_EACH_PRIMITIVE(p, l->cib)
	{
		if (!is_public(l, p))
			continue;
		wish.stickiness = cib_meta(l->cib, p, "resource-stickiness").text;
		if (!wish.is_active_passive)
			list[wish.n_addresses++] = (struct layout_address){
				p->id, address_of(p),
				(unsigned int)cib_score(cib_param(p, "cidr_netmask").text),
				.exists = true
			};
	}
	FOR_EACH_IN (step, steps)
		list[wish.n_addresses++] =
		    (struct layout_address){ field_text(step, "resource", ""),
					     field_text(step, "address", ""),
					     (unsigned int)field_number(step, "prefix", 0),
					     field_text(step, "interface", NULL), false };
	layout_addresses(&plan, &wish);
	if (wish.is_active_passive ? smbd->group_id == NULL
				   : !short_form_extend(l->cib, doc, &plan, &n_kept)) {
		layout_free(&plan);
		plan = (struct layout_plan){ NULL, 0 };
		layout_addresses_long(&plan, &wish, outermost(smbd), smbd->id);
		n_kept = plan.n;
	}
	text = xml_text(xmlDocGetRootElement(doc));
	xmlFreeDoc(doc);
	text = plan_merge(&(struct layout_plan){ plan.object, n_kept > 0 ? n_kept : plan.n }, text);
	witness_order(l->cib, &orders, steps);
	text = plan_merge(&orders, text);
	layout_free(&orders);
	layout_free(&plan);
	free(list);
	return text;
}

/* The caller frees it */
static xmlDoc *cib_extend(const struct look *l, const struct cib_primitive *smbd, json *steps)
{
	char *text = objects_merge(l, smbd, steps);
	xmlDoc *after = xmlReadMemory(text, (int)strlen(text), NULL, "UTF-8",
				      XML_PARSE_NONET | XML_PARSE_NOBLANKS);
	xmlNode *resources = section_of(after, "resources");
	xmlNode *group = child_named(resources, "group", smbd->group_id);

	if (after == NULL)
		abort();
	options_restore(l->cib, after);
	FOR_EACH_IN (step, group != NULL ? steps : NULL) {
		xmlNode *address =
		    child_named(resources, "primitive", field_text(step, "resource", ""));

		xmlUnlinkNode(address);
		(void)xmlAddChild(group, address);
	}
	free(text);
	return after;
}

/* ---- the change ---- */

static int effect_judge(struct operation *o, const struct forecast *f, json *steps)
{
	const struct cib *cib = o->look.cib;

	FOR_EACH_IN (step, steps) {
		const char *id = field_text(step, "resource", "");

		add_text(step, "node", NULL);
		FOR_EACH_MEMBER_NODE(n, cib)
		{
			if (forecast_has(f, "start", id, n->name))
				add_text(step, "node", n->name);
		}
		say(o, "Add %s/%s on %s as %s; Pacemaker will %s%s.",
		    field_text(step, "address", ""), field_text(step, "prefix", ""),
		    field_text(step, "interface", ""), id,
		    field(step, "node") != NULL ? "start it on " : "not start it now",
		    field_text(step, "node", ""));
	}
	return others_report(o, f, steps);
}

static bool have_started(struct operation *o, const void *unused, struct verdict *v)
{
	const struct cib *cib = o->look.cib;

	if (!is_settled(o, unused, v))
		return false;
	FOR_EACH_IN (step, field(o->report, "addresses")) {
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

static bool has_failed_everywhere(struct operation *o)
{
	struct verdict v = { .why = "" };

	return o->look.next.graph != NULL && !have_started(o, NULL, &v) && v.is_final;
}

static int change_run(struct operation *o, xmlDoc *after, json *steps)
{
	char why[WHY_SIZE];
	int code;

	if (!pacemaker_change(o, after, why))
		return tool_fail(o->t, TOOL_EXIT_FAILED, "cannot add the addresses: %s", why);
	code = await(o, have_started, NULL, "cannot serve the new addresses");
	if (code != 0) {
		say(o, has_failed_everywhere(o) && resources_delete(o, steps, why)
			   ? "The new addresses have been removed again."
			   : "The new addresses stay in Pacemaker's configuration.");
		return code;
	}
	FOR_EACH_IN (step, steps)
		say(o, "%s is %s%s.", field_text(step, "address", ""),
		    field(step, "node") != NULL ? "on " : "configured, and not started yet",
		    field_text(step, "node", ""));
	say(o, "Add the new addresses to the server's name in DNS.");
	return 0;
}

static const struct cib_primitive *smbd_find(const struct cib *cib)
{
	const struct cib_primitive *found = NULL;

	FOR_EACH_PRIMITIVE(p, cib)
	if (cib_is_smbd(p) && (found == NULL || (found->is_stopped && !p->is_stopped)))
		found = p;
	return found;
}

int addresses_add(struct operation *o)
{
	static struct public_addresses all;
	json *steps = add_list(o->report, "addresses");
	char why[WHY_SIZE];
	struct forecast f;
	xmlDoc *after;
	int code;

	for (int i = 1; i < o->t->operands.n; i++)
		if (!public_addresses_parse(&all, o->t->operands.word[i], why))
			return tool_fail(o->t, TOOL_EXIT_USAGE, "%s", why);
	if ((code = look_begin(o)) != 0)
		return code;
	if (smbd_find(o->look.cib) == NULL)
		return tool_fail(
		    o->t, TOOL_EXIT_FAILED,
		    "smbd is not a resource of Pacemaker, so no address can follow it");
	if ((code = addresses_check(o, &all)) != 0 || all.n == 0)
		return code;
	steps_add(o, &all, steps);
	after = cib_extend(&o->look, smbd_find(o->look.cib), steps);
	code = forecast_make(o, after, &f, why) ? effect_judge(o, &f, steps)
						: tool_fail(o->t, TOOL_EXIT_FAILED, "%s", why);
	forecast_end(&f);
	if (code == 0 && !is_dry_run(o) &&
	    (field_count(o->report, "also_stops") == 0 || (code = confirm(o)) == 0))
		code = change_run(o, after, steps);
	xmlFreeDoc(after);
	return code;
}
