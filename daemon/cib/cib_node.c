/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_node.c: what the CIB says about one node of the cluster: its state, and its attributes */
#include "config.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include "cib_private.h"

uint32_t cib_node_id(const struct cib_node *n)
{
	unsigned long nodeid = n->id != NULL && !n->is_remote ? strtoul(n->id, NULL, 10) : 0;

	return nodeid <= CIB_MAX_NODES ? (uint32_t)nodeid : 0;
}

static const xmlNode *child_with_id(const xmlNode *parent, const char *element, uint32_t nodeid)
{
	char id[16];

	(void)snprintf(id, sizeof(id), "%u", nodeid);
	FOR_EACH_CHILD (n, parent, element) {
		const char *is = attr_of(n, "id");

		if (is != NULL && strcmp(is, id) == 0)
			return n;
	}
	return NULL;
}

const xmlNode *cib_status(const struct cib *cib)
{
	return child_of(xmlDocGetRootElement(cib->doc), "status");
}

const xmlNode *cib_node_state(const struct cib *cib, uint32_t nodeid)
{
	return child_with_id(cib_status(cib), "node_state", nodeid);
}

/* Of several sets the one with the highest score counts, then the first. Those with a rule are left out: they come
 * and go with the time. */
static const char *sets_value(const xmlNode *parent, const char *name)
{
	const char *value = NULL;
	long best = LONG_MIN;

	FOR_EACH_CHILD (set, parent, "instance_attributes") {
		long score = cib_score(attr_of(set, "score"));

		if (child_of(set, "rule") != NULL || score <= best)
			continue;
		FOR_EACH_CHILD (pair, set, "nvpair") {
			const char *is = attr_of(pair, "name");

			if (is == NULL || strcmp(is, name) != 0)
				continue;
			value = attr_of(pair, "value");
			best = score;
		}
	}
	return value;
}

const char *cib_node_attribute(const struct cib *cib, uint32_t nodeid, const char *name)
{
	const xmlNode *nodes = child_of(cib_configuration(cib), "nodes");
	const char *transient =
	    sets_value(child_of(cib_node_state(cib, nodeid), "transient_attributes"), name);

	return transient != NULL ? transient
				 : sets_value(child_with_id(nodes, "node", nodeid), name);
}
