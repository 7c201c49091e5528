/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * ties.c: orders and colocations that name an old resource (old.h).
 *
 * Each is taken apart into pairs of one resource that is needed and one that depends on it, as Pacemaker's scheduler
 * does with resource sets and tags (pcmk_sched_ordering.c, pcmk_sched_colocation.c). Names in a set cannot just be
 * exchanged: one group becomes two clones, and winbindd and smbd become one. Then, for each pair:
 *
 *   - what an old resource needed, the first clone that replaces it needs; what needed it, needs the last one;
 *   - pairs among the old resources are dropped, as cotdb's clones have their own;
 *   - addresses that followed them get those of tools/layout instead, each its own.
 */
#include "config.h"
#include "old.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <strings.h>
#include "lib/cib/cib_graph.h"
#include "tools/common/text_list.h"

#define COTDB	  LAYOUT_COTDB_CLONE
#define SMBD	  LAYOUT_SMBD_CLONE
#define NMBD	  "c_nmbd"
#define MANDATORY 1000000

/* The names of attributes, for the side that is needed and for the one that depends on it */
struct form {
	const char *element, *id[2], *how[2], *set_how;
};
enum side { NEEDED, DEPENDENT };
static const struct form order = {
	"rsc_order", { "first", "then" }, { "first-action", "then-action" }, "action"
};
static const struct form colocation = {
	"rsc_colocation", { "with-rsc", "rsc" }, { "with-rsc-role", "rsc-role" }, "role"
};

static const struct form *form_of(const xmlNode *n)
{
	return is_element(n, order.element)	   ? &order
	       : is_element(n, colocation.element) ? &colocation
						   : NULL;
}

static bool is_value(const xmlNode *n, const char *name, const char *value)
{
	const char *is = attr_of(n, name);

	return is != NULL && value != NULL && strcasecmp(is, value) == 0;
}

static const char *side_of(const xmlNode *pair, enum side side)
{
	const char *id = attr_of(pair, form_of(pair)->id[side]);

	return id != NULL ? id : "";
}

/* ---- pairs of a constraint: they go to a list of their own first ---- */

struct set {
	const xmlNode *xml; /* NULL: one side of a constraint without sets */
	const char **id;
	size_t n;
};

static void set_add(const struct migrate_old *old, struct set *s, const char *id)
{
	const xmlNode *tag = migrate_tag(old, id);

	if (id != NULL && tag == NULL) {
		s->id = migrate_grow(s->id, s->n, sizeof(*s->id));
		s->id[s->n++] = id;
	}
	FOR_EACH_CHILD (ref, tag, "obj_ref") {
		s->id = migrate_grow(s->id, s->n, sizeof(*s->id));
		s->id[s->n++] = attr_of(ref, "id");
	}
}

static xmlNode *pair_add(xmlNode *pairs, const xmlNode *constraint, const struct set *needed,
			 size_t i, const struct set *dependent, size_t k)
{
	const struct form *f = form_of(constraint);
	xmlNode *pair = migrate_copy_to(pairs, constraint, needed->xml == NULL);

	migrate_attr_set(pair, f->id[NEEDED], needed->id[i]);
	migrate_attr_set(pair, f->id[DEPENDENT], dependent->id[k]);
	if (needed->xml != NULL) {
		migrate_attr_set(pair, f->how[NEEDED], attr_of(needed->xml, f->set_how));
		migrate_attr_set(pair, f->how[DEPENDENT], attr_of(dependent->xml, f->set_how));
	}
	/* then-action would be first-action by default */
	if (f == &order && needed->xml != NULL && attr_of(pair, f->how[NEEDED]) != NULL &&
	    attr_of(pair, f->how[DEPENDENT]) == NULL)
		migrate_attr_set(pair, f->how[DEPENDENT], "start");
	return pair;
}

static bool is_sequential(const struct set *s, bool dflt)
{
	return s->xml != NULL && cib_is_true(attr_of(s->xml, "sequential"), dflt);
}

/* Each member is bound to the one before it; to all before it if they are to keep apart */
static void pairs_within(xmlNode *pairs, const xmlNode *constraint, const struct set *s)
{
	bool is_order = form_of(constraint) == &order;
	const char *name = is_order ? "kind" : "score", *own = attr_of(s->xml, name),
		   *strength = own != NULL ? own : attr_of(constraint, name);
	bool is_to_all = is_order ? strength != NULL && strcasecmp(strength, "Serialize") == 0
				  : cib_score(strength) < 0;
	bool is_turned = !is_order && !is_to_all && is_value(s->xml, "ordering", "listed");

	if (!is_sequential(s, true) && !(is_order && is_to_all))
		return;
	for (size_t k = 1; k < s->n; k++) {
		for (size_t i = is_to_all ? 0 : k - 1; i < k; i++) {
			xmlNode *pair =
			    pair_add(pairs, constraint, s, is_turned ? k : i, s, is_turned ? i : k);

			if (own != NULL && is_order)
				migrate_attr_set(pair, "score", NULL);
			migrate_attr_set(pair, name, strength);
		}
	}
}

/* For a sequential set, one end is enough. An order takes that short cut only if the set is explicitly sequential. */
static void pairs_between(xmlNode *pairs, const xmlNode *constraint, const struct set *needed,
			  const struct set *dependent)
{
	bool dflt = form_of(constraint) == &colocation;
	size_t n = is_sequential(dependent, dflt) && dependent->n > 0 ? 1 : dependent->n;

	for (size_t i = is_sequential(needed, dflt) && needed->n > 0 ? needed->n - 1 : 0;
	     i < needed->n; i++)
		for (size_t k = 0; k < n; k++)
			(void)pair_add(pairs, constraint, needed, i, dependent, k);
}

static void pairs_make(struct migrate_old *old, xmlNode *pairs, const xmlNode *constraint)
{
	const struct form *f = form_of(constraint);
	struct set before = { .n = 0 }, now = { .n = 0 };

	if (child_of(constraint, "resource_set") == NULL) {
		set_add(old, &before, attr_of(constraint, f->id[NEEDED]));
		set_add(old, &now, attr_of(constraint, f->id[DEPENDENT]));
		pairs_between(pairs, constraint, &before, &now);
		free(now.id);
	}
	FOR_EACH_CHILD (xml, constraint, "resource_set") {
		now = (struct set){ .xml = xml };
		FOR_EACH_CHILD (ref, xml, "resource_ref")
			set_add(old, &now, attr_of(ref, "id"));
		pairs_within(pairs, constraint, &now);
		if (f == &order && before.n > 1 &&
		    !cib_is_true(attr_of(before.xml, "require-all"), true))
			migrate_problem(old->c, attr_of(constraint, "id"), 0,
					"cannot split a set with require-all=false: give the "
					"resources of ctdbd and Samba their own order constraints");
		/* The second set is ordered behind the first, but the first is placed where the second is */
		if (before.xml != NULL)
			pairs_between(pairs, constraint, f == &order ? &before : &now,
				      f == &order ? &now : &before);
		free(before.id);
		before = now;
	}
	free(before.id);
}

/* ---- the old names in a pair ---- */

/* Whether ctdbd, or else any of the old daemons, has this relation to the resource */
static bool is_beneath(const struct migrate_old *old, const char *id, enum cib_relation relation,
		       bool is_ctdbd)
{
	const struct cib *cib = old->cib;
	bool *from = allocated(calloc(2 * cib->n_primitives, sizeof(bool))), *reached, is = false;
	struct cib_graph *g = allocated(cib_graph_new(cib, relation));

	reached = from + cib->n_primitives;
	for (size_t i = 0; i < cib->n_primitives; i++)
		from[i] = migrate_is_in(&cib->primitives[i], id);
	if (cib_graph_reach(g, from, reached) != 0)
		abort();
	for (size_t d = 0; d < (is_ctdbd ? OLD_CTDBD + 1 : OLD_DAEMONS); d++)
		is |= old->daemon[d] != NULL && reached[old->daemon[d] - cib->primitives];
	cib_graph_free(g);
	free(from);
	return is;
}

/* Such a resource must not wait for smbd, which is stopped until cotdb has the databases */
static bool ctdbd_needs(const struct migrate_old *old, const char *id)
{
	return is_beneath(old, id, CIB_NEEDS, true) || is_beneath(old, id, CIB_ONLY_WITH, true);
}

static bool is_nmbd_alone(const struct migrate_fate *f)
{
	return !f->has[OLD_CTDBD] && !f->has[OLD_SMBD] && !f->has[OLD_WINBINDD];
}

static const char *first_clone(const struct migrate_fate *f)
{
	return f->has[OLD_CTDBD] ? COTDB : is_nmbd_alone(f) ? NMBD : SMBD;
}

static const char *last_clone(const struct migrate_old *old, const struct migrate_fate *f)
{
	if (is_nmbd_alone(f))
		return NMBD;
	return f->has[OLD_SMBD] || f->has[OLD_WINBINDD] || f->has[OLD_NMBD] || old->starts_smbd ||
		       old->starts_winbindd
		   ? SMBD
		   : COTDB;
}

static bool is_repelling(const xmlNode *pair)
{
	return form_of(pair) == &colocation && cib_score(attr_of(pair, "score")) < 0;
}

static bool is_stop(const xmlNode *pair, enum side side)
{
	const char *action = order.how[attr_of(pair, order.how[side]) != NULL ? side : NEEDED];

	return is_value(pair, action, "stop");
}

/* The clone that stands for this side now; NULL: the resource that is named stays there */
static const char *heir_of(const struct migrate_old *old, const xmlNode *pair, enum side side)
{
	struct migrate_fate f = migrate_fate(old, side_of(pair, side));
	const char *other = side_of(pair, side == NEEDED ? DEPENDENT : NEEDED);

	if (f.is == OLD_UNTOUCHED)
		return NULL;
	if (is_repelling(pair) || (side == DEPENDENT) != is_stop(pair, side))
		return f.is == OLD_BELOW ? NULL : first_clone(&f);
	if (f.is == OLD_ABOVE)
		return NULL;
	if (side == NEEDED &&
	    (ctdbd_needs(old, other) ||
	     (form_of(pair) == &order && is_beneath(old, other, CIB_AFTER, false))))
		return COTDB;
	return last_clone(old, &f);
}

/* ---- addresses ---- */

static bool is_address(const struct cib_primitive *p)
{
	return cib_address_param(p) != NULL && !p->is_in_bundle;
}

/* The outermost resource around that one, if it has addresses; *is_pure: and nothing else that stays */
static struct migrate_served *served_of(struct migrate_old *old, const char *id, bool *is_pure)
{
	const struct cib_primitive *all = old->cib->primitives;
	const char *whole = NULL;
	bool has_address = false, is_cloned = false;

	for (size_t i = 0; i < old->cib->n_primitives; i++)
		if (migrate_is_in(&all[i], id))
			whole = attr_of(all[i].xml, "id");
	*is_pure = true;
	for (size_t i = 0; i < old->cib->n_primitives; i++) {
		if (!migrate_is_in(&all[i], whole))
			continue;
		has_address |= is_address(&all[i]);
		is_cloned = all[i].clone_id != NULL;
		*is_pure &= is_address(&all[i]) || migrate_fate(old, all[i].id).is == OLD_REPLACED;
	}
	if (!has_address || migrate_fate(old, whole).is != OLD_UNTOUCHED)
		return NULL;
	for (size_t i = 0; i < old->serveds; i++)
		if (old->served[i].id == whole)
			return &old->served[i];
	old->served = migrate_grow(old->served, old->serveds, sizeof(*old->served));
	old->served[old->serveds] = (struct migrate_served){
		.id = whole,
		.needs_order = !is_beneath(old, whole, CIB_AFTER, false),
		/* Pacemaker calls it an error to colocate interleaved clones that differ in clone-node-max, as
		 * that of SUSE's guide and c_smbd do (pcmk__clone_apply_coloc_score(), 2.1.5) */
		.needs_colocation = !is_cloned && !ctdbd_needs(old, whole),
	};
	return &old->served[old->serveds++];
}

/* Notes an address that the pair ties to a clone, which is on that side. Returns whether the pair is still needed. */
static bool address_note(struct migrate_old *old, const xmlNode *pair, enum side side)
{
	bool is_order = form_of(pair) == &order, is_pure;
	struct migrate_served *s;

	if (is_repelling(pair) || is_stop(pair, NEEDED) || is_stop(pair, DEPENDENT))
		return true;
	s = served_of(old, side_of(pair, side == NEEDED ? DEPENDENT : NEEDED), &is_pure);
	if (s == NULL)
		return true;
	if (side == NEEDED && is_pure && (is_order ? s->needs_order : s->needs_colocation))
		return false;
	if (strcmp(side_of(pair, side), SMBD) == 0 ||
	    (side == DEPENDENT && strcmp(side_of(pair, side), COTDB) == 0)) {
		s->needs_order &= !is_order;
		s->needs_colocation &= is_order || cib_score(attr_of(pair, "score")) == 0;
	}
	return true;
}

bool migrate_is_served(const struct migrate_old *old, const struct cib_primitive *p)
{
	for (size_t i = 0; i < old->serveds; i++)
		if (migrate_is_in(p, old->served[i].id))
			return true;
	return false;
}

/* cotdb follows no address in a clone by itself. IPaddr2 adds an instance's number to the last byte of the address. */
char *migrate_cloned_addresses(const struct migrate_old *old)
{
	const struct cib *cib = old->cib;
	char *text = NULL, shown[INET_ADDRSTRLEN];
	size_t size;
	FILE *out = text_stream_open(&text, &size);

	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		const char *ip = cib_param(p, "ip").text,
			   *most = cib_clone_meta(cib, p, "clone-max").text;
		long n = most != NULL ? cib_score(most) : (long)cib->n_nodes;
		uint8_t bytes[4];

		if (!migrate_is_served(old, p) || p->clone_id == NULL || ip == NULL ||
		    !cib_is_true(cib_param(p, "unique_clone_address").text, false) ||
		    inet_pton(AF_INET, ip, bytes) != 1)
			continue;
		for (long last = bytes[3]; n > 0 && last <= UINT8_MAX; n--, last++) {
			bytes[3] = (uint8_t)last;
			fprintf(out, "%s%s", ftell(out) > 0 ? "," : "",
				inet_ntop(AF_INET, bytes, shown, sizeof(shown)));
		}
	}
	text_stream_close(out);
	return text;
}

/* ---- the new constraints ---- */

/* Whether a pair says no more than layout_order() or layout_colocation() do */
static bool is_plain(const xmlNode *pair)
{
	const struct form *f = form_of(pair);

	for (const xmlAttr *a = pair->properties; a != NULL; a = a->next) {
		const char *name = (const char *)a->name, *value = attr_of(pair, name);
		bool is_name = strcmp(name, "id") == 0 || strcmp(name, f->id[NEEDED]) == 0 ||
			       strcmp(name, f->id[DEPENDENT]) == 0;
		bool is_how =
		    strcmp(name, f->how[NEEDED]) == 0 || strcmp(name, f->how[DEPENDENT]) == 0;

		if (!(is_name && migrate_is_name(value)) &&
		    !(is_how && is_value(pair, name, f == &order ? "start" : "Started")) &&
		    !(strcmp(name, "score") == 0 && cib_score(value) == MANDATORY) &&
		    !(strcmp(name, "kind") == 0 && !is_value(pair, name, "Serialize")))
			return false;
	}
	return child_of(pair, NULL) == NULL && (f == &order || attr_of(pair, "score") != NULL);
}

static const char *kind_of(const xmlNode *pair)
{
	return is_value(pair, "kind", "Optional") ? "Optional" : "Mandatory";
}

/* Another constraint of the list that is between the same resources */
static const xmlNode *twin_of(const xmlNode *list, const xmlNode *pair)
{
	FOR_EACH_CHILD (n, list, form_of(pair)->element)
		if (n != pair && strcmp(side_of(n, NEEDED), side_of(pair, NEEDED)) == 0 &&
		    strcmp(side_of(n, DEPENDENT), side_of(pair, DEPENDENT)) == 0)
			return n;
	return NULL;
}

/* Takes the pair, with its new names, unless it does nothing or is there already. number: for its id; 0: none */
static void pair_keep(struct migrate_old *old, const xmlNode *pair, unsigned int *number)
{
	const xmlNode *twin = twin_of(old->constraints, pair);
	xmlNode *copy;
	char *id;

	if (form_of(pair) == &colocation && cib_score(attr_of(pair, "score")) == 0)
		return;
	if (twin != NULL && is_plain(twin) && is_plain(pair) && kind_of(twin) == kind_of(pair))
		return;
	copy = migrate_copy_to(old->constraints, pair, true);
	if (number == NULL)
		return;
	id = text_format("%s-part%u", attr_of(pair, "id"), ++*number);
	migrate_attr_set(copy, "id", id);
	free(id);
}

/* is_trial: only its addresses are noted */
static void constraint_carry(struct migrate_old *old, const xmlNode *constraint, bool is_trial)
{
	const struct form *f = form_of(constraint);
	xmlNode *pairs = migrate_element_new(old, "constraints");
	unsigned int number = 0;

	pairs_make(old, pairs, constraint);
	FOR_EACH_CHILD (pair, pairs, NULL) {
		const char *heir[] = { heir_of(old, pair, NEEDED), heir_of(old, pair, DEPENDENT) };
		enum side side = heir[NEEDED] != NULL ? NEEDED : DEPENDENT;

		/* A group that had ctdbd in it is what cotdb's clones need, never the other way round */
		if (heir[NEEDED] != NULL &&
		    (heir[DEPENDENT] != NULL ||
		     migrate_fate(old, side_of(pair, DEPENDENT)).has[OLD_CTDBD]))
			continue;
		if (heir[side] != NULL) {
			migrate_attr_set(pair, f->id[side], heir[side]);
			if (!address_note(old, pair, side))
				continue;
		}
		if (!is_trial)
			pair_keep(old, pair, xmlChildElementCount(pairs) > 1 ? &number : NULL);
	}
	xmlFreeNode(pairs);
}

/* Adds an order and a colocation, as a group has them between its members */
static void need_add(struct migrate_old *old, const char *needed, const char *dependent)
{
	for (const struct form *f = &order; f != NULL; f = f == &order ? &colocation : NULL) {
		xmlNode *pair = migrate_element_new(old, f->element);
		char *id;

		id = text_format(f == &order ? "o_%1$s_%2$s" : "l_%2$s_%1$s", needed, dependent);
		migrate_attr_set(pair, "id", id);
		migrate_attr_set(pair, f->id[NEEDED], needed);
		migrate_attr_set(pair, f->id[DEPENDENT], dependent);
		migrate_attr_set(pair, "score", f == &order ? NULL : "INFINITY");
		pair_keep(old, pair, NULL);
		xmlFreeNode(pair);
		free(id);
	}
}

void migrate_ties(struct migrate_old *old, const struct migrate_spec *spec)
{
	const xmlNode *constraints = child_of(cib_configuration(old->cib), "constraints");
	size_t problems = old->c->problems;
	bool is_pure;

	FOR_EACH_CHILD (n, constraints, NULL) {
		if (form_of(n) == NULL || !migrate_is_concerned(old, n))
			continue;
		migrate_gone_add(old, n);
		constraint_carry(old, n, true);
	}
	/* Whether an address keeps a pair depends on all its other pairs. A problem is not reported twice. */
	FOR_EACH_CHILD (n, old->c->problems == problems ? constraints : NULL, NULL)
		if (form_of(n) != NULL && migrate_is_gone(old, n))
			constraint_carry(old, n, false);
	for (size_t d = 0; d < OLD_DAEMONS; d++) {
		const char *whole =
		    old->daemon[d] != NULL ? attr_of(old->daemon[d]->xml, "id") : NULL;
		struct migrate_fate f = migrate_fate(old, whole);

		if (f.is == OLD_BELOW)
			need_add(old, whole, first_clone(&f));
		else if (f.is == OLD_ABOVE)
			need_add(old, last_clone(old, &f), whole);
		else if (f.is == OLD_UNTOUCHED)
			(void)served_of(old, whole, &is_pure);
	}
	for (size_t i = 0; i < spec->n_filesystems; i++)
		need_add(old, spec->filesystems[i].id, COTDB);
}

/* The engine knows the interface of an address that is on one node at a time, and of no other */
static void links_write(struct migrate_old *old, struct migrate_writer *w, const char *served)
{
	for (size_t i = 0; i < old->cib->n_primitives; i++) {
		const struct cib_primitive *p = &old->cib->primitives[i];
		struct layout_plan plan = { .n = 0 };
		char *id;

		if (!migrate_is_in(p, served) || !is_address(p))
			continue;
		if (!cib_is_address(p)) {
			migrate_comment(w,
					"%s is in a clone, so it does not leave a node whose "
					"interface has lost its link.",
					p->id);
			continue;
		}
		id = text_format("l_%s_link", p->id);
		(void)layout_link_rule(&plan, id, p->id);
		migrate_write_plan(w, &plan);
		free(id);
	}
}

static void served_write(struct migrate_writer *w, const struct migrate_served *s, bool prefers)
{
	char *after = text_format("o_smbd_%s", s->id), *with = text_format("l_%s_smbd", s->id),
	     *served = text_format("l_%s_served", s->id), *ready = text_format("l_%s_ready", s->id);
	struct layout_plan plan = { .n = 0 };
	/* The rule would keep smbd from starting at all, if that has to run where the address does */
	const bool is_free = s->needs_order && s->needs_colocation;

	if (is_free)
		(void)layout_stop_order(&plan, after, s->id, SMBD);
	else if (s->needs_order)
		(void)layout_order(&plan, after, "Optional", SMBD, s->id);
	if (s->needs_colocation)
		(void)layout_colocation(&plan, with, s->id, SMBD);
	if (prefers)
		(void)layout_served_rule(&plan, served, s->id, LAYOUT_SMBD);
	if (is_free)
		(void)layout_ready_rule(&plan, ready, s->id, LAYOUT_SMBD);
	migrate_write_plan(w, &plan);
	free(ready);
	free(after);
	free(with);
	free(served);
}

static void addresses_write(struct migrate_old *old, struct migrate_writer *w)
{
	/* Otherwise a score would let an address onto nodes that no location allows */
	bool is_symmetric = cib_is_true(cib_property(old->cib, "symmetric-cluster"), true);

	for (size_t i = 0; i < old->serveds; i++) {
		const struct migrate_served *s = &old->served[i];

		migrate_comment(w, "%s stays, and serves the clients where smbd runs.", s->id);
		if (!migrate_is_name(s->id))
			migrate_problem(old->c, s->id, 0, "rename it: " MIGRATE_NAMES);
		else
			served_write(w, s, is_symmetric);
		links_write(old, w, s->id);
	}
}

void migrate_ties_write(struct migrate_old *old, struct migrate_writer *w)
{
	const xmlNode *there = child_of(cib_configuration(old->cib), "constraints");
	struct layout_plan plan = { .n = 0 };
	bool needs_any = false;

	for (xmlNode *n = child_of(old->constraints, NULL), *next; n != NULL; n = next) {
		next = next_of(n->next, NULL);
		if (form_of(n) == NULL)
			continue;
		needs_any |= strcmp(side_of(n, DEPENDENT), COTDB) == 0;
		/* pcs refuses a second constraint between the same resources */
		if (!is_plain(n) || twin_of(old->constraints, n) != NULL ||
		    twin_of(there, n) != NULL)
			continue;
		if (form_of(n) == &order)
			(void)layout_order(&plan, attr_of(n, "id"), kind_of(n), side_of(n, NEEDED),
					   side_of(n, DEPENDENT));
		else
			(void)layout_colocation(&plan, attr_of(n, "id"), side_of(n, DEPENDENT),
						side_of(n, NEEDED));
		xmlUnlinkNode(n);
		xmlFreeNode(n);
	}
	migrate_write_plan(w, &plan);
	if (!needs_any)
		migrate_comment(w,
				"ctdbd was not tied to a filesystem. If a clone mounts it, cotdb "
				"migrate --filesystem=CLONE adds the order and the colocation.");
	addresses_write(old, w);
}
