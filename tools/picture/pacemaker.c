/* SPDX-License-Identifier: GPL-3.0-or-later */
/* pacemaker.c: what is meant to run on each node by the CIB, and what does. tools/check/survey.c describes the JSON. */
#include "config.h"
#include "pacemaker.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include "lib/cib/cib_followers.h"
#include "lib/cib/cib_xml.h"
#include "lib/exit_reason.h"
#include "lib/veto.h"
#include "tools/layout/layout.h"
#include "tools/common/text_list.h"

#define SETUP_COMMAND	 "cotdb setup"
#define SETUP_HOLD	 "cotdb-setup" /* a meta attribute of an smbd that setup has yet to start */
#define SETUP_UNFINISHED "cotdb-setup-unfinished" /* a cluster property: the command, or "true" */

static void stopped_add(json *to, const struct cib_history *h)
{
	int64_t now_s = time(NULL);

	if (!h->is_started && h->changed_s > 0 && h->changed_s <= now_s)
		add_number(to, "stopped_ms", (uint64_t)(now_s - h->changed_s) * 1000);
}

static bool runs_winbindd(const struct cib_primitive *p)
{
	return cib_is_winbindd(p) ||
	       (cib_is_smbd(p) && cib_is_true(cib_param(p, "winbindd").text, false));
}

/* A resource that has all its instances on other nodes need not run on this one */
static bool is_meant_for(const struct cib *cib, const struct cib_node *node,
			 const struct cib_primitive *p)
{
	size_t elsewhere = 0;

	for (size_t i = 0; i < cib->n_nodes; i++)
		elsewhere += &cib->nodes[i] != node && cib_history(&cib->nodes[i], p).is_started;
	return elsewhere < (p->clone_id != NULL ? cib_clone_max(cib, p) : 1) &&
	       !cib_keeps_off(cib, (size_t)(p - cib->primitives), node->name);
}

/* Of several such resources, one that runs there is preferred */
static json *service_json(const struct cib *cib, const struct cib_node *node,
			  bool (*is_it)(const struct cib_primitive *p))
{
	struct cib_history history = { .is_started = false };
	bool is_found = false;
	json *to;

	for (size_t i = 0; i < cib->n_primitives && !history.is_started; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (is_it(p) && (cib_history(node, p).is_started || is_meant_for(cib, node, p))) {
			history = cib_history(node, p);
			is_found = true;
		}
	}
	if (!is_found)
		return NULL;
	to = json_object_new_object();
	add_bool(to, "is_started", history.is_started);
	if (history.degraded != NULL)
		add_text(to, "degraded", history.degraded);
	stopped_add(to, &history);
	return to;
}

/* A start of cotdb may have come too early, and so may a start of smbd that has waited for cotdb. Both are repeated. */
static bool has_failed_for_good(const struct cib_primitive *p, const struct cib_history *h)
{
	return h->has_failed && !cib_is_cotdb(p) &&
	       (h->failure == NULL ||
		strncmp(h->failure, EXIT_REASON_WAITING, strlen(EXIT_REASON_WAITING)) != 0);
}

/* The first service that should run there and does not. A failure also counts on a passive node, which cannot take
 * over while it lasts. */
static json *missing_json(const struct cib *cib, const struct cib_node *node)
{
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		struct cib_history h;
		json *to;

		if (!is_service(p) || p->is_stopped)
			continue;
		h = cib_history(node, p);
		if (h.is_started || (h.has_failed ? cib_keeps_off(cib, i, node->name)
						  : !is_meant_for(cib, node, p)))
			continue;
		to = json_object_new_object();
		add_text(to, "resource", p->id);
		add_bool(to, "has_failed", has_failed_for_good(p, &h));
		return to;
	}
	return NULL;
}

static void mounts_add(json *list, const struct cib *cib, const struct cib_node *node)
{
	for (const struct cib_primitive *p = cib->primitives;
	     p < cib->primitives + cib->n_primitives; p++) {
		json *to;

		if (p->type == NULL || strcmp(p->type, "Filesystem") != 0)
			continue;
		to = json_object_new_object();
		add_text(to, "directory", cib_param(p, "directory").text);
		add_bool(to, "is_meant", is_meant_for(cib, node, p));
		json_object_array_add(list, to);
	}
}

/* Until a node has joined, its CIB is its own, which may be empty or old. The status is not saved with it, and the DC
 * synchronises the CIBs before it makes a node a member (do_dc_join_finalize() in pacemaker-controld). */
static bool has_joined(const struct cib *cib)
{
	for (size_t i = 0; i < cib->n_nodes; i++) {
		const char *join =
		    cib->nodes[i].state != NULL ? attr_of(cib->nodes[i].state, "join") : NULL;

		if (join != NULL && strcmp(join, "member") == 0)
			return true;
	}
	return false;
}

/* A node that has not appeared since the cluster started is unclean, and Pacemaker starts nothing until it is fenced
 * (handle_startup_fencing() of its scheduler). A veto may mean that it is not going to be. */
static enum cib_presence presence_of(const struct cib *cib, const struct cib_node *node)
{
	uint16_t vetoes;

	if (node->state != NULL || !has_joined(cib))
		return cib_node_presence(node);
	vetoes = cib_cluster_vetoes(cib) | cib_node_vetoes(cib, cib_node_id(node));
	return veto_find(vetoes, false) == NULL ? CIB_NODE_LOST : CIB_NODE_OFFLINE;
}

/* A lost node may have its attributes until it is fenced. Pacemaker's rules ignore the case of a value. */
bool node_stays_empty(const struct cib_node *node)
{
	const char *value = cib_pair_value(node->transient, node->n_transient, LAYOUT_EMPTIED);

	return value != NULL && strcasecmp(value, "true") == 0 &&
	       cib_node_presence(node) == CIB_NODE_ONLINE;
}

static json *node_json(const struct cib *cib, const struct cib_node *node)
{
	static const char *const states[] = { [CIB_NODE_ONLINE] = "online",
					      [CIB_NODE_LOST] = "lost",
					      [CIB_NODE_FENCED] = "fenced",
					      [CIB_NODE_OFFLINE] = "offline" };
	json *to = json_object_new_object();
	struct cib_standby standby;

	cib_standby(cib, cib_node_id(node), time(NULL), &standby);
	add_number(to, "pnn", cib_node_id(node) - 1);
	add_text(to, "name", node->name);
	add_text(to, "state", states[presence_of(cib, node)]);
	add_bool(to, "is_voter", cib_keeps_cotdb_off(cib, node->name));
	add_bool(to, "is_standby", standby.is != STANDBY_OFF);
	add_bool(to, "is_banned", standby.is == STANDBY_BANNED);
	add_bool(to, "is_in_maintenance", standby.hands_off != CIB_MANAGED);
	add_bool(to, "stays_empty", node_stays_empty(node));
	json_object_object_add(to, "cotdb", service_json(cib, node, cib_is_cotdb));
	json_object_object_add(to, "smbd", service_json(cib, node, cib_is_smbd));
	json_object_object_add(to, "winbindd", service_json(cib, node, runs_winbindd));
	json_object_object_add(to, "missing", missing_json(cib, node));
	mounts_add(add_list(to, "mounts"), cib, node);
	return to;
}

static bool has_hold(const struct cib *cib, const struct cib_primitive *p)
{
	return cib_is_smbd(p) && cib_meta(cib, p, SETUP_HOLD).text != NULL;
}

/* Release 0.4 leaves only the hold. NULL: no setup is unfinished. */
static const char *setup_command(const struct cib *cib)
{
	const char *value = cib_property(cib, SETUP_UNFINISHED);

	if (value != NULL)
		return strncmp(value, SETUP_COMMAND " ", strlen(SETUP_COMMAND " ")) == 0
			   ? value
			   : SETUP_COMMAND;
	for (size_t i = 0; i < cib->n_primitives; i++)
		if (has_hold(cib, &cib->primitives[i]))
			return SETUP_COMMAND;
	return NULL;
}

static json *resource_json(const struct cib *cib, const struct cib_primitive *p)
{
	json *to = json_object_new_object();
	struct cib_history last = { .is_started = false };

	for (size_t i = 0; i < cib->n_nodes && !last.is_started; i++) {
		struct cib_history there = cib_history(&cib->nodes[i], p);

		if (there.is_started || there.changed_s > last.changed_s)
			last = there;
	}
	add_text(to, "resource", p->clone_id != NULL ? p->clone_id : p->id);
	add_bool(to, "is_disabled", p->is_stopped);
	add_bool(to, "is_held", p->is_stopped && has_hold(cib, p));
	stopped_add(to, &last);
	return to;
}

static void followers_add(json *list, const struct cib *cib)
{
	static const char *const states[] = { [CIB_FOLLOWER_RUNS] = "runs",
					      [CIB_FOLLOWER_RESTARTED] = "restarted",
					      [CIB_FOLLOWER_DEGRADED] = "degraded",
					      [CIB_FOLLOWER_FAILED] = "failed",
					      [CIB_FOLLOWER_STOPPED] = "stopped" };
	const int64_t now_s = time(NULL);
	size_t n;
	struct cib_follower *all = allocated(cib_followers(cib, &n));

	for (const struct cib_follower *one = all; one < all + n; one++) {
		json *to = json_object_new_object();

		add_text(to, "resource", one->p->id);
		add_text(to, "agent", one->p->type);
		add_text(to, "node", one->node->name);
		add_text(to, "state", states[one->state]);
		add_text(to, "why", one->why);
		/* The other node's clock may be ahead */
		if (one->since_s > 0)
			add_number(to, "for_ms",
				   one->since_s < now_s ? (uint64_t)(now_s - one->since_s) * 1000
							: 0);
		json_object_array_add(list, to);
	}
	free(all);
}

json *facts_of_pacemaker(const struct cib *cib)
{
	json *to = json_object_new_object(), *nodes = json_object_new_array();
	json *addresses = json_object_new_array(), *cotdb = NULL;
	const struct cib_primitive *smbd = NULL;

	for (size_t i = 0; i < cib->n_nodes; i++)
		if (cib_node_id(&cib->nodes[i]) != 0 && cib->nodes[i].name != NULL)
			json_object_array_add(nodes, node_json(cib, &cib->nodes[i]));
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (cib_is_address(p))
			json_object_array_add(addresses, resource_json(cib, p));
		if (cib_is_cotdb(p) && cotdb == NULL)
			cotdb = resource_json(cib, p);
		if (cib_is_smbd(p) && (smbd == NULL || (smbd->is_stopped && !p->is_stopped)))
			smbd = p;
	}
	json_object_object_add(to, "nodes", nodes);
	json_object_object_add(to, "cotdb", cotdb);
	json_object_object_add(to, "smbd", smbd != NULL ? resource_json(cib, smbd) : NULL);
	add_bool(to, "is_joining", !has_joined(cib));
	json_object_object_add(to, "addresses", addresses);
	followers_add(add_list(to, "followers"), cib);
	add_text(to, "unfinished_setup", setup_command(cib));
	return to;
}
