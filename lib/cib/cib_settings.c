/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_settings.c: where a setting comes from. Pacemaker's order, as its scheduler unpacks it
 * (get_meta_attributes(), get_rsc_attributes(), unpack_template(), pcmk__unpack_action_meta()):
 *
 *   several sets      the one with the higher score counts, of equals the later one; of the
 *                     cluster's options the set cib-bootstrap-options first of all
 *   id-ref            of a set, of an nvpair, of <operations>: the element of that name and id
 *                     takes its place. From Pacemaker 3 on a set's is looked for in the scheduler's copy of
 *                     the resource alone, where it makes one: of what a clone has in it, and of a template
 *                     with the resource; so is an nvpair's before 3.0.2
 *   template=         its sets stand before the resource's own, which are therefore later; its
 *                     operations count where the resource has none of that name and role, and not
 *                     at all where the resource's operations are a reference
 *   meta attributes   the resource's, its group's, its clone's, rsc_defaults
 *   parameters        the resource's, its group's, its clone's
 *   operations        attributes of <op>, its meta_attributes, op_defaults
 *   a value #default  is none
 */
#include "config.h"
#include "cib_private.h"

#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#define BOOTSTRAP_SET "cib-bootstrap-options"
#define MAX_SETTINGS  1000000U

const char *attr_of(const xmlNode *n, const char *name)
{
	for (const xmlAttr *a = n->properties; a != NULL; a = a->next) {
		if (strcmp((const char *)a->name, name) != 0)
			continue;
		if (a->children == NULL)
			return "";
		if (a->children->next == NULL && a->children->type == XML_TEXT_NODE &&
		    a->children->content != NULL)
			return (const char *)a->children->content;
		return NULL;
	}
	return NULL;
}

void *list_grow(void **list, size_t *n, size_t size)
{
	char *grown = *list;

	/* The list is full when its length is a power of two, and then doubles */
	if ((*n & (*n - 1)) == 0)
		grown = reallocarray(*list, *n > 0 ? *n * 2 : 1, size);
	if (grown == NULL)
		return NULL;
	*list = grown;
	memset(grown + *n * size, 0, size);
	return grown + (*n)++ * size;
}

/* ---- references ---- */

static xmlNode *next_in_tree(xmlNode *n)
{
	if (n->type == XML_ELEMENT_NODE && n->children != NULL)
		return n->children;
	while (n != NULL && n->next == NULL)
		n = n->parent;
	return n != NULL ? n->next : NULL;
}

xmlNode *cib_find(struct cib_reader *r, const char *name, const char *id)
{
	if (id == NULL)
		return NULL;
	if (r->ids == NULL) {
		r->ids = xmlHashCreate(1024);
		for (xmlNode *e = xmlDocGetRootElement(r->cib->doc); e != NULL && r->ids != NULL;
		     e = next_in_tree(e)) {
			const char *own = e->type == XML_ELEMENT_NODE ? attr_of(e, "id") : NULL;

			/* Of several elements with one id, the first wins */
			if (own != NULL)
				(void)xmlHashAddEntry2(r->ids, (const xmlChar *)own, e->name, e);
		}
	}
	return r->ids != NULL ? xmlHashLookup2(r->ids, (const xmlChar *)id, (const xmlChar *)name)
			      : NULL;
}

xmlNode *cib_resolve(struct cib_reader *r, xmlNode *n)
{
	const char *ref = n != NULL ? attr_of(n, "id-ref") : NULL;

	return ref == NULL ? n : cib_find(r, (const char *)n->name, ref);
}

/* A resource's operation overrides its template's if name and role are the same. No role means Started. */
static bool is_same_op(const xmlNode *a, const xmlNode *b)
{
	const char *role[2] = { attr_of(a, "role"), attr_of(b, "role") };
	const char *name[2] = { attr_of(a, "name"), attr_of(b, "name") };

	for (size_t i = 0; i < 2; i++) {
		if (name[i] == NULL)
			return false;
		if (role[i] == NULL || strcasecmp(role[i], "Started") == 0 ||
		    strcasecmp(role[i], "Unpromoted") == 0 || strcasecmp(role[i], "Slave") == 0)
			role[i] = "";
	}
	return strcmp(name[0], name[1]) == 0 && strcasecmp(role[0], role[1]) == 0;
}

/* Whether the resource overrides this operation of its template */
static bool has_own_op(struct cib_reader *r, const xmlNode *resource, const xmlNode *op)
{
	const xmlNode *own = child_of(child_of(resource, "operations"), "op");

	while (own != NULL && !is_same_op(own, op) && r->n_settings++ < MAX_SETTINGS)
		own = next_of(own->next, "op");
	return own != NULL;
}

/* As cib_resolve(), but only within the copy of the resource. That excludes a template's operation that is
 * overridden. */
static xmlNode *resolve(struct cib_reader *r, xmlNode *n, bool is_within)
{
	xmlNode *found = cib_resolve(r, n);

	if (found == n || !is_within || r->copy[0] == NULL)
		return found;
	for (const xmlNode *e = found, *op = NULL; e != NULL; e = e->parent) {
		if (e == r->copy[0])
			return found;
		if (e == r->copy[1])
			return op != NULL && has_own_op(r, r->copy[0], op) ? NULL : found;
		if (is_element(e, "op"))
			op = e;
	}
	return NULL;
}

/* ---- sets of name and value ---- */

struct ranked {
	xmlNode *set;
	long score;
	size_t position;
};

static int compare_sets(const void *a, const void *b)
{
	const struct ranked *x = a, *y = b;

	if (x->score != y->score)
		return x->score > y->score ? -1 : 1;
	return x->position > y->position ? -1 : x->position < y->position;
}

static int pairs_add(struct cib_reader *r, struct cib_pair **pairs, size_t *n, const xmlNode *set)
{
	bool has_rule = child_of(set, "rule") != NULL;

	FOR_EACH_CHILD (v, set, "nvpair") {
		const xmlNode *real = resolve(r, v, r->are_pairs_within);
		const char *name = attr_of(v, "name"), *value;
		struct cib_pair *pair;

		if (real == NULL)
			continue;
		if (name == NULL)
			name = attr_of(real, "name");
		value = attr_of(real, "value");
		if (name == NULL || (value != NULL && strcasecmp(value, "#default") == 0))
			continue;
		if (r->n_settings++ >= MAX_SETTINGS)
			return -E2BIG;
		pair = list_grow((void **)pairs, n, sizeof(**pairs));
		if (pair == NULL)
			return -ENOMEM;
		pair->name = name;
		pair->value = value;
		pair->ruled = has_rule ? set : NULL;
	}
	return 0;
}

int cib_sets_add(struct cib_reader *r, struct cib_pair **pairs, size_t *n, xmlNode *const parents[],
		 size_t n_parents, const char *name)
{
	struct ranked *sets = NULL;
	size_t n_sets = 0;
	int error = 0;

	for (size_t i = 0; i < n_parents; i++) {
		FOR_EACH_CHILD (s, parents[i], name) {
			xmlNode *set = resolve(r, s, r->are_sets_within);
			struct ranked *ranked;
			const char *id;

			if (set == NULL)
				continue;
			if (r->n_settings++ >= MAX_SETTINGS) {
				error = -E2BIG;
				goto out;
			}
			ranked = list_grow((void **)&sets, &n_sets, sizeof(*sets));
			if (ranked == NULL) {
				error = -ENOMEM;
				goto out;
			}
			id = attr_of(set, "id");
			ranked->set = set;
			ranked->position = n_sets;
			ranked->score = id != NULL && strcmp(id, BOOTSTRAP_SET) == 0
					    ? 1000001
					    : cib_score(attr_of(set, "score"));
		}
	}
	if (n_sets > 0)
		qsort(sets, n_sets, sizeof(*sets), compare_sets);
	for (size_t i = 0; i < n_sets && error == 0; i++)
		error = pairs_add(r, pairs, n, sets[i].set);
out:
	free(sets);
	return error;
}

/* ---- operations ---- */

static int op_add(struct cib_reader *r, struct cib_primitive *p, xmlNode *o)
{
	struct cib_op *op = list_grow((void **)&p->ops, &p->n_ops, sizeof(*op));

	if (op == NULL)
		return -ENOMEM;
	if (r->n_settings++ >= MAX_SETTINGS)
		return -E2BIG;
	op->name = attr_of(o, "name");
	op->interval = attr_of(o, "interval");
	op->role = attr_of(o, "role");
	op->timeout = attr_of(o, "timeout");
	op->on_fail = attr_of(o, "on-fail");
	op->is_enabled = cib_is_true(attr_of(o, "enabled"), true);
	op->xml = o;
	return cib_sets_add(r, &op->meta, &op->n_meta, &o, 1, "meta_attributes");
}

int cib_ops_add(struct cib_reader *r, struct cib_primitive *p, xmlNode *own, xmlNode *template)
{
	xmlNode *mine = child_of(own, "operations"), *theirs = child_of(template, "operations");
	xmlNode *first = cib_resolve(r, mine != NULL ? mine : theirs);
	bool is_merged = mine != NULL && theirs != NULL && first == mine;
	int error = 0;

	if (first != mine && first != theirs)
		r->copy[0] = r->copy[1] = NULL; /* the copy has only the reference */
	for (xmlNode *o = child_of(first, "op"); o != NULL && error == 0;
	     o = next_of(o->next, "op"))
		error = op_add(r, p, o);
	for (xmlNode *o = is_merged ? child_of(theirs, "op") : NULL; o != NULL && error == 0;
	     o = next_of(o->next, "op")) {
		if (!has_own_op(r, own, o))
			error = op_add(r, p, o);
		else if (r->n_settings >= MAX_SETTINGS)
			error = -E2BIG;
	}
	return error;
}
