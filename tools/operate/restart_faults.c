/* SPDX-License-Identifier: GPL-3.0-or-later */
/* restart_faults.c: which faults a rolling restart accepts, and which shares it would leave without a node */
#include "config.h"
#include "operate.h"

#include <stdlib.h>

bool allows_outage(const struct operation *o)
{
	return o->t->option[TOOL_OPTION_allow_outage] != NULL;
}

static bool is_fault(json *test)
{
	return field_is(test, "result", "fails") && !field_is(test, "impact", "none");
}

/* An object with a member for each test and each share that fails; the caller's to put */
static json *faults_of(const struct node *n)
{
	json *faults = json_object_new_object();

	FOR_EACH_IN (test, field(n->serving, "tests"))
		if (is_fault(test))
			add_text(faults, field_text(test, "name", "?"),
				 field_text(test, "why", "?"));
	FOR_EACH_IN (group, field(n->serving, "shares")) {
		if (shares_state_of(n, group) != SHARES_FAIL)
			continue;
		FOR_EACH_MEMBER (share, field(group, "names")) {
			char *name = text_format("[%s]", member_name(share));

			add_text(faults, name, field_text(group, "state", "?"));
			free(name);
		}
	}
	return faults;
}

static bool has_only_faults(const struct node *n, json *accepted)
{
	json *faults = faults_of(n);
	bool is_so = accepted != NULL;

	FOR_EACH_MEMBER (fault, faults)
		is_so = is_so && json_object_object_get_ex(accepted, member_name(fault), NULL);
	json_object_put(faults);
	return is_so;
}

void faults_accept(struct operation *o)
{
	json *faults = json_object_new_object();

	json_object_object_add(o->report, "accepted_faults", faults);
	FOR_EACH_NODE (n, cluster_state_picture(o)) {
		if (!allows_outage(o) || n->verdict.fault == NULL ||
		    (n->readiness != READY && n->readiness != UNREADY_FAULT))
			continue;
		json_object_object_add(faults, n->name, faults_of(n));
		say(o, "Accepted by --allow-outage: %s.", n->why);
	}
}

bool node_passes(struct operation *o, const struct cib_node *n, struct verdict *v)
{
	const struct node *node = cluster_state_node(o, n);
	json *faults = field(o->report, "accepted_faults");

	if (!node_has_started(o, n, v))
		return false;
	if (node->readiness == READY || (faults == NULL && allows_outage(o)))
		return true;
	if (faults == NULL) {
		v->grace_ms = RETEST_MS;
		return not_yet(v, "%s, or accept that with --allow-outage", node->why);
	}
	return has_only_faults(node, json_object_object_get(faults, node->name)) ||
	       not_yet(v, "%s", node->why);
}

/* A node without tests, such as the passive one, is taken to serve every share. A failed test that is not about a mount
 * may concern any share. */
static bool may_serve_share(const struct node *n, const char *share)
{
	json *group = share_group_find(n, share);

	if (n->verdict.extent == SERVES_NOBODY)
		return false;
	FOR_EACH_IN (test, field(n->serving, "tests"))
		if (is_fault(test) && field_text(test, "name", "")[0] != '/')
			return false;
	if (group != NULL)
		return shares_state_of(n, group) == SHARES_WORK;
	return !n->is_tested || field_number(n->serving, "shares_omitted", 0) > 0;
}

static bool will_serve_share(struct operation *o, const struct transition *f, const char *share)
{
	FOR_EACH_MEMBER_NODE (n, o->state.cib) {
		if (may_serve_share(cluster_state_node(o, n), share) &&
		    will_run_smbd(o->state.cib, f, n))
			return true;
	}
	return false;
}

const char *share_lost(struct operation *o, const struct transition *f, const struct node *n)
{
	FOR_EACH_IN (group, n->is_tested ? field(n->serving, "shares") : NULL) {
		if (shares_state_of(n, group) != SHARES_WORK ||
		    field_bool(group, "is_optional", false))
			continue;
		FOR_EACH_MEMBER (share, field(group, "names"))
			if (!will_serve_share(o, f, member_name(share)))
				return member_name(share);
	}
	return NULL;
}
