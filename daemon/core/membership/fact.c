/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fact.c: what became of incarnations (invariant I5). A departed incarnation's records may be taken
 * over only when it has left or was revoked by its supervisor (its files are retired), or was
 * fenced by an operation that began after it was admitted. Facts are shared over CPG and in STATE;
 * the newest FACT_COUNT are kept, and one that is forgotten makes us wait, never go on.
 *
 * A fencing need not end any process: fence_scsi only cuts a node off from the storage, and Pacemaker gives that back
 * when it takes the node in again. The fact stays, so its incarnation must not. An engine that receives the fact of its
 * own fencing retires. It receives it before it can accept another plan: as FACT if it is in the group, otherwise in the
 * STATE of whoever knows it. So no incarnation is active in a generation together with one that had this fact at its start.
 */
#include <errno.h>
#include "membership.h"

static const char *fact_text(enum fact_kind kind)
{
	static const char *const text[] = { "left", "revoked", "fenced" };

	return text[kind];
}

bool fact_known(const struct core *c, struct incarnation inc)
{
	for (size_t i = 0; i < c->membership->fact_n; i++)
		if (incarnation_equal(c->membership->fact[i].inc, inc))
			return true;
	return false;
}

static void fact_about_self(struct core *c, enum fact_kind kind)
{
	if (kind != FACT_FENCED)
		return;
	c->is_retired = true;
	c->ops->retire(c->world, REASON_EVICTED, "Pacemaker reports this node as fenced");
}

void fact_add(struct core *c, struct incarnation inc, enum fact_kind kind)
{
	if (!pnn_is_valid(inc.pnn) || c->is_retired)
		return;
	if (incarnation_equal(inc, c->config.self)) {
		fact_about_self(c, kind);
		return;
	}
	for (size_t i = 0; i < c->membership->fact_n; i++)
		if (incarnation_equal(c->membership->fact[i].inc, inc))
			return;
	if (c->membership->fact_n == FACT_COUNT)
		memmove(c->membership->fact, c->membership->fact + 1,
			--c->membership->fact_n * sizeof(c->membership->fact[0]));
	c->membership->fact[c->membership->fact_n++] = (struct fact){ .inc = inc, .kind = kind };
	core_log(c, CORE_LOG_NOTICE,
		 "a node's cotdb-engine is confirmed gone, so its records can be taken over | "
		 "node=%s boot_id=%016llx how=%s",
		 node_label(c, inc.pnn).text, (unsigned long long)inc.boot_id, fact_text(kind));
	view_lead(c);
}

/* What all supervisors receive need not be sent on. But one that starts may find a mark on its disk that
 * others do not have, and its engine may have sent its STATE before it receives that. */
static void fact_share(struct core *c, struct incarnation inc, enum fact_kind kind)
{
	if (c->view->n > 0 && c->view->fsm.state != CORE_VIEW_ACTIVE && c->active.generation == 0 &&
	    pnn_is_valid(inc.pnn) && !fact_known(c, inc))
		mcast_send_fact(c, inc, kind);
}

void core_left(struct core *c, struct incarnation inc)
{
	fact_share(c, inc, FACT_LEFT);
	fact_add(c, inc, FACT_LEFT);
	core_run(c);
}

void core_revoked(struct core *c, struct incarnation inc)
{
	fact_add(c, inc, FACT_REVOKED);
	core_run(c);
}

void core_fenced(struct core *c, struct incarnation inc)
{
	if (c->is_retired || !pnn_is_valid(inc.pnn) || fact_known(c, inc))
		return;
	mcast_send_fact(c, inc, FACT_FENCED);
	fact_add(c, inc, FACT_FENCED);
	core_run(c);
}

int core_confirm_off(struct core *c, struct pnn pnn)
{
	struct incarnation over[STARTED_COUNT];
	size_t n = 0;

	for (size_t i = 0; i < c->membership->departed_n && n < STARTED_COUNT; i++)
		if (pnn_equal(c->membership->departed[i].inc.pnn, pnn))
			over[n++] = c->membership->departed[i].inc;
	if (n == 0)
		return -ENOENT;
	if (c->node[pnn.v] != NULL && c->node[pnn.v]->is_in_ring)
		return -EBUSY;
	for (size_t i = 0; i < n; i++)
		core_fenced(c, over[i]);
	return 0;
}

void core_fence_failed(struct core *c, struct incarnation inc, const char *text)
{
	core_log(c, CORE_LOG_ERROR,
		 "fencing failed; if clients stay blocked, repair the fencing device or see cotdb "
		 "status | node=%s error=%s",
		 node_label(c, inc.pnn).text, text);
	for (size_t i = 0; i < c->membership->departed_n; i++) {
		struct departed *d = &c->membership->departed[i];
		size_t len = strlen(text);

		if (!incarnation_equal(d->inc, inc))
			continue;
		if (len >= sizeof(d->result))
			len = sizeof(d->result) - 1;
		memcpy(d->result, text, len);
		d->result[len] = '\0';
		d->asked_ms = 0;
	}
	view_lead(c);
	core_run(c);
}

void core_supervisor(struct core *c, struct pnn pnn, bool is_present, bool has_told)
{
	struct node *n = node_get(c, pnn);

	if (n == NULL || c->is_retired)
		return;
	n->has_supervisor = is_present;
	n->is_untold = is_present && !has_told;
	view_lead(c);
	core_run(c);
}
