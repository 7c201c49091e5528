/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * update.c: how cotdb rolling-restart makes a newly installed Samba take effect.
 *
 * smbd does not start while one with another version string runs on any node, unless smb.conf has
 * `allow unsafe cluster upgrade` (smbd_claim_version(), source3/smbd/server.c). Within a release, such as 4.22, it can
 * read the records of the old one, so durable handles survive if cotdb keeps running. Another release may be unable to
 * (smbXsrv_version_global_init()), so cotdb restarts on all nodes too, which empties the volatile databases.
 *
 * The report's "samba" is the plan. It is made again before anything is stopped, because packages can change at any time.
 */
#include "config.h"
#include "operate.h"

#include <stdlib.h>
#include "lib/monotonic.h"
#include "lib/smbd/claim.h"

/* Each way also covers the updates that the earlier ways can make */
enum way { WAY_NODE_BY_NODE, WAY_TOGETHER, WAY_NEW_RELEASE };
static const char *const way_names[] = { "node-by-node", "together", "new-release" };

static bool is_way(const struct operation *o, enum way way)
{
	return field_is(o->report, "samba.way", way_names[way]);
}

bool update_is_together(const struct operation *o)
{
	return is_way(o, WAY_TOGETHER) || is_way(o, WAY_NEW_RELEASE);
}

/* ---- a node's versions; NULL: not known ---- */

static bool has_smbd(struct operation *o, const struct cib_node *n)
{
	return runs_smbd(o->state.cib, n) ||
	       service_of(cluster_state_node(o, n), "smbd") > SERVICE_DOWN;
}

static const char *running_of(struct operation *o, const struct cib_node *n)
{
	return has_smbd(o, n) ? field_text(cluster_state_node(o, n)->status, "samba.version", NULL)
			      : NULL;
}

static const char *installed_of(const struct node *n)
{
	const char *version = field_text(n->serving, "samba.installed", "");

	return version[0] != '\0' ? version : NULL;
}

/* Whether the node is in service, and cotdb's agent may start smbd there. No other agent reports a version. */
static bool may_run_smbd(struct operation *o, const struct cib_node *n)
{
	const struct cib *cib = o->state.cib;

	FOR_EACH_PRIMITIVE (p, cib)
		if (cib_is_smbd(p) && is_same(p->provider, "cotdb") && !p->is_stopped &&
		    !cib_keeps_off(cib, (size_t)(p - cib->primitives), n->name))
			return node_skip_reason(o, n) == NULL;
	return false;
}

/* A passive node may take over from one that is restarted */
static bool may_start_smbd(struct operation *o, const struct cib_node *n)
{
	return may_run_smbd(o, n) && (node_is_chosen(o->t, n) || !has_smbd(o, n));
}

/* Whether the node has examined its Samba since the admin's last input */
static bool has_reported(struct operation *o, const struct cib_node *n, struct verdict *v)
{
	const struct node *node = cluster_state_node(o, n);
	const uint64_t since_ms = monotonic_ms() - o->input_ms;
	const uint64_t age_ms = field_number(node->serving, "age_ms", UINT64_MAX);
	const char *error = field_text(node->serving, "samba.error", nullptr);

	if (age_ms > since_ms)
		return not_yet(v, "%s has not reported its version of Samba yet", n->name);
	if (installed_of(node) == nullptr && error == nullptr)
		return not_yet(v, "%s has not examined its Samba yet; see cotdb health", n->name);
	if (installed_of(node) == NULL || error != NULL)
		return never(v,
			     "the Samba that is installed on %s does not run (%s); finish or "
			     "repair the installation",
			     n->name, error != NULL ? error : "smbd -V fails");
	if (node->is_tested && field_bool(node->serving, "samba.is_replaced", false) &&
	    field(node->serving, "config.outdated_ms") != NULL)
		return not_yet(v, "the new Samba on %s has not read smb.conf yet", n->name);
	return true;
}

/* ---- the plan ---- */

/* Compares up to the second dot. A version of another form counts as a release of its own. */
static bool is_same_release(const char *a, const char *b)
{
	const char *dot = strchr(a, '.');

	dot = dot != NULL ? strchr(dot + 1, '.') : NULL;
	return dot != NULL && strncmp(a, b, (size_t)(dot - a) + 1) == 0;
}

/* What it takes to start the installed smbd on this node beside those that run */
static enum way difference_of(struct operation *o, const struct node *node)
{
	const char *installed = installed_of(node);
	bool differs = false;

	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		const char *running = running_of(o, n);

		if (installed == NULL || running == NULL || is_same(installed, running))
			continue;
		if (!is_same_release(installed, running))
			return WAY_NEW_RELEASE;
		differs = true;
	}
	return differs && !field_bool(node->serving, "samba.allows_mixed", false)
		   ? WAY_TOGETHER
		   : WAY_NODE_BY_NODE;
}

/* The only smbd of a cluster, as on active and passive nodes, stops before the next one starts */
static enum way way_of(struct operation *o, const struct node *node)
{
	enum way way = difference_of(o, node);
	size_t smbds = 0;

	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		smbds += has_smbd(o, n);
	}
	return way == WAY_TOGETHER && smbds == 1 ? WAY_NODE_BY_NODE : way;
}

bool all_may_restart(struct operation *o, const void *unused, struct verdict *v)
{
	bool are_ready = all_serve(o, unused, v);

	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		const struct node *node = cluster_state_node(o, n);

		if (!may_start_smbd(o, n))
			continue;
		are_ready = are_ready && has_reported(o, n, v);
		/* This happens if the node has rebooted after the installation */
		if (node->readiness == UNREADY_FINAL && !has_smbd(o, n) &&
		    difference_of(o, node) != WAY_NODE_BY_NODE)
			return never(
			    v,
			    "%s cannot start Samba %s beside the running version; put it on "
			    "standby until the others are updated, and then "
			    "run crm_resource --cleanup",
			    n->name, smbd_claim_brief(installed_of(node)));
	}
	return are_ready;
}

/* Whether n can take part in a restart of all nodes. updated: a node whose Samba needs that restart. */
static bool node_judge(struct operation *o, const struct cib_node *n, const struct node *updated,
		       enum way way, struct verdict *v)
{
	const struct node *node = cluster_state_node(o, n);
	const char *excuse = node_skip_reason(o, n), *installed = installed_of(node);

	if (excuse != NULL)
		return !(has_smbd(o, n) || (way == WAY_NEW_RELEASE && node->status != NULL)) ||
		       never(v, "%s cannot be restarted, because %s; end that first", n->name,
			     excuse);
	if (!node_is_chosen(o->t, n))
		return never(v, "%s is not named; run this command without names", n->name);
	if (!may_run_smbd(o, n) && !has_smbd(o, n))
		return true;
	if (installed == NULL || (has_smbd(o, n) && running_of(o, n) == NULL))
		return never(v,
			     "%s does not report its version; put it on standby until the others "
			     "are updated",
			     n->name);
	return is_same(installed, installed_of(updated)) ||
	       never(v, "%s has %s; install the same version on all nodes", n->name,
		     smbd_claim_brief(installed));
}

/* Fills in the plan, also if it is refused */
static int plan_fill(struct operation *o, json *plan)
{
	json *nodes = add_list(plan, "nodes");
	const struct node *updated = NULL;
	enum way way = WAY_NODE_BY_NODE;
	struct verdict v = { .why = "" };
	bool is_possible = true;

	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		const struct node *node = cluster_state_node(o, n);
		json *one;

		if (!may_start_smbd(o, n))
			continue;
		one = json_object_new_object();
		add_text(one, "name", n->name);
		add_text(one, "running", running_of(o, n));
		add_text(one, "installed", installed_of(node));
		json_object_array_add(nodes, one);
		if (way_of(o, node) > way) {
			way = way_of(o, node);
			updated = node;
		}
	}
	add_text(plan, "way", way_names[way]);
	add_text(plan, "version", updated != NULL ? installed_of(updated) : NULL);
	add_text(plan, "result", updated != NULL ? "planned" : NULL);
	if (updated == NULL)
		return 0;
	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		is_possible = is_possible && node_judge(o, n, updated, way, &v);
	}
	if (is_possible && all_can_start(o, way == WAY_NEW_RELEASE, &v) &&
	    together_judge(o, way == WAY_NEW_RELEASE, plan, &v))
		return 0;
	return tool_fail(
	    o->t, TOOL_EXIT_FAILED,
	    "Samba %s is installed on %s, and needs a restart of all nodes together, but %s",
	    smbd_claim_brief(field_text(plan, "version", "?")), updated->name, v.why);
}

/* Returns whether any node has an update */
static bool versions_print(const struct operation *o)
{
	bool has_update = false;

	FOR_EACH_IN (node, field(o->report, "samba.nodes")) {
		const char *name = field_text(node, "name", "?");
		const char *installed = field_text(node, "installed", NULL);
		const char *running = field_text(node, "running", installed);

		if (installed == NULL) {
			say(o,
			    "Note: %s does not report its version of Samba. If that has been "
			    "updated, its smbd may not start again.",
			    name);
		} else if (!is_same(running, installed)) {
			say(o, "%s runs Samba %s, and %s is installed.", name,
			    smbd_claim_brief(running), smbd_claim_brief(installed));
			has_update = true;
		}
	}
	return has_update;
}

static void together_print(struct operation *o)
{
	char *others = list_text(field(o->report, "samba.also_stops"));

	if (is_way(o, WAY_TOGETHER))
		say(o,
		    "Restart Samba on all nodes together. OUTAGE: all clients have to reconnect; "
		    "durable handles stay valid.");
	else
		say(o, "Restart cotdb and Samba on all nodes together, which empties the volatile "
		       "databases for the new release. OUTAGE: all clients have to reconnect, and "
		       "lose their durable handles.");
	say(o, "  this sets the parameter %s of %s", field_text(o->report, "samba.parameter", "?"),
	    field_text(o->report, "samba.resource", "?"));
	if (others[0] != '\0')
		say(o, "  this also restarts %s", others);
	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		if (node_skip_reason(o, n) != NULL && cluster_state_node(o, n)->role != ROLE_VOTER)
			say(o, "  not %s: %s; install the same Samba there before it returns",
			    n->name, node_skip_reason(o, n));
	}
	free(others);
}

int update_plan(struct operation *o)
{
	json *plan = json_object_new_object();
	int code = plan_fill(o, plan);

	json_object_object_add(o->report, "samba", plan);
	if (versions_print(o) && !update_is_together(o))
		say(o, "Samba allows this update node by node.");
	if (code != 0 || !update_is_together(o))
		return code;
	together_print(o);
	return allows_outage(o)
		   ? 0
		   : tool_fail(o->t, TOOL_EXIT_FAILED,
			       "cannot update Samba without an outage: all nodes have to "
			       "restart together; accept that with --allow-outage");
}

/* An engine that was started again may be newer than its supervisor. */
bool update_covers(struct operation *o, const struct cib_node *n)
{
	json *status = cluster_state_node(o, n)->status;
	json *engine = field_find(status, "processes", "program", "cotdb-engine");
	bool is_due =
	    field_bool(status, "is_replaced", true) || field_bool(engine, "is_restarted", true);

	/* As resources of their own, these need not restart with smbd */
	FOR_EACH_PRIMITIVE (p, o->state.cib) {
		is_due |= (cib_is_winbindd(p) || cib_is_nmbd(p)) && cib_history(n, p).is_started;
	}
	return is_way(o, WAY_NEW_RELEASE) ||
	       (is_way(o, WAY_TOGETHER) && (!is_due || node_skip_reason(o, n) != NULL));
}

/* ---- carrying it out ---- */

/* The version that the accepted plan has for this node; NULL: none */
static const char *wanted_of(const struct operation *o, const struct cib_node *n)
{
	return field_text(field_find(o->report, "samba.nodes", "name", n->name), "installed", NULL);
}

bool update_has_reached(struct operation *o, const struct cib_node *n, struct verdict *v)
{
	const char *wanted = wanted_of(o, n), *running = running_of(o, n);

	return wanted == NULL || !has_smbd(o, n) || is_same(running, wanted) ||
	       never(v, "%s runs Samba %s instead of %s; see cotdb health", n->name,
		     running != NULL ? smbd_claim_brief(running) : "of an unknown version",
		     smbd_claim_brief(wanted));
}

static int plan_outdated(const struct operation *o)
{
	return tool_fail(
	    o->t, TOOL_EXIT_FAILED,
	    "cannot continue: Samba or the cluster has changed since the plan was made; "
	    "run this command again");
}

int update_check(struct operation *o)
{
	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		const struct node *node = cluster_state_node(o, n);
		const char *wanted = wanted_of(o, n), *installed = installed_of(node);

		if (may_start_smbd(o, n) && installed != NULL &&
		    (way_of(o, node) != WAY_NODE_BY_NODE ||
		     (wanted != NULL && !is_same(wanted, installed))))
			return plan_outdated(o);
	}
	return 0;
}

/* A goal. The daemons are not asked until Pacemaker has finished, because clients are waiting for them. */
static bool all_are_updated(struct operation *o, const void *unused, struct verdict *v)
{
	if (!is_settled(o, unused, v) || !all_serve(o, unused, v))
		return false;
	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		if (wanted_of(o, n) != NULL && node_skip_reason(o, n) != NULL)
			return never(v, "%s is not back: %s", n->name, node_skip_reason(o, n));
		if (!update_has_reached(o, n, v))
			return false;
	}
	return addresses_run(o, v);
}

int update_run(struct operation *o)
{
	json *plan = field(o->report, "samba"), *now = json_object_new_object();
	int code = await(o, all_may_restart, NULL, "nothing was changed");

	if (code == 0 && (code = plan_fill(o, now)) == 0 && !json_object_equal(plan, now))
		code = plan_outdated(o);
	json_object_put(now);
	if (code != 0 || (code = together_begin(o, plan)) != 0)
		return code;
	followers_record(o);
	say(o, "All nodes: restarting; Pacemaker finishes this even if you interrupt");
	code = await(o, all_are_updated, NULL, "the update of Samba is unfinished");
	add_text(plan, "result", code == 0 ? "restarted" : "unfinished");
	if (code == 0)
		say(o, "All nodes: restarted, with Samba %s",
		    smbd_claim_brief(field_text(plan, "version", "?")));
	return code != 0 ? code : followers_await(o, "Samba is updated, but " FOLLOWERS_FAILURE);
}
