/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_verdict.c: the rules of cib_rules.def, applied.
 *
 * Nodes: a contradiction between corosync's nodelist and the CIB is an error of the node it is about. An entry that is
 * not there yet proves nothing: Pacemaker writes it when it first runs on a node.
 *
 * clone-max: persistent databases go from node to node while both run. With fewer instances than servers Pacemaker stops
 * one before it starts the next, and the new one has nobody to get them from. That is refused when it is proved: more
 * nodes than clone-max are online and would run an instance (cib_lets_run()).
 */
#include "config.h"
#include "cib.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include "lib/text.h"

struct inspection {
	const struct cib *cib;
	const struct cib_corosync *corosync;
	void (*found)(void *arg, const struct cib_objection *o);
	void *arg;
};

/* ---- nodes ---- */

static const char *shown(const char *text)
{
	return text != NULL ? text : "(none)";
}

static void member_check(const struct inspection *l, const struct cib_member *m,
			 const struct cib_node *n)
{
	struct cib_objection o = { .rule = CIB_REFUSAL_NONE, .nodeid = m->nodeid };
	bool is_same_name = n->name != NULL && strcasecmp(n->name, m->name) == 0, is_same_id;
	char id[16];

	(void)snprintf(id, sizeof(id), "%u", m->nodeid);
	is_same_id = !n->is_remote && n->id != NULL && strcmp(n->id, id) == 0;
	if (m->name[0] == '\0' || is_same_id == is_same_name)
		return;
	if (is_same_id) {
		o.rule = CIB_REFUSAL_NODE_NAME;
		(void)snprintf(o.details, sizeof(o.details),
			       "nodeid=%s is %.100s in corosync and %.100s in the CIB", id, m->name,
			       shown(n->name));
	} else if (n->is_remote) {
		o.rule = CIB_REFUSAL_NODE_REMOTE;
		(void)snprintf(o.details, sizeof(o.details), "%s", m->name);
	} else {
		o.rule = CIB_REFUSAL_NODE_ID;
		(void)snprintf(o.details, sizeof(o.details),
			       "%.100s has nodeid=%s in corosync and id=%.64s in the CIB", m->name,
			       id, shown(n->id));
	}
	l->found(l->arg, &o);
}

bool cib_is_member(const struct cib_corosync *corosync, const struct cib_node *n)
{
	char id[16];

	for (size_t i = 0; i < corosync->n_members; i++) {
		(void)snprintf(id, sizeof(id), "%u", corosync->members[i].nodeid);
		if (strcmp(id, n->id) == 0)
			return true;
	}
	return !corosync->is_known;
}

/* ---- fencing ---- */

static void fencing_config_check(const struct inspection *l, bool allow_unfenced)
{
	/* In an even split, auto_tie_breaker leaves one half quorate, and two_node both (votequorum(5)) */
	bool is_tie = l->corosync->is_known && l->corosync->is_two_node;
	struct cib_objection o = { .is_accepted = allow_unfenced && !is_tie };
	const struct cib_primitive *stopped = cib_fencing_device(l->cib, true);

	if (allow_unfenced && is_tie)
		l->found(l->arg, &(struct cib_objection){ .rule = CIB_REFUSAL_UNFENCED_TWO_NODE,
							  .details = "quorum.two_node is set" });
	if (!cib_is_fencing_enabled(l->cib))
		o.rule = CIB_REFUSAL_FENCING_DISABLED;
	else if (!cib_has_fencing_device(l->cib))
		o.rule = CIB_REFUSAL_NO_FENCING_DEVICE;
	else
		return;
	if (o.rule == CIB_REFUSAL_NO_FENCING_DEVICE && stopped != NULL)
		(void)snprintf(o.details, sizeof(o.details), "the resource %.100s is stopped",
			       shown(stopped->id));
	l->found(l->arg, &o);
}

/* ---- clone-max ---- */

void cib_names_add(struct cib_names *all, const char *name)
{
	size_t len = strlen(all->text);

	(void)snprintf(all->text + len, sizeof(all->text) - len, "%s%s", all->n++ > 0 ? ", " : "",
		       name);
}

size_t cib_clone_max(const struct cib *cib, const struct cib_primitive *p)
{
	struct cib_value v = cib_clone_meta(cib, p, "clone-max");
	long max = cib_score(v.text);

	if (p->clone_id == NULL || v.text == NULL || v.open_set != NULL)
		return SIZE_MAX;
	return max > 0 ? (size_t)max : 0;
}

void cib_servers_find(const struct cib *cib, const struct cib_corosync *corosync, size_t i,
		      struct cib_names *possible, struct cib_names *proved)
{
	for (size_t k = 0; k < cib->n_nodes; k++) {
		const struct cib_node *n = &cib->nodes[k];

		if (n->is_remote || n->id == NULL || n->name == NULL ||
		    !cib_is_member(corosync, n) || cib_keeps_off(cib, i, n->name))
			continue;
		cib_names_add(possible, n->name);
		if (cib_lets_run(cib, i, n))
			cib_names_add(proved, n->name);
	}
}

static void clone_max_check(const struct inspection *l)
{
	const struct cib_primitive *p = cib_cotdb(l->cib);
	const struct cib_node *own = cib_node_of(l->cib, l->corosync->own_nodeid);
	struct cib_objection o = { .rule = CIB_REFUSAL_CLONE_MAX };
	struct cib_names possible = { .n = 0 }, proved = { .n = 0 };
	size_t max = p != NULL ? cib_clone_max(l->cib, p) : SIZE_MAX;

	if (p == NULL || max >= l->cib->n_nodes)
		return;
	cib_servers_find(l->cib, l->corosync, (size_t)(p - l->cib->primitives), &possible, &proved);
	if (proved.n <= max)
		return;
	/* also when its engine is restarted */
	o.is_too_late = own != NULL && cib_history(own, p).is_started;
	(void)snprintf(o.details, sizeof(o.details), "%.80s has clone-max=%zu for %s", p->clone_id,
		       max, proved.text);
	l->found(l->arg, &o);
}

/* ---- all ---- */

void cib_objections(const struct cib *cib, const struct cib_corosync *corosync, bool allow_unfenced,
		    void (*found)(void *arg, const struct cib_objection *o), void *arg)
{
	const struct inspection l = { cib, corosync, found, arg };

	for (size_t i = 0; corosync->is_known && i < corosync->n_members; i++)
		for (size_t k = 0; k < cib->n_nodes; k++)
			member_check(&l, &corosync->members[i], &cib->nodes[k]);
	fencing_config_check(&l, allow_unfenced);
	clone_max_check(&l);
}

/* Keeps the highest-ranking objection to this node in arg, which also holds the node's id */
static void objection_keep_first(void *arg, const struct cib_objection *o)
{
	struct cib_objection *first = arg;

	if (o->is_accepted || o->is_too_late || o->rule >= first->rule ||
	    (o->nodeid != 0 && o->nodeid != first->nodeid))
		return;
	first->rule = o->rule;
	memcpy(first->details, o->details, sizeof(o->details));
}

enum reason cib_verdict(const struct cib *cib, const struct cib_corosync *corosync,
			bool allow_unfenced, char *text, size_t text_size)
{
	struct cib_objection first = { .rule = CIB_REFUSAL_NONE, .nodeid = corosync->own_nodeid };

	cib_objections(cib, corosync, allow_unfenced, objection_keep_first, &first);
	text[0] = '\0';
	if (first.rule == CIB_REFUSAL_NONE)
		return REASON_NONE;
	(void)snprintf(text, text_size, "%s%s%s", cib_refusal_row(first.rule)->sentence,
		       first.details[0] != '\0' ? ": " : "", first.details);
	text_end(text);
	return cib_refusal_row(first.rule)->reason;
}
