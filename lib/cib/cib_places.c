/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_places.c: the nodes that the configuration lets a resource run on, and those that it keeps it off: an
 * arbitrator, a database server beside the file servers, a remote node.
 *
 * Pacemaker adds up the scores of all location constraints of a resource for a node (pcmk_sched_location.c):
 *
 *   -INFINITY                      wins over all others
 *   another negative score         may be outweighed, by stickiness or by what is colocated: open
 *   symmetric-cluster=false        a resource runs only where a constraint lets it
 *   resource-discovery=exclusive   the same, and only such constraints let it
 *
 * A resource that must run with another is excluded wherever that one is. Each answer is one of no, maybe and
 * yes: a rule is decided when it is about what the admin has written down (cib_attribute_is_fixed()), and open when
 * it is about the time, or about what programs measure. tests/system/agent/test-cib-places compares with Pacemaker.
 */
#include "config.h"

#include <regex.h>
#include <stdlib.h>
#include <strings.h>
#include "cib_graph.h"
#include "cib_private.h"

#define INFINITE 1000000

static enum truth both(enum truth a, enum truth b)
{
	return a < b ? a : b;
}

static enum truth either(enum truth a, enum truth b)
{
	return a > b ? a : b;
}

static enum truth truth_of(bool is_so)
{
	return is_so ? YES : NO;
}

static bool has_attr(const xmlNode *n, const char *name, const char *value)
{
	const char *is = attr_of(n, name);

	return is != NULL && value != NULL && strcmp(is, value) == 0;
}

/* ---- which resources a constraint is about ---- */

/* Whether this resource, or one in it, has that id or is made of that template */
static bool contains(const xmlNode *resource, const char *id)
{
	if (has_attr(resource, "id", id) || has_attr(resource, "template", id))
		return true;
	FOR_EACH_CHILD (n, resource, NULL)
		if ((is_element(n, "primitive") || is_element(n, "group")) && contains(n, id))
			return true;
	return false;
}

/* A constraint on part of a clone applies to the clone (pcmk__find_constraint_resource()). One on another member of
 * a plain group may have an effect. */
static enum truth is_resource(const struct cib_primitive *p, const char *id)
{
	if (!contains(p->xml, id))
		return NO;
	return is_element(p->xml, "group") && !has_attr(p->xml, "id", id) &&
		       (p->id == NULL || strcmp(p->id, id) != 0)
		   ? MAYBE
		   : YES;
}

static enum truth is_named(const struct cib *cib, const struct cib_primitive *p, const char *id)
{
	enum truth is = is_resource(p, id);

	FOR_EACH_CHILD (tag, child_of(cib_configuration(cib), "tags"), "tag") {
		FOR_EACH_CHILD (ref, has_attr(tag, "id", id) ? tag : NULL, "obj_ref")
			is = either(is, is_resource(p, attr_of(ref, "id")));
	}
	return is;
}

/* A set that refers to another one may have any members */
static enum truth is_in_set(const struct cib *cib, const struct cib_primitive *p,
			    const xmlNode *set)
{
	enum truth is = attr_of(set, "id-ref") != NULL ? MAYBE : NO;

	FOR_EACH_CHILD (ref, set, "resource_ref")
		is = either(is, is_named(cib, p, attr_of(ref, "id")));
	return is;
}

/* Whether the pattern is ^(a|b|c)$ with plain ids. Compiling a long one for each of its resources would be slow. */
static bool is_plain_list(const char *pattern)
{
	static const char plain[] =
	    "|_-0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

	return strncmp(pattern, "^(", 2) == 0 &&
	       strcmp(pattern + 2 + strspn(pattern + 2, plain), ")$") == 0;
}

static bool plain_list_has(const char *pattern, const char *id)
{
	for (const char *at = pattern + 1; *at != ')';) {
		size_t len = strcspn(++at, "|)");

		if (strncmp(at, id, len) == 0 && id[len] == '\0')
			return true;
		at += len;
	}
	return false;
}

/* As unpack_simple_location() of Pacemaker */
bool cib_pattern_matches(const char *pattern, const char *id)
{
	bool is_not = pattern != NULL && pattern[0] == '!', matches;
	regex_t regex;

	if (id == NULL || pattern == NULL)
		return false;
	if (is_plain_list(pattern))
		return plain_list_has(pattern, id);
	if (regcomp(&regex, pattern + is_not, REG_EXTENDED | REG_NOSUB) != 0)
		return false;
	matches = regexec(&regex, id, 0, NULL, 0) == 0;
	regfree(&regex);
	return matches != is_not;
}

bool cib_location_is_about(const struct cib *cib, const xmlNode *location,
			   const struct cib_primitive *p)
{
	FOR_EACH_CHILD (set, location, "resource_set")
		if (is_in_set(cib, p, set) != NO)
			return true;
	return cib_pattern_matches(attr_of(location, "rsc-pattern"), attr_of(p->xml, "id")) ||
	       is_named(cib, p, attr_of(location, "rsc")) != NO;
}

/* ---- which nodes ---- */

static bool integer_parse(const char *text, long long *number)
{
	char *end;

	*number = strtoll(text, &end, 10);
	return end != text && *end == '\0' && strlen(text) < 19;
}

/* As pcmk__cmp_by_type() does it; false for fractions and versions */
static bool values_compare(const char *is, const char *value, const char *type, int *order)
{
	long long a, b;

	if (strcmp(type, "string") == 0) {
		*order = strcasecmp(is, value);
		return true;
	}
	if (strcmp(type, "version") == 0 || !integer_parse(is, &a) || !integer_parse(value, &b))
		return false;
	*order = a < b ? -1 : a > b;
	return true;
}

static enum truth expression_holds(const struct cib *cib, const xmlNode *e, const char *node)
{
	static const struct {
		const char *name, *type;
		bool holds[3], holds_if_unset; /* if the node's value is less, equal, greater */
	} operations[] = {
		{ "eq", "string", { false, true, false }, false },
		{ "ne", "string", { true, false, true }, true },
		{ "lt", "integer", { true, false, false }, false },
		{ "lte", "integer", { true, true, false }, false },
		{ "gt", "integer", { false, false, true }, false },
		{ "gte", "integer", { false, true, true }, false },
	};
	const char *name = attr_of(e, "attribute"), *value = attr_of(e, "value");
	const char *type = attr_of(e, "type"), *is;
	int order;

	if (name == NULL || !cib_attribute_is_fixed(cib, node, name, &is))
		return MAYBE;
	if (has_attr(e, "operation", "defined") || has_attr(e, "operation", "not_defined"))
		return truth_of((is != NULL) == has_attr(e, "operation", "defined"));
	if (value == NULL ||
	    (attr_of(e, "value-source") != NULL && !has_attr(e, "value-source", "literal")))
		return MAYBE;
	for (size_t i = 0; i < sizeof(operations) / sizeof(operations[0]); i++) {
		if (!has_attr(e, "operation", operations[i].name))
			continue;
		if (is == NULL)
			return truth_of(operations[i].holds_if_unset);
		if (values_compare(is, value, type != NULL ? type : operations[i].type, &order))
			return truth_of(operations[i].holds[1 + (order > 0) - (order < 0)]);
	}
	return MAYBE;
}

const xmlNode *cib_rule_resolve(const struct cib *cib, const xmlNode *rule)
{
	const char *ref = attr_of(rule, "id-ref");

	if (ref == NULL)
		return rule;
	FOR_EACH_CHILD (location, child_of(cib_configuration(cib), "constraints"), "rsc_location") {
		FOR_EACH_CHILD (other, location, "rule")
			if (has_attr(other, "id", ref))
				return other;
	}
	return NULL;
}

static enum truth rule_holds(const struct cib *cib, const xmlNode *rule, const char *node)
{
	bool is_or = has_attr(rule, "boolean-op", "or");
	enum truth all = truth_of(!is_or);

	if (child_of(rule, NULL) == NULL)
		return MAYBE;
	FOR_EACH_CHILD (e, rule, NULL) {
		enum truth one = is_element(e, "rule")	       ? rule_holds(cib, e, node)
				 : is_element(e, "expression") ? expression_holds(cib, e, node)
							       : MAYBE;

		all = is_or ? either(all, one) : both(all, one);
	}
	return all;
}

struct cib_value cib_param_on(const struct cib *cib, const struct cib_primitive *p,
			      const char *name, const char *node)
{
	struct cib_value value = { .text = NULL };

	for (size_t i = 0; i < p->n_params && value.text == NULL; i++) {
		const xmlNode *set = p->params[i].ruled;
		enum truth counts = truth_of(set == NULL);

		if (strcmp(p->params[i].name, name) != 0)
			continue;
		FOR_EACH_CHILD (rule, set, "rule")
			counts = either(counts, rule_holds(cib, rule, node));
		if (counts == YES)
			value.text = p->params[i].value;
		else if (counts == MAYBE && value.open_set == NULL)
			value.open_set = attr_of(set, "id");
	}
	return value;
}

/* ---- one resource on one node ---- */

struct place {
	const struct cib *cib;
	const char *node;
	enum truth is_banned, is_let;
	enum truth has_exclusive, is_let_exclusively;
};

/* Whether the constraint, set or rule is for the role in which any instance begins */
static enum truth role_counts(const xmlNode *n)
{
	return attr_of(n, "role") == NULL || has_attr(n, "role", "Started") ? YES : MAYBE;
}

/* score: NULL when it is a node attribute's value */
static void score_add(struct place *at, enum truth counts, const char *score, bool is_exclusive)
{
	long n = cib_score(score);
	enum truth bans = score == NULL ? MAYBE : n <= -INFINITE ? YES : n < 0 ? MAYBE : NO;

	at->is_banned = either(at->is_banned, both(counts, bans));
	if (bans == YES)
		return;
	at->is_let = either(at->is_let, counts);
	if (is_exclusive)
		at->is_let_exclusively = either(at->is_let_exclusively, counts);
}

/* Whether the constraint comes from `crm_resource --ban`, which crmsh and pcs call (cli_resource_ban()). A server that
 * is banned for a while may have the only copy of the persistent databases. */
static bool is_temporary(const xmlNode *location)
{
	const char *id = attr_of(location, "id");

	return id != NULL && strncmp(id, "cli-ban-", strlen("cli-ban-")) == 0;
}

/* set: the resource set that contains the resource, or else the constraint itself */
static void location_add(struct place *at, const xmlNode *location, const xmlNode *set,
			 enum truth counts)
{
	const char *named = attr_of(location, "node"), *score = attr_of(set, "score");
	bool is_exclusive = has_attr(location, "resource-discovery", "exclusive");

	if (counts == NO)
		return;
	counts = both(counts, both(role_counts(location), role_counts(set)));
	if (child_of(location, "lifetime") != NULL || is_temporary(location))
		counts = MAYBE;
	/* Pacemaker ignores a constraint for a node that it does not know */
	if (is_exclusive)
		at->has_exclusive = either(
		    at->has_exclusive,
		    named == NULL || cib_node_named(at->cib, named) != NULL ? counts : MAYBE);
	if (named != NULL && strcasecmp(named, at->node) == 0)
		score_add(at, counts, score != NULL ? score : attr_of(location, "score"),
			  is_exclusive);
	FOR_EACH_CHILD (ref, named == NULL ? location : NULL, "rule") {
		const xmlNode *rule = cib_rule_resolve(at->cib, ref);

		if (rule == NULL)
			score_add(at, MAYBE, NULL, is_exclusive);
		else
			score_add(at,
				  both(both(counts, role_counts(rule)),
				       rule_holds(at->cib, rule, at->node)),
				  attr_of(rule, "score"), is_exclusive);
	}
}

/* Whether the resource's own location constraints let it run on the node */
static enum truth may_run(const struct cib *cib, const struct cib_primitive *p, const char *node)
{
	struct place at = {
		.cib = cib,
		.node = node,
		.is_let = truth_of(cib_is_true(cib_property(cib, "symmetric-cluster"), true)),
	};

	FOR_EACH_CHILD (location, child_of(cib_configuration(cib), "constraints"), "rsc_location") {
		location_add(
		    &at, location, location,
		    cib_pattern_matches(attr_of(location, "rsc-pattern"), attr_of(p->xml, "id"))
			? YES
			: is_named(cib, p, attr_of(location, "rsc")));
		FOR_EACH_CHILD (set, location, "resource_set")
			location_add(&at, location, set, is_in_set(cib, p, set));
	}
	return both(both(YES - at.is_banned, at.is_let),
		    either(YES - at.has_exclusive, at.is_let_exclusively));
}

bool cib_bans(const struct cib *cib, const struct cib_primitive *p, const char *node)
{
	return may_run(cib, p, node) == NO;
}

/* ---- with what it depends on ---- */

/* Whether cib->primitives[i] is marked, or has the relation to one that is; MAYBE without memory */
static enum truth depends_on(const struct cib *cib, size_t i, enum cib_relation relation,
			     const bool *marked)
{
	bool *reached = calloc(cib->n_primitives, sizeof(bool));
	struct cib_graph *g = marked[i] ? NULL : cib_graph_new(cib, relation);
	enum truth is = marked[i] ? YES : MAYBE;

	if (g != NULL && reached != NULL && cib_graph_reach(g, marked, reached) == 0)
		is = truth_of(reached[i]);
	cib_graph_free(g);
	free(reached);
	return is;
}

bool cib_keeps_off(const struct cib *cib, size_t i, const char *node)
{
	bool *off = calloc(cib->n_primitives, sizeof(bool)), is_any = false, is;

	for (size_t k = 0; k < cib->n_primitives && off != NULL; k++) {
		off[k] = may_run(cib, &cib->primitives[k], node) == NO;
		is_any |= off[k];
	}
	is = is_any && depends_on(cib, i, CIB_ONLY_WITH, off) == YES;
	free(off);
	return is;
}

bool cib_keeps_cotdb_off(const struct cib *cib, const char *node)
{
	const struct cib_primitive *p = cib_cotdb(cib);

	return p != NULL && cib_keeps_off(cib, (size_t)(p - cib->primitives), node);
}

/* Whether a colocation keeps the resource away from another resource, or goes by a node attribute */
static bool has_odd_colocation(const struct cib *cib, const struct cib_primitive *p)
{
	FOR_EACH_CHILD (n, child_of(cib_configuration(cib), "constraints"), "rsc_colocation") {
		bool is_odd =
		    cib_score(attr_of(n, "score")) < 0 || attr_of(n, "node-attribute") != NULL;
		enum truth is_in = either(is_named(cib, p, attr_of(n, "rsc")),
					  is_named(cib, p, attr_of(n, "with-rsc")));

		FOR_EACH_CHILD (set, n, "resource_set") {
			is_odd |= cib_score(attr_of(set, "score")) < 0;
			is_in = either(is_in, is_in_set(cib, p, set));
		}
		if (is_odd && is_in != NO)
			return true;
	}
	return false;
}

static bool is_property(const struct cib *cib, const char *name, const char *dflt)
{
	const char *value = cib_property(cib, name);

	return value == NULL || strcasecmp(value, dflt) == 0;
}

bool cib_lets_run(const struct cib *cib, size_t i, const struct cib_node *node)
{
	const char *standby = cib_node_value(node, "standby");
	bool *open, is;

	if (node->name == NULL || !cib_node_is_online(node) || cib_is_true(standby, false) ||
	    !is_property(cib, "placement-strategy", "default") ||
	    !is_property(cib, "node-health-strategy", "none"))
		return false;
	open = calloc(cib->n_primitives, sizeof(bool));
	for (size_t k = 0; k < cib->n_primitives && open != NULL; k++) {
		const struct cib_primitive *p = &cib->primitives[k];
		struct cib_history h = cib_history(node, p);

		open[k] = may_run(cib, p, node->name) != YES || has_odd_colocation(cib, p) ||
			  (k == i ? !h.is_probed || h.is_unfit : h.has_failed);
	}
	is = open != NULL && depends_on(cib, i, CIB_WITH, open) == NO &&
	     depends_on(cib, i, CIB_NEEDS, open) == NO;
	free(open);
	return is;
}
