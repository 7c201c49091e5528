/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * gate.c: whether a node serves users again; and cotdb wait-serving, which waits for that.
 *
 * Pacemaker must have started cotdb and Samba there, and plan nothing more. A start of smbd succeeds only when it answers
 * an SMB request. The node's daemon must be active and past the recovery, with smbd attached, and have tested the shares.
 * An older release reports less, and Pacemaker's word is taken for the rest.
 *
 * A resource that is not cloned, or has all its instances elsewhere, need not run on this node: it is then the passive one.
 */
#include "config.h"
#include "operate.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
#include "daemon/cib/cib_corosync.h"
#include "lib/shell_word.h"
#include "tools/common/run.h"

#define SILENT_MS 5000U	 /* a node reports its tests every second */
#define REREAD_MS 15000U /* in which it tries a configuration again, at least twice */

/* ---- what Pacemaker says ---- */

static bool is_in_service(const struct cib *cib, const struct cib_node *n, struct verdict *v)
{
	struct cib_standby standby;

	cib_standby(cib, cib_node_id(n), time(NULL), &standby);
	if (cib_keeps_cotdb_off(cib, n->name))
		return never(v, "Pacemaker's configuration keeps cotdb off it");
	if (standby.is == STANDBY_BANNED)
		return never(v, "it is banned; see cotdb health");
	if (standby.is != STANDBY_OFF)
		return never(v, "it is on standby; to end that: crm_standby --delete --node %s",
			     shell_word(n->name).text);
	if (cib_node_presence(n) != CIB_NODE_ONLINE)
		return not_yet(v, "%s has not joined Pacemaker's cluster", n->name);
	return true;
}

static bool belongs_on(const struct cib *cib, const struct cib_primitive *p,
		       const struct cib_node *node)
{
	size_t running = 0;

	if (p->is_stopped || cib_keeps_off(cib, (size_t)(p - cib->primitives), node->name))
		return false;
	FOR_EACH_MEMBER_NODE(n, cib)
	{
		running += cib_history(n, p).is_started;
	}
	return running < (p->clone_id != NULL ? cib_clone_max(cib, p) : 1);
}

/* Pacemaker is idle on the node. A mount or cotdb that has failed may have come too early, and is tried again after its
 * failure-timeout; smbd starts when all that it needs is there. */
static bool services_run(const struct cib *cib, const struct cib_node *n, struct verdict *v)
{
	bool has_smbd = false, is_smbd_enabled = false, is_smbd_anywhere = false;

	if (cib_cotdb(cib) == NULL || cib_cotdb(cib)->is_stopped)
		return never(v, "cotdb's resource is stopped or missing; see cotdb health");
	FOR_EACH_PRIMITIVE(p, cib)
	{
		struct cib_history h;

		if (!is_service(p))
			continue;
		h = cib_history(n, p);
		has_smbd |= cib_is_smbd(p);
		is_smbd_enabled |= cib_is_smbd(p) && !p->is_stopped;
		is_smbd_anywhere |= cib_is_smbd(p) && node_running(cib, p) != NULL;
		if (h.is_started || p->is_stopped)
			continue;
		if (h.has_failed && !cib_is_cotdb(p))
			return never(v,
				     "%s has failed there; fix the cause that crm_mon -1rf shows, "
				     "and then: crm_resource --cleanup --node %s",
				     p->id, shell_word(n->name).text);
		if (belongs_on(cib, p, n))
			return not_yet(v, "%s does not run on %s; see crm_mon -1rf", p->id,
				       n->name);
	}
	if (!is_smbd_enabled)
		return never(v, has_smbd ? "smbd's resource is stopped; see cotdb health"
					 : "smbd is not a resource of Pacemaker");
	return is_smbd_anywhere || not_yet(v, "smbd does not run on any node; see crm_mon -1rf");
}

/* ---- what its daemon says ---- */

static const struct node_answer *answer_of(const struct node_answers *all, const struct cib_node *n)
{
	static const struct node_answer none = { .error = -EHOSTDOWN };

	for (size_t i = 0; i < all->n; i++)
		if (all->of[i].pnn == cib_node_id(n) - 1)
			return &all->of[i];
	return &none;
}

const char *node_version(struct operation *o, const struct cib_node *n)
{
	engines_ask(o);
	return field_text(answer_of(&o->look.statuses, n)->answer, "version", NULL);
}

static bool has_process(json *status, const char *program)
{
	FOR_EACH_IN (process, field(status, "processes"))
		if (is_same(field_text(process, "program", NULL), program))
			return !field_bool(process, "is_suspended", false);
	return field(status, "processes") == NULL;
}

static bool daemon_serves(const struct look *l, const struct cib_node *n, struct verdict *v)
{
	json *status = answer_of(&l->statuses, n)->answer;

	if (l->status == NULL)
		return not_yet(v, "this node's daemon does not answer, and is needed to ask %s",
			       n->name);
	if (status == NULL)
		return not_yet(v, "the daemon on %s does not answer; see cotdb health", n->name);
	if (!field_bool(status, "is_active", false))
		return not_yet(v, "%s is not active: %s", n->name,
			       field_text(status, "sentence", "no reason is known"));
	if (field_bool(status, "is_recovering", false))
		return not_yet(v, "%s is recovering; see cotdb recovery", n->name);
	if (runs_smbd(l->cib, n) && !has_process(status, "smbd"))
		return not_yet(v, "smbd on %s is gone or suspended; see cotdb health", n->name);
	FOR_EACH_IN (node, field(status, "not_serving"))
		if (field_number(node, "pnn", UINT64_MAX) == cib_node_id(n) - 1)
			return not_yet(v, "%s takes no addresses: %s", n->name,
				       field_text(node, "why", "?"));
	return true;
}

static bool share_works(json *group)
{
	const char *state = field_text(group, "state", "");

	return is_same(state, "ok") || is_same(state, "unchecked");
}

static bool works_elsewhere(const struct look *l, const char *share)
{
	for (size_t i = 0; i < l->servings.n; i++) {
		FOR_EACH_IN (group, field(l->servings.of[i].answer, "shares"))
			if (share_works(group) &&
			    json_object_object_get_ex(field(group, "names"), share, NULL))
				return true;
	}
	return false;
}

/* The first of the group's shares that this node has to repair; NULL: none. One that is broken on all nodes, as by a
 * misspelt path, says nothing about this node while its other shares work. */
static const char *share_missed(const struct look *l, json *group, bool has_working)
{
	if (share_works(group))
		return NULL;
	FOR_EACH_MEMBER (share, field(group, "names"))
		if (!has_working || works_elsewhere(l, member_name(share)))
			return member_name(share);
	return NULL;
}

/* The facts are those of doc/design/serving.md */
static bool shares_work(const struct look *l, const struct cib_node *n, struct verdict *v)
{
	const struct node_answer *a = answer_of(&l->servings, n);
	bool has_working = false, is_tested;

	if (a->error == -EOPNOTSUPP)
		return true;
	if (field(a->answer, "config.error") != NULL) {
		v->grace_ms = REREAD_MS;
		return not_yet(v, "%s cannot read Samba's configuration (%s); run testparm there",
			       n->name, field_text(a->answer, "config.error", "?"));
	}
	is_tested = field_number(a->answer, "age_ms", UINT64_MAX) < SILENT_MS &&
		    is_same(field_text(a->answer, "smbd", NULL), "started") &&
		    field(a->answer, "config.age_ms") != NULL;
	FOR_EACH_IN (group, field(a->answer, "shares")) {
		is_tested &= !is_same(field_text(group, "state", NULL), "untested");
		has_working |= share_works(group);
	}
	if (!is_tested)
		return not_yet(v, "%s is testing its shares", n->name);
	FOR_EACH_IN (group, field(a->answer, "shares")) {
		const char *share = share_missed(l, group, has_working);

		if (share != NULL)
			return not_yet(v, "%s cannot use the share %s (%s); see cotdb health",
				       n->name, share, field_text(group, "state", "?"));
	}
	return true;
}

/* The agent's node attribute smbd-RESOURCE reaches the CIB 5 s after its last change on any node (update_attr_on_host()
 * in pacemaker-attrd). Until then Pacemaker prefers other nodes for the addresses, even one whose smbd has just stopped.
 * Nodes of release 0.3 or older are not waited for, as the agent of 0.1 does not set it. */
static bool is_announced(const struct look *l, const struct cib_node *n, struct verdict *v)
{
	if (answer_of(&l->servings, n)->error == -EOPNOTSUPP)
		return true;
	FOR_EACH_PRIMITIVE(p, l->cib)
	{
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

bool node_serves_users(struct operation *o, const struct cib_node *n, struct verdict *v)
{
	const struct look *l = &o->look;

	if (!is_in_service(l->cib, n, v) || !is_idle(l, n, v) || !services_run(l->cib, n, v))
		return false;
	engines_ask(o);
	return daemon_serves(l, n, v) &&
	       (!runs_smbd(l->cib, n) || (shares_work(l, n, v) && is_announced(l, n, v)));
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
	return cib_node_of(o->look.cib, id);
}

/* Until then the CIB is this node's own, which may be empty or old. The status is not saved with it, and the DC
 * synchronises the CIBs before it makes a node a member (do_dc_join_finalize() in pacemaker-controld). */
static bool has_joined(const struct cib *cib)
{
	FOR_EACH_MEMBER_NODE(n, cib)
	{
		if (n->state != NULL && is_same(attr_of(n->state, "join"), "member"))
			return true;
	}
	return false;
}

static bool is_serving(struct operation *o, const void *name, struct verdict *v)
{
	const struct cib_node *n = name != NULL ? cib_node_named(o->look.cib, name) : own_node(o);
	bool is_joined = has_joined(o->look.cib);

	if (is_joined && n == NULL && name != NULL)
		return never(v, "Pacemaker has no such node; see crm_mon -1");
	if (!is_joined || n == NULL || n->name == NULL)
		return not_yet(v, "this node has not joined Pacemaker's cluster");
	if (cib_node_id(n) == 0)
		return never(v, "it is a remote node, which cannot run cotdb");
	add_text(o->report, "node", n->name);
	if (!node_serves_users(o, n, v))
		return false;
	add_bool(o->report, "is_passive", !runs_smbd(o->look.cib, n));
	return true;
}

int wait_serving(struct operation *o)
{
	const char *name = o->t->operands.n > 0 ? o->t->operands.word[0] : NULL;
	char *failure = text_format("%s does not serve users", name != NULL ? name : "this node");
	int code = geteuid() != 0 ? tool_fail_errno(o->t, -EACCES, "cannot ask the daemon")
				  : await(o, is_serving, name, failure);

	free(failure);
	add_bool(o->report, "is_serving", code == 0);
	if (code == 0)
		say(o,
		    field_bool(o->report, "is_passive", false)
			? "%s is ready to take over; smbd runs on another node."
			: "%s serves users.",
		    field_text(o->report, "node", "?"));
	return code;
}
