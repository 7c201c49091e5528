/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * roster.c: see roster.h. A message is u32 1 when the sender's first entry is its own incarnation,
 * 2 when it runs none, 0 when it does not know yet (files of a predecessor may be there); u32 n;
 * n x (u32 pnn, u64 boot id).
 */
#include "roster.h"

#include <errno.h>
#include <string.h>

enum roster_own { ROSTER_OWN_UNKNOWN, ROSTER_OWN_RUNS, ROSTER_OWN_NONE };

void roster_init(struct roster *r, struct pnn pnn, uint64_t salt, const struct roster_ops *ops,
		 void *world)
{
	memset(r, 0, sizeof(*r));
	r->ops = ops;
	r->world = world;
	r->pnn = pnn;
	r->lost = salt;
	node_set_add(&r->told, pnn);
}

static void roster_add(struct roster *r, struct incarnation inc, bool is_quiet)
{
	if (!pnn_is_valid(inc.pnn) || pnn_equal(inc.pnn, r->pnn) || inc.boot_id == 0 ||
	    r->n == ROSTER_MAX || incarnation_is_in(r->inc, r->n, inc) ||
	    incarnation_is_in(r->over, r->over_n, inc))
		return;
	r->is_quiet[r->n] = is_quiet;
	r->inc[r->n++] = inc;
	if (!is_quiet)
		r->ops->started(r->world, inc);
}

static void roster_drop(struct roster *r, size_t i)
{
	r->n--;
	r->inc[i] = r->inc[r->n];
	r->is_quiet[i] = r->is_quiet[r->n];
}

static void roster_multicast(struct roster *r)
{
	uint8_t buf[ROSTER_MESSAGE];
	struct writer w = writer_of(buf, sizeof(buf));
	enum roster_own own = !r->is_own_known	    ? ROSTER_OWN_UNKNOWN
			      : r->own_boot_id != 0 ? ROSTER_OWN_RUNS
						    : ROSTER_OWN_NONE;
	uint32_t n = own == ROSTER_OWN_RUNS;

	writer_u32(&w, own);
	for (size_t i = 0; i < r->n; i++)
		n += !r->is_quiet[i];
	writer_u32(&w, n);
	if (own == ROSTER_OWN_RUNS) {
		writer_u32(&w, r->pnn.v);
		writer_u64(&w, r->own_boot_id);
	}
	for (size_t i = 0; i < r->n; i++) {
		if (r->is_quiet[i])
			continue;
		writer_u32(&w, r->inc[i].pnn.v);
		writer_u64(&w, r->inc[i].boot_id);
	}
	r->ops->multicast(r->world, w.p, w.len);
}

/* A node is out of reach, and it is not known what it runs there: an engine may be started. An
 * active engine has no need to know; the next one of this node may. */
static void roster_lose(struct roster *r, struct pnn pnn)
{
	struct incarnation inc = { .pnn = pnn };

	for (size_t i = 0; i < r->n; i++)
		if (pnn_equal(r->inc[i].pnn, pnn))
			return;

	r->lost += 2;
	inc.boot_id = r->lost | BOOT_ID_MADE_UP;
	roster_add(r, inc, r->is_engine_active);
}

void roster_leave(struct roster *r, struct pnn pnn)
{
	node_set_add(&r->left, pnn);
}

void roster_group(struct roster *r, const struct pnn *pnn, size_t n)
{
	const struct node_set present = node_set_of(pnn, n);
	bool has_come = false;

	for (struct pnn i = { 0 }; pnn_is_valid(i); i.v++) {
		bool is_present = node_set_has(&present, i), is_own = pnn_equal(i, r->pnn);

		if (is_present)
			node_set_remove(&r->left, i);
		if (!node_set_put(&r->present, i, is_present))
			continue;
		if (is_present) {
			node_set_put(&r->told, i, is_own);
			has_come = true;
		} else if (!node_set_has(&r->left, i) && !is_own) {
			roster_lose(r, i);
		}
		if (!is_own)
			r->ops->supervisor(r->world, i, is_present, node_set_has(&r->told, i));
	}
	if (node_set_has(&r->present, r->pnn)) /* last: from now on the engine knows what we do */
		r->ops->supervisor(r->world, r->pnn, true, true);
	if (has_come)
		roster_multicast(r);
}

void roster_ring(struct roster *r, const struct pnn *pnn, size_t n)
{
	const struct node_set ring = node_set_of(pnn, n);

	/* What can become active without an active engine's knowing has to be fenced;
	 * a node that never had a supervisor here may have one where it is now */
	for (struct pnn i = { 0 }; pnn_is_valid(i) && !r->is_engine_active; i.v++)
		if (node_set_has(&r->ring, i) && !node_set_has(&ring, i) && !pnn_equal(i, r->pnn) &&
		    !node_set_has(&r->told, i))
			roster_lose(r, i);
	r->ring = ring;
}

/* Its own supervisor's report: whatever else was known of that node is over */
static void roster_own_word(struct roster *r, struct pnn pnn, struct incarnation own)
{
	if (node_set_add(&r->told, pnn))
		r->ops->supervisor(r->world, pnn, node_set_has(&r->present, pnn), true);
	for (size_t i = 0; i < r->n;) {
		struct incarnation inc = r->inc[i];

		if (!pnn_equal(inc.pnn, pnn) || inc.boot_id == own.boot_id) {
			i++;
			continue;
		}
		roster_drop(r, i);
		r->ops->resolved(r->world, inc, false); /* its own supervisor reports otherwise */
	}
}

int roster_message(struct roster *r, struct pnn from_pnn, struct slice msg)
{
	struct cursor c = cursor_of(msg.p, msg.len);
	uint32_t own, n;

	if (!pnn_is_valid(from_pnn) || cursor_u32(&c, &own) || cursor_u32(&c, &n) ||
	    n > ROSTER_MAX + 1)
		return -EBADMSG;
	if (pnn_equal(from_pnn, r->pnn))
		return 0;
	if (own == ROSTER_OWN_NONE)
		roster_own_word(r, from_pnn, (struct incarnation){ .pnn = from_pnn });
	for (uint32_t i = 0; i < n; i++) {
		struct incarnation inc;

		if (cursor_u32(&c, &inc.pnn.v) || cursor_u64(&c, &inc.boot_id))
			return -EBADMSG;
		if (i == 0 && own == ROSTER_OWN_RUNS && pnn_equal(inc.pnn, from_pnn)) {
			roster_add(r, inc, false); /* before the engine gets has_told */
			roster_own_word(r, from_pnn, inc);
			continue;
		}
		if (pnn_equal(inc.pnn, from_pnn) ||
		    (node_set_has(&r->present, inc.pnn) && node_set_has(&r->told, inc.pnn)))
			continue; /* its own supervisor knows better */
		roster_add(r, inc, false);
	}
	return 0;
}

void roster_over(struct roster *r, struct incarnation inc)
{
	for (size_t i = 0; i < r->n; i++) {
		if (incarnation_equal(r->inc[i], inc)) {
			roster_drop(r, i);
			break;
		}
	}
	r->over[r->over_next] = inc;
	r->is_over_whole[r->over_next] =
	    node_set_has(&r->present, inc.pnn) && node_set_has(&r->told, inc.pnn);
	r->over_next = (r->over_next + 1) % ROSTER_MAX;
	if (r->over_n < ROSTER_MAX)
		r->over_n++;
}

void roster_engine(struct roster *r, uint64_t boot_id)
{
	r->is_own_known = true;
	r->own_boot_id = boot_id;
	r->is_engine_active = false;
	roster_multicast(r);
}

void roster_planned(struct roster *r, const struct incarnation *plan, size_t n)
{
	struct incarnation own = { .pnn = r->pnn, .boot_id = r->own_boot_id };

	if (!incarnation_is_in(plan, n, own))
		return;
	r->is_engine_active = true;
	for (size_t i = 0; i < r->n;) {
		if (!incarnation_is_in(plan, n, r->inc[i]) &&
		    !node_set_has(&r->present, r->inc[i].pnn))
			roster_drop(r, i);
		else
			i++;
	}
}

void roster_tell(struct roster *r)
{
	for (size_t i = 0; i < r->n; i++) {
		r->is_quiet[i] = false;
		r->ops->started(r->world, r->inc[i]);
	}
	for (struct pnn i = { 0 }; pnn_is_valid(i); i.v++)
		if (node_set_has(&r->present, i) && !pnn_equal(i, r->pnn))
			r->ops->supervisor(r->world, i, true, node_set_has(&r->told, i));
	if (node_set_has(&r->present, r->pnn))
		r->ops->supervisor(r->world, r->pnn, true, true);
}

/* What it knew of others has come here before its last word: nothing is lost with it */
static bool roster_is_over_whole(const struct roster *r, struct incarnation inc)
{
	for (size_t i = 0; i < r->over_n; i++)
		if (incarnation_equal(r->over[i], inc))
			return r->is_over_whole[i];
	return false;
}

bool roster_mark(const struct roster *r, const struct incarnation *list, bool *is_over, size_t n)
{
	bool is_new = false;

	if (r->n == ROSTER_MAX)
		return false; /* there may be more than it knows */
	for (size_t i = 0; i < r->n; i++)
		if (!incarnation_is_in(list, n, r->inc[i]))
			return false;
	for (size_t i = 0; i < n; i++) {
		if (is_over[i] || !roster_is_over_whole(r, list[i]))
			continue;
		is_over[i] = is_new = true;
	}
	return is_new;
}

bool roster_is_in_sight(const struct roster *r, struct incarnation inc)
{
	return node_set_has(&r->ring, inc.pnn);
}

bool roster_awaits(const struct roster *r, const struct incarnation *list, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct pnn pnn = list[i].pnn;

		if (!pnn_equal(pnn, r->pnn) && node_set_has(&r->present, pnn) &&
		    !incarnation_is_in(r->over, r->over_n, list[i]))
			return true;
	}
	return false;
}
