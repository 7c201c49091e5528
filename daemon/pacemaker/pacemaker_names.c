/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pacemaker_names.c: the names of nodes (node_names.h), from the CIB, corosync's nodelist and what
 * other daemons have said of themselves; the engine is sent each name, and the nodes on which cotdb never runs.
 */
#include "config.h"
#include "pacemaker.h"

#include <stdlib.h>
#include <string.h>
#include "daemon/common/log.h"

static void name_send(struct pacemaker *p, uint32_t nodeid, const char *name)
{
	struct writer w = pacemaker_begin(p, IPC_NODE_NAME);

	writer_u32(&w, nodeid);
	writer_text(&w, name);
	pacemaker_send(&w);
}

static void names_save(struct pacemaker *p)
{
	const char *dir = p->options.text[OPTION_state_dir];
	int error = node_names_write(&p->names, dir);

	if (error != 0)
		log_warning("cannot save the node names: %s; after a restart, offline nodes may be "
			    "shown without one | dir=%s",
			    strerror(-error), dir);
}

void names_open(struct pacemaker *p)
{
	const char *dir = p->options.text[OPTION_state_dir];
	int error = node_names_read(&p->names, dir);

	if (error != 0)
		log_warning("cannot read the saved node names, so offline nodes may have none: "
			    "%s/names: %s",
			    dir, strerror(-error));
	for (uint32_t i = 0; i < CIB_MAX_NODES; i++)
		if (p->names.name[i] != NULL)
			name_send(p, i + 1, p->names.name[i]);
}

static bool learn(struct pacemaker *p, uint32_t nodeid, const char *name)
{
	if (!node_names_learn(&p->names, nodeid, name))
		return false;
	name_send(p, nodeid, name);
	return true;
}

void names_learn(struct pacemaker *p, uint32_t nodeid, const char *name)
{
	/* Pacemaker's name takes precedence */
	if (node_names_in_cib(p->topology.cib, nodeid) == NULL && learn(p, nodeid, name))
		names_save(p);
}

void names_learn_cib(struct pacemaker *p)
{
	const struct cib *cib = p->topology.cib;
	bool is_new = false;

	for (size_t i = 0; i < cib->n_nodes; i++) {
		const struct cib_node *n = &cib->nodes[i];

		if (!n->is_remote && n->id != NULL && n->name != NULL)
			is_new |= learn(p, (uint32_t)strtoul(n->id, NULL, 10), n->name);
	}
	if (is_new)
		names_save(p);
}

void names_tell_places(struct pacemaker *p)
{
	const struct cib *cib = p->topology.cib;

	for (size_t i = 0; i < cib->n_nodes; i++) {
		const struct cib_node *n = &cib->nodes[i];
		uint32_t nodeid = cib_node_id(n);
		bool is_off;
		struct writer w;

		if (n->name == NULL || nodeid == 0)
			continue;
		is_off = cib_keeps_cotdb_off(cib, n->name);
		if (p->is_kept_off[nodeid - 1] == is_off)
			continue;
		p->is_kept_off[nodeid - 1] = is_off;
		w = pacemaker_begin(p, IPC_NODE_KEPT_OFF);
		writer_u32(&w, nodeid);
		writer_u32(&w, is_off);
		pacemaker_send(&w);
	}
}

const char *names_find(const struct pacemaker *p, uint32_t nodeid)
{
	return node_names_find(&p->names, nodeid, p->topology.cib, &p->topology.corosync);
}
