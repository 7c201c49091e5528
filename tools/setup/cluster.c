/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cluster.c: what Pacemaker has already: its nodes, fencing, and file servers */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include <unistd.h>
#include "daemon/cib/cib_fetch.h"

const struct cib_primitive *cluster_smbd(const struct cib *cib)
{
	for (size_t i = 0; i < cib->n_primitives; i++)
		if (cib_is_smbd(&cib->primitives[i]))
			return &cib->primitives[i];
	return NULL;
}

bool cluster_node_is_ready(const struct cib_node *node)
{
	return cib_node_presence(node) == CIB_NODE_ONLINE &&
	       !cib_is_true(cib_node_value(node, "standby"), false) &&
	       !cib_is_true(cib_node_value(node, "maintenance"), false);
}

int cluster_read(struct setup *s)
{
	char error[CIB_TEXT_SIZE];

	/* The other programs would work on that file, and the nodes be changed all the same */
	if (cib_file_named() != NULL || getenv("CIB_shadow") != NULL)
		return tool_fail(s->t, TOOL_EXIT_FAILED,
				 "setup needs the running cluster; unset CIB_file and CIB_shadow");
	if (geteuid() != 0)
		return tool_fail(s->t, TOOL_EXIT_NOT_PERMITTED, "setup must be run by root");
	if (cib_fetch(&s->cib, error, sizeof(error)) != 0)
		return tool_fail(s->t, TOOL_EXIT_FAILED,
				 "%s; setup needs a running Pacemaker cluster (install.md, \"A new "
				 "cluster\")",
				 error);
	s->node = command_output(WORDS("crm_node", "--name"));
	if (s->node == NULL)
		return tool_fail(s->t, TOOL_EXIT_FAILED,
				 "crm_node --name has failed; wait until Pacemaker has started");
	s->stage = cib_cotdb(s->cib) == NULL	  ? SETUP_NEW
		   : pacemaker_holds_smbd(s->cib) ? SETUP_HELD
						  : SETUP_DONE;
	return 0;
}

static void server_look(struct setup *s, const struct cib_node *node)
{
	if (!cluster_node_is_ready(node))
		setup_lack(
		    s,
		    "%s is offline, on standby or in maintenance; bring it online, or name it "
		    "with --voter if it should never serve",
		    node->name);
	if (cib_has_fencing_device(s->cib) && !cib_may_fence(s->cib, node->name))
		setup_lack(s,
			   "no fencing device covers %s; add it to one (configure.md, \"Fencing\")",
			   node->name);
}

static void nodes_look(struct setup *s)
{
	const struct cib_primitive *mount = s->storage.resource, *cotdb = cib_cotdb(s->cib);

	for (size_t i = 0; i < s->voters.n; i++)
		if (cib_node_named(s->cib, s->voters.text[i]) == NULL)
			setup_lack(s, "--voter %s: the cluster has no such node",
				   s->voters.text[i]);
	for (size_t i = 0; i < s->cib->n_nodes; i++) {
		const struct cib_node *node = &s->cib->nodes[i];

		if (node->is_remote || node->name == NULL || texts_have(&s->voters, node->name))
			continue;
		/* Not for a single mount: a ban may be what a move has left */
		if ((mount != NULL && !s->storage.is_single &&
		     cib_keeps_off(s->cib, (size_t)(mount - s->cib->primitives), node->name)) ||
		    (cotdb != NULL && cib_keeps_cotdb_off(s->cib, node->name))) {
			texts_add(&s->voters, "%s", node->name);
			continue;
		}
		texts_add(&s->servers, "%s", node->name);
		if (s->stage == SETUP_NEW)
			server_look(s, node);
	}
	if (!texts_have(&s->servers, s->node))
		setup_lack(s, "%s will not serve; run setup on a node that will", s->node);
}

static void properties_look(struct setup *s)
{
	if (!cib_is_fencing_enabled(s->cib))
		setup_lack(s,
			   "fencing is off; set stonith-enabled=true (configure.md, \"Fencing\")");
	if (!cib_has_fencing_device(s->cib))
		setup_lack(s,
			   "there is no fencing device; add one (install.md, \"A new cluster\")");
	if (cib_hands_off(s->cib, NULL, NULL) != CIB_MANAGED)
		setup_lack(s, "Pacemaker would not start anything; end its maintenance-mode");
	if (!cib_is_true(cib_property(s->cib, "symmetric-cluster"), true))
		setup_lack(s, "with symmetric-cluster=false, configure cotdb by hand (install.md, "
			      "\"First configuration\")");
}

void cluster_look(struct setup *s)
{
	const struct cib_primitive *smbd = cluster_smbd(s->cib);

	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		if (!cib_is_ctdbd(&s->cib->primitives[i]))
			continue;
		setup_lack(s, "the resource %s runs ctdbd; use cotdb migrate (migration.md)",
			   s->cib->primitives[i].id);
		return;
	}
	if (s->is_local)
		return;
	if (s->stage == SETUP_NEW && smbd != NULL)
		setup_lack(s, "the resource %s runs Samba already; stop and delete it first",
			   smbd->id);
	if (s->stage != SETUP_NEW && (smbd == NULL || !local_is_prepared()))
		setup_lack(s,
			   "cotdb is configured already, and not by setup; cotdb check says what "
			   "is missing");
	if (s->stage != SETUP_DONE)
		properties_look(s);
	nodes_look(s);
}
