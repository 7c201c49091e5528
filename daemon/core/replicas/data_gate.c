/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * data_gate.c: the last gate. A generation begins only when its members know the floors. In a cold start the leader
 * reads the witness when all other gates are open, so that nothing can be acknowledged any more, and multicasts it.
 * cold_start.c decides the rest.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include "cold_start.h"

static bool view_is_cold(const struct view *v)
{
	VIEW_EACH (m, v)
		if (!m->is_joiner)
			return false;
	return true;
}

static struct cold_start_choice choice_make(const struct core *c)
{
	struct cold_start in = { .view = c->view,
				 .generation = c->membership->generation,
				 .witness = c->floors->gate.witness,
				 .can_witness = c->floors->gate.can_witness };

	if (view_is_cold(c->view))
		for (struct pnn i = { 0 }; pnn_is_valid(i); i.v++)
			node_set_put(&in.servers, i, absent_may_have_replica(c, i));
	return cold_start_choose(&in);
}

struct floor_table *data_gate_floors(struct core *c, bool *counts_kept_out)
{
	const struct cold_start_choice x = choice_make(c);

	/* This node's witness is another one, and will not hear of the plan's commits */
	if (member_got_lock(view_member(c, c->self)))
		x.floors->least_witness = c->membership->generation;
	*counts_kept_out = x.counts_kept_out;
	c->floors->losses.is_forced = x.is_loss;
	return x.floors;
}

/* ---- reading the witness ---- */

void data_gate_reset(struct core *c)
{
	c->floors->gate.attempt++;
	c->floors->gate.due_ms = 0;
	gate_set(c, CORE_GATE_DATA, true, REASON_NONE, "%s", "");
}

void data_gate_forget(struct core *c)
{
	if (c->view->restarts == 0) /* the membership has changed */
		c->floors->losses.accept_ms = 0;
	free(c->floors->gate.witness);
	c->floors->gate.witness = NULL;
	data_gate_reset(c);
}

/* Another member may be able to read the witness. When all have failed they begin again. */
static void witness_give_up(struct core *c, const char *error)
{
	snprintf(c->membership->reclock.error_text, sizeof(c->membership->reclock.error_text),
		 "cannot read the floors from its file: %s", error);
	c->floors->gate.due_ms = 0;
	reclock_give_up(c, REASON_LOCK_HUNG);
}

/* True when this attempt's table has come back through corosync */
static bool witness_await(struct core *c)
{
	struct floors *all = c->floors;

	if (all->gate.witness != NULL && all->gate.witness_attempt == all->gate.attempt)
		return true;
	if (c->view->is_lock_failed_sent ||
	    (all->gate.read_attempt == all->gate.attempt && all->witness.fsm.state == WITNESS_IDLE))
		return false;
	if (all->gate.due_ms == 0)
		all->gate.due_ms = core_now(c) + c->config.lock_timeout_ms;
	gate_set(c, CORE_GATE_DATA, false, REASON_LOCK_PENDING, "%s", "reading its floors");
	if (all->witness.fsm.state == WITNESS_IDLE) {
		all->gate.read_attempt = all->gate.attempt;
		witness_ask(c, WITNESS_READING);
	} else if (core_now(c) >= all->gate.due_ms) {
		witness_give_up(c, "no answer within lock_timeout");
	}
	return false;
}

void data_gate_witness_read(struct core *c, const struct core_witness_answer *a)
{
	struct writer w;

	if (c->floors->gate.read_attempt != c->floors->gate.attempt || !view_is_leading(c) ||
	    c->view->is_lock_failed_sent)
		return;
	c->floors->gate.due_ms = 0;
	if (a->result == CORE_WITNESS_FAILED) {
		witness_give_up(c, a->error);
		return;
	}
	w = mcast_view(c, MCAST_WITNESS, 13 + a->table.len);
	writer_u64(&w, c->floors->gate.attempt);
	writer_u8(&w, a->result == CORE_WITNESS_DONE);
	writer_block(&w, a->table.p, a->table.len);
	mcast_send(c, &w);
}

int data_gate_witness_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	struct floors *all = c->floors;
	struct slice table;
	uint64_t attempt;
	uint8_t can_witness;

	(void)type;
	if (cursor_u64(s, &attempt) || cursor_u8(s, &can_witness) ||
	    cursor_block(s, CORE_FLOORS_MAX, &table))
		return -EBADMSG;
	if (!pnn_equal(from->pnn, c->view->candidate) || c->view->plan_generation != 0)
		return 0;
	free(all->gate.witness);
	all->gate.witness = floor_table_decode(table);
	if (all->gate.witness == NULL)
		all->gate.witness = floor_table_new(0);
	absent_learn(c, all->gate.witness);
	all->gate.witness_attempt = attempt;
	all->gate.can_witness = can_witness != 0;
	view_lead(c);
	return 0;
}

/* ---- the gate ---- */

/* If the witness is missing or old here too, the filesystem is probably not mounted here */
static bool joiner_sees_other_lock(const struct view *v)
{
	VIEW_EACH (m, v)
		if (member_got_lock(m) && !m->has_failed_lock)
			return true;
	return false;
}

/* A member that is kept out asks for a new view only once there is a plan. Until then the leader does. */
static void gate_retry(struct core *c)
{
	if (!view_is_leading(c) || admission_joiners(c) == c->view->n) {
		c->floors->gate.due_ms = 0;
	} else if (c->floors->gate.due_ms == 0) {
		c->floors->gate.due_ms = core_now(c) + c->config.peer_timeout_ms;
	} else if (core_now(c) >= c->floors->gate.due_ms) {
		c->floors->gate.due_ms = UINT64_MAX;
		mcast_send_restart(c);
	}
}

static bool gate_judge(struct core *c, const struct cold_start_choice *x)
{
	struct floors *all = c->floors;
	char missing[AWAITED_SIZE];

	all->gate.awaited = x->awaited;
	if (all->gate.awaited.n == 0 || c->view->may_begin) {
		all->gate.due_ms = 0;
		gate_set(c, CORE_GATE_DATA, true, REASON_NONE, "%s", "");
		return true;
	}
	if (view_is_leading(c) && x->lacks_witness && joiner_sees_other_lock(c->view)) {
		reclock_give_up(c, REASON_LOCK_UNDECIDED);
		return false;
	}
	gate_retry(c);
	awaited_nodes(c, &all->gate.awaited, missing, sizeof(missing));
	if (x->is_new) {
		gate_set(c, CORE_GATE_DATA, false, REASON_FIRST_START, "missing: %s%s", missing,
			 x->is_witness_good ? "; the cluster is not new, see cotdb accept-loss"
					    : "");
		return false;
	}
	gate_set(c, CORE_GATE_DATA, false, REASON_COLD_START,
		 "missing: %s; newer data may be there, see cotdb accept-loss", missing);
	loss_await(c);
	return false;
}

bool data_gate_is_open(struct core *c)
{
	const struct cold_start_choice x = choice_make(c);

	free(x.floors);
	c->view->least_generation = x.least_generation;
	if (!view_is_cold(c->view))
		return true;
	if (c->view->plan_generation != 0 || !pnn_is_known(c->view->candidate))
		return false;
	if (c->config.has_witness &&
	    !(view_is_leading(c) ? witness_await(c) : c->floors->gate.witness != NULL))
		return false;
	return gate_judge(c, &x);
}
