/* SPDX-License-Identifier: GPL-3.0-or-later */
/* wait.c: waiting for Pacemaker and for the nodes, until --timeout or until a resource has failed */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include <string.h>
#include "tools/picture/pacemaker.h"
#include "tools/picture/picture.h"

#define FAILED_MS 3000U /* a failure that was just cleared stays in the CIB for a moment */

struct tally {
	size_t done, total;
	char awaited[CIB_TEXT_SIZE / 2]; /* the first that is not done */
	char failed[CIB_TEXT_SIZE / 2];
};

typedef void count(const struct setup *s, const struct cib *cib, const void *arg, struct tally *y);

static void tally_add(struct tally *y, bool is_done, const char *id, const char *node)
{
	y->total++;
	y->done += is_done;
	if (!is_done && y->awaited[0] == '\0')
		(void)snprintf(y->awaited, sizeof(y->awaited), "%s%s%s", id,
			       node != NULL ? " on " : "", node != NULL ? node : "");
}

static bool is_expected_on(const struct setup *s, const struct cib *cib,
			   const struct cib_primitive *p, const struct cib_node *node)
{
	return cluster_node_is_ready(node) &&
	       (p->clone_id == NULL ||
		(!texts_have(&s->by_hand, node->name) &&
		 !cib_keeps_off(cib, (size_t)(p - cib->primitives), node->name)));
}

static bool is_awaited(const struct setup *s, const struct cib *cib, const struct cib_primitive *p)
{
	return p != NULL && !(p->is_stopped && s->stage == SETUP_DONE) &&
	       cib_hands_off(cib, p, NULL) == CIB_MANAGED;
}

/* id has failed, so p does not run there. In a finished cluster, a resource that is no clone may start elsewhere. */
static void failure_note(const struct setup *s, const struct cib_primitive *p, const char *id,
			 const char *node, struct tally *y)
{
	if (p->clone_id != NULL || s->stage != SETUP_DONE)
		(void)snprintf(y->failed, sizeof(y->failed), "%s has failed on %s", id, node);
}

/* A clone has to run on all servers that are prepared and in service, and any other resource on one */
static void starts_count(const struct setup *s, const struct cib *cib,
			 const struct cib_primitive *p, struct tally *y)
{
	bool runs = false;

	if (!is_awaited(s, cib, p))
		return;
	for (size_t i = 0; i < s->servers.n; i++) {
		const struct cib_node *node = cib_node_named(cib, s->servers.text[i]);
		struct cib_history h;

		if (!is_expected_on(s, cib, p, node))
			continue;
		h = cib_history(node, p);
		runs |= h.is_started;
		if (p->clone_id != NULL)
			tally_add(y, h.is_started, p->id, node->name);
		if (h.has_failed && !h.is_started)
			failure_note(s, p, p->id, node->name, y);
	}
	if (p->clone_id == NULL)
		tally_add(y, runs, p->id, NULL);
}

static void cotdb_count(const struct setup *s, const struct cib *cib, const void *arg,
			struct tally *y)
{
	(void)arg;
	starts_count(s, cib, cib_cotdb(cib), y);
	tally_add(y, y->done == y->total && cluster_has_active_cotdb(), "an active cotdb", s->node);
}

/* A node that fails a test is done too, so that setup completes its work. report_end() then fails with health's report. */
static void servers_count(const struct setup *s, const struct cib *cib,
			  const struct cib_primitive *smbd, struct tally *y)
{
	struct picture picture;

	picture_take(&picture, s->t, facts_of_pacemaker(cib));
	FOR_EACH_NODE (n, &picture) {
		char *what;

		if (n->role > ROLE_JOINING || field(n->cib, "smbd") == NULL ||
		    texts_have(&s->by_hand, n->name) ||
		    field_bool(n->cib, "is_in_maintenance", false))
			continue;
		what = text_format("%s (%s)", n->name, n->why != NULL ? n->why : "ready");
		tally_add(y, n->readiness != UNREADY_PENDING && n->readiness != UNREADY_FINAL,
			  smbd->id, what);
		free(what);
		if (field_bool(n->cib, "missing.has_failed", false))
			failure_note(s, smbd, field_text(n->cib, "missing.resource", "?"), n->name,
				     y);
	}
	picture_end(&picture);
}

static void service_count(const struct setup *s, const struct cib *cib, const void *arg,
			  struct tally *y)
{
	const struct cib_primitive *smbd = owned_smbd(cib);
	bool *is_movable = calloc(cib->n_primitives + 1, sizeof(*is_movable));

	(void)arg;
	if (is_movable == NULL || cib_movable(cib, is_movable) != 0)
		abort();
	if (is_awaited(s, cib, smbd))
		servers_count(s, cib, smbd, y);
	for (size_t i = 0; y->total > 0 && i < cib->n_primitives; i++)
		if (is_movable[i])
			starts_count(s, cib, &cib->primitives[i], y);
	free(is_movable);
}

static void stops_count(const struct setup *s, const struct cib *cib, const void *ids,
			struct tally *y)
{
	(void)s;
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		for (size_t k = 0; texts_have(ids, p->id) && k < cib->n_nodes; k++) {
			const struct cib_node *node = &cib->nodes[k];
			struct cib_history h = cib_history(node, p);

			if (h.is_probed)
				tally_add(y, h.is_stopped || h.is_absent, p->id, node->name);
		}
	}
}

struct counting {
	struct setup *s;
	const char *verb;
	count *each;
	const void *arg;
};

static bool all_are_done(void *arg, struct verdict *v)
{
	const struct counting *c = arg;
	struct tally y = { .done = 0 };
	struct cib *cib;

	if (!pacemaker_read(&c->s->operation, &cib, v->why)) {
		v->is_final = true;
		return false;
	}
	c->each(c->s, cib, c->arg, &y);
	cib_free(cib);
	if (y.done == y.total)
		return true;
	v->done = y.done;
	v->total = y.total;
	if (y.failed[0] == '\0')
		return not_yet(v, "the %s of %s is pending", c->verb, y.awaited);
	v->grace_ms = FAILED_MS;
	return not_yet(v, "%s", y.failed);
}

static int wait_until(struct setup *s, const char *verb, count *each, const void *arg)
{
	const struct wait w = { s->t, s->t->deadline_ms, "setup is unfinished",
				"; see crm_mon -1rf and cotdb status, and run this command again "
				"to continue" };

	return wait_for(&w, all_are_done, &(struct counting){ s, verb, each, arg });
}

int wait_for_cotdb(struct setup *s)
{
	return wait_until(s, "start", cotdb_count, NULL);
}

int wait_for_service(struct setup *s)
{
	return wait_until(s, "start", service_count, NULL);
}

int wait_for_stop(struct setup *s, const struct texts *ids)
{
	return wait_until(s, "stop", stops_count, ids);
}
