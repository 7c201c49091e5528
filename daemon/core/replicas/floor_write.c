/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * floor_write.c: making the table of floors durable. Each member saves the table of a plan on its own disk before it
 * accepts the plan. The leader then writes that table and each change to the witness. A floor's first rise in a
 * generation goes to its own disk too, but commits wait for that only where there is no witness.
 *
 * Tables in the witness are numbered, and the highest counts. A leader asks for the number after the highest that it
 * has seen while it led. So a write that hangs in the filesystem until another node leads cannot lower a floor.
 */
#include <stdio.h>
#include <stdlib.h>
#include "floor.h"

#define RETRY_MS 1000

static void write_failed(struct core *c, const char *what, const char *error)
{
	struct floors *all = c->floors;
	char text[sizeof(all->error)];

	snprintf(text, sizeof(text), "%s: %s", what, error);
	if (strcmp(text, all->error) != 0)
		core_log(c, CORE_LOG_ERROR,
			 "%s; retrying; commits to persistent databases may wait until then | "
			 "error=%s",
			 what, error);
	memcpy(all->error, text, sizeof(text));
	all->retry_ms = core_now(c) + RETRY_MS;
	c->ops->status_changed(c->world);
}

/* ---- this node's disk ---- */

static void table_save(struct core *c)
{
	struct writer w = floor_table_encode(c->floors->table);

	c->floors->saving = c->floors->to_save;
	c->ops->floors_save(c->world, slice_of(w.p, w.len));
	free(w.p);
}

void floor_write_plan(struct core *c)
{
	struct floors *all = c->floors;

	if (!self_speaks(c, PROTOCOL_FLOOR))
		return;
	all->plan_change = all->to_save = ++all->change;
	all->retry_ms = 0;
	/* Nodes that never saw this plan count on from the witness, so their numbers need not be above its own */
	if (!c->is_active)
		all->base_generation =
		    all->witness != NULL ? all->witness->generation : all->table->generation - 1;
	if (view_member(c, c->self)->is_planned && !all->owes_plan) {
		all->owes_plan = true;
		c->membership->writing_n++;
	}
	all->has_new_members |= admission_joiners(c) > 0;
	floor_write(c);
}

/* A node that is only short of space stays, because all may be. Without a witness it cannot if its file lacks a member,
 * so that it might start without that one, or if other nodes' commits wait for the file. */
static bool save_may_wait(const struct core *c, int rc)
{
	const struct floors *all = c->floors;

	return store_reason(rc) == REASON_NO_SPACE &&
	       (all->table->has_witness || !all->has_new_members) &&
	       (all->saved >= all->must_save || c->active.n == 1);
}

void core_floors_saved(struct core *c, int rc)
{
	struct floors *all = c->floors;
	uint64_t change = all->saving;

	if (c->is_retired || change == 0)
		return;
	all->saving = 0;
	if (rc != 0 && !save_may_wait(c, rc)) {
		c->is_retired = true;
		c->ops->retire(c->world, store_reason(rc),
			       "cannot write the file floors in state_dir");
		return;
	}
	if (rc != 0)
		write_failed(c, "cannot write the file floors in state_dir", strerror(-rc));
	else
		all->saved = change;
	if (all->saved >= all->plan_change)
		all->has_new_members = false;
	if (all->owes_plan && (rc != 0 || change >= all->plan_change)) {
		all->owes_plan = false;
		replica_written(c);
	}
	floor_write(c);
	core_run(c);
}

/* ---- the witness ---- */

/* Members of an older release commit without raising a floor. Beside them, every other member clears the witness. */
static bool witness_is_kept_here(const struct core *c)
{
	if (c->view->fsm.state != CORE_VIEW_ACTIVE)
		return false;
	return view_active_speak(c, PROTOCOL_FLOOR) ? view_is_led_here(c)
						    : c->floors->table->has_witness;
}

static void witness_write(struct core *c)
{
	struct floors *all = c->floors;
	struct writer w;

	if (all->is_outdated) {
		all->asked = WITNESS_CHECKING;
		c->ops->witness_read(c->world);
		return;
	}
	w = floor_table_encode(all->table);
	all->asked = WITNESS_WRITING;
	all->witnessing = all->change;
	c->ops->witness_write(c->world, all->witness_number + 1,
			      slice_of(w.p, view_active_speak(c, PROTOCOL_FLOOR) ? w.len : 0));
	free(w.p);
}

/* The change counts when this node's file has it */
static void witness_bypass(struct floors *all, uint64_t change)
{
	all->witnessed = change;
	if (change > all->must_save)
		all->must_save = change;
	if (change > all->to_save)
		all->to_save = change;
}

static void witness_written(struct core *c, const struct core_witness_answer *a)
{
	struct floors *all = c->floors;
	struct floor_table *t = all->table;

	all->is_outdated = a->result == CORE_WITNESS_OUTDATED;
	if (all->is_outdated || all->witnessing < all->plan_change)
		return;
	all->is_witness_full = a->result == CORE_WITNESS_FULL;
	/* Other nodes may be able to read the table that it has */
	if (a->result == CORE_WITNESS_FAILED ||
	    (a->result == CORE_WITNESS_UNSUPPORTED && t->has_witness)) {
		write_failed(c, "cannot write the floors to the recovery lock's file", a->error);
		step_down_for(c, REASON_LOCK_ERROR);
	} else if (a->result != CORE_WITNESS_DONE) {
		if (all->witnessed < all->plan_change)
			core_log(c, CORE_LOG_WARNING,
				 "the recovery lock's file cannot keep the floors; a cold start "
				 "will wait for other nodes | error=%s",
				 a->error);
		witness_bypass(all, all->witnessing);
	} else {
		t->least_witness = t->generation;
		all->witnessed = all->witnessing;
		/* The first one after an upgrade: the next plan tells all members */
		if (!t->has_witness) {
			all->must_save = all->to_save = ++all->change;
			mcast_send_restart(c);
		}
		t->has_witness = true;
	}
}

/* Another node has written it, usually the previous leader. But after a fabric fencing, or with allow_unfenced, this
 * engine may have outlived a whole generation without it, whose floors it must not replace. */
static void witness_checked(struct core *c, const struct core_witness_answer *a)
{
	struct floor_table *t;

	if (a->result != CORE_WITNESS_DONE) {
		write_failed(c, "cannot read the floors from the recovery lock's file", a->error);
		step_down_for(c, REASON_LOCK_ERROR);
		return;
	}
	c->floors->is_outdated = false;
	t = floor_table_decode(a->table);
	if (t != NULL && t->generation > c->floors->base_generation &&
	    !node_set_has(&t->members, c->self)) {
		c->is_retired = true;
		c->ops->retire(
		    c->world, REASON_EVICTED,
		    "the witness shows that the cluster has continued without this node");
	}
	free(t);
}

void core_witness_answered(struct core *c, const struct core_witness_answer *a)
{
	struct floors *all = c->floors;
	enum witness_question asked = all->asked;

	if (c->is_retired || asked == WITNESS_IDLE)
		return;
	all->asked = WITNESS_IDLE;
	if (a->result == CORE_WITNESS_DONE || a->result == CORE_WITNESS_FULL)
		all->witness_number = a->number;
	if (asked == WITNESS_READING)
		proof_read(c, a);
	else if (asked == WITNESS_CHECKING)
		witness_checked(c, a);
	else
		witness_written(c, a);
	floor_write(c);
	view_lead(c);
	core_run(c);
}

void floor_write_forget(struct core *c)
{
	if (c->floors->asked == WITNESS_READING)
		c->floors->read_attempt = 0;
	c->floors->asked = WITNESS_IDLE;
	floor_write(c);
}

void floor_write(struct core *c)
{
	struct floors *all = c->floors;
	bool is_behind = all->witnessed < all->change && witness_is_kept_here(c);

	if (c->is_retired)
		return;
	if (is_behind && !c->config.has_witness)
		witness_bypass(all, all->change);
	else if (is_behind && all->asked == WITNESS_IDLE && all->retry_ms == 0)
		witness_write(c);
	if (all->saved < all->to_save && all->saving == 0 && all->retry_ms == 0)
		table_save(c);
	if (!is_behind && all->saved >= all->to_save)
		all->error[0] = '\0';
	if (view_is_led_here(c))
		floor_written(c, all->saved >= all->must_save || all->saved > all->witnessed
				     ? all->witnessed
				     : all->saved);
}
