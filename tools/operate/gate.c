/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * gate.c: whether a node serves users again; and cotdb wait-serving, which waits for that.
 *
 * The picture says whether the node is ready. Before the next node may be stopped, Pacemaker must also have nothing more
 * to do there, and know that the node can take addresses.
 */
#include "config.h"
#include "operate.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>
#include "lib/cib/cib_corosync.h"
#include "lib/monotonic.h"
#include "tools/common/run.h"

/* A node takes addresses once the agent's node attribute smbd-RESOURCE is in the CIB. */
static bool is_announced(struct operation *o, const struct cib_node *n, struct verdict *v)
{
	FOR_EACH_PRIMITIVE (p, o->state.cib) {
		char *attribute;
		bool is_set;

		if (!cib_is_smbd(p) || !is_same(p->provider, "cotdb") ||
		    !cib_history(n, p).is_started)
			continue;
		attribute = text_format("smbd-%s", p->id);
		is_set = is_same(cib_node_value(n, attribute), "1");
		free(attribute);
		if (!is_set)
			return not_yet(
			    v, "%s does not have the node attribute smbd-%s yet; see crm_mon -1A",
			    n->name, p->id);
	}
	return true;
}

bool node_has_started(struct operation *o, const struct cib_node *n, struct verdict *v)
{
	const struct node *node = cluster_state_node(o, n);

	/* A failure is not final while Pacemaker is recovering from it */
	if (node->role < ROLE_VOTER && !is_idle(&o->state, n, v))
		return false;
	if (node->readiness == READY || node->readiness == UNREADY_FAULT)
		return is_announced(o, n, v);
	if (node->readiness == UNREADY_CONFIG)
		v->grace_ms = RETEST_MS;
	return node->readiness == UNREADY_FINAL ? never(v, "%s", node->why)
						: not_yet(v, "%s", node->why);
}

bool node_serves_users(struct operation *o, const struct cib_node *n, struct verdict *v)
{
	const struct node *node = cluster_state_node(o, n);

	return node_has_started(o, n, v) &&
	       (node->readiness == READY || not_yet(v, "%s", node->why));
}

/* ---- the command ---- */

/* libcmap has no time-out, so this runs in a child */
static int own_id_print(const void *unused)
{
	struct cib_corosync c = { .is_known = false };

	(void)unused;
	printf("%u", cib_corosync_read(&c) == 0 ? c.own_nodeid : 0);
	return 0;
}

static const struct cib_node *own_node(const struct operation *o)
{
	struct run r = run_function(own_id_print, NULL, answer_ms(o));
	uint32_t id = r.output != NULL ? (uint32_t)strtoul(r.output, NULL, 10) : 0;

	free(r.output);
	return cib_node_of(o->state.cib, id);
}

static bool is_serving(struct operation *o, const void *name, struct verdict *v)
{
	const struct cib_node *n = name != NULL ? cib_node_named(o->state.cib, name) : own_node(o);
	bool is_joined = !field_bool(cluster_state_picture(o)->facts, "pacemaker.is_joining", true);

	if (is_joined && n == NULL && name != NULL)
		return never(v, "Pacemaker has no such node; see crm_mon -1");
	if (!is_joined || n == NULL || n->name == NULL)
		return not_yet(v, "this node has not joined Pacemaker's cluster");
	if (cib_node_id(n) == 0)
		return never(v, "it is a remote node, which cannot run cotdb");
	add_text(o->report, "node", n->name);
	if (!node_serves_users(o, n, v))
		return false;
	add_bool(o->report, "is_passive", cluster_state_node(o, n)->role == ROLE_PASSIVE);
	add_text(o->report, "note", cluster_state_node(o, n)->why);
	return true;
}

/* Whether health would still report that node's findings from before the last change, or would soon call them unknown */
static bool has_stale_findings(const struct node *n)
{
	bool has_warning = false;

	FOR_EACH_IN (finding, field(n->serving, "findings"))
		has_warning |= !field_is(finding, "severity", "info");
	return n->is_recent && field(n->serving, "check.outdated_ms") != NULL &&
	       field(n->serving, "check.error") == NULL &&
	       (has_warning || field_number(n->serving, "check.outdated_ms", 0) >= RETEST_MS / 2);
}

struct serving_wait {
	const char *name;
	uint64_t *findings_end_ms; /* stale findings are waited for until then */
};

/* Admins run health next, which does not wait as long as a busy node may need for its findings. These only delay the
 * result: the CIB may never rest. */
static bool is_serving_and_checked(struct operation *o, const void *arg, struct verdict *v)
{
	const struct serving_wait *w = arg;
	const struct picture *p = cluster_state_picture(o);
	uint64_t now_ms = monotonic_ms();

	if (!is_serving(o, w->name, v))
		return false;
	if (*w->findings_end_ms > now_ms + RETEST_MS)
		*w->findings_end_ms = now_ms + RETEST_MS;
	for (const struct node *n = p->nodes; n < p->nodes + p->nodes_n; n++) {
		if (now_ms < *w->findings_end_ms && has_stale_findings(n))
			return not_yet(v, "%s is checking the configuration again", n->name);
	}
	return true;
}

int wait_serving(struct operation *o)
{
	const char *name = o->t->operands.n > 0 ? o->t->operands.word[0] : NULL;
	char *failure = text_format("%s does not serve users", name != NULL ? name : "this node");
	uint64_t findings_end_ms = monotonic_ms() + o->t->timeout_ms / 2;
	const struct serving_wait w = { name, &findings_end_ms };
	int code = geteuid() != 0 ? tool_fail_errno(o->t, -EACCES, "cannot ask the daemon")
				  : await(o, is_serving_and_checked, &w, failure);

	free(failure);
	add_bool(o->report, "is_serving", code == 0);
	if (code == 0)
		say(o,
		    field_bool(o->report, "is_passive", false)
			? "%s is ready to take over; smbd runs on another node."
			: "%s serves users.",
		    field_text(o->report, "node", "?"));
	if (field(o->report, "note") != NULL)
		say(o, "Note: %s.", field_text(o->report, "note", ""));
	return code;
}
