/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_read.c: a CIB as plain structs. Strings are lent from the tree, which struct cib owns. Where a
 * value comes from is cib_settings.c's business; whether a set under a rule counts, cib_rule.c's.
 */
#include "config.h"
#include "cib_private.h"

#include <errno.h>
#include <stdlib.h>
#include <strings.h>

/* outer: the clone or group that this primitive is in, as far as there is one */
struct outer {
	xmlNode *xml, *clone, *group;
	bool is_in_bundle;
};

static const char *attr_of_either(const xmlNode *own, const xmlNode *template, const char *name)
{
	const char *value = attr_of(own, name);

	return value != NULL || template == NULL ? value : attr_of(template, name);
}

/* Pacemaker copies a template with the resource that is made of it, and what a clone has in it */
static void look_in_copy(struct cib_reader *r, const xmlNode *template, const xmlNode *xml,
			 const struct outer *outer)
{
	r->copy[0] = template != NULL	    ? xml
		     : outer->clone == NULL ? NULL
		     : outer->group != NULL ? outer->group
					    : xml;
	r->copy[1] = template;
}

/* Its own ones, with those of its template, and behind them what it inherits of group and clone */
static int sets_inherit(struct cib_reader *r, struct cib_pair **pairs, size_t *n, size_t *n_own,
			xmlNode *const own[2], const struct outer *outer, const char *name)
{
	int error;

	look_in_copy(r, own[0], own[1], outer);
	error = cib_sets_add(r, pairs, n, own, 2, name);
	*n_own = *n;
	look_in_copy(r, NULL, outer->group, outer);
	if (error == 0)
		error = cib_sets_add(r, pairs, n, &outer->group, 1, name);
	r->copy[0] = NULL;
	return error != 0 ? error : cib_sets_add(r, pairs, n, &outer->clone, 1, name);
}

static int primitive_add(struct cib_reader *r, xmlNode *xml, const struct outer *outer)
{
	xmlNode *template = cib_find(r, "template", attr_of(xml, "template"));
	/* The later one counts first, as in Pacemaker's copy of the template */
	xmlNode *const own[2] = { template, xml };
	struct cib *cib = r->cib;
	struct cib_primitive *p;
	const char *role;
	size_t n_own;
	int error;

	p = list_grow((void **)&cib->primitives, &cib->n_primitives, sizeof(*p));
	if (p == NULL)
		return -ENOMEM;
	p->xml = outer->xml != NULL ? outer->xml : xml;
	p->id = attr_of(xml, "id");
	p->cls = attr_of_either(xml, template, "class");
	p->provider = attr_of_either(xml, template, "provider");
	p->type = attr_of_either(xml, template, "type");
	p->is_in_group = outer->group != NULL;
	p->group_id = outer->group != NULL ? attr_of(outer->group, "id") : NULL;
	p->is_in_bundle = outer->is_in_bundle;
	error = sets_inherit(r, &p->params, &p->n_params, &p->n_own_params, own, outer,
			     "instance_attributes");
	if (error == 0)
		error =
		    sets_inherit(r, &p->meta, &p->n_meta, &n_own, own, outer, "meta_attributes");
	if (error == 0 && outer->clone != NULL) {
		p->clone_id = attr_of(outer->clone, "id");
		p->is_in_master = is_element(outer->clone, "master");
		error = cib_sets_add(r, &p->clone_meta, &p->n_clone_meta, &outer->clone, 1,
				     "meta_attributes");
	}
	look_in_copy(r, template, xml, outer);
	if (error == 0)
		error = cib_ops_add(r, p, xml, template);
	role = cib_meta(cib, p, "target-role").text;
	p->is_stopped = role != NULL && strcasecmp(role, "Stopped") == 0;
	return error;
}

static int resources_add(struct cib_reader *r, const xmlNode *parent, const struct outer *outer)
{
	int error = 0;

	for (xmlNode *n = child_of(parent, NULL); n != NULL && error == 0;
	     n = next_of(n->next, NULL)) {
		struct outer inner = *outer;

		if (inner.xml == NULL)
			inner.xml = n;
		if (is_element(n, "primitive")) {
			error = primitive_add(r, n, outer);
			continue;
		}
		if (is_element(n, "clone") || is_element(n, "master"))
			inner.clone = n;
		else if (is_element(n, "group"))
			inner.group = n;
		else if (is_element(n, "bundle"))
			inner.is_in_bundle = true;
		else
			continue;
		error = resources_add(r, n, &inner);
	}
	return error;
}

static xmlNode *state_of(const xmlNode *status, const char *id)
{
	FOR_EACH_CHILD (state, id != NULL ? status : NULL, "node_state") {
		const char *is = attr_of(state, "id");

		if (is != NULL && strcmp(is, id) == 0)
			return state;
	}
	return NULL;
}

static int node_add(struct cib_reader *r, xmlNode *xml, const xmlNode *status)
{
	struct cib_node *node = list_grow((void **)&r->cib->nodes, &r->cib->n_nodes, sizeof(*node));
	const char *type = attr_of(xml, "type");
	xmlNode *transient;
	int error;

	if (node == NULL)
		return -ENOMEM;
	node->id = attr_of(xml, "id");
	node->name = attr_of(xml, "uname");
	node->is_remote = type != NULL && strcmp(type, "remote") == 0;
	node->state = state_of(status, node->id);
	transient = child_of(node->state, "transient_attributes");
	error =
	    cib_sets_add(r, &node->permanent, &node->n_permanent, &xml, 1, "instance_attributes");
	if (error == 0)
		error = cib_sets_add(r, &node->transient, &node->n_transient, &transient, 1,
				     "instance_attributes");
	return error;
}

int cib_fill(struct cib *cib)
{
	xmlNode *root = xmlDocGetRootElement(cib->doc);
	struct cib_reader r = { .cib = cib };
	const struct outer none = { .xml = NULL };
	xmlNode *configuration, *part;
	int error = 0;

	if (root == NULL)
		return -EBADMSG;
	configuration = is_element(root, "configuration") ? root
			: is_element(root, "cib")	  ? child_of(root, "configuration")
							  : NULL;
	if (configuration == NULL)
		return -EBADMSG;
	FOR_EACH_CHILD (n, child_of(configuration, "nodes"), "node")
		if (error == 0)
			error = node_add(&r, n, child_of(root, "status"));
	part = child_of(configuration, "crm_config");
	if (error == 0)
		error = cib_sets_add(&r, &cib->properties, &cib->n_properties, &part, 1,
				     "cluster_property_set");
	r.are_sets_within = cib_is_pacemaker(cib, 3, 0, 0);
	r.are_pairs_within = r.are_sets_within && !cib_is_pacemaker(cib, 3, 0, 2);
	part = child_of(configuration, "op_defaults");
	if (error == 0)
		error = cib_sets_add(&r, &cib->op_defaults, &cib->n_op_defaults, &part, 1,
				     "meta_attributes");
	part = child_of(configuration, "rsc_defaults");
	if (error == 0)
		error = cib_sets_add(&r, &cib->rsc_defaults, &cib->n_rsc_defaults, &part, 1,
				     "meta_attributes");
	part = child_of(configuration, "resources");
	if (error == 0)
		error = resources_add(&r, part, &none);
	xmlHashFree(r.ids, NULL);
	return error;
}

void cib_free(struct cib *cib)
{
	if (cib == NULL)
		return;
	for (size_t i = 0; i < cib->n_primitives; i++) {
		for (size_t k = 0; k < cib->primitives[i].n_ops; k++)
			free(cib->primitives[i].ops[k].meta);
		free(cib->primitives[i].params);
		free(cib->primitives[i].meta);
		free(cib->primitives[i].clone_meta);
		free(cib->primitives[i].ops);
	}
	for (size_t i = 0; i < cib->n_nodes; i++) {
		free(cib->nodes[i].permanent);
		free(cib->nodes[i].transient);
	}
	free(cib->primitives);
	free(cib->nodes);
	free(cib->properties);
	free(cib->op_defaults);
	free(cib->rsc_defaults);
	xmlFreeDoc(cib->doc);
	free(cib);
}
