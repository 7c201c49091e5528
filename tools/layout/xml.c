/* SPDX-License-Identifier: GPL-3.0-or-later */
/* xml.c: a plan as elements of Pacemaker's configuration (layout.h) */
#include "config.h"
#include "plan.h"

#include <libxml/hash.h>
#include <libxml/parser.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "lib/cib/cib_xml.h"
#include "tools/common/text_list.h"

#define OPTIONS "cib-bootstrap-options"

struct merge {
	xmlNode *configuration;
	xmlHashTable *by_id; /* its resources and constraints */
};

static void __attribute__((format(printf, 3, 4)))
attr(xmlNode *n, const char *name, const char *format, ...)
{
	va_list args;
	char *value;

	va_start(args, format);
	value = text_vformat(format, args);
	va_end(args);
	if (xmlSetProp(n, (const xmlChar *)name, (const xmlChar *)value) == NULL)
		abort();
	free(value);
}

static xmlNode *child_add(xmlNode *parent, const char *name)
{
	return allocated(xmlNewChild(parent, NULL, (const xmlChar *)name, NULL));
}

/* Adds a child whose id is its parent's plus a suffix */
static xmlNode *part_add(xmlNode *parent, const char *name, const char *suffix)
{
	xmlNode *n = child_add(parent, name);

	attr(n, "id", "%s-%s", attr_of(parent, "id"), suffix);
	return n;
}

static void pair_add(xmlNode *set, const char *name, const char *value)
{
	xmlNode *pair = part_add(set, "nvpair", name);

	attr(pair, "name", "%s", name);
	attr(pair, "value", "%s", value);
}

static void pairs_add(xmlNode *parent, const char *name, const struct layout_pairs *pairs)
{
	xmlNode *set = pairs->n > 0 ? part_add(parent, name, name) : NULL;

	for (size_t i = 0; i < pairs->n; i++)
		pair_add(set, pairs->pair[i].name, pairs->pair[i].value);
}

/* ---- resources ---- */

static void op_add(xmlNode *operations, const char *id, const struct layout_op *op)
{
	xmlNode *n = child_add(operations, "op");

	attr(n, "id", "%s-%s-%us", id, op->name, op->interval_s);
	attr(n, "name", "%s", op->name);
	attr(n, "interval", "%us", op->interval_s);
	attr(n, "timeout", "%us", op->timeout_s);
	if (op->is_fenced)
		attr(n, "on-fail", "fence");
}

/* Only the class ocf has providers; the name of a service may have a colon in it */
static void primitive_fill(xmlNode *n, const struct layout_object *o)
{
	const char *type = o->agent;
	xmlNode *operations;

	for (int i = 0; i < (strncmp(o->agent, "ocf:", 4) == 0 ? 2 : 1); i++) {
		size_t len = strcspn(type, ":");

		attr(n, i == 0 ? "class" : "provider", "%.*s", (int)len, type);
		type += len + (type[len] != '\0');
	}
	attr(n, "type", "%s", type);
	pairs_add(n, "instance_attributes", &o->params);
	operations = o->n_ops > 0 ? child_add(n, "operations") : NULL;
	for (size_t i = 0; i < o->n_ops; i++)
		op_add(operations, o->id, &o->op[i]);
	pairs_add(n, "meta_attributes", &o->meta);
}

static void container_fill(struct merge *m, xmlNode *n, const struct layout_object *o)
{
	pairs_add(n, "meta_attributes", &o->meta);
	for (size_t i = 0; i < o->n_members; i++) {
		xmlNode *member = xmlHashLookup(m->by_id, (const xmlChar *)o->members[i]);
		bool is_around = false;

		for (const xmlNode *outer = n; outer != NULL; outer = outer->parent)
			is_around |= outer == member;
		if (member == NULL || is_around)
			continue;
		xmlUnlinkNode(member);
		(void)xmlAddChild(n, member);
	}
}

/* ---- constraints ---- */

static xmlNode *set_add(xmlNode *n, char *const *ids, size_t count, bool is_sequential)
{
	char number[24];
	xmlNode *set;

	(void)snprintf(number, sizeof(number), "%lu", xmlChildElementCount(n));
	set = part_add(n, "resource_set", number);
	if (!is_sequential)
		attr(set, "sequential", "false");
	for (size_t i = 0; i < count; i++)
		attr(child_add(set, "resource_ref"), "id", "%s", ids[i]);
	return set;
}

static void stop_order_fill(xmlNode *n, const struct layout_object *o)
{
	attr(n, "symmetrical", "false");
	if (o->n_members > 1) {
		attr(set_add(n, o->members, o->n_members, false), "action", "stop");
		attr(set_add(n, &o->base, 1, true), "action", "stop");
		return;
	}
	attr(n, "first", "%s", o->members[0]);
	attr(n, "first-action", "stop");
	attr(n, "then", "%s", o->base);
	attr(n, "then-action", "stop");
}

static void order_fill(xmlNode *n, const struct layout_object *o)
{
	attr(n, "kind", "%s", o->score);
	if (o->is_for_stops) {
		stop_order_fill(n, o);
		return;
	}
	if (o->n_members > 1) {
		if (o->base != NULL)
			set_add(n, &o->base, 1, true);
		set_add(n, o->members, o->n_members, o->base == NULL);
		return;
	}
	attr(n, "first", "%s", o->base);
	attr(n, "then", "%s", o->members[0]);
	if (o->is_promoted) {
		attr(n, "first-action", "promote");
		attr(n, "then-action", "start");
	}
}

/* Of two sets, the first is placed by the second */
static void colocation_fill(xmlNode *n, const struct layout_object *o)
{
	bool is_apart = o->kind == LAYOUT_APART;

	attr(n, "score", "%s", o->score);
	if (o->base == NULL && !is_apart) {
		for (size_t i = o->n_members; i-- > 0;)
			set_add(n, o->members + i, 1, false);
	} else if (o->base == NULL && o->n_members == 2) {
		attr(n, "rsc", "%s", o->members[1]);
		attr(n, "with-rsc", "%s", o->members[0]);
	} else if (o->n_members == 1) {
		attr(n, "rsc", "%s", is_apart ? o->base : o->members[0]);
		attr(n, "with-rsc", "%s", is_apart ? o->members[0] : o->base);
	} else {
		if (is_apart && o->base != NULL)
			set_add(n, &o->base, 1, true);
		set_add(n, o->members, o->n_members, o->base == NULL);
		if (!is_apart)
			set_add(n, &o->base, 1, true);
	}
	if (o->is_promoted)
		attr(n, "with-rsc-role", "Promoted");
	if (o->role != NULL)
		attr(n, "rsc-role", "%s", o->role);
}

static void location_fill(xmlNode *n, const struct layout_object *o)
{
	xmlNode *rule = part_add(n, "rule", "rule"),
		*expression = part_add(rule, "expression", "expression");

	if (o->pattern != NULL)
		attr(n, "rsc-pattern", "%s", o->pattern);
	else
		attr(n, "rsc", "%s", o->members[0]);
	if (o->is_never_probed)
		attr(n, "resource-discovery", "never");
	attr(rule, "score", "%s", o->score);
	attr(expression, "attribute", "%s", o->attribute);
	attr(expression, "operation", "%s", o->comparison);
	attr(expression, "value", "%s", o->value);
}

/* ---- into a configuration ---- */

static xmlNode *section(const struct merge *m, const char *name)
{
	xmlNode *n = child_of(m->configuration, name);

	return n != NULL ? n : child_add(m->configuration, name);
}

/* Pacemaker reads the set OPTIONS before all others */
static void property_merge(struct merge *m, const struct layout_object *o)
{
	xmlNode *config = section(m, "crm_config"), *options = NULL;

	for (xmlNode *set = child_of(config, "cluster_property_set"); set != NULL;
	     set = next_of(set->next, "cluster_property_set"))
		if (attr_of(set, "id") != NULL && strcmp(attr_of(set, "id"), OPTIONS) == 0)
			options = set;
	if (options == NULL) {
		options = child_add(config, "cluster_property_set");
		attr(options, "id", OPTIONS);
	}
	for (xmlNode *pair = child_of(options, "nvpair"); pair != NULL;
	     pair = next_of(pair->next, "nvpair")) {
		if (attr_of(pair, "name") != NULL && strcmp(attr_of(pair, "name"), o->id) == 0) {
			attr(pair, "value", "%s", o->value);
			return;
		}
	}
	pair_add(options, o->id, o->value);
}

static bool is_container(const xmlNode *n)
{
	return is_element(n, "group") || is_element(n, "clone");
}

static void index_add(struct merge *m, xmlNode *parent)
{
	for (xmlNode *n = child_of(parent, NULL); n != NULL; n = next_of(n->next, NULL)) {
		bool is_object =
		    !is_container(parent) || is_container(n) || is_element(n, "primitive");

		if (is_object && attr_of(n, "id") != NULL)
			(void)xmlHashAddEntry(m->by_id, (const xmlChar *)attr_of(n, "id"), n);
		if (is_container(n))
			index_add(m, n);
	}
}

/* An element of that id stays where it is, and keeps the resources that are in it */
static void element_clear(xmlNode *n, const char *name)
{
	xmlNodeSetName(n, (const xmlChar *)name);
	while (n->properties != NULL)
		(void)xmlRemoveProp(n->properties);
	for (xmlNode *child = n->children, *next; child != NULL; child = next) {
		next = child->next;
		if (is_container(child) || is_element(child, "primitive"))
			continue;
		xmlUnlinkNode(child);
		xmlFreeNode(child);
	}
}

static void object_merge(struct merge *m, const struct layout_object *o)
{
	static const char *const names[] = {
		[LAYOUT_PRIMITIVE] = "primitive",
		[LAYOUT_GROUP_OF] = "group",
		[LAYOUT_CLONE] = "clone",
		[LAYOUT_ORDER] = "rsc_order",
		[LAYOUT_COLOCATION] = "rsc_colocation",
		[LAYOUT_APART] = "rsc_colocation",
		[LAYOUT_LOCATION] = "rsc_location",
	};
	xmlNode *n = xmlHashLookup(m->by_id, (const xmlChar *)o->id);

	if (n != NULL) {
		element_clear(n, names[o->kind]);
	} else {
		n = child_add(section(m, o->kind < LAYOUT_ORDER ? "resources" : "constraints"),
			      names[o->kind]);
		if (xmlHashAddEntry(m->by_id, (const xmlChar *)o->id, n) != 0)
			abort();
	}
	attr(n, "id", "%s", o->id);
	if (o->kind == LAYOUT_PRIMITIVE)
		primitive_fill(n, o);
	else if (o->kind < LAYOUT_ORDER)
		container_fill(m, n, o);
	else if (o->kind == LAYOUT_ORDER)
		order_fill(n, o);
	else if (o->kind == LAYOUT_LOCATION)
		location_fill(n, o);
	else
		colocation_fill(n, o);
}

static char *merged(const struct layout_plan *plan, xmlNode *root, xmlNode *configuration)
{
	struct merge m = { .configuration = configuration, .by_id = allocated(xmlHashCreate(0)) };
	xmlBuffer *buffer = allocated(xmlBufferCreate());
	char *text;

	index_add(&m, child_of(configuration, "resources"));
	index_add(&m, child_of(configuration, "constraints"));
	for (size_t i = 0; i < plan->n; i++)
		if (plan->object[i]->kind == LAYOUT_PROPERTY)
			property_merge(&m, plan->object[i]);
		else
			object_merge(&m, plan->object[i]);
	if (xmlNodeDump(buffer, root->doc, root, 0, 1) < 0)
		abort();
	text = text_format("%s\n", (const char *)xmlBufferContent(buffer));
	xmlBufferFree(buffer);
	xmlHashFree(m.by_id, NULL);
	return text;
}

char *layout_merge(const struct layout_plan *plan, const char *cib, size_t len)
{
	int options =
	    XML_PARSE_NONET | XML_PARSE_NOBLANKS | XML_PARSE_NOERROR | XML_PARSE_NOWARNING;
	xmlDoc *doc = len <= INT_MAX ? xmlReadMemory(cib, (int)len, NULL, "UTF-8", options) : NULL;
	xmlNode *root = doc != NULL && doc->intSubset == NULL ? xmlDocGetRootElement(doc) : NULL;
	xmlNode *configuration =
	    root != NULL && is_element(root, "cib") ? child_of(root, "configuration") : root;
	char *text = configuration != NULL && is_element(configuration, "configuration")
			 ? merged(plan, root, configuration)
			 : NULL;

	xmlFreeDoc(doc);
	return text;
}

void layout_print_xml(FILE *out, const struct layout_plan *plan)
{
	static const char empty[] = "<configuration/>";
	char *text = allocated(layout_merge(plan, empty, strlen(empty)));

	fputs(text, out);
	free(text);
}
