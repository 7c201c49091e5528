/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_following.c: the rules about the resources of ocf:cotdb:nfs and ocf:cotdb:events. Each has to follow its address,
 * and its failure must not reach that address, which serves SMB too. `cotdb health` reports whether they run.
 */
#include "config.h"
#include "cib_check.h"

#include <stdlib.h>
#include "lib/cib/cib_followers.h"
#include "lib/cib/cib_graph.h"
#include "lib/cib/cib_xml.h"
#include "fix_layout.h"
#include "tools/common/fix_text.h"
#include "tools/picture/pacemaker.h"

struct followers {
	const struct check *c;
	struct cib_graph *with, *needs;
	/* By primitive */
	bool *from;
	bool *is_with, *is_after; /* set by relations_find() */
	bool *stops_first;	  /* it stops before the cluster filesystem does */
};

static size_t index_of(const struct followers *s, const struct cib_primitive *p)
{
	return (size_t)(p - s->c->cib->primitives);
}

/* Finds the resources that run only with p, and those that start only after it */
static void relations_find(struct followers *s, const struct cib_primitive *p)
{
	s->from[index_of(s, p)] = true;
	if (cib_graph_reach(s->with, s->from, s->is_with) != 0 ||
	    cib_graph_reach(s->needs, s->from, s->is_after) != 0)
		s->c->f->is_out_of_memory = true;
	s->from[index_of(s, p)] = false;
}

/* ---- what its failure does ---- */

/* Reports the first address or service that needs p. Returns whether there is one. */
static bool check_dependents(struct followers *s, const struct cib_primitive *p)
{
	relations_find(s, p);
	for (size_t i = 0; i < s->c->cib->n_primitives; i++) {
		const struct cib_primitive *other = &s->c->cib->primitives[i];

		if (!(s->is_with[i] || s->is_after[i]) ||
		    !(cib_is_address(other) || is_service(other)))
			continue;
		cib_findings_add(s->c->f, CIB_RULE_FAILURE_SPREADS, 0, "%s depends on %s",
				 shown(other->id), p->id);
		cib_findings_cure(s->c->f,
				  "reverse the constraint that makes it so, or take %s out of the "
				  "group; the examples nfs.crm and events.crm have the right ones",
				  p->id);
		return true;
	}
	return false;
}

static bool is_dependent_in(const xmlNode *colocation, const char *id)
{
	FOR_EACH_CHILD (set, colocation, "resource_set")
		FOR_EACH_CHILD (member, set, "resource_ref")
			if (attr_is(member, "id", id))
				return true;
	return attr_is(colocation, "rsc", id);
}

/* A colocation's influence overrides the resource's critical, which is true by default (unpack_influence() of
 * Pacemaker's scheduler). A group has no such attribute. */
static void check_influence(const struct check *c, const struct cib_primitive *p)
{
	const struct cib_value critical = cib_meta(c->cib, p, "critical");
	bool is_overridden = false, needs_critical = p->group_id != NULL;

	FOR_EACH_CHILD (n, child_of(cib_configuration(c->cib), "constraints"), "rsc_colocation") {
		if (!is_dependent_in(n, p->id))
			continue;
		is_overridden = true;
		needs_critical |= attr_of(n, "influence") == NULL;
		if (!cib_is_true(attr_of(n, "influence"), false))
			continue;
		cib_findings_add(c->f, CIB_RULE_FAILURE_SPREADS, 0, "%s has influence=true for %s",
				 shown(attr_of(n, "id")), p->id);
		cib_findings_cure(c->f, "remove influence from that colocation");
	}
	if ((is_overridden && !needs_critical) || !check_is_known(c, p->id, "critical", critical) ||
	    !cib_is_true(critical.text, true))
		return;
	cib_findings_add(c->f, CIB_RULE_FAILURE_SPREADS, 0, "%s lacks critical=false", p->id);
	cib_findings_cure(c->f, FIX_SET_META("critical", "false") "%s", cib_word(p->id).text);
}

/* ---- what it follows ---- */

static void check_follows(struct followers *s, const struct cib_primitive *p,
			  const struct cib_primitive *followed)
{
	const char *id = p->clone_id != NULL ? p->clone_id : p->id;
	const char *first = followed->clone_id != NULL ? followed->clone_id : followed->id;

	relations_find(s, followed);
	if (!s->is_after[index_of(s, p)]) {
		cib_findings_add(s->c->f, CIB_RULE_NOT_ORDERED, 0, "%s must start after %s", id,
				 shown(first));
		fix_add_order(s->c->f, "Mandatory", first, id);
	}
	if (!s->is_with[index_of(s, p)]) {
		cib_findings_add(s->c->f, CIB_RULE_NOT_PLACED, 0, "%s must run with %s", id,
				 shown(first));
		fix_add_colocation(s->c->f, id, first);
	}
}

/* A service address stops before smbd, and so does a server that follows it */
static void check_stop_order(const struct followers *s, const struct cib_primitive *p,
			     const struct cib_primitive *address)
{
	const struct cib_primitive *cotdb = cib_cotdb(s->c->cib);

	if (cotdb == NULL || cotdb->clone_id == NULL || s->stops_first[index_of(s, p)] ||
	    s->stops_first[index_of(s, address)])
		return;
	cib_findings_add(s->c->f, CIB_RULE_NOT_ORDERED, 0, "%s must stop before %s", p->id,
			 cotdb->clone_id);
	fix_add_stop_order(s->c->f, p->id, cotdb->clone_id);
}

/* Two such resources share their state on a node, so each one's stop hits the other. Returns whether p repeats one. */
static bool check_twin(const struct check *c, const struct cib_primitive *p,
		       const struct cib_primitive *address)
{
	for (const struct cib_primitive *other = c->cib->primitives; other < p; other++) {
		if (!cib_is_follower(other) || cib_is_nfs(other) != cib_is_nfs(p) ||
		    cib_followed_address(c->cib, other) != address)
			continue;
		cib_findings_add(c->f, CIB_RULE_NOT_PLACED, 0, "%s and %s have the same ip",
				 shown(other->id), p->id);
		cib_findings_cure(c->f,
				  "give one of them its own service address as ip, or delete it");
		return true;
	}
	return false;
}

static void check_follower(struct followers *s, const struct cib_primitive *p)
{
	const struct cib_primitive *address = cib_followed_address(s->c->cib, p);
	const struct cib_value ip = cib_param(p, "ip");

	check_start_retry(s->c, p);
	if (!check_is_known(s->c, p->id, "ip", ip))
		return;
	if (cib_is_events(p) && ip.text == NULL) {
		if (cib_cotdb(s->c->cib) != NULL && cib_cotdb(s->c->cib)->xml != p->xml)
			check_follows(s, p, cib_cotdb(s->c->cib));
	} else if (address == NULL) {
		cib_findings_add(s->c->f, CIB_RULE_NOT_PLACED, 0,
				 "%s must run with its address, but no resource has %s", p->id,
				 shown(ip.text));
		cib_findings_cure(s->c->f,
				  "set its parameter ip to a service address, or delete it");
	} else if (!check_twin(s->c, p, address) && !check_dependents(s, p)) {
		check_follows(s, p, address);
		check_influence(s->c, p);
		if (cib_is_nfs(p))
			check_stop_order(s, p, address);
	}
}

/* ---- all of them ---- */

/* Compares up to the last slash, and takes several slashes for one */
static bool is_same_directory(const char *a, const char *b)
{
	while (strchr(a, '/') != NULL && *a == *b) {
		const bool is_slash = *a == '/';

		a += is_slash ? strspn(a, "/") : 1;
		b += is_slash ? strspn(b, "/") : 1;
	}
	return strchr(a, '/') == NULL && strchr(b, '/') == NULL;
}

static void check_directories(const struct check *c)
{
	const char *first = NULL, *first_id = NULL;

	for (size_t i = 0; i < c->cib->n_primitives; i++) {
		const struct cib_primitive *p = &c->cib->primitives[i];
		const char *exports = cib_is_nfs(p) ? cib_param(p, "exports").text : NULL;

		if (exports != NULL && first == NULL) {
			first = exports;
			first_id = p->id;
		} else if (exports != NULL && !is_same_directory(first, exports)) {
			cib_findings_add(c->f, CIB_RULE_NFS_DIRECTORIES, 0,
					 "%s has %s, and %s has %s", shown(first_id), first,
					 shown(p->id), exports);
		}
	}
}

/* Fills s->stops_first. cotdb and Samba stop before the filesystem, whatever that is called. */
static bool stop_orders_find(struct followers *s)
{
	static const enum cib_relation relations[] = { CIB_STOPS_FIRST, CIB_AFTER };
	const struct cib *cib = s->c->cib;
	bool is_done = true;

	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		s->from[i] =
		    is_service(p) || (p->type != NULL && strcmp(p->type, "Filesystem") == 0);
	}
	for (size_t k = 0; k < sizeof(relations) / sizeof(relations[0]) && is_done; k++) {
		struct cib_graph *g = cib_graph_new(cib, relations[k]);

		is_done = g != NULL && cib_graph_reach(g, s->from, s->is_after) == 0;
		for (size_t i = 0; i < cib->n_primitives; i++)
			s->stops_first[i] |= s->is_after[i];
		cib_graph_free(g);
	}
	memset(s->from, 0, cib->n_primitives * sizeof(bool));
	return is_done;
}

void check_followers(const struct check *c)
{
	const size_t n = c->cib->n_primitives;
	struct followers s = { .c = c };
	bool has_any = false;

	for (size_t i = 0; i < n; i++)
		has_any |= cib_is_follower(&c->cib->primitives[i]);
	if (!has_any)
		return;
	s.with = cib_graph_new(c->cib, CIB_ONLY_WITH);
	s.needs = cib_graph_new(c->cib, CIB_NEEDS);
	s.from = calloc(n, sizeof(bool));
	s.is_with = calloc(n, sizeof(bool));
	s.is_after = calloc(n, sizeof(bool));
	s.stops_first = calloc(n, sizeof(bool));
	if (s.with == NULL || s.needs == NULL || s.from == NULL || s.is_with == NULL ||
	    s.is_after == NULL || s.stops_first == NULL || !stop_orders_find(&s))
		c->f->is_out_of_memory = true;
	for (size_t i = 0; i < n && !c->f->is_out_of_memory; i++)
		if (cib_is_follower(&c->cib->primitives[i]))
			check_follower(&s, &c->cib->primitives[i]);
	check_directories(c);
	free(s.stops_first);
	free(s.is_after);
	free(s.is_with);
	free(s.from);
	cib_graph_free(s.needs);
	cib_graph_free(s.with);
}
