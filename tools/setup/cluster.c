/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cluster.c: what Pacemaker has already: its nodes, fencing, and file servers */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include <strings.h>
#include <unistd.h>
#include "lib/cib/cib_corosync.h"
#include "lib/cib/cib_fetch.h"
#include "lib/cib/cib_xml.h"

bool cluster_node_is_ready(const struct cib_node *node)
{
	return node != NULL && cib_node_presence(node) == CIB_NODE_ONLINE &&
	       !cib_is_true(cib_node_value(node, "standby"), false) &&
	       !cib_is_true(cib_node_value(node, "maintenance"), false);
}

bool cluster_has_active_cotdb(void)
{
	char *status = command_output(WORDS("cotdb", "status"));
	bool is_active = status != NULL;

	free(status);
	return is_active;
}

bool cluster_has_database(const char *name)
{
	char *text = command_output(WORDS("cotdb", "status", "--json"));
	json *status = text != NULL ? json_tokener_parse(text) : NULL;
	bool has_it = field(status, "databases") == NULL;

	FOR_EACH_IN (database, field(status, "databases"))
		has_it |= is_same(field_text(database, "name", NULL), name);
	json_object_put(status);
	free(text);
	return has_it;
}

int cluster_read(struct setup *s)
{
	char error[WHY_SIZE];

	/* The other programs would work on that file, and the nodes be changed all the same */
	if (cib_file_named() != NULL || getenv("CIB_shadow") != NULL)
		return tool_fail(s->t, TOOL_EXIT_FAILED,
				 "setup needs the running cluster; unset CIB_file and CIB_shadow");
	if (geteuid() != 0)
		return tool_fail(s->t, TOOL_EXIT_NOT_PERMITTED, "setup must be run by root");
	s->operation = (struct operation){ .t = s->t,
					   .answer_ms = command_query_ms(),
					   .patch_ms = command_change_ms() };
	if (!pacemaker_read(&s->operation, &s->cib, error))
		return tool_fail(s->t, TOOL_EXIT_FAILED,
				 "%s; setup needs a running Pacemaker cluster (install.md, "
				 "\"A new cluster\")",
				 error);
	s->node = command_output(WORDS("crm_node", "--name"));
	if (s->node == NULL)
		return tool_fail(s->t, TOOL_EXIT_FAILED,
				 "crm_node --name has failed; wait until Pacemaker has started");
	owned_find(s->cib, &s->owned);
	s->stage = s->owned.cotdb == NULL && !s->owned.has_marks ? SETUP_NEW
		   : pacemaker_holds_new_smbd(s->cib)		 ? SETUP_HELD
								 : SETUP_DONE;
	s->is_cotdb_active = s->stage != SETUP_NEW && !s->is_local && cluster_has_active_cotdb();
	return 0;
}

static void server_check(struct setup *s, const struct cib_node *node)
{
	if (s->stage == SETUP_NEW && !cluster_node_is_ready(node))
		setup_refuse(
		    s,
		    "%s is offline, on standby or in maintenance; bring it online, or name it "
		    "with --voter if it should never serve",
		    node->name);
	if (cib_has_fencing_device(s->cib) && !cib_may_fence(s->cib, node->name))
		texts_add(s->stage == SETUP_NEW ? &s->refusals : &s->notes,
			  "no working fencing device covers %s; add it to one, or correct its "
			  "device and clean that up (configure.md, \"Fencing\")",
			  node->name);
}

/* Whether a ban in the form that setup gives it names the node. One that the admin has made may be meant to end. */
static bool has_voter_ban(const struct setup *s, const char *node)
{
	FOR_EACH_CHILD (n, child_of(cib_configuration(s->cib), "constraints"), "rsc_location") {
		const xmlNode *expression = child_of(child_of(n, "rule"), "expression");
		const char *pattern = attr_of(n, "rsc-pattern"), *value;

		if (pattern == NULL || expression == NULL ||
		    !is_same(attr_of(n, "resource-discovery"), "never") ||
		    cib_score(attr_of(child_of(n, "rule"), "score")) != cib_score("-INFINITY") ||
		    !is_same(attr_of(expression, "attribute"), "#uname") ||
		    !is_same(attr_of(expression, "operation"), "eq"))
			continue;
		value = attr_of(expression, "value");
		if (value != NULL && strcasecmp(value, node) == 0 &&
		    cib_pattern_matches(pattern, s->owned.cotdb != NULL
						     ? attr_of(s->owned.cotdb->xml, "id")
						     : LAYOUT_COTDB_CLONE))
			return true;
	}
	return false;
}

/* Not for a single mount: a ban may be what a move has left */
static bool lacks_mount(const struct setup *s, const char *node)
{
	const struct cib_primitive *mount = s->base.resource;

	return mount != NULL && !s->base.is_single &&
	       cib_keeps_off(s->cib, (size_t)(mount - s->cib->primitives), node);
}

/* Pacemaker ignores the case of a node's name; from here on the CIB's spelling is used */
static void voters_resolve(struct setup *s)
{
	struct texts given = s->voters;

	s->voters = (struct texts){ .n = 0 };
	for (size_t i = 0; i < given.n; i++) {
		const struct cib_node *node = cib_node_named(s->cib, given.text[i]);

		if (node == NULL)
			setup_refuse(s, "--voter %s: the cluster has no such node", given.text[i]);
		else
			texts_add_once(&s->voters, node->name);
	}
	texts_free(&given);
}

static void nodes_check(struct setup *s)
{
	voters_resolve(s);
	for (size_t i = 0; i < s->cib->n_nodes; i++) {
		const struct cib_node *node = &s->cib->nodes[i];

		if (node->is_remote || node->name == NULL || texts_have(&s->voters, node->name))
			continue;
		if (has_voter_ban(s, node->name) ||
		    (s->owned.cotdb == NULL && lacks_mount(s, node->name))) {
			texts_add(&s->voters, "%s", node->name);
		} else if (s->owned.cotdb != NULL && cib_keeps_cotdb_off(s->cib, node->name)) {
			texts_add(&s->kept, "Pacemaker: the constraints that keep cotdb off %s",
				  node->name);
		} else {
			texts_add(&s->servers, "%s", node->name);
			server_check(s, node);
		}
	}
	if (!texts_have(&s->servers, s->node))
		setup_refuse(s, "%s will not serve; run setup on a node that will", s->node);
}

static bool is_two_node(void)
{
	struct cib_corosync corosync;
	const bool is_set = cib_corosync_read(&corosync) == 0 && corosync.is_two_node;

	cib_corosync_free(&corosync);
	return is_set;
}

void cluster_properties_check(struct setup *s)
{
	const struct cib_fencing_option enabled = cib_fencing_option(s->cib, "enabled");
	const struct cib_primitive *stopped = cib_fencing_device(s->cib, true);

	if (!cib_is_fencing_enabled(s->cib))
		setup_refuse(s, "fencing is off; set %s=true (configure.md, \"Fencing\")",
			     enabled.name);
	if (!cib_has_fencing_device(s->cib) && stopped != NULL)
		setup_refuse(s, "the fencing device %s is stopped; start it", stopped->id);
	else if (!cib_has_fencing_device(s->cib))
		setup_refuse(
		    s, "there is no fencing device; add one, or let SBD use the nodes' watchdogs "
		       "(fencing.md, \"Choose the fencing\")");
	if (cib_has_watchdog_fencing(s->cib) && is_two_node())
		setup_refuse(s, "fencing by watchdog needs a third node or a quorum device "
				"(fencing.md, \"Without a fencing device\")");
	if (cib_hands_off(s->cib, NULL, NULL) != CIB_MANAGED)
		setup_refuse(s, "Pacemaker would not start anything; end its maintenance-mode");
	if (!cib_is_true(cib_property(s->cib, "symmetric-cluster"), true))
		setup_refuse(s,
			     "with symmetric-cluster=false, configure cotdb by hand (by-hand.md)");
}

/* The registry can be read only through this node's cotdb */
static void cotdb_check(struct setup *s)
{
	const struct cib_primitive *cotdb = s->owned.cotdb;

	if (s->is_cotdb_active)
		return;
	if (cotdb != NULL && cotdb->is_stopped)
		setup_refuse(s, "cotdb is stopped; start it with " FIX_START "%s",
			     attr_of(cotdb->xml, "id"));
	else if (!cluster_node_is_ready(cib_node_named(s->cib, s->node)))
		setup_refuse(s,
			     "%s is on standby or in maintenance; run setup on a node in service",
			     s->node);
}

void cluster_check(struct setup *s)
{
	const struct cib_primitive *smbd = s->owned.smbd;

	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		if (!cib_is_ctdbd(&s->cib->primitives[i]))
			continue;
		setup_refuse(s, "the resource %s runs ctdbd; use cotdb migrate (migration.md)",
			     s->cib->primitives[i].id);
		return;
	}
	if (s->is_local)
		return;
	if (smbd != NULL && (s->stage == SETUP_NEW || !is_same(smbd->provider, "cotdb")))
		setup_refuse(s, "the resource %s runs Samba already; stop and delete it first",
			     smbd->id);
	else if (s->stage != SETUP_NEW && !s->owned.is_by_setup)
		setup_refuse(s,
			     "cotdb is configured already, and not by setup; cotdb check says what "
			     "is missing. If %s is new in a cluster that setup has made, run cotdb "
			     "setup --local here first",
			     s->node);
	if (s->stage == SETUP_NEW)
		cluster_properties_check(s);
	else
		cotdb_check(s);
	nodes_check(s);
}
