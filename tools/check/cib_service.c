/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_service.c: the rules about the resources around the daemon. The filesystem with the recovery lock starts before
 * it, smbd starts after it, and addresses run where smbd does. cib_graph.h derives these relations from constraints,
 * resource sets, groups or tags.
 *
 * A filesystem that is mounted outside of Pacemaker is not a resource, and is not reported as missing.
 * Addresses may serve something else, so one that is bound to nothing is only mentioned, unless none
 * is where smbd is, or cotdb has made it.
 */
#include "config.h"
#include "cib_check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "fix_layout.h"
#include "lib/cib/cib_graph.h"
#include "lib/reclock_spec.h"
#include "tools/common/text_list.h"
#include "tools/layout/layout.h"

enum role {
	ROLE_OTHER,
	ROLE_LOCK, /* what the recovery lock needs */
	ROLE_COTDB,
	ROLE_SMBD,
	ROLE_BESIDE_SMBD,
	ROLE_ADDRESS,
	ROLE_WITNESS
};

#define RELATIONS (CIB_WITH + 1)

struct service {
	const struct check *c;
	size_t n; /* number of primitives */
	enum role *role;
	bool *from, *reached[RELATIONS], *bound; /* reached: by enum cib_relation */
	struct cib_graph *graph[RELATIONS];
};

static bool is_agent(const struct cib_primitive *p, const char *provider, const char *type)
{
	return p->cls != NULL && p->provider != NULL && p->type != NULL &&
	       strcmp(p->cls, "ocf") == 0 && strcmp(p->provider, provider) == 0 &&
	       strcmp(p->type, type) == 0;
}

static bool is_fencing(const struct cib_primitive *p)
{
	return p->cls != NULL && strcmp(p->cls, "stonith") == 0;
}

/* Whether the recovery lock is in the DLM that this resource runs, or below the directory that it mounts */
static bool has_lock(const struct cib_primitive *p, const char *lock)
{
	const char *directory = cib_param(p, "directory").text;
	struct reclock_spec spec;
	size_t len;

	if (lock == NULL || reclock_spec_parse(lock, &spec) != NULL)
		return false;
	if (spec.kind == RECLOCK_DLM)
		return is_agent(p, "pacemaker", "controld");
	if (!is_agent(p, "heartbeat", "Filesystem") || directory == NULL)
		return false;
	len = strlen(directory);
	while (len > 1 && directory[len - 1] == '/')
		len--;
	return len > 1 && strncmp(spec.target, directory, len) == 0 && spec.target[len] == '/';
}

static enum role role_of(const struct cib_primitive *p, const char *lock)
{
	if (cib_is_cotdb(p))
		return ROLE_COTDB;
	if (cib_is_smbd(p))
		return ROLE_SMBD;
	if (cib_is_witness(p))
		return ROLE_WITNESS;
	if (cib_is_nmbd(p) || cib_is_winbindd(p))
		return ROLE_BESIDE_SMBD;
	if (cib_is_address(p))
		return ROLE_ADDRESS;
	return has_lock(p, lock) ? ROLE_LOCK : ROLE_OTHER;
}

/* The outermost resource around a primitive, which is the one that constraints name */
static const char *outermost_id(const struct cib_primitive *p)
{
	return p->clone_id != NULL ? p->clone_id : p->group_id != NULL ? p->group_id : p->id;
}

/* Finds the primitives that have the relation to those for which from[] is true. False: out of memory. */
static bool relation_find(struct service *s, enum cib_relation relation)
{
	if (cib_graph_reach(s->graph[relation], s->from, s->reached[relation]) == 0)
		return true;
	s->c->f->is_out_of_memory = true;
	return false;
}

/* Finds all relations to the resources of that role. Returns whether there are such resources. */
static bool role_relations_find(struct service *s, enum role role)
{
	bool has_any = false;

	for (size_t i = 0; i < s->n; i++) {
		s->from[i] = s->role[i] == role;
		has_any |= s->from[i];
	}
	return has_any && relation_find(s, CIB_AFTER) && relation_find(s, CIB_NEEDS) &&
	       relation_find(s, CIB_STOPS_FIRST) && relation_find(s, CIB_WITH);
}

static const struct cib_primitive *first_of(const struct service *s, enum role role)
{
	for (size_t i = 0; i < s->n; i++) {
		if (s->role[i] == role)
			return &s->c->cib->primitives[i];
	}
	return NULL;
}

static void order_report(const struct service *s, const struct cib_primitive *p,
			 const struct cib_primitive *first, const char *kind)
{
	cib_findings_add(s->c->f, CIB_RULE_NOT_ORDERED, 0, "%s must start after %s",
			 shown(outermost_id(p)), shown(outermost_id(first)));
	fix_add_order(s->c->f, kind, outermost_id(first), outermost_id(p));
}

static void colocation_report(const struct service *s, const struct cib_primitive *p,
			      const struct cib_primitive *where)
{
	cib_findings_add(s->c->f, CIB_RULE_NOT_PLACED, 0, "%s must run with %s",
			 shown(outermost_id(p)), shown(outermost_id(where)));
	fix_add_colocation(s->c->f, outermost_id(p), outermost_id(where));
}

/* Reports two members of one group that are in the wrong order */
static void group_order_report(const struct service *s, const struct cib_primitive *p,
			       const struct cib_primitive *first)
{
	cib_findings_add(s->c->f, CIB_RULE_NOT_ORDERED, 0, "%s must start after %s in their group",
			 shown(p->id), shown(first->id));
	fix_by_shell(
	    s->c->f, "",
	    text_format("put %s before %s in the group (crm configure edit %s)",
			cib_word(first->id).text, cib_word(p->id).text, cib_word(p->group_id).text),
	    text_format("pcs resource group add %s %s --before %s", cib_word(p->group_id).text,
			cib_word(first->id).text, cib_word(p->id).text));
}

/* Checks that each resource of one role depends on a resource of the other */
static void check_pair(struct service *s, enum role first, enum role then)
{
	const struct cib_primitive *needed = first_of(s, first);

	if (!role_relations_find(s, first))
		return;
	for (size_t i = 0; i < s->n; i++) {
		const struct cib_primitive *p = &s->c->cib->primitives[i];

		if (s->role[i] != then)
			continue;
		if (p->group_id != NULL && needed->group_id != NULL &&
		    strcmp(p->group_id, needed->group_id) == 0) {
			if (!s->reached[CIB_NEEDS][i])
				group_order_report(s, p, needed);
			continue;
		}
		if (!s->reached[CIB_NEEDS][i])
			order_report(s, p, needed, "Mandatory");
		if (!s->reached[CIB_WITH][i])
			colocation_report(s, p, needed);
	}
}

static bool is_same_clone(const struct cib_primitive *a, const struct cib_primitive *b)
{
	return a->clone_id != NULL && b->clone_id != NULL && strcmp(a->clone_id, b->clone_id) == 0;
}

/* Whether the clone of primitive i contains a part of Samba or its databases, or is needed by them */
static bool is_for_service(struct service *s, size_t i)
{
	const struct cib_primitive *all = s->c->cib->primitives;
	bool is_needed = false;

	for (size_t k = 0; k < s->n; k++)
		s->from[k] = is_same_clone(&all[i], &all[k]);
	if (!relation_find(s, CIB_NEEDS))
		return false;
	for (size_t k = 0; k < s->n; k++)
		is_needed |= (s->from[k] || s->reached[CIB_NEEDS][k]) && s->role[k] != ROLE_OTHER &&
			     s->role[k] != ROLE_ADDRESS;
	return is_needed;
}

/* If two clones are ordered, the second one's interleave counts, for both start and stop. Without it, each of its
 * instances needs all instances of the first clone, even one that is starting on a node that has come back. */
static void check_clones(struct service *s)
{
	const struct cib_primitive *all = s->c->cib->primitives;

	for (size_t i = 0; i < s->n; i++)
		s->from[i] = all[i].clone_id != NULL;
	if (!relation_find(s, CIB_NEEDS))
		return;
	memcpy(s->bound, s->reached[CIB_NEEDS], s->n * sizeof(bool));
	for (size_t i = 0; i < s->n; i++) {
		/* In a group the others need the first one, which is in the same clone */
		if (s->bound[i] && all[i].clone_id != NULL &&
		    (i == 0 || !is_same_clone(&all[i - 1], &all[i])) && is_for_service(s, i))
			check_interleave(s->c, &all[i]);
	}
}

/* Without stickiness Pacemaker spreads addresses anew when a node has come back */
static void check_stickiness(const struct service *s, const bool *is_movable)
{
	char names[CIB_TEXT_SIZE / 4] = "";
	size_t len = 0;

	for (size_t i = 0; i < s->n; i++) {
		const struct cib_primitive *p = &s->c->cib->primitives[i];
		struct cib_value v = cib_meta(s->c->cib, p, "resource-stickiness");
		int n;

		if (!is_movable[i] || v.open_set != NULL ||
		    (v.text != NULL && cib_score(v.text) > 0) || len >= sizeof(names))
			continue;
		n = snprintf(names + len, sizeof(names) - len, "%s%s", len > 0 ? ", " : "",
			     shown(p->id));
		len += n > 0 ? (size_t)n : 0;
	}
	if (len > 0)
		cib_findings_add(s->c->f, CIB_RULE_NO_STICKINESS, 0, "%s", names);
}

static void check_link_rule(const struct service *s, const struct cib_primitive *p)
{
	if (!cib_lacks_link_rule(s->c->cib, p))
		return;
	cib_findings_add(s->c->f, CIB_RULE_NO_LINK_RULE, 0, "%s", p->id);
	fix_add_link_rule(s->c->f, p->id);
}

/* An address that no order starts after smbd needs a rule for its start, and an order for its stop */
static void check_address_order(const struct service *s, size_t i)
{
	const struct cib_primitive *p = &s->c->cib->primitives[i], *smbd = first_of(s, ROLE_SMBD);
	bool has_rule = false;

	for (size_t k = 0; k < s->n; k++)
		has_rule |= s->role[k] == ROLE_SMBD &&
			    cib_has_ready_rule(s->c->cib, p, &s->c->cib->primitives[k]);
	if (!has_rule && (p->clone_id != NULL || !cib_smbd_is_announced(s->c->cib, smbd))) {
		order_report(s, p, smbd, "Optional");
		return;
	}
	if (!has_rule) {
		cib_findings_add(s->c->f, CIB_RULE_NOT_ORDERED, 0, "%s must start after %s",
				 shown(outermost_id(p)), shown(outermost_id(smbd)));
		fix_add_ready_rule(s->c->f, outermost_id(p), smbd->id);
	}
	if (!s->reached[CIB_STOPS_FIRST][i]) {
		cib_findings_add(s->c->f, CIB_RULE_NOT_ORDERED, 0, "%s must stop before %s",
				 shown(outermost_id(p)), shown(outermost_id(smbd)));
		fix_add_stop_order(s->c->f, outermost_id(p), outermost_id(smbd));
	}
}

static void check_addresses(struct service *s)
{
	bool is_any_served = false, *is_movable = s->from;

	if (!role_relations_find(s, ROLE_SMBD))
		return;
	if (cib_graph_bound(s->graph[CIB_WITH], s->bound) != 0 ||
	    cib_movable(s->c->cib, is_movable) != 0) {
		s->c->f->is_out_of_memory = true;
		return;
	}
	for (size_t i = 0; i < s->n; i++)
		is_any_served |= is_movable[i];
	for (size_t i = 0; i < s->n; i++) {
		const struct cib_primitive *p = &s->c->cib->primitives[i];

		if (s->role[i] != ROLE_ADDRESS)
			continue;
		if (is_movable[i])
			check_link_rule(s, p);
		if (s->reached[CIB_WITH][i] && !s->reached[CIB_AFTER][i])
			check_address_order(s, i);
		if (!s->reached[CIB_WITH][i] && !s->bound[i]) {
			size_t before = s->c->f->n;

			colocation_report(s, p, first_of(s, ROLE_SMBD));
			if (is_any_served && s->c->f->n > before &&
			    !cib_is_true(cib_meta(s->c->cib, p, LAYOUT_MARK).text, false))
				s->c->f->list[before].severity = CIB_INFO;
		}
	}
	check_stickiness(s, is_movable);
	if (cib_smbd_is_announced(s->c->cib, first_of(s, ROLE_SMBD)))
		check_start_orders(s->c, first_of(s, ROLE_SMBD), s->reached[CIB_WITH]);
}

/* The witness resource stops before an address only if it starts after it */
static void check_witness(struct service *s)
{
	const struct cib_primitive *all = s->c->cib->primitives, *p = first_of(s, ROLE_WITNESS);

	if (p == NULL || !role_relations_find(s, ROLE_SMBD))
		return;
	if (!s->reached[CIB_WITH][p - all])
		colocation_report(s, p, first_of(s, ROLE_SMBD));
	for (size_t i = 0; i < s->n; i++) {
		if (s->role[i] != ROLE_ADDRESS || !s->reached[CIB_WITH][i])
			continue;
		memset(s->from, 0, s->n * sizeof(bool));
		s->from[i] = true;
		if (!relation_find(s, CIB_AFTER))
			return;
		if (!s->reached[CIB_AFTER][p - all])
			order_report(s, p, &all[i], "Optional");
	}
}

void check_service(const struct check *c)
{
	struct service s = { .c = c, .n = c->cib->n_primitives };
	const char *lock = NULL;
	bool is_ready;

	for (size_t i = 0; i < s.n && lock == NULL; i++) {
		if (cib_is_cotdb(&c->cib->primitives[i]))
			lock = cib_param(&c->cib->primitives[i], "recovery_lock").text;
	}
	s.role = calloc(s.n + 1, sizeof(*s.role));
	s.from = calloc(s.n + 1, sizeof(bool));
	s.bound = calloc(s.n + 1, sizeof(bool));
	is_ready = s.role != NULL && s.from != NULL && s.bound != NULL;
	for (size_t i = 0; i < RELATIONS; i++) {
		s.reached[i] = calloc(s.n + 1, sizeof(bool));
		s.graph[i] = cib_graph_new(c->cib, (enum cib_relation)i);
		is_ready = is_ready && s.reached[i] != NULL && s.graph[i] != NULL;
	}
	if (is_ready) {
		for (size_t i = 0; i < s.n; i++)
			s.role[i] = role_of(&c->cib->primitives[i], lock);
		check_pair(&s, ROLE_LOCK, ROLE_COTDB);
		check_pair(&s, ROLE_COTDB, ROLE_SMBD);
		/* With clustering Samba's other daemons also exit when the daemon does (cluster_fatal() of Samba's
		 * ctdbd_conn.c) */
		check_pair(&s, ROLE_COTDB, ROLE_BESIDE_SMBD);
		check_addresses(&s);
		check_witness(&s);
		check_clones(&s);
		for (size_t i = 0; i < s.n; i++)
			s.bound[i] = s.role[i] != ROLE_OTHER || is_fencing(&c->cib->primitives[i]);
		check_status(c, s.bound);
	} else {
		c->f->is_out_of_memory = true;
	}
	for (size_t i = 0; i < RELATIONS; i++) {
		free(s.reached[i]);
		cib_graph_free(s.graph[i]);
	}
	free(s.role);
	free(s.from);
	free(s.bound);
}
